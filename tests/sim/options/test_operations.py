"""The attributes of operations, written behind `op` or as `op_defaults`."""

from __future__ import annotations

from datetime import UTC, datetime

import pytest

from tests.sim.machines.daemon import WALL_MS
from tests.sim.options.trial import DATABASE, FENCED_MS, WATCHED, Trial, outcomes, web
from tests.sim.scenarios.steps import leave, status_of


pytestmark = pytest.mark.gate


def is_idle(trial: Trial) -> bool:
    return status_of(trial.world, "n1").phase == "idle"


@outcomes("op", {"interval=1s": 6, "interval=3s": 2})
def test_interval(setting: str, expected: int) -> None:
    trial = Trial(web(f"op monitor {setting}"))
    trial.watch()
    trial.world.run(6_000)
    assert len(trial.called("monitor")) == expected


@outcomes("op", {"timeout=1s": "n3", "timeout=3s": "n2"})
@pytest.mark.parametrize("is_default", [False, True])
def test_timeout(setting: str, expected: str, *, is_default: bool) -> None:
    trial = Trial()
    trial.agents("n2").slow_ms["web", "start"] = 2_000
    trial.configure(f"{web()}op_defaults {setting}" if is_default else web(f"op start {setting}"))
    assert trial.places("web") == expected


@pytest.mark.parametrize(
    "defaults",
    [
        "op_defaults timeout=77s",
        pytest.param("property default-action-timeout=77s", marks=pytest.mark.option("default-action-timeout")),
        "op_defaults timeout=77s\nproperty default-action-timeout=5s",
    ],
)
def test_defaults_apply_to_operations_that_are_not_written(defaults: str) -> None:
    database = f"{DATABASE}\nclone dbs db meta promotable=true notify=true"
    trial = Trial(f"{defaults}\n{database}\n{web('meta allow-migrate=true')}")
    trial.configure("node n2 attributes standby=on")
    trial.configure("property stop-all-resources=true " + defaults.partition("property")[2])
    operations = ("probe", "start", "promote", "notify", "monitor", "migrate_to", "migrate_from", "demote", "stop")
    assert {(call.operation, call.timeout_ms) for call in trial.calls} == {(name, 77_000) for name in operations}


def test_defaults_with_a_rule_apply_to_their_operation_only() -> None:
    trial = Trial("op_defaults stops: rule op stop timeout=77s\n" + web())
    trial.configure("node n2 attributes standby=on")
    assert {(c.operation, c.timeout_ms) for c in trial.called("start", "stop")} == {("start", 20_000), ("stop", 77_000)}


@outcomes("op", {"enabled=true": "stop n2, start n2", "enabled=false": ""})
def test_enabled(setting: str, expected: str) -> None:
    trial = Trial(web(WATCHED))
    trial.configure(web(f"{WATCHED} {setting}"))
    trial.crash("web", "n2")
    assert trial.changes("web") == expected


@outcomes("op", {"enabled=true": 77_000, "enabled=false": 20_000})
def test_a_start_that_is_not_enabled_runs_with_the_defaults(setting: str, expected: int) -> None:
    (start,) = Trial(web(f"op start timeout=77s {setting}")).called("start")
    assert start.timeout_ms == expected


@outcomes("op", {"start-delay=0": 0, "start-delay=2s": 2})
@pytest.mark.parametrize(("operation", "before"), [("monitor interval=5s", "start"), ("start", "probe")])
def test_start_delay(setting: str, expected: int, operation: str, before: str) -> None:
    trial = Trial(web(f"op {operation} {setting}"))
    waited_ms = trial.called(operation.split(maxsplit=1)[0])[0].began_ms - trial.called(before)[-1].ended_ms
    assert waited_ms // 1_000 == expected


def test_a_monitor_that_waits_for_its_first_run_holds_up_nothing() -> None:
    trial = Trial("property batch-limit=1\n" + web(f"{WATCHED} start-delay=1min"))
    trial.configure("primitive other Dummy")
    assert trial.places("other") != ""


@pytest.mark.parametrize("late", ["start-delay=1h", "interval-origin=2099-01-01T00:00:07Z"])
def test_the_cluster_does_not_wait_for_a_monitor_that_begins_much_later(late: str) -> None:
    trial = Trial(web(f"op monitor interval=1000h {late}"))
    assert (is_idle(trial), trial.called("monitor")) == (True, [])
    trial.configure("node n2 attributes standby=on")
    assert (is_idle(trial), trial.places("web"), trial.called("monitor")) == (True, "n3", [])


@outcomes(
    "op",
    {
        "interval-origin=2001-01-01T00:00:03Z": {3},
        "interval-origin=2099-01-01T00:00:01Z": {1},
        "interval-origin=02:00:04": {4},
    },
)
@pytest.mark.parametrize("before", ["", "op monitor interval=5s"])
def test_interval_origin(setting: str, expected: set[int], before: str) -> None:
    """The monitor runs at these seconds of every five, also if it ran at others before."""
    trial = Trial(web(before))
    trial.configure(web(f"op monitor interval=5s {setting}"), 0)
    trial.watch()
    trial.world.run(11_000)
    moments = [datetime.fromtimestamp((WALL_MS + call.began_ms) / 1_000, UTC) for call in trial.called("monitor")]
    assert len(moments) >= 2
    assert {moment.second % 5 for moment in moments} == expected


def test_a_monitor_that_waits_for_its_origin_is_not_shown_as_overdue() -> None:
    trial = Trial()
    origin = datetime.fromtimestamp((WALL_MS + trial.world.timeline.now) // 1_000 + 100, UTC)
    trial.configure(web(f"op monitor interval=1h timeout=1s interval-origin={origin:%H:%M:%S}"))
    (monitor,) = status_of(trial.world, "n1").under_way
    assert 99_000 < monitor.timeout_ms < 101_000


@outcomes("op", {"role=Started": {"n2"}, "role=Stopped": {"n1", "n3"}})
def test_role(setting: str, expected: set[str]) -> None:
    assert {call.node for call in Trial(web(f"{WATCHED} {setting}")).called("monitor")} == expected


@outcomes("op", {"role=Promoted": 1, "role=Master": 1, "role=Unpromoted": 2, "role=Slave": 2})
def test_role_in_a_promotable_clone(setting: str, expected: int) -> None:
    trial = Trial(f"primitive db ocf:heartbeat:Stateful {WATCHED} {setting}\nclone dbs db meta promotable=true")
    trial.watch()
    trial.world.run(2_000)
    assert len({call.node for call in trial.called("monitor")}) == expected


def test_a_monitor_of_the_stopped_role_finds_a_copy_that_was_started_by_hand() -> None:
    trial = Trial(web(f"{WATCHED} role=Stopped"))
    trial.start_by_hand("web", "n3")
    trial.world.run(5_000)
    assert trial.places("web") == "n2"


@outcomes(
    "op",
    {
        "on-fail=restart": ("stop n2, start n2", "n2", []),
        "on-fail=ignore": ("", "n2", []),
        "on-fail=block": ("", "n2", []),
        "on-fail=stop": ("stop n2", "n2", []),
        "on-fail=standby": ("stop n2, start n3", "n1", []),
        "on-fail=fence": ("start n3", "n1", ["reboot n2"]),
    },
)
def test_on_fail(setting: str, expected: tuple[str, str, list[str]]) -> None:
    """What is done to the resource, where its neighbour runs afterwards, and who is fenced."""
    neighbour = "primitive other Dummy\nlocation here other 100: n2\nlocation there other 50: n1"
    trial = Trial(web(f"{WATCHED} {setting}") + neighbour)
    trial.world.checkers.excused.add(trial.world.names[1])
    trial.crash("web", "n2", FENCED_MS)
    assert (trial.changes("web"), trial.places("other"), trial.fenced()) == expected


@outcomes("op", {"on-fail=ignore": "stop n2, start n3", "on-fail=block": ""})
def test_a_blocked_resource_is_left_alone_from_then_on(setting: str, expected: str) -> None:
    trial = Trial(web(f"{WATCHED} {setting}"))
    trial.crash("web", "n2")
    trial.configure("node n2 attributes standby=on")
    assert trial.changes("web") == expected


@outcomes("op", {"on-fail=restart": "n2", "on-fail=stop": "", "on-fail=standby": "n3"})
def test_the_next_dc_keeps_to_on_fail(setting: str, expected: str) -> None:
    trial = Trial(web(f"{WATCHED} {setting}"))
    trial.crash("web", "n2")
    leave(trial.world, "n1")
    trial.world.run(FENCED_MS)
    assert trial.places("web") == expected


@outcomes("op", {"on-fail=fence": (["reboot n2"], "n3"), "on-fail=block": ([], "n2")})
@pytest.mark.parametrize("is_default", [False, True])
def test_on_fail_of_a_stop(setting: str, expected: tuple[list[str], str], *, is_default: bool) -> None:
    trial = Trial(f"{web()}op_defaults {setting}" if is_default else web(f"op stop {setting}"))
    trial.agents("n2").broken.add(("web", "stop"))
    trial.configure("node n2 attributes standby=on", FENCED_MS)
    assert (trial.fenced(), trial.places("web")) == expected


@outcomes("op", {"on-fail=restart": {"demote", "stop", "start", "promote"}, "on-fail=demote": {"demote", "promote"}})
def test_on_fail_of_the_promoted_instance(setting: str, expected: set[str]) -> None:
    trial = Trial(f"{DATABASE} {setting}\nclone dbs db meta promotable=true")
    (node,) = trial.promoted()
    trial.watch()
    trial.agents(node).broken.add(("db", "monitor"))
    trial.world.until(lambda: any(call.rc == 1 for call in trial.calls), what="the monitor fails")
    trial.agents(node).broken.clear()
    trial.world.run(5_000)
    assert {change.split()[0] for change in trial.changes("db").split(", ")} == expected
    assert len(trial.promoted()) == 1


@pytest.mark.option("meta container")
@outcomes("op", {"on-fail=restart": "", "on-fail=restart-container": "stop n2, start n2"})
def test_on_fail_of_a_resource_in_a_container(setting: str, expected: str) -> None:
    trial = Trial(f"{web()}primitive inner Dummy\nlocation near inner 100: n2")  # In a container, it is not probed.
    trial.configure(f"primitive inner Dummy meta container=web {WATCHED} {setting}")
    trial.crash("inner", "n2")
    assert (trial.changes("web"), trial.changes("inner")) == (expected, "stop n2, start n2")


@outcomes("meta", {"monitor-retries=0": 1, "monitor-retries=2": 3})
def test_so_many_monitors_fail_before_a_recovery(setting: str, expected: int) -> None:
    trial = Trial(web("op monitor interval=1s"))
    trial.watch()
    trial.configure(web(f"meta {setting} op monitor interval=1s"))
    trial.agents("n2").broken.add(("web", "monitor"))
    trial.world.until(lambda: bool(trial.called("stop")), 5_000, "web is recovered")
    assert sum(call.rc == 1 for call in trial.called("monitor")) == expected


@outcomes("meta", {"fence-hung-primary=false": False, "fence-hung-primary=true": True})
def test_a_hung_primary(setting: str, *, expected: bool) -> None:
    trial = Trial(f"{DATABASE} timeout=2s meta {setting}\nclone dbs db meta promotable=true")
    (node,) = trial.promoted()
    trial.watch()
    trial.world.checkers.excused.update(name for name in trial.world.names if name == node)
    trial.agents(node).slow_ms["db", "monitor"] = 60_000
    trial.world.until(lambda: bool(trial.called("promote")), FENCED_MS, "db has a primary again")
    assert (trial.fenced(), not trial.called("demote")) == ([f"reboot {node}"] if expected else [], expected)
