"""Stories of agents that mislead, and of moves by hand. All checkers watch them."""

from __future__ import annotations

from typing import Final

import pytest

from hashelld.model.ids import NodeId
from tests.sim.lasting.cluster import Cluster
from tests.sim.lasting.faults import Fault, Symptom
from tests.sim.lasting.play import checked, make_world
from tests.sim.lasting.services import Kind, Link, Part
from tests.sim.lasting.steps import WEB, rebooted, roles
from tests.sim.machines.agents import Process


pytestmark = pytest.mark.gate

IP: Final = Part("ip", link=Link.GROUP)


@pytest.mark.parametrize("hanging", [(), ("stop",)], ids=["fails", "times out"])
def test_a_server_that_its_stop_has_forgotten_ends_before_it_starts_again(hanging):
    with checked(make_world(1, 2), (WEB,)) as cluster:
        active, idle = roles(cluster)
        cluster.give(Fault(Symptom.FORGETS, "web", hanging), [active])
        cluster.ban("web", [active, idle])
        cluster.world.run(30_000)
        assert not rebooted(cluster)
        cluster.ban("web", [active])
    assert cluster.world.active_on("web") == [idle]


def test_a_server_that_its_stop_has_forgotten_is_remembered_by_the_next_daemon():
    with checked(make_world(1, 2), (WEB,)) as cluster:
        active, idle = roles(cluster)
        cluster.give(Fault(Symptom.FORGETS, "web", ("stop",)), [active])
        cluster.ban("web", [active])
        cluster.world.run(2_000)
        cluster.restart_daemon(active)
    assert cluster.world.active_on("web") == [idle]


@pytest.mark.parametrize("hanging", [(), ("start",)], ids=["fails", "times out"])
def test_a_server_that_outlives_its_start_ends_before_another_node_starts_one(hanging):
    with checked(make_world(1, 2), (WEB,)) as cluster:
        active, idle = roles(cluster)
        cluster.give(Fault(Symptom.OUTLIVES, "web", hanging, late_ms=3_000), [active])
        cluster.kill(active, "web")
    assert (cluster.world.active_on("web"), rebooted(cluster)) == ([idle], [])


@pytest.mark.parametrize("kind", [Kind.SINGLE, Kind.PROMOTABLE])
def test_a_server_that_lives_without_its_data_disk_is_replaced(kind):
    web = Part("web", kind)
    with checked(make_world(1, 2), (web,)) as cluster:
        active, idle = roles(cluster)
        cluster.give(Fault(Symptom.DATA_DISK, "web"), [active])
    assert cluster.serving(web) == [idle]


@pytest.mark.parametrize("kind", [Kind.SINGLE, Kind.PROMOTABLE])
def test_a_server_that_hangs_is_restarted_without_a_fencing(kind):
    web = Part("web", kind)
    with checked(make_world(1, 2), (web,)) as cluster:
        active, _ = roles(cluster)
        cluster.hang(active, "web")
    assert (len(cluster.serving(web)), rebooted(cluster)) == (1, [])


def test_a_primary_that_was_only_demoted_for_its_failure_is_recovered_if_it_dies_again_before_a_monitor_can_run():
    web = Part("web", Kind.PROMOTABLE, on_fail="demote")
    with checked(make_world(1, 2), (web,)) as cluster:
        active, idle = roles(cluster)

        def on_begun(node: NodeId, process: Process) -> None:
            if process.operation == "promote" and node == active:
                cluster.world.timeline.after(0, lambda: cluster.give(Fault(Symptom.NO_FORK, "web"), [node]))

        cluster.world.on_begun.append(on_begun)
        cluster.kill(active, "web")
        cluster.world.run(1_200)
        cluster.kill(active, "web")
    assert cluster.serving(web) == [idle]


def test_a_copy_that_was_moved_by_hand_is_recovered_although_its_old_node_refuses():
    with checked(make_world(1, 3), (WEB,)) as cluster:
        old, new, _ = roles(cluster)
        cluster.set_maintenance(is_on=True)
        cluster.world.run(1_000)
        cluster.move_by_hand((WEB,), old, new)
        cluster.give(Fault(Symptom.REFUSES, "web", code=5), [old])
        cluster.set_maintenance(is_on=False)
        cluster.world.run(20_000)
        assert (cluster.serving(WEB), rebooted(cluster)) == ([new], [])
        cluster.kill(new, "web")
    assert len(cluster.serving(WEB)) == 1


def move_and_lose_file(cluster: Cluster, sick: str, *, is_lost_on_both: bool = False) -> list[NodeId]:
    """The service is moved by hand, and its new node then loses a file. Returns the old, the new and the third node."""
    old, new, third = roles(cluster)
    cluster.set_maintenance(is_on=True)
    cluster.world.run(1_000)
    cluster.move_by_hand(cluster.service, old, new)
    cluster.give(Fault(Symptom.UNCALLABLE, sick), [old, new] if is_lost_on_both else [new])
    return [old, new, third]


@pytest.mark.parametrize("sick", ["web", "ip"])
def test_a_group_that_was_moved_by_hand_to_a_node_that_loses_a_file_starts_elsewhere_after_a_fencing(sick):
    with checked(make_world(1, 3), (WEB, IP)) as cluster:
        _, new, _ = move_and_lose_file(cluster, sick)
        cluster.set_maintenance(is_on=False)
    assert (len(cluster.serving(IP)), rebooted(cluster)) == (1, [new])


@pytest.mark.parametrize("service", [(WEB,), (WEB, IP)], ids=["alone", "group"])
def test_one_copy_runs_after_a_move_by_hand_if_both_nodes_lack_the_file_and_the_old_one_is_lost(service):
    with checked(make_world(5, 3), service) as cluster:
        old, new, third = move_and_lose_file(cluster, service[-1].name, is_lost_on_both=True)
        cluster.set_maintenance(is_on=False)
        cluster.world.run(5_000)
        assert cluster.world.dc() != old
        cluster.crashing = old
        cluster.world.host(old).power_cut()
        cluster.crashing = None
    assert (cluster.serving(service[-1]), rebooted(cluster)) == ([third], sorted([old, new]))


@pytest.mark.parametrize("is_in_maintenance", [False, True], ids=["10 s later", "in the maintenance"])
def test_one_copy_runs_after_a_move_by_hand_to_a_node_that_loses_the_file_and_a_cleanup(is_in_maintenance):
    with checked(make_world(1, 3), (WEB,)) as cluster:
        _, new, _ = move_and_lose_file(cluster, "web")
        cluster.set_maintenance(is_on=is_in_maintenance)
        cluster.world.run(10_000)
        cluster.clean_up("web")
        cluster.world.run(2_000)
        cluster.set_maintenance(is_on=False)
    assert (len(cluster.serving(WEB)), rebooted(cluster)) == (1, [new])


def test_one_copy_runs_after_a_move_by_hand_to_a_node_that_loses_the_file_if_the_probe_fails_on_the_old_one():
    with checked(make_world(1, 3), (WEB,)) as cluster:
        old, new, _ = move_and_lose_file(cluster, "web")
        cluster.give(Fault(Symptom.FAILS, "web", ("probe",)), [old])
        cluster.set_maintenance(is_on=False)
    assert (len(cluster.serving(WEB)), rebooted(cluster)) == (1, [new])
