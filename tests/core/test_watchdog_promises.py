"""A peer's watchdog counts only on a promise that it has made, and from which no acknowledged entry has released it."""

from __future__ import annotations

from typing import Any

import pytest

from hashelld.core.effects import Remembered
from hashelld.core.settings import Watchdog
from hashelld.core.watchdog_promises import binds
from hashelld.model.ids import NO_VERSION, Epoch, Incarnation, NodeId, Version
from hashelld.wire.log import Barrier, Change, ElectorateChange
from hashelld.wire.peer import WatchdogPromise
from tests.core.node_rig import FIRST, FOUNDED, SECOND, A, B, E, NodeRig, commit, voters


OFFICE, LATER_OFFICE = Epoch(2, A), Epoch(3, A)
FOUNDING = Version(FOUNDED, 1)
RELEASE, BIND = commit("property maintenance-mode=true"), commit("property maintenance-mode=false")
FORCE_START = ElectorateChange(voters("a"), "forced", is_forced=True)


def guarded(**more: Any) -> NodeRig:
    return NodeRig(settings={"watchdog": Watchdog()}, **more)


def says(rig: NodeRig, **beat: Any) -> bool:
    """A beat of b is read. Has anything to be stored?"""
    rig.hear(B, **beat)
    return rig.state.watchdog_promises.read_beats()


def promised() -> NodeRig:
    rig = guarded()
    says(rig, ends_itself=True)
    return rig


def counts(rig: NodeRig, epoch: Epoch = OFFICE) -> bool:
    return not rig.state.watchdog_promises.objection(B, epoch)


@pytest.mark.parametrize(
    ("cib", "two_node", "is_bound"),
    [
        *((f"property no-quorum-policy={policy}", False, True) for policy in ("stop", "suicide", "fence")),
        *((f"property no-quorum-policy={policy}", False, False) for policy in ("freeze", "ignore", "demote")),
        ("property no-quorum-policy=stop", True, False),
        ("property maintenance-mode=true", False, False),
        ("node a attributes maintenance=true", False, True),
        ("node b attributes maintenance=true", False, False),
        ("node b attributes maintenance=true\nproperty stonith-watchdog-timeout=60s", False, True),
    ],
)
def test_a_node_is_bound_if_it_has_to_stop_everything_without_quorum(cib: str, two_node: bool, is_bound: bool) -> None:
    rig = guarded(electorate=voters("ab", two_node=two_node), cib=cib)
    assert binds(rig.state.log.applied, B, rig.settings) == is_bound


def test_silence_is_no_promise_but_a_node_counts_on_its_own_watchdog() -> None:
    promises = guarded().state.watchdog_promises
    assert not promises.read_beats()
    assert "no connected node has heard b promise" in promises.objection(B, OFFICE)
    assert promises.objection(A, OFFICE) == ""


@pytest.mark.parametrize(
    ("beat", "holds"),
    [
        pytest.param({}, True, id="it promises for the newest version"),
        pytest.param({"stored": Version(FOUNDED, 3)}, True, id="all entries since its version bind it"),
        pytest.param({"stored": FOUNDING}, False, id="an entry since its version releases it"),
        pytest.param({"stored": Version(Epoch(1, A), 3)}, False, id="this log lacks its version"),
        pytest.param({"ends_itself": False}, False, id="it promises nothing"),
        pytest.param({"timings": "other"}, False, id="it has other timers"),
    ],
)
def test_a_promise_in_a_beat_counts_and_is_stored_once(beat: dict[str, Any], holds: bool) -> None:
    rig = guarded(log=[RELEASE, BIND, Barrier()])
    assert says(rig, **{"ends_itself": True} | beat) == holds
    assert counts(rig) == holds
    assert not says(rig)


def test_a_promise_for_a_pending_entry_counts_when_that_is_acknowledged() -> None:
    rig = guarded(pending=[Barrier()])
    assert (says(rig, ends_itself=True), counts(rig)) == (False, False)
    rig.state.log.acknowledge(rig.state.log.version)
    assert (rig.state.watchdog_promises.read_beats(), counts(rig)) == (True, True)


@pytest.mark.parametrize(
    ("beat", "holds"),
    [
        pytest.param({}, True, id="the daemon cannot take it back"),
        pytest.param({"ends_itself": True, "stored": NO_VERSION}, True, id="a void promise does not replace it"),
        pytest.param({"incarnation": SECOND}, True, id="it passes to the next daemon"),
        pytest.param({"incarnation": SECOND, "timings": "other"}, False, id="the next daemon has other timers"),
    ],
)
def test_a_promise_holds_whatever_its_daemon_says(beat: dict[str, Any], holds: bool) -> None:
    rig = promised()
    is_unstored = says(rig, **{"ends_itself": False} | beat)
    assert (counts(rig), is_unstored) == (holds, not holds)


@pytest.mark.parametrize(
    ("changes", "holds"),
    [
        pytest.param([Barrier(), BIND], True, id="all entries bind it"),
        pytest.param([RELEASE], False, id="an entry releases it"),
        pytest.param([RELEASE, BIND], False, id="it may have missed the entry that binds it again"),
        pytest.param([FORCE_START], False, id="it may have entries that a force-start has lost"),
    ],
)
def test_only_acknowledged_entries_end_a_promise(changes: list[Change], holds: bool) -> None:
    rig = promised()
    newest = rig.add(*changes, is_acknowledged=False)
    assert counts(rig)
    rig.state.log.acknowledge(newest)
    assert counts(rig) == holds
    rig.state.watchdog_promises.follow_log(None)
    assert rig.state.watchdog_promises.all() == {B: WatchdogPromise(FIRST, newest if holds else NO_VERSION)}


@pytest.mark.parametrize(
    ("is_lost", "change", "epoch", "office", "holds"),
    [
        pytest.param(True, RELEASE, OFFICE, OFFICE, True, id="this DC released it after it was lost"),
        pytest.param(False, RELEASE, OFFICE, OFFICE, False, id="it was lost only after the release"),
        pytest.param(True, RELEASE, FOUNDED, OFFICE, False, id="an earlier DC released it"),
        pytest.param(True, RELEASE, OFFICE, None, False, id="this node is not DC"),
        pytest.param(True, FORCE_START, OFFICE, OFFICE, False, id="a force-start leaves it unknown"),
    ],
)
def test_a_dc_ignores_a_release_that_the_node_cannot_know_of(
    is_lost: bool, change: Change, epoch: Epoch, office: Epoch | None, holds: bool
) -> None:
    rig = promised()
    if is_lost:
        rig.lose(B)
    rig.add(change, epoch=epoch)
    rig.state.watchdog_promises.follow_log(office)
    rig.lose(B)
    assert counts(rig) == holds
    assert not counts(rig, LATER_OFFICE)


def test_a_release_counts_once_the_node_has_been_back() -> None:
    rig = promised()
    rig.lose(B)
    rig.add(RELEASE, epoch=OFFICE)
    rig.state.watchdog_promises.follow_log(OFFICE)
    says(rig)
    assert not counts(rig)
    rig.lose(B)
    assert not counts(rig)


@pytest.mark.parametrize(
    ("promise", "remembered", "holds"),
    [
        pytest.param(WatchdogPromise(FIRST, FOUNDING), FIRST, True, id="it is of the newest daemon that is known"),
        pytest.param(WatchdogPromise(FIRST, FOUNDING), SECOND, False, id="nobody has heard what a later daemon says"),
        pytest.param(WatchdogPromise(FIRST, FOUNDING, "other"), FIRST, False, id="the timers have changed"),
        pytest.param(None, FIRST, False, id="none is stored"),
    ],
)
def test_a_stored_promise_counts_after_a_restart(
    promise: WatchdogPromise | None, remembered: Incarnation, holds: bool
) -> None:
    assert counts(guarded(stored={"remembered": {B: Remembered(remembered, FOUNDING, False, promise)}})) == holds


def test_the_promise_of_a_daemon_that_is_heard_counts_although_its_counter_has_gone_back() -> None:
    rig = guarded(stored={"remembered": {B: Remembered(SECOND, FOUNDING)}})
    says(rig, ends_itself=True)
    assert counts(rig)


@pytest.mark.parametrize(
    ("known", "node", "told", "is_taken"),
    [
        pytest.param((FIRST, NO_VERSION), B, (FIRST, FOUNDING), True, id="the same daemon has promised since"),
        pytest.param((FIRST, FOUNDING), B, (FIRST, NO_VERSION), False, id="the other node has missed the promise"),
        pytest.param((FIRST, FOUNDING), B, (SECOND, NO_VERSION), True, id="a later daemon has none"),
        pytest.param((SECOND, NO_VERSION), B, (FIRST, FOUNDING), False, id="only an earlier daemon had one"),
        pytest.param((FIRST, FOUNDING), E, (FIRST, FOUNDING), False, id="the node is no peer"),
    ],
)
def test_what_another_node_tells_is_taken_if_it_is_newer(
    known: tuple[Incarnation, Version], node: NodeId, told: tuple[Incarnation, Version], is_taken: bool
) -> None:
    promises = guarded().state.watchdog_promises
    promises.merge({B: WatchdogPromise(*known)})
    promises.merge({node: WatchdogPromise(*told)})
    assert promises.all() == {B: WatchdogPromise(*(told if is_taken else known))}


def test_a_node_without_a_watchdog_counts_on_none() -> None:
    rig = NodeRig()
    says(rig, ends_itself=True)
    rig.state.watchdog_promises.merge({B: WatchdogPromise(FIRST, FOUNDING)})
    assert not counts(rig)
