"""Failed connections are counted: those that send nothing, and those that do not speak ZeroMQ."""

from __future__ import annotations

import os
import socket
from collections.abc import Iterator
from pathlib import Path

import pytest
import zmq

from hashelld.config.limits import HANDSHAKE_MS
from hashelld.io.peers.handshakes import MONITORED, Handshakes
from tests.io.build import until


class Listening:
    """A socket that shells could connect to."""

    def __init__(self, path: Path, *, ignores_hung_up: bool) -> None:
        self.path = str(path)
        self.context: zmq.Context[zmq.Socket[bytes]] = zmq.Context()
        self.router = self.context.socket(zmq.ROUTER)
        self.router.linger = 0
        self.router.set(zmq.HANDSHAKE_IVL, 100)
        self.monitor = self.router.get_monitor_socket(MONITORED)
        self.handshakes = Handshakes(self.monitor, ignores_hung_up=ignores_hung_up)
        self.router.bind(f"ipc://{self.path}")

    def changes(self, now: int) -> list[bool]:
        return [is_begun for _, is_begun in self.handshakes.read(now)]

    def connect(self, data: bytes = b"") -> socket.socket:
        opened = socket.socket(socket.AF_UNIX)
        opened.connect(self.path)
        opened.sendall(data)
        return opened

    def close(self) -> None:
        self.router.disable_monitor()
        self.monitor.close()
        self.context.destroy(linger=0)


@pytest.fixture
def listening(tmp_path: Path) -> Iterator[Listening]:
    made = Listening(tmp_path / "s", ignores_hung_up=False)
    yield made
    made.close()


def test_a_good_connection_is_not_counted(listening: Listening) -> None:
    dealer = listening.context.socket(zmq.DEALER)
    dealer.linger = 0
    dealer.connect(f"ipc://{listening.path}")
    dealer.send(b"x")
    until(lambda: listening.router.poll(0))
    listening.changes(0)
    dealer.close()
    until(lambda: False in listening.changes(HANDSHAKE_MS * 3))
    assert listening.handshakes.broken == 0


def test_a_connection_that_sends_nothing_is_counted(listening: Listening) -> None:
    with listening.connect():
        until(lambda: listening.changes(0) == [False])
    until(lambda: listening.changes(0) or listening.handshakes.broken == 1)


def test_a_connection_that_does_not_speak_zeromq_is_counted(listening: Listening) -> None:
    with listening.connect(b"\xff" + bytes(8) + b"\x7f\x03\x00NONSENSE" + os.urandom(200)):
        until(lambda: listening.changes(0) or listening.handshakes.broken == 1)


def test_a_new_connection_has_time_for_its_handshake(listening: Listening) -> None:
    with listening.connect(
        b"\x01\x00"
    ):  # The greeting of the oldest ZeroMQ version; libzmq never reports success for it.
        until(lambda: listening.changes(0) == [True])
        listening.changes(HANDSHAKE_MS)
        assert listening.handshakes.broken == 0
        listening.changes(HANDSHAKE_MS * 2)
        assert listening.handshakes.broken == 1


def test_clients_that_hang_up_at_once_can_be_ignored(tmp_path: Path) -> None:
    looked = Listening(tmp_path / "t", ignores_hung_up=True)
    looked.connect().close()
    until(lambda: False in looked.changes(0))
    assert looked.handshakes.broken == 0
    looked.close()
