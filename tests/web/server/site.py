"""The real server on loopback, before a cluster in memory, and a browser without a screen."""

from __future__ import annotations

import asyncio
import json
import re
import socket
import subprocess
import sys
import threading
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from http.client import HTTPConnection, HTTPResponse
from types import TracebackType
from typing import Any
from urllib.parse import quote, urlencode, urlsplit

import msgspec
from msgspec.structs import replace

from hashell.client.port import Client
from hashell.errors import Unreachable
from hashell.grammar.scope import AgentSource
from hashell.web.server.context import Limits, ServerAddress, ServerContext
from hashell.web.server.event_queue import EventQueue
from hashell.web.server.serve import Place, Server, opened
from hashell.web.server.sessions import OwnSignIn, Person
from hashelld.wire import client as wire
from tests.labs.loopback import ROOT, environment
from tests.labs.waiting import wait_until
from tests.shell.memory import WEB, MemoryClient, TestAgents


LIMIT_S = 20.0
QUICK = Limits(beat_s=0.2, slow_s=1.0)


class Cluster(MemoryClient):
    """A cluster in memory that tells its subscribers of changes, and can go away. Several threads use it."""

    def __init__(self, text: str = WEB) -> None:
        super().__init__(text)
        self._lock = threading.RLock()
        self._news = threading.Condition()
        self._happened = 0
        self.is_there = True
        self.may_change = True
        self.refusal_of_changes: wire.Refused | None = None

    def another(self) -> Client:  # type: ignore[override]
        return self

    def ask(self, request: wire.Request, timeout_ms: int = 10_000) -> wire.Answer:
        if not self.is_there:
            raise Unreachable("No hashelld answers.")
        if self.refusal_of_changes and isinstance(request, wire.MakeCommit | wire.AskCommit):
            return self.refusal_of_changes
        with self._lock:
            before = self.serial, self.views
            answer = super().ask(request, timeout_ms)
        if (self.serial, self.views) != before:
            self.tell()
        return replace(answer, may_change=self.may_change) if isinstance(answer, wire.StatusIs) else answer

    def tell(self) -> None:
        """Tell the subscribers that something changed."""
        with self._news:
            self._happened += 1
            self._news.notify_all()

    def events(self, timeout_ms: int) -> Iterator[wire.Changed | None]:
        seen = self._happened
        while self.is_there:
            with self._news:
                self._news.wait_for(lambda: self._happened != seen, timeout_ms / 1000)  # noqa: B023 - it is called here
                happened, seen = self._happened != seen, self._happened
            yield wire.Changed("status") if happened else None
        raise Unreachable("No hashelld answers.")

    def leave(self) -> None:
        """The daemon ends."""
        self.is_there = False
        self.tell()


class Answer(msgspec.Struct, frozen=True):
    """The answer to a request."""

    status: int
    text: str
    headers: dict[str, str]

    @property
    def json(self) -> Any:
        return json.loads(self.text)


class Stream:
    """Server-sent events."""

    def __init__(self, connection: HTTPConnection, response: HTTPResponse) -> None:
        self.connection = connection
        self.response = response

    def __iter__(self) -> Iterator[tuple[str, str, str]]:
        """The id, name and data of each event, until the stream ends."""
        fields: dict[str, str] = {}
        for line in self.response:
            name, _, value = line.decode().rstrip("\n").partition(": ")
            if name:
                fields[name] = value
            elif fields:
                yield fields.get("id", ""), fields["event"], fields.get("data", "")
                fields = {}

    def close(self) -> None:
        self.response.close()
        self.connection.close()

    def until(self, wanted: str) -> list[tuple[str, str, str]]:
        """All events up to the first one that contains a text."""
        seen = []
        for event in self:
            seen.append(event)
            if wanted in event[2]:
                return seen
        raise AssertionError(f"the stream ended without '{wanted}': {seen}")


class Browser:
    """Keeps the cookie, and sends what a browser sends."""

    def __init__(self, port: int, streams: list[Stream] | None = None) -> None:
        self.port = port
        self.streams = [] if streams is None else streams
        self.cookie = ""
        self.token = ""
        self.limit_s = LIMIT_S

    @property
    def origin(self) -> str:
        return f"http://127.0.0.1:{self.port}"

    def ask(
        self, method: str, path: str, body: str | bytes | None = None, headers: Mapping[str, str] | None = None
    ) -> Answer:
        connection, response = self._open(method, path, body, headers)
        try:
            text = response.read().decode()
        finally:
            connection.close()
        found = {name.lower(): value for name, value in response.getheaders()}
        if "set-cookie" in found:
            self.cookie = found["set-cookie"].partition(";")[0]
        return Answer(response.status, text, found)

    def get(self, path: str, **headers: str) -> Answer:
        answer = self.ask("GET", path, headers=headers)
        token = re.search(r'name="_xsrf" value="([^"]+)"', answer.text)
        self.token = token[1] if token else self.token
        return answer

    def post(self, path: str, headers: Mapping[str, str] | None = None, **fields: str) -> Answer:
        """Send a form of the page, with what belongs to it."""
        more = {"Origin": self.origin, "Content-Type": "application/x-www-form-urlencoded", **(headers or {})}
        return self.ask("POST", path, urlencode({"_xsrf": self.token, **fields}), more)

    def sign_in(self, key: str) -> Answer:
        return self.get(f"/sign-in?key={quote(key)}")

    def live(self, path: str = "/") -> Stream:
        return self._stream(f"/live?page={quote(path, safe='')}")

    def can_follow(self) -> bool:
        connection, response = self._open("GET", "/live?page=/nothing", None, None)
        Stream(connection, response).close()
        return response.status == 200

    def events(self, headers: Mapping[str, str]) -> Stream:
        return self._stream("/api/v1/events", headers)

    def _stream(self, path: str, headers: Mapping[str, str] | None = None) -> Stream:
        connection, response = self._open("GET", path, None, headers)
        assert response.status == 200, response.read()
        self.streams.append(Stream(connection, response))
        return self.streams[-1]

    def _open(
        self, method: str, path: str, body: str | bytes | None, headers: Mapping[str, str] | None
    ) -> tuple[HTTPConnection, HTTPResponse]:
        connection = HTTPConnection("127.0.0.1", self.port, timeout=self.limit_s)
        cookie = {"Cookie": self.cookie} if self.cookie else {}
        connection.request(method, path, body, {**cookie, **(headers or {})})
        return connection, connection.getresponse()


@contextmanager
def hashell_web(
    *options: str, variables: Mapping[str, str] | None = None
) -> Iterator[tuple[subprocess.Popen[str], Browser]]:
    """`hashell OPTIONS… web`, and a browser that has opened its link."""
    command = [sys.executable, "-m", "hashell", *options, "--json", "web", "--listen", "127.0.0.1:0"]
    with subprocess.Popen(command, cwd=ROOT, env=variables or environment(), stdout=subprocess.PIPE, text=True) as web:
        try:
            assert web.stdout is not None
            link = urlsplit(json.loads(web.stdout.readline())["link"])
            assert link.port is not None
            browser = Browser(link.port)
            assert browser.get(f"{link.path}?{link.query}").status == 303
            wait_until(browser.can_follow, LIMIT_S, "the server finds the cluster")
            yield web, browser
        finally:
            web.terminate()


class SignInMethod(OwnSignIn):
    """Also knows an access token."""

    def bearer(self, token: str) -> Person | None:
        return self._person if token == "let-me-in" else None


class Site:
    """The server in a thread of its own, as it runs in `hashell web`."""

    def __init__(
        self, cluster: Cluster | None = None, limits: Limits = QUICK, agents: AgentSource | None = None
    ) -> None:
        self.agents = agents or TestAgents()
        self.cluster = cluster or Cluster()
        self.limits = limits
        self.person = Person(user="adam", connect=self.cluster.another)
        self.sign_in_method = SignInMethod(self.person)
        self.keys = 0
        self.streams: list[Stream] = []
        self._thread = threading.Thread(target=lambda: asyncio.run(self._serve()))
        self._started = threading.Event()
        self.server: Server
        self.port = 0

    def __enter__(self) -> Site:
        self._thread.start()
        assert self._started.wait(LIMIT_S)
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self._loop.call_soon_threadsafe(self._ended.set)
        for stream in self.streams:
            stream.close()
        wait_until(self._has_ended, LIMIT_S, "the server ends")

    def _has_ended(self) -> bool:
        self.cluster.tell()  # Whoever waits for events looks up.
        return not self._thread.is_alive()

    async def _serve(self) -> None:
        self._loop, self._ended = asyncio.get_running_loop(), asyncio.Event()
        sockets = opened(Place(port=0, is_chosen=True))
        self.port = sockets[0].getsockname()[1]
        context = ServerContext(self.sign_in_method, ServerAddress(port=self.port), self.agents, self.limits)
        self.server = Server(context, self.person)
        self.server.start(sockets)
        self._started.set()
        await self._ended.wait()
        await self.server.stop()

    def key(self) -> str:
        """A new key of a link."""
        self.keys += 1
        self.sign_in_method.admit(f"key{self.keys}")
        return f"key{self.keys}"

    def browser(self) -> Browser:
        """A browser that is signed in, and shows the overview."""
        browser = Browser(self.port, self.streams)
        assert browser.sign_in(self.key()).status == 303
        assert browser.get("/").status == 200
        return browser

    def send(self, queue: EventQueue, pieces: dict[str, str]) -> None:
        """Put something into the queue of an open page."""
        self._loop.call_soon_threadsafe(queue.put, pieces)

    def first_words(self, data: bytes) -> bytes:
        """The beginning of the answer to exactly this; empty if the connection is closed."""
        with self.raw(data) as connection:
            try:
                return connection.recv(1000)[:12]
            except ConnectionResetError:
                return b""

    def raw(self, data: bytes = b"", receive_bytes: int = 0) -> socket.socket:
        """A connection that sends exactly this."""
        opened_ = socket.socket()
        opened_.settimeout(LIMIT_S)
        if receive_bytes:
            opened_.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, receive_bytes)
        opened_.connect(("127.0.0.1", self.port))
        opened_.sendall(data)
        return opened_
