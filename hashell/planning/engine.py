"""The policy engine for the shell: a plan that fails or does not end raises `Unplannable`, as it does on the DC."""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

from hashell.errors import HashellError
from hashelld.cib.view import ClusterView
from hashelld.io.plans.effort import Result, bounded
from hashelld.policy.graph import Transition
from hashelld.policy.plan import Plan, Planner


FORECAST_CPU_MS: Final = 10_000
FORECAST_CPU_MS_PER_OBJECT: Final = 50
"""A forecast makes several plans. With 500 resources, all of them take about a second."""


def whole_plan(view: ClusterView) -> Plan:
    """A plan with the data that explains it."""
    return bounded(lambda: Plan(view))


def next_plan(view: ClusterView, planner: Planner | None) -> Plan:
    """A planner that has made earlier plans finds the same transition with less work: it leaves out what rests."""
    return whole_plan(view) if planner is None else bounded(lambda: planner.plan(view))


def plan(view: ClusterView, planner: Planner | None = None) -> Transition:
    """The transition of a plan."""
    return next_plan(view, planner).transition


def briefly(view: ClusterView, work: Callable[[], Result]) -> Result:
    """Work with the engine that somebody waits for. Its bound depends on the size of the configuration."""
    return bounded(work, FORECAST_CPU_MS + FORECAST_CPU_MS_PER_OBJECT * len(view.cib.objects), passed=(HashellError,))
