"""Compares every shortcut of planning with the whole work, on each view of a random walk.

| Shortcut | Who takes it |
|---|---|
| A plan leaves out what rests. | the DC, previews |
| A plan is used again while only the time changes. | the DC |
| Only the histories of some resources are read. | the shell, after a change |
| What has no bearing on a resource is neither read nor placed. | `resource why`, warnings |
| The search for what is away leaves out what is surely at home. | `status` |
"""

from __future__ import annotations

from collections import Counter
from math import inf
from random import Random

import msgspec
from msgspec.structs import replace

from hashell.planning.failback.at_home import may_be_away, surely_at_home
from hashell.planning.failback.away import away_from_home
from hashell.planning.failback.failovers import Past
from hashell.planning.prospects import located
from hashell.planning.unlinked import observed_around, unlinked
from hashell.planning.whatif import moment
from hashelld.cib.view import ClusterView
from hashelld.policy.active import active_in, observed, whereabouts
from hashelld.policy.graph import Transition
from hashelld.policy.history.report import instances_of
from hashelld.policy.plan import Made, Plan, Planner, holds_for, make_plan, plan
from hashelld.policy.state.links import Links
from tests.policy.resting.walks import Walk


STEPS = 40
HOUR_MS = 3_600_000


class Counts(msgspec.Struct):
    """How often the shortcuts were taken. The counters are by feature and by change; `all` counts every plan."""

    plans: Counter[str] = msgspec.field(default_factory=Counter)
    partial: Counter[str] = msgspec.field(default_factory=Counter)
    """The plans that left something out."""
    left_out: Counter[str] = msgspec.field(default_factory=Counter)
    """The plans that left out a resource with the feature."""
    reused: int = 0
    at_home: int = 0


class Comparison:
    """One walk. As in the DC, each plan gets the one before, so a wrong result would be handed on."""

    def __init__(self, seed: int, counts: Counts) -> None:
        self.walk = Walk(seed)
        self._random = Random(seed)
        self._counts = counts
        self._last: tuple[ClusterView, Made] | None = None

    def run(self) -> None:
        """Raises `AssertionError` at the first difference."""
        for view in self.walk.views(STEPS, self._plan):
            if self._random.random() < 0.25:
                self._compare_homes(view)
            if self._random.random() < 0.1:
                self._compare_parts(view)

    def _plan(self, view: ClusterView) -> Transition:
        made, whole = make_plan(view, self._last), make_plan(view)
        _assert_same("a partial plan", made, whole)
        assert made.rest == whole.rest, "other resources rest after a partial plan"
        if self._last is not None:
            planned, earlier = self._last
            if holds_for(planned, earlier, view):
                self._counts.reused += 1
                _assert_holds(earlier, whole)
            if self._random.random() < 0.25:
                seen = Planner((planned, earlier.rest)).observed(view)
                assert active_in(seen) == whereabouts(view), "other resources are active"
            self._count(left_out(earlier, made))
        if self._random.random() < 0.15:
            self._compare_later(view, made)
        self._last = view, made
        return whole.transition

    def _compare_later(self, view: ClusterView, made: Made) -> None:
        """Nothing is due before the plan says so. For a fail count, it says so a second late."""
        later = moment(view, (made.transition.wake_ms or view.now_ms + HOUR_MS) - 1_000)
        if holds_for(view, made, later):
            self._counts.reused += 1
            _assert_holds(made, make_plan(later))

    def _compare_homes(self, view: ClusterView) -> None:
        situation, away = located(view), away_from_home(view, Past())
        at_home = surely_at_home(situation)
        assert may_be_away(situation, Past(), at_home) or not away, "status would not search for what is away"
        if at_home:
            self._counts.at_home += 1
            assert away_from_home(view, Past(), at_home) == away, "other resources are away"

    def _compare_parts(self, view: ClusterView) -> None:
        name = self._random.choice(view.cib.resources).id
        seen, whole = (instances_of(one) for one in (observed_around(view, [name]), observed(view)))
        assert [one for one in seen if one.resource == name] == [one for one in whole if one.resource == name]
        others, linked = unlinked(view, [name]), view.cib.derived(Links).reached([name])
        made = Plan(view, resting=others)
        if made.rest() and not any(item.heeds_load for item in made.situation.items if item.base_id in linked):
            places = (
                [one for one in each.placement if one.resource in linked] for each in (made.transition, plan(view))
            )
            assert next(places) == next(places), f"{name} is placed differently"

    def _count(self, names: set[str]) -> None:
        parts = self.walk.configuration.parts
        present = {"all", f"after {self.walk.change}"}.union(*(part.features for part in parts))
        self._counts.plans.update(present)
        if names:
            self._counts.partial.update(present)
            concerned = (part.features for part in parts if not part.names or part.names & names)
            self._counts.left_out.update(set[str]().union(*concerned))


def left_out(earlier: Made, made: Made) -> set[str]:
    """The outermost resources that a plan has taken over from the earlier one."""
    if earlier.rest is None or made.rest is None:
        return set()
    return {name for name, one in made.rest.tops.items() if one is earlier.rest.tops.get(name)}


def _assert_holds(kept: Made, whole: Made) -> None:
    """A plan that is kept may wake earlier: a shutdown-lock counts from now for as long as the node is leaving."""
    wake_ms = whole.transition.wake_ms
    assert (kept.transition.wake_ms or inf) <= (wake_ms or inf), "a plan that is used again wakes too late"
    _assert_same(
        "a plan that is used again", replace(kept, transition=replace(kept.transition, wake_ms=wake_ms)), whole
    )


def _assert_same(what: str, made: Made, whole: Made) -> None:
    for field in Transition.__struct_fields__:
        got, expected = getattr(made.transition, field), getattr(whole.transition, field)
        assert got == expected, f"{what} differs from the whole one in its {field}\n{got}\n{expected}"
    assert made.implied == whole.implied, f"{what} implies other restarts"
