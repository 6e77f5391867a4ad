"""Reading the metadata of fencing agents, and the requests that wait for it."""

from __future__ import annotations

import pytest

from hashell.language.lower import read_cib
from hashelld.core.fencing.requests import REPLACED
from hashelld.model.ids import NodeId
from hashelld.wire.fencing import BACK, LOST_QUORUM
from tests.core.fencing.fencing_rig import FABRIC, FENCE_X, FIRST, POWER, SCSI, SECOND, TARGET, Rig, cib, device


@pytest.fixture
def rig() -> Rig:
    return Rig()


@pytest.mark.parametrize(
    ("text", "count"),
    [
        pytest.param("primitive a stonith:fence_x\nprimitive b stonith:fence_x", 1, id="once for two devices"),
        pytest.param("rsc_template t stonith:fence_x\nprimitive a @t\ngroup g a", 1, id="also for a template"),
        pytest.param("primitive a stonith:external/ipmi", 0, id="not for a plugin"),
        pytest.param("primitive a ocf:heartbeat:fence_x", 0, id="not for a resource agent"),
    ],
)
def test_metadata_is_read_as_soon_as_a_device_is_configured(rig, text, count):
    runs = rig.machine.agents.look(read_cib(text)[0])
    assert [run.argv for run in runs] == [("/usr/sbin/fence_x", "-o", "metadata")] * count


@pytest.mark.parametrize(
    ("answer", "is_changed", "count"),
    [
        pytest.param(None, True, 0, id="not while it is being read"),
        pytest.param(POWER, True, 0, id="not when it is known"),
        pytest.param("usage", False, 0, id="not for the same configuration"),
        pytest.param("usage", True, 1, id="after a failure and a commit"),
    ],
)
def test_only_unusable_metadata_is_read_again(rig, answer, is_changed, count):
    devices = cib(device("d1"))
    rig.take(rig.machine.agents.look(devices))
    if answer is not None:
        rig.end(0, stdout=answer)
    assert len(rig.machine.agents.look(cib(device("d2")) if is_changed else devices)) == count


@pytest.mark.parametrize(
    ("agent", "answer", "is_fabric", "serial"),
    [
        pytest.param(FENCE_X, FABRIC, True, 1, id="it says so"),
        pytest.param(FENCE_X, POWER, False, 1, id="it says that it switches power"),
        pytest.param(SCSI, "usage", True, 0, id="without metadata its name tells"),
    ],
)
def test_the_metadata_tells_whether_an_agent_only_cuts_off_access(rig, agent, answer, is_fabric, serial):
    agents = rig.machine.agents
    rig.take(agents.look(cib(device("d1", agent))))
    rig.end(0, stdout=answer)
    assert (agents.of(agent).is_fabric, agent.type in agents.fabric, agents.serial) == (is_fabric, is_fabric, serial)


def test_a_claim_chooses_its_devices_only_when_all_agents_have_described_themselves(rig):
    rig.take(rig.machine.request(0, cib(device("d1", SCSI), device("d2")), TARGET, FIRST, "off", has_to_end=True))
    rig.end(0, at=0, stdout=FABRIC)
    rig.end(0, at=1, stdout=FABRIC)
    assert rig.actions == ["metadata", "metadata"]
    assert "only cut off its storage" in rig.done[0].reason


def test_quorum_is_checked_again_after_the_metadata(rig):
    rig.take(rig.machine.request(0, cib(device("d1")), TARGET, FIRST, "off"))
    rig.end(0, stdout=POWER, allowed=False)
    assert (rig.actions, rig.results) == (["metadata"], [(False, LOST_QUORUM)])


@pytest.mark.parametrize(
    ("newer", "failed"),
    [
        pytest.param((FIRST, "off"), [], id="the same one joins it"),
        pytest.param((SECOND, "off"), [(FIRST, "off", REPLACED)], id="another incarnation replaces it"),
        pytest.param((FIRST, "reboot"), [(FIRST, "off", REPLACED)], id="another operation replaces it"),
    ],
)
def test_only_the_newest_request_for_a_node_waits_for_the_metadata(rig, newer, failed):
    for asked in ((FIRST, "off"), newer):
        rig.take(rig.machine.request(0, cib(device("d1")), TARGET, *asked))
    rig.end(0, stdout=POWER)
    rig.succeed()
    assert [(done.incarnation, done.operation, done.reason) for done in rig.done] == [*failed, (*newer, "")]


def test_requests_for_other_nodes_keep_waiting_when_one_is_cancelled(rig):
    for target in (TARGET, NodeId("node2")):
        rig.take(rig.machine.request(0, cib(device("d1")), target, FIRST, "off"))
    rig.cancel()
    rig.end(0, stdout=POWER)
    assert (rig.results, rig.machine.in_progress()) == ([(False, BACK)], ("node2 off: d1",))
