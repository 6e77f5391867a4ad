"""The limits of connections: to the daemon, to the web server and to the exporter."""

from __future__ import annotations

import asyncio
import os
import select
import socket
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from threading import Event

from tornado.iostream import IOStream
from tornado.web import Application

from hashell.client.port import Client
from hashell.errors import Refused
from hashell.status.monitoring.exporter import Exporter
from hashell.web.server.connections import LimitedServer
from hashell.web.server.context import ServerAddress, ServerContext
from hashell.web.server.sessions import OwnSignIn, Person
from hashelld.core.clients.connections import too_many
from hashelld.io.clients.places import why_full
from hashelld.wire.log import Author
from tests.limits.trial import trial
from tests.shell.memory import WEB, MemoryClient


ANNA = Author(user="anna", uid=os.geteuid() + 1)
LIMIT_S = 60.0


@trial("hashelld.config.limits.CLIENTS_MAX", place="shells and agents")
def of_root(amount: int, _folder: Path) -> str:
    root = Author(user="root", uid=0)
    return why_full(root, [ANNA] * 1000 + [root] * (amount - 1))


@trial("hashelld.config.limits.USER_CLIENTS_MAX", place="anna")
def of_a_user(amount: int, _folder: Path) -> str:
    return why_full(ANNA, [ANNA] * (amount - 1))


@trial("hashelld.config.limits.USERS_CLIENTS_MAX", place="other than root")
def of_all_users(amount: int, _folder: Path) -> str:
    return why_full(ANNA, [Author(user="other", uid=ANNA.uid + number) for number in range(1, amount)])


@trial("hashelld.core.clients.connections.USER_REQUESTS_MAX", place="anna")
def waiting_requests(amount: int, _folder: Path) -> str:
    refused = too_many(ANNA, [ANNA] * (amount - 1))
    return "" if refused is None else refused.text


@trial("hashell.status.monitoring.exporter.CONNECTIONS_MAX", place="[1]", is_refusal=False)
def of_the_exporter(amount: int, _folder: Path) -> str:
    """The first connection comes from an address of its own, and stays."""
    with Exporter(("127.0.0.1", 0), str) as server, ExitStack() as stack:
        clients = []
        for number in range(amount):
            source = ("127.0.0.1" if number else "127.0.0.2", 0)
            clients.append(stack.enter_context(socket.create_connection(server.socket.getsockname(), LIMIT_S, source)))
            stack.enter_context(server.get_request()[0])
        poll = select.poll()
        for client in clients:
            poll.register(client, select.POLLIN)
        ended = dict(poll.poll(1000))
        closed = [number for number, client in enumerate(clients) if client.fileno() in ended]
    return f"closed: {closed}" if closed else ""


@trial("hashell.web.server.connections.CONNECTIONS_MAX", place="[1]", is_refusal=False)
def of_the_web_server(amount: int, _folder: Path) -> str:
    async def attempt() -> list[int]:
        server = LimitedServer(Application())
        streams = [IOStream(socket.socket(socket.AF_UNIX)) for _ in range(amount)]
        for number, stream in enumerate(streams):
            server.handle_stream(stream, ("10.0.0.1" if number else "10.0.0.2", number))
        closed = [number for number, stream in enumerate(streams) if stream.closed()]
        await server.close_all_connections()
        return closed

    closed = asyncio.run(attempt())
    return f"closed: {closed}" if closed else ""


def connect() -> Client:
    return MemoryClient(WEB)


@contextmanager
def web() -> Iterator[tuple[ServerContext, Person, Person]]:
    anna, ben = (Person(user=name, connect=connect) for name in ("anna", "ben"))
    context = ServerContext(OwnSignIn(anna), ServerAddress())
    try:
        yield context, anna, ben
    finally:
        context.close()


@trial("hashell.web.server.context.USER_STREAMS_MAX", place="anna", is_refusal=False)
def streams(amount: int, _folder: Path) -> str:
    async def attempt() -> str:
        with web() as (context, anna, ben):
            for _ in range(amount - 1):
                await context.hub.join(context.user_client(anna), "/")
            assert context.has_room_for_stream(ben)
            return "" if context.has_room_for_stream(anna) else "no room for anna"

    return asyncio.run(attempt())


@trial("hashell.web.server.context.USER_COMMANDS_MAX", place="Too many commands", is_refusal=False)
def commands(amount: int, _folder: Path) -> str:
    async def attempt() -> str:
        with web() as (context, anna, ben):
            over = Event()
            running = [context.act(anna, lambda: over.wait(LIMIT_S)) for _ in range(amount)]
            ended = await asyncio.gather(*running, context.act(ben, over.set), return_exceptions=True)
            assert ended[-1] is None
            return "".join(str(one) for one in ended if isinstance(one, Refused))

    return asyncio.run(attempt())
