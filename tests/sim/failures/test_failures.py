"""What a failure counts, and what follows from it, while the monitor goes on running."""

from __future__ import annotations

from random import Random

import pytest

from hashell.outcomes import Listing, StatusReport
from hashelld.model.incident import FAILURE, IGNORED, OUTAGE
from tests.searches import tiered
from tests.shell.status.findings.situations import DUMMY, Scene, ignored_failure
from tests.sim.checks.fail_counts import FailCounts
from tests.sim.checks.witness import runs_on
from tests.sim.machines.agents import Running
from tests.sim.scenarios.promotable.role_steps import add_database, promoted_on
from tests.sim.scenarios.record_steps import told_by_all
from tests.sim.scenarios.steps import shots, starts, status_of
from tests.sim.snapshots import built_once


pytestmark = pytest.mark.gate


@built_once
def database(options: str = "", meta: str = "") -> Scene:
    """`db` prefers n1 and is monitored each second; `app` needs it, and takes six seconds to stop."""
    return (
        Scene()
        .slows("app", "stop", 6_000)
        .configure(f"""
        primitive db {DUMMY} op monitor interval=1s {options} meta migration-threshold=2 {meta}
        primitive app {DUMMY}
        group service-of-db db app
        location home service-of-db 100: n1
    """)
    )


def fail_count(scene: Scene, resource: str = "db") -> int:
    views = status_of(scene.world, scene.viewer).nodes
    return sum(one.count for view in views for one in view.status.failures if one.resource == resource)


def fails_once(scene: Scene) -> Scene:
    """One or two runs of the monitor fail, and the next ones succeed."""
    scene.breaks("db", "monitor", "n1").wait(1_100).world.host("n1").agents.broken.clear()
    return scene.wait(15_000)


def report(scene: Scene) -> StatusReport:
    shown = scene.ask("status")
    assert isinstance(shown, StatusReport)
    return shown


def plans(scene: Scene) -> int:
    dc = scene.world.daemon(scene.world.dc()).node.role.dc
    assert dc is not None
    return dc.controller.transition_number


@pytest.mark.option("meta migration-threshold")
def test_one_crash_is_one_failure_however_long_the_recovery_waits() -> None:
    scene = database().crash("db", 15_000)
    assert (scene.home("db"), fail_count(scene)) == ("n1", 1)
    assert [one.times for one in told_by_all(scene.world, FAILURE, "db")] == [1]
    assert scene.crash("db", 15_000).home("db") != "n1"


@pytest.mark.parametrize("seed", tiered(range(3)))
def test_the_fail_count_is_the_number_of_crashes(seed: int) -> None:
    scene, random = database().run("resource meta db set migration-threshold 100"), Random(seed)
    watch, crashes = FailCounts(scene.world), random.randint(2, 5)
    for _ in range(crashes):
        scene.slows("app", "stop", random.randint(50, 9_000)).crash("db", 12_000 + random.randint(0, 1_000))
    assert fail_count(scene) == watch.failures.total() == crashes


def test_a_node_on_which_a_resource_is_not_installed_is_only_avoided() -> None:
    scene = Scene()
    scene.world.host("n1").agents.missing.add("db")
    scene.configure(f"primitive db {DUMMY} op monitor interval=1s\nlocation home db 100: n1")
    assert scene.home("db") != "n1"
    assert (fail_count(scene), scene.world.checkers.fencings, told_by_all(scene.world, FAILURE)) == (0, [], [])
    scene.world.host("n1").agents.missing.clear()
    assert scene.run("resource cleanup").home("db") == "n1"


@pytest.mark.parametrize("stonith", [True, False])
def test_a_stop_that_answers_not_installed_has_failed(stonith: bool) -> None:
    scene = Scene(stonith=stonith).configure(f"primitive db {DUMMY}\nlocation l db 100: n1")
    scene.run("resource stop db")
    scene.world.host("n1").agents.missing.add("db")
    scene.run("resource start db", 30_000)
    assert {target for _, target in shots(scene.world)} == ({"n1"} if stonith else set())
    assert len(runs_on(scene.world, "db")) == int(stonith)


@pytest.mark.parametrize("options", ["on-fail=block", "on-fail=ignore", "on-fail=restart"])
def test_a_failure_that_nothing_repairs_counts_once_and_leaves_the_dc_in_peace(options: str) -> None:
    scene = database(options)
    if options == "on-fail=restart":
        scene.run("resource unmanage db")
    before = plans(scene.breaks("db", "monitor").wait())
    assert (plans(scene.wait(20_000)), fail_count(scene), scene.home("db")) == (before, 1, "n1")


@pytest.mark.parametrize("options", ["on-fail=standby", "on-fail=stop"])
def test_a_lasting_consequence_holds_although_the_monitor_succeeds_before_the_stop(options: str) -> None:
    scene = fails_once(database(options))
    assert "n1" not in runs_on(scene.world, "db")
    assert runs_on(scene.run("resource cleanup", 15_000).world, "db") == ["n1"]


def test_a_demote_after_a_failure_counts_once() -> None:
    scene = Scene().slows("app", "stop", 6_000)
    scene.world.cloned.add("db")
    scene.configure(f"""
        primitive db ocf:heartbeat:Stateful op monitor interval=1s role=Promoted on-fail=demote
        clone dbs db meta promotable=true
        primitive app {DUMMY}
        order after Mandatory: dbs:promote app:start
    """)
    since_ms, (node,) = scene.world.timeline.now, promoted_on(scene.world)
    broken = scene.world.host(node).agents.broken
    scene.world.on_ended.append(lambda _node, process, _rc: broken.clear() if process.operation == "demote" else None)
    scene.breaks("db", "monitor", node).wait(5_000)
    assert (fail_count(scene.wait()), starts(scene.world, "db", since_ms), len(promoted_on(scene.world))) == (1, [], 1)


def test_a_failure_that_was_repaired_does_not_fence_when_on_fail_is_changed() -> None:
    scene = database().crash("db", 15_000)
    scene.configure(f"primitive db {DUMMY} op monitor interval=1s on-fail=fence")
    assert (scene.home("db"), scene.world.checkers.fencings) == ("n1", [])


@pytest.mark.parametrize("is_counted", [True, False])
def test_an_expired_failure_that_lasts_is_repaired(is_counted: bool) -> None:
    scene = database(meta="failure-timeout=10s").run("resource unmanage db").crash("db", 2_000)
    if not is_counted:
        scene.ask("resource failcount db delete n1 monitor")
    assert scene.wait(25_000).run("resource manage db", 15_000).home("db") == "n1"


@pytest.mark.option("op on-fail=ignore")
def test_ignored_failures_do_not_count_against_the_threshold_but_others_do() -> None:
    scene = database("on-fail=ignore")
    since_ms = scene.world.timeline.now
    for _ in range(3):
        fails_once(scene)
    assert (starts(scene.world, "db", since_ms), fail_count(scene)) == ([], 3)
    assert [one.is_failure_ignored for one in report(scene).instances if one.resource == "db"] == [True]
    assert "IGNORED" not in {one.label for one in report(scene).findings}
    scene.breaks("db", "monitor", "n1").wait().breaks("db", "start", "n1")
    assert scene.run("resource stop db").run("resource start db").home("db") != "n1"


def test_a_resource_with_an_ignored_failure_is_shown_as_started() -> None:
    scene = ignored_failure()
    (cache,) = (one for one in report(scene).instances if one.resource == "cache")
    assert (cache.role, len(cache.nodes), cache.failures, len(cache.ignored_failures)) == ("Started", 1, (), 1)
    assert [one.label for one in report(scene).findings] == ["IGNORED"]
    assert [(one.outcome, one.times) for one in told_by_all(scene.world, FAILURE)] == [(IGNORED, 1)]
    assert told_by_all(scene.world, OUTAGE) == []
    metrics = scene.ask("metrics")
    assert isinstance(metrics, Listing)
    flags = [line for line in metrics.text.splitlines() if 'resource="cache"' in line and line.endswith(" 1")]
    assert any('status="failure_ignored"' in line for line in flags)
    assert not any('status="failed"' in line for line in flags)


@pytest.mark.parametrize("text", ["op start on-fail=ignore", "\nop_defaults on-fail=ignore"])
def test_an_ignored_start_counts_as_done(text: str) -> None:
    scene = Scene().breaks("db", "start").configure(f"primitive db {DUMMY} {text}")
    assert (len(starts(scene.world, "db", 0)), fail_count(scene)) == (1, 0)
    assert [one.role for one in report(scene).instances if one.resource == "db"] == ["Started"]
    assert [one.is_over for one in told_by_all(scene.world, FAILURE)] == [True]


def test_the_default_timeout_holds_for_operations_that_are_not_written() -> None:
    scene = Scene().slows("db", "start", 30_000).slows("db", "monitor", 30_000)
    scene.configure(f"primitive db {DUMMY}\nop_defaults timeout=40s", 70_000)
    assert scene.world.host(scene.home("db")).agents.running["db"] is Running.YES
    assert told_by_all(scene.world, FAILURE) == []


@pytest.mark.parametrize(
    ("line", "is_found"),
    [("refresh", True), ("reprobe", True), ("refresh n2", True), ("refresh db", True), ("refresh n3", False),
     ("cleanup", False)],
)  # fmt: skip
def test_a_refresh_finds_what_was_started_by_hand(line: str, is_found: bool) -> None:
    scene = database()
    scene.world.checkers.excused.add(scene.world.host("n2").name)
    scene.world.host("n2").agents.running["db"] = Running.YES
    assert runs_on(scene.run(f"resource {line}", 15_000).world, "db") == (["n1"] if is_found else ["n1", "n2"])


def test_a_refresh_interrupts_nothing() -> None:
    scene = Scene()
    add_database(scene.world, notify=True, agent="Stateful")
    since_ms, promoted = scene.wait().world.timeline.now, promoted_on(scene.world)
    scene.slows("db", "monitor", 900).run("resource refresh")
    assert [one for one in scene.world.checkers.starts if one[0] >= since_ms] == []
    assert promoted_on(scene.world) == promoted != []
    for view in status_of(scene.world, scene.viewer).nodes:
        assert {one.operation for one in view.status.operations} == {"monitor"}


@pytest.mark.parametrize("is_replanned", [False, True])
def test_a_primary_is_monitored_again_after_on_fail_demote(is_replanned: bool) -> None:
    scene = Scene().slows("db", "promote", 3_000)
    scene.world.cloned.add("db")
    scene.configure("""
        primitive db ocf:heartbeat:Stateful op monitor interval=1s role=Promoted on-fail=demote
        clone dbs db meta promotable=true
    """)
    (node,) = promoted_on(scene.wait(10_000).world)
    for count in (1, 2):
        scene.breaks("db", "monitor", node).wait(1_200).world.host(node).agents.broken.clear()
        if is_replanned:
            scene.configure(f"primitive other{count} {DUMMY}")
        assert (fail_count(scene.wait(10_000)), promoted_on(scene.world)) == (count, [node])
