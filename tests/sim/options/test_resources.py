"""The meta attributes of primitives and groups, and the old properties that stand for their defaults."""

from __future__ import annotations

import pytest

from hashelld.model.ids import ResourceId
from hashelld.wire.client import Cleanup
from tests.sim.options.trial import REST_MS, WATCHED, Trial, most_at_once, outcomes, web
from tests.sim.scenarios.steps import leave


pytestmark = pytest.mark.gate


def with_setting(setting: str, rest: str = "") -> str:
    """The resource `web` with a meta attribute, or with the old property that gives its default."""
    return f"{web(rest)}property {setting}" if "default" in setting else web(f"meta {setting} {rest}")


@outcomes("meta", {"target-role=Started": "n2", "target-role=Stopped": ""})
def test_target_role(setting: str, expected: str) -> None:
    trial = Trial(web())
    trial.configure(web(f"meta {setting}"))
    assert trial.places("web") == expected


@outcomes(
    "meta",
    {
        "is-managed=true maintenance=false": ("stop n2, start n2", True),
        "is-managed=false": ("", True),
        "maintenance=true": ("", False),
    },
)
def test_resources_that_are_left_alone(setting: str, expected: tuple[str, bool]) -> None:
    """What is done after a crash, and whether the resource is monitored."""
    trial = Trial(web(WATCHED))
    trial.configure(web(f"meta {setting} {WATCHED}"))
    trial.crash("web", "n2")
    assert (trial.changes("web"), bool(trial.called("monitor"))) == expected


@outcomes("property", {"is-managed-default=true": "n2", "is-managed-default=false": ""})
def test_is_managed_default(setting: str, expected: str) -> None:
    assert Trial(with_setting(setting)).places("web") == expected


@outcomes("meta", {"resource-stickiness=0": "n2", "resource-stickiness=60": "n3"})
def test_stickiness(setting: str, expected: str) -> None:
    assert after_standby(setting) == expected


@outcomes("property", {"default-resource-stickiness=0": "n2", "default-resource-stickiness=60": "n3"})
def test_default_stickiness(setting: str, expected: str) -> None:
    assert after_standby(setting) == expected


def after_standby(setting: str) -> str:
    trial = Trial(f"node n2 attributes standby=on\n{with_setting(setting)}")
    trial.configure("node n2 attributes standby=off")
    return trial.places("web")


@outcomes("meta", {"migration-threshold=0": ["n2", "n2"], "migration-threshold=2": ["n2", "n3"]})
def test_migration_threshold(setting: str, expected: list[str]) -> None:
    assert after_crashes(setting) == expected


@outcomes("property", {"default-migration-threshold=0": ["n2", "n2"], "default-migration-threshold=2": ["n2", "n3"]})
def test_default_migration_threshold(setting: str, expected: list[str]) -> None:
    assert after_crashes(setting) == expected


def after_crashes(setting: str) -> list[str]:
    trial, found = Trial(with_setting(setting, WATCHED)), []
    for _ in range(2):
        trial.crash("web", "n2")
        found.append(trial.places("web"))
    return found


@outcomes("meta", {"failure-timeout=0": "n3", "failure-timeout=6s": "n2"})
def test_failure_timeout(setting: str, expected: str) -> None:
    trial = Trial(web(f"meta migration-threshold=1 {setting} {WATCHED}"))
    trial.crash("web", "n2")
    assert trial.places("web") == "n3"
    trial.world.run(6_000)
    assert trial.places("web") == expected


@outcomes("meta", {"priority=-1": "", "priority=1": "n2"})
def test_priority(setting: str, expected: str) -> None:
    """There is room for one of two resources."""
    room = "property placement-strategy=utilization\nnode n2 utilization cpu=1\nprimitive other Dummy utilization cpu=1"
    assert Trial(web(f"meta {setting} utilization cpu=1") + room).places("web") == expected


@outcomes(
    "meta",
    {"allow-migrate=false": "stop n2, start n3", "allow-migrate=true": "migrate_to n2, migrate_from n3, stop n2"},
)
def test_allow_migrate(setting: str, expected: str) -> None:
    trial = Trial(web(f"meta {setting}"))
    trial.watch()
    trial.configure("node n2 attributes standby=on")
    assert trial.changes("web") == expected


@outcomes("meta", {"critical=true": ("n3", "n3"), "critical=false": ("n2", "")})
@pytest.mark.parametrize("tie", ["colocation together inf: report web", "group both web report"])
def test_critical(setting: str, expected: tuple[str, str], tie: str) -> None:
    trial = Trial(f"{web()}primitive report Dummy meta migration-threshold=1 {setting} {WATCHED}\n{tie}")
    trial.crash("report", "n2")
    assert (trial.places("web"), trial.places("report")) == expected


@outcomes(
    "meta",
    {
        "multiple-active=stop_start": (["start n2", "stop n2", "stop n3"], "n2"),
        "multiple-active=stop_unexpected": (["stop n3"], "n2"),
        "multiple-active=stop_only": (["stop n2", "stop n3"], ""),
        "multiple-active=block": ([], "n2 n3"),
    },
)
def test_multiple_active(setting: str, expected: tuple[list[str], str]) -> None:
    trial = Trial()
    trial.start_by_hand("web", "n2", "n3")
    trial.configure(web(f"meta {setting}"))
    assert (sorted(filter(None, trial.changes("web").split(", "))), trial.places("web")) == expected


def test_after_stop_only_a_cleanup_starts_the_resource() -> None:
    """Also if a new plan is made between the two stops, and if the DC changes afterwards."""
    trial = Trial("property batch-limit=1")
    trial.start_by_hand("web", "n2", "n3")
    trial.slow("web", "stop", 1_000)
    trial.configure(web("meta multiple-active=stop_only"), 500)
    trial.configure("node n1 attributes new=plan")
    leave(trial.world, "n1")
    trial.world.run(REST_MS)
    assert trial.places("web") == ""
    trial.world.answer("n2", Cleanup(resource=ResourceId("web")))
    trial.world.run(REST_MS)
    assert trial.places("web") == "n2"


def test_stop_only_does_not_stop_a_resource_for_what_is_over() -> None:
    trial = Trial()
    trial.start_by_hand("web", "n2", "n3")
    for value in ("stop_only", "stop_start", "stop_only"):
        trial.configure(web(f"meta multiple-active={value}"))
    assert trial.places("web") == "n2"


@outcomes("meta", {"collocated=true": "n2", "collocated=false": "n1"})
def test_collocated(setting: str, expected: str) -> None:
    both = f"{web()}primitive other Dummy\nlocation first other 10: n1\n"
    trial = Trial(both)
    trial.configure(f"{both}group both web other meta {setting}")
    assert trial.places("other") == expected


@outcomes("meta", {"ordered=true": 1, "ordered=false": 3})
def test_ordered(setting: str, expected: int) -> None:
    trial = Trial()
    trial.slow("web", "start", 500)
    trial.configure(f"primitive web Dummy\nclone webs web meta {setting}")
    assert (trial.places("web"), most_at_once(trial.called("start"))) == ("n1 n2 n3", expected)
