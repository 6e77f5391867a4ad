"""The outbox: effects keep their order, and wait for the disk."""

from __future__ import annotations

import pytest

from hashelld.core.effects import (
    Announce,
    Exit,
    KeepAttributes,
    KillAgent,
    Note,
    Persist,
    Reply,
    RunAgent,
    SelfFence,
    Send,
    SetBeat,
)
from hashelld.core.outbox import Outbox
from hashelld.model.ids import NO_EPOCH, NO_VERSION
from hashelld.wire.client import AgentTold, Done, Refused
from hashelld.wire.peer import Appended, BeatContent, Body, Envelope, Pulse
from tests.core.node_rig import FIRST, A, B


def persist(token: int) -> Persist:
    return Persist(token=token)


def send(body: Body) -> Send:
    return Send(Envelope("", A, FIRST, B, FIRST, NO_EPOCH, 0, 0, body))


STORED, PULSE = send(Appended(NO_VERSION, matches=True)), send(Pulse())
NOTE = Note("something")
BEAT = SetBeat(BeatContent("", "", NO_EPOCH, NO_VERSION, (), is_quorate_dc=False, is_voter=True))
REPLY = Reply(b"shell", 1, Done())
AGENT = RunAgent(run=1, argv=("agent", "start"), timeout_ms=1000)


def test_effects_leave_in_order_when_nothing_is_written() -> None:
    assert Outbox().feed([NOTE, REPLY, NOTE]) == [NOTE, REPLY, NOTE]


def test_effects_after_a_write_wait_for_it() -> None:
    outbox = Outbox()
    assert outbox.feed([NOTE, persist(1), REPLY, NOTE]) == [NOTE, persist(1)]
    assert outbox.on_persisted(1) == [REPLY, NOTE]


@pytest.mark.parametrize("answer", [Reply(b"agent", 1, AgentTold()), Reply(b"agent", 1, Done(), is_prompt=True)])
def test_an_agent_is_answered_during_a_write_but_after_its_attributes_are_kept(answer: Reply) -> None:
    assert Outbox().feed([persist(1), answer, KeepAttributes(None)]) == [KeepAttributes(None), answer, persist(1)]


def test_agents_do_not_wait_for_a_write() -> None:
    """An agent that started only after a slow write might no longer be wanted."""
    outbox = Outbox()
    assert outbox.feed([persist(1), REPLY, AGENT]) == [AGENT, persist(1)]
    assert outbox.feed([KillAgent(1)]) == [KillAgent(1)]
    assert outbox.on_persisted(1) == [REPLY]


def test_later_effects_wait_for_the_write_too() -> None:
    outbox = Outbox()
    outbox.feed([persist(1)])
    assert outbox.feed([REPLY]) == []
    assert outbox.feed([]) == []
    assert outbox.on_persisted(1) == [REPLY]


def test_a_second_write_begins_when_the_first_is_done() -> None:
    outbox = Outbox()
    assert outbox.feed([persist(1), NOTE, persist(2), REPLY]) == [persist(1)]
    assert outbox.on_persisted(1) == [NOTE, persist(2)]
    assert outbox.on_persisted(2) == [REPLY]


def test_beats_that_waited_for_a_failed_write_are_not_sent() -> None:
    """They would tell the other nodes of a version that was never stored."""
    outbox = Outbox()
    outbox.feed([persist(1), BEAT, NOTE])
    assert outbox.on_store_failed() == [NOTE]
    assert outbox.feed([BEAT]) == [BEAT]


def test_reports_of_writes_out_of_order_raise() -> None:
    outbox = Outbox()
    outbox.feed([persist(1)])
    with pytest.raises(AssertionError, match="in order"):
        outbox.on_persisted(2)


def test_a_report_without_a_write_raises() -> None:
    with pytest.raises(AssertionError, match="nobody asked"):
        Outbox().on_persisted(1)


def test_after_a_failed_write_what_depends_on_it_is_refused_and_agents_are_still_killed() -> None:
    outbox = Outbox()
    kill, leave = KillAgent(1), Exit(1, "disk")
    outbox.feed([persist(1), REPLY, NOTE])
    refusal, *rest = outbox.on_store_failed()
    assert isinstance(refusal, Reply)
    assert isinstance(refusal.answer, Refused)
    assert (refusal.client, refusal.ticket, refusal.answer.code, rest) == (b"shell", 1, "lost", [NOTE])
    assert outbox.feed([persist(2), REPLY, kill, NOTE, leave]) == [kill, refusal, NOTE, leave]


def test_after_a_failed_write_other_requests_are_answered() -> None:
    """An agent may have to ask the daemon before it can stop its resource."""
    outbox = Outbox()
    outbox.feed([persist(1)])
    outbox.on_store_failed()
    assert outbox.feed([REPLY]) == [REPLY]


def test_a_message_waits_for_a_write_but_a_pulse_and_a_reset_do_not() -> None:
    outbox, reset = Outbox(), SelfFence("no quorum")
    assert outbox.feed([persist(1), STORED, PULSE, reset]) == [PULSE, reset, persist(1)]
    assert outbox.on_persisted(1) == [STORED]


def test_after_a_failed_write_only_pulses_are_sent() -> None:
    """The DC would count a copy that is not on disk."""
    outbox = Outbox()
    outbox.feed([persist(1), STORED])
    assert outbox.on_store_failed() == []
    assert outbox.feed([STORED, Announce(()), PULSE]) == [PULSE]
