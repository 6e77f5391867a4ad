"""`--wait` reports the result of a change: done, failed (and why), or not done in time."""

from __future__ import annotations

import pytest

from hashell.errors import Failed, Refused, TimedOut
from hashell.planning.waiting.wait import settle_all
from hashell.run import run_line
from hashell.session.session import Session
from hashelld.cib.edit import Put
from hashelld.model.ids import NodeId
from hashelld.wire.client import Answer, Cleanup, MakeCommit, Request
from tests.sim.checks.witness import SimClient, runs_on
from tests.sim.configuration import primitive
from tests.sim.scenarios.steps import other, resource_of, settled, starts
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate


@pytest.fixture
def world() -> SimWorld:
    return settled(3)


def say(world: SimWorld, line: str) -> None:
    run_line(Session(SimClient(world, NodeId("n1"))), line)


def silence(world: SimWorld, node: str) -> None:
    """Kill a daemon, and let the others notice. It is back before they give the node up."""
    world.host(node).crash_daemon(restart_after_ms=2_500)
    world.run(1_000)


def test_wait_returns_when_the_change_is_done(world: SimWorld) -> None:
    say(world, "resource stop beta --wait")
    assert runs_on(world, "beta") == []
    say(world, "resource start beta --wait 1min")
    assert len(runs_on(world, "beta")) == 1


def test_wait_reports_a_start_that_fails_everywhere(world: SimWorld) -> None:
    say(world, "resource stop beta --wait")
    for host in world.hosts.values():
        host.agents.broken.add(("beta", "start"))
    with pytest.raises(Failed, match=r"beta is not running: start failed.* on n1") as failed:
        say(world, "resource start beta --wait")
    assert failed.value.exit_code == 1


def test_wait_succeeds_when_a_resource_starts_on_another_node(world: SimWorld) -> None:
    say(world, "resource stop beta --wait")
    world.host("n1").agents.broken.add(("beta", "start"))
    world.host("n2").agents.broken.add(("beta", "start"))
    say(world, "resource start beta --wait")
    assert runs_on(world, "beta") == ["n3"]


def test_wait_reports_a_stop_that_fails(world: SimWorld) -> None:
    for host in world.hosts.values():
        host.agents.broken |= {("beta", "stop"), ("*", "reboot"), ("*", "off")}
    with pytest.raises((Failed, TimedOut), match="beta"):
        say(world, "resource stop beta --wait=2s")  # Real seconds, in which the cluster runs for minutes.


def test_wait_ends_at_its_time_limit(world: SimWorld) -> None:
    for host in world.hosts.values():
        host.agents.slow_ms["beta", "stop"] = 9_000
    with pytest.raises(TimedOut, match="not idle after 1ms") as late:
        say(world, "resource stop beta --wait 1ms")
    assert late.value.exit_code == 4


def test_wait_goes_on_while_the_daemon_of_the_resource_restarts(world: SimWorld) -> None:
    """The DC has nothing to do meanwhile, but the resource is still running."""
    resource = resource_of(world, "n3")
    silence(world, "n3")
    say(world, f"resource stop {resource} --wait")
    assert runs_on(world, resource) == []


def test_wait_goes_on_while_nothing_may_move_because_another_daemon_restarts(world: SimWorld) -> None:
    silence(world, "n3")
    say(world, "node standby n2 --wait")
    assert world.host("n2").agents.active() == []


def test_the_time_limit_names_the_node_that_is_waited_for(world: SimWorld) -> None:
    silence(world, "n3")
    with pytest.raises(TimedOut, match="waits for n3"):
        say(world, "resource stop beta --wait 1ms")


def test_wait_does_not_wait_for_a_node_in_maintenance_mode(world: SimWorld) -> None:
    """Its daemon may stay away for as long as the maintenance lasts."""
    say(world, "configure property maintenance-mode=true --wait")
    world.host("n3").crash_daemon()
    world.run(1_000)
    say(world, "configure rsc_defaults resource-stickiness=7 --wait")
    with pytest.raises(Failed, match="not known whether beta runs on n3"):
        say(world, "resource stop beta --wait")
    assert list(world.active_on("beta")) == ["n3"]
    assert world.host("n3").daemon is None


def test_wait_does_not_claim_a_stop_on_a_node_that_cannot_be_fenced(world: SimWorld) -> None:
    resource = resource_of(world, "n3")
    for host in world.hosts.values():
        host.agents.broken |= {("*", "reboot"), ("*", "off")}
    world.isolate("n3")
    world.run(3_000)
    with pytest.raises((Failed, TimedOut), match="n3"):
        say(world, f"resource stop {resource} --wait 1s")


@pytest.mark.parametrize(
    "line",
    [
        "resource stop disk --wait",
        "resource restart disk",
        "resource move stack n3 --wait",
        "resource move stack n3 for 1h --wait",
        "resource ban stack --wait",
        "node standby n1 --wait",
        "node standby n1 for reboot --wait",
    ],
)
def test_a_resource_that_a_stuck_one_needs_is_reported(line: str) -> None:
    world, home = settled(3, stonith=False), "n1"
    assert runs_on(world, "disk") == [home]
    world.host(home).agents.broken.add(("service", "stop"))
    with pytest.raises(Failed, match=f"service.* stop failed on {home}"):
        say(world, "resource stop service --wait")
    told = "disk cannot restart" if "restart" in line else f"disk is still running on {home}: .*service"
    with pytest.raises(Refused if "restart" in line else Failed, match=told) as error:
        say(world, line)
    assert str(error.value).endswith("resource cleanup service")
    world.host(home).agents.broken.clear()
    world.ask(home, Cleanup())
    world.run(3_000)
    assert (runs_on(world, "disk") == [home]) == ("restart" in line)


@pytest.mark.parametrize("node", ["n1", "n2", "n3"])
def test_wait_follows_a_standby_until_reboot(world: SimWorld, node: str) -> None:
    say(world, f"node standby {node} for reboot --wait")
    assert world.host(node).agents.active() == []
    say(world, f"node online {node} --wait")
    assert world.host(node).agents.active()


def test_wait_reports_a_move_to_a_node_that_may_not_run_the_resource(world: SimWorld) -> None:
    resource = resource_of(world, "n2")
    say(world, "node standby n3 --wait")
    with pytest.raises(Failed, match=f"{resource} is still running on .*: see resource why {resource}"):
        say(world, f"resource move {resource} n3 --wait")


def test_a_repeated_command_waits_and_fails_like_the_first_one(world: SimWorld) -> None:
    for host in world.hosts.values():
        host.agents.slow_ms["beta", "stop"] = 5_000
        host.agents.broken.add(("beta", "start"))
    say(world, "resource stop beta")
    say(world, "resource stop beta --wait")
    assert runs_on(world, "beta") == []
    for _ in range(2):
        with pytest.raises(Failed, match="beta is not running: start failed"):
            say(world, "resource start beta --wait")


def test_a_restart_waits_for_the_daemon_of_the_resource(world: SimWorld) -> None:
    resource, began = resource_of(world, "n3"), world.timeline.now
    silence(world, "n3")
    say(world, f"resource restart {resource}")
    assert len(starts(world, resource, began)) == 1


@pytest.mark.parametrize(
    "line", ["resource unmanage service", "resource maintenance stack", "configure property maintenance-mode=true"]
)
def test_a_resource_that_is_not_managed_is_not_restarted(world: SimWorld, line: str) -> None:
    say(world, f"{line} --wait")
    with pytest.raises(Refused, match=r"(disk|service) is not managed"):
        say(world, "resource restart stack")


@pytest.mark.parametrize("command", ["resource move", "pcs resource move"])
def test_a_move_that_does_not_arrive_is_an_error(world: SimWorld, command: str) -> None:
    target = other(world, *runs_on(world, "beta"))
    world.host(target).agents.broken.add(("beta", "start"))
    with pytest.raises(Failed, match=f"beta has not moved to {target}(.|\n)*start failed"):
        say(world, f"{command} beta {target}")


def with_proxies(world: SimWorld) -> int:
    """Add a clone of a group; returns the time at which it runs on all nodes."""
    world.cloned |= {"proxy", "log"}
    world.committed("n1", Put(primitive("proxy")), Put(primitive("log")))
    say(world, "configure group pair proxy log")
    say(world, "configure clone proxies pair --wait")
    return world.timeline.now + 1


@pytest.mark.parametrize("name", ["proxies", "proxy"])
def test_one_instance_of_a_clone_is_restarted(world: SimWorld, name: str) -> None:
    began, before = with_proxies(world), world.known_cib
    world.run(10)
    say(world, f"pcs resource restart {name} n2")
    assert starts(world, "proxy", began) == starts(world, "log", began) == ["n2"]
    assert world.known_cib == before


def test_an_instance_that_does_not_start_again_is_an_error(world: SimWorld) -> None:
    with_proxies(world)
    world.host("n2").agents.broken.add(("proxy", "start"))
    with pytest.raises(Failed, match=r"start failed.* on n2"):
        say(world, "resource restart proxies n2")
    with pytest.raises(Refused, match="proxies does not run on n2"):
        say(world, "resource restart proxies n2")


@pytest.mark.parametrize("is_instance", [False, True])
def test_a_restart_tells_that_a_failed_stop_has_cost_the_node(world: SimWorld, *, is_instance: bool) -> None:
    name = "proxy" if is_instance else resource_of(world, "n3")
    with_proxies(world)
    if is_instance:  # No other node could take the instance.
        say(world, "configure op_defaults on-fail=fence --force --wait")
    world.host("n3").agents.broken.add((name, "stop"))
    world.checkers.excused.add(NodeId("n3"))
    with pytest.raises(Failed, match=f"n3 was fenced: .*stop.*\n{name} now runs on n"):
        say(world, f"resource restart {name} n3")


@pytest.mark.parametrize(
    ("line", "words"),
    [("resource stop proxies --wait", "stop failed on n3"), ("resource restart proxy n3", "it did not stop on n3")],
)
def test_a_command_fails_if_its_stop_has_failed_without_a_fencing(world: SimWorld, line: str, words: str) -> None:
    with_proxies(world)
    world.host("n3").agents.broken.add(("proxy", "stop"))
    with pytest.raises(Failed, match=words):
        say(world, line)
    assert not world.checkers.fencings


@pytest.mark.parametrize("line", ["resource move {} n2", "resource ban {} n3", "node standby n3"])
def test_a_command_that_waits_warns_that_a_failed_stop_has_cost_the_node(world: SimWorld, line: str) -> None:
    name = resource_of(world, "n3")
    world.host("n3").agents.broken.add((name, "stop"))
    world.checkers.excused.add(NodeId("n3"))
    told = run_line(Session(SimClient(world, NodeId("n1"))), f"{line.format(name)} --wait").outcome
    assert [text for text in told.warnings if text.startswith("n3 was fenced: ") and "stop" in text]


def test_the_ban_of_a_restart_ends_by_itself_if_the_shell_is_gone(world: SimWorld) -> None:
    class Dying(SimClient):
        """Its connection ends with the first commit."""

        is_gone = False

        def ask(self, request: Request, timeout_ms: int = 10_000) -> Answer:
            if self.is_gone:
                raise KeyboardInterrupt
            self.is_gone = isinstance(request, MakeCommit)
            return super().ask(request, timeout_ms)

    with_proxies(world)
    with pytest.raises(KeyboardInterrupt):
        run_line(Session(Dying(world, NodeId("n1"))), "resource restart proxies n2 --wait 10s")
    world.until(lambda: "n2" not in runs_on(world, "proxy"), what="it has stopped")
    world.until(lambda: "n2" in runs_on(world, "proxy"), 90_000, "it runs again")


def test_without_fencing_a_lost_node_does_not_make_commands_fail() -> None:
    """Status still doubts it, but stonith-enabled=false asks the cluster to take it for off."""
    world = settled(3, stonith=False)
    resource = resource_of(world, "n3")
    world.host("n3").power_cut()
    world.until(lambda: bool(runs_on(world, resource)), what="it is taken over")
    say(world, f"resource restart {resource}")
    say(world, f"resource stop {resource} --wait")
    assert runs_on(world, resource) == []


def test_waiting_goes_on_while_this_node_carries_out_an_order_that_the_dc_has_not_reported(world: SimWorld) -> None:
    member = NodeId(other(world, world.dc()))
    name, lrm = resource_of(world, member), world.daemon(member).node.machines.lrm
    world.host(member).agents.let_die(name)
    for _ in range(20_000):  # One event at a time: the DC's report follows its order within milliseconds.
        if not any(action.operation == "stop" for action in lrm.in_flight()):
            world.timeline.step()
    session = Session(SimClient(world, member))
    assert (session.status().in_flight, session.status().phase) == ((), "waiting")
    settle_all(session)
    assert len(runs_on(world, name)) == 1
