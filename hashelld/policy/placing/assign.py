"""Chooses nodes. Primaries come before their dependents.

The node with the highest score wins; among equals the one with the lowest load, then the present node, then the first
name.
"""

from __future__ import annotations

from collections.abc import Sequence
from math import inf
from operator import itemgetter

from hashelld.cib.properties import NoQuorum
from hashelld.model.score import INFINITY, Score
from hashelld.policy.history.stop_only import was_stopped_for_good
from hashelld.policy.placing.apply_colocation import apply_tie
from hashelld.policy.placing.bundles import assign_bundle
from hashelld.policy.placing.clones import assign_clone
from hashelld.policy.placing.colocation_scores import Colocations
from hashelld.policy.placing.location_scores import ban
from hashelld.policy.placing.placement import Placement
from hashelld.policy.placing.tickets import inherit_lack
from hashelld.policy.placing.utilization import ban_where_too_small, emptiest, sort_by_scores
from hashelld.policy.state.items import ColocationPair, Item
from hashelld.policy.state.node import Node
from hashelld.policy.state.resting import Turn
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Kind, Needs, Stage


def place(situation: Situation, colocations: Colocations, placer: Placer | None = None) -> None:
    """Set `home` (the node, or None) and `next` (the stage to reach) of every item.

    Another `placer` may choose differently among nodes with equal scores.
    """
    for item in situation.items:
        _limit(situation, item)
    placer = placer or Placer(situation, colocations)
    items = sort_by_scores(situation, colocations)
    priorities = {item: item.priority for item in items}  # Placing changes them.
    for item in items:
        if item.is_remote_connection:
            placer.assign(item, item.migrating_to)
    for turn in _with_resting(situation, items):
        if isinstance(turn, Turn):
            for at, load in enumerate(turn.loads):
                situation.nodes[at].load += load
        else:
            before = [node.load for node in situation.nodes]
            placer.assign(turn)
            loads = [node.load - load for node, load in zip(situation.nodes, before, strict=True)]
            situation.turns[turn] = Turn(priorities[turn], tuple(loads))
    for item in situation.items:
        if item.kind is Kind.PRIMITIVE and item.next is Stage.UNKNOWN:
            item.next = Stage.STOPPED if item.home is None else Stage.STARTED


def _with_resting(situation: Situation, items: list[Item]) -> Sequence[Item | Turn]:
    """The items, and the resources that were left out where they would have come: they are a load for later ones."""
    if not situation.resting or any(node.is_remote for node in situation.nodes):
        return items
    ranked: list[tuple[int, float, Item | Turn]] = [
        (-one.turn.priority, situation.position(name), one.turn) for name, one in situation.resting.items()
    ]
    ranked += [(-item.priority, inf if item.is_removed else situation.position(item.id), item) for item in items]
    return [turn for _priority, _position, turn in sorted(ranked, key=itemgetter(0, 1))]


def _limit(situation: Situation, item: Item) -> None:
    """Apply limits that no score overrides: target-role, failures, removal and multiple-active."""
    if item.target in {Stage.STOPPED, Stage.UNPROMOTED}:
        item.next = item.target
        if item.target is Stage.STOPPED:
            item.why_stopped = "target-role is Stopped"
    if item.stays_stopped:
        item.next = Stage.STOPPED
        item.why_stopped = item.stays_stopped
    if item.is_removed and item.kind is Kind.PRIMITIVE:
        item.why_stopped = "not configured any more"
        if situation.settings.stops_removed:
            item.table.ban()
    if item.multiple_active == "stop_only":
        _stop_only(situation, item)


def _stop_only(situation: Situation, item: Item) -> None:
    if len(_counted(situation, item)) > 1:
        item.why_stopped = "active on several nodes, and multiple-active is stop_only"
    elif was_stopped_for_good(item):
        advice = f"run resource cleanup {item.base_id}"
        item.why_stopped = f"was active on several nodes, and multiple-active is stop_only; {advice}"
    else:
        return
    item.is_stopped_for_good = True
    item.table.ban()


def _counted(situation: Situation, item: Item) -> list[int]:
    """The nodes where it counts as active. Unclean nodes count only for items that wait for fencing."""
    if item.needs >= Needs.FENCING:
        return item.active
    return [node for node in item.active if not situation.nodes[node].is_unclean]


class Placer(Placement):
    """Assigns items one after the other; the primaries of an item come before it."""

    def __init__(self, situation: Situation, colocations: Colocations) -> None:
        super().__init__(situation, colocations)
        settings = situation.settings
        self._has_means = not settings.has_fencing or situation.has_device or settings.has_watchdog
        self._is_frozen = not situation.view.has_quorum and settings.no_quorum is NoQuorum.FREEZE
        self._usable = [node.index for node in situation.nodes if node.is_usable]
        self._weighs = settings.placement != "default"
        self._has_guests = any(node.is_guest for node in situation.nodes)

    def assign(self, item: Item, prefer: int | None = None, *, is_trial: bool = False) -> int | None:
        """See `Placement.assign`."""
        if item.kind is Kind.PRIMITIVE:
            return self._assign_primitive(item, prefer, is_trial=is_trial)
        if item.is_assigned:
            return item.home
        if item.is_assigning:
            return None
        item.is_assigning = True
        if item.kind is Kind.GROUP:
            found = self._assign_group(item, prefer, is_trial=is_trial)
        else:
            found = None
            if item.kind is Kind.CLONE:
                assign_clone(self, item)
            else:
                assign_bundle(self, item)
        item.is_assigning = False
        item.is_assigned = True
        return found

    def _assign_group(self, group: Item, prefer: int | None, *, is_trial: bool) -> int | None:
        first: int | None = None
        for member in group.children:
            node = self.assign(member, prefer, is_trial=is_trial)
            if first is None:
                first = node
        if group.children:
            group.next = group.children[0].next
        group.home = first if group.is_collocated else None
        return group.home

    def _assign_primitive(self, item: Item, prefer: int | None, *, is_trial: bool) -> int | None:
        parent = item.parent
        if parent is not None and not parent.is_assigning and not parent.is_assigned:
            self.assign(parent, prefer)
        if item.is_assigned:
            return item.home
        if item.is_assigning:
            return None
        item.is_assigning = True
        if parent is None and item.ties_with:
            self._assign_chain(item)
        self._apply_ties(item)
        view = self.situation.view
        if not view.may_start or (view.tickets and view.is_of_hashelld):
            inherit_lack(item, self.colocations.this_with(item))
        if not item.is_assigned:
            self._decide(item, prefer, is_trial=is_trial)
        item.is_assigning = False
        if item.remote_node is not None and not is_trial:
            self._connected(item, self.situation.nodes[item.remote_node])
        return item.home

    def _assign_chain(self, item: Item) -> None:
        """Place the primary of the first colocation, its primary and so on, as recursion would, but to any depth."""
        chain: list[Item] = []
        while (primary := self._first_primary(chain[-1] if chain else item)) is not None:
            primary.is_assigning = True
            chain.append(primary)
        for primary in reversed(chain):
            primary.is_assigning = False
            self.assign(primary)

    def _first_primary(self, item: Item) -> Item | None:
        """The single primitive that `_apply_ties` would place before it does anything else."""
        this_with, with_this = self.colocations.this_with(item), self.colocations.with_this(item)
        tie = next((tie for tie in this_with if tie.is_mandatory), None)
        if tie is None and this_with and not any(other.is_mandatory for other in with_this):
            tie = this_with[0]
        if tie is None or tie.primary.kind is not Kind.PRIMITIVE or tie.primary.parent is not None:
            return None
        return None if tie.primary.is_assigned or tie.primary.is_assigning else tie.primary

    def _apply_ties(self, item: Item) -> None:
        """Apply the colocations of an item, mandatory ones first."""
        this_with, with_this = self.colocations.this_with(item), self.colocations.with_this(item)
        if not this_with and not with_this:
            return
        for is_mandatory in (True, False):
            for tie in this_with:
                if tie.is_mandatory is is_mandatory:
                    self._follow(item, tie)
            for tie in with_this:
                if tie.is_mandatory is is_mandatory:
                    self.colocations.add_preferences(item, tie)

    def _follow(self, item: Item, tie: ColocationPair) -> None:
        """Place the primary, then apply the colocation. An optional one is dropped if it would leave no node."""
        self.assign(tie.primary)
        may_give_up = tie.dependent_stage >= Stage.PROMOTED or -INFINITY < tie.score < 0
        if not may_give_up:
            apply_tie(self, item, tie.primary, tie)
            return
        before = item.table.copy()
        ledger, held_back = self.situation.ledger, list[tuple[Item, str, int | None, Score]]()
        if ledger is not None:
            self.situation.ledger = lambda *contribution: held_back.append(contribution)
        apply_tie(self, item, tie.primary, tie)
        self.situation.ledger = ledger
        if not self.colocations.any_usable(item.table):
            item.table = before
        elif ledger is not None:
            for contribution in held_back:
                ledger(*contribution)

    def _connected(self, item: Item, node: Node) -> None:
        """Update the state of a remote node: it will be online if its connection is going to run."""
        if item.home is not None and item.next is not Stage.STOPPED:
            node.is_online = True
            if node.is_unseen:
                node.is_unclean = False
        else:
            node.is_leaving = True
        self._usable = [each.index for each in self.situation.nodes if each.is_usable]
        self.colocations.refresh()

    def _decide(self, item: Item, prefer: int | None, *, is_trial: bool) -> None:
        if item.next is Stage.STOPPED:
            ban(self.situation, item, item.why_stopped or "to be stopped")
        elif self._is_frozen:
            self._freeze(item)
        if not self._has_means and not (item.is_removed and item.is_device and self.situation.view.is_of_hashelld):
            item.is_managed = False
            item.why_stopped = "no fencing device is configured and stonith-enabled is true"
        if not item.is_managed:
            item.next = item.stage
            self.settle(item, self.situation.present_on(item), is_forced=True)
        elif self.situation.settings.stops_everything:
            item.why_stopped = "stop-all-resources is set"
            self.settle(item, None)
        elif is_held(self.situation, item) and item.next is not Stage.STOPPED:
            self.settle(item, self.situation.present_on(item), is_forced=True)
        else:
            self._choose(item, prefer, is_trial=is_trial)

    def _freeze(self, item: Item) -> None:
        """no-quorum-policy=freeze: keep the item at most at its present stage."""
        item.is_frozen = item.next > item.stage or not (item.active or item.needs is Needs.NOTHING)
        item.next = min(item.next, item.stage)

    def _choose(self, item: Item, prefer: int | None, *, is_trial: bool) -> None:
        most_free = ban_where_too_small(self.situation, item) if self._weighs else None
        if prefer is None:
            prefer = most_free
        best = self._best(item, prefer)
        chosen = best
        if prefer is not None and item.table.allows(prefer):
            score = item.table.score(prefer)
            node = self.situation.nodes[prefer]
            if node.is_usable and score >= 0 and (best is None or score >= item.table.score(best)):
                chosen = prefer
        if chosen is best and best is not None:
            chosen = self._stay(item, best)
        if chosen is None and is_trial:
            self.unsettle(item)
            item.is_assigned = True
            return
        self.settle(item, chosen)
        if chosen is None and item.next is Stage.STOPPED and not item.why_stopped:
            item.is_unplaceable = True

    def _seat(self, item: Item) -> int | None:
        return self.situation.present_on(item) if item.active else item.expected_on

    def _stay(self, item: Item, best: int) -> int:
        """The present node if its score equals the best; not for unique instances, which were tried there before."""
        present = self._seat(item)
        table = item.table
        score = table.score(best)
        if present is None or score <= 0 or _is_numbered(item) or best not in self._usable:
            return best
        return present if present in self._usable and table.score(present) == score else best

    def _best(self, item: Item, prefer: int | None = None) -> int | None:
        """The best usable node by score, capacity, load, present node and name; None if none is allowed."""
        table = item.table
        scores, default = table.scores, table.default
        best_score, best = -1, []
        for node in self._usable:
            score = scores.get(node, default)
            if score is None or score < best_score:
                continue
            if score > best_score:
                best_score, best = score, [node]
            else:
                best.append(node)
        if best_score < 0:
            return self._awaited(item) if self._has_guests else None
        if len(best) == 1:
            return best[0]
        seat = self._seat(item)
        stays = prefer == seat if prefer is not None else best_score > 0 and not _is_numbered(item)
        item.heeds_load |= not (stays and seat in best)  # Otherwise `_choose` takes the seat, whichever node is first.
        return self._first(best, seat)

    def _awaited(self, item: Item) -> int | None:
        """Without a usable node, take an allowed guest node as if it were up; the actions will wait for it."""
        allowed = list(item.table.allowed(len(self.situation.nodes)))
        first = self._first(allowed, self.situation.present_on(item)) if allowed else None
        return first if first is not None and self.situation.nodes[first].is_guest else None

    def _first(self, nodes: list[int], present: int | None) -> int:
        states, strategy = self.situation.nodes, self.situation.settings.placement
        if strategy == "minimal":
            return min(nodes, key=lambda node: states[node].id)
        if strategy == "balanced":
            nodes = emptiest(states, nodes)
        return min(nodes, key=lambda node: (states[node].load, node != present, states[node].id))


def _is_numbered(item: Item) -> bool:
    return item.parent is not None and item.parent.kind is Kind.CLONE and item.parent.is_unique


def is_held(situation: Situation, item: Item) -> bool:
    """Must a healthy resource stay where it is, because it could not be started again now?

    One without its ticket does not: another site may start it (hashelld-safety(7), A lost ticket waits for no node).
    Nor does one that was deleted: the plan deletes its history, so no later plan would stop it.
    """
    is_wanted = not (item.is_failed or item.lacks_ticket or item.is_removed)
    return not situation.view.may_start and bool(item.active) and is_wanted
