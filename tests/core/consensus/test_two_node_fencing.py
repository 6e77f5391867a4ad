"""A claim against a peer that is only silent: devices, the takeover delay and ping nodes."""

from __future__ import annotations

from typing import Any

import pytest

from hashelld.core.backoff import PAUSE_MAX_MS
from hashelld.core.consensus.two_node import Confirmed
from hashelld.core.effects import Level, Note
from hashelld.core.fencing.history import HISTORY_MAX
from hashelld.core.fencing.retries import RETRY_MS
from hashelld.core.log import TAKEOVER_DELAY
from hashelld.wire import work
from hashelld.wire.log import ElectorateChange
from tests.core.consensus.claim_rig import FABRIC_DEVICE, NO_FENCING, PING, POWER_DEVICE, ClaimRig, fenced
from tests.core.node_rig import FIRST, SECOND, B, C, commit, voters


# -- devices


@pytest.mark.parametrize("action", ["reboot", "off"])
def test_a_claim_succeeds_only_when_the_device_has_answered(action: str) -> None:
    rig = ClaimRig(cib=f"{POWER_DEVICE}property stonith-action={action}")
    rig.lose_peer()
    rig.step(RETRY_MS)
    [call] = rig.calls
    assert {f"action={action}", "nodename=b"} <= set(call.stdin.splitlines())
    assert (rig.claim.confirmed, rig.claim.waiting(B)) == (None, (work.FENCING, None))
    rig.device_succeeds()
    assert rig.claim.confirmed == Confirmed(B, FIRST, "power")


def test_the_device_is_called_after_the_fencing_delay() -> None:
    rig = ClaimRig(delay_ms=2_000)
    rig.lose_peer()
    assert rig.claim.waiting(B) == (work.FENCING_DELAY, rig.now + 2_000)
    assert rig.step(1_999) == []
    rig.step(1)
    assert len(rig.calls) == 1


def test_a_claim_makes_no_second_request_while_a_device_is_at_work() -> None:
    rig = ClaimRig()
    rig.lose_peer()
    rig.add(commit("property stonith-action=off"))
    rig.step()
    rig.device_succeeds()
    rig.step()
    assert len(rig.calls) == 1


def test_the_request_is_withdrawn_when_the_peer_returns_and_made_again_when_it_is_lost() -> None:
    rig = ClaimRig(delay_ms=2_000)
    rig.lose_peer()
    rig.hear(B)
    rig.claim.on_time(rig.now)
    assert rig.fencer.in_progress() == ()
    rig.lose_peer()
    assert rig.claim.waiting(B) == (work.FENCING_DELAY, rig.now + 2_000)


def test_a_claim_does_not_withdraw_a_request_that_it_has_not_made() -> None:
    rig = ClaimRig()
    rig.fencer.request(rig.now, rig.state.log.cib, B, FIRST, "off", 2_000)
    rig.claim.rest()
    assert rig.fencer.in_progress() == ("b off: power",)


def test_no_device_is_called_once_the_electorate_is_changing() -> None:
    rig = ClaimRig(delay_ms=2_000)
    rig.lose_peer()
    rig.add(ElectorateChange(voters("abc"), ""), is_acknowledged=False)
    rig.step(2_000)
    assert (rig.calls, rig.fencer.in_progress()) == ([], ())


def test_a_claim_does_not_call_a_device_that_leaves_the_daemon_running() -> None:
    rig = ClaimRig(cib=FABRIC_DEVICE)
    assert "claim.failed" in rig.lose_peer().notes
    assert (rig.claim.confirmed, rig.calls) == (None, [])


@pytest.mark.parametrize(
    ("result", "reason"),
    [
        pytest.param({"ok": False, "reason": "timed out"}, "timed out", id="the device has failed"),
        pytest.param({"ok": False, "ends_daemon": False, "reason": "no device"}, "no device", id="there is no device"),
        pytest.param({"device": "fabric", "ends_daemon": False}, "only cuts off its access", id="the daemon runs on"),
        pytest.param({"device": "wrong"}, "was wrong about b before", id="the device was wrong before"),
        pytest.param({"incarnation": SECOND}, "", id="it is about another incarnation"),
    ],
)
def test_a_result_that_does_not_prove_the_peer_off_freezes_the_resources(result: dict[str, Any], reason: str) -> None:
    rig = ClaimRig()
    rig.fencer.history.add(rig.now, fenced(device="wrong", ok=False, is_survived=True), rig.now)
    rig.lose_peer()
    rig.claim.on_fenced(rig.now, fenced(**result))
    assert (rig.claim.confirmed, rig.claim.freezes, rig.take().notes) == (None, True, ["claim.failed"])
    assert rig.state.notices["claim"].endswith(f"{reason}); resources are frozen")


@pytest.mark.parametrize(
    ("target", "lost"),
    [pytest.param(C, "b", id="it is about another node"), pytest.param(B, "", id="the peer is still heard")],
)
def test_a_result_that_no_claim_waits_for_is_ignored(target: str, lost: str) -> None:
    rig = ClaimRig(settings={"remotes": (C,)}, heard="bc")
    rig.lose(*lost)
    rig.claim.on_fenced(rig.now, fenced(target=target))
    assert (rig.claim.confirmed, rig.take()) == (None, [])


def test_a_device_that_was_wrong_is_not_believed_however_often_it_is_called() -> None:
    rig = ClaimRig()
    rig.fencer.history.add(rig.now, fenced(ok=False, is_survived=True), rig.now)
    rig.lose_peer()
    for _ in range(2 * HISTORY_MAX):
        rig.device_succeeds()
        rig.step(PAUSE_MAX_MS)
        assert rig.claim.confirmed is None


def test_a_failed_fencing_is_repeated_after_each_pause() -> None:
    rig = ClaimRig(cib="")
    rig.lose_peer()
    for pause_ms in (5_000, 10_000, 20_000, 30_000, 30_000):
        assert rig.claim.deadline(rig.now) == rig.now + pause_ms
        assert rig.claim.deadline(rig.now + pause_ms) is None
        assert rig.step(pause_ms - 1) == []
        assert [(one.event, one.level) for one in rig.step(1).of(Note)] == [("claim.failed", Level.DEBUG)]


def test_no_repeat_is_due_once_the_cluster_is_no_pair() -> None:
    rig = ClaimRig(cib="")
    rig.lose_peer()
    rig.add(ElectorateChange(voters("abc"), ""))
    assert rig.claim.deadline(rig.now) is None


def test_a_failure_is_forgotten_when_the_peer_returns() -> None:
    rig = ClaimRig(cib="")
    rig.lose_peer()
    rig.hear(B)
    rig.step()
    assert rig.state.notices == {}
    assert rig.lose_peer().notes == ["claim.begun", "claim.failed"]


@pytest.mark.parametrize(
    ("result", "heard_for_ms", "is_off"),
    [
        pytest.param({}, 300, True, id="it counts if the peer fell silent within warntime"),
        pytest.param({}, 301, False, id="not if the peer was heard for longer"),
        pytest.param({"ends_daemon": False}, 0, False, id="not if it left the daemon running"),
        pytest.param({"incarnation": SECOND}, 0, False, id="not if it was for another incarnation"),
        pytest.param({"ok": False}, 0, False, id="not if it has failed"),
    ],
)
def test_a_fencing_that_this_node_did_as_dc_is_not_repeated(
    result: dict[str, Any], heard_for_ms: int, *, is_off: bool
) -> None:
    rig = ClaimRig(settings={"warntime_ms": 300})
    rig.fencer.history.add(rig.now, fenced(**result), rig.now)
    rig.wait(heard_for_ms)
    rig.lose_peer()
    assert (rig.claim.confirmed, len(rig.calls)) == ((Confirmed(B, FIRST, "power"), 0) if is_off else (None, 1))


# -- fencing is disabled


def assert_takes_over_after(rig: ClaimRig, span_ms: int) -> None:
    assert rig.claim.deadline(rig.now) == rig.now + span_ms
    assert rig.claim.waiting(B) == (work.TAKEOVER_DELAY, rig.now + span_ms)
    assert rig.step(span_ms - 1) == []
    rig.step(1)
    assert (rig.claim.confirmed, rig.calls) == (Confirmed(B, FIRST, TAKEOVER_DELAY), [])


def test_without_fencing_a_claim_succeeds_after_the_takeover_delay() -> None:
    rig = ClaimRig(cib=POWER_DEVICE + NO_FENCING, settings={"takeover_delay_ms": 3_000})
    rig.lose_peer()
    assert_takes_over_after(rig, 3_000)


# -- ping nodes


def cut_off(cib: str = POWER_DEVICE, takeover_delay_ms: int = 0) -> ClaimRig:
    """A node that has lost its peer and its ping node."""
    rig = ClaimRig(cib=cib, settings={"ping": PING, "takeover_delay_ms": takeover_delay_ms})
    rig.lose_peer()
    assert rig.step(PING.timeout_ms).notes == ["claim.unqualified"]
    return rig


def test_a_claim_waits_for_the_ping_node_and_keeps_its_resources_meanwhile() -> None:
    rig = ClaimRig(settings={"ping": PING})
    assert rig.lose_peer().notes == ["claim.begun"]
    assert (rig.calls, rig.claim.may_fence(), rig.claim.freezes) == ([], False, True)
    rig.gateway_answers()
    assert (len(rig.calls), rig.claim.confirmed) == (1, None)


@pytest.mark.parametrize("cib", [POWER_DEVICE, NO_FENCING], ids=["with fencing", "without fencing"])
def test_a_node_that_has_lost_its_ping_node_too_does_not_take_over_or_freeze(cib: str) -> None:
    rig = cut_off(cib)
    assert rig.step(60_000) == []
    assert (rig.claim.confirmed, rig.claim.may_fence(), rig.claim.freezes) == (None, False, False)
    assert any("node fence b --confirm" in notice for notice in rig.state.notices.values())
    assert rig.claim.waiting(B) == (work.CONFIRMATION, None)


def test_a_node_stays_cut_off_while_it_asks_again_after_a_pause() -> None:
    rig = cut_off()
    rig.state.ping_nodes.on_gap()
    assert rig.step(60_000) == []
    assert rig.claim.waiting(B) == (work.CONFIRMATION, None)


def test_the_administrator_overrules_a_silent_ping_node() -> None:
    rig = cut_off()
    assert rig.claim.on_confirmed_by_hand(B, "root")
    assert (rig.claim.freezes, rig.state.notices) == (True, {})


def test_a_silent_ping_node_does_not_matter_once_the_peer_is_back() -> None:
    rig = cut_off()
    rig.hear(B)
    assert rig.claim.freezes
    rig.step()
    assert rig.state.notices == {}


def test_the_peer_gets_a_deadtime_to_be_heard_after_the_ping_node_answers_again() -> None:
    rig = cut_off()
    assert rig.gateway_answers() == []
    assert (rig.state.notices, rig.claim.deadline(rig.now)) == ({}, rig.now + rig.settings.deadtime_ms)
    assert rig.step(rig.settings.deadtime_ms - 1) == []
    rig.step(1)
    assert len(rig.calls) == 1


@pytest.mark.parametrize(
    ("delay_ms", "wait_ms"),
    [pytest.param(3_000, 3_000, id="it lasts in full"), pytest.param(0, 600, id="it lasts at least a deadtime")],
)
def test_the_takeover_delay_begins_anew_when_the_ping_node_answers_again(delay_ms: int, wait_ms: int) -> None:
    rig = cut_off(NO_FENCING, delay_ms)
    rig.step(60_000)
    rig.gateway_answers()
    assert_takes_over_after(rig, wait_ms)
