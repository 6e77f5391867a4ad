"""Promotable clones: promotion scores, notifications, demotion, and the questions that agents ask."""

from __future__ import annotations

import pytest

from hashelld.cib.document import Properties
from hashelld.model.ids import NodeId, ResourceId
from hashelld.wire.client import AgentTold, Cleanup, Committed, Done, Refused, SetAttribute
from tests.searches import tiered
from tests.sim.checks.convergence import calm, tidy_up
from tests.sim.faults.nemesis import Nemesis
from tests.sim.machines.agents import Running
from tests.sim.runs import configure, make_world
from tests.sim.scenarios.promotable.role_steps import SETTLE_MS, add_database, promote, promoted_on, say
from tests.sim.scenarios.steps import leave, other, pair, settled, shown_by, status_of
from tests.sim.world import TURN_MS, SimWorld


pytestmark = pytest.mark.gate


def told(world: SimWorld, node: str, line: str) -> AgentTold:
    """The text and the exit code that an agent gets."""
    answer = say(world, node, line)
    assert isinstance(answer, AgentTold), answer
    return answer


def test_the_node_with_the_best_score_is_promoted() -> None:
    """A score that a member sets reaches the DC with the member's status, and leads to a new plan at once."""
    world = settled(3)
    add_database(world)
    dc, member = pair(world)
    assert promoted_on(world) == []
    began = world.timeline.now
    promote(world, member, 5)
    assert world.timeline.now - began < 1_500
    promote(world, dc, 50)
    assert world.host(member).agents.running["db"] is Running.YES


def test_an_attribute_can_be_set_for_another_node() -> None:
    world = settled(3)
    dc, member = pair(world)
    third = other(world, dc, member)
    for asker, owner in ((member, third), (member, dc), (dc, member)):
        assert isinstance(say(world, asker, f"crm_attribute -l reboot -N {owner} -n boot -v {asker}"), Done)
        answer = say(world, owner, "crm_attribute -l reboot -n boot -G -q")
        assert answer == AgentTold(out=f"{asker}\n")
    world.run(1_000)
    assert say(world, member, "attrd_updater -n boot -Q -A") == AgentTold(
        out="".join(
            f'name="boot" host="{n}" value="{v}"\n' for n, v in sorted({third: member, dc: member, member: dc}.items())
        )
    )
    assert isinstance(say(world, member, f"attrd_updater -D -n boot -N {third}"), Done)
    assert told(world, third, "crm_attribute -l reboot -n boot -G").code == 105
    left = {view.node: view.status.attributes.get("boot") for view in status_of(world, third).nodes}
    assert left == {NodeId(third): None, NodeId(dc): member, NodeId(member): dc}


def test_a_shell_cannot_set_an_attribute_of_an_unknown_or_lost_node() -> None:
    world = settled(3)
    dc, member = pair(world)
    world.host(member).power_cut()
    world.run(3_000)
    refused = world.answer(dc, SetAttribute(node=NodeId(member), name="x", value="1"))
    assert isinstance(refused, Refused)
    assert refused.code == "unknown-node"
    assert isinstance(world.answer(dc, SetAttribute(node=NodeId("stranger"), name="x", value="1")), Refused)


def test_attributes_have_limits() -> None:
    world = settled(3)
    name = world.dc()
    for wrong in ("", "n" * 5_000, "a\0b"):
        assert isinstance(world.answer(name, SetAttribute(node=NodeId(name), name=wrong, value="1")), Refused)
    answers = [type(world.answer(name, SetAttribute(node=NodeId(name), name=f"a{n}", value="1"))) for n in range(1_001)]
    assert answers == [Done] * 1_000 + [Refused]


def test_permanent_attributes_are_committed_once() -> None:
    world = settled(3)
    dc, member = pair(world)
    for node in (dc, member):
        lines = (
            f"crm_attribute -l forever -N {dc} -n rack-{node} -v 7",
            f"crm_attribute --type crm_config --name db_{node} -s replication -v x|y",
            f"crm_attribute -t crm_config -n option-{node} -v 1",
            f"crm_attribute -t nodes -N {member} -z -n cpu-{node} -v 4",
            f"crm_resource -r alpha -z -p cpu-{node} -v 2",
            f"crm_resource -r alpha -m -p note-{node} -v 3",
        )
        for line in lines:
            assert isinstance(say(world, node, line), Committed), line
            world.run(500)
            assert say(world, node, line) == AgentTold(), f"nothing to change: {line}"
    shown = shown_by(world, member)
    assert shown.cib.node(NodeId(dc)) is not None
    replication = shown.cib.find("replication")
    assert isinstance(replication, Properties)
    assert [pair.name for pair in replication.set.pairs] == [f"db_{dc}", f"db_{member}"]
    assert say(world, dc, f"crm_resource -r alpha -z -g cpu-{member} -Q") == AgentTold(out="2\n")
    assert (
        told(world, dc, f"crm_attribute -l forever -N {dc} -n rack-{dc} -G").out
        == f"scope=nodes  name=rack-{dc} value=7\n"
    )
    assert isinstance(say(world, dc, "crm_resource -r alpha -z -d cpu-" + dc), Committed)
    world.run(500)
    assert told(world, dc, "crm_resource -r alpha -z -g cpu-" + dc).code == 105


def test_banning_an_instance_bans_the_whole_clone() -> None:
    world = settled(3)
    add_database(world)
    dc, member = pair(world)
    assert isinstance(say(world, member, f"crm_resource -B -r db:0 -N {member} -Q"), Committed)
    world.until(lambda: member not in world.active_on("db"), SETTLE_MS, f"db away from {member}")
    assert "cli-ban-db-on-" + member in {found.id for found in shown_by(world, dc).cib.objects}


def test_a_clone_is_cleaned_up_on_all_nodes() -> None:
    world = settled(3)
    add_database(world)
    dc, member = pair(world)
    world.host(member).agents.broken.add(("db", "promote"))
    assert isinstance(say(world, member, "crm_attribute -p -v 5"), Done)
    world.until(lambda: bool(failures(world, member)), SETTLE_MS, "a failed promotion")
    world.host(member).agents.broken.clear()
    assert isinstance(world.answer(dc, Cleanup(resource=ResourceId("dbs"))), Done)
    world.until(lambda: not failures(world, member), SETTLE_MS, "nothing known of failures")
    world.until(lambda: promoted_on(world) == [member], SETTLE_MS, "db promoted")


def failures(world: SimWorld, name: str) -> tuple[str, ...]:
    shown = next(view for view in status_of(world, name).nodes if view.node == name)
    return tuple(failure.resource for failure in shown.status.failures)


def test_agents_can_ask_about_the_cluster() -> None:
    world = settled(3)
    dc, member = pair(world)
    lost = other(world, dc, member)
    assert say(world, member, "crm_node -n") == AgentTold(out=f"{member}\n")
    assert say(world, member, "crm_node -q") == AgentTold(out="1\n")
    world.host(lost).power_cut()
    world.boots_fenced = False
    world.run(3_000)
    left = sorted((dc, member))
    assert say(world, dc, "crm_node -p") == AgentTold(out=" ".join(left) + " \n")
    listed = told(world, dc, "crm_node -l").out.splitlines()
    assert sorted(line.split()[1:] for line in listed) == [
        [name, "lost" if name == lost else "member"] for name in world.names
    ]
    number = told(world, dc, "crm_node -i").out.strip()
    assert say(world, member, f"crm_node -N {number}") == AgentTold(out=f"{dc}\n")
    assert told(world, dc, "crm_node -N 99").code == 105
    assert told(world, dc, "crm_attribute -n absent -G -t crm_config").code == 105
    assert told(world, dc, "crm_resource -r nobody -z -p cpu -v 1").code == 105
    assert told(world, dc, f"crm_resource -B -r nobody -N {dc}").code == 105


def test_a_node_without_quorum_can_set_only_its_own_attributes() -> None:
    world = settled(3, stonith=False)
    _, member = pair(world)
    world.isolate(member)
    world.run(3_000)
    assert isinstance(say(world, member, "crm_attribute -p -v 5"), Done)
    assert say(world, member, "crm_attribute -p -G -q") == AgentTold(out="5\n")
    assert say(world, member, "crm_node -q") == AgentTold(out="0\n")
    refused = say(world, member, f"crm_attribute -l forever -N {member} -n x -v 1")
    assert isinstance(refused, Refused)
    assert refused.code == "no-quorum"


def test_a_node_without_quorum_demotes_before_it_stops() -> None:
    world = settled(3, stonith=False)
    add_database(world)
    _, member = pair(world)
    promote(world, member, 10)
    agents = world.host(member).agents
    agents.slow_ms["db", "stop"] = 2_000
    world.isolate(member)
    world.until(lambda: agents.running["db"] is Running.YES, SETTLE_MS, "db demoted")
    world.until(lambda: agents.running["db"] is Running.NO, SETTLE_MS, "db stopped")


def test_a_restarted_daemon_finds_its_promoted_instance() -> None:
    """No other node is promoted during restart_grace; the agent sets its score again when it is probed."""
    world = settled(3)
    add_database(world, agent="Stateful")
    world.until(lambda: len(promoted_on(world)) == 1, SETTLE_MS, "db promoted")
    world.run(2_000)
    (member,) = promoted_on(world)
    began = world.timeline.now
    world.host(member).crash_daemon(restart_after_ms=500)
    world.run(8_000)
    assert promoted_on(world) == [member]
    assert [start for start in world.checkers.starts if start[0] > began and start[2] == "db"] == []


def test_a_promoted_node_leaves_and_another_takes_over() -> None:
    """Its agents delete their scores while they stop, and that does not keep the node from leaving."""
    world = settled(3)
    add_database(world, notify=True, agent="Stateful")
    world.until(lambda: len(promoted_on(world)) == 1, SETTLE_MS, "db promoted")
    world.run(2_000)
    (first,) = promoted_on(world)
    world.host(first).agents.slow_ms["db", "stop"] = 1_000
    leave(world, first)
    world.until(lambda: len(promoted_on(world)) == 1, SETTLE_MS, "db promoted again")
    assert promoted_on(world) != [first]


@pytest.mark.parametrize("seed", tiered(range(1, 7)))
def test_one_instance_is_promoted_after_any_faults(seed: int) -> None:
    """After crashes, partitions, fencing and failing agents, one instance is promoted, and the cluster is idle."""
    world = make_world(seed, 3)
    world.boot()
    configure(world)
    add_database(world, notify=bool(seed % 2), agent="Stateful")
    nemesis = Nemesis(world)
    world.run(30_000)
    nemesis.stop()
    calm(world)
    world.until(lambda: is_settled(world), 90_000, "one promoted instance, and nothing left to do")
    count = len(notifications(world))
    world.run(5_000)
    assert is_settled(world)
    assert len(notifications(world)) == count, "notifications do not end"


def is_settled(world: SimWorld) -> bool:
    """Are all nodes up, all instances active, one of them promoted, and the DC idle? Cleans up from time to time."""
    for host in world.hosts.values():
        if host.is_powered and host.daemon is None:
            host.start_daemon()
        elif not host.is_powered:
            host.boot()
    if len(world.dcs()) != 1 or len(world.active_on("db")) != len(world.names) or len(promoted_on(world)) != 1:
        if world.timeline.now % 6_000 < TURN_MS and (node := world.some_running()) is not None:
            tidy_up(world, node)
        return False
    shown = status_of(world, world.dc())
    return shown.phase == "idle" and not shown.in_flight


def test_notifications_are_sent_before_and_after_a_promotion_when_the_plan_changes() -> None:
    """Agents set their scores during the promotion, which changes the plan; all nodes still get both notifications."""
    world = settled(3)
    add_database(world, notify=True)
    _, member = pair(world)
    world.host(member).agents.slow_ms["db", "promote"] = 1_000
    before = len(notifications(world))
    assert isinstance(say(world, member, "crm_attribute -p -v 5"), Done)
    world.until(lambda: any(p.operation == "promote" for p in world.host(member).agents.processes), 10_000, "promotion")
    assert isinstance(say(world, member, "crm_attribute -p -v 10"), Done)
    world.until(lambda: promoted_on(world) == [member], SETTLE_MS, "db promoted")
    world.run(2_000)
    told = notifications(world)[before:]
    for kind in ("pre", "post"):
        assert sorted(name for name, what, _ in told if what == f"{kind} promote") == sorted(world.names), kind
    assert {nodes for _, what, nodes in told if what.endswith("promote")} == {member}
    world.run(5_000)
    assert len(notifications(world)) == before + len(told), "notifications do not end"


def notifications(world: SimWorld) -> list[tuple[str, str, str]]:
    """Every notification: the node that got it, for example `pre promote`, and the nodes that it is about."""
    prefix = "OCF_RESKEY_CRM_meta_notify_"
    found: list[tuple[str, str, str]] = []
    for name, host in world.hosts.items():
        for given in host.agents.notified:
            operation = given[f"{prefix}operation"]
            found.append((name, f"{given[prefix + 'type']} {operation}", given[f"{prefix}{operation}_uname"]))
    return found
