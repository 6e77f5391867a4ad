"""Finds the obstacles to goals by asking the policy engine what it would do without them. Pure.

If a goal is reached once all suspects are ended, those that make no difference are left out again. So each command
that is named is needed, and together they are enough. No rule of the engine is repeated here.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable, Iterator
from typing import Final

import msgspec

from hashell.outcomes.obstacles import Obstacle
from hashell.planning import whatif
from hashell.planning.explain import explain
from hashell.planning.forecast.consequences import changed
from hashell.planning.forecast.preview import until_idle
from hashell.planning.obstacles.state import State
from hashell.planning.obstacles.suspects import NO_QUORUM, RULE, Suspect, suspects_of
from hashell.session.goals import Goal
from hashell.session.intent import Intent
from hashelld.cib.resources import is_promotable
from hashelld.cib.view import ClusterView
from hashelld.model.ids import ResourceId, without_number
from hashelld.model.resource import Primitive
from hashelld.model.score import PROMOTION_SCORE
from hashelld.policy.active import observed
from hashelld.policy.plan import Planner
from hashelld.wire.client import SetAttribute, StatusIs


BUDGET_S: Final = 2.0
"""After so much processor time, no further goal is searched, and the suspects that are left count as obstacles."""
_CHANGING: Final = frozenset({"start", "stop", "promote", "demote"})


class Missed(msgspec.Struct, frozen=True):
    """A goal that the cluster does not reach: what is so instead, and why."""

    goal: Goal
    text: str
    obstacles: tuple[Obstacle, ...]
    is_explained: bool = True
    """False if no command is known that would help."""


class Search:
    """Looks for obstacles in one view."""

    def __init__(
        self,
        view: ClusterView,
        status: StatusIs,
        *,
        has_started: bool = False,
        budget_s: float = BUDGET_S,
        may_end: Callable[[Obstacle], bool] = lambda _one: True,
    ) -> None:
        """`has_started`: on the way to the view, the cluster has yet to start something. `may_end` selects suspects."""
        self._status, self._has_started, self._may_end = status, has_started, may_end
        self._planner = Planner()
        self._view = _with_promotion_scores(_with_operations_done(view))
        self._idle = self._without(())
        self._solved: list[tuple[list[Suspect], State]] = []
        self._end_s = time.thread_time() + budget_s

    def missed(self, goals: Iterable[Goal]) -> Iterator[Missed]:
        """The goals that the cluster does not reach."""
        for goal in goals:
            if not (text := self._idle.lack(goal)):
                continue
            found = self.obstacles(goal)
            # An agent that starts may set the attribute that a rule asks for, as ping does.
            certain = tuple(one for one in found if not (self._has_started and one.kind == RULE))
            if certain:
                yield Missed(goal, text, certain)
            elif not found and not goal.is_implied:
                yield Missed(goal, text, (self._other(goal),), is_explained=False)

    def obstacles(self, goal: Goal) -> tuple[Obstacle, ...]:
        """None if the goal is reached, or no commands reach it. Goals that the same commands help share one search."""
        if not self._idle.lack(goal):
            return ()
        found = next((ended for ended, state in self._solved if not state.lack(goal)), [])
        if not found and self._has_time():
            suspects = [one for one in suspects_of(self._idle, goal) if self._may_end(one.obstacle)]
            if suspects and not (state := self._without(suspects)).lack(goal):
                found = self._fewest(goal, [], suspects)
                self._solved.append((found, state if found == suspects else self._without(found)))
        return tuple(one.obstacle for one in found)

    def _has_time(self) -> bool:
        return time.thread_time() < self._end_s

    def _fewest(self, goal: Goal, ended: list[Suspect], rest: list[Suspect]) -> list[Suspect]:
        """Those of `rest` that are needed beside `ended`, preferably early ones. `ended` alone is not enough; both are.

        This is Junker's QuickXplain: for each obstacle, the plans grow with the logarithm of the number of suspects.
        """
        if len(rest) == 1 or not self._has_time():
            return rest
        early, late = rest[: len(rest) // 2], rest[len(rest) // 2 :]
        late = [] if self._is_enough(goal, ended + early) else self._fewest(goal, ended + early, late)
        is_spare = late and self._has_time() and self._is_enough(goal, ended + late)
        return late if is_spare else self._fewest(goal, ended + late, early) + late

    def _is_enough(self, goal: Goal, ended: Iterable[Suspect]) -> bool:
        return not self._without(ended).lack(goal)

    def _without(self, suspects: Iterable[Suspect]) -> State:
        view = self._view
        for one in suspects:
            view = one.end(view)
        transition, idle = until_idle(view, (), self._planner, self._status)
        return State(observed(idle), {without_number(one.resource) for one in transition.blocked})

    def _other(self, goal: Goal) -> Obstacle:
        """The engine's own words, and the command that tells more."""
        view, name = self._idle.situation.view, goal.resource
        if not view.has_quorum:
            return NO_QUORUM
        if view.cib.find(name) is None:
            return Obstacle("other", name or goal.node, "To see why", "status")
        reason = ""
        if self._has_time():
            told = explain(view, ResourceId(name))
            why = next((one.why_not for one in told.scores if one.node == goal.node), "")
            reason = f"Not on {goal.node}: {why}. " if why else f"{name} {told.summary}. "
        return Obstacle("other", name, f"{reason}To see why", f"resource why {name} {goal.node}".strip())


def _with_operations_done(view: ClusterView) -> ClusterView:
    """A plan leaves out what follows an operation that is under way."""
    running = [(node.node, one) for node in view.nodes if node.online for one in node.status.operations]
    for node, one in running:
        if one.is_under_way and one.operation in _CHANGING:
            view = whatif.ended(view, whatif.Ended(one.resource, one.operation, 0, node, 0))
    return view


def _with_promotion_scores(view: ClusterView) -> ClusterView:
    """An agent sets its promotion score only when it runs, which no plan shows. Where none has one, all get one."""
    cib = view.cib
    names = (
        PROMOTION_SCORE + one.id for one in cib.resources if isinstance(one, Primitive) and is_promotable(cib, one.id)
    )
    known = {without_number(name) for node in view.nodes for name in node.status.attributes}
    unset = (name for name in names if name not in known)
    scores = (SetAttribute(node=node.node, name=name, value="1") for name in unset for node in view.nodes)
    return changed(view, Intent(requests=tuple(scores)))
