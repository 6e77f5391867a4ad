"""Stories of agents that mislead, and of moves by hand. All checkers watch them."""

from __future__ import annotations

import pytest

from tests.sim.lasting.faults import Fault, Symptom
from tests.sim.lasting.play import checked, make_world
from tests.sim.lasting.services import Kind, Link, Part
from tests.sim.lasting.steps import WEB, rebooted, roles


pytestmark = pytest.mark.gate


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


@pytest.mark.parametrize("sick", ["web", "ip"])
def test_a_group_that_was_moved_by_hand_to_a_node_that_loses_a_file_stays_until_it_dies(sick):
    ip = Part("ip", link=Link.GROUP)
    with checked(make_world(1, 3), (WEB, ip)) as cluster:
        old, new, _ = roles(cluster)
        cluster.set_maintenance(is_on=True)
        cluster.world.run(1_000)
        cluster.move_by_hand((WEB, ip), old, new)
        cluster.give(Fault(Symptom.UNCALLABLE, sick), [new])
        cluster.set_maintenance(is_on=False)
        cluster.world.run(20_000)
        assert (cluster.serving(ip), rebooted(cluster)) == ([new], [])
        cluster.kill(new, "ip" if sick == "web" else "web")
    assert len(cluster.serving(ip)) == 1


def test_a_copy_whose_agent_cannot_be_called_ends_no_doubt_about_the_node_to_which_it_was_moved():
    ip = Part("ip", link=Link.GROUP)
    with checked(make_world(1, 3), (WEB, ip)) as cluster:
        old, new, _ = roles(cluster)
        cluster.set_maintenance(is_on=True)
        cluster.world.run(1_000)
        cluster.move_by_hand((WEB, ip), old, new)
        cluster.give(Fault(Symptom.UNCALLABLE, "ip"), [old, new])
        cluster.set_maintenance(is_on=False)
        cluster.world.run(5_000)
        cluster.world.host(old).power_cut()
        cluster.world.run(30_000)
        assert len(cluster.world.active_on("ip")) == 1
