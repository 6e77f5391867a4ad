"""`crm_resource --move`, `--ban` and `--clear`. Their constraints last until they are cleared or their time is over."""

from __future__ import annotations

import time

from hashell.compat.pacemaker.arguments import node_in, resource_in, time_ms
from hashell.compat.pacemaker.cluster import Cluster
from hashell.compat.run import ERROR, EXISTS, USAGE, ToolFailed
from hashell.configuration.lifetimes import moment_of, until
from hashell.configuration.objects import CLI_BAN, CLI_PREFER, leftovers_of, node_of
from hashelld.agents.shims.options import Options
from hashelld.answers.crm_resource import named
from hashelld.answers.results import Reply
from hashelld.cib.edit import Delete, Edit, Put
from hashelld.cib.resources import clone_of
from hashelld.cib.unsupported import obstacles
from hashelld.model.constraint import Location
from hashelld.model.history import Role
from hashelld.model.ids import ConstraintId, NodeId, ResourceId
from hashelld.model.rule import DateTest
from hashelld.model.score import INFINITY, format_score
from hashelld.policy.active import observed
from hashelld.policy.dates import date_holds
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import STAGES, Stage


def relocate(cluster: Cluster, options: Options) -> Reply:
    """Carry out one of the commands, in one commit."""
    view = cluster.view()
    situation = observed(view)
    node, now_ms = node_in(situation, options), view.now_ms if cluster.is_running else time.time_ns() // 1_000_000
    if "clear" in options:
        gone = _cleared(situation, options, node, now_ms)
        edits: tuple[Edit, ...] = tuple(Delete(one.id) for one in gone)
        told = "" if "quiet" in options else "".join(f"Removing constraint: {one.id}\n" for one in gone)
    else:
        edits, told = _Move(situation, options, node, now_ms).edits(), ""
    if edits:
        cluster.commit(edits, f"crm_resource --{options.command} -r {options.value('resource') or '…'}")
    return Reply(told)


def _placed(situation: Situation, options: Options) -> ResourceId:
    """The resource that gets the constraints. For a part of a clone, this is the clone."""
    name = resource_in(situation, options).base_id
    if name != options.value("resource"):
        raise ToolFailed(USAGE, f"Cannot operate on clone resource instance '{options.value('resource')}'")
    clone = clone_of(situation.cib, ResourceId(name))
    return ResourceId(name) if clone is None else clone.id


def _cleared(situation: Situation, options: Options, node: NodeId | None, now_ms: int) -> list[Location]:
    is_of_all = "expired" in options and "resource" not in options
    names = None if is_of_all else (_placed(situation, options), options.value("resource"))
    return [
        one
        for one in leftovers_of(situation.cib)
        if (names is None or one.resource in names)
        and (node in (None, node_of(one)) or ("force" in options and one.id.startswith(CLI_PREFER)))
        and ("promoted" not in options or STAGES.get((one.role or "").lower()) is Stage.PROMOTED)
        and ("expired" not in options or _has_expired(one, now_ms))
    ]


def _has_expired(location: Location, now_ms: int) -> bool:
    tests = (test for rule in location.rules for test in rule.conditions if isinstance(test, DateTest))
    return any(test.operation == "lt" and not date_holds(test, now_ms) for test in tests)


class _Move:
    """One `--move` or `--ban`."""

    def __init__(self, situation: Situation, options: Options, node: NodeId | None, now_ms: int) -> None:
        self._options, self._node, self._cib = options, node, situation.cib
        self._name = _placed(situation, options)
        if "move" in options and not situation.view.feature_set and self._name in obstacles(self._cib):
            raise ToolFailed(ERROR, f"hashelld does not run {self._name}: see hashell resource why {self._name}")
        for_ms = time_ms(options, "lifetime")
        self._end = None if for_ms is None else moment_of(now_ms + for_ms)
        stages = [(situation.node_id(at), one.stages[at]) for one in named(situation, self._name) for at in one.active]
        active = {name for name, _ in stages}
        is_promotable = resource_in(situation, options).top.is_promotable
        if "promoted" in options and not is_promotable:
            raise ToolFailed(USAGE, f"{self._name} is not promotable: leave out --promoted")
        # An instance cannot move to a node that has one. So, as with `hashell resource move`, the role moves.
        is_switchover = is_promotable and "move" in options and (node in active if node else len(active) > 1)
        self._role = Role.PROMOTED.value if "promoted" in options or is_switchover else None
        is_by_role = self._role is not None or (is_promotable and node is None and len(active) > 1)
        self._current = {name for name, stage in stages if stage is Stage.PROMOTED} if is_by_role else active

    def edits(self) -> tuple[Edit, ...]:
        node, is_forced = self._node, "force" in self._options
        if node is None and len(self._current) != 1:
            text = f"Resource '{self._name}' not moved: active in {len(self._current)} locations"
            raise ToolFailed(USAGE, f"{text}. Name a node with --node.")
        if node is None or "ban" in self._options:
            return self._banned(node or next(iter(self._current)))
        if self._current == {node} and not is_forced:
            raise ToolFailed(EXISTS, "Error performing operation: Requested item already exists")
        preferred = self._located(f"{CLI_PREFER}{self._name}", node, INFINITY)
        left = self._current - {node} if is_forced and len(self._current) == 1 else ()
        return (*preferred, *(edit for old in left for edit in self._banned(old)[-1:]))

    def _banned(self, node: NodeId) -> tuple[Edit, ...]:
        return self._located(f"{CLI_BAN}{self._name}-on-{node}", node, -INFINITY)

    def _located(self, name: str, node: NodeId, score: int) -> tuple[Edit, ...]:
        """The constraint comes last. Before it, the others for the same resource and node go."""
        made = Location(
            id=ConstraintId(name), resource=self._name, node=node, score=format_score(score), role=self._role
        )
        stale = (one for one in leftovers_of(self._cib, self._name) if one.id != name and node_of(one) == node)
        return (*(Delete(one.id) for one in stale), Put(made if self._end is None else until(made, self._end)))
