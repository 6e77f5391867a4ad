"""Stories that once broke a promise. All checkers watch them."""

from __future__ import annotations

from typing import Final

import pytest

from tests.sim.lasting.cluster import Cluster
from tests.sim.lasting.faults import Fault, Symptom
from tests.sim.lasting.play import checked, make_world
from tests.sim.lasting.services import Kind, Link, Part, text_of
from tests.sim.lasting.steps import WEB, rebooted, roles
from tests.sim.machines.agents import Running


pytestmark = pytest.mark.gate

GROUP: Final = (WEB, Part("ip", link=Link.GROUP))
REFUSAL: Final = Fault(Symptom.REFUSES, "web", code=6)
NO_FORK: Final = Fault(Symptom.NO_FORK, "web")
FAILING: Final = Fault(Symptom.FAILS, "web", ("probe", "stop"))
HANGING: Final = Fault(Symptom.HANGS, "web", ("probe", "stop"))


def starts(cluster: Cluster) -> list[str]:
    return [node for _, node, name, _ in cluster.world.checkers.starts if name == "web"]


@pytest.mark.parametrize("fault", [REFUSAL, NO_FORK, FAILING, HANGING], ids=str)
def test_a_fault_that_outlasts_the_reboot_costs_one_fencing_and_one_start(fault):
    with checked(make_world(3, 3), GROUP) as cluster:  # With watchdogs, the node is back before the takeover.
        active, *_ = roles(cluster)
        cluster.give(fault, [active])
        cluster.kill(active, "web")
    assert (rebooted(cluster), len(starts(cluster))) == ([active], 2)


def test_a_copy_that_the_reboot_has_hidden_is_stopped_when_its_agent_answers():
    with checked(make_world(1, 2), (WEB,)) as cluster:
        active, _ = roles(cluster)
        cluster.give(FAILING, [active])
        cluster.kill(active, "web")
        cluster.world.run(20_000)
        cluster.world.host(active).agents.running["web"] = Running.YES
        FAILING.end(cluster.world.host(active))
    assert len(cluster.serving(WEB)) == 1


def test_the_reboot_proves_nothing_of_a_copy_that_was_started_by_hand_in_a_maintenance():
    with checked(make_world(1, 2), (WEB,)) as cluster:
        active, idle = roles(cluster)
        cluster.give(FAILING, [active])
        cluster.kill(active, "web")
        cluster.world.run(20_000)
        cluster.set_maintenance(is_on=True)
        cluster.kill(idle, "web")
        cluster.world.host(active).agents.running["web"] = Running.YES
        cluster.set_maintenance(is_on=False)
    assert (rebooted(cluster), cluster.serving(WEB)) == ([active, active], [idle])


@pytest.mark.parametrize("fault", [REFUSAL, NO_FORK, FAILING], ids=str)
def test_a_node_that_cannot_probe_neither_interrupts_a_healthy_copy_nor_prevents_its_failover(fault):
    with checked(make_world(1, 3), GROUP) as cluster:
        active, sick, spare = roles(cluster)
        cluster.give(fault, [sick])
        cluster.clean_up("web")
        cluster.world.run(15_000)
        assert (cluster.serving(WEB), starts(cluster), cluster.world.checkers.fencings) == ([active], [active], [])
        cluster.world.host(active).agents.broken.add(("web", "start"))
        cluster.kill(active, "web")
    assert cluster.serving(WEB) == [spare]


@pytest.mark.parametrize("operations", [("probe",), ("probe", "stop")], ids=" ".join)
def test_a_copy_behind_a_failed_probe_ends_before_the_service_moves(operations):
    with checked(make_world(1, 3), (WEB,)) as cluster:
        active, sick, spare = roles(cluster)
        cluster.world.host(sick).agents.running["web"] = Running.YES
        cluster.give(Fault(Symptom.FAILS, "web", operations), [sick])
        cluster.clean_up("web")
        cluster.world.run(2_000)
        assert (sick in cluster.serving(WEB)) == ("stop" in operations)
        cluster.ban("web", [active, sick])
    assert cluster.serving(WEB) == [spare]


@pytest.mark.parametrize("is_everywhere", [False, True])
def test_code_6_of_a_start_bans_only_its_node_and_fences_nobody(is_everywhere):
    with checked(make_world(1, 2), (WEB,)) as cluster:
        first, second = roles(cluster)
        cluster.ban("web", [first, second])
        cluster.world.run(1_000)
        cluster.give(REFUSAL, [first, second] if is_everywhere else [first])
        cluster.ban("web", [])
    assert (starts(cluster), rebooted(cluster)) == ([first, first, second], [])


def test_a_node_that_cannot_fork_for_a_probe_is_fenced_only_when_a_restart_waits_for_it():
    with checked(make_world(1, 2), (WEB,)) as cluster:
        active, sick = roles(cluster)
        cluster.give(NO_FORK, [sick])
        cluster.clean_up("web")
        cluster.ban("web", [active, sick])
        cluster.world.run(15_000)
        assert not cluster.world.checkers.fencings
        cluster.ban("web", [])
    assert (cluster.serving(WEB), rebooted(cluster)) == ([active], [sick])


def test_a_move_that_has_stopped_half_of_a_group_is_finished():
    with checked(make_world(1, 2), GROUP) as cluster:
        active, idle = roles(cluster)
        cluster.give(REFUSAL, [active])
        cluster.stand_by(active)
    assert cluster.world.active_on("ip") == [idle]


def test_a_restarted_daemon_still_knows_that_the_process_has_ended():
    with checked(make_world(1, 2), (WEB,)) as cluster:
        active, idle = roles(cluster)
        cluster.give(REFUSAL, [active])
        cluster.kill(active, "web")
        cluster.world.run(500)
        cluster.restart_daemon(active)
    assert cluster.serving(WEB) == [idle]


@pytest.mark.parametrize("kind", [Kind.SINGLE, Kind.PROMOTABLE])
def test_a_death_during_the_first_refused_operation_of_a_move_is_seen(kind):
    web = Part("web", kind)
    with checked(make_world(1, 2), (web,)) as cluster:
        [active] = cluster.serving(web)
        cluster.give(REFUSAL, [active])

        def kill_soon(node, process):
            if process.instance == "web" and process.operation in ("stop", "demote"):
                cluster.world.timeline.after(1, lambda: cluster.kill(node, "web"))

        cluster.world.on_begun.append(kill_soon)
        cluster.ban("web", [active])
    assert rebooted(cluster) == [active]


def test_a_move_that_has_stopped_half_of_a_group_is_finished_after_a_restart_of_the_daemon():
    with checked(make_world(1, 2), GROUP) as cluster:
        active, idle = roles(cluster)
        cluster.give(REFUSAL, [active])
        cluster.stand_by(active)
        cluster.world.run(2_000)
        cluster.restart_daemon(active)
    assert cluster.world.active_on("ip") == [idle]


def test_a_node_that_cannot_fork_for_a_probe_prevents_no_failover_after_a_crash():
    with checked(make_world(1, 3), (WEB,)) as cluster:
        active, sick, _ = roles(cluster)
        cluster.give(NO_FORK, [sick])
        cluster.clean_up("web")
        cluster.world.run(5_000)
        cluster.crash(active)
    assert len(cluster.serving(WEB)) == 1


def test_a_node_that_is_known_not_to_fork_is_no_gain_for_any_resource():
    with checked(make_world(1, 2), (WEB,)) as cluster:
        active, idle = roles(cluster)
        cluster.ban("mail", [active])
        cluster.world.run(2_000)
        cluster.give(NO_FORK, [active, idle])
        cluster.world.run(7_000)
        cluster.kill(active, "web")
    assert not rebooted(cluster)


@pytest.mark.parametrize("link", list(Link))
def test_a_last_part_that_no_node_can_probe_or_stop_fences_nobody_and_lets_the_first_fail_over(link):
    with checked(make_world(1, 3), (WEB, Part("ip", link=link))) as cluster:
        active, *_ = roles(cluster)
        cluster.set_maintenance(is_on=True)
        cluster.world.run(1_000)
        cluster.give(Fault(Symptom.FAILS, "ip", ("probe", "stop")), cluster.world.names)
        cluster.set_maintenance(is_on=False)
        cluster.world.run(15_000)
        assert not rebooted(cluster)
        cluster.crash(active)
    assert (rebooted(cluster), len(cluster.serving(WEB))) == ([active], 1)


@pytest.mark.parametrize("is_node_lost", [False, True])
@pytest.mark.parametrize("seed", [1, 2, 3])
def test_a_node_that_has_lost_a_file_in_a_maintenance_prevents_no_failover(seed, is_node_lost):
    with checked(make_world(seed, 3), (WEB,)) as cluster:
        active, sick, spare = roles(cluster)
        cluster.set_maintenance(is_on=True)
        cluster.world.run(1_000)
        cluster.give(Fault(Symptom.UNCALLABLE, "web"), [active, sick])
        cluster.set_maintenance(is_on=False)
        cluster.world.run(10_000)
        assert not rebooted(cluster)
        if is_node_lost:
            cluster.crash(active)
        else:
            cluster.kill(active, "web")
    assert cluster.serving(WEB) == [spare]


@pytest.mark.parametrize("may_start", [True, False])
def test_two_nodes_that_have_lost_a_file_are_fenced_only_if_a_third_can_then_start_what_is_down(may_start):
    with checked(make_world(1, 5), (WEB,)) as cluster:
        active, first, second, *spares = roles(cluster)
        cluster.set_maintenance(is_on=True)
        cluster.world.run(1_000)
        cluster.give(Fault(Symptom.UNCALLABLE, "web"), [active, first, second])
        cluster.set_maintenance(is_on=False)
        cluster.world.run(10_000)
        assert not rebooted(cluster)
        if not may_start:
            cluster.ban("web", spares)
        cluster.crash(active)
    fenced = {*rebooted(cluster)} - {active}
    assert (fenced, len(cluster.serving(WEB))) == (({first, second}, 1) if may_start else (set(), 0))


@pytest.mark.release
@pytest.mark.parametrize("then", ["nothing", "cleanup", "daemon", "dc", "death"])
@pytest.mark.parametrize("where", ["old", "new", "all"])
@pytest.mark.parametrize("fault", [REFUSAL, NO_FORK, FAILING, HANGING, Fault(Symptom.UNCALLABLE, "web")], ids=str)
def test_a_fault_after_a_switchover_by_hand_gives_no_second_primary(fault, where, then):
    web = Part("web", Kind.PROMOTABLE)
    with checked(make_world(1, 3), (web,)) as cluster:
        world = cluster.world
        [old] = cluster.serving(web)
        new = next(node for node in world.names if node != old)
        cluster.set_maintenance(is_on=True)
        world.run(1_000)
        world.host(old).agents.running["web"], world.host(new).agents.running["web"] = Running.YES, Running.PROMOTED
        cluster.give(fault, {"old": [old], "new": [new], "all": world.names}[where])
        cluster.touched_ms["web"] = cluster.now
        if where != "all":
            world.checkers.excused.update(cluster.faults)  # Only a fencing settles the role of its instance.
        cluster.set_maintenance(is_on=False)
        world.run(2_000)
        if then == "cleanup":
            cluster.clean_up("web")
        elif then == "death":
            cluster.kill(new, "web")
        elif then != "nothing":
            cluster.restart_daemon(new if then == "daemon" else world.dc())
        if where == "old":  # It may be a second primary, so its fencing needs no other gain.
            world.run(30_000)
            cluster.disturbed_ms = cluster.now
    assert set(rebooted(cluster)) <= set(cluster.faults)
    assert len(cluster.serving(web)) == 1 or where == "all"


@pytest.mark.parametrize("nodes", [2, 4])
def test_a_start_after_a_fencing_is_no_proof_that_the_node_can_take_over(nodes):
    with checked(make_world(1, nodes), (Part("web", Kind.PROMOTABLE),)) as cluster:
        cluster.give(Fault(Symptom.FAILS, "web", ("monitor", "demote", "stop")), cluster.world.names)
    assert len(rebooted(cluster)) == len(set(rebooted(cluster)))


def test_a_node_that_has_lost_a_file_prevents_no_restart_of_what_a_cleanup_finds_dead():
    web = Part("web", has_process=False)
    with checked(make_world(1, 3), (web,)) as cluster:
        active, sick, _ = roles(cluster)
        cluster.give(Fault(Symptom.UNCALLABLE, "web"), [sick])
        cluster.kill(active, "web")
        cluster.clean_up("web")
    assert len(cluster.serving(web)) == 1


def test_the_only_usable_node_is_fenced_for_what_has_died_below_a_failed_stop_when_another_is_allowed():
    with checked(make_world(1, 2), GROUP) as cluster:
        active, idle = roles(cluster)
        cluster.ban("web", [idle])
        cluster.give(Fault(Symptom.FAILS, "ip", ("stop",)), [active])
        cluster.kill(active, "web")
        cluster.world.run(90_000)
        assert not rebooted(cluster)
        cluster.ban("web", [])
    assert (cluster.serving(WEB), rebooted(cluster)) == ([idle], [active])


@pytest.mark.parametrize("link", list(Link))
def test_what_waits_to_move_with_a_held_resource_is_monitored_after_a_maintenance(link):
    with checked(make_world(1, 2), (WEB, Part("ip", link=link))) as cluster:
        [active], [beside] = cluster.serving(WEB), cluster.world.active_on("ip")
        cluster.set_maintenance(is_on=True)
        cluster.give(REFUSAL, [active])
        cluster.ban("ip", [beside])
        cluster.set_maintenance(is_on=False)
        cluster.world.run(5_000)
        cluster.kill(beside, "ip")
    assert len(cluster.world.active_on("ip")) == 1


def test_nothing_starts_on_top_of_a_failed_start_whose_agent_refuses_the_probe_after_a_cleanup():
    with checked(make_world(1, 3), GROUP) as cluster:
        active, sick, spare = roles(cluster)
        agents = cluster.world.host(sick).agents
        agents.broken.add(("web", "start"))
        cluster.configure(text_of((WEB,), []).partition(" op monitor")[0] + " op start on-fail=block")
        cluster.ban("web", [active, spare])
        cluster.world.run(3_000)
        cluster.give(Fault(Symptom.REFUSES, "web", code=5), [sick])
        cluster.clean_up("web")
        cluster.world.run(10_000)
        assert not agents.is_running("ip")
        cluster.configure(text_of(GROUP, []))
        cluster.ban("web", [])
    assert len(cluster.serving(GROUP[1])) == 1


def test_a_stop_in_place_of_a_probe_that_a_maintenance_interrupts_makes_no_copy():
    with checked(make_world(1, 2), (WEB,)) as cluster:
        active, sick = roles(cluster)
        cluster.ban("web", [active, sick])
        cluster.give(NO_FORK, [sick])
        cluster.clean_up("web")
        cluster.world.run(5_000)
        cluster.ban("web", [])
        cluster.world.run(300)
        cluster.set_maintenance(is_on=True)
        cluster.world.run(3_000)
        cluster.set_maintenance(is_on=False)
    assert cluster.serving(WEB) == [active]


@pytest.mark.parametrize("fault", [FAILING, HANGING], ids=str)
def test_the_loss_of_a_node_whose_probe_has_failed_restarts_no_healthy_copy(fault):
    with checked(make_world(1, 3), GROUP) as cluster:
        active, sick, _ = roles(cluster)
        cluster.give(fault, [sick])
        cluster.clean_up("web")
        cluster.world.run(15_000)
        cluster.crash(sick)
    assert (cluster.serving(WEB), starts(cluster)) == ([active], [active])


def test_what_needs_a_refusing_service_runs_on_when_an_idle_node_is_lost_after_a_maintenance():
    app = Part("app", link=Link.BOTH)
    with checked(make_world(1, 3), (WEB, app)) as cluster:
        active, idle, _ = roles(cluster)
        cluster.give(REFUSAL, cluster.world.names)
        cluster.world.run(6_000)
        cluster.set_maintenance(is_on=True)
        cluster.world.run(1_000)
        cluster.set_maintenance(is_on=False)
        cluster.world.run(2_000)
        cluster.crash(idle)
    assert (cluster.serving(app), starts(cluster)) == ([active], [active])
