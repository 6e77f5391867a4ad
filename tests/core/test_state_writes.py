"""What a node promises, stores and sends, and when a write counts as done. `tests.core.log_rig` explains logs."""

from __future__ import annotations

import pytest

from hashelld.core.effects import Level, Note, SelfFence, Send
from hashelld.core.log import COMPACT_AT
from hashelld.core.settings import Watchdog
from hashelld.model.ids import NO_EPOCH, NO_VERSION, Epoch, NodeId
from hashelld.wire.log import Barrier
from hashelld.wire.peer import Appended, Envelope, Pulse
from tests.core.log_rig import LogRig, epoch, reform, version
from tests.core.node_rig import CLUSTER, FIRST, SECOND, A, B, C, next_entry, nodes, voters


ANSWER = Appended(NO_VERSION, matches=True)


def append(node: LogRig, count: int = 1) -> None:
    for _ in range(count):
        node.state.append(next_entry(node.state.log, Barrier(), epoch(4)))


@pytest.mark.parametrize(
    ("number", "voted", "dc", "is_written"),
    [
        pytest.param(3, None, B, False, id="the same promise is not written again"),
        pytest.param(3, C, B, True, id="a vote for the same number keeps the DC"),
        pytest.param(4, C, "", True, id="a higher number has no DC yet"),
    ],
)
def test_a_promise_is_stored_with_its_vote(number: int, voted: NodeId | None, dc: NodeId, is_written: bool) -> None:
    node = LogRig("13|")
    node.state.accept(epoch(3))
    node.state.promise(number, voted)
    written = [(number, voted)] if is_written else []
    assert [(write.promised, write.voted) for write in node.take().writes] == written
    assert (node.state.epoch, node.state.highest) == (Epoch(number, dc), number)


def test_taking_a_promise_back_raises() -> None:
    state = LogRig("13|").state
    with pytest.raises(AssertionError, match="never taken back"):
        state.promise(2, B)
    with pytest.raises(AssertionError, match="never taken back"):
        state.accept(epoch(2))


@pytest.mark.parametrize(
    ("log", "number", "voted"),
    [
        pytest.param("1|", 3, C, id="the vote for the same number stays"),
        pytest.param("1|", 5, None, id="the vote for a lower number is dropped"),
        pytest.param("", 5, C, id="a founder keeps its vote"),
    ],
)
def test_accepting_a_dc_promises_its_epoch(log: str, number: int, voted: NodeId | None) -> None:
    state = LogRig(log, promised=3, voted=C).state
    state.accept(epoch(number))
    assert (state.promised, state.epoch, state.voted) == (number, epoch(number), voted)


def test_promises_and_entries_count_as_stored_only_when_their_own_write_is_done() -> None:
    node = LogRig("1|")
    state, seen = node.state, []
    append(node)
    state.promise(5, B)
    append(node)
    for _ in range(4):
        seen.append((state.stored_serial, state.is_promise_stored, state.is_writing))
        node.finish_writes(1)
    assert seen == [(1, False, True), (2, False, True), (2, True, True), (3, True, False)]


@pytest.mark.parametrize(
    ("log", "names", "told", "can_withdraw"),
    [
        pytest.param("1|22", "ab", "1", True, id="it may with a quorum of the previous electorate"),
        pytest.param("1|22", "ade", "1", False, id="not without that quorum"),
        pytest.param("12|2", "ab", "1", False, id="not if the change is acknowledged"),
        pytest.param("1|22", "ab", "12", False, id="not if others know that it is"),
        pytest.param("1|12", "ab", "1", False, id="not if another DC has ordered it"),
        pytest.param("1|23", "ab", "1", False, id="not if another DC has ordered something after it"),
        pytest.param("", "abcde", "", False, id="not without a log"),
    ],
)
def test_a_node_may_withdraw_only_its_own_unacknowledged_change_of_the_electorate(
    log: str, names: str, told: str, can_withdraw: bool
) -> None:
    assert LogRig(log, {2: reform("abcde")}).state.can_withdraw(nodes(names), version(told)) is can_withdraw


def test_a_withdrawn_change_stays_on_disk_until_the_next_entry_replaces_it() -> None:
    node = LogRig("1|22", {2: reform("abcde")})
    node.state.withdraw()
    assert (node.state.electorate, node.take().writes) == (voters("abc"), [])
    append(node, 2)
    assert [write.truncate_after for write in node.take().writes] == [version("1"), None]


def test_the_write_of_a_dropped_entry_does_not_count_for_the_entry_that_replaces_it() -> None:
    node = LogRig("1|2", {2: reform("abcde")})
    append(node)
    node.state.withdraw()
    append(node)
    node.finish_writes(1)
    assert node.state.stored_serial < 2
    node.finish_writes()
    assert node.state.stored_serial == 2


@pytest.mark.parametrize(
    ("is_broken", "stored_serial", "told"),
    [
        pytest.param(False, 3, "1133", id="the newest one, because beats wait for the disk"),
        pytest.param(True, 3, "113", id="the stored one after a disk failure"),
        pytest.param(True, 1, "", id="none if not even the checkpoint was stored"),
    ],
)
def test_beats_tell_a_version_that_is_on_disk(is_broken: bool, stored_serial: int, told: str) -> None:
    state = LogRig("11]33").state
    state.is_store_broken, state.stored_serial = is_broken, stored_serial
    assert state.told_stored == version(told)


def test_a_new_base_is_stored_once() -> None:
    node = LogRig("1" * COMPACT_AT + "|")
    node.state.compact()
    node.state.compact()
    assert [(write.checkpoint, write.replaces_log) for write in node.take().writes] == [(node.state.log.base, False)]


def test_messages_name_both_incarnations_and_all_but_pulses_have_an_epoch_and_a_sequence_number() -> None:
    node = LogRig("13|")
    node.hear("b", incarnation=SECOND)
    node.state.accept(epoch(3))
    for body in (ANSWER, Pulse(), ANSWER):
        node.state.send(B, body)
    assert node.take() == [
        Send(Envelope(CLUSTER, A, FIRST, B, SECOND, epoch(3), 1, 0, ANSWER)),
        Send(Envelope(CLUSTER, A, FIRST, B, SECOND, NO_EPOCH, 0, 0, Pulse())),
        Send(Envelope(CLUSTER, A, FIRST, B, SECOND, epoch(3), 2, 0, ANSWER)),
    ]


def test_a_lost_peer_is_sent_only_pulses_and_one_that_was_never_heard_nothing() -> None:
    node = LogRig("1|", heard="b")
    node.lose("b")
    for peer in (B, C):
        node.state.send(peer, ANSWER)
        node.state.send(peer, Pulse())
    assert node.take().sent == [(B, Pulse())]


@pytest.mark.parametrize(("watchdog", "effects"), [(Watchdog(), [SelfFence("first")]), (None, [])])
def test_a_node_resets_itself_once_and_only_with_a_watchdog(watchdog: Watchdog | None, effects: list[object]) -> None:
    node = LogRig("1|", settings={"watchdog": watchdog})
    node.state.end("first")
    node.state.end("second")
    assert node.take() == effects


def test_an_event_is_logged_at_its_usual_level_unless_one_is_given() -> None:
    node = LogRig("1|")
    node.state.note("log.fault")
    node.state.note("log.fault", Level.INFO)
    assert [note.level for note in node.take().of(Note)] == [Level.ERROR, Level.INFO]
