"""Explains why a resource runs where it does: node scores with their sources, each part of it, and its role."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from typing import Final

from hashell.outcomes.explanation import Contribution, Explanation, NodeScore, PartExplained
from hashell.planning.unlinked import unlinked
from hashelld.cib.unsupported import unsupported
from hashelld.cib.view import ClusterView
from hashelld.model.history import Role
from hashelld.model.ids import NodeId, ResourceId
from hashelld.model.score import INFINITY, Score
from hashelld.policy.placing.clone_pairs import home_of
from hashelld.policy.placing.location_scores import threshold_text
from hashelld.policy.plan import Plan
from hashelld.policy.reasons.actions import Reasons
from hashelld.policy.reasons.blocked import ON_HOLD
from hashelld.policy.reasons.cannot_run import is_closed
from hashelld.policy.reasons.promotion import promotion_text, why_none_promoted, why_unpromoted
from hashelld.policy.state.items import Item
from hashelld.policy.state.links import Links
from hashelld.policy.state.node import Node
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Kind, Stage


_ENOUGH: Final = "the clone has enough instances"
_FROM_DEPENDENT: Final = "for "
"""How the source of a score begins that a dependent adds to its primary."""
_NUMBERED: Final = re.compile(r"[\w.-]+:\d+")


class _Ledger:
    """The contributions to the scores of each item. When a placement is tried again, the last attempt counts."""

    def __init__(self) -> None:
        self._entries: dict[Item, dict[tuple[str, int | None], Score]] = {}

    def take(self, item: Item, source: str, node: int | None, score: Score) -> None:
        self._entries.setdefault(item, {})[source, node] = score

    def has(self, item: Item, source: str) -> bool:
        return (source, None) in self._entries.get(item, {})

    def of(self, item: Item, node: int) -> list[Contribution]:
        found = self._entries.get(item, {})
        return [Contribution(source, score) for (source, at), score in found.items() if at is None or at == node]


def explain(view: ClusterView, resource: ResourceId) -> Explanation:
    """Why a resource runs where it does, or does not run.

    The first member decides for a group; the instances of a clone each decide for themselves.
    """
    return explain_all(view, [resource])[0]


def explain_all(view: ClusterView, resources: Sequence[ResourceId]) -> list[Explanation]:
    """The same for several resources, from one plan."""
    plan, ledger = _plan_for(view, resources)
    return [_explained(plan, ledger, resource) for resource in resources]


def _explained(plan: Plan, ledger: _Ledger, resource: ResourceId) -> Explanation:
    situation = plan.situation
    item = situation.by_id.get(resource) or situation.by_base.get(resource)
    if item is None:
        return Explanation(resource, (), (), f"there is no resource '{resource}'", ())
    return _Explainer(plan, ledger, resource).explain(item)


def _plan_for(view: ClusterView, resources: Sequence[ResourceId]) -> tuple[Plan, _Ledger]:
    """A plan that is right for the resources. Unlinked resources count only if the load of the nodes decides."""
    others = unlinked(view, resources)
    if 2 * sum(one.size for one in others.values()) > len(view.cib.resources):  # Otherwise, a try would gain little.
        ledger, linked = _Ledger(), view.cib.derived(Links).reached(resources)
        plan = Plan(view, ledger.take, others)
        heeds_load = any(item.heeds_load for item in plan.situation.items if item.base_id in linked)
        if not heeds_load and plan.rest() is not None:
            return plan, ledger
    ledger = _Ledger()
    return Plan(view, ledger.take), ledger


class _Explainer:
    def __init__(self, plan: Plan, ledger: _Ledger, resource: ResourceId) -> None:
        self._resource = resource
        self._situation: Situation = plan.situation
        self._graph = plan.graph
        self._reasons = Reasons(plan.situation, plan.graph)
        self._ledger = ledger
        self._obstacles = self._reasons.obstacles

    def explain(self, item: Item) -> Explanation:
        parts = self._parts(item)
        return Explanation(
            resource=self._resource,
            running_on=self._names(at for part in parts for at in part.active if at not in part.awaits_answer_on),
            planned_on=self._names(part.home for part in parts if self._will_run(part)),
            summary=self._unnumbered(self._summary(item)) + self._cautions(parts),
            scores=tuple(sorted(self._scores(item), key=lambda score: -score.total)),
            parts=tuple(dict.fromkeys(self._part(part) for part in parts)) if item.is_collective else (),
            promotion=tuple(sorted(self._promotion(item), key=lambda score: -score.total)),
        )

    def _cautions(self, parts: list[Item]) -> str:
        """What hashelld does not do for resources that it runs, to end the summary with."""
        rows = unsupported(self._situation.cib) if self._situation.view.is_of_hashelld else {}
        found = (rows[part.base_id] for part in parts if part.base_id in rows and not part.obstacle)
        return "".join(f" ({row.text})" for row in dict.fromkeys(found))

    def _parts(self, item: Item) -> list[Item]:
        """The primitives in it, or only the requested one if the request named a resource inside a clone."""
        parts = list(item.primitives())
        group = next((one for one in item.children if one.base_id == self._resource), None)
        named = [part for part in parts if part.base_id == self._resource]
        return [part for part in (named if named and group is None else parts) if not self._is_spare(part)]

    def _is_spare(self, part: Item) -> bool:
        """Is it an instance that the clone does not need?"""
        is_used = part.active or part.next is not Stage.STOPPED or part.is_blocked
        return not is_used and any(self._ledger.has(one, _ENOUGH) for one in (part, part.parent) if one is not None)

    def _names(self, places: Iterable[int | None]) -> tuple[NodeId, ...]:
        return tuple(self._situation.node_id(at) for at in dict.fromkeys(places) if at is not None)

    def _node(self, at: int) -> Node:
        return self._situation.nodes[at]

    # -- The summary

    def _summary(self, item: Item) -> str:
        match item.kind:
            case Kind.PRIMITIVE:
                return self._of_primitive(item)
            case Kind.GROUP:
                return self._of_group(item)
            case _:
                return self._of_instances(item)

    def _of_primitive(self, item: Item) -> str:
        """What happens to a primitive, and the main reason."""
        where = ", ".join(self._node(at).id for at in item.active)
        if item.pending and item.pending_node is not None:
            return f"{item.pending} is under way on {self._node(item.pending_node).id}"
        if item.why_held:
            return f"stays on {where} and {item.why_held}"
        if item.is_blocked:
            at = f" on {where}" if where and where not in item.block_reason else ""
            return f"is blocked{at}: {item.block_reason}"
        if item.obstacle and not where:
            return f"is blocked: {item.obstacle}"
        if not item.is_managed:
            reason = self._obstacles.why_unmanaged(item)
            return f"stays on {where}: {reason}" if where else f"is stopped: {item.why_stopped or reason}"
        stuck = self._why_stuck(item)
        if stuck:
            return f"stays on {where} and cannot stop: {stuck}"
        if item.home is None or item.next is Stage.STOPPED:
            reason = self._obstacles.objections.why_nowhere(item)
            return f"stops on {where}: {reason}" if where else f"is stopped: {reason}"
        return self._of_placed(item, self._node(item.home))

    def _why_stuck(self, item: Item) -> str:
        """Why it cannot stop although it has to; empty when it can stop, or need not."""
        stops = [stop for stop in self._graph.find(item, "stop") if stop.is_required and stop.node in item.stages]
        if not stops or any(stop.is_runnable or stop.is_pseudo for stop in stops):
            return ""
        return self._obstacles.why_not_now(stops[0])

    def _of_placed(self, item: Item, home: Node) -> str:
        start = next(iter(self._graph.find(item, "start")), None)
        stops = [stop for stop in self._graph.find(item, "stop") if stop.is_required]
        is_live = any(step.is_required and step.is_runnable for step in self._graph.find(item, "migrate_to"))
        if is_live:
            return f"migrates to {home.id}: {self._why_up(item)}"
        if item.active and not stops:
            return self._of_role(item, home) or f"runs on {home.id}: {self._reasons.why_here(item, home)}"
        if start is None or not start.is_runnable:
            obstacle = "no quorum" if start is None else self._obstacles.why_not_now(start)
            return f"{'stops' if stops else 'is stopped'} and cannot start on {home.id}: {obstacle}"
        if not self._situation.view.may_start:
            return f"is stopped: {ON_HOLD}"
        is_elsewhere = home.index not in item.active
        verb = "starts on" if not stops else "moves to" if is_elsewhere else "restarts on"
        return f"{verb} {home.id}: {self._why_up(item)}"

    def _why_up(self, item: Item) -> str:
        for task in ("start", "migrate_to"):
            for step in self._graph.find(item, task):
                return self._reasons.of(step)
        return ""

    def _of_role(self, item: Item, home: Node) -> str:
        """The role of a running instance of a promotable clone, and why; empty for other resources."""
        if item.clone is None or not item.clone.is_promotable:
            return ""
        for task, change in (("promote", "is promoted"), ("demote", "is demoted")):
            for step in self._graph.find(item, task):
                if step.is_required and step.is_runnable:
                    return f"{change} on {home.id}: {self._reasons.of(step)}"
        if item.stage is Stage.PROMOTED:
            return f"stays promoted on {home.id}: {promotion_text(item)}"
        return f"stays unpromoted on {home.id}: {why_unpromoted(self._situation, item)}"

    def _of_group(self, group: Item) -> str:
        members = list(group.primitives())
        if not members:
            return "has no members"
        first = self._of_primitive(members[0])
        if members[0].next is Stage.STOPPED:
            return first
        others = (
            member for member in members[1:] if member.next is Stage.STOPPED or member.is_blocked or member.why_unasked
        )
        stopped = next((f"{one.id} {text}" for one in others if (text := self._of_primitive(one)) != first), "")
        return f"{first}; but {stopped}" if stopped else first

    def _of_instances(self, clone: Item) -> str:
        """How many instances run and which are promoted; then why the others do not run."""
        instances = clone.containers() if clone.kind is Kind.BUNDLE else clone.children
        placed = [one for one in instances if any(self._will_run(part) for part in one.primitives())]
        if not placed:
            bearer = next(iter(self._parts(clone)), None)
            return "has no instances" if bearer is None else self._of_primitive(bearer)
        text = f"{len(placed)} of {min(clone.instance_max, max(len(instances), 1))} instances run"
        text += self._of_roles(clone.bundled or clone)
        left_out = [one for one in instances if one not in placed and not one.is_surplus]
        reason = self._why_left_out(left_out) if len(placed) < clone.instance_max else ""
        return f"{text}; {reason}" if reason and not text.endswith(reason) else text

    def _of_roles(self, clone: Item) -> str:
        """The nodes with promoted instances, or why there are none; empty when the clone is not promotable."""
        if not clone.is_promotable:
            return ""
        promoted = [part for part in clone.primitives() if part.next is Stage.PROMOTED and self._will_run(part)]
        where = ", ".join(self._names(part.home for part in promoted))
        return f", promoted on {where}" if where else f", none is promoted: {self._why_none_promoted(clone)}"

    def _will_run(self, part: Item) -> bool:
        """Is it planned to run, and can it?"""
        if part.home is None or part.next is Stage.STOPPED:
            return False
        stops = [stop for stop in self._graph.find(part, "stop") if stop.is_required and stop.node not in part.dangling]
        if part.pending or (part.active and not stops):
            return True
        is_startable = any(start.is_runnable for start in self._graph.find(part, "start"))
        return is_startable and self._situation.view.may_start

    def _why_left_out(self, left_out: list[Item]) -> str:
        """Why instances have no node."""
        bearer = next(left_out[0].primitives(), None) if left_out else None
        return "" if bearer is None else self._obstacles.objections.why_nowhere(bearer)

    def _why_none_promoted(self, clone: Item) -> str:
        part = next(clone.primitives(), None)
        reason = "" if part is None else why_none_promoted(self._situation, clone, part)
        if reason:
            return reason
        best = max((one.promotion_priority for one in clone.children if home_of(one) is not None), default=-1)
        return "no node has a promotion score" if best < 0 else "no instance can be promoted now"

    def _part(self, part: Item) -> PartExplained:
        is_up = self._will_run(part)
        return PartExplained(
            resource=ResourceId(part.history_id),
            now=self._node(part.active[0]).id if part.active else None,
            now_role=_role(part, part.stage) if part.active else Role.STOPPED.value,
            node=self._node(part.home).id if is_up and part.home is not None else None,
            role=_role(part, part.next) if is_up else Role.STOPPED.value,
            summary=self._unnumbered(self._of_primitive(part)),
        )

    # -- The scores

    def _scores(self, item: Item) -> Iterator[NodeScore]:
        for node in self._situation.nodes:
            decider = self._deciding_part(item, node.index)
            if decider is not None and not is_closed(decider, node):
                yield self._score(item, decider, node)

    def _deciding_part(self, item: Item, node: int) -> Item | None:
        """The part whose scores decide: a group's first member; a clone's instance on the node, or an unplaced one."""
        if item.kind is Kind.PRIMITIVE:
            return item
        if item.kind is Kind.GROUP:
            return next(item.primitives(), None)
        instances = item.containers() if item.kind is Kind.BUNDLE else item.children
        bearers = [bearer for one in instances if (bearer := next(iter(self._parts(one)), None)) is not None]
        there = [one for one in bearers if one.home == node]
        free = [one for one in bearers if one.home is None]
        return next(iter((*there, *free, *bearers[-1:])), None)

    def _score(self, item: Item, decider: Item, node: Node) -> NodeScore:
        found = self._ledger.of(decider, node.index)
        total = decider.table.score(node.index)
        if total <= -INFINITY and decider is not item:
            known = {part.source for part in found}
            whole = self._ledger.of(item, node.index)
            found += [part for part in whole if part.score <= -INFINITY and part.source not in known]
        if any(part.score <= -INFINITY and part.source != _ENOUGH for part in found):
            found = [part for part in found if part.source != _ENOUGH]
        if not node.is_usable:
            found.append(Contribution(node.trouble, -INFINITY))
            total = -INFINITY
        elif total <= -INFINITY and not any(part.score <= -INFINITY for part in found):
            found.append(Contribution(self._why_not(item, decider, node), -INFINITY))
        tally = decider.tallies.get(node.index)
        note = ""
        if tally is not None and tally.heeded and not tally.is_expired and total > -INFINITY:
            note = threshold_text(decider, tally.heeded)
        contributions = tuple(self._named(part) for part in found if part.score)
        return NodeScore(node.id, total, contributions, note, self._unnumbered(self._why_elsewhere(decider, node)))

    def _why_elsewhere(self, decider: Item, node: Node) -> str:
        """Why it will not run on this node, in the words that a move away from the node would have."""
        home = decider.home
        if home is None or decider.next is Stage.STOPPED:
            objections = self._obstacles.objections
            return "" if objections.whole(decider) else objections.objection(decider, node)
        if home == node.index:
            return ""
        if held := next((one for one in decider.top.primitives() if one.why_unasked and home in one.active), None):
            return f"{held.called} has to stay: {held.why_unasked}"
        is_tie = decider.table.score(node.index) == decider.table.score(home)
        if is_tie and home in decider.active and not node.trouble:
            return self._reasons.why_here(decider, self._node(home))
        return node.trouble or self._reasons.why_moved(decider, node.index, home)

    def _named(self, part: Contribution) -> Contribution:
        source = part.source
        if source.startswith(_FROM_DEPENDENT):
            source = f"preference of {source.removeprefix(_FROM_DEPENDENT)}"
        return Contribution(self._unnumbered(source), part.score)

    def _unnumbered(self, text: str) -> str:
        """The text without the numbers of anonymous instances, which mean nothing."""
        by_id = self._situation.by_id

        def name(match: re.Match[str]) -> str:
            item = by_id.get(match[0])
            return item.history_id if item is not None and item.is_anonymous else match[0]

        return _NUMBERED.sub(name, text) if ":" in text else text

    def _why_not(self, item: Item, decider: Item, node: Node) -> str:
        """Why a node is forbidden when no source says so."""
        if not decider.table.allows(node.index) and not self._situation.settings.is_symmetric:
            return "symmetric-cluster is false and no location allows it"
        if item.kind in (Kind.CLONE, Kind.BUNDLE) and decider.home is not None:
            return "every instance has another node"
        return "not allowed"

    def _promotion(self, item: Item) -> Iterator[NodeScore]:
        """The promotion score of each instance that has a node, with its sources."""
        clone = item.bundled or item
        if clone.kind is not Kind.CLONE or not clone.is_promotable:
            return
        for instance in clone.children:
            bearer = next(instance.primitives(), None)
            if bearer is None or bearer.home is None:
                continue
            node = self._node(bearer.home)
            found = [Contribution(self._unnumbered(source), score) for source, score in instance.role_scores if score]
            total = instance.promotion_priority
            yield NodeScore(node.id, total, tuple(found))


def _role(item: Item, stage: Stage) -> str:
    clone = item.clone
    if stage is Stage.STARTED and clone is not None and clone.is_promotable:
        return Role.UNPROMOTED.value
    return stage.role.value
