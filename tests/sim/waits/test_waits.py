"""Walks the table of hashelld-safety(7), No wait is silent or endless: each wait is made to last, and ends or shows."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any, Final

import pytest
from msgspec.structs import replace

from hashell.status.overview import report
from hashelld.core.backoff import PAUSE_MAX_MS
from hashelld.core.events import Terminate
from hashelld.model.action import Action, ActionKind
from hashelld.model.ids import NodeId, ResourceId
from hashelld.policy.plan import Made
from hashelld.wire.client import AgentAsk, Cleanup
from tests.sim.configuration import mark, with_target_role
from tests.sim.features.tickets.steps import owner
from tests.sim.machines import qdisk
from tests.sim.machines.network import MESSAGES
from tests.sim.machines.work import Effort, Work
from tests.sim.modes import Mode
from tests.sim.plans.steps import put
from tests.sim.plans.unplannable import ENDLESS, Troubled
from tests.sim.readiness.clusters import session_on
from tests.sim.scenarios.steps import finish, leave, other, pair, resource_of, settled, shots, status_of
from tests.sim.waits.steps import await_notice, notices, restart_with_other_timings
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate

MANUAL: Final = Path(__file__).parents[3] / "man" / "internals" / "hashelld-safety.7.md"
INITDEAD_MS: Final = 10_000
Scenario = Callable[[], None]
SCENARIOS: Final[dict[str, Scenario]] = {}


def waits_for(row: str) -> Callable[[Scenario], Scenario]:
    return lambda scenario: SCENARIOS.setdefault(row, scenario)


def shown(world: SimWorld, label: str) -> str:
    """The findings with this label in the DC's status."""
    return "\n".join(one.text for one in report(session_on(world, world.dc())).findings if one.label == label)


def is_told(world: SimWorld, text: str) -> None:
    """The wait becomes a finding on the DC and a notice on its members, and is logged once."""
    logged = world.timeline.watch("note dc.waits")
    await_notice(world, text)
    world.run(2_000)
    assert text in shown(world, "NOTICE")
    dc = world.daemon(world.dc()).node.role.dc
    assert dc is not None
    members = (name for name in world.running() if dc.nodes.is_joined(name))
    assert all(text in notices(world, name) for name in members)
    assert sum(text in str(fields) for _, _, fields in logged) == 1


def is_over(world: SimWorld) -> None:
    """When the cause is gone, so is the notice."""
    finish(world)
    world.run(1_000)
    assert "the DC waits" not in notices(world, world.dc())


def switch_off(world: SimWorld, name: str) -> None:
    world.boots_fenced = False
    world.host(name).power_cut()


def hang_a_stop(world: SimWorld, node: str) -> str:
    """Stop a resource whose agent no signal ends; returns its name."""
    resource, agents = resource_of(world, node), world.host(node).agents
    agents.slow_ms[resource, "stop"] = 5_000
    stopped = with_target_role(world.known_cib, resource, "Stopped")
    assert stopped is not None
    world.committed(world.dc(), stopped)
    world.until(lambda: any(one.operation == "stop" for one in agents.processes), 5_000, "the stop begins")
    next(one for one in agents.processes if one.operation == "stop").is_over = True
    return resource


@waits_for("its barrier")
def barrier() -> None:
    """One voter is lost just after the election. The other one is heard, but is too old to store the log."""
    world = owner()
    older = other(world, world.dc())
    world.downgrade(older, without="tickets")
    world.host(older).crash_daemon(200)
    voters = [name for name in world.names if name != older]
    for name in voters:
        world.host(name).disk.slow_ms = 150
    world.host(world.dc()).crash_daemon(200)
    world.run(300)

    def elected() -> list[NodeId]:
        return [name for name in voters if world.daemon(name).node.role.dc is not None]

    world.until(lambda: bool(elected()), what="a DC is elected")
    switch_off(world, other(world, older, *elected()))
    ended = world.timeline.watch("note dc.ended")
    world.run(INITDEAD_MS + 1_000)
    assert "no quorum stores its entries" in str(ended)


@waits_for("a quorum to store an entry")
def quorum() -> None:
    world = settled(3)
    dc = world.dc()
    slow = world.peers_of(NodeId(dc))
    for name in slow:
        world.host(name).disk.stall(9_500)
    world.commit(dc, mark("mark"))
    is_told(world, "the DC waits for a quorum to store a change")
    assert f"check {slow[0]} and {slow[1]}" in notices(world, dc)
    world.run(3_000)
    is_over(world)


@waits_for("a node to store the log")
def copy() -> None:
    world = settled(3)
    dc, slow = pair(world)
    world.host(slow).disk.stall(9_000)
    world.committed(dc, mark("mark"))
    await_notice(world, f"the DC waits for {slow} to store the newest changes", 8_000)
    world.run(4_000)
    is_over(world)


@waits_for("a node that was never heard")
def never_heard() -> None:
    world = settled(3)
    switch_off(world, "n3")
    for name in ("n1", "n2"):
        world.host(name).crash_daemon(200)
    world.run(5_000)
    assert "waiting for n3, not heard" in notices(world, world.dc())
    world.until(lambda: bool(shots(world)), INITDEAD_MS, "it is fenced")


@waits_for("a daemon that restarts")
def restart() -> None:
    world = settled(3)
    _, silent = pair(world)
    world.host(silent).crash_daemon()
    world.run(1_500)
    assert "waits for its daemon to restart" in shown(world, "SILENT")
    world.until(lambda: bool(shots(world)), 3_000, "it is fenced")


@waits_for("a join")
def join() -> None:
    world = settled(3)
    _, odd = pair(world)
    restart_with_other_timings(world, odd)
    is_told(world, f"the DC waits for {odd} to join, and starts nothing meanwhile: its daemon runs with other timings")
    world.rewrite(odd, world.founding)
    world.host(odd).crash_daemon(200)
    is_over(world)
    assert not shots(world)


@waits_for("a node that was off to join")
def rejoin() -> None:
    world = settled(3)
    dc, odd = pair(world)
    leave(world, odd)
    world.rewrite(odd, world.founding, timings="other")
    world.host(odd).start_daemon()
    world.run(1_000)
    put(world, "primitive more ocf:heartbeat:Dummy")
    is_told(world, f"{odd} is up again, but has not joined, so the cluster goes on without it")
    assert {status_of(world, name).left_out for name in world.names if name != odd} == {(odd,)}
    assert world.active_on("more")
    assert shown(world, "OFFLINE") == f"{odd} is reachable but has not joined"
    assert (world.dc(), shots(world)) == (dc, [])


@waits_for("the delivery of attributes")
def attributes() -> None:
    world = settled(3)
    dc, away = pair(world)
    world.host(away).crash_daemon(2_000)
    world.run(1_000)
    machines = world.daemon(dc).node.machines
    world.ask(dc, AgentAsk(("crm_attribute", "-N", away, "-l", "reboot", "-n", "score", "-v", "1"), "alpha"))
    world.until(lambda: machines.attributes.holds_for(NodeId(away)), 1_000, "the DC holds the write")
    for peer in world.peers_of(NodeId(away)):
        world.cut_way(away, peer, (MESSAGES,))
    world.until(lambda: bool(shots(world)), 4 * INITDEAD_MS, "it is fenced")


@waits_for("an order")
def order() -> None:
    world = settled(3)
    _, node = pair(world)
    resource = hang_a_stop(world, node)
    world.run(INITDEAD_MS + 5_000)
    assert "the DC waits" not in notices(world, world.dc()), "the timeout of the stop comes first"
    is_told(world, f"the DC waits for the stop of {resource} on {node}, which is overdue")


@waits_for("an agent that an earlier DC has ordered")
def earlier_order() -> None:
    world = settled(3)
    dc, node = pair(world)
    resource = hang_a_stop(world, node)
    world.host(dc).crash_daemon(200)
    world.run(5_000)
    is_told(world, f"the DC waits for the stop of {resource} on {node}, which is overdue")


@waits_for("fencing")
def fencing() -> None:
    world = settled(3)
    _, lost = pair(world)
    for host in world.hosts.values():
        host.agents.broken.add((lost, "reboot"))
    switch_off(world, lost)
    for span_ms in (1_500, 2 * INITDEAD_MS):
        world.run(span_ms)
        assert f"{lost} " in shown(world, "UNCLEAN")
        assert "waits for its fencing" in shown(world, "UNCLEAN")


@waits_for("`takeover_delay`")
def takeover_delay() -> None:
    world = settled(3, stonith=False, timers={"takeover_delay_ms": 5_000})
    _, lost = pair(world)
    resource = resource_of(world, lost)
    switch_off(world, lost)
    world.run(1_500)
    assert "waits for takeover_delay: 5 s left" in shown(world, "LOST")
    world.until(lambda: bool(world.active_on(resource)), 6_000, "the takeover")


@waits_for("the vote of the quorum disk")
def disk() -> None:
    world = settled(2, mode=Mode.DISK)
    dc, lost = pair(world)
    assert world.qdisk is not None
    world.qdisk.set_path(qdisk.Path.HANGS, dc)
    switch_off(world, lost)
    world.until(lambda: not world.dcs(), INITDEAD_MS, "the DC gives up")
    assert not shots(world)


@waits_for("a successor to store the log")
def successor() -> None:
    """Commits come faster than they reach the only node that hears all others."""
    world = settled(5)
    dc = world.dc()
    lost, best, *rest = world.peers_of(NodeId(dc))
    world.checkers.excused.add(lost)
    world.partition([dc], [lost])
    world.partition(rest[:1], rest[1:])
    world.network.delay_ms[NodeId(dc), best] = 200
    began_ms = world.timeline.now
    while not shots(world):
        assert world.dc() == dc
        assert world.timeline.now < began_ms + INITDEAD_MS + 2_000
        world.commit(dc, mark(f"mark{world.timeline.now}"))
        world.run(150)
    assert shots(world) == [(dc, lost)]
    assert world.timeline.now > began_ms + INITDEAD_MS


@waits_for("a node to leave")
def leaving() -> None:
    world = settled(3)
    dc, odd = pair(world)
    leaver = other(world, dc, odd)
    put(world, f"location first alpha 200: {leaver}\nlocation second beta 200: {odd}\norder both Mandatory: alpha beta")
    world.run(3_000)
    restart_with_other_timings(world, odd)
    world.run(2_000)
    world.daemon(leaver).take(Terminate())
    is_told(world, f"the DC waits for the resources of {leaver} to stop, so that it can leave")


@waits_for("the end of a pause in a crash loop")
def crash_loop() -> None:
    world = settled(3)
    put(world, "primitive app ocf:heartbeat:Dummy op monitor interval=1s\nlocation home app 100: n2")
    world.host("n2").agents.broken.add(("app", "monitor"))
    world.run(40_000)
    assert "the next attempt is delayed by 30s" in shown(world, "LOOPING")
    assert not world.active_on("app")
    world.until(lambda: world.active_on("app") == ["n2"], PAUSE_MAX_MS, "the next attempt")


@waits_for("the answers to a cleanup")
def cleanups() -> None:
    world = settled(3)
    dc, slow = pair(world)
    lost = other(world, dc, slow)
    world.network.delay_ms[dc, slow] = 300
    world.host(lost).power_cut()
    for _ in range(100):
        world.ask(dc, Cleanup(resource=None))
        world.run(200)
    assert shots(world) == [(dc, lost)]


@waits_for("a plan")
def plan() -> None:
    world = settled(3)
    world.planning = Troubled()
    world.committed(world.dc(), mark(ENDLESS))
    world.run(INITDEAD_MS + 1_000)
    assert "the DC is still planning" in shown(world, "NO PLAN")


class Misplanning(Effort):
    """Each plan has an action for a node that does not exist."""

    def outcome(self, work: Work, given: Any) -> Any:
        made = work(given)
        if not isinstance(made, Made):
            return made
        action = Action(kind=ActionKind.RESOURCE, node=NodeId("n9"), resource=ResourceId("alpha"), operation="stop")
        return replace(made, transition=replace(made.transition, actions=(action,)))


@waits_for("anything else in a transition")
def anything_else() -> None:
    world = settled(3)
    world.planning = Misplanning()
    world.committed(world.dc(), mark("mark"))
    is_told(world, "the DC waits for alpha_stop_0@n9, which no node carries out")


def test_each_row_of_the_manual_has_a_scenario() -> None:
    table = MANUAL.read_text().partition("| The DC waits for |")[2].partition("\n\n")[0]
    assert [line.split("|")[1].strip() for line in table.splitlines()[2:]] == list(SCENARIOS)


@pytest.mark.parametrize("row", SCENARIOS)
def test_the_wait_ends_or_is_shown(row: str) -> None:
    SCENARIOS[row]()


def test_a_long_operation_within_its_timeout_is_no_finding() -> None:
    world = settled(3)
    logged = world.timeline.watch("note dc.waits")
    for host in world.hosts.values():
        host.agents.slow_ms["slow", "start"] = 25_000
    put(world, "primitive slow ocf:heartbeat:Dummy op start timeout=30s")
    world.run(27_000)
    assert world.active_on("slow")
    assert logged == []
