"""The client of a demo: there, one kills the very node that one talks to, and wants to see what the others do."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import Final

from hashell.client.daemon import DaemonSocket
from hashell.client.demo_folder import demo_of, node_of, sockets_of
from hashell.client.zmq import ZmqClient
from hashell.errors import Unreachable
from hashelld.wire.client import Answer, Changed, GetCib, GetHistory, GetStatus, Request


LOOK_MS: Final = 200
"""How soon a client that follows events notices that its daemon has ended."""


class DemoClient(ZmqClient):
    """Talks to one node of a demo. If it `roams`, it goes on through another one when that daemon has ended."""

    name = "demo"

    def __init__(self, path: str, leader: DemoClient | None = None) -> None:
        super().__init__(path)
        self._leader = leader
        """The client of which this is `another`: it goes where that one goes."""
        self.chosen = ""
        """Where one of the others has sent this client, perhaps from another thread; empty once it is there."""
        self.tell: Callable[[str], None] | None = None
        """Tells the user that the client goes on through another node. A single command does not do that."""

    @property
    def roams(self) -> bool:
        """Does it go on through another node?"""
        return self.tell is not None or self._leader is not None

    def another(self) -> DemoClient:
        """A second connection, for whatever follows the cluster."""
        return DemoClient(self.socket, leader=self._leader or self)

    def ask(self, request: Request, timeout_ms: int = 10_000) -> Answer:
        """Send a request and wait for its answer. A question that a dying daemon leaves open goes to the next one."""
        self.roam()
        try:
            return super().ask(request, timeout_ms)
        except Unreachable:
            is_question = isinstance(request, GetStatus | GetCib | GetHistory)
            if not (self.roams and is_question) or _listens(self.socket):
                raise
        self.roam()
        return super().ask(request, timeout_ms)

    def events(self, timeout_ms: int) -> Iterator[Changed | None]:
        """Yield each change, also that of the node; None after each `timeout_ms` without one."""
        look_ms, silent_ms = min(timeout_ms, LOOK_MS), 0
        while True:
            self.roam()
            followed = self.daemon
            for event in super().events(look_ms):
                self.roam()
                if self.daemon is not followed:
                    break
                silent_ms += look_ms
                if event is not None or silent_ms >= timeout_ms:
                    silent_ms = 0
                    yield event
                if self.daemon is not followed:
                    break
            yield Changed("status")

    def go_to(self, socket: str) -> None:
        """Talk to the node with this socket from now on, together with all other connections of this shell."""
        if self._leader is not None:
            self._leader.chosen = socket
        self._switch(socket)

    def _switch(self, socket: str) -> None:
        if socket != self.socket:
            self.close()
            self.daemon = DaemonSocket(socket)

    def roam(self, *, is_silent: bool = False) -> None:
        """Go on through another node if this daemon has ended, and say so."""
        leader = self._leader or self
        wanted = leader.chosen or leader.socket
        if wanted != self.socket and _listens(wanted):
            self._switch(wanted)
        if self.chosen == wanted:
            self.chosen = ""
        if not self.roams:
            return
        try:
            self.connect()
        except Unreachable:
            others = [one for one in sockets_of(demo_of(self.socket)).values() if _listens(one)]
            if not others or _listens(self.socket):
                raise
            ended = node_of(self.socket)
            self._switch(others[0])
            if self.tell is not None and not is_silent:
                told = f"The daemon of {ended} has ended. This shell continues through {node_of(self.socket)}."
                self.tell("\n".join((told, *(f"  hashell --socket {one}" for one in others))))


def _listens(socket: str) -> bool:
    return DaemonSocket(socket).pid() is not None
