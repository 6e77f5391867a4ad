"""The limits of requests to the web service, and of what it remembers."""

from __future__ import annotations

import asyncio
import json
from contextlib import suppress
from pathlib import Path

import msgspec

from hashell.errors import HashellError
from hashell.web.access.ask import token_for
from hashell.web.access.values import SignIn
from hashell.web.server.api import Answers, Wanted
from hashell.web.server.sessions import Person, Sessions
from tests.limits.trial import trial
from tests.web.server.site import Browser, Cluster, Site


HEADERS = {"Authorization": "Bearer let-me-in", "Content-Type": "application/json"}
COMMAND = "resource stop web"


def run(body: str, **headers: str) -> str:
    with Site() as site:
        answer = Browser(site.port).ask("POST", "/api/v1/run", body, HEADERS | headers)
    return "" if answer.status == 200 else f"{answer.status} {answer.text}"


@trial("hashell.web.server.api.LINES_MAX", place="commands")
def commands(amount: int, _folder: Path) -> str:
    return run(json.dumps({"commands": [f"configure set web.port {at}" for at in range(amount)]}))


@trial("hashell.web.server.api.KEY_LENGTH_MAX", place="Idempotency-Key")
def key_length(amount: int, _folder: Path) -> str:
    return run(json.dumps({"commands": [COMMAND]}), **{"Idempotency-Key": "k" * amount})


@trial("hashell.web.server.api.KEYS_MAX", place="forgotten", is_refusal=False)
def keys(amount: int, _folder: Path) -> str:
    async def is_kept() -> bool:
        answers, wanted = Answers(), Wanted((COMMAND,))
        for at in range(amount):
            answers.keep("adam", str(at), wanted, asyncio.Future())
        return answers.find("adam", "0", wanted) is not None

    return "" if asyncio.run(is_kept()) else "forgotten"


@trial("hashell.web.server.serve.BODY_BYTES_MAX", place="closed", is_refusal=False)
def body(amount: int, _folder: Path) -> str:
    """The server answers 400 before it has read the body, so the client may only see the connection end."""
    with suppress(ConnectionError):
        if run(json.dumps({"commands": [COMMAND]}).ljust(amount)) == "":
            return ""
    return "closed"


@trial("hashell.web.server.serve.HEADER_BYTES_MAX", place="closed", is_refusal=False)
def headers(amount: int, _folder: Path) -> str:
    with Site() as site:
        head = f"GET /api/v1/openapi.json HTTP/1.1\r\nHost: 127.0.0.1:{site.port}\r\nX: ".ljust(amount - 4, "x")
        return "" if site.first_words(f"{head}\r\n\r\n".encode()) == b"HTTP/1.1 200" else "closed"


@trial("hashell.web.server.browser.COMMAND_LENGTH_MAX", place="form")
def form(amount: int, _folder: Path) -> str:
    with Site() as site:
        answer = site.browser().post("/question", command="configure set web.port ".ljust(amount, "1"))
    return "" if answer.status == 200 else answer.text


@trial("hashell.web.server.sessions.SESSIONS_MAX", place="ended", is_refusal=False)
def sessions(amount: int, _folder: Path) -> str:
    known, person = Sessions(b"secret"), Person(user="adam", connect=Cluster().another)
    for at in range(amount):
        known.open(0, str(at), person)
    return "" if known.find(0, "0") else "ended"


@trial("hashell.web.access.values.BYTES_MAX", place="password")
def sign_in(amount: int, folder: Path) -> str:
    """Nothing listens at the socket: what is taken gets as far as that."""
    around = len(msgspec.json.encode(SignIn(user="adam", password="", address="")))
    try:
        token_for("adam", "x" * (amount - around), "", str(folder / "socket"))
    except HashellError as refusal:
        return "" if isinstance(refusal.__context__, FileNotFoundError) else str(refusal)
    raise AssertionError("there is no service that could have answered")
