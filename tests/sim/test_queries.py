"""What the daemon answers when agents ask about the cluster with crm_mon, cibadmin and crm_resource."""

from __future__ import annotations

from pathlib import Path
from xml.etree import ElementTree as ET

import pytest

from hashell.compat.pacemaker.run import run
from hashell.language.lower import read_cib
from hashelld.answers.snapshot import SIZE_AT_ONCE_MAX
from hashelld.cib.edit import Put
from hashelld.wire.client import AgentAsk, AgentTold, Cleanup, Committed, Done, Refused
from tests.sim.scenarios.promotable.role_steps import SETTLE_MS, add_database, promote, say
from tests.sim.scenarios.steps import other, pair, resource_of, settled
from tests.sim.world import SimWorld


def printed(world: SimWorld, node: str, line: str, document: str = "") -> str:
    answer = world.answer(node, AgentAsk(tuple(line.split()), "db", document))
    assert isinstance(answer, AgentTold), answer
    assert (answer.code, answer.is_for_shell) == (0, False), answer
    return answer.out


def roles(xml: str) -> dict[str | None, str | None]:
    """The roles of `db`, by node."""
    instances = ET.fromstring(xml).iterfind(".//resource[@id='db']")
    return {node.get("name"): one.get("role") for one in instances for node in one}


def is_running(world: SimWorld, node: str, operation: str) -> bool:
    return any((one.instance, one.operation) == ("db", operation) for one in world.host(node).agents.processes)


def load(world: SimWorld, text: str) -> None:
    world.committed(world.dc(), *(Put(found) for found in read_cib(text)[0].objects))


@pytest.mark.parametrize("promote_ms", [10, 30])
@pytest.mark.parametrize("place", ["dc", "member"])
def test_a_notified_agent_sees_the_promotion_of_another_node(place: str, promote_ms: int) -> None:
    """Redis asks in post-promote. The order for that is quicker than the DC's report."""
    world = settled(3)
    add_database(world, notify=True)
    dc, member = pair(world)
    asker, primary = dc if place == "dc" else member, other(world, dc, member)
    world.run(2_000)
    world.host(primary).agents.slow_ms["db", "promote"] = promote_ms
    notified = world.host(asker).agents.notified
    assert isinstance(say(world, primary, "crm_attribute -p -v 5"), Done)

    def is_notified() -> bool:
        told = [[one[f"OCF_RESKEY_CRM_meta_notify_{name}"] for name in ("type", "operation")] for one in notified]
        return ["post", "promote"] in told

    world.until(is_notified, SETTLE_MS, "the notification begins")
    assert roles(printed(world, asker, "crm_mon -1X"))[primary] == "Promoted"


def test_an_agent_sees_its_own_operation_as_under_way() -> None:
    """Galera bootstraps in its promote only if nothing is promoted."""
    world = settled(3)
    add_database(world)
    _, member = pair(world)
    world.run(2_000)
    world.host(member).agents.slow_ms.update({("db", "promote"): 2_000, ("db", "monitor"): 1_000})
    assert isinstance(say(world, member, "crm_attribute -p -v 5"), Done)
    world.until(lambda: is_running(world, member, "promote"), SETTLE_MS, "the promote begins")
    for node in world.names:
        assert roles(printed(world, node, "crm_mon --output-as=xml"))[member] == "Promoting"
        assert "Promoted" not in printed(world, node, "crm_resource -W -r db") + printed(world, node, "crm_mon -1")
    world.until(lambda: is_running(world, member, "monitor"), SETTLE_MS, "the first monitor begins")
    assert f"Promoted {member} (Monitoring)" in printed(world, member, "crm_mon -1")
    world.run(2_000)
    assert f"Promoted: [ {member} ]" in printed(world, member, "crm_mon -1")


def test_a_query_is_answered_although_the_dc_is_lost_after_its_order() -> None:
    world = settled(3)
    add_database(world)
    dc, member = pair(world)
    assert isinstance(say(world, member, "crm_attribute -p -v 5"), Done)
    world.until(lambda: is_running(world, member, "promote"), SETTLE_MS, "the promote begins")
    world.isolate(dc)
    assert dc in printed(world, member, "crm_mon -1")


def test_crm_mon_reads_the_output_of_cibadmin_even_if_the_state_has_changed_since() -> None:
    world = settled(3)
    add_database(world)
    _, member = pair(world)
    world.run(2_000)
    document = printed(world, member, "cibadmin -Q").replace('validate-with="pacemaker-3.9"', 'validate-with="none"')
    promote(world, member, 5)
    world.run(2_000)
    assert roles(printed(world, member, "crm_mon -1X"))[member] == "Promoted"
    assert roles(printed(world, member, "crm_mon -1X", document))[member] == "Unpromoted"
    edited = document.replace('have-quorum="1"', 'have-quorum="0"')
    assert world.answer(member, AgentAsk(("crm_mon", "-1X"), document=edited)) == AgentTold(is_for_shell=True)


def test_a_remembered_answer_has_the_present_time_and_follows_attributes() -> None:
    world = settled(3)
    dc, member = pair(world)
    world.run(2_000)
    before = printed(world, member, "crm_mon -1A").splitlines()
    world.run(2_000)
    (changed,) = set(printed(world, member, "crm_mon -1A").splitlines()) - set(before)
    assert changed.startswith("  * Last updated: ")
    assert isinstance(say(world, member, f"crm_attribute -l forever -N {dc} -n data -v LATEST"), Committed)
    assert "LATEST" in printed(world, member, "crm_mon -1A")
    assert isinstance(say(world, member, "crm_attribute -l reboot -n colour -v \x1b[31mred"), Refused)
    assert isinstance(say(world, member, "crm_attribute -l reboot -n colour -v <red&>"), Done)
    for line in ("crm_mon -1X", "cibadmin -Q"):
        assert ET.fromstring(printed(world, member, line)).find(".//*[@value='<red&>']") is not None


def test_a_value_is_inherited_but_set_in_the_resource_itself() -> None:
    world = settled(3)
    add_database(world, notify=True)
    _, member = pair(world)
    assert printed(world, member, "crm_resource --resource db:0 --meta --get-parameter notify") == "true\n"
    assert say(world, member, "crm_resource -r db --meta -d notify --force") == AgentTold()
    assert isinstance(say(world, member, "crm_resource -r db --meta -p notify -v true"), Committed)
    assert say(world, member, "crm_resource -r db --meta -p notify -v true") == AgentTold()


@pytest.mark.parametrize(
    "line", ["crm_mon -d -h page", "crm_mon --output-to=x", "crm_mon --wrong", "cibadmin -C -p", "crm_resource -C"]
)
def test_files_changes_and_mistakes_are_left_to_the_shell(line: str) -> None:
    world = settled(1)
    assert say(world, world.dc(), line) == AgentTold(is_for_shell=True)


def test_a_large_cluster_is_left_to_the_shell_except_for_plain_values() -> None:
    world = settled(1)
    load(world, "".join(f"rsc_template t{at} ocf:heartbeat:Dummy\n" for at in range(SIZE_AT_ONCE_MAX // 2)))
    load(world, "rsc_defaults owner=us")
    for line in ("crm_mon -1", "cibadmin -Q", "crm_resource -W -r alpha"):
        assert say(world, world.dc(), line) == AgentTold(is_for_shell=True)
    assert printed(world, world.dc(), "crm_resource -r alpha --meta -g owner") == "us\n"


def test_a_failure_stays_after_the_recovery_until_a_cleanup(tmp_path: Path) -> None:
    """Monitoring looks for it, also in what `cibadmin -Q` has printed."""
    world = settled(2)
    name, file = resource_of(world, "n2"), tmp_path / "cib.xml"

    def failures() -> list[str]:
        file.write_text(printed(world, "n1", "cibadmin -Q"))
        texts = printed(world, "n1", "crm_mon -1rf"), run("", "crm_mon", ("-1rf",), str(file)).out
        assert all(f"{name}\t(ocf:heartbeat:Dummy):\t Started" in text for text in texts)
        return [text.partition("Failed Resource Actions:\n")[2].partition(" at ")[0] for text in texts]

    world.host("n2").agents.let_die(name)
    world.run(30_000)
    assert failures() == [f"  * {name} 5s-interval monitor on n2 returned 'not running'"] * 2
    world.answer("n1", Cleanup())
    world.run(5_000)
    assert failures() == ["", ""]


def test_the_status_says_that_the_cluster_is_in_maintenance() -> None:
    world = settled(1)
    assert "DISABLED" not in printed(world, "n1", "crm_mon -1")
    say(world, "n1", "crm_attribute -n maintenance-mode -v true")
    assert "*** Resource management is DISABLED ***" in printed(world, "n1", "crm_mon -1")
