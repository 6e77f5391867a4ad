"""Planning fails, does not end, or takes long: hashelld-safety(7), A plan that fails changes nothing."""

from __future__ import annotations

import pytest

from hashell.errors import Failed, Refused
from hashell.outcomes import CRITICAL, WARNING, StatusReport
from hashelld.cib.edit import Put
from hashelld.core.events import Terminate
from hashelld.core.lrm.without_dc.plans import EARLIER_TRIES_MAX
from hashelld.core.settings import Watchdog
from hashelld.wire import work
from hashelld.wire.client import AgentAsk, AgentTold
from tests.sim.configuration import mark, primitive, properties
from tests.sim.plans.unplannable import BOUND_MS, ENDLESS, RAISES, SLOW, SLOW_MS, Troubled
from tests.sim.runs import configure, converge
from tests.sim.scenarios.record_steps import crash, home
from tests.sim.scenarios.steps import finish, other, pair, say, shots, status_of
from tests.sim.snapshots import built_once
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate

RESOURCES = ("alpha", "beta", "gamma", "disk", "service")
WATCHDOG = Watchdog(timeout_ms=2_000, stop_budget_ms=5_000)
EITHER = pytest.mark.parametrize("trouble", [RAISES, ENDLESS])


@built_once
def troubled(nodes: int = 3, watchdog: Watchdog | None = None) -> tuple[SimWorld, Troubled]:
    world = SimWorld(nodes, watchdog=watchdog)
    planning = world.planning = Troubled()
    world.boot()
    configure(world)
    converge(world, 30_000)
    return world, planning


def places(world: SimWorld) -> dict[str, list[str]]:
    return {name: list(world.active_on(name)) for name in (*RESOURCES, "new")}


def await_failure(world: SimWorld) -> None:
    def is_told() -> bool:
        found = [status_of(world, name).unplanned for name in world.running()]
        return all(one is not None and one.failure for one in found)

    for _ in range(2 * BOUND_MS // 1_000):
        world.run(1_000)
        if is_told():
            return
    raise AssertionError("not every node tells of the failure")


def break_planning(world: SimWorld, trouble: str = RAISES) -> None:
    world.committed(world.dc(), mark(trouble), Put(primitive("new")))
    await_failure(world)


def findings(world: SimWorld) -> list[tuple[object, str]]:
    report = say(world, "status")
    assert isinstance(report, StatusReport)
    return [(one.state, one.text) for one in report.findings if one.kind == "unplanned"]


@EITHER
def test_nothing_changes_the_status_says_so_and_a_rollback_is_taken(trouble: str) -> None:
    world, _ = troubled(watchdog=WATCHDOG)
    before, epoch = places(world), status_of(world, "n1").epoch
    break_planning(world, trouble)
    assert (places(world), status_of(world, "n1").epoch, world.resets) == (before, epoch, [])
    assert all(status_of(world, name).phase == "waiting" for name in world.names)
    [(state, text)] = findings(world)
    assert state is CRITICAL
    assert "planning has failed" in text
    say(world, "configure rollback -2 --wait")
    assert findings(world) == []
    assert places(world) == before
    finish(world)


def test_a_commit_ends_a_plan_that_is_still_being_made() -> None:
    world, planning = troubled()
    world.committed(world.dc(), mark(ENDLESS), Put(primitive("new")))
    world.run(15_000)
    assert [state for state, _ in findings(world)] == [WARNING]
    say(world, f"configure delete {ENDLESS}")
    world.until(lambda: bool(world.active_on("new")), 2_000, "new starts")
    assert not any(job.is_running for job in planning.jobs)


def test_waiting_fails_at_once() -> None:
    world, _ = troubled()
    break_planning(world)
    with pytest.raises(Failed, match=r"planning has failed.*configure rollback"):
        say(world, "resource stop alpha --wait")


def test_monitors_go_on_and_their_failure_is_repaired_after_the_correction() -> None:
    world, _ = troubled()
    break_planning(world)
    node = crash(world, "alpha")
    world.run(10_000)
    assert [view.node for view in status_of(world, node).nodes if view.status.failures] == [node]
    assert world.active_on("alpha") == []
    say(world, f"configure delete {RAISES}")
    world.until(lambda: bool(world.active_on("alpha")), 2_000, "alpha is recovered")


def test_a_failure_is_not_tried_again_for_each_change() -> None:
    world, planning = troubled()
    break_planning(world)
    before = len(planning.views)
    for number in range(100):
        world.answer("n1", AgentAsk(words=("attrd_updater", "-n", "load", "-U", str(number))))
        world.run(200)
    assert 1 <= len(planning.views) - before <= 5


@EITHER
def test_the_next_dc_stays_and_fences_only_after_the_correction(trouble: str) -> None:
    world, _ = troubled()
    break_planning(world, trouble)
    lost = world.dc()
    world.host(lost).power_cut()
    await_failure(world)
    assert [(one.node, one.waits_for) for one in status_of(world, world.dc()).takeovers] == [(lost, work.PLAN)]
    with pytest.raises(Refused, match="no node is fenced while planning fails"):
        say(world, f"node fence {lost} --yes")
    assert shots(world) == []
    say(world, f"configure delete {trouble}")
    world.until(lambda: all(places(world).values()), what="everything runs")
    assert [target for _, target in shots(world)] == [lost]


@EITHER
def test_all_daemons_restart(trouble: str) -> None:
    world, _ = troubled()
    break_planning(world, trouble)
    before = places(world)
    for name in world.names:
        world.host(name).crash_daemon(100)
    world.run(1_000)
    await_failure(world)
    assert places(world) == before
    say(world, "configure rollback -2 --wait")
    assert places(world) == before


def test_a_node_that_wants_to_leave_says_why_it_waits() -> None:
    world, _ = troubled()
    break_planning(world)
    before, (dc, member) = places(world), pair(world)
    world.daemon(member).take(Terminate())
    world.run(20_000)
    assert places(world) == before
    assert any(text.startswith(f"{member}: cannot leave: planning") for text in status_of(world, dc).blocked)
    say(world, f"configure delete {RAISES}")
    world.until(lambda: world.host(member).daemon is None, what=f"{member} leaves")


def test_the_last_node_logs_why_it_waits_although_it_is_the_dc() -> None:
    world, _ = troubled(1)
    break_planning(world)
    dc = world.dc()
    world.daemon(dc).take(Terminate())
    world.run(5_000)
    assert f"{dc}: cannot leave: planning" in world.timeline.tail(1_000).partition("note node.kept")[2]


@pytest.mark.parametrize("later_commits", [0, EARLIER_TRIES_MAX])
def test_a_node_without_quorum_still_stops_its_resources_in_order(later_commits: int) -> None:
    world, _ = troubled(watchdog=WATCHDOG)
    break_planning(world)
    for number in range(later_commits):
        world.committed(world.dc(), mark(f"later{number}"))
    world.run(1_000)
    node, stops = home(world, "disk"), list[str]()

    def note_stop(_node, process, _rc) -> None:
        if process.operation == "stop":
            stops.append(process.instance)

    world.on_ended.append(note_stop)
    world.isolate(node)
    world.run(30_000)
    assert not any(node in found for found in places(world).values())
    assert stops.index("service") < stops.index("disk")
    assert world.resets == []


def test_a_restarted_daemon_without_quorum_still_finds_its_resources() -> None:
    world, _ = troubled()
    break_planning(world)
    node = home(world)
    world.isolate(node)
    world.host(node).crash_daemon(100)
    world.until(lambda: world.active_on("alpha") == [], what="alpha stops")


def test_a_maintenance_that_began_with_the_failure_counts_without_quorum() -> None:
    world, _ = troubled()
    before = places(world)
    world.committed(world.dc(), mark(RAISES), properties(stonith_enabled="true", maintenance_mode="true"))
    await_failure(world)
    world.isolate(home(world))
    world.run(30_000)
    assert places(world) == before


def test_a_resource_that_is_unmanaged_since_the_failure_runs_on_without_quorum() -> None:
    world, _ = troubled()
    break_planning(world)
    say(world, "resource unmanage alpha")
    world.run(1_000)
    node = home(world)
    world.isolate(node)
    world.run(30_000)
    assert [name for name, found in places(world).items() if node in found] == ["alpha"]


def test_the_survivor_of_two_becomes_dc() -> None:
    world, _ = troubled(2)
    world.committed(world.dc(), properties(stonith_enabled="true", priority_fencing_delay="2s"))
    break_planning(world)
    lost, kept = pair(world)
    world.host(lost).power_cut()
    world.until(lambda: world.dcs() == [kept], what=f"{kept} is DC")


def test_a_query_of_an_agent_goes_to_the_shell() -> None:
    world, _ = troubled()
    break_planning(world)
    assert world.answer("n1", AgentAsk(words=("crm_mon", "-1"))) == AgentTold(is_for_shell=True)


def test_a_slow_plan_is_not_carried_out_if_the_cluster_has_changed_meanwhile() -> None:
    world, _ = troubled()
    world.committed(world.dc(), mark(SLOW))
    world.run(2 * SLOW_MS)
    node = other(world, world.dc())
    world.answer(node, AgentAsk(words=("crm_attribute", "-l", "reboot", "-n", "standby", "-v", "on")))
    before = places(world)
    assert any(node in found for found in before.values())
    world.run(SLOW_MS // 2)
    world.answer(node, AgentAsk(words=("crm_attribute", "-l", "reboot", "-n", "standby", "-v", "off")))
    for _ in range(40):
        world.run(SLOW_MS // 10)
        assert places(world) == before
    assert status_of(world, node).phase == "idle"


def test_slow_plans_recover_a_lost_node() -> None:
    world, _ = troubled()
    world.committed(world.dc(), mark(SLOW), Put(primitive("new")))
    world.host(other(world, world.dc())).power_cut()
    world.run(30_000)
    assert all(places(world).values())
    finish(world)
