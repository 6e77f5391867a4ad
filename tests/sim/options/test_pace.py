"""Options that decide when the DC plans, and how many actions it orders at once."""

from __future__ import annotations

import pytest

from tests.sim.options.trial import WATCHED, Trial, most_at_once, outcomes, services, web
from tests.sim.scenarios.steps import status_of


pytestmark = pytest.mark.gate

LIMITS = {"batch-limit=0 node-action-limit=0": 6, "batch-limit=2": 2, "node-action-limit=1": 3}


@outcomes("property", LIMITS)
def test_limits_of_actions(setting: str, expected: int) -> None:
    trial = Trial(f"property {setting}")
    trial.slow("*", "start", 1_000)
    trial.configure(services(6), 6_000)
    assert (len(trial.called("start")), most_at_once(trial.called("start"))) == (6, expected)


@outcomes("property", LIMITS)
def test_limits_count_the_actions_of_earlier_plans(setting: str, expected: int) -> None:
    trial = Trial(f"property {setting}")
    trial.slow("*", "start", 2_000)
    trial.configure(services(6), 600)
    for number in range(3):
        trial.configure(f"node n1 attributes round={number}", 200)
    trial.world.run(7_000)
    assert (len(trial.called("start")), most_at_once(trial.called("start"))) == (6, expected)


def test_an_order_to_a_lost_node_takes_no_room() -> None:
    """It stays open for as long as the node cannot be fenced."""
    trial = Trial(f"property batch-limit=1\nprimitive other Dummy {WATCHED}\nlocation first other inf: n1")
    trial.slow("web", "start", 10_000)
    trial.configure(web(), 1_000)
    for node in ("n1", "n3"):
        trial.agents(node).broken.add(("n2", "reboot"))
    trial.world.host("n2").power_cut()
    trial.world.run(2_000)
    trial.configure("primitive other Dummy meta target-role=Stopped", 12_000)
    assert trial.places("other") == ""


@outcomes("property", {"migration-limit=-1": 4, "migration-limit=0": 4, "migration-limit=1": 1, "migration-limit=2": 2})
@pytest.mark.parametrize("shared", ["source", "target"])
def test_migration_limit(setting: str, expected: int, shared: str) -> None:
    """A migration counts on both of its nodes, also after a new plan."""
    ends = [("n1", "n2"), ("n1", "n3")] if shared == "source" else [("n2", "n1"), ("n3", "n1")]

    def located(end: int) -> str:
        return "\n".join(f"location at{n} r{n} inf: {ends[n % 2][end]}" for n in range(1, 5))

    trial = Trial(f"property {setting}\n{services(4, 'meta allow-migrate=true')}\n{located(0)}")
    trial.slow("*", "migrate_to", 1_000)
    trial.configure(located(1), 300)
    trial.configure("node n1 attributes new=plan", 7_000)
    assert len(trial.called("migrate_from")) == 4
    assert most_at_once(trial.called("migrate_to", "migrate_from")) == expected


@pytest.mark.parametrize(("year", "expected"), [("gt 2000", 1), ("lt 2000", 3)])
def test_a_limit_in_a_set_with_a_rule_holds_while_the_rule_does(year: str, expected: int) -> None:
    trial = Trial(f"property careful: rule date {year}-01-01 batch-limit=1")
    trial.slow("*", "start", 1_000)
    trial.configure(services(3))
    assert most_at_once(trial.called("start")) == expected


@outcomes("property", {"transition-delay=0": "stop n2, start n3, stop n3, start n2", "transition-delay=3s": ""})
def test_transition_delay_handles_changes_together(setting: str, expected: str) -> None:
    trial = Trial(web())
    trial.configure(f"property {setting}")
    trial.watch()
    trial.configure("node n2 attributes standby=on", 2_000)
    trial.configure("node n2 attributes standby=off", 6_000)
    assert (trial.changes("web"), trial.places("web")) == (expected, "n2")


def test_changes_without_end_do_not_put_the_plan_off_for_ever() -> None:
    trial = Trial(web())
    trial.configure("property transition-delay=3s")
    trial.configure("node n2 attributes standby=on", 1_000)
    assert (status_of(trial.world, "n1").phase, trial.places("web")) == ("waiting", "n2")
    for number in range(7):
        trial.configure(f"node n1 attributes round={number}", 1_000)
    assert trial.places("web") == "n3"


def test_a_long_transition_delay_ends_when_it_is_removed() -> None:
    trial = Trial(web())
    trial.configure("property transition-delay=1h\nnode n2 attributes standby=on")
    assert trial.places("web") == "n2"
    trial.configure("property transition-delay=0")
    assert trial.places("web") == "n3"
