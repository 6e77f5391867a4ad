"""Clients that stand between a command and the cluster, so that a page can say first what the command would do."""

from __future__ import annotations

from collections.abc import Iterator
from hashlib import sha256

import msgspec

from hashell.client.port import Client
from hashell.errors import Refused
from hashell.session.draft import Conflicted
from hashell.session.intent import is_change
from hashelld.cib.digest import digest
from hashelld.cib.document import Cib
from hashelld.cib.edit import EditRefused, apply
from hashelld.model.ids import NO_EPOCH, Version
from hashelld.wire import client as wire
from hashelld.wire.marks import read_mark


class Stopped(Exception):
    """A command was about to change something, and was stopped there."""

    def __init__(self, request: wire.Request) -> None:
        super().__init__(type(request).__name__)
        self.request = request


class Outdated(Refused):
    """What a command changes was changed by somebody else since the version that the user saw."""

    def __init__(self, conflict: wire.Conflict, request: wire.MakeCommit) -> None:
        super().__init__(str(Conflicted(conflict, request.edits)))
        self.conflict = conflict


def word_to_type(request: wire.Request, here: str) -> str:
    """What a user types to agree to a request that can lose data: the name of the node; empty if none is needed."""
    match request:
        case wire.FenceNode(node=node):
            return node
        case wire.ForceStart(is_question=False):
            return here
        case _:
            return ""


class ProxyClient:
    """Passes everything on to the cluster. The kinds below change what they have to."""

    def __init__(self, client: Client, user: str = "") -> None:
        self.client = client
        self.user: str = client.user if isinstance(client, ProxyClient) else user
        """Who has signed in. A preview judges by this user's roles."""

    @property
    def daemon(self) -> object:
        """The daemon's socket and the access token, if the cluster is hashelld."""
        return getattr(self.client, "daemon", None)

    @property
    def name(self) -> str:
        """The name of the cluster's client."""
        return self.client.name

    @property
    def has_cluster(self) -> bool:
        """Does a cluster carry out what is committed?"""
        return self.client.has_cluster

    @property
    def software(self) -> str:
        """What answers."""
        return self.client.software

    @property
    def socket(self) -> str:
        """The path of the daemon's socket."""
        return self.client.socket

    def refusal(self, level: str, command: str) -> str:
        """Why a command cannot work with this cluster."""
        return self.client.refusal(level, command)

    def daemon_pid(self) -> int | None:
        """The id of the daemon's process."""
        return self.client.daemon_pid()

    def another(self) -> Client:
        """A second connection."""
        return self.client.another()

    def ask(self, request: wire.Request, timeout_ms: int = 10_000) -> wire.Answer:
        """Send a request and wait for its answer."""
        return self.client.ask(request, timeout_ms)

    def events(self, timeout_ms: int) -> Iterator[wire.Changed | None]:
        """The changes in the cluster."""
        return self.client.events(timeout_ms)

    def close(self) -> None:
        """Close the connections."""
        self.client.close()


class ReadOnlyClient(ProxyClient):
    """Lets a command read, and stops it before it changes anything."""

    def ask(self, request: wire.Request, timeout_ms: int = 10_000) -> wire.Answer:
        """The answer to a question; a change raises `Stopped`."""
        if isinstance(request, wire.RecordCommand):
            return wire.Done()
        if is_change(request):
            raise Stopped(request)
        return self.client.ask(request, timeout_ms)


class ChangingClient(ProxyClient):
    """Carries the changes of a command that the user agreed to, and notes what became of them.

    `seen` is the version that the user saw: if one of the changed objects is newer, nothing is done. `confirmed` is
    what the user typed to agree (None: not asked). With `key`, a repeated request is recognized by the cluster.
    """

    def __init__(
        self, client: Client, *, seen: Version | None = None, confirmed: str | None = None, key: str = ""
    ) -> None:
        super().__init__(client)
        self._seen = seen
        self._confirmed = confirmed
        self._key = key
        self.committed: list[Version] = []
        self.refused: wire.Refused | None = None

    def ask(self, request: wire.Request, timeout_ms: int = 10_000) -> wire.Answer:
        """Send a request; raises `Outdated`, or `Refused` if the user has not agreed to it."""
        if self._confirmed is not None:
            word = word_to_type(request, self._here() if isinstance(request, wire.ForceStart) else "")
            if word and word != self._confirmed:
                raise Refused(f"Nothing was done: to confirm, type {word}.")
        if isinstance(request, wire.MakeCommit):
            return self._commit(request, timeout_ms)
        answer = self.client.ask(request, timeout_ms)
        self.refused = answer if isinstance(answer, wire.Refused) else None
        return answer

    def _commit(self, request: wire.MakeCommit, timeout_ms: int) -> wire.Answer:
        meant = request
        if self._key:
            name = sha256(f"{self._key}:{len(self.committed)}".encode()).hexdigest()[:32]
            if (mark := read_mark(request.id)) is not None:
                name += str(msgspec.structs.replace(mark, step=sha256(self._key.encode()).hexdigest()[:12]))
            meant = msgspec.structs.replace(meant, id=name)
        if self._seen is not None and not self.committed:
            meant = msgspec.structs.replace(meant, base=self._seen)
        answer = self.client.ask(meant, timeout_ms)
        if isinstance(answer, wire.Conflict) and meant.base != request.base:
            raise Outdated(answer, request)
        if isinstance(answer, wire.Committed):
            self.committed.append(answer.version)
        self.refused = answer if isinstance(answer, wire.Refused) else None
        return answer

    def _here(self) -> str:
        status = self.client.ask(wire.GetStatus())
        return status.node if isinstance(status, wire.StatusIs) else ""


class CollectingClient(ProxyClient):
    """Collects the commits of several commands in memory, so that they become one."""

    def __init__(self, client: Client, original: wire.CibIs) -> None:
        super().__init__(client)
        self.original = original
        self.cib: Cib = original.cib
        self.serial = 0

    @property
    def has_cluster(self) -> bool:
        """Nothing is carried out yet, so a command must not wait for it."""
        return False

    def ask(self, request: wire.Request, timeout_ms: int = 10_000) -> wire.Answer:
        """Answer from memory what concerns the configuration; what cannot be collected is refused."""
        match request:
            case wire.GetCib(serial=None):
                return wire.CibIs(self._version, digest(self.cib), self.cib)
            case wire.MakeCommit(edits=edits):
                try:
                    self.cib = apply(self.cib, edits)
                except EditRefused as refusal:
                    return wire.Refused("invalid", str(refusal))
                self.serial += 1
                return wire.Committed(self._version)
            case wire.GetStatus():
                status = self.client.ask(request, timeout_ms)
                is_status = isinstance(status, wire.StatusIs)
                return msgspec.structs.replace(status, version=self._version) if is_status else status
            case wire.GetCib() | wire.GetHistory():
                return self.client.ask(request, timeout_ms)
            case _:
                text = "this takes effect at once, so it cannot be one of several commands: run it alone"
                return wire.Refused("invalid", text)

    @property
    def _version(self) -> Version:
        return Version(NO_EPOCH, self.serial)
