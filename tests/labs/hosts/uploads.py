"""Clients that upload to the floating address as fast as they can, and a server on each host that takes it all."""

from __future__ import annotations

import selectors
import socket
import threading
import time

from tests.labs.hosts.frameswitch import in_network
from tests.labs.hosts.netns import Network


PORT = 9
LIMIT_S = 600.0
GIVES_UP_MS = 5_000
"""A client connects anew after so long without an acknowledgement."""
_STEP_S = 0.1
_CHUNK = bytes(1 << 14)


class Uploads:
    """One thread plays both sides until `end`, and for `LIMIT_S` at most."""

    def __init__(self, network: Network, clients: int) -> None:
        self._network, self._clients = network, clients
        self._selector, self._has_ended = selectors.DefaultSelector(), threading.Event()
        for host in network.hosts.values():
            with in_network(host.namespace):
                self._selector.register(socket.create_server(("", PORT)), selectors.EVENT_READ, self._accept)
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def end(self) -> None:
        self._has_ended.set()
        self._thread.join()

    def _run(self) -> None:
        ends_s = time.monotonic() + LIMIT_S
        with self._selector, in_network(self._network.client):
            while time.monotonic() < ends_s and not self._has_ended.wait(_STEP_S):
                for key, _ in self._selector.select(0):
                    try:
                        key.data(key.fileobj)
                    except BlockingIOError:
                        continue
                    except OSError:
                        self._close(key.fileobj)
                uploading = sum(key.data == self._send for key in self._selector.get_map().values())
                for _ in range(self._clients - uploading):
                    self._connect()
            for key in list(self._selector.get_map().values()):
                self._close(key.fileobj)

    def _connect(self) -> None:
        client = socket.socket(type=socket.SOCK_STREAM | socket.SOCK_NONBLOCK)
        client.setsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT, GIVES_UP_MS)
        client.connect_ex((self._network.world.floating, PORT))
        self._selector.register(client, selectors.EVENT_WRITE, self._send)

    def _send(self, client: socket.socket) -> None:
        while True:
            client.send(_CHUNK)

    def _accept(self, server: socket.socket) -> None:
        server.setblocking(False)
        while True:
            accepted, _ = server.accept()
            accepted.setblocking(False)
            self._selector.register(accepted, selectors.EVENT_READ, self._receive)

    def _receive(self, accepted: socket.socket) -> None:
        while accepted.recv(1 << 16):
            pass
        self._close(accepted)

    def _close(self, opened: socket.socket) -> None:
        self._selector.unregister(opened)
        opened.close()
