"""Plans as the DC does, and carries the plans out in memory, until the cluster would be idle."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Sequence
from typing import Final

import msgspec

from hashelld.cib.view import ClusterView, Event
from hashelld.model.action import ActionKind
from hashelld.policy.graph import Transition
from hashelld.policy.plan import Plan
from hashelld.policy.simulate import carry_out
from hashelld.policy.unfinished import Restarts
from hashelld.takeover.coverage import Cover
from hashelld.takeover.unfenced import not_fenced, until_fenced, without_fencing
from hashelld.takeover.unpromised import with_starts_held
from hashelld.wire.client import StatusIs


ROUNDS_MAX: Final = 10
"""A finished plan can allow further actions. This is the maximum number of plans that are computed."""


class Round(msgspec.Struct, frozen=True):
    """One plan, the part of it that is carried out, and the cluster afterwards."""

    plan: Plan
    transition: Transition
    after: ClusterView


def transitions_until_idle(
    view: ClusterView, events: Sequence[Event], make_plan: Callable[[ClusterView], Plan], status: StatusIs | None
) -> tuple[list[Transition], ClusterView]:
    """All transitions until the cluster is idle, and the view after them. Each event comes when it is idle.

    With the cluster's `status`, nodes that nothing can fence, or whose fencing keeps failing, are not fenced.
    """
    unfenceable = () if status is None else not_fenced(view, status)
    transitions: list[Transition] = []
    for event in (None, *events):
        view = view if event is None else event(view)
        view = view if status is None else with_starts_held(view, status)
        for one in rounds_until_idle(view, unfenceable, make_plan=make_plan):
            transitions.append(one.transition)
            view = one.after
    return transitions, view


def rounds_until_idle(
    view: ClusterView,
    unfenceable: Collection[Cover] = (),
    *,
    make_plan: Callable[[ClusterView], Plan],
    limit: int = ROUNDS_MAX,
    carry: Callable[[ClusterView, Transition], ClusterView] = carry_out,
) -> Iterator[Round]:
    """One round after the other. The last one has no actions, unless the limit was reached.

    Every action succeeds, except the fencing of `unfenceable` nodes; what waits for that is blocked. `carry` makes
    the view after a transition.
    """
    restarts, is_hashelld = Restarts(), not view.is_of_pacemaker
    for _round in range(limit):
        plan = make_plan(restarts.shown(view))
        transition = without_fencing(plan.transition, unfenceable)
        if _changes_nothing(view, transition):
            yield Round(plan, msgspec.structs.replace(transition, actions=()), view)
            if restarts.on_idle():
                continue
            return
        if limit > 1 and is_hashelld and any(item.allows_migration for item in plan.situation.items):
            # Then hashelld plans again once a node is fenced, and the new plan may choose another of equal nodes.
            transition = until_fenced(transition)
        restarts.on_plan(plan.transition, {})
        if is_hashelld:
            for action in transition.actions:
                restarts.on_ordered(action)
        view = carry(view, transition)
        yield Round(plan, transition, view)


def _changes_nothing(view: ClusterView, transition: Transition) -> bool:
    """Pseudo events mostly only order other actions, but one may also say that a guest is off."""
    if any(action.kind is not ActionKind.PSEUDO for action in transition.actions):
        return False
    return not transition.actions or carry_out(view, transition).nodes == view.nodes
