"""What runs on a remote node while daemons restart, the DC is lost, and links are cut."""

from __future__ import annotations

import pytest

from hashell.planning.readiness.takeover import Cluster
from hashelld.core.events import Terminate
from hashelld.core.settings import Watchdog
from hashelld.wire.client import ForceStart, Refused
from tests.searches import tiered
from tests.sim.faults.guards import Guard, without
from tests.sim.features.remote.runs import REMOTE
from tests.sim.features.remote.steps import APP, REST_MS, Site
from tests.sim.machines.agents import FABRIC
from tests.sim.modes import Mode
from tests.sim.runs import configure
from tests.sim.scenarios.steps import confirm_off, finish, leave, shots, stand_alone, status_of, switch_off_all_but
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate

WATCHDOG = Watchdog(timeout_ms=2_000, stop_budget_ms=5_000)
LONG_MS = 30_000
KINDS = {
    "pair": (2, Mode.PLAIN),
    "three": (3, Mode.PLAIN),
    "arbiter": (3, Mode.ARBITER),
    "disk": (2, Mode.DISK),
}
each_kind = pytest.mark.parametrize(("full", "mode"), KINDS.values(), ids=KINDS)


@pytest.mark.parametrize(("full", "mode"), [*KINDS.values(), (1, Mode.PLAIN)], ids=[*KINDS, "one"])
def test_it_keeps_running_while_each_daemon_is_killed_and_restarted(full: int, mode: Mode) -> None:
    site = Site(full, mode)
    for host in site.world.hosts.values():
        host.crash_daemon(restart_after_ms=1_500)
        site.world.run(3 * REST_MS)
    assert (site.story, site.world.active_on(APP), shots(site.world)) == ([], [site.remote], [])


@each_kind
def test_it_keeps_running_while_each_full_node_leaves_and_returns(full: int, mode: Mode) -> None:
    site = Site(full, mode)
    for name in site.full:
        leave(site.world, name)
        site.world.run(2 * REST_MS)
        finish(site.world)
    assert (site.story, shots(site.world)) == ([], [])


def lose_dc(site: Site) -> str:
    """The DC loses its power, and the device takes long to confirm that. Returns its name."""
    world, dc = site.world, site.world.dc()
    for host in world.hosts.values():
        host.agents.slow_ms[dc, "reboot"] = 15_000
    world.boots_fenced = False
    world.host(dc).power_cut()
    world.run(LONG_MS)
    return dc


@each_kind
def test_it_keeps_running_when_the_dc_is_lost(full: int, mode: Mode) -> None:
    site = Site(full, mode)
    dc = lose_dc(site)
    assert (site.story, [target for _, target in shots(site.world)]) == ([], [dc])
    assert status_of(site.world, site.remote).dc == site.world.dc()


@pytest.mark.parametrize("mode", [Mode.PLAIN, Mode.DISK])
def test_without_the_guard_it_is_stopped_when_the_dc_is_lost(mode: Mode) -> None:
    with without(Guard.REMOTE_WAITS):
        site = Site(2, mode)
        lose_dc(site)
    assert site.story[0] == f"stop {site.remote}"


def claiming_in_vain(site: Site) -> tuple[str, str]:
    """The DC loses its power, and no device knows it. Returns the DC and its peer."""
    dc, peer = site.roles()
    site.configure('primitive fencing stonith:fence_sim params pcmk_host_list="n3"')
    site.world.host(dc).power_cut()
    site.world.run(LONG_MS)
    return dc, peer


def test_it_keeps_running_for_as_long_as_a_claim_takes_and_its_watchdog_is_quiet() -> None:
    site = Site(watchdog=WATCHDOG)
    dc, peer = claiming_in_vain(site)
    assert site.world.dcs() == []
    confirm_off(site.world, peer, dc)
    stand_alone(site.world, peer)
    site.world.run(REST_MS)
    assert (site.story, site.world.resets, site.world.active_on(APP)) == ([], [], [site.remote])


def test_it_has_its_time_to_stop_when_the_claim_is_heard_no_more() -> None:
    site = Site(watchdog=WATCHDOG)
    claiming_in_vain(site)
    site.world.isolate(site.remote)
    site.world.run(LONG_MS)
    assert (site.story, site.world.resets) == ([f"stop {site.remote}"], [])


@each_kind
def test_cut_off_it_is_fenced_before_its_resource_starts_elsewhere(full: int, mode: Mode) -> None:
    site = Site(full, mode)
    world, dc = site.world, site.world.dc()
    world.host(site.remote).agents.slow_ms[APP, "stop"] = 9_000
    world.isolate(site.remote)
    world.until(lambda: any(change.startswith("start") for change in site.story))
    assert shots(world) == [(dc, site.remote)]
    assert world.checkers.fencings[0][0] < site.changes[-1][0]
    assert world.dc() == dc


def test_its_watchdog_fences_it_beside_three_nodes() -> None:
    site = Site(3, watchdog=WATCHDOG)
    site.world.host(site.remote).stick()
    site.world.until(lambda: any(change.startswith("start") for change in site.story))
    assert [name for _, name in site.world.resets] == [site.remote]


def is_doubled(world: SimWorld) -> bool:
    """Does `app` run twice at any time in a while?"""
    counts = []
    for _ in range(LONG_MS // 50):
        world.run(50)
        counts.append(len(world.active_on(APP)))
    return max(counts) > 1


@pytest.mark.parametrize("guard", [None, Guard.REMOTE_STOPS])
def test_without_fencing_it_stops_in_time_if_it_hears_only_the_node_that_is_not_dc(guard: Guard | None) -> None:
    with without(guard):
        site = Site(stonith=False)
        site.world.partition([site.world.dc()], [site.remote])
        assert is_doubled(site.world) == (guard is not None)
    assert set(site.world.active_on(APP)) & set(site.full)


@pytest.mark.parametrize("is_with_dc", [True, False])
def test_alone_with_one_node_of_a_split_pair_it_gives_no_quorum(*, is_with_dc: bool) -> None:
    site = Site()
    near, far = site.roles() if is_with_dc else reversed(site.roles())
    site.configure('primitive fencing stonith:fence_sim params pcmk_host_list="n3"')
    site.world.partition([near, site.remote], [far])
    site.world.run(LONG_MS)
    assert (site.world.dcs(), shots(site.world), site.story) == ([], [], [])
    assert [status_of(site.world, name).quorum.votes for name in (near, site.remote, far)] == [1, 1, 1]
    assert isinstance(site.commit("primitive more Dummy", near), Refused)


def test_between_both_halves_of_a_split_pair_it_follows_the_winner() -> None:
    site = Site()
    site.world.boots_fenced = False
    site.world.partition(["n1"], ["n2"])
    site.world.run(LONG_MS)
    winner = site.world.dc()
    assert {target for _, target in shots(site.world)} <= set(site.full)
    assert (site.story, status_of(site.world, site.remote).dc) == ([], winner)


def test_a_dc_does_not_hand_over_to_a_remote_node_that_hears_what_it_has_lost() -> None:
    site = Site(3)
    world, (dc, lost) = site.world, site.roles()
    world.partition([lost], [name for name in site.full if name != lost])
    world.run(REST_MS)
    assert (shots(world), world.dc(), site.story) == ([(dc, lost)], dc, [])


def test_a_new_dc_waits_for_it_and_fences_it() -> None:
    site = Site()
    world = site.world
    world.host(site.remote).pause()
    for name in site.full:
        world.host(name).power_cut()
        world.boot(name)
    world.run(REST_MS)
    assert (site.story, f"waiting for {site.remote}" in site.notices()) == ([], True)
    world.until(lambda: bool(site.story))
    assert [target for _, target in shots(world)] == [site.remote]


def test_a_force_start_is_refused_on_it_and_gives_it_no_vote_elsewhere() -> None:
    site = Site(3)
    world = site.world
    switch_off_all_but(world, site.remote)
    world.run(REST_MS)
    refused = world.answer(site.remote, ForceStart())
    assert isinstance(refused, Refused)
    assert "is a remote node" in refused.text
    world.host("n1").is_wanted = True
    world.boot("n1")
    world.run(REST_MS)
    world.answer("n1", ForceStart())
    world.until(lambda: world.active_on(APP) == [site.remote])
    assert status_of(world, site.remote).quorum.voters == {"n1": 1}


@pytest.mark.parametrize(("policy", "is_running"), [("stop", False), ("ignore", True), ("freeze", True)])
def test_after_a_shutdown_of_all_full_nodes_it_stops_or_says_that_it_does_not(policy: str, *, is_running: bool) -> None:
    site = Site()
    site.configure(f"property no-quorum-policy={policy}")
    for name in site.full:
        leave(site.world, name)
    site.world.run(3 * REST_MS)
    assert bool(site.world.active_on(APP)) == is_running
    assert ("hears no full node" in site.notices(site.remote)) == is_running


@pytest.mark.release
@pytest.mark.parametrize("seed", [*tiered([1, 2, 3]), 40191])
def test_random_runs(seed: int) -> None:
    verdict = REMOTE.run(seed)
    assert not verdict.failure, verdict.trace


@pytest.mark.parametrize(
    ("guard", "found", "first"), [(Guard.REMOTE_NEVER_DC, "acts as DC", 4), (Guard.REMOTE_ACCOUNTED, "starts ", 3)]
)
def test_a_missing_guard_is_found(guard: Guard, found: str, first: int) -> None:
    assert any(found in REMOTE.run(seed, 4, guard=guard).failure for seed in range(first, 30))


@pytest.mark.parametrize("full", [1, 2, 3])
def test_full_nodes_that_leave_with_it_stay_until_it_has_left(full: int) -> None:
    site = Site(full)
    world = site.world
    world.host(site.remote).agents.slow_ms[APP, "stop"] = 5_000
    for name in reversed(world.names):
        world.daemon(name).take(Terminate())
        world.run(1_000)
    world.until(lambda: not world.running())
    for name in site.full:
        world.host(name).start_daemon()
    world.run(LONG_MS)
    assert (site.story[0], len(world.active_on(APP)), shots(world)) == (f"stop {site.remote}", 1, [])


@pytest.mark.parametrize("meta", ["", "meta is-managed=false"], ids=["failed stop", "unmanaged"])
def test_a_full_node_does_not_wait_for_a_remote_node_that_cannot_leave(meta: str) -> None:
    site = Site(3, stonith=False)
    world, (_, peer) = site.world, site.roles()
    site.configure(f"primitive {APP} Dummy {meta} op monitor interval=1s")
    world.host(site.remote).agents.broken.add((APP, "stop"))
    world.daemon(site.remote).take(Terminate())
    leave(world, peer)
    assert (site.remote in world.running(), world.active_on(APP)) == (True, [site.remote])


def test_a_fabric_device_cuts_it_off_and_gives_its_access_back() -> None:
    world = SimWorld(3, remotes=1)
    world.boot()
    configure(world, device_agent=min(FABRIC))
    finish(world)
    world.protected.update(world.host("n3").agents.active())  # The device ends no process.
    world.isolate("n3")
    world.until(lambda: "n3" in world.cut)
    finish(world)
    assert (world.cut, bool(world.host("n3").agents.active())) == (set(), True)


def test_readiness_knows_its_takeover_delay_beside_a_pair_without_fencing() -> None:
    site = Site(stonith=False)
    world, session = site.world, site.session(site.world.dc())
    foreseen = Cluster(session.applied_view(), session.status()).going_on_with(frozenset(site.full))
    waits_ms = sum(wait.ms for wait in foreseen.waits if wait.what != "starts")
    since_ms = world.timeline.now
    world.host(site.remote).power_cut()
    world.until(lambda: bool(world.active_on(APP)))
    assert waits_ms > 10 * world.deadtime_ms
    assert abs(world.timeline.now - since_ms - waits_ms) < world.deadtime_ms
