"""Which node of a pair may claim to continue alone, and when it needs no fencing device for that."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import pytest

from hashelld.core.consensus.two_node import Confirmed
from hashelld.core.effects import Level, Note
from hashelld.core.log import DAMAGED_STORE, EMPTY_STORE, LEFT, MAINTENANCE
from hashelld.model.history import NodeStatus
from hashelld.model.ids import Epoch, Incarnation, NodeId, Version
from hashelld.wire import work
from hashelld.wire.log import Confirmation, Departure, ElectorateChange
from hashelld.wire.peer import LeftRunning
from tests.core.consensus.claim_rig import NO_FENCING, PAIR, PING, POWER_DEVICE, ClaimRig
from tests.core.node_rig import FIRST, FOUNDED, SECOND, A, B, C, commit, voters


def leave(rig: ClaimRig) -> None:
    rig.add(Departure(B, FIRST))
    rig.hear(B, is_leaving=True)


def end_in_maintenance(rig: ClaimRig, incarnation: Incarnation = FIRST) -> None:
    serial = rig.add(commit("node b attributes maintenance=on")).serial
    left = LeftRunning(incarnation=incarnation, serial=serial, status=NodeStatus(node=B))
    rig.state.absences.write(1, B, locks={}, left=left)
    rig.lose(B)


def assert_no_claim(rig: ClaimRig) -> None:
    assert rig.step() == []
    assert not rig.claim.is_wanted()
    assert not rig.claim.may_fence()
    assert not rig.claim.on_confirmed_by_hand(B, "root")
    assert (rig.claim.confirmed, rig.claim.deadline(rig.now)) == (None, None)


# -- who may claim


def test_a_node_in_sync_claims_once_its_peer_is_lost_and_keeps_its_resources() -> None:
    rig = ClaimRig()
    rig.silence(B)
    rig.wait(rig.settings.deadtime_ms - 1)
    assert_no_claim(rig)
    assert rig.claim.freezes
    assert Note("claim.begun", {"peer": B}, Level.WARNING) in rig.step(1)
    assert (rig.claim.is_wanted(), rig.claim.may_fence(), rig.claim.freezes) == (True, True, True)
    assert rig.step(1) == []


@pytest.mark.parametrize(
    ("field", "value"),
    [
        pytest.param("in_sync", False, id="it has seen its peer, but may lack the acknowledged log"),
        pytest.param("may_vote", False, id="it has lost stored data"),
        pytest.param("is_leaving", True, id="it is leaving"),
    ],
)
def test_only_a_voter_that_is_in_sync_and_stays_may_claim(field: str, value: object) -> None:
    rig = ClaimRig()
    setattr(rig.state, field, value)
    rig.lose(B)
    assert_no_claim(rig)
    assert not rig.claim.freezes


@pytest.mark.parametrize(
    "cluster",
    [
        pytest.param({"electorate": voters("ab")}, id="two_node is off"),
        pytest.param({"electorate": voters("abc", two_node=True)}, id="there are three voters"),
        pytest.param({"electorate": voters("bc", two_node=True)}, id="two other nodes are the pair"),
        pytest.param({"log": [ElectorateChange(voters("a", two_node=True), "")]}, id="it votes alone already"),
        pytest.param({"pending": [ElectorateChange(PAIR, "")]}, id="the electorate is not acknowledged"),
    ],
)
def test_only_a_node_of_an_acknowledged_pair_may_claim(cluster: dict[str, Any]) -> None:
    rig = ClaimRig(**cluster)
    rig.lose(B)
    assert_no_claim(rig)
    assert (rig.claim.peer, rig.claim.is_possible, rig.claim.freezes) == (None, False, False)


def test_a_peer_that_was_never_heard_is_not_lost() -> None:
    rig = ClaimRig(heard="")
    rig.wait(rig.settings.initdead_ms)
    assert_no_claim(rig)


def test_a_peer_whose_daemon_restarts_is_not_lost() -> None:
    rig = ClaimRig()
    rig.state.membership.on_refused(rig.now, B)
    rig.lose(B)
    assert_no_claim(rig)


# -- claims without a device


@pytest.mark.parametrize(
    ("event", "by"),
    [
        pytest.param(leave, LEFT, id="it has left cleanly"),
        pytest.param(end_in_maintenance, MAINTENANCE, id="it has ended in its own maintenance"),
        pytest.param(lambda rig: rig.hear(B, is_voter=False, cluster=""), EMPTY_STORE, id="its store is empty"),
        pytest.param(lambda rig: rig.hear(B, is_voter=False), DAMAGED_STORE, id="its store is damaged"),
    ],
)
def test_neither_a_device_nor_a_ping_node_is_needed_against_a_peer_that_cannot_claim(
    event: Callable[[ClaimRig], object], by: str
) -> None:
    rig = ClaimRig(settings={"ping": PING})
    rig.lose_peer()
    rig.step(PING.timeout_ms)
    assert not rig.claim.freezes
    event(rig)
    assert rig.claim.freezes
    assert rig.step().noted("claim.confirmed") == [{"peer": B, "by": by}]
    assert (rig.claim.confirmed, rig.calls, rig.state.notices) == (Confirmed(B, FIRST, by), [], {})
    assert rig.claim.waiting(B) == (work.ELECTION, None)
    assert rig.step(1) == []


def test_a_clean_leave_causes_no_warning() -> None:
    rig = ClaimRig()
    leave(rig)
    assert [note.level for note in rig.step().of(Note)] == [Level.DEBUG, Level.INFO]


@pytest.mark.parametrize(
    "said",
    [
        pytest.param({"is_leaving": True}, id="its disk has just failed, and it is about to end"),
        pytest.param({"stored": Version(Epoch(2, B), 1)}, id="it has a later epoch, so it may have gone on alone"),
        pytest.param({"cluster": ""}, id="it has stored the log since it said that its store is empty"),
    ],
)
def test_not_every_peer_without_a_vote_is_a_reason_to_claim(said: dict[str, Any]) -> None:
    rig = ClaimRig()
    rig.state.has_log(B)
    rig.hear(B, is_voter=False, **said)
    assert_no_claim(rig)


def test_a_damaged_peer_with_more_entries_of_the_same_epoch_has_not_gone_on_alone() -> None:
    rig = ClaimRig()
    rig.hear(B, is_voter=False, stored=Version(FOUNDED, 9))
    rig.step()
    assert rig.claim.confirmed == Confirmed(B, FIRST, DAMAGED_STORE)


@pytest.mark.parametrize(
    "event",
    [
        pytest.param(lambda rig: rig.hear(B, is_voter=False), id="it last said that its store is damaged"),
        pytest.param(lambda rig: rig.hear(B, is_voter=False, cluster=""), id="it last said that its store is empty"),
        pytest.param(lambda rig: rig.hear(B, is_leaving=True), id="it only said that it would leave"),
        pytest.param(lambda rig: rig.add(Departure(B, FIRST), is_acknowledged=False), id="its leave is pending"),
        pytest.param(lambda rig: end_in_maintenance(rig, SECOND), id="another incarnation ended in maintenance"),
    ],
)
def test_a_lost_peer_that_may_still_run_is_fenced(event: Callable[[ClaimRig], object]) -> None:
    rig = ClaimRig()
    event(rig)
    rig.lose_peer()
    assert (rig.claim.confirmed, len(rig.calls)) == (None, 1)


@pytest.mark.parametrize(
    ("by", "is_off"),
    [
        pytest.param("power", True, id="a power device counts"),
        pytest.param("fabric,power", True, id="a level with a power device counts"),
        pytest.param("admin root", True, id="an administrator counts"),
        pytest.param("fabric", False, id="a fabric device does not count"),
    ],
)
def test_a_confirmation_in_the_log_counts_only_if_the_daemon_has_ended(by: str, *, is_off: bool) -> None:
    rig = ClaimRig()
    rig.add(Confirmation(node=B, incarnation=FIRST, by=by))
    rig.lose_peer()
    assert (rig.claim.confirmed is not None, not rig.calls) == (is_off, is_off)


def test_in_maintenance_no_device_is_called_and_the_administrator_confirms() -> None:
    rig = ClaimRig(cib=POWER_DEVICE + "property maintenance-mode=true")
    rig.lose_peer()
    assert (rig.claim.confirmed, rig.calls, rig.claim.freezes) == (None, [], True)
    assert rig.claim.on_confirmed_by_hand(B, "ada")
    assert rig.claim.confirmed == Confirmed(B, FIRST, "admin ada")
    assert [note.level for note in rig.take().of(Note)] == [Level.WARNING]


@pytest.mark.parametrize("node", [A, C])
def test_the_confirmation_of_another_node_is_refused(node: NodeId) -> None:
    rig = ClaimRig()
    rig.lose_peer()
    assert not rig.claim.on_confirmed_by_hand(node, "root")
    assert rig.claim.confirmed is None


# -- how long a confirmation holds


def confirmed() -> ClaimRig:
    rig = ClaimRig(cib=NO_FENCING, settings={"takeover_delay_ms": 9_000})
    rig.lose_peer()
    assert rig.claim.on_confirmed_by_hand(B, "root")
    return rig


def test_a_confirmation_holds_while_the_peer_stays_lost() -> None:
    rig = confirmed()
    assert rig.claim.deadline(rig.now) is None
    rig.step(60_000)
    assert rig.claim.confirmed == Confirmed(B, FIRST, "admin root")


def test_a_confirmation_ends_when_the_peer_is_heard_again() -> None:
    rig = confirmed()
    rig.take()
    rig.hear(B)
    assert_no_claim(rig)
    assert rig.lose_peer().notes == ["claim.begun"]
    assert rig.claim.confirmed is None


def test_a_confirmation_does_not_hold_for_a_later_incarnation_that_is_lost_too() -> None:
    rig = confirmed()
    rig.hear(B, incarnation=SECOND)
    rig.lose_peer()
    assert rig.claim.is_wanted()
    assert rig.claim.confirmed is None
