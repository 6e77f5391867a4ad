"""The client of the daemon's socket: requests, answers, events, and servers that fail."""

from __future__ import annotations

import socket
import threading
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress

import msgspec
import pytest
import zmq

from hashell.client.zmq import ZmqClient
from hashell.errors import Refused, TimedOut, Unreachable
from hashelld.cib.edit import Delete
from hashelld.model.ids import NO_VERSION
from hashelld.wire import client as wire
from hashelld.wire.codec import decode_ask, encode_tell
from tests.labs.waiting import wait_until
from tests.shell.client.scripted_daemon import daemon, tell


@pytest.fixture
def path(tmp_path):
    return str(tmp_path / "s")


def test_answers_are_matched_with_requests(path):
    def handler(ask: wire.Ask) -> list[wire.Tell | bytes]:
        return [tell(ask, wire.Done("late"), ask.ticket + 100), tell(ask, wire.Done("mine"))]

    with daemon(path, handler):
        client = ZmqClient(path)
        assert client.ask(wire.Cleanup()) == wire.Done("mine")
        assert client.ask(wire.Cleanup()) == wire.Done("mine")
        client.close()


def test_events_are_kept_while_waiting_for_an_answer(path):
    def handler(ask: wire.Ask) -> list[wire.Tell | bytes]:
        if isinstance(ask.request, wire.Subscribe):
            return [tell(ask, wire.Changed("status", "one")), tell(ask, wire.Changed("cib", "two"))]
        return [tell(ask, wire.Done())]

    with daemon(path, handler):
        client = ZmqClient(path)
        events = client.events(timeout_ms=2_000)
        assert next(events) == wire.Changed("status", "one")
        assert client.ask(wire.Cleanup()) == wire.Done()
        assert next(events) == wire.Changed("cib", "two")
        client.close()


def test_without_a_change_events_yields_none(path):
    with daemon(path, lambda _ask: []):
        client = ZmqClient(path)
        assert next(client.events(timeout_ms=1)) is None
        client.close()


def test_a_hung_daemon_is_not_to_be_started(path):
    with daemon(path, lambda _ask: []), closing(ZmqClient(path)) as client:
        with pytest.raises(Unreachable, match=r"runs, but did not answer within .*overloaded, wait.*SIGKILL"):
            client.ask(wire.GetStatus(), timeout_ms=10)
        assert "runs, but does not answer. Ask another node." in str(client.daemon.unreachable("does not answer"))


def test_no_answer_to_a_commit_means_an_unknown_result(path):
    with daemon(path, lambda _ask: []):
        client = ZmqClient(path)
        with pytest.raises(Unreachable, match="did not answer"):
            client.ask(wire.GetStatus(), timeout_ms=10)
        with pytest.raises(TimedOut, match="abc"):
            client.ask(wire.MakeCommit(id="abc", base=NO_VERSION, edits=()), timeout_ms=10)
        client.close()


@pytest.mark.parametrize("answer", [b"\xc1", msgspec.msgpack.encode((wire.PROTOCOL, 1, {"type": "future"}))])
def test_an_invalid_answer_is_reported(path, answer):
    with daemon(path, lambda _ask: [answer]):
        client = ZmqClient(path)
        with pytest.raises(Refused, match="invalid answer"):
            client.ask(wire.GetStatus())
        client.close()


def test_another_protocol_version_is_reported(path):
    with daemon(path, lambda ask: [wire.Tell(99, ask.ticket, wire.Done())]):
        client = ZmqClient(path)
        with pytest.raises(Refused, match="protocol 99"):
            client.ask(wire.GetStatus())
        client.close()


def test_a_refusal_without_a_ticket_answers_our_request(path):
    with daemon(path, lambda ask: [tell(ask, wire.Refused("invalid", "not understood"), 0)]):
        client = ZmqClient(path)
        assert client.ask(wire.GetStatus()) == wire.Refused("invalid", "not understood")
        client.close()


def test_no_socket(path):
    with pytest.raises(Unreachable, match=r"does not exist.*--socket"):
        ZmqClient(path).ask(wire.GetStatus())


def test_a_socket_without_a_listener(path):
    with socket.socket(socket.AF_UNIX) as left_over:
        left_over.bind(path)
    with pytest.raises(Unreachable, match="no daemon listens"):
        ZmqClient(path).ask(wire.GetStatus())


def test_a_file_is_not_a_socket(tmp_path):
    (tmp_path / "file").write_text("")
    with pytest.raises(Unreachable, match="is not a socket"):
        ZmqClient(str(tmp_path / "file")).ask(wire.GetStatus())


def test_a_request_that_is_too_large_is_not_sent(path):
    with daemon(path, lambda _ask: []):
        client = ZmqClient(path)
        with pytest.raises(Refused, match="too large"):
            client.ask(wire.MakeCommit(id="1", base=NO_VERSION, edits=(Delete("x" * wire.ASK_BYTES_MAX),)))
        client.close()


def test_a_long_answer_is_received_whole(path):
    text = "x" * 3_000_000
    with daemon(path, lambda ask: [tell(ask, wire.Done(text))]):
        client = ZmqClient(path)
        assert client.ask(wire.Cleanup()) == wire.Done(text)
        client.close()


def test_a_long_request_is_sent_whole(path):
    with daemon(path, lambda ask: [tell(ask, wire.Done(str(len(ask.request.id))))]):
        client = ZmqClient(path)
        assert client.ask(wire.AskCommit("x" * 300_000)) == wire.Done("300000")
        client.close()


@contextmanager
def listener(path: str, said: bytes, wanted: int = 0) -> Iterator[None]:
    """A server that sends `said` to one client, and closes the connection after it has received `wanted` bytes."""
    with socket.socket(socket.AF_UNIX) as listening:
        listening.bind(path)
        listening.listen()

        def serve() -> None:
            listening.accept()[0].close()  # The client first tries whether anybody listens.
            connection, _address = listening.accept()
            with connection, suppress(ConnectionError):
                connection.sendall(said)
                heard = 0
                while heard < wanted and (piece := connection.recv(1000)):
                    heard += len(piece)

        thread = threading.Thread(target=serve)
        thread.start()
        yield
        thread.join()


@pytest.mark.gate
@pytest.mark.parametrize("said", [b"", b"SSH-2.0\r\n" * 20, b"\xff" + bytes(90)])
def test_a_server_that_is_not_hashelld(path, said):
    with listener(path, said, wanted=64), pytest.raises(Unreachable):
        ZmqClient(path).ask(wire.GetStatus())


def test_it_reconnects_after_a_timeout(path):
    answers = iter([[], ["yes"]])
    with daemon(path, lambda ask: [tell(ask, wire.Done(text)) for text in next(answers)]):
        client = ZmqClient(path)
        with pytest.raises(Unreachable, match="did not answer within"):
            client.ask(wire.GetStatus(), timeout_ms=50)
        assert client.ask(wire.GetStatus()) == wire.Done("yes")
        client.close()


@contextmanager
def ending_after(path: str, *answers: wire.Answer) -> Iterator[None]:
    """A daemon that takes one request, sends these answers, and ends at once."""
    context = zmq.Context()
    router = context.socket(zmq.ROUTER)
    router.bind(f"ipc://{path}")

    def serve() -> None:
        with context, router:
            assert router.poll(60_000)
            name, frame = router.recv_multipart()
            for answer in answers:
                router.send_multipart((name, encode_tell(tell(decode_ask(frame), answer))))

    thread = threading.Thread(target=serve)
    thread.start()
    yield
    thread.join()


def test_a_daemon_that_ends_without_an_answer_is_noticed_at_once(path):
    with closing(ZmqClient(path)) as client:
        with ending_after(path), pytest.raises(TimedOut, match="before it ended the connection"):
            client.ask(wire.MakeCommit(id="abc", base=NO_VERSION, edits=()), timeout_ms=3_600_000)
        with pytest.raises(Unreachable, match=r"no daemon listens|does not exist"):
            client.ask(wire.GetStatus())


def test_the_last_answer_of_a_daemon_is_read_after_its_end(path):
    with ending_after(path, wire.Done("last")):
        client = ZmqClient(path)
        connection = client.connect()
        connection.send(client.daemon.encoded(1, wire.GetStatus()))
    wait_until(lambda: not connection.is_open(), 60, "the end is noticed")
    assert client.daemon.decoded(connection.receive(0)).answer == wire.Done("last")
    client.close()


@pytest.mark.gate
def test_requests_and_events_go_on_after_a_restart(path):
    with closing(ZmqClient(path)) as client:
        events = client.events(timeout_ms=60_000)
        for run in ("first", "second"):
            with daemon(path, lambda ask, run=run: [tell(ask, wire.Changed("status", run)), tell(ask, wire.Done(run))]):
                assert next(events) == wire.Changed("status", run)
                assert client.ask(wire.Cleanup()) == wire.Done(run)
