"""`crm_resource --move`, `--ban` and `--clear`. Their constraints last until they are cleared or their time is over."""

from __future__ import annotations

import time

from hashell.compat.pacemaker.arguments import node_in, resource_in, time_ms
from hashell.compat.pacemaker.cluster import Cluster
from hashell.compat.run import ERROR, EXISTS, USAGE, ToolFailed
from hashell.configuration.lifetimes import lifetime_ms, moment_of
from hashell.planning.expiry import has_expired
from hashelld.agents.shims.options import Options
from hashelld.answers.crm_resource import named
from hashelld.answers.results import Reply
from hashelld.cib.edit import Delete, Edit
from hashelld.cib.moves import ban, is_ban, is_for_promoted, move_edits, moves_of, node_of, placed_as, preference, until
from hashelld.cib.unsupported import obstacles
from hashelld.model.constraint import Location
from hashelld.model.history import Role
from hashelld.model.ids import NodeId, ResourceId
from hashelld.policy.active import observed
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Stage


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


def _resource(situation: Situation, options: Options) -> ResourceId:
    name = resource_in(situation, options).base_id
    if name != options.value("resource"):
        raise ToolFailed(USAGE, f"Cannot operate on clone resource instance '{options.value('resource')}'")
    return ResourceId(name)


def _cleared(situation: Situation, options: Options, node: NodeId | None, now_ms: int) -> list[Location]:
    is_of_all = "expired" in options and "resource" not in options
    return [
        one
        for one in moves_of(situation.cib, None if is_of_all else _resource(situation, options))
        if (node in (None, node_of(one)) or ("force" in options and not is_ban(one)))
        and ("promoted" not in options or is_for_promoted(one))
        and ("expired" not in options or has_expired(one, now_ms))
    ]


class _Move:
    """One `--move` or `--ban`."""

    def __init__(self, situation: Situation, options: Options, node: NodeId | None, now_ms: int) -> None:
        self._options, self._node, self._cib = options, node, situation.cib
        self._name = _resource(situation, options)
        whole = placed_as(self._cib, self._name)
        if (
            "move" in options
            and not situation.view.is_of_pacemaker
            and obstacles(self._cib).keys() & {self._name, whole}
        ):
            raise ToolFailed(ERROR, f"hashelld does not run {self._name}: see hashell resource why {self._name}")
        for_ms = lifetime_ms(options.value("lifetime") or "", now_ms) or time_ms(options, "lifetime")
        self._end = None if for_ms is None else moment_of(now_ms + for_ms)
        stages = [(situation.node_id(at), one.stages[at]) for one in named(situation, whole) for at in one.active]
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
            return self._edits(ban(self._name, node or next(iter(self._current)), self._role))
        if self._current == {node} and not is_forced:
            raise ToolFailed(EXISTS, "Error performing operation: Requested item already exists")
        left = self._current - {node} if is_forced and len(self._current) == 1 else ()
        return self._edits(
            preference(self._name, node, self._role), *(ban(self._name, old, self._role) for old in left)
        )

    def _edits(self, *made: Location) -> tuple[Edit, ...]:
        return move_edits(self._cib, *(until(one, self._end) for one in made))
