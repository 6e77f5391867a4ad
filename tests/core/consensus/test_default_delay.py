"""Which node of a pair waits before it fences, if the user has not said so."""

from __future__ import annotations

from typing import Any

import pytest

from hashelld.model.ids import Epoch, Millis, NodeId
from hashelld.wire.features import DEFAULT_DELAY, FEATURES, FLAGGED
from tests.core.consensus.claim_rig import ClaimRig
from tests.core.node_rig import A, B, commit


NEWEST = (*(FEATURES - FLAGGED), DEFAULT_DELAY)
DEFAULT_MS = 7_600
"""For IPMI boards, with a deadtime of 600 ms."""


def boards(of_a: str = "", of_b: str = "", agent: str = "fence_ipmilan") -> str:
    return (
        f"primitive board-a stonith:{agent} params ip=192.0.2.1 pcmk_host_list=a {of_a}\n"
        f"primitive board-b stonith:{agent} params ip=192.0.2.2 pcmk_host_list=b {of_b}\n"
    )


def with_switch(params: str, levels: str = "a: board-a switch b: board-b switch") -> str:
    switch = f'primitive switch stonith:fence_power params pcmk_host_list="a b" {params}\n'
    return f"{boards()}{switch}fencing_topology {levels}\n"


def rig_of(node: NodeId, cib: str, **content: Any) -> ClaimRig:
    peer = B if node == A else A
    rig = ClaimRig(cib=cib, heard="", settings={"node": node})
    rig.hear(peer, **{"features": NEWEST} | content)
    return rig


def wait_ms(rig: ClaimRig) -> Millis:
    """How long the node waits from the loss of its peer until it calls a device."""
    peer = rig.claim.peer
    assert peer is not None
    rig.lose(peer)
    lost_ms = rig.now
    rig.step()
    _, due_ms = rig.claim.waiting(peer)
    if due_ms is not None:
        rig.step(due_ms - rig.now - 1)
        assert not rig.calls
        rig.step(1)
    assert len(rig.calls) == 1
    return rig.now - lost_ms


CASES = {
    "boards": (boards(), 0, DEFAULT_MS),
    "a hypervisor gets longer": (boards(agent="fence_power"), 0, 12_600),
    "two supplies add up": (with_switch("", "a: board-a,switch b: board-b,switch"), 0, 19_600),
    "a delay for a": (boards("pcmk_delay_base=3s"), 0, 3_000),
    "a delay for b": (boards("", "pcmk_delay_base=7600ms"), DEFAULT_MS, 0),
    "a random delay": (boards("", "pcmk_delay_max=5s"), 0, 0),
    "the agent's delay": (boards("", "delay=8"), 0, 0),
    "a written 0 for a": (boards("pcmk_delay_base=0"), 0, 0),
    "a written 0 for b": (boards("", "delay=0"), 0, 0),
    "priorities": (f"{boards()}property priority-fencing-delay=15s", 0, 0),
    "priorities with 0": (f"{boards()}property priority-fencing-delay=0", 0, 0),
    "a later level favours a": (with_switch("pcmk_delay_base=a:15s"), 0, DEFAULT_MS),
    "a later level favours b": (with_switch("pcmk_delay_base=b:7600ms"), DEFAULT_MS, 0),
    "a later level favours neither": (with_switch("pcmk_delay_max=30s"), 0, DEFAULT_MS),
}


@pytest.mark.parametrize(("cib", "of_a", "of_b"), CASES.values(), ids=CASES)
def test_one_node_waits_unless_a_delay_is_written(cib: str, of_a: Millis, of_b: Millis) -> None:
    assert (wait_ms(rig_of(A, cib)), wait_ms(rig_of(B, cib))) == (of_a, of_b)


@pytest.mark.parametrize("of_b", ["", "primitive fabric stonith:fence_scsi params pcmk_host_list=b"])
def test_a_node_that_cannot_be_switched_off_does_not_wait(of_b: str) -> None:
    assert wait_ms(rig_of(B, f"{boards().splitlines()[0]}\n{of_b}")) == 0


@pytest.mark.parametrize(
    "content", [{"is_leaving": True}, {"features": tuple(FEATURES - FLAGGED)}], ids=["it was leaving", "it runs 0.5.0"]
)
def test_no_node_waits_by_default_for_this_peer(content: dict[str, Any]) -> None:
    assert wait_ms(rig_of(B, boards(), **content)) == 0


@pytest.mark.parametrize("dc", [A, B])
@pytest.mark.parametrize("is_acknowledged", [True, False])
@pytest.mark.parametrize("written", ["pcmk_delay_base=a:8s", "pcmk_delay_base=b:8s"])
@pytest.mark.parametrize("is_added", [True, False])
def test_the_nodes_agree_while_a_commit_changes_the_delays(
    dc: NodeId, written: str, *, is_acknowledged: bool, is_added: bool
) -> None:
    """The member has stored the commit, and does not know whether the DC has applied it."""
    before, after = (boards(), boards(written, written)) if is_added else (boards(written, written), boards())
    waits = []
    for node in (A, B):
        rig = rig_of(node, before)
        rig.add(commit(after), epoch=Epoch(9, dc), is_acknowledged=is_acknowledged and node == dc)
        waits.append(wait_ms(rig))
    assert abs(waits[0] - waits[1]) >= DEFAULT_MS
