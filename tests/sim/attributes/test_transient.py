"""Transient attributes: who sees a write and when, private ones, nodes that are away, and how long values last."""

from __future__ import annotations

import pytest

from hashelld.wire.client import AgentAsk, AgentTold, Done
from tests.searches import tiered
from tests.sim.configuration import properties
from tests.sim.faults.guards import Guard, without
from tests.sim.faults.settings import Faults
from tests.sim.runs import run_seed
from tests.sim.scenarios.promotable.role_steps import SETTLE_MS, add_database, promote, promoted_on, say
from tests.sim.scenarios.steps import confirm_off, finish, leave, other, pair, settled, status_of
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate

PRIVATE = "attrd_updater --private --lifetime reboot --name"
NOT_FOUND = 105


def write(world: SimWorld, node: str, line: str) -> None:
    assert isinstance(say(world, node, line), Done)


def read(world: SimWorld, node: str, line: str) -> str | int:
    """What the command prints, or its exit code if it fails."""
    told = say(world, node, line)
    assert isinstance(told, AgentTold), told
    return told.code or told.out.rstrip("\n")


def shown(world: SimWorld, node: str) -> dict[str, str]:
    """The attributes of a node in the status of the DC."""
    return next(view.status.attributes for view in status_of(world, world.dc()).nodes if view.node == node)


def plans(world: SimWorld) -> int:
    dc = world.daemon(world.dc()).node.role.dc
    assert dc is not None
    return dc.controller.transition_number


def is_online(world: SimWorld, node: str) -> bool:
    dcs = world.dcs()
    return len(dcs) == 1 and any(view.online and view.node == node for view in status_of(world, dcs[0]).nodes)


def come_back(world: SimWorld, node: str) -> None:
    world.host(node).boot()
    world.host(node).start_daemon()
    world.run(3_000)
    world.until(lambda: is_online(world, node), SETTLE_MS, f"{node} is online")


def test_a_private_attribute_is_read_everywhere_and_reaches_no_plan_and_no_status() -> None:
    world = settled(3)
    before = plans(world)
    for node in world.names:
        write(world, node, f"{PRIVATE} position --update at-{node}")
    for node in world.names:
        assert read(world, node, f"{PRIVATE} position --query --node n2") == 'name="position" host="n2" value="at-n2"'
        assert read(world, node, "crm_attribute -l reboot -N n2 -n position -G") == NOT_FOUND
    everywhere = read(world, "n3", "attrd_updater -n position -Q --all")
    assert everywhere == "\n".join(f'name="position" host="{node}" value="at-{node}"' for node in world.names)
    write(world, "n1", "attrd_updater -n position -U still-private")
    world.run(3_000)
    assert [shown(world, node) for node in world.names] == [{}, {}, {}]
    assert plans(world) == before


def test_a_value_that_is_set_again_makes_no_plan() -> None:
    world = settled(3)
    lines = ("attrd_updater -N n2 -n x -U 1", "crm_attribute -l forever -N n2 -n y -v 1", "crm_attribute -n z -v 1")
    for line in lines:
        say(world, "n1", line)
    world.run(3_000)
    before = plans(world)
    for node in world.names:
        for line in (*lines, "attrd_updater -n never-set -D"):
            say(world, node, line)
    world.run(3_000)
    assert plans(world) == before


def test_an_attribute_without_a_value_is_answered_as_pacemaker_does() -> None:
    world = settled(3)
    assert read(world, "n1", f"{PRIVATE} x --query") == NOT_FOUND
    write(world, "n3", f"{PRIVATE} x --update 1")
    assert read(world, "n1", f"{PRIVATE} x --query --node n2") == 'name="x" host="n2" value=""'
    write(world, "n3", f"{PRIVATE} x --delete")
    assert read(world, "n3", f"{PRIVATE} x --query") == 'name="x" host="n3" value=""'
    assert read(world, "n1", "crm_attribute -l reboot -N n2 -n y -G -d none") == "scope=status  name=y value=none"
    assert read(world, "n1", "crm_attribute -l reboot -N elsewhere -n y -v 1") == NOT_FOUND


def test_a_value_can_add_to_the_one_before() -> None:
    world = settled(3)
    for node, value in (("n1", "value++"), ("n2", "value++"), ("n3", "value+=5")):
        write(world, node, f"attrd_updater -N n2 -n count -U {value}")
    assert read(world, "n1", "crm_attribute -l reboot -N n2 -n count -q") == "7"


def test_only_attrd_updater_sees_a_value_whose_delay_is_not_over() -> None:
    world = settled(3)
    write(world, "n2", "attrd_updater -n pingd -U 1")
    write(world, "n2", "attrd_updater -n pingd -B 0 -d 5s")
    assert read(world, "n1", "attrd_updater -n pingd -N N2") == 'name="pingd" host="n2" value="0"'
    assert read(world, "n1", "crm_attribute -l reboot -n pingd -N N2 -q") == "1"
    world.host("n2").crash_daemon(restart_after_ms=200)
    world.run(8_000)
    assert read(world, "n1", "crm_attribute -l reboot -n pingd -N n2 -q") == "0"


@pytest.mark.parametrize("seed", tiered([1, 2]))
def test_a_write_that_has_returned_is_seen_on_every_node_even_if_messages_are_lost(seed: int) -> None:
    world = settled(3, seed=seed, faults=Faults(message_loss=0.05))
    pick = world.timeline.random.choice
    for value in range(30):
        writer, owner, reader = (pick(world.names) for _ in range(3))
        asked = world.ask(writer, AgentAsk(("crm_attribute", "-l", "reboot", "-N", owner, "-n", "x", "-v", str(value))))
        while asked.answer is None:
            world.run(1)
        assert read(world, reader, f"crm_attribute -l reboot -N {owner} -n x -q") == str(value)


@pytest.mark.parametrize("how", ["leaves", "loses power"])
def test_a_write_for_a_node_that_is_off_is_taken_and_void_when_it_returns(how: str) -> None:
    world = settled(3)
    dc, gone = pair(world)
    third = other(world, dc, gone)
    write(world, gone, "attrd_updater -n before -U 1")
    write(world, gone, f"{PRIVATE} position --update 1")
    if how == "leaves":
        leave(world, gone)
    else:
        world.host(gone).power_cut()
    write(world, third, f"crm_attribute -l reboot -N {gone} -n master-db -v 100")
    assert read(world, dc, f"crm_attribute -l reboot -N {gone} -n master-db -q") == "100"
    come_back(world, gone)
    assert shown(world, gone) == {}
    assert read(world, dc, f"crm_attribute -l reboot -N {gone} -n master-db -q") == NOT_FOUND
    assert read(world, dc, f"{PRIVATE} position --query --node {gone}") == NOT_FOUND
    finish(world)


@pytest.mark.parametrize("is_dc", [False, True])
def test_a_restarted_daemon_keeps_its_attributes_and_its_promoted_instance(is_dc: bool) -> None:
    world = settled(3)
    node = pair(world)[not is_dc]
    add_database(world)
    promote(world, node, 10)
    write(world, other(world, node), "crm_attribute -p -v 5")
    write(world, node, f"{PRIVATE} position --update 7")
    done: list[str] = []
    world.on_ended.append(lambda _node, process, _rc: done.append(process.operation))
    for _ in range(2):
        world.host(node).crash_daemon()
        world.run(200)
        come_back(world, node)
    assert (set(done), shown(world, node)) == ({"metadata", "monitor"}, {"master-db": "10"})
    assert read(world, node, f"{PRIVATE} position --query") == f'name="position" host="{node}" value="7"'


@pytest.mark.parametrize("stonith", [True, False])
def test_attributes_outlive_a_long_restart_in_maintenance(stonith: bool) -> None:
    world = settled(3, stonith=stonith)
    _, node = pair(world)
    add_database(world)
    promote(world, node, 10)
    enabled = str(stonith).lower()
    world.committed(world.dc(), properties(stonith_enabled=enabled, maintenance_mode="true"))
    leave(world, node)
    world.run(25_000)
    come_back(world, node)
    assert shown(world, node) == {"master-db": "10"}


def test_a_node_that_was_confirmed_off_returns_without_attributes_although_it_did_not_reboot() -> None:
    world = settled(3, stonith=False)
    dc, node = pair(world)
    write(world, node, "crm_attribute -p -v 10")
    world.host(node).crash_daemon()
    world.host(node).agents.running.clear()
    world.run(5_000)
    confirm_off(world, dc, node)
    world.run(2_000)
    come_back(world, node)
    assert shown(world, node) == {}


def lower_a_score_while_its_daemon_is_away(seed: int) -> None:
    """The primary tells that the standby has old data, and dies before the standby's daemon is back."""
    world = settled(5, seed=seed, timers={"restart_grace_ms": 20_000})
    primary, standby = pair(world)[:: 1 if seed % 2 else -1]
    add_database(world)
    promote(world, primary, 1000)
    write(world, standby, "crm_attribute -p -v 100")
    world.host(standby).crash_daemon()
    write(world, primary, f"crm_attribute -p -N {standby} -v -INFINITY")
    world.host(primary).is_wanted = False
    world.host(primary).power_cut()
    world.host(standby).start_daemon()
    for _ in range(300):
        world.run(50)
        assert promoted_on(world) == [], "old data is promoted"
    assert shown(world, standby) == {"master-db": "-INFINITY"}


@pytest.mark.parametrize("seed", tiered([1, 2]))
def test_a_score_that_the_primary_lowered_while_a_daemon_was_away_never_promotes(seed: int) -> None:
    lower_a_score_while_its_daemon_is_away(seed)
    with without(Guard.HELD_WRITES), pytest.raises(AssertionError, match="old data is promoted"):
        lower_a_score_while_its_daemon_is_away(seed)


@pytest.mark.release
def test_random_runs_find_a_daemon_that_forgets_its_attributes() -> None:
    assert any("A7" in run_seed(seed, 3, guard=Guard.KEPT_ATTRIBUTES).failure for seed in range(1, 20))
