"""A grant ends by itself, and does not outlive the site."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from hashelld.cib.edit import Put
from hashelld.cib.view import EXPIRED, REBOOTED, UNCONFIRMED
from hashelld.model.constraint import Order
from hashelld.model.ids import ConstraintId, ResourceId
from hashelld.wire.client import SetTicket
from tests.searches import tiered
from tests.sim.checks.violation import Violation
from tests.sim.configuration import with_attribute
from tests.sim.faults.guards import Guard, without
from tests.sim.features.remote.steps import Site
from tests.sim.features.tickets.play import PLAY
from tests.sim.features.tickets.steps import (
    GUARDED,
    TICKET,
    ask,
    grant,
    need,
    owner,
    power_cycle,
    runs,
    shown,
    site,
    stops,
    told,
    wall_s,
    written,
)
from tests.sim.features.tickets.watch import TicketWatch
from tests.sim.modes import Mode
from tests.sim.scenarios.promotable.role_steps import add_database, promote, promoted_on
from tests.sim.scenarios.quorum.steps import power_off
from tests.sim.scenarios.steps import leave, other, shots, starts, switch_off_all_but
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate


def set_clocks(world: SimWorld, by_ms: int) -> None:
    for host in world.hosts.values():
        host.jump_wall(by_ms)


def restart_daemons(world: SimWorld) -> None:
    for host in world.hosts.values():
        host.crash_daemon(300)


def replace_dc_by_slower(world: SimWorld) -> None:
    dc = world.dc()
    for name in world.peers_of(world.host(dc).name):
        world.host(name).jump_wall(-3_600_000)
    leave(world, dc)


# -- expiry


@pytest.mark.parametrize(
    "meanwhile",
    [lambda _: None, lambda world: set_clocks(world, -3_600_000), replace_dc_by_slower, restart_daemons],
    ids=["nothing", "clocks set back", "slower DC", "daemons restarted"],
)
def test_a_grant_ends_on_time(meanwhile: Callable[[SimWorld], None]) -> None:
    world = owner(for_s=30)
    ends_ms = world.timeline.now + 1000 * (int(shown(world).attributes["expires"]) - wall_s(world, "n1"))
    meanwhile(world)
    world.run(ends_ms - 1_100 - world.timeline.now)
    assert world.active_on(GUARDED)
    stops(world, within_ms=1_600)
    assert told(world)[1:] == ["ticket site has expired"]


def test_a_clock_that_is_set_back_revives_nothing_but_a_renewal_does() -> None:
    world = owner(for_s=600)
    world.host(world.dc()).jump_wall(3_600_000)
    stops(world, within_ms=1_000)
    world.host(world.dc()).jump_wall(-3_600_000)
    restart_daemons(world)
    world.run(20_000)
    assert (world.active_on(GUARDED), shown(world).lapse) == ([], EXPIRED)
    assert grant(world, 60) == "ticket site was granted"
    runs(world)


def test_the_clock_of_booths_node_counts_if_it_is_ahead() -> None:
    world = site()
    member = other(world, world.dc())
    world.host(member).jump_wall(3_600_000)
    grant(world, 10, member)
    runs(world)
    stops(world, within_ms=10_000)


def test_a_grant_that_comes_too_late_has_expired_and_one_by_hand_has_no_end() -> None:
    world = site()
    since_ms = world.timeline.now
    assert "has expired" in grant(world, -5)
    world.run(5_000)
    assert not starts(world, GUARDED, since_ms)
    assert grant(world) == "ticket site was granted without an end"
    world.run(60_000)
    assert world.active_on(GUARDED)
    assert "expires" not in shown(world).attributes


def test_setting_expires_moves_the_end_of_a_grant_and_revives_none() -> None:
    world = owner()
    ask(world, SetTicket(ticket=TICKET, attributes={"expires": str(wall_s(world, "n1") + 5)}))
    stops(world, within_ms=6_000)
    ask(world, SetTicket(ticket=TICKET, attributes={"expires": str(wall_s(world, "n1") + 500)}))
    assert not shown(world).is_granted


# -- without a DC


def lose_quorum(world: SimWorld, node: str) -> None:
    """The others are off; in a pair, their fencing fails."""
    world.host(node).agents.broken.add(("*", "reboot"))
    switch_off_all_but(world, node)


@pytest.mark.parametrize(
    ("nodes", "quorum", "loss"), [(3, "freeze", "stop"), (3, "ignore", "fence"), (2, "stop", None)]
)
def test_a_node_without_a_dc_stops_only_what_needs_the_ticket(nodes: int, quorum: str, loss: str | None) -> None:
    world = site(nodes, policy=loss, no_quorum_policy=quorum)
    order = Order(id=ConstraintId("after"), first=ResourceId(GUARDED), then=ResourceId("beta"))
    standbys = [with_attribute(world.known_cib, name, "standby", "on") for name in world.names[1:]]
    world.committed(world.dc(), Put(order), *standbys)
    grant(world, 30)
    runs(world, "beta")
    world.run(3_000)
    lose_quorum(world, "n1")
    world.run(15_000)
    assert (world.dcs(), world.active_on(GUARDED)) == ([], ["n1"])
    stops(world, "beta", within_ms=12_000)
    assert world.active_on(GUARDED) == ["n1"]
    stops(world, within_ms=1_000)
    world.run(20_000)
    assert set(world.host("n1").agents.active()) == {"gamma", "disk", "service"}


@pytest.mark.parametrize(("quorum", "loss", "is_left"), [("freeze", "demote", True), ("demote", "stop", False)])
def test_a_node_without_a_dc_gives_up_the_promoted_role(quorum: str, loss: str, *, is_left: bool) -> None:
    world = owner(no_quorum_policy=quorum)
    add_database(world)
    world.committed(world.dc(), need("dbs", loss, "Promoted"))
    promote(world, "n1", 10)
    grant(world, 15)
    lose_quorum(world, "n1")
    world.run(10_000)
    assert world.active_on("db") == ["n1"]
    world.run(7_000)
    assert (promoted_on(world), bool(world.active_on("db"))) == ([], is_left)


def test_a_restarted_daemon_without_a_dc_finds_and_stops_it() -> None:
    world = owner(for_s=20, no_quorum_policy="freeze")
    node = runs(world)
    lose_quorum(world, node)
    world.host(node).crash_daemon(300)
    stops(world, within_ms=25_000)


def test_loss_policy_demote_keeps_the_instances() -> None:
    world = owner()
    add_database(world)
    world.committed(world.dc(), need("dbs", "demote", "Promoted"))
    promote(world, "n1", 10)
    grant(world, 5)
    world.run(7_000)
    assert (promoted_on(world), world.active_on("db")) == ([], list(world.names))


# -- boots


@pytest.mark.parametrize(("nodes", "mode"), [(1, Mode.PLAIN), (2, Mode.PLAIN), (3, Mode.PLAIN), (3, Mode.ARBITER)])
def test_a_grant_is_void_after_the_site_has_booted(nodes: int, mode: Mode) -> None:
    world = owner(nodes, 600, mode=mode, policy="fence")
    since_ms = world.timeline.now
    power_cycle(world, *(name for name in world.names if name != world.arbiter))
    runs(world, "beta")
    world.run(10_000)
    assert (starts(world, GUARDED, since_ms), shown(world).lapse) == ([], REBOOTED)
    assert told(world)[-1].startswith("ticket site is void")
    grant(world, 60)
    runs(world)


def test_a_remote_node_does_not_keep_it_alive() -> None:
    world = Site(3).world
    world.committed(world.dc(), need())
    grant(world, 600)
    runs(world)
    power_cycle(world, *(name for name in world.names if name not in world.remotes))
    world.run(20_000)
    assert (world.active_on(GUARDED), shown(world).lapse) == ([], REBOOTED)


def test_a_node_that_stays_away_does_not_keep_it_alive() -> None:
    world = owner()
    away, since_ms = other(world, runs(world)), world.timeline.now
    world.devices_lie = True
    world.host(away).pause()
    power_cycle(world, *world.peers_of(world.host(away).name))
    world.run(100)
    assert shown(world, other(world, away)).lapse == UNCONFIRMED
    world.until(lambda: bool(shots(world, since_ms)), 60_000)
    world.host(away).resume()
    world.run(20_000)
    assert (starts(world, GUARDED, since_ms), shown(world).lapse) == ([], REBOOTED)


@pytest.mark.parametrize("nodes", [2, 3])
def test_a_rolling_reboot_keeps_it(nodes: int) -> None:
    world = owner(nodes)
    for name in world.names:
        leave(world, name)
        power_cycle(world, name)
        world.run(10_000)
    assert world.active_on(GUARDED)
    assert all(shown(world, name).is_granted for name in world.names)


@pytest.mark.parametrize("nodes", [1, 3])
def test_restarts_of_all_daemons_keep_it_and_interrupt_nothing(nodes: int) -> None:
    world = owner(nodes, policy="fence")
    node, since_ms = runs(world), world.timeline.now
    restart_daemons(world)
    world.run(20_000)
    assert (world.active_on(GUARDED), starts(world, GUARDED, since_ms), shots(world)) == ([node], [], [])


def test_the_one_node_that_has_not_booted_keeps_it() -> None:
    world = owner()
    power_cycle(world, *world.peers_of(world.host(runs(world)).name))
    world.run(20_000)
    assert world.active_on(GUARDED)


# -- guards


def hang(world: SimWorld, watch: TicketWatch) -> None:
    watch.write("n1", written(wall_s(world, "n1") + 10, is_granted=True))
    runs(world)
    world.run(20_000)


def hang_without_quorum(world: SimWorld, watch: TicketWatch) -> None:
    watch.write("n1", written(wall_s(world, "n1") + 10, is_granted=True))
    lose_quorum(world, runs(world))
    world.run(20_000)


def hang_while_a_node_is_awaited(world: SimWorld, watch: TicketWatch) -> None:
    """No daemon has heard the node that is off, so the new DC waits for `initdead`."""
    world.committed(world.dc(), with_attribute(world.known_cib, "n3", "standby", "on"))
    watch.write("n1", written(wall_s(world, "n1") + 3, is_granted=True))
    runs(world)
    restart_daemons(world)
    power_off(world, "n3")
    world.run(20_000)


def lose_power(world: SimWorld, watch: TicketWatch) -> None:
    watch.write("n1", written(wall_s(world, "n1") + 600, is_granted=True))
    runs(world)
    power_cycle(world)
    world.run(20_000)


@pytest.mark.parametrize(
    ("guard", "script", "words"),
    [
        (Guard.GRANT_EXPIRY, hang, "runs alpha on without the ticket: the grant has expired"),
        (Guard.GRANT_WITHOUT_DC, hang_without_quorum, "runs alpha on without the ticket: the grant has expired"),
        (Guard.GRANT_WHILE_WAITING, hang_while_a_node_is_awaited, "runs alpha on without the ticket"),
        (Guard.GRANT_OUTLIVES_SITE, lose_power, "starts alpha without the ticket: the whole site has been off"),
    ],
)
def test_a_missing_guard_is_found(guard: Guard, script: Callable[[SimWorld, TicketWatch], None], words: str) -> None:
    world = site(no_quorum_policy="freeze")
    script(world, TicketWatch(world, (GUARDED,)))
    world = site(no_quorum_policy="freeze")
    with without(guard), pytest.raises(Violation, match=words):
        script(world, TicketWatch(world, (GUARDED,)))


@pytest.mark.release
@pytest.mark.parametrize("seed", [*tiered(range(6)), 20143, 30145, 40132])
def test_random_runs(seed: int) -> None:
    """In 20143 and 30145, the grant expired while a new DC waited. In 40132, three grants ended in fencing."""
    verdict = PLAY.run(seed)
    assert not verdict.failure, verdict.trace
