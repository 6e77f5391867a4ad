"""What a DC sends to a follower: entries, or a checkpoint as the last resort. `tests.core.log_rig` explains logs."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hashelld.wire.codec import ENVELOPE_BYTES_MAX
from hashelld.wire.log import Earlier, Operation
from hashelld.wire.peer import Append, Appended, Install
from tests.core.consensus.replication_rig import Dc
from tests.core.log_rig import crowded, version
from tests.core.node_rig import ADMIN, SECOND, B


def entries(dc: Dc, after: int, count: int | None = None) -> Append:
    log = dc.state.log
    return Append(*log.point(after), log.entries_after(after)[:count], log.acknowledged)


def refusal(stored: str, refused: str) -> Appended:
    return Appended(version(stored), matches=False, refused=version(refused))


def test_a_peer_of_which_nothing_is_known_is_asked_for_the_newest_entry() -> None:
    dc = Dc("1]1|3")
    dc.replication.send(dc.now, B)
    assert dc.take().sent == [(B, entries(dc, after=3))]


def test_a_peer_is_sent_what_it_lacks_until_it_has_the_whole_log() -> None:
    dc = Dc("1]1|33")
    dc.answer("b", refusal("", "1133"))
    assert dc.report("b", "11").sent == [(B, entries(dc, after=2))]
    assert dc.report("b", "1133") == []


@pytest.mark.parametrize(
    ("log", "stored", "refused", "is_installed"),
    [
        pytest.param("11]3|3", "1122", "1133", False, id="entries if its log differs after the base"),
        pytest.param("11]3|3", "11", "1133", False, id="entries if its log ends at the base"),
        pytest.param("113|3", "", "", False, id="entries if nothing is compacted"),
        pytest.param("11]3|3", "1", "1133", True, id="the checkpoint if its log ends before the base"),
        pytest.param("11]3|3", "1222", "11", True, id="the checkpoint if it refuses the base"),
    ],
)
def test_a_peer_that_refuses_gets_all_entries_or_the_checkpoint_each_time(
    log: str, stored: str, refused: str, is_installed: bool
) -> None:
    dc = Dc(log)
    base = dc.state.log.base
    expected = Install(base, version("113")) if base and is_installed else entries(dc, dc.state.log.base_serial)
    assert dc.answer("bb", refusal(stored, refused)).sent_to(B) == [expected, expected]


@pytest.mark.parametrize("answer", [Appended(version("1"), matches=True), refusal("", "")])
def test_an_answer_from_before_a_compaction_does_not_call_for_the_checkpoint(answer: Appended) -> None:
    dc = Dc("1" * 400 + "|")
    dc.answer("b", answer)
    dc.state.compact()
    dc.replication.send(dc.now, B)
    assert dc.take().sent_to(B) == [entries(dc, after=200)]


def test_with_a_large_configuration_entries_are_sent_in_parts_once_the_peers_position_is_known() -> None:
    dc = Dc("1111111|", {1: crowded()})
    assert dc.answer("b", refusal("1", "1111111")).sent_to(B) == [entries(dc, after=0)]
    assert dc.report("b", "1").sent_to(B) == [entries(dc, after=1, count=4)]


def test_entries_that_exceed_a_message_are_sent_in_parts_or_as_the_newest_checkpoint() -> None:
    """A part could end before the base of a peer whose position is unknown, and would get no answer."""
    dc = Dc("1")
    log = dc.state.log
    dc.order(Operation(ADMIN, "x" * ENVELOPE_BYTES_MAX))
    dc.order()
    assert dc.answer("b", refusal("", "144")).sent_to(B) == [entries(dc, after=0, count=1)]
    log.acknowledge(version("14"))
    assert log.applied is not None
    assert dc.answer("b", refusal("", "144")).sent_to(B) == [Install(log.applied, version("14"))]
    assert dc.report("b", "1").sent_to(B) == [entries(dc, after=1, count=1)]


@pytest.mark.parametrize("too_large", ["base", "entries"])
def test_a_checkpoint_that_stands_in_for_too_much_data_is_sent_without_the_history(too_large: str) -> None:
    dc = Dc("1|")
    log, huge = dc.state.log, Operation(ADMIN, "x" * ENVELOPE_BYTES_MAX)
    assert log.tail is not None
    kept = replace(log.entries[0], change=huge) if too_large == "base" else log.entries[0]
    log.install(replace(log.tail, earlier=Earlier(log.cib, (kept,))))
    dc.order(stored_by="ac")
    dc.order(huge if too_large == "entries" else None)
    dc.acknowledge()
    (sent,) = dc.answer("b", refusal("" if too_large == "base" else "1", "144")).sent_to(B)
    assert isinstance(sent, Install)
    assert (sent.checkpoint.version, sent.checkpoint.earlier is None) == (version("14"), True)


def test_a_message_is_due_after_a_while_and_at_once_for_a_new_incarnation() -> None:
    dc = Dc()
    dc.replication.send(dc.now, B)
    assert not dc.replication.is_due(dc.now + dc.settings.again_ms - 1, B)
    assert dc.replication.is_due(dc.now + dc.settings.again_ms, B)
    dc.hear("b", incarnation=SECOND)
    assert dc.replication.is_due(dc.now, B)


@pytest.mark.parametrize(
    ("before", "answer", "is_known"),
    [
        pytest.param("13", Appended(version("13"), matches=True), True, id="a second report of the whole log is"),
        pytest.param("1", Appended(version("13"), matches=True), False, id="the first one is not"),
        pytest.param("13", Appended(version("1"), matches=True), False, id="a report of a part is not"),
        pytest.param("13", refusal("13", "13"), False, id="a refusal is not"),
    ],
)
def test_an_answer_is_known_only_if_it_says_nothing_new(before: str, answer: Appended, is_known: bool) -> None:
    dc = Dc("13|")
    dc.report("b", before)
    assert dc.replication.is_known(B, answer) is is_known


@pytest.mark.parametrize(("applied", "is_applying"), [(1, True), (2, False), (None, False)])
def test_a_peer_is_applying_while_it_reports_less_than_is_acknowledged(applied: int | None, is_applying: bool) -> None:
    dc = Dc("13|")
    dc.answer("b", Appended(version("13"), matches=True, applied=applied))
    assert dc.replication.is_applying(B) is is_applying


def test_a_peer_that_reports_entries_is_not_empty_whatever_its_last_beat_said() -> None:
    dc = Dc()
    dc.hear("b", cluster="")
    dc.report("b", "1")
    assert not dc.state.is_blank(B)
