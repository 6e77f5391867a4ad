"""The HTTP API for programs, below /api/v1/."""

from __future__ import annotations

import asyncio
from collections import OrderedDict
from hashlib import sha256
from typing import Any, Final

import msgspec
from tornado.web import HTTPError

from hashell.errors import HashellError, Refused, Usage
from hashell.outcomes import Listing, Outcome
from hashell.session.session import Session
from hashell.status.entries import read_version
from hashell.views.as_json import SCHEMA, plain, to_json
from hashell.web.actions import Ran
from hashell.web.proxy_clients import Outdated
from hashell.web.server.browser import deliver
from hashell.web.server.context import ServerContext
from hashell.web.server.guards import Guarded, status_of
from hashell.web.server.openapi import API, description
from hashell.web.server.reads import find
from hashell.web.server.user_client import UserClient
from hashelld import __version__
from hashelld.wire.marks import person_of
from hashelld.wire.undecodable import UNDECODABLE


KEYS_MAX: Final = 1_000
KEY_LENGTH_MAX: Final = 200
LINES_MAX: Final = 200
UNKNOWN: Final = 500
"""From this status on, the same request may have another answer later."""
_REASONS: Final = {400: "Wrong request", 401: "Not signed in", 403: "Not permitted", 409: "Refused"} | {
    503: "No answer",
    504: "Outcome unknown",
}


class Wanted(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The body of `preview` and `run`."""

    commands: tuple[str, ...]
    if_version: str = ""


class Answers:
    """The first answers to requests with an Idempotency-Key, also to those that are still running."""

    def __init__(self) -> None:
        self._known: OrderedDict[tuple[str, str], tuple[Wanted, asyncio.Future[Ran]]] = OrderedDict()

    def find(self, user: str, key: str, wanted: Wanted) -> asyncio.Future[Ran] | None:
        """The answer to the same request; `Refused` if the key was used for another one."""
        known = self._known.get((user, key)) if key else None
        if known is None:
            return None
        if known[0] != wanted:
            raise Usage("This Idempotency-Key was used for another request.")
        return known[1]

    def keep(self, user: str, key: str, wanted: Wanted, answer: asyncio.Future[Ran]) -> None:
        """Remember a request; beyond `KEYS_MAX`, the oldest is forgotten."""
        if key:
            self._known[user, key] = wanted, answer
        while len(self._known) > KEYS_MAX:
            self._known.popitem(last=False)

    def forget(self, user: str, key: str) -> None:
        """The request can be tried again. If it was done after all, the cluster recognizes it."""
        self._known.pop((user, key), None)


class Api(Guarded):
    """The base of the API's handlers: errors are `application/problem+json`."""

    user_client: UserClient

    async def prepare(self) -> None:
        """Programs present an access token. A page of this server may ask, too, with its session."""
        scheme, _, token = (self.request.headers.get("Authorization") or "").partition(" ")
        self.is_program = scheme.lower() == "bearer"
        await super().prepare()
        try:
            person = await self.context.bearer(token.strip(), self.request.remote_ip or "") if self.is_program else None
        except HashellError as error:  # The daemon could not check the token.
            self.refuse(error, "busy")
            return
        if person is None and self.signed_in is not None and not self.is_program:
            person = self.signed_in.person
        if person is None:
            raise HTTPError(401, reason="Not signed in")
        self.user_client = self.context.user_client(person)

    def check_origin(self, host: str) -> None:
        """A browser never sends another site's access token by itself, so a token needs no more."""
        if not self.is_program:
            super().check_origin(host)
            if not (self.signed_in and self.signed_in.is_own(self.request.headers.get("X-Xsrf-Token") or "")):
                raise HTTPError(403, reason="The header X-Xsrf-Token is missing or out of date")

    def send_json(self, body: bytes, kind: str = "application/json") -> None:
        """Send JSON."""
        self.set_header("Content-Type", kind)
        self.finish(body)

    def refuse(self, error: HashellError, code: str = "") -> None:
        """Tell an error of the shell, with its text and codes."""
        more: dict[str, object] = {}
        if isinstance(error, Outdated):
            conflict = error.conflict
            more = {"objects": list(conflict.objects), "by": person_of(conflict.by.user, conflict.login)}
        self.problem(status_of(error, code), str(error), kind=error.kind, code=code, **more)

    def problem(self, status: int, text: str, *, kind: str = "", code: str = "", **more: object) -> None:
        """Tell why a request is refused (RFC 9457)."""
        self.set_status(status)
        if status == 401:
            self.set_header("WWW-Authenticate", "Bearer")
        title = _REASONS.get(status, self._reason)
        body = {"type": "about:blank", "title": title, "status": status, "detail": text, "kind": kind, "code": code}
        self.send_json(msgspec.json.encode({**body, **more}), "application/problem+json")

    def write_error(self, status_code: int, **kwargs: Any) -> None:  # noqa: ANN401 - as in the base
        """An error of HTTP itself."""
        self.problem(status_code, f"{self._reason}.")


class Reading(Api):
    """Everything that `READS` lists."""

    async def get(self, path: str) -> None:
        """The answer of a command; 304 if it is still the same."""
        query = {name: self.get_query_argument(name) for name in self.request.query_arguments}
        found = find(path)
        if found is None:
            raise HTTPError(404, reason=f"There is no such address; {API}/openapi.json lists them")
        read, names = found

        def look(session: Session) -> tuple[Outcome, str]:
            return read.make(session, query, names), str(session.status().version)

        try:
            outcome, version = await self.context.hub.wait_for(lambda: self.user_client.read(look))
        except HashellError as error:
            self.refuse(error)
            return
        self._send(outcome, version, is_text="format" in query)

    def _send(self, outcome: Outcome, version: str, *, is_text: bool) -> None:
        body = to_json(outcome)
        self.set_header("ETag", f'"{version}-{sha256(body).hexdigest()[:16]}"')
        self.set_header("Hashell-Version", version)
        if self.check_etag_header():
            self.set_status(304)
            self.finish()
        elif is_text and isinstance(outcome, Listing):
            kind = "application/xml" if outcome.language == "xml" else "text/plain"
            self.send_json(outcome.text.encode(), f"{kind}; charset=utf-8")
        else:
            self.send_json(body)


class Following(Api):
    """Events, as they happen."""

    async def get(self) -> None:
        """Send events until the program leaves or stops reading."""
        hub = self.context.hub
        if not self.context.has_room_for_stream(self.user_client.person):
            raise HTTPError(503, reason="Too many streams are open")
        seen = read_version(self.request.headers.get("Last-Event-ID") or "")
        try:
            queue = await hub.follow(self.user_client, seen)
        except HashellError as error:
            self.refuse(error)
            return
        try:
            self.set_header("Content-Type", "text/event-stream")
            await deliver(self, queue)
        finally:
            hub.leave(self.user_client, queue)


class Acting(Api):
    """The base of `preview` and `run`."""

    def wanted(self) -> Wanted:
        """The body of the request."""
        if (self.request.headers.get("Content-Type") or "").partition(";")[0].strip() != "application/json":
            raise HTTPError(415, reason="The body has to be application/json")
        try:
            found = msgspec.json.decode(self.request.body, type=Wanted)
        except UNDECODABLE as error:
            raise Usage(f"The body is wrong: {error}") from None
        if not 0 < len(found.commands) <= LINES_MAX:
            raise Usage(f"commands has 1 to {LINES_MAX} lines")
        return found


class Previewing(Acting):
    """What commands would do."""

    async def post(self) -> None:
        """The plan and the difference; nothing is changed."""
        try:
            wanted = self.wanted()
            asked = await self.context.act(self.user_client.person, lambda: self.user_client.preview(wanted.commands))
        except HashellError as error:
            self.refuse(error)
            return
        if asked.refusal and asked.changes is None:
            self.refuse(Refused(asked.refusal))
            return
        body = {"command": asked.command, "changes": plain(asked.changes), "warnings": list(asked.warnings)}
        self.send_json(msgspec.json.encode({"schema": SCHEMA, "type": "preview", **body, "version": asked.version}))


class Running(Acting):
    """Runs commands."""

    answers: Answers

    def initialize(self, context: ServerContext, answers: Answers) -> None:  # type: ignore[override]
        """Tornado calls this with what the route names."""
        super().initialize(context)
        self.answers = answers

    async def post(self) -> None:
        """What became of them. The same request with the same key is run once."""
        key = self.request.headers.get("Idempotency-Key") or ""
        user = self.user_client.person.user
        try:
            if len(key) > KEY_LENGTH_MAX:
                raise Usage(f"An Idempotency-Key has at most {KEY_LENGTH_MAX} characters.")
            wanted = self.wanted()
            known = self.answers.find(user, key, wanted)
            if known is None:
                known = asyncio.ensure_future(self._run(wanted, f"{user}:{key}" if key else ""))
                self.answers.keep(user, key, wanted, known)
            ran = await asyncio.shield(known)
        except HashellError as error:
            self.refuse(error)
            return
        if ran.error is not None:
            if status_of(ran.error, ran.code) >= UNKNOWN:
                self.answers.forget(user, key)
            self.refuse(ran.error, ran.code)
            return
        body = {"command": ran.result.command, "text": ran.result.text, "undo": ran.result.undo}
        outcome = plain(ran.outcome)
        self.send_json(
            msgspec.json.encode({"schema": SCHEMA, "type": "run", **body, "version": ran.version, "outcome": outcome})
        )

    async def _run(self, wanted: Wanted, key: str) -> Ran:
        return await self.context.act(
            self.user_client.person, lambda: self.user_client.run(wanted.commands, seen=wanted.if_version, key=key)
        )


class Describing(Guarded):
    """The description of the API. It says nothing about the cluster."""

    def get(self) -> None:
        """OpenAPI, as JSON."""
        self.set_header("Content-Type", "application/json")
        self.finish(msgspec.json.encode(description(__version__)))
