"""The threads behind `mon`."""

from __future__ import annotations

import queue
import threading

import pytest

from hashell.errors import Unreachable
from hashell.language.lower import read_cib
from hashell.session.session import Session
from hashell.terminal.mon.jobs import Asks, Done, Happened, Job, Looked, Lost
from hashell.terminal.mon.worker import Worker
from hashelld.wire import client as wire
from tests.shell.memory import MemoryClient, TestAgents


LIMIT_S = 20.0


class Following(MemoryClient):
    """A client whose events the test controls; all its connections lead to the same cluster."""

    def __init__(self):
        super().__init__()
        self.happened = threading.Event()
        self.is_listened_to = threading.Event()
        self.what = "status"
        self.may_tell_status = threading.Event()
        self.may_tell_status.set()
        self.is_gone = False

    def another(self):
        return self

    def ask(self, request, timeout_ms=10_000):
        if self.is_gone:
            raise Unreachable("No hashelld answers.")
        if isinstance(request, wire.GetStatus):
            assert self.may_tell_status.wait(LIMIT_S)
        return super().ask(request, timeout_ms)

    def events(self, timeout_ms):
        self.is_listened_to.set()
        while True:
            if self.happened.wait(timeout_ms / 1000):
                self.happened.clear()
                yield wire.Changed(self.what)
            else:
                yield None


class Followed:
    """A worker for a cluster, and what it tells."""

    def __init__(self):
        self.client = Following()
        self._told = queue.SimpleQueue()
        self.worker = Worker(Session(self.client, agents=TestAgents()), self._told.put)

    def until(self, kind, is_meant=lambda _told: True):
        """Wait for the next news of this kind."""
        while not (isinstance(told := self._told.get(timeout=LIMIT_S), kind) and is_meant(told)):
            pass
        return told


@pytest.fixture
def followed():
    made = Followed()
    made.worker.start()
    made.until(Looked)
    assert made.client.is_listened_to.wait(LIMIT_S), "it has read the first news, for which it needs the status"
    yield made
    made.client.may_tell_status.set()
    made.worker.stop()


def test_a_new_configuration_is_shown_before_the_new_status(followed):
    client = followed.client
    client.may_tell_status.clear()
    client.cib, _ = read_cib("primitive fresh systemd:fresh\n")
    client.what = "cib"
    client.happened.set()
    followed.until(Looked, lambda told: told.report.instances[0].resource == "fresh")


def test_a_command_is_run_and_its_effects_are_told(followed):
    followed.worker.submit(Job(7, ("node standby node2",)))
    done = followed.until(Done)
    assert (done.ticket, done.results[0].outcome.text) == (7, "node2 is in standby.")
    followed.client.happened.set()
    followed.until(Looked, lambda told: told.report.nodes[1].state == "standby")


def test_what_others_do_becomes_an_event(followed):
    followed.client.happened.set()
    followed.until(Looked)  # By its second look, the worker has read what happened before it began.
    followed.client.lose("node3")
    followed.client.happened.set()
    followed.until(Happened, lambda told: any("node3" in event.text for event in told.events))


def test_a_question_holds_up_only_its_own_command(followed):
    followed.worker.submit(Job(1, ("node standby --all",)))
    asks = followed.until(Asks)
    followed.worker.submit(Job(2, ("resource why web",), only_reads=True))
    assert followed.until(Done).ticket == 2
    asks.answer(True)
    assert followed.until(Done).results[0].error == ""


def test_leaving_answers_an_open_question_with_no(followed):
    followed.worker.submit(Job(1, ("node standby --all",)))
    followed.until(Asks)
    followed.worker.stop()
    assert followed.until(Done).results[0].error == "Nothing was done."
    assert followed.client.entries == []


@pytest.mark.gate
def test_a_daemon_that_goes_away_without_an_event_is_missed_and_found_again(followed):
    followed.client.is_gone = True
    assert followed.until(Lost).trouble == "No hashelld answers."
    followed.client.is_gone = False
    followed.until(Looked)
