"""A unit's stop times out after a recovery has waited 100 s for it. A planned one takes as long as it needs."""

from __future__ import annotations

import pytest

from hashelld.core.events import Terminate
from hashelld.model.history import OpStatus
from tests.sim.plans.steps import put, rest
from tests.sim.scenarios.steps import other, say, settled
from tests.sim.world import SimWorld


pytestmark = pytest.mark.release

UNIT = "app.service"
GROUP = "group g base app"
MOVE = "location away app -inf: {home}"


class Scene:
    """`app` runs on `home`, and needs 150 s to stop. A failed stop only blocks it, so that its result stays."""

    def __init__(self, text: str, *, stop: str = "", meta: str = "", is_on_dc: bool = False) -> None:
        self.world: SimWorld = settled(3)
        self.dc = self.world.dc()
        self.home = self.dc if is_on_dc else other(self.world, self.dc)
        self.third = other(self.world, self.dc, self.home)
        for name in self.world.running():
            self.world.host(name).agents.systemd.stop_ms[UNIT] = 150_000
        self.put(
            f"primitive base ocf:heartbeat:Dummy op monitor interval=2s {meta}\n"
            f"primitive app systemd:app op stop on-fail=block {stop}\n"
            f"location l1 app 100: {self.home}\nlocation l2 base 100: {self.home}\n{text}"
        )
        rest(self.world)
        assert self.world.host(self.home).agents.systemd.active == {UNIT}

    def put(self, text: str) -> None:
        put(self.world, text.format(home=self.home, dc=self.dc, third=self.third))

    def begin_move(self) -> None:
        self.put(MOVE)
        self.world.run(20_000)

    def fail(self) -> None:
        (node,) = self.world.active_on("base")
        self.world.host(node).agents.let_die("base")

    def stop(self) -> OpStatus:
        results = self.world.daemon(self.home).node.machines.lrm.status().operations
        return next(
            (one.status for one in results if (one.resource, one.operation) == ("app", "stop")), OpStatus.PENDING
        )

    def assert_limited(self) -> None:
        failures = self.world.timeline.watch("note agent.failed")
        self.world.run(99_000)
        assert "timed out" not in str(failures)
        self.world.until(lambda: "timed out after 100s" in str(failures), 20_000, "the timeout")

    def assert_unlimited(self) -> None:
        self.world.until(lambda: self.stop() is not OpStatus.PENDING, 170_000, "the end of the stop")
        assert self.stop() is OpStatus.COMPLETE


@pytest.mark.parametrize("is_on_dc", [pytest.param(False, marks=pytest.mark.gate), True])
def test_a_healthy_unit_is_limited_if_what_it_needs_has_failed(*, is_on_dc: bool) -> None:
    scene = Scene(GROUP, is_on_dc=is_on_dc)
    scene.fail()
    scene.assert_limited()


@pytest.mark.parametrize("text", ["group g app base", "colocation c inf: app base"])
def test_a_unit_is_limited_if_it_moves_with_what_has_failed(text: str) -> None:
    scene = Scene(text, meta="meta migration-threshold=1")
    scene.fail()
    scene.assert_limited()


@pytest.mark.parametrize("lost", ["dc", "third"])
@pytest.mark.parametrize("text", ["order o base app", "colocation c -inf: app base"])
def test_a_unit_is_limited_if_it_stops_for_a_resource_of_a_lost_node(text: str, lost: str) -> None:
    scene = Scene(f"{text}\nlocation l3 base 1000: {{{lost}}}\nlocation l4 base 200: {{home}}")
    scene.world.host(getattr(scene, lost)).power_cut()
    scene.assert_limited()


def test_a_unit_is_limited_if_its_node_has_lost_its_connectivity() -> None:
    scene = Scene("location p app rule -inf: defined pingd and pingd lte 0")
    for node, value in ((scene.dc, 1), (scene.third, 1), (scene.home, 0)):
        say(scene.world, f"node status-attr {node} set pingd {value}")
    scene.assert_limited()


def test_a_unit_is_limited_if_its_ticket_is_lost() -> None:
    scene = Scene(GROUP)
    scene.put("rsc_ticket t site: base loss-policy=stop")
    scene.assert_limited()


@pytest.mark.gate
def test_a_planned_stop_is_limited_from_a_failure_on_also_under_the_next_dc() -> None:
    scene = Scene(GROUP)
    scene.begin_move()
    scene.world.host(scene.dc).power_cut()
    scene.world.run(15_000)
    scene.fail()
    scene.assert_limited()


@pytest.mark.parametrize("is_under_way", [False, True])
def test_a_stop_without_quorum_is_limited(*, is_under_way: bool) -> None:
    scene = Scene("")
    if is_under_way:
        scene.begin_move()
    scene.world.host(scene.dc).power_cut()
    scene.world.host(scene.third).power_cut()
    scene.assert_limited()


def test_a_planned_stop_outlasts_a_short_loss_of_the_quorum() -> None:
    scene = Scene(GROUP)
    scene.begin_move()
    for name in (scene.dc, scene.third):
        scene.world.host(name).power_cut()
    scene.world.run(10_000)
    scene.world.boot(scene.dc, scene.third)
    scene.assert_unlimited()


@pytest.mark.gate
def test_a_planned_stop_outlasts_unrelated_failures() -> None:
    scene = Scene("location l3 base 1000: {third}")
    scene.begin_move()
    scene.fail()
    scene.world.run(5_000)
    scene.world.host(scene.dc).power_cut()
    scene.assert_unlimited()


def test_an_old_fail_count_does_not_limit_a_planned_stop() -> None:
    scene = Scene(GROUP)
    systemd = scene.world.host(scene.home).agents.systemd
    systemd.stop_ms[UNIT] = 100
    scene.fail()
    scene.world.run(5_000)
    systemd.stop_ms[UNIT] = 150_000
    scene.begin_move()
    scene.assert_unlimited()


def test_a_written_timeout_stays_in_a_recovery() -> None:
    scene = Scene(GROUP, stop="timeout=200s")
    scene.fail()
    scene.assert_unlimited()


def test_the_stop_of_the_whole_cluster_is_planned() -> None:
    world = Scene("").world
    failures = world.timeline.watch("note agent.failed")
    for name in world.running():
        world.daemon(name).take(Terminate())
    world.until(lambda: not world.running(), 170_000, "the end of all daemons")
    assert not failures


def test_a_planned_stop_that_takes_long_is_not_called_overdue() -> None:
    scene = Scene(GROUP)
    scene.begin_move()
    scene.world.run(125_000)
    told = " ".join(one.text for one in say(scene.world, "status").findings)
    assert "for as long as systemd allows" in told
    assert "node fence" not in told
