"""The clients of the daemon's socket: requests, answers, events, and servers that fail."""

from __future__ import annotations

import socket
import threading
from collections.abc import Iterator
from contextlib import contextmanager

import msgspec
import pytest

from hashell.client.one_shot import OneShotClient
from hashell.client.zmq import ZmqClient
from hashell.errors import Refused, TimedOut, Unreachable
from hashelld.cib.edit import Delete
from hashelld.model.ids import NO_VERSION
from hashelld.wire import client as wire
from tests.shell.client.scripted_daemon import daemon, tell


@pytest.fixture(params=[ZmqClient, OneShotClient])
def connect(request):
    return request.param


@pytest.fixture
def path(tmp_path):
    return str(tmp_path / "s")


def test_answers_are_matched_with_requests(connect, path):
    def handler(ask: wire.Ask) -> list[wire.Tell | bytes]:
        return [tell(ask, wire.Done("late"), ask.ticket + 100), tell(ask, wire.Done("mine"))]

    with daemon(path, handler):
        client = connect(path)
        assert client.ask(wire.Cleanup()) == wire.Done("mine")
        assert client.ask(wire.Cleanup()) == wire.Done("mine")
        client.close()


def test_events_are_kept_while_waiting_for_an_answer(path):
    def handler(ask: wire.Ask) -> list[wire.Tell | bytes]:
        if isinstance(ask.request, wire.Subscribe):
            return [tell(ask, wire.Changed("status", "one"))]
        return [tell(ask, wire.Changed("cib", "two"), 1), tell(ask, wire.Done())]

    with daemon(path, handler):
        client = ZmqClient(path)
        events = client.events(timeout_ms=2_000)
        assert next(events) == wire.Changed("status", "one")
        assert client.ask(wire.Cleanup()) == wire.Done()
        assert next(events) == wire.Changed("cib", "two")
        client.close()


def test_without_a_change_events_yields_none(connect, path):
    with daemon(path, lambda _ask: []):
        client = connect(path)
        assert next(client.events(timeout_ms=1)) is None
        client.close()


def test_no_answer_to_a_commit_means_an_unknown_result(connect, path):
    with daemon(path, lambda _ask: []):
        client = connect(path)
        with pytest.raises(Unreachable, match="did not answer"):
            client.ask(wire.GetStatus(), timeout_ms=10)
        with pytest.raises(TimedOut, match="abc"):
            client.ask(wire.MakeCommit(id="abc", base=NO_VERSION, edits=()), timeout_ms=10)
        client.close()


@pytest.mark.parametrize("answer", [b"\xc1", msgspec.msgpack.encode((wire.PROTOCOL, 1, {"type": "future"}))])
def test_an_invalid_answer_is_reported(connect, path, answer):
    with daemon(path, lambda _ask: [answer]):
        client = connect(path)
        with pytest.raises(Refused, match="invalid answer"):
            client.ask(wire.GetStatus())
        client.close()


def test_another_protocol_version_is_reported(connect, path):
    with daemon(path, lambda ask: [wire.Tell(99, ask.ticket, wire.Done())]):
        client = connect(path)
        with pytest.raises(Refused, match="protocol 99"):
            client.ask(wire.GetStatus())
        client.close()


def test_a_refusal_without_a_ticket_answers_our_request(connect, path):
    with daemon(path, lambda ask: [tell(ask, wire.Refused("invalid", "not understood"), 0)]):
        client = connect(path)
        assert client.ask(wire.GetStatus()) == wire.Refused("invalid", "not understood")
        client.close()


def test_no_socket(connect, path):
    with pytest.raises(Unreachable, match=r"does not exist.*--socket"):
        connect(path).ask(wire.GetStatus())


def test_a_socket_without_a_listener(connect, path):
    with socket.socket(socket.AF_UNIX) as left_over:
        left_over.bind(path)
    with pytest.raises(Unreachable, match="no daemon listens"):
        connect(path).ask(wire.GetStatus())


def test_a_file_is_not_a_socket(connect, tmp_path):
    (tmp_path / "file").write_text("")
    with pytest.raises(Unreachable, match="is not a socket"):
        connect(str(tmp_path / "file")).ask(wire.GetStatus())


def test_a_request_that_is_too_large_is_not_sent(connect, path):
    with daemon(path, lambda _ask: []):
        client = connect(path)
        with pytest.raises(Refused, match="too large"):
            client.ask(wire.MakeCommit(id="1", base=NO_VERSION, edits=(Delete("x" * wire.ASK_BYTES_MAX),)))
        client.close()


def test_a_long_answer_is_received_whole(connect, path):
    text = "x" * 3_000_000
    with daemon(path, lambda ask: [tell(ask, wire.Done(text))]):
        client = connect(path)
        assert client.ask(wire.Cleanup()) == wire.Done(text)
        client.close()


def test_a_long_request_is_sent_whole(connect, path):
    with daemon(path, lambda ask: [tell(ask, wire.Done(str(len(ask.request.id))))]):
        client = connect(path)
        assert client.ask(wire.AskCommit("x" * 300_000)) == wire.Done("300000")
        client.close()


@contextmanager
def listener(path: str, said: bytes, wanted: int = 0) -> Iterator[None]:
    """A server that sends `said` to one client, and closes the connection after it has received `wanted` bytes."""
    with socket.socket(socket.AF_UNIX) as listening:
        listening.bind(path)
        listening.listen()

        def serve() -> None:
            connection, _address = listening.accept()
            with connection:
                connection.sendall(said)
                heard = 0
                while heard < wanted and (piece := connection.recv(1000)):
                    heard += len(piece)

        thread = threading.Thread(target=serve)
        thread.start()
        yield
        thread.join()


def test_a_daemon_that_closes_the_connection_without_an_answer(path):
    ready = b"\5READY" + b"\x0bSocket-Type\0\0\0\6ROUTER"
    greeting = (b"\xff" + bytes(8) + b"\x7f\3\1" + b"NULL".ljust(20, b"\0")).ljust(64, b"\0")
    said = greeting + bytes((4, len(ready))) + ready
    with listener(path, said, wanted=112), pytest.raises(TimedOut, match="before it ended the connection"):
        OneShotClient(path).ask(wire.MakeCommit(id="abc", base=NO_VERSION, edits=()))


@pytest.mark.parametrize("said", [b"", b"SSH-2.0\r\n" * 20, b"\xff" + bytes(90)])
def test_a_server_that_is_not_hashelld(path, said):
    with listener(path, said, wanted=64), pytest.raises(Unreachable):
        OneShotClient(path).ask(wire.GetStatus())


def test_it_reconnects_after_a_timeout(path):
    answers = iter([[], ["yes"]])
    with daemon(path, lambda ask: [tell(ask, wire.Done(text)) for text in next(answers)]):
        client = OneShotClient(path)
        with pytest.raises(Unreachable, match="did not answer within"):
            client.ask(wire.GetStatus(), timeout_ms=50)
        assert client.ask(wire.GetStatus()) == wire.Done("yes")
        client.close()


def test_events_use_a_lasting_connection(path):
    with daemon(path, lambda ask: [tell(ask, wire.Changed("status", "one"))]):
        client = OneShotClient(path)
        assert next(client.events(timeout_ms=2_000)) == wire.Changed("status", "one")
        client.close()
