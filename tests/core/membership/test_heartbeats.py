"""Heartbeats: sequence numbers, echoes, replays and older incarnations."""

from __future__ import annotations

from hashelld.core.membership.heartbeats import (
    HURRY_FACTOR,
    HURRY_MS,
    MISSED_TOLERATED,
    PACE_MS_MIN,
    RECENT,
    REMEMBERED_MAX,
    Heartbeats,
)
from hashelld.model.ids import NO_EPOCH, NO_INCARNATION, NO_VERSION, Incarnation, NodeId
from hashelld.wire.peer import Beat, BeatContent


A, B = NodeId("a"), NodeId("b")
FIRST, SECOND = Incarnation(1, "first"), Incarnation(2, "second")
WALL_MS = 1_795_000_000_000
CONTENT = BeatContent("", "file", NO_EPOCH, NO_VERSION, (), False, False)


def heartbeats(node: NodeId = A, incarnation: Incarnation = FIRST) -> Heartbeats:
    return Heartbeats(node, incarnation)


def beat(
    sequence: int, *, incarnation: Incarnation = FIRST, echo: int = 0, echo_incarnation: Incarnation = NO_INCARNATION
) -> Beat:
    return Beat(B, incarnation, sequence, echo_incarnation, echo, CONTENT, WALL_MS)


def test_beats_to_all_peers_carry_the_same_new_sequence_number() -> None:
    machine = heartbeats()
    first = machine.next_beats(1000, WALL_MS, CONTENT, (B, NodeId("c")))
    second = machine.next_beats(1100, WALL_MS, CONTENT, (B,))
    assert [(peer, b.sequence) for peer, b in first] == [("b", 1), ("c", 1)]
    assert second[0][1].sequence == 2
    assert machine.sent_ms(1) == 1000
    assert machine.sent_ms(2) == 1100


def test_a_beat_echoes_the_newest_beat_of_its_receiver() -> None:
    machine = heartbeats()
    machine.on_beat(1000, beat(7))
    (_, sent), (_, other) = machine.next_beats(1010, WALL_MS, CONTENT, (B, NodeId("c")))
    assert (sent.echo_incarnation, sent.echo) == (FIRST, 7)
    assert (other.echo_incarnation, other.echo) == (NO_INCARNATION, 0)


def test_an_echo_shows_when_the_echoed_beat_was_sent() -> None:
    machine = heartbeats()
    machine.next_beats(1000, WALL_MS, CONTENT, (B,))
    heard = machine.on_beat(1020, beat(1, echo=1, echo_incarnation=FIRST))
    assert heard is not None
    assert (heard.echoed_ms, heard.at_ms, heard.wall_ms) == (1000, 1020, WALL_MS)


def test_an_echo_for_an_earlier_incarnation_is_ignored() -> None:
    machine = heartbeats(incarnation=SECOND)
    machine.next_beats(1000, WALL_MS, CONTENT, (B,))
    heard = machine.on_beat(1020, beat(1, echo=1, echo_incarnation=FIRST))
    assert heard is not None
    assert heard.echoed_ms is None


def test_an_echo_of_a_beat_that_was_never_sent_is_ignored() -> None:
    heard = heartbeats().on_beat(1020, beat(1, echo=9, echo_incarnation=FIRST))
    assert heard is not None
    assert heard.echoed_ms is None


def test_repeated_and_late_beats_are_dropped_and_counted() -> None:
    machine = heartbeats()
    assert machine.on_beat(1000, beat(5)) is not None
    assert machine.on_beat(1001, beat(5)) is None
    assert machine.on_beat(1002, beat(4)) is None
    assert machine.on_beat(1003, beat(6)) is not None
    assert machine.dropped == 2


def test_beats_of_an_older_incarnation_are_dropped() -> None:
    machine = heartbeats()
    machine.on_beat(1000, beat(500))
    assert machine.on_beat(1001, beat(1, incarnation=SECOND)) is not None
    assert machine.newest_from(B) == (SECOND, 1)
    assert machine.on_beat(1002, beat(501)) is None


def test_a_node_ignores_its_own_beats() -> None:
    machine = heartbeats(node=B)
    assert machine.on_beat(1000, beat(1)) is None
    assert machine.dropped == 0


def test_a_node_that_has_heard_no_beats() -> None:
    assert heartbeats().newest_from(B) == (NO_INCARNATION, 0)
    assert heartbeats().sent_ms(1) is None


def test_only_recently_sent_beats_are_remembered() -> None:
    machine = heartbeats()
    for now in range(REMEMBERED_MAX + 1):
        machine.next_beats(now, WALL_MS, CONTENT, (B,))
    assert machine.sent_ms(1) is None
    assert machine.sent_ms(2) == 1
    assert machine.sent_ms(REMEMBERED_MAX + 1) == REMEMBERED_MAX


def heard_by(machine: Heartbeats, sequences: range | list[int], *, missed: int = 0, at: int = 1_000) -> int:
    """Receive these beats of b, which report `missed` of ours as lost; return how many of b's we report as lost."""
    for number in sequences:
        beat_of_b = Beat(B, FIRST, number, FIRST, 0, CONTENT, WALL_MS, missed)
        machine.on_beat(at, beat_of_b)
    ((_, sent),) = machine.next_beats(at, WALL_MS, CONTENT, (B,))
    return sent.missed


def test_beats_report_how_many_recent_ones_were_lost() -> None:
    assert heard_by(heartbeats(), range(1, 40)) == 0
    assert heard_by(heartbeats(), [1, 2, 5, 6, 9]) == 4
    assert heard_by(heartbeats(), [1, 200]) == RECENT - 1
    machine = heartbeats()
    assert heard_by(machine, [1, 5]) == 3
    assert heard_by(machine, range(6, 6 + RECENT)) == 0, "older losses do not count"


def test_the_count_of_lost_beats_begins_again_after_a_restart() -> None:
    machine = heartbeats()
    assert heard_by(machine, [1, 9]) == 7
    machine.on_beat(1_000, beat(70, incarnation=SECOND))
    ((_, sent),) = machine.next_beats(1_000, WALL_MS, CONTENT, (B,))
    assert sent.missed == 0


def test_a_node_whose_beats_are_lost_sends_more_for_a_while() -> None:
    machine = heartbeats()
    heard_by(machine, [1], missed=MISSED_TOLERATED, at=1_000)
    assert machine.pace_ms(1_000, 100) == 100, "a single loss is normal"
    heard_by(machine, [2], missed=MISSED_TOLERATED + 1, at=1_000)
    assert machine.pace_ms(1_000, 100) == 100 // HURRY_FACTOR
    assert machine.pace_ms(1_000, 10) == PACE_MS_MIN
    assert machine.pace_ms(1_000 + HURRY_MS, 100) == 100


def test_beats_that_an_earlier_incarnation_lost_do_not_count() -> None:
    machine = heartbeats(incarnation=SECOND)
    heard_by(machine, [1], missed=RECENT)
    assert machine.pace_ms(1_000, 100) == 100
