"""Decides when patience ends: the plans' half of the table in hashelld-safety(7), What a result means.

A plan first leaves alone what has failed to stop, and what is held because its agent does not answer. Then it is
compared with trial plans, in which the node is off, or the hold is over. Only a gain justifies that harm.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Collection, Iterator, Mapping
from typing import Final, NamedTuple, TypeVar

from msgspec.structs import replace

from hashelld.cib.view import ClusterView, NodeView
from hashelld.model.action import ActionKind
from hashelld.model.history import NodeStatus
from hashelld.model.ids import NodeId, ResourceId
from hashelld.policy.graph import Transition
from hashelld.policy.history.observation import ban
from hashelld.policy.history.on_fail import can_fence, is_unstoppable
from hashelld.policy.history.recent import just_failed, last_seen
from hashelld.policy.history.suspects import is_suspected
from hashelld.policy.placing.promotion import lacks_only_score
from hashelld.policy.state.items import Item
from hashelld.policy.state.links import Links
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Stage
from hashelld.policy.unasked import is_ticket_revoked, is_too_sick_to_probe


class Choices(NamedTuple):
    """What a plan is told in advance. Resources have their names in histories."""

    fenced: frozenset[NodeId] = frozenset()
    """The nodes on which a failed stop, or the timeout of a failed primary, leads to fencing."""
    released: frozenset[tuple[str, NodeId]] = frozenset()
    """The holds that are over."""
    avoided: Mapping[str, Collection[int]] = {}
    """The nodes on which a start or promotion would be no gain."""


_Member = TypeVar("_Member")
Planned = tuple[Situation, Transition]
Trial = Callable[[ClusterView, Choices], Planned]
_Served = Counter[tuple[str, bool]]
"""How many healthy instances a resource has: all, and the promoted ones."""
_AFTER: Final = {
    "start": Stage.STARTED,
    "migrate_from": Stage.STARTED,
    "demote": Stage.STARTED,
    "promote": Stage.PROMOTED,
    "stop": Stage.STOPPED,
    "migrate_to": Stage.STOPPED,
}


def choose(situation: Situation, transition: Transition, trial: Trial) -> Choices:
    """What to do differently than in this plan, which has fenced for no failed stop and ended no hold."""
    troubled = [item for item in situation.items if item.spared_on or item.awaits_answer_on]
    fenced, released = set[NodeId](), set[tuple[str, NodeId]]()
    served = _served(situation, transition) if troubled else _Served()
    while troubled:
        case = _Case(situation, served, troubled[0], trial)
        fenced.update(map(situation.node_id, case.to_fence()))
        released.update(case.to_release())
        troubled = [item for item in troubled if item not in case.items]
    return Choices(frozenset(fenced), frozenset(released), _not_back_yet(situation, trial))


def _not_back_yet(situation: Situation, trial: Trial) -> dict[str, Collection[int]]:
    """A node may be back before the start or promotion for which it was fenced. That goes to another, if it can."""
    fenced: dict[ResourceId, set[int]] = {}
    for node in situation.nodes:
        for name in () if node.view is None else node.view.fenced_for:
            fenced.setdefault(name, set()).add(node.index)
    instances: dict[str, list[Item]] = {}
    for item in situation.primitives() if fenced else ():
        instances.setdefault(item.history_id, []).append(item)
    avoided: dict[str, Collection[int]] = {}
    for name, nodes in fenced.items():
        alike = instances.get(name, [])
        homes = {item.home for item in alike if item.is_failed or not item.active}
        if nodes.isdisjoint(homes):
            continue
        serving = Stage.PROMOTED if alike[0].is_promotable else Stage.STARTED
        failed = nodes & just_failed(situation, alike)[name]
        if failed.isdisjoint(homes) or any(item.stage >= serving and not item.is_failed for item in alike):
            continue
        after, _ = trial(situation.view, Choices(avoided=avoided | {name: failed}))
        if any(item.history_id == name and item.next >= serving for item in after.primitives()):
            avoided[name] = failed
    return avoided


def avoid(situation: Situation, avoided: Mapping[str, Collection[int]]) -> None:
    """Keep resources from these nodes."""
    for item in situation.primitives() if avoided else ():
        for at in avoided.get(item.history_id, ()):
            ban(item, at, "it has just failed there")


class _Case:
    """The resources that are linked with one that is stuck. Any may wait for a deleted one: its links are gone."""

    def __init__(self, situation: Situation, served: _Served, first: Item, trial: Trial) -> None:
        self._situation, self._served, self._trial = situation, served, trial
        names = situation.cib.derived(Links).reached([first.base_id])
        is_deleted = first.is_removed and not first.is_surplus
        self.items = [item for item in situation.primitives() if is_deleted or item.base_id in names]
        self._stuck: dict[Item, list[int]] = {}
        for item in self.items:
            for at in item.spared_on:
                if not situation.nodes[at].is_unclean and can_fence(situation, situation.nodes[at]):
                    self._stuck.setdefault(item, []).append(at)

    def to_release(self) -> frozenset[tuple[str, NodeId]]:
        """The holds for which a resource waits that has failed or is down."""
        held = [(item.history_id, self._situation.node_id(at)) for item in self.items for at in item.awaits_answer_on]
        failed = {item.history_id for item in self.items if item.is_failed or self._is_down(item)}
        for some in _one_then_all([frozenset([one]) for one in held]) if failed else ():
            gained = _served(*self._trial(self._without(()), Choices(released=some))) - self._served
            if any(name in failed for name, _ in gained):
                return some
        return frozenset()

    def _is_down(self, item: Item) -> bool:
        """A clone without a known primary counts. A new resource does not, nor one that may run under an old id."""
        if item.may_be_promoted and item.is_promotable:
            return not any(one.stage is Stage.PROMOTED for one in self.items if one.base_id == item.base_id)
        if item.active or item.target is Stage.STOPPED:
            return False
        if item.tallies:
            return True
        alike = [one for one in self.items if one.base_id == item.base_id]
        probed = {at for one in alike for at in one.known}
        return item.base_id in self._situation.view.down and all(probed.issuperset(one.old_on) for one in self.items)

    def to_fence(self) -> Collection[int]:
        """The nodes whose fencing has a gain."""
        if not self._stuck:
            return ()
        if urgent := {at for item in self._stuck for at in self._urgent(item)}:
            return urgent
        avoided = just_failed(self._situation, self.items)
        useful = [frozenset(nodes) for item, nodes in self._stuck.items() if not self._is_in_vain(item, nodes)]
        return next((nodes for nodes in _one_then_all(useful) if self._frees_service(nodes, avoided)), ())

    def _urgent(self, item: Item) -> Iterator[int]:
        """The nodes on which the item has to end, whatever can start afterwards."""
        lacking = (one for one in self.items if one.lacks_ticket or one.lacks_ticket_for_promotion)
        is_ticket_lost = any(is_ticket_revoked(self._situation, one) for one in lacking)
        for at in self._stuck[item]:
            is_needed = self._situation.nodes[at].is_leaving or self._is_second_copy(item, at)
            if is_ticket_lost or (is_needed and not self._is_in_vain(item, [at])):
                yield at

    def _is_in_vain(self, item: Item, nodes: list[int]) -> bool:
        return any(is_unstoppable(item, self._situation.nodes[at]) for at in nodes)

    def _is_second_copy(self, item: Item, at: int) -> bool:
        """Have as many other copies been seen as may run? If all are stuck, the first ones stay."""
        if is_suspected(self._situation, item, self._situation.nodes[at], item.results.get(at, [])):
            return False
        if item.clone is not None and last_seen(item, at) is Stage.PROMOTED:
            alike = [one for one in self.items if one.base_id == item.base_id]
            least, most = Stage.PROMOTED, item.clone.promoted_max
        else:
            alike, least, most = [item], Stage.STARTED, 1
        seen = [(one, node) for one in alike for node in one.active if last_seen(one, node) >= least]
        kept = sorted((node in self._stuck.get(one, ()), node) for one, node in seen)[:most]
        return len(kept) == most and (True, at) not in kept

    def _frees_service(self, nodes: Collection[int], avoided: Mapping[str, Collection[int]]) -> bool:
        """Would more run, or be promoted, if these nodes were off?"""
        situation = self._situation
        stuck = [item for item, on in self._stuck.items() if any(at in nodes for at in on)]
        usable = {node.index for node in situation.nodes if node.is_usable and node.index not in nodes}
        names = {name for name in self._waiting(stuck) if not usable.issubset(avoided[name])}
        if not names:
            return False
        after, transition = self._trial(self._without(nodes), Choices(avoided=avoided))
        served = _served(after, transition)
        if any(name in names for name, _ in served - self._served):
            return True
        return any(_has_successor(after, item) for item in stuck if item.history_id in names)

    def _without(self, nodes: Collection[int]) -> ClusterView:
        """These nodes are off. So are those that cannot probe a failed resource: they get a stop when it has ended."""
        situation = self._situation
        failed = [item for item in self.items if item.is_failed]
        off = set(map(situation.node_id, nodes))
        off.update(node.id for node in situation.nodes for one in failed if is_too_sick_to_probe(situation, node, one))
        views = tuple(_switched_off(one) if one.node in off else one for one in situation.view.nodes)
        joining = {one.node for one in situation.view.nodes if one.pending}
        may_start = situation.view.may_start or bool(joining and joining <= off)
        return replace(situation.view, nodes=views, may_start=may_start)

    def _waiting(self, stuck: list[Item]) -> Iterator[str]:
        """The resources whose start would be a gain. What is paused or busy may not be waiting for a stuck one.

        Nor is it a gain to start the healthy rest of a group whose stuck member can run nowhere.
        """
        paused = {name for node in self._situation.nodes for name in node.pauses}
        is_busy = any(one.is_under_way for item in self.items for results in item.results.values() for one in results)
        for item in self.items:
            if item.is_device or item.is_removed or item.target is Stage.STOPPED:
                continue
            is_beside = any(one.top is item.top for one in stuck) and not (item.is_failed or item.tallies)
            is_itself = any(one.base_id == item.base_id for one in stuck)
            if is_itself or not (is_busy or is_beside or item.history_id in paused):
                yield item.history_id


def _has_successor(after: Situation, primary: Item) -> bool:
    """Could a standby replace it? Some agents set promotion scores only when the old primary is gone."""
    if not (primary.stage is Stage.PROMOTED or primary.may_be_promoted) or primary.target is Stage.UNPROMOTED:
        return False
    peers = [one for one in after.primitives() if one.base_id == primary.base_id and one.home in one.active]
    if any(one.stage is Stage.PROMOTED for one in peers):
        return False
    instances = (one.parent if one.parent is not one.clone and one.parent is not None else one for one in peers)
    return any(one.highest_next() is Stage.PROMOTED or lacks_only_score(one) for one in instances)


def _switched_off(view: NodeView) -> NodeView:
    return NodeView(node=view.node, is_remote_member=view.is_remote_member, status=NodeStatus(node=view.node))


def _one_then_all(sets: list[frozenset[_Member]]) -> Collection[frozenset[_Member]]:
    """Each set alone, because that does the least harm, and then all together."""
    return dict.fromkeys([*sets, sets[0].union(*sets)]) if sets else ()


def _served(situation: Situation, transition: Transition) -> _Served:
    """What works when a plan has been carried out."""
    stages: dict[tuple[str, NodeId | None], Stage] = {}
    for item in situation.primitives():
        for at, stage in () if item.is_failed else item.stages.items():
            if not situation.nodes[at].is_unclean:
                stages[item.history_id, situation.node_id(at)] = stage
    for action in transition.actions:
        if action.kind is ActionKind.RESOURCE and action.resource and action.operation in _AFTER:
            stages[action.resource, action.node] = _AFTER[action.operation]
    served: _Served = Counter((name, False) for (name, _), stage in stages.items() if stage > Stage.STOPPED)
    served.update((name, True) for (name, _), stage in stages.items() if stage is Stage.PROMOTED)
    return served
