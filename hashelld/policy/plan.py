"""The policy engine: decides what should run where, and plans the actions that lead there."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from contextlib import suppress
from functools import partial

import msgspec
from msgspec.structs import replace

from hashelld.cib.view import ClusterView, Unmanaged
from hashelld.model.unplannable import Unplannable
from hashelld.policy.actions.fencing import add_fencing
from hashelld.policy.actions.migration import broken_migrations
from hashelld.policy.actions.notifications import add_notifications, complete_notifications
from hashelld.policy.actions.start_stop import add_actions, stop_suspected
from hashelld.policy.active import observed
from hashelld.policy.crash_loops import keep_seats
from hashelld.policy.cut_off import Bans, apply_bans, harmless_bans, wanted_bans
from hashelld.policy.gains import Choices, avoid, choose
from hashelld.policy.graph import Blocked, Transition
from hashelld.policy.history.read_all import observe
from hashelld.policy.ordering.between_items import add_orderings
from hashelld.policy.ordering.renames import note_old_copies
from hashelld.policy.ordering.steps import Graph
from hashelld.policy.placing.assign import place
from hashelld.policy.placing.colocation_scores import Colocations
from hashelld.policy.placing.displaced import displaced
from hashelld.policy.placing.location_scores import apply_criteria, apply_locations
from hashelld.policy.placing.read_colocations import read_colocations
from hashelld.policy.placing.tickets import apply_tickets
from hashelld.policy.recoveries import Recoveries, recoveries_in
from hashelld.policy.reprobes import with_reprobes
from hashelld.policy.resting.coupling import is_coupled
from hashelld.policy.resting.find import Rest, rest_after
from hashelld.policy.resting.reach import unreached
from hashelld.policy.retries import Retries, choose_retries
from hashelld.policy.state.expand import expand
from hashelld.policy.state.resting import Resting
from hashelld.policy.state.situation import Ledger, Situation
from hashelld.policy.transition.choose_steps import emit
from hashelld.policy.transition.promotion_loops import drawn_clones, ignore_dependents
from hashelld.policy.transition.propagate import propagate
from hashelld.policy.transition.restarts import Implied, implied_restarts, resume_restarts
from hashelld.policy.transition.stuck import held_by_stuck, hold
from hashelld.policy.unasked import cancel_outdated, fence_for_tickets, heed_marks, waiting_to_move


class Plan:
    """A transition, with the data that explains it."""

    __slots__ = (
        "_bans",
        "_choices",
        "_drawn",
        "_resting",
        "_rounds",
        "_waiting",
        "colocations",
        "graph",
        "recoveries",
        "situation",
        "transition",
    )
    colocations: Colocations
    graph: Graph
    recoveries: Recoveries
    situation: Situation
    transition: Transition

    def __init__(
        self,
        view: ClusterView,
        ledger: Ledger | None = None,
        resting: Mapping[str, Resting] | None = None,
        trial: Choices | None = None,
    ) -> None:
        """With `resting`, the plan may be wrong: `Planner` finds that out."""
        self._resting, self._rounds = resting, 0
        self._settle(view, ledger, trial or Choices())
        if trial is not None:
            return
        chosen, spared = choose(self.situation, self.transition, self._try)
        if chosen != Choices():
            next_chance_ms = self.situation.wake_ms
            self._settle(view, ledger, chosen)
            self.situation.wake_at(next_chance_ms)
        if spared or self.situation.wake_ms != self.transition.wake_ms:  # A node may get another chance later.
            blocked = (*self.transition.blocked, *spared)
            self.transition = replace(self.transition, blocked=blocked, wake_ms=self.situation.wake_ms)

    def _try(self, view: ClusterView, choices: Choices) -> tuple[Situation, Transition]:
        made = Plan(view, None, self._resting, choices)
        return made.situation, made.transition

    def _settle(self, view: ClusterView, ledger: Ledger | None, choices: Choices) -> None:
        self._choices = choices
        held: dict[str, str] = {}
        broken: frozenset[str] = frozenset()
        self._drawn: frozenset[str] = frozenset()
        self._waiting: dict[str, str] = {}
        self._bans = wanted_bans(view)
        if self._bans:
            self._bans = harmless_bans(self._bans, partial(self._try_bans, view))
        kept = self._make(view, ledger, broken, held)
        self._drawn = drawn_clones(self.situation, self.graph)
        if self._drawn:
            kept = self._make(view, ledger, broken, held)
        # Each round adds a resource to `held` or `broken`. When one is held, others may be placed differently.
        while (given_up := broken_migrations(self.situation, self.graph) - broken) or kept:
            held, broken, notices = held | kept, broken | given_up, self.transition.blocked
            kept = self._make(view, ledger, broken, held)
            if held:
                names = {self.situation.by_id[name].history_id for name in held}
                self.transition = replace(self.transition, blocked=_explained(notices, self.transition.blocked, names))

    def _try_bans(self, view: ClusterView, bans: Bans) -> Situation:
        self._bans = bans
        return self._place(view, None, frozenset(), {}, {})[0]

    def rest(self) -> Rest | None:
        """What the next plan may leave out. None if resources depend on each other in ways that are not followed."""
        return rest_after(self.situation, self.colocations, self.graph, self.transition) if self._rounds == 1 else None

    def _make(
        self, view: ClusterView, ledger: Ledger | None, broken: frozenset[str], held: dict[str, str]
    ) -> dict[str, str]:
        """Plan. `broken`: resources whose migration has begun, but does not go on.

        Returns what else cannot stop, because something stuck needs it, with the reason. If this is given back as
        `held`, nothing restarts for the sake of a stop that does not happen; otherwise, it would in each plan.
        """
        situation, colocations = self._place(view, ledger, broken, held, {})
        if waiting := waiting_to_move(situation, lambda: self._place(view, None, broken, {}, {}, has_marks=False)[0]):
            self._waiting |= waiting
            situation, colocations = self._place(view, ledger, broken, held, {})
        if retries := choose_retries(situation, lambda tried: self._place(view, None, broken, held, tried)[0]):
            situation, colocations = self._place(view, ledger, broken, held, retries)
        graph = Graph()
        add_actions(situation, graph)
        cancel_outdated(situation, graph)
        add_fencing(situation, graph)
        add_orderings(situation, graph)
        add_notifications(situation, graph)
        propagate(situation, graph)  # Which actions are needed, and which cannot be taken.
        complete_notifications(situation, graph)
        stop_suspected(situation, graph)
        kept = held_by_stuck(situation, graph)
        self.situation = situation
        self.colocations = colocations
        self.graph = graph
        self.recoveries = recoveries_in(situation, graph)  # Before `emit` blocks what waits for actions under way.
        self.transition = emit(situation, graph)
        return {name: reason for name, reason in kept.items() if name not in held}

    def _place(
        self,
        view: ClusterView,
        ledger: Ledger | None,
        broken: frozenset[str],
        held: dict[str, str],
        retries: Retries,
        *,
        has_marks: bool = True,
    ) -> tuple[Situation, Colocations]:
        self._rounds += 1
        situation = expand(view, ledger, self._resting)  # Resources and nodes, with their options parsed.
        for node in situation.nodes:
            node.is_fencing_useful = node.id in self._choices.fenced
        observe(situation)  # The histories: what runs where, what failed, what is unknown.
        note_old_copies(situation)
        if has_marks:
            heed_marks(situation, self._waiting, self._choices.released)
        avoid(situation, self._choices.avoided)
        apply_bans(situation, self._bans)
        resume_restarts(situation)
        keep_seats(situation)
        if retries:
            for item in situation.primitives():
                item.retried_on = tuple(retries.get(item.history_id, ()))
        for name in broken:
            situation.by_id[name].allows_migration = False
        for name, reason in held.items():
            hold(situation.by_id[name], reason)
        read_colocations(situation)
        for name in self._drawn:
            ignore_dependents(situation.by_id[name])
        apply_locations(situation)  # Scores: locations, health…
        apply_tickets(situation)
        fence_for_tickets(situation)
        apply_criteria(situation)  # …failures, locks, stickiness.
        colocations = Colocations(situation)
        place(situation, colocations)  # Choose a node and a role for each resource.
        return situation, colocations


def _explained(before: tuple[Blocked, ...], now: tuple[Blocked, ...], held: set[str]) -> tuple[Blocked, ...]:
    """The notices of a plan; those of the plan before say why the `held` resources cannot stop."""
    kept = [notice for notice in before if notice.resource in held]
    told = {(notice.resource, notice.node) for notice in kept} | {(name, None) for name in held}
    return (*kept, *(notice for notice in now if (notice.resource, notice.node) not in told))


class Made(msgspec.Struct, frozen=True):
    """What the DC needs of a plan: plain values, which can come from another process."""

    transition: Transition
    implied: Implied
    """The restarts that the starts of the transition imply."""
    rest: Rest | None = None
    unmanaged: Unmanaged = Unmanaged()
    recoveries: Recoveries = Recoveries()
    displaced: frozenset[str] = frozenset()


class Planner:
    """Plans for one view after the other. A plan leaves out the resting resources that no change has reached.

    Each transition equals that of a whole plan. The situation and the graph of a plan lack what was left out.
    """

    __slots__ = ("last",)

    def __init__(self, last: tuple[ClusterView, Rest | None] | None = None) -> None:
        self.last = last
        """The view of the newest plan, and what rests in it."""

    def plan(self, view: ClusterView) -> Plan:
        """The plan for a view."""
        planned, known = self.last or (view, None)
        if known is not None and (resting := unreached(planned, known.tops, view)):
            with suppress(Unplannable):  # The whole plan tells why.
                made = Plan(view, resting=resting)
                if (rest := made.rest()) is not None and rest.premises == known.premises:
                    self.last = view, rest
                    return made
        made = Plan(view)
        self.last = view, made.rest()
        return made

    def observed(self, view: ClusterView, wanted: Collection[str] = ()) -> Situation:
        """The resources of a view with their histories. Resting ones are left out, unless they are `wanted`."""
        planned, known = self.last or (view, None)
        if known is not None and (resting := unreached(planned, known.tops, view, wanted)):
            situation = observed(view, resting)
            if situation.premises == known.premises and not is_coupled(situation):
                return situation
        return observed(view)


def make_plan(view: ClusterView, after: tuple[ClusterView, Made] | None = None) -> Made:
    """Plan for the DC. An earlier view with its plan changes nothing in the result, but may save most of the work."""
    planner = Planner(None if after is None else (after[0], after[1].rest))
    made = planner.plan(view)
    assert planner.last is not None
    transition, unmanaged = with_reprobes(made.situation, made.graph, made.transition)
    implied = implied_restarts(made.situation, made.graph)
    return Made(transition, implied, planner.last[1], unmanaged, made.recoveries, displaced(made.situation))


def holds_for(planned: ClusterView, made: Made, view: ClusterView) -> bool:
    """Is the plan for an earlier view also that for this one? Time alone changes nothing before its `wake_ms`."""
    wake_ms = made.transition.wake_ms
    is_in_time = planned.now_ms <= view.now_ms and (wake_ms is None or view.now_ms < wake_ms)
    return is_in_time and replace(planned, now_ms=view.now_ms) == view


def plan(view: ClusterView) -> Transition:
    """The transition from the view to the planned state. Equal views give equal transitions."""
    return Plan(view).transition
