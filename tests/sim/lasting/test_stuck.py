"""Stories of services that wait behind a failed stop. All checkers watch them."""

from __future__ import annotations

from typing import Final

import pytest

from tests.sim.lasting.cluster import Cluster
from tests.sim.lasting.faults import Fault, Symptom
from tests.sim.lasting.play import HEALED_MS, checked, make_world
from tests.sim.lasting.services import Binding, Kind, Link, Part
from tests.sim.lasting.steps import WEB, rebooted, roles


pytestmark = pytest.mark.gate

FAILING_STOP: Final = Fault(Symptom.FAILS, "web", ("stop",))
IP: Final = Part("ip", has_process=False)
BOUND: Final = (IP, Part("web", Kind.CLONE, Binding.BOUND))


@pytest.mark.parametrize("seed", [1, 3], ids=["on one node", "on two nodes"])
def test_what_has_died_before_a_part_that_no_node_can_stop_costs_only_its_own_node(seed):
    with checked(make_world(seed, 2), (WEB, Part("ip", link=Link.ORDER))) as cluster:
        active, idle = roles(cluster)
        cluster.set_maintenance(is_on=True)
        cluster.world.run(1_000)
        cluster.give(Fault(Symptom.HANGS, "ip", ("probe", "stop")), cluster.world.names)
        cluster.set_maintenance(is_on=False)
        cluster.kill(active, "web")
    assert (cluster.serving(WEB), rebooted(cluster)) == ([idle], [active])


@pytest.mark.parametrize(
    "fault",
    [
        FAILING_STOP,
        Fault(Symptom.HANGS, "web", ("stop",)),
        Fault(Symptom.DATA_DISK, "web"),
        Fault(Symptom.NO_FORK, "web"),
    ],
    ids=str,
)
def test_an_address_leaves_a_dead_instance_that_cannot_stop(fault):
    with checked(make_world(1, 3), BOUND) as cluster:
        [active] = cluster.serving(IP)
        cluster.give(fault, [active])
        cluster.kill(active, "web")
    assert (len(cluster.serving(IP)), rebooted(cluster)) == (1, [active])


def test_a_held_address_is_not_left_without_an_instance_by_a_standby():
    with checked(make_world(1, 3), BOUND) as cluster:
        [active] = cluster.serving(IP)
        cluster.give(Fault(Symptom.UNCALLABLE, "ip"), [active])
        cluster.world.run(8_000)
        cluster.stand_by(active)
    assert len(cluster.serving(IP)) == 1


def test_an_address_leaves_a_node_without_an_instance_although_the_one_on_another_node_is_held():
    with checked(make_world(1, 3), BOUND) as cluster:
        active, sick, _ = roles(cluster)
        cluster.give(Fault(Symptom.REFUSES, "web", code=6), [sick])
        cluster.world.run(8_000)
        cluster.ban("web", [active])
    assert len(cluster.serving(IP)) == 1


def test_a_held_resource_outlasts_a_restart_of_what_it_must_run_with_but_follows_its_move():
    with checked(make_world(1, 2), (WEB, Part("ip", link=Link.COLOCATION))) as cluster:
        active, idle = roles(cluster)
        cluster.give(Fault(Symptom.REFUSES, "ip", code=5), [active])
        cluster.world.run(8_000)
        cluster.kill(active, "web")
        cluster.world.run(20_000)
        assert (cluster.serving(IP), rebooted(cluster)) == ([active], [])
        cluster.stand_by(active)
    assert cluster.serving(IP) == [idle]


@pytest.mark.parametrize("end", [Cluster.kill, Cluster.hang])
def test_a_group_returns_to_a_node_that_was_fenced_for_another_member(end):
    with checked(make_world(1, 2), (Part("fs"), Part("web", link=Link.GROUP))) as cluster:
        first, second = roles(cluster)
        cluster.give(Fault(Symptom.FAILS, "fs", ("stop",), ends_with_reboot=True), [first])
        cluster.kill(first, "fs")
        cluster.world.run(10_000 + HEALED_MS)
        cluster.cured.clear()
        cluster.give(FAILING_STOP, [second])
        end(cluster, second, "web")
    assert (cluster.serving(WEB), sorted(rebooted(cluster))) == ([first], sorted([first, second]))


@pytest.mark.parametrize("end", [Cluster.kill, Cluster.hang])
def test_a_group_moves_to_a_node_where_the_probe_of_another_member_has_once_timed_out(end):
    with checked(make_world(1, 2), (Part("fs"), Part("web", link=Link.GROUP))) as cluster:
        active, idle = roles(cluster)
        cluster.give(Fault(Symptom.HANGS, "fs", ("probe",)), [idle])
        cluster.clean_up("fs")
        cluster.world.run(30_000)
        cluster.repair(idle)
        cluster.world.run(HEALED_MS)
        cluster.give(FAILING_STOP, [active])
        end(cluster, active, "web")
    assert (cluster.serving(WEB), rebooted(cluster)) == ([idle], [active])


def test_a_fencing_is_called_off_when_the_stop_succeeds_before_the_device_is_called():
    with checked(make_world(1, 2), (WEB,)) as cluster:
        active, idle = roles(cluster)
        cluster.configure('primitive fencing stonith:fence_sim params pcmk_host_list="n1 n2" pcmk_delay_base=15s')
        cluster.give(FAILING_STOP, [active])
        cluster.ban("web", [active])
        cluster.world.run(1_000)
        cluster.repair(active)
    assert (cluster.serving(WEB), rebooted(cluster)) == ([idle], [])
