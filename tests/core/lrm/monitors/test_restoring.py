"""Only a monitor that has seen its address, on a node that is entitled to run it, may put it back."""

from __future__ import annotations

import pytest

from hashelld.agents.signs import AddressSign
from hashelld.core.effects import RunAgent
from hashelld.core.lrm.monitors.restoring import RESTORE_TRIES_MAX, RESTORED_WITHIN_MS
from hashelld.model.addresses.floating import ADDRESS, RESTORE, RESTORED, WAITS_UNTIL, Restore
from hashelld.model.history import OCF_NOT_RUNNING
from tests.core.lrm.lrm_rig import VIP, Rig, act, probe, watch


MONITOR = "vip_monitor_10000"
SIGN = AddressSign("10.0.0.9", 27, 2, needs_link=True)
DEADTIME_MS = 600


@pytest.fixture
def rig() -> Rig:
    made = Rig()
    made.order(act(agent=ADDRESS))
    made.end("vip_start_0")
    made.order(watch(agent=ADDRESS))
    assert permission(made) is None
    made.end(MONITOR, stdout=SIGN.line)
    return made


def running(rig: Rig) -> RunAgent:
    (agent,) = rig.running.values()
    return agent


def permission(rig: Rig) -> str | None:
    return running(rig).environment.get(RESTORE)


def remove(rig: Rig, after_ms: int = 2_000) -> str | None:
    rig.now += after_ms
    rig.lose(SIGN)
    return permission(rig)


def test_an_address_that_is_put_back_is_logged_and_watched_and_no_failure(rig: Rig):
    changes = rig.changes
    assert remove(rig) == Restore.ALLOWED
    rig.end(MONITOR, stdout=RESTORED + SIGN.line)
    assert [note.event for note in rig.noticed] == ["watch.noticed", "address.restored"]
    assert (rig.watched, rig.changes) == ({VIP: SIGN}, changes)


def test_the_wait_for_a_link_is_not_taken_from_the_timeout(rig: Rig):
    remove(rig)
    assert running(rig).environment[WAITS_UNTIL] == str(rig.now + DEADTIME_MS)
    assert running(rig).timeout_ms == watch().timeout_ms + DEADTIME_MS


def test_a_node_without_a_dc_puts_nothing_back(rig: Rig):
    rig.has_dc = False
    assert remove(rig) is None


def test_an_unmanaged_address_is_not_put_back(rig: Rig):
    rig.unmanaged.add(VIP)
    assert remove(rig) is None


def test_an_address_that_has_failed_is_not_put_back(rig: Rig):
    remove(rig)
    rig.end(MONITOR, OCF_NOT_RUNNING)
    rig.at(rig.now + 10_000)
    assert permission(rig) is None


def test_a_stop_ends_the_monitor_that_may_put_it_back(rig: Rig):
    remove(rig)
    run = running(rig).run
    assert (rig.order(act("stop", agent=ADDRESS)), rig.killed) == ([], [run])
    rig.end(MONITOR, None)
    rig.end("vip_stop_0")
    assert rig.lose(SIGN) + rig.at(rig.now + 60_000) == []


def test_a_probe_waits_for_the_link_but_puts_nothing_back(rig: Rig):
    rig.order(probe(agent=ADDRESS))
    assert (WAITS_UNTIL in running(rig).environment, permission(rig)) == (True, None)


def test_a_monitor_of_the_stopped_role_puts_nothing_back():
    rig = Rig()
    rig.order(watch(agent=ADDRESS, expected_rc=OCF_NOT_RUNNING))
    rig.end(MONITOR, OCF_NOT_RUNNING)
    rig.at(10_000)
    assert permission(rig) is None


@pytest.mark.parametrize(
    ("pause_ms", "last"), [(2_000, Restore.TOO_OFTEN), (RESTORED_WITHIN_MS // RESTORE_TRIES_MAX, Restore.ALLOWED)]
)
def test_only_frequent_removals_end_the_permission(rig: Rig, pause_ms: int, last: Restore):
    for _ in range(RESTORE_TRIES_MAX):
        assert remove(rig, pause_ms) == Restore.ALLOWED
        rig.end(MONITOR, stdout=RESTORED + SIGN.line)
    assert remove(rig, pause_ms) == last
