"""An arbiter or a quorum disk gets its vote only when it is known to work."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import pytest
from msgspec.structs import replace

from hashelld.cib.edit import Delete
from hashelld.core.consensus.new_arbiters import arbiter_awaits, disk_awaits, refusal_before_dc, refusal_of_dc
from hashelld.core.consensus.quorum_disk import QuorumDiskVote
from hashelld.core.consensus.replication import DcReplication
from hashelld.core.effects import DiskRound
from hashelld.core.events import DiskRead
from hashelld.core.settings import DiskSettings
from hashelld.model.ids import Epoch, NodeId
from hashelld.wire.client import ChangeQuorum, Refused
from hashelld.wire.log import DISK, Admission, Barrier, ElectorateChange
from hashelld.wire.peer import Appended
from hashelld.wire.sector import Sector
from tests.core.consensus.disk_rig import HEADER, INTERVAL_MS, TKO
from tests.core.node_rig import FIRST, SECOND, A, B, C, D, NodeRig, commit, voters


ARBITRATED = voters("abc", network_arbiter=C)
QUORUM_DISK = DiskSettings(path="/dev/q", interval_ms=INTERVAL_MS, tko=TKO)
ADD_C, REMOVE_ARBITER, OTHER = ChangeQuorum(arbiter=C), ChangeQuorum(arbiter=""), ChangeQuorum(wait_for_all=True)
EPOCH = Epoch(2, A)


def pair(*, disk: DiskSettings | None = None, **more: Any) -> NodeRig:
    """Nodes a and b, whose files name c as arbiter."""
    usual: dict[str, Any] = {"electorate": "ab", "heard": "bc", "settings": {"founding": ARBITRATED, "disk": disk}}
    return NodeRig(**usual | more)


def assert_refused(refused: Refused | None, reason: str | None) -> None:
    """The refusal gives this reason; None: there is no refusal."""
    assert_reason([] if refused is None else [f"{refused.code}: {refused.text}"], reason)


def assert_reason(found: list[str], reason: str | None) -> None:
    """This is the only reason; None: there is none."""
    assert [reason in text for text in found] == [True] if reason else not found, found


# -- refusals


@pytest.mark.parametrize(
    ("cluster", "wish", "dc", "reason"),
    [
        pytest.param({}, ADD_C, B, None, id="the DC gets the request"),
        pytest.param({}, ADD_C, A, None, id="this node may be the DC"),
        pytest.param({}, ADD_C, None, None, id="without a DC there is nothing to check"),
        pytest.param({}, OTHER, B, None, id="the DC gets other changes"),
        pytest.param({"disk": QUORUM_DISK}, ChangeQuorum(disk="/dev/q"), B, None, id="the file names this disk"),
        pytest.param({"disk": QUORUM_DISK}, ChangeQuorum(disk="/dev/r"), B, "disk /dev/q;", id="it names another"),
        pytest.param({}, ChangeQuorum(disk="/dev/q"), B, "with no quorum disk;", id="it names none"),
        pytest.param({}, ChangeQuorum(disk=""), B, None, id="a removal needs no disk"),
    ],
)
def test_the_node_that_is_asked_refuses_what_the_dc_cannot_check(
    cluster: dict[str, Any], wish: ChangeQuorum, dc: NodeId | None, reason: str | None
) -> None:
    assert_refused(refusal_before_dc(pair(**cluster).state, wish, dc), reason)


@pytest.mark.parametrize(
    ("cluster", "wish", "reason"),
    [
        pytest.param({}, ADD_C, None, id="a host of the file may become the arbiter"),
        pytest.param({"heard": "b"}, ADD_C, None, id="it may be started later"),
        pytest.param({}, ChangeQuorum(arbiter=D), "does not know d", id="the file has to name it"),
        pytest.param({"heard": "c"}, ADD_C, None, id="a node may be away"),
        pytest.param({}, OTHER, None, id="other changes are not checked"),
        pytest.param({}, ChangeQuorum(disk="/dev/q"), None, id="a disk names no host"),
        pytest.param({"electorate": ARBITRATED}, REMOVE_ARBITER, None, id="the arbiter may go"),
        pytest.param({"electorate": ARBITRATED}, ADD_C, None, id="the present arbiter is not taken for a node"),
        pytest.param(
            {"electorate": voters("ab", arbiter=DISK + "u1")},
            ChangeQuorum(arbiter=D),
            None,
            id="beside a disk, the rules of the electorate answer first",
        ),
    ],
)
def test_the_dc_refuses_at_once_what_waiting_would_not_cure(
    cluster: dict[str, Any], wish: ChangeQuorum, reason: str | None
) -> None:
    assert_refused(refusal_of_dc(pair(**cluster).state, wish), reason)


def test_an_arbiter_that_is_dc_does_not_remove_itself() -> None:
    state = NodeRig(voters("abc", network_arbiter=A), heard="bc").state
    assert_refused(refusal_of_dc(state, REMOVE_ARBITER), "busy: the arbiter a is DC")
    assert refusal_of_dc(state, ChangeQuorum(disk="")) is None


@pytest.mark.parametrize(
    "cluster",
    [
        pytest.param({"electorate": "abc"}, id="it votes"),
        pytest.param({"electorate": "abc", "log": [ElectorateChange(voters("ab"), "")]}, id="it has lost its vote"),
        pytest.param({"cib": "node c"}, id="it is only configured"),
        pytest.param({"pending": [commit("node c")]}, id="it is being configured"),
        pytest.param({"log": [Admission(C)]}, id="only the log has it as a member"),
    ],
)
def test_a_node_of_the_cluster_does_not_become_the_arbiter(cluster: dict[str, Any]) -> None:
    assert_refused(refusal_of_dc(pair(**cluster).state, ADD_C), "invalid: c is a node of the cluster")


def test_a_deleted_node_may_become_the_arbiter_only_when_the_deletion_is_acknowledged() -> None:
    rig = pair(cib="node c")
    deletion = replace(commit(""), edits=(Delete(C),))
    version = rig.add(deletion, is_acknowledged=False)
    assert_refused(refusal_of_dc(rig.state, ADD_C), "c is a node of the cluster")
    rig.state.log.acknowledge(version)
    assert refusal_of_dc(rig.state, ADD_C) is None


# -- what an arbiter needs


def reject_key(rig: NodeRig) -> None:
    rig.lose(C)
    rig.state.membership.key_addresses[C] = "192.0.2.3"


def lose_b_everywhere(rig: NodeRig) -> None:
    rig.lose(B)
    rig.hear(C, hears=(A,))


@pytest.mark.parametrize(
    ("event", "reason"),
    [
        pytest.param(lambda _: None, None, id="it is ready"),
        pytest.param(lose_b_everywhere, None, id="it need not hear a lost node"),
        pytest.param(lambda rig: rig.hear(C, cluster="other"), "store of another cluster", id="it is foreign"),
        pytest.param(reject_key, "another cluster key", id="it has another key"),
        pytest.param(lambda rig: rig.lose(C), "a does not hear c", id="it is lost"),
        pytest.param(lambda rig: rig.hear(C, is_arbiter=False), "lacks arbiter = true", id="it may run resources"),
        pytest.param(lambda rig: rig.hear(C, timings="other"), "other timings", id="it has other timings"),
        pytest.param(lambda rig: rig.hear(C, is_leaving=True), "is ending", id="it is leaving"),
        pytest.param(lambda rig: rig.add(Barrier()), "not stored the log", id="it lacks an entry"),
        pytest.param(lambda rig: rig.hear(C, incarnation=SECOND), "not stored the log", id="it has restarted"),
        pytest.param(lambda rig: rig.hear(C, hears=(A,)), "b and c do not hear", id="it does not hear a voter"),
        pytest.param(lambda rig: rig.hear(B, hears=(A,)), "b and c do not hear", id="a voter does not hear it"),
    ],
)
def test_an_arbiter_stores_the_log_and_is_connected_before_it_votes(
    event: Callable[[NodeRig], object], reason: str | None
) -> None:
    rig = pair(log=[EPOCH, Barrier()])
    state = rig.state
    rig.hear(C, is_arbiter=True)
    replication = DcReplication(state, QuorumDiskVote(state), rig.now)
    replication.on_appended(rig.now, C, Appended(state.log.version, matches=True))
    event(rig)
    assert_reason(list(arbiter_awaits(state, replication, C, state.log.version)), reason)


# -- what a disk needs


class Trial(NodeRig):
    """DC a and node b write to a disk without a vote. Remote node c is away. The vote has just been requested."""

    def __init__(self) -> None:
        super().__init__("ab", log=[EPOCH, Barrier()], settings={"disk": QUORUM_DISK, "remotes": (C,)})
        self.hear(B, disk_trial=(INTERVAL_MS, TKO))
        self.disk = QuorumDiskVote(self.state)
        self.disk.on_office(EPOCH)
        self.rounds(3)
        self.asked_ms = self.now + 1

    def rounds(self, count: int, **written: Any) -> None:
        """Both nodes write in each round. `written` replaces fields of the sector of b."""
        for _ in range(count):
            self.wait(INTERVAL_MS)
            self.disk.go_on(self.now)
            [asked] = self.take().of(DiskRound)
            other = replace(Sector(node=B, counter=asked.token, incarnation=FIRST), **written)
            self.disk.on_read(self.now, DiskRead(asked.token, HEADER, (asked.sector or Sector(), other)))

    def awaits(self) -> list[str]:
        return list(disk_awaits(self.state, self.disk, self.asked_ms, self.state.log.version))


@pytest.mark.parametrize(
    ("said", "written", "reason"),
    [
        pytest.param({}, {}, None, id="both write"),
        pytest.param({"disk_trial": ()}, {}, "b does not write to the disk", id="b cannot read its writes back"),
        pytest.param({"disk_trial": (INTERVAL_MS, TKO + 1)}, {}, "another interval or tko", id="b has another tko"),
        pytest.param({}, {"counter": 3}, "do not share one disk", id="b last wrote before the request"),
        pytest.param({}, {"counter": 4}, "do not share one disk", id="b may have written just before the request"),
        pytest.param({}, {"incarnation": SECOND}, "do not share one disk", id="another daemon writes as b"),
        pytest.param({}, {"cluster": "other"}, "cannot use the disk: another cluster", id="another cluster writes"),
        pytest.param({}, {"promised": Epoch(3, B)}, "not confirmed the DC's log", id="the disk has a later history"),
    ],
)
def test_every_full_node_writes_to_a_disk_before_it_votes(
    said: dict[str, Any], written: dict[str, Any], reason: str | None
) -> None:
    rig = Trial()
    assert rig.awaits()
    rig.hear(B, **said)
    rig.rounds(2, **written)
    assert_reason(rig.awaits(), reason)


@pytest.mark.parametrize("voting", ["ab", "a"], ids=["it votes", "it has lost its vote"])
def test_a_disk_waits_for_a_full_node_that_is_lost(voting: str) -> None:
    rig = Trial()
    rig.add(ElectorateChange(voters(voting), ""))
    assert rig.awaits()
    rig.rounds(2)
    rig.lose(B)
    assert_reason(rig.awaits(), "b is not connected")


def test_a_disk_vouches_for_the_log_before_it_votes() -> None:
    rig = Trial()
    rig.rounds(2)
    assert_reason(rig.awaits(), "not confirmed the DC's log")
    rig.rounds(1)
    assert rig.awaits() == []


def test_what_a_disk_confirmed_before_the_request_does_not_count() -> None:
    rig = Trial()
    assert rig.awaits()
    rig.rounds(2)
    rig.asked_ms = rig.now + 1
    assert "not confirmed the DC's log" in rig.awaits()[-1]
