"""One user's connections to the cluster, and what was read through them. Its methods wait, so they run in threads."""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping, Sequence
from threading import Lock
from typing import Final, TypeVar

from msgspec.structs import replace

from hashell.client.port import Client
from hashell.errors import HashellError, Refused, SignedOut
from hashell.grammar.scope import AgentSource
from hashell.session.session import Session
from hashell.session.source import source_of
from hashell.web import actions
from hashell.web.actions import Ran
from hashell.web.forms.submission import Submission, check_texts, submitted
from hashell.web.pages.form import ONLY_READING
from hashell.web.pages.routes import page
from hashell.web.proxy_clients import ProxyClient
from hashell.web.redaction import known_to, shown
from hashell.web.server.sessions import Person
from hashell.web.user_session import session_for
from hashell.web.values import Page, Question, Viewer
from hashelld.wire import client as wire


FRESH_S: Final = 5.0
"""Answers are read again after this time, also if no change was told."""
IDLE_S: Final = 60.0
A = TypeVar("A")


class CachingClient(ProxyClient):
    """Asks the cluster once for what several pages show, until something changes: `changes` counts that."""

    def __init__(self, client: Client, changes: Callable[[], int]) -> None:
        super().__init__(client)
        self._changes = changes
        self._seen = changes()
        self._answers: dict[wire.Request, wire.Answer] = {}
        self._cib: wire.CibIs | None = None
        self._read_s = 0.0

    def forget(self) -> None:
        """Something was changed here; the cluster may not have told it yet."""
        self._answers = {}

    def ask(self, request: wire.Request, timeout_ms: int = 10_000) -> wire.Answer:
        """The answer to a question, from memory if it is there. Once the daemon is silent, nothing is current."""
        try:
            return self._answer(request, timeout_ms)
        except HashellError:
            self.forget()
            raise

    def _answer(self, request: wire.Request, timeout_ms: int) -> wire.Answer:
        changes = self._changes()
        if changes != self._seen or time.monotonic() - self._read_s > FRESH_S:
            self._answers, self._seen = {}, changes
        if request == wire.GetCib():
            return self._configuration(request, timeout_ms)
        if not isinstance(request, wire.GetStatus | wire.GetHistory | wire.GetCib):
            return self.client.ask(request, timeout_ms)
        if request not in self._answers:
            answer = self.client.ask(request, timeout_ms)
            self._read_s = time.monotonic() if not self._answers else self._read_s
            self._answers[request] = answer
        return self._answers[request]

    def _configuration(self, request: wire.Request, timeout_ms: int) -> wire.Answer:
        """The configuration is read again only when the status names another version."""
        status = self.ask(wire.GetStatus())
        if self._cib is None or not isinstance(status, wire.StatusIs) or status.version != self._cib.version:
            answer = self.client.ask(request, timeout_ms)
            if not isinstance(answer, wire.CibIs):
                return answer
            self._cib = answer
        return self._cib


class UserClient:
    """Reads and acts for one user. Nothing that it returns or raises for a browser has a secret."""

    def __init__(self, person: Person, agents: AgentSource | None, changes: Callable[[], int]) -> None:
        self.person = person
        self._agents = agents
        self._reader = CachingClient(person.connect(), changes)
        self._session = session_for(self._reader, agents)
        self._lock = Lock()
        self._acting = Lock()
        self._used_s = time.monotonic()

    def viewer(self, token: str = "") -> Viewer:
        """Who looks at a page, and with which rights. Raises the errors of `hashell.errors`."""
        return self.read(lambda session: self._viewer(session, token))

    def page(self, path: str, query: Mapping[str, str]) -> Page:
        """A page, as the cluster is now."""
        return self.read(lambda session: page(session, path, query, self._viewer(session, "")))

    def read(self, look: Callable[[Session], A]) -> A:
        """Call a function that only reads, with the session of this user."""
        with self._lock:
            self._used_s = time.monotonic()
            if self.person.has_token:
                self._check_token()
            self._session.begin("")
            try:
                return shown(look(self._session), known_to(self._session))
            except HashellError as error:
                shown(error, self._session.known_secrets())
                raise

    def submitted(self, answers: Mapping[str, str]) -> Submission:
        """What a form stands for. Only the lines of its change keep their secrets, for `foretell` and `run`."""
        lines: list[str] = []

        def look(session: Session) -> Submission:
            self._reader.forget()
            if not session.status().may_change:
                raise Refused(ONLY_READING)
            found = submitted(session, answers)
            lines.extend(found.change.lines)
            return found

        found = self.read(look)
        return replace(found, change=replace(found.change, lines=tuple(lines)))

    def foretell(self, lines: Sequence[str]) -> Question:
        """What lines of the shell would do."""
        return self._with_client(lines, lambda client: actions.foretell(client, lines, self._agents))

    def preview(self, lines: Sequence[str]) -> Question:
        """The same; raises the errors of `hashell.errors`."""
        return self._with_client(lines, lambda client: actions.preview(client, lines, self._agents))

    def ask_again(self, lines: Sequence[str], answers: Mapping[str, str]) -> Question | None:
        """The new question, if more is at stake now than in the one that `answers` agree to. Raises if it is refused.

        It keeps the version of the first one, so that what others have changed since is still not overwritten.
        """
        if "stakes" not in answers:
            return None
        asked = self.preview(lines)
        if asked.refusal:
            raise Refused(asked.refusal)
        if asked.stakes <= set(answers["stakes"].split()):
            return None
        return replace(asked, version=answers.get("version", ""), verb=answers.get("verb", ""), is_repeated=True)

    def check_texts(self, taken: Sequence[str]) -> None:
        """Raise `Refused` if objects have changed since their texts were taken into a draft."""
        self._reader.forget()
        self.read(lambda session: check_texts(session, taken))

    def run(self, lines: Sequence[str], *, seen: str = "", confirmed: str | None = None, key: str = "") -> Ran:
        """Run lines of the shell."""
        try:
            return self._with_client(
                lines,
                lambda client: actions.run(client, lines, seen=seen, confirmed=confirmed, key=key, agents=self._agents),
            )
        finally:
            self._reader.forget()

    def rest(self) -> None:
        """Close the connection if it was not used for some time; the next question opens it again."""
        if time.monotonic() - self._used_s > IDLE_S and self._lock.acquire(blocking=False):
            try:
                self._reader.close()
            finally:
                self._lock.release()

    def close(self) -> None:
        """Close the connection."""
        with self._lock:
            self._reader.close()

    def _check_token(self) -> None:
        """Raise `SignedOut` before anything is shown from memory. Any small request tells."""
        answer = self._reader.ask(wire.AskCommit(""))
        if isinstance(answer, wire.Refused) and answer.code == "token":
            raise SignedOut(answer.text)

    def _viewer(self, session: Session, token: str) -> Viewer:
        status = session.status()
        cluster = source_of(session) or status.cluster or session.client.name
        return Viewer(user=self.person.user, cluster=cluster, may_act=status.may_change, token=token)

    def _with_client(self, lines: Sequence[str], act: Callable[[Client], A]) -> A:
        """Actions have a connection of their own: they may wait for the cluster while pages are read."""
        client = ProxyClient(self.person.connect(), self.person.user)
        try:
            before = session_for(client, self._agents)
            before.begin(actions.told(lines))
            known = known_to(before)
            try:
                return shown(act(client), known, lines)
            except HashellError as error:
                shown(error, known, lines)
                raise
        finally:
            client.close()
