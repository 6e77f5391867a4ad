"""Decides whether a failed stop fences, and when a hold ends (hashelld-safety(7), What a result means).

The promises have an order: at most one copy, then at least one, then no useless harm. A copy that may still run is
never started elsewhere, so the first always holds. This module chooses between the other two. Where it knows no reason
to wait, it recovers as Pacemaker does.

A copy is *in doubt* if it may run, and its node can neither ask nor stop it. Nothing starts in its place. A service
*waits* if it is wanted, serves nobody, and would serve without that copy (`hashelld.policy.served`).

| The node                                      | If no service waits                  | If one waits                  |
|-----------------------------------------------|--------------------------------------|-------------------------------|
| ran it, and the agent gives no answer         | It is left alone.                    | A stop, which fails after 5 s |
| did not run it, and cannot run a probe        | The resource avoids the node.        | The same stop                 |
| has failed to stop it                         | It is blocked; the stop is repeated. | The node is fenced.           |

Only evidence ends a doubt: an answer, a process that has ended, a dead disk, a copy that answers elsewhere, a reboot,
or a cleanup. A plan never guesses where a copy runs.

In the first two rows, the node reports a *mark* (`hashelld.model.agents.unasked`), and the copy is on *hold* until it
gets its stop. In the last, the copy is *stuck*. Both keep what they need in place, and so may keep other resources
down.

The node of a stuck copy is fenced at once if it shuts down, a ticket is lost, or the copy is one too many. Otherwise it
is fenced unless one of these reasons holds for the stuck resource, and for each that it keeps down or on a bad node:

1. A user has stopped or deleted it, or it is a fencing device: no client waits for it.
2. It is new, and has never worked (`ClusterView.new`).
3. No other node may run it, or it has itself just failed on all of them (`hashelld.policy.history.recent`).

A copy that only a failed probe suggests has a fourth reason: the resource runs on another node, and may stay there
(`hashelld.policy.history.suspects`). Fencing loops end after three rounds (`hashelld.core.fencing.failed_stops`).

Only placement knows the third reason. So the first plan fences nothing and ends no hold. It is compared with a *trial*,
a plan in which the node is off or the hold is over. A resource that serves only in the trial is a *gain*. If a resource
without a reason is a gain, the plan is made again with that fencing. If none is, the plan names the reasons.

Example: in `group g fs app`, a user stops app, and the stop fails. app has reason 1, and fs serves: the node is spared.
Then fs dies. It cannot be recovered under app, but starts on another node in the trial. So the node is fenced.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping
from functools import cached_property
from typing import NamedTuple, TypeVar

from msgspec.structs import replace

from hashelld.cib.relations import with_dependents
from hashelld.cib.view import ClusterView, NodeView
from hashelld.model.history import NodeStatus
from hashelld.model.ids import NodeId, ResourceId
from hashelld.policy.graph import Blocked, Transition
from hashelld.policy.history.observation import ban
from hashelld.policy.history.on_fail import can_fence, is_unstoppable
from hashelld.policy.history.recent import just_failed, last_seen
from hashelld.policy.history.suspects import failed_stops_of, has_only_failed_probe
from hashelld.policy.placing.promotion import lacks_only_score
from hashelld.policy.reasons.spared import spared, why_no_other_node, why_not_wanted
from hashelld.policy.served import Served, is_kept_on_bad_node, served
from hashelld.policy.state.items import Item
from hashelld.policy.state.links import Links
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Stage
from hashelld.policy.unasked import has_lost_file, is_ticket_revoked, is_too_sick_to_probe, most_copies, namesakes_of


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


def choose(situation: Situation, transition: Transition, trial: Trial) -> tuple[Choices, list[Blocked]]:
    """What to do differently than in this first plan, and why the other nodes with a stuck copy are spared."""
    troubled = [item for item in situation.items if item.spared_on or item.awaits_answer_on]
    fenced, released, reasons = set[NodeId](), set[tuple[str, NodeId]](), list[Blocked]()
    serving = served(situation, transition) if troubled else Served()
    while troubled:
        case = _Case(situation, serving, troubled[0], trial)
        if nodes := case.to_fence():
            fenced.update(map(situation.node_id, nodes))
        else:
            reasons += case.why_spared()
        released.update(case.to_release())
        troubled = [item for item in troubled if item not in case.items]
    for item, node in failed_stops_of(situation):
        if item.home in (None, *item.active):
            reasons.append(spared(item, node, [f"{item.called} runs on {situation.node_id(item.active[0])}"]))
        elif not is_unstoppable(item, node):
            fenced.add(node.id)
    choices = Choices(frozenset(fenced), frozenset(released), _not_back_yet(situation, trial))
    return choices, [one for one in reasons if one.node not in fenced]


def _not_back_yet(situation: Situation, trial: Trial) -> dict[str, Collection[int]]:
    """A node may be back before the start or promotion for which it was fenced. That goes to another, if it can.

    A primary that is found there is recovered in place: PAF could not stop it otherwise, so it would be fenced again.
    """
    fenced = _fenced_for(situation)
    if not fenced:
        return {}
    instances: dict[str, list[Item]] = {}
    for item in situation.primitives():
        instances.setdefault(item.history_id, []).append(item)
    avoided: dict[str, Collection[int]] = {}
    for name, nodes in fenced.items():
        alike = instances.get(name, [])
        homes = {item.home for item in alike if item.is_failed or not item.active}
        if nodes.isdisjoint(homes):
            continue
        serving = Stage.PROMOTED if alike[0].is_promotable else Stage.STARTED
        found = {at for item in alike if item.stage is Stage.PROMOTED for at in item.active}
        failed = nodes.intersection(just_failed(situation, alike)[name]) - found
        if failed.isdisjoint(homes) or any(item.stage >= serving and not item.is_failed for item in alike):
            continue
        after, _ = trial(situation.view, Choices(avoided=avoided | {name: failed}))
        if any(item.history_id == name and item.next >= serving for item in after.primitives()):
            avoided[name] = failed
    return avoided


def _fenced_for(situation: Situation) -> dict[ResourceId, set[int]]:
    """For each resource, the nodes that could not stop or probe it when they were fenced."""
    fenced: dict[ResourceId, set[int]] = {}
    for node in situation.nodes:
        if node.view is not None:
            for name in node.view.fenced_for:
                fenced.setdefault(name, set()).add(node.index)
    return fenced


def avoid(situation: Situation, avoided: Mapping[str, Collection[int]]) -> None:
    """Keep resources from these nodes."""
    if not avoided:
        return
    for item in situation.primitives():
        for at in avoided.get(item.history_id, ()):
            ban(item, at, "it has just failed there")


class _Case:
    """The resources that are linked with one that is stuck. Any may wait for a deleted one: its links are gone."""

    def __init__(self, situation: Situation, serving: Served, first: Item, trial: Trial) -> None:
        self._situation, self._served, self._trial = situation, serving, trial
        names = situation.cib.derived(Links).reached([first.base_id])
        self._is_deleted = first.is_removed
        self.items = [item for item in situation.primitives() if self._is_deleted or item.base_id in names]
        self._held = [(item.history_id, situation.node_id(at)) for item in self.items for at in item.awaits_answer_on]
        self._trials: dict[frozenset[int], Planned] = {}
        self._stuck: dict[Item, list[int]] = {}
        for item in self.items:
            for at in item.spared_on:
                if not situation.nodes[at].is_unclean and can_fence(situation, situation.nodes[at]):
                    self._stuck.setdefault(item, []).append(at)

    def to_release(self) -> frozenset[tuple[str, NodeId]]:
        """The holds for which a resource waits that has failed, is down, or runs and serves nobody."""
        failed = {one.history_id for one in self.items if one.is_failed or self._is_down(one) or self._is_idle(one)}
        if not failed:
            return frozenset()
        for some in _one_then_all([frozenset([one]) for one in self._held]):
            gained = served(*self._trial(self._without(()), Choices(released=some))) - self._served
            if any(name in failed for name, _ in gained):
                return some
        # A plan ends only one doubt about a resource that runs nowhere. The other nodes get their stops afterwards.
        for item in self.items:
            if item.history_id in failed and not item.active and len(item.awaits_answer_on) > 1:
                first, *later = item.awaits_answer_on
                some = frozenset([(item.history_id, self._situation.node_id(first))])
                gained = served(*self._trial(self._without(later), Choices(released=some))) - self._served
                if any(name == item.history_id for name, _ in gained):
                    return some
        return frozenset()

    def _is_idle(self, item: Item) -> bool:
        """Does it have to stay where it serves nobody?"""
        is_there = any(not self._situation.nodes[at].is_unclean for at in item.active)
        return is_there and bool(item.why_held or item.why_unasked) and not self._served[item.history_id, False]

    def _is_down(self, item: Item) -> bool:
        """A clone without a known primary counts. A new resource does not, nor one that may run under an old id.

        One whose file a node has lost is not new: somebody may have started it there by hand.
        """
        situation = self._situation
        if item.may_be_promoted and item.is_promotable:
            return not any(one.stage is Stage.PROMOTED for one in self.items if one.base_id == item.base_id)
        if item.active:
            return False
        if item.tallies:
            return True
        alike = [one for one in self.items if one.base_id == item.base_id]
        probed = {at for one in alike for at in one.known}
        if not all(probed.issuperset(one.old_on) for one in self.items):
            return False
        is_file_lost = any(has_lost_file(node, item) for node in situation.nodes)
        return item.base_id in situation.view.down or (is_file_lost and not any(one.active for one in alike))

    def to_fence(self) -> Collection[int]:
        """The nodes to fence: one if that will do, else those of one resource, else all."""
        if urgent := {at for item in self._stuck for at in self._urgent(item)}:
            return urgent
        useful = [frozenset(nodes) for item, nodes in self._stuck.items() if not self._is_in_vain(item, nodes)]
        single = [frozenset([at]) for nodes in useful for at in nodes]
        return next((nodes for nodes in _one_then_all(single + useful) if self._has_gain(nodes)), ())

    def why_spared(self) -> Iterator[Blocked]:
        """The reasons of each stuck resource, and of the others that have failed or are kept down or on a bad node."""
        situation = self._situation
        for item, nodes in self._stuck.items():
            if not item.awaits_gain or self._is_in_vain(item, nodes):
                continue  # Its stop has yet to fail, or the DC says that it has ended a fencing loop.
            for at in nodes:
                others = (one for one in self.items if at in one.active and one.why_held)
                kept = [item, *(one for one in others if one.is_failed or is_kept_on_bad_node(situation, one))]
                kept += self._kept_down(item)
                yield spared(item, situation.nodes[at], (why for one in kept for why in self._reasons(one, at)))

    def _kept_down(self, stuck: Item) -> Iterator[Item]:
        """What clients wait for, and cannot start. What needs a resource with a reason has the same, and is left out.

        That a resource is new is no reason for what needs it.
        """
        situation = self._situation
        explained = set(() if stuck.base_id in situation.view.new else with_dependents(situation.cib, [stuck.base_id]))
        for one in self.items:
            if one.active or one.home is None or self._served[one.history_id, False] or one.base_id in explained:
                continue
            if not why_not_wanted(situation, one, may_be_renamed=self._is_deleted):
                explained.update(with_dependents(situation.cib, [one.base_id]))
                yield one

    def _reasons(self, item: Item, at: int) -> list[str]:
        if reason := why_not_wanted(self._situation, item, may_be_renamed=self._is_deleted):
            return [reason]
        if self._waits_there(item, frozenset([at])):
            return [f"{item.called} waits for another operation"]
        return why_no_other_node(item, self._just_failed[item.history_id], *self._try(frozenset([at])))

    @cached_property
    def _just_failed(self) -> dict[str, dict[int, str]]:
        return just_failed(self._situation, self.items)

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
        if has_only_failed_probe(item.results[at]):
            return False
        if item.clone is not None and last_seen(item, at) is Stage.PROMOTED:
            instances = [one for one in self.items if one.base_id == item.base_id]
            if self._is_beyond(item.clone.promoted_max, instances, Stage.PROMOTED, at):
                return True
        return self._is_beyond(max(1, most_copies(item)), namesakes_of(item), Stage.STARTED, at)

    def _is_beyond(self, most: int, alike: list[Item], least: Stage, at: int) -> bool:
        seen = [(one, node) for one in alike for node in one.active if last_seen(one, node) >= least]
        kept = sorted((node in self._stuck.get(one, ()), node) for one, node in seen)[:most]
        return len(kept) == most and (True, at) not in kept

    def _has_gain(self, nodes: frozenset[int]) -> bool:
        """If these nodes were off, would a resource serve that has no reason to spare them?"""
        names = {item.history_id for item in self.items if self._may_wait(item, nodes)}
        if not names:
            return False
        after, transition = self._try(nodes)
        without_fencing = self._served | served(*self._try(frozenset())) if self._held else self._served
        if any(name in names for name, _ in served(after, transition) - without_fencing):
            return True
        stuck = (item for item, on in self._stuck.items() if not nodes.isdisjoint(on))
        return any(_has_successor(after, item) for item in stuck)

    def _may_wait(self, item: Item, nodes: frozenset[int]) -> bool:
        """May it be without a reason, and kept from serving by a stuck copy on these nodes?"""
        situation = self._situation
        if why_not_wanted(situation, item, may_be_renamed=self._is_deleted):
            return False
        others = {node.index for node in situation.nodes if node.is_usable} - nodes
        return not others.issubset(self._just_failed[item.history_id]) and not self._waits_there(item, nodes)

    def _waits_there(self, item: Item, nodes: frozenset[int]) -> bool:
        """Does it wait for a pause or an operation on these nodes? The trial lacks those, and so would show a gain.

        One that works may be in the middle of a move, and so may wait for an operation on any node.
        """
        if any(one.base_id == item.base_id and not nodes.isdisjoint(on) for one, on in self._stuck.items()):
            return False
        places = range(len(self._situation.nodes)) if item.active and not item.is_failed else nodes
        is_busy = any(result.is_under_way for one in self.items for at in places for result in one.results.get(at, ()))
        return is_busy or any(item.history_id in self._situation.nodes[at].pauses for at in nodes)

    def _try(self, nodes: frozenset[int]) -> Planned:
        """The trial without these nodes, and without holds. Only what is stuck avoids where it has just failed."""
        if nodes not in self._trials:
            avoided = {item.history_id: self._just_failed[item.history_id].keys() for item in self._stuck}
            self._trials[nodes] = self._trial(
                self._without(nodes), Choices(released=frozenset(self._held), avoided=avoided)
            )
        return self._trials[nodes]

    def _without(self, nodes: Collection[int]) -> ClusterView:
        """These nodes are off. So are those that cannot probe a failed resource: they get a stop when it has ended.

        A node on which a stop has failed is past that. If it were off in every trial, its fencing would show no gain.
        """
        situation = self._situation
        failed = [item for item in self.items if item.is_failed]
        unstuck = [node for node in situation.nodes if not any(node.index in on for on in self._stuck.values())]
        off = set(map(situation.node_id, nodes))
        off.update(node.id for node in unstuck for one in failed if is_too_sick_to_probe(node, one))
        views = tuple(_switched_off(one) if one.node in off else one for one in situation.view.nodes)
        joining = {one.node for one in situation.view.nodes if one.pending}
        may_start = situation.view.may_start or bool(joining and joining <= off)
        return replace(situation.view, nodes=views, may_start=may_start)


def _has_successor(after: Situation, primary: Item) -> bool:
    """Could a standby replace it? Some agents set promotion scores only when the old primary is gone."""
    if not (primary.stage is Stage.PROMOTED or primary.may_be_promoted):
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
