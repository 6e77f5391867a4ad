"""Scenarios are well formed, and some of them run on both clusters."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.build import configuration
from tests.compare.comparison import Comparison, comparison, report
from tests.compare.scenario import script, script_names
from tests.compare.seeds import scenario_of
from tests.labs.stacks.pacemaker import Pacemaker


PINNED = ("promotable", "failed-roles", "on-fail", "lost-node")
VERBS = {"hashell", "configure", "on", "break", "fail", "disarm", "repair", "stop", "start", "cut", "crash"}


def test_the_scenarios_can_be_read_and_use_every_kind_of_step():
    scenarios = [*map(script, script_names()), *map(scenario_of, range(40))]
    for scenario in scenarios:
        assert configuration(scenario.configuration.replace("%", "")).resources, scenario.name
    assert {step.split()[0] for scenario in scenarios for step in scenario.steps} == VERBS


def test_a_seed_always_gives_the_same_scenario():
    assert str(scenario_of(7)) == str(scenario_of(7)) != str(scenario_of(8))


@pytest.fixture(scope="module")
def both(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Comparison]:
    with comparison(tmp_path_factory.mktemp("compare")) as made:
        yield made


@pytest.mark.slow
@pytest.mark.needs(*Pacemaker.needs)
@pytest.mark.parametrize("name", PINNED)
def test_agents_experience_the_same_as_on_pacemaker(both: Comparison, name: str):
    found = both.of(script(name))
    assert not found, report(found)
