"""Serves metrics over HTTP, for Prometheus."""

from __future__ import annotations

import socket
import sys
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any, ClassVar, Final

from hashell.errors import Refused, Usage
from hashell.status.monitoring.crowd import crowded_out
from hashelld.model.number import is_number


PORT: Final = 9664
"""The port of ha_cluster_exporter, which existing configurations of Prometheus name."""
CONNECTIONS_MAX: Final = 200
"""Each has a thread. A further one replaces the oldest of the address that has the most."""
_CLIENT_LIMIT_S: Final = 10.0
_AGE_S: Final = 1.0
"""For so long, the same answer is given again, however many ask."""
_PAGE: Final = b'<!doctype html><title>hashell</title><a href="/metrics">Metrics</a>\n'


class Exporter(ThreadingHTTPServer):
    """Listens on one address. `read` returns the text of the metrics; it is called by one thread at a time."""

    daemon_threads = True
    request_queue_size = CONNECTIONS_MAX

    def __init__(self, address: tuple[str, int], read: Callable[[], str]) -> None:
        self.address_family = socket.AF_INET6 if ":" in address[0] else socket.AF_INET
        self._read = read
        self._lock = threading.Lock()
        self._text, self._until_s = b"", 0.0
        self._connections: dict[socket.socket, str] = {}
        super().__init__(address, _Handler)

    def metrics(self) -> bytes:
        """The current metrics."""
        with self._lock:
            if time.monotonic() >= self._until_s:
                self._text = self._read().encode()
                self._until_s = time.monotonic() + _AGE_S
            return self._text

    def get_request(self) -> tuple[socket.socket, Any]:
        """Accept a connection, and make room for it."""
        connection, address = super().get_request()
        self._connections = {one: host for one, host in self._connections.items() if one.fileno() >= 0}
        if len(self._connections) >= CONNECTIONS_MAX:
            oldest = crowded_out(self._connections)
            del self._connections[oldest]
            with suppress(OSError):  # Its thread has just closed it.
                oldest.shutdown(socket.SHUT_RDWR)
        self._connections[connection] = address[0]
        return connection, address

    def handle_error(self, request: socket.socket | tuple[bytes, socket.socket], client_address: object) -> None:
        """A client that did not wait for its answer is no error of ours."""
        if not isinstance(sys.exc_info()[1], ConnectionError):
            super().handle_error(request, client_address)


class _Handler(BaseHTTPRequestHandler):
    timeout: ClassVar[float | None] = _CLIENT_LIMIT_S
    server_version = "hashell"
    sys_version = ""

    def do_GET(self) -> None:
        path = self.path.partition("?")[0]
        if path == "/metrics":
            assert isinstance(self.server, Exporter)
            self._answer(self.server.metrics(), "text/plain; version=0.0.4; charset=utf-8")
        elif path == "/":
            self._answer(_PAGE, "text/html; charset=utf-8")
        else:
            self.send_error(404)

    def _answer(self, body: bytes, kind: str) -> None:
        self.send_response(200)
        self.send_header("Content-Type", kind)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, format: str, *args: object) -> None:  # noqa: A002 - the name in the standard library
        """Requests are not logged: there is one every few seconds."""


def parse_address(text: str) -> tuple[str, int]:
    """`ADDRESS:PORT`, `[ADDRESS]:PORT`, `ADDRESS` or `:PORT`; without an address, all of this machine."""
    host, colon, port = text.rpartition(":") if is_number(text.rpartition(":")[2]) else (text, "", "")
    if text.startswith("[") and text.endswith("]"):
        host, colon, port = text, "", ""
    number = int(port) if colon else PORT
    if number > 65_535:
        raise Usage(f"'{text}' has no valid port")
    return host.strip("[]") or "::", number


def serve(address: tuple[str, int], read: Callable[[], str]) -> None:
    """Serve until the process is ended."""
    try:
        server = Exporter(address, read)
    except OSError as error:
        raise Refused(f"cannot listen on {address[0]} port {address[1]}: {error.strerror}") from None
    with server:
        server.serve_forever()
