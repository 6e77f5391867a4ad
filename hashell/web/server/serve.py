"""`hashell web`: listen, print the link, and serve until the process is ended."""

from __future__ import annotations

import asyncio
import errno
import logging
import os
import secrets
import socket
import sys
from collections.abc import Callable, Sequence
from contextlib import suppress
from ipaddress import ip_address
from pathlib import Path
from ssl import SSLContext
from typing import Final

import msgspec
from tornado.netutil import bind_sockets, bind_unix_socket
from tornado.web import Application

from hashell.errors import Refused, Usage
from hashell.grammar.scope import AgentSource
from hashell.interrupts import INTERRUPTING, handled
from hashell.web.server import api, browser, forms
from hashell.web.server.connections import LimitedServer
from hashell.web.server.context import ServerAddress, ServerContext
from hashell.web.server.openapi import API
from hashell.web.server.sessions import KEY_BYTES, OwnSignIn, Person
from hashell.web.server.watch import Watch
from hashelld.model.number import is_number


PORT: Final = 7631
LOCAL: Final = "127.0.0.1"
BODY_BYTES_MAX: Final = 1 << 20
HEADER_BYTES_MAX: Final = 16 << 10
TIDY_S: Final = 30.0
_NO_TLS: Final = (
    "{} is not a loopback address, and without TLS others could eavesdrop and act in your name. "
    "Use 127.0.0.1, and from another computer: ssh -L {port}:127.0.0.1:{port} HOST"
)


class Place(msgspec.Struct, frozen=True):
    """Where to listen: an address and port, or the path of a UNIX socket."""

    address: str = LOCAL
    port: int = PORT
    path: str = ""
    is_chosen: bool = False
    """Did the user name the port? Otherwise any free one will do."""

    @property
    def is_local(self) -> bool:
        """Can only this machine connect?"""
        return bool(self.path) or self.address == "localhost" or ip_address(self.address).is_loopback


def read_place(text: str) -> Place:
    """`ADDRESS:PORT`, `[ADDRESS]:PORT`, `:PORT`, `ADDRESS`, or `/PATH` of a UNIX socket."""
    if text.startswith("/"):
        return Place(path=text)
    if not text:
        return Place()
    host, colon, port = text.rpartition(":") if is_number(text.rpartition(":")[2]) else (text, "", "")
    if text.count(":") > 1 and not text.startswith("["):
        host, colon, port = text, "", ""
    host = host.removeprefix("[").removesuffix("]") or LOCAL
    try:
        is_address = host == "localhost" or bool(ip_address(host))
    except ValueError:
        is_address = False
    if not is_address or (colon and int(port) > 65_535):
        raise Usage(f"'{text}' is not an address to listen on, such as 127.0.0.1:{PORT} or [::1]:{PORT}")
    return Place(host, int(port) if colon else PORT, is_chosen=bool(colon))


def opened(place: Place, *, has_tls: bool = False) -> list[socket.socket]:
    """Listen. Raises `Refused` if that is not possible, or not safe."""
    if not place.is_local and not has_tls:
        raise Refused(_NO_TLS.format(place.address, port=place.port or PORT))
    try:
        if place.path:
            return [bind_unix_socket(place.path, mode=0o600)]
        return bind_sockets(place.port, place.address)
    except OSError as error:
        if error.errno == errno.EADDRINUSE and not place.is_chosen and not place.path:
            return bind_sockets(0, place.address)
        where = place.path or f"{place.address} port {place.port}"
        raise Refused(f"cannot listen on {where}: {os.strerror(error.errno or errno.EIO)}") from None


def application(context: ServerContext) -> Application:
    """All routes."""
    shared = {"context": context}
    return Application(
        [
            ("/sign-in", browser.Enter, shared),
            ("/sign-out", browser.Leave, shared),
            ("/live", browser.Live, shared),
            ("/question", browser.Ask, shared),
            ("/run", browser.Run, shared),
            ("/form/(check|question|run)", forms.Forms, shared),
            (r"/static/([a-z]+\.[a-z]+)", browser.Static, {**shared, "path": browser.static_folder()}),
            (f"{API}/openapi.json", api.Describing, shared),
            (f"{API}/events", api.Following, shared),
            (f"{API}/preview", api.Previewing, shared),
            (f"{API}/run", api.Running, {**shared, "answers": api.Answers()}),
            (f"{API}/(.*)", api.Reading, shared),
            ("/.*", browser.Pages, shared),
        ],
        log_function=lambda _handler: None,
        compress_response=False,
    )


class Server:
    """A running server. Everything here runs in the event loop."""

    def __init__(self, context: ServerContext, watch_by: Person, tls: SSLContext | None = None) -> None:
        self.context = context
        self._http = LimitedServer(
            application(self.context),
            ssl_options=tls,
            max_body_size=BODY_BYTES_MAX,
            max_buffer_size=BODY_BYTES_MAX + HEADER_BYTES_MAX,
            max_header_size=HEADER_BYTES_MAX,
            idle_connection_timeout=self.context.limits.request_s,
            body_timeout=self.context.limits.request_s,
        )
        loop = asyncio.get_running_loop()

        def in_loop(act: Callable[[], None]) -> None:
            with suppress(RuntimeError):  # The loop may have ended already.
                loop.call_soon_threadsafe(act)

        hub = self.context.hub
        self._watch = Watch(watch_by.connect, lambda: in_loop(hub.changed), lambda: in_loop(hub.lost))
        self._tasks = [loop.create_task(hub.work()), loop.create_task(self._tidy_up())]

    def start(self, sockets: list[socket.socket]) -> None:
        """Accept connections."""
        self._watch.start()
        self._http.add_sockets(sockets)

    async def stop(self) -> None:
        """End all connections."""
        self._http.stop()
        self.context.close()
        for task in self._tasks:
            task.cancel()
        await asyncio.get_running_loop().run_in_executor(None, self._watch.stop)
        await self._http.close_all_connections()

    async def _tidy_up(self) -> None:
        while True:
            await asyncio.sleep(TIDY_S)
            self.context.tidy_up()


def serve(
    person: Person, listen: Sequence[str], announce: Callable[[str, bool], str], agents: AgentSource | None = None
) -> None:
    """Serve the pages to the user of this process.

    `announce` makes the text to print from a link, and from whether it is the first one.
    """
    places = [read_place(one) for one in listen] or [Place()]
    place = places[0]
    sockets = [one for place in places for one in opened(place)]
    logging.basicConfig(format="hashell web: %(message)s", level=logging.ERROR)
    try:
        asyncio.run(_serve(person, place, sockets, announce, agents))
    finally:
        for place in places:
            if place.path:
                Path(place.path).unlink(missing_ok=True)


async def _serve(
    person: Person,
    place: Place,
    sockets: list[socket.socket],
    announce: Callable[[str, bool], str],
    agents: AgentSource | None,
) -> None:
    port = 0 if place.path else int(sockets[0].getsockname()[1])
    sign_in_method = OwnSignIn(person)
    server = Server(ServerContext(sign_in_method, ServerAddress(port=port), agents), person)
    ended = asyncio.Event()
    loop = asyncio.get_running_loop()
    host = f"[{place.address}]" if ":" in place.address else place.address

    def tell_link(*, is_first: bool = False) -> None:
        key = secrets.token_urlsafe(KEY_BYTES)
        sign_in_method.admit(key)
        sys.stdout.write(announce(f"http://{host}:{port}/sign-in?key={key}", is_first))
        sys.stdout.flush()

    sign_in_method.used = lambda: loop.call_soon_threadsafe(tell_link)
    with handled(INTERRUPTING, lambda _number: loop.call_soon_threadsafe(ended.set)):
        server.start(sockets)
        tell_link(is_first=True)
        await ended.wait()
        await server.stop()
