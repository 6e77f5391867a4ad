"""Limits the connections of browsers and programs, so that nobody can use up the server's open files."""

from __future__ import annotations

import resource
from typing import Any, Final

from tornado.httpserver import HTTPServer
from tornado.iostream import IOStream

from hashell.status.monitoring.crowd import crowded_out


CONNECTIONS_MAX: Final = 600
_OPEN_FILES: Final = 4096
"""Each connection to the daemon takes four, so the usual 1024 are too few."""


class LimitedServer(HTTPServer):
    """Makes room for a new connection at the cost of the address that has the most."""

    def initialize(self, *args: Any, **kwargs: Any) -> None:  # noqa: ANN401 - as in the base
        """Tornado calls this instead of `__init__`."""
        super().initialize(*args, **kwargs)
        self._addresses: dict[IOStream, str] = {}
        soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (max(soft, min(_OPEN_FILES, hard)), hard))

    def handle_stream(self, stream: IOStream, address: tuple[Any, ...]) -> None:
        """Tornado calls this for each connection that it has accepted."""
        self._addresses = {one: host for one, host in self._addresses.items() if not one.closed()}
        if len(self._addresses) >= CONNECTIONS_MAX:
            oldest = crowded_out(self._addresses)
            oldest.close()
            del self._addresses[oldest]
        self._addresses[stream] = str(address[0]) if address else ""
        super().handle_stream(stream, address)
