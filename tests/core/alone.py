"""A cluster of one node in memory: its disk answers at once, and its agents succeed."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from random import Random
from types import MappingProxyType

from hashell.language.lower import read_cib
from hashelld.cib.edit import Put
from hashelld.core.effects import (
    CheckMachine,
    CutOff,
    Effect,
    KeepTokens,
    Note,
    Persist,
    Reply,
    RunAgent,
    SignIn,
    Stored,
    TellLog,
)
from hashelld.core.events import AgentEnded, ClientAsked, ClientGone, Event, Persisted, Woken
from hashelld.core.node import Node
from hashelld.core.settings import Settings
from hashelld.model.ids import Incarnation, NodeId
from hashelld.wire.access_tokens import AccessToken
from hashelld.wire.client import Answer, CibIs, Committed, GetCib, MakeCommit, Request
from hashelld.wire.log import Author, Electorate


N1 = NodeId("n1")
ROOT = Author(user="root", uid=0, node=N1, pid=7, is_trusted=True)
ANNA = Author(user="anna", uid=1001, node=N1, pid=8, groups=("haclient",))
EVE = Author(user="eve", uid=1002, node=N1, pid=9, groups=("haclient",))


class Alone:
    """A cluster of one running node, and shells of several users.

    `absent` nodes have no vote and are never heard. `starts` is how often the daemon was started.
    """

    def __init__(
        self,
        text: str = "",
        absent: Iterable[str] = (),
        tokens: Mapping[str, AccessToken] = MappingProxyType({}),
        starts: int = 1,
    ) -> None:
        votes = {N1: 1, **{NodeId(name): 0 for name in absent}}
        settings = Settings(node=N1, cluster_name="c", file_digest="f", founding=Electorate(votes=votes))
        self.now = 1_000
        self.notes: list[Note] = []
        self.logs: list[TellLog] = []
        self.cuts: list[CutOff] = []
        self.checks: list[CheckMachine] = []
        self.sign_ins: list[SignIn] = []
        self.tokens: dict[str, AccessToken] = {}
        self._tickets = 0
        self._random = Random(0)
        self._commits = 0
        self._answers: dict[tuple[bytes, int], list[Answer]] = {}
        self.node = Node(
            self.now, settings, Stored(incarnation=Incarnation(starts, "x"), tokens={**tokens}), self._draw
        )
        self._carry_out(self.node.start(self.now))
        while self.node.role.dc is None or not self.node.role.dc.nodes.replication.has_barrier:
            self.wait()
        if text:
            self.configure(text)

    def _draw(self, low: int, high: int) -> int:
        """Delays are as short as possible; access tokens are random."""
        return low if high < 1 << 32 else self._random.randint(low, high)

    def wait(self, turns: int = 1) -> None:
        """Let some time pass."""
        for _ in range(turns):
            self.now += 100
            self.take(Woken())

    def take(self, event: Event) -> None:
        self._carry_out(self.node.step(self.now, event))

    def _carry_out(self, effects: Iterable[Effect]) -> None:  # noqa: C901, PLR0912 - one case for each effect
        follow: list[Event] = []
        for effect in effects:
            match effect:
                case Persist(token=token):
                    follow.append(Persisted(token))
                case RunAgent(run=run, label=label):
                    follow.append(AgentEnded(run=run, rc=7 if "monitor_0" in label else 0))
                case Reply(client=client, ticket=ticket, answer=answer):
                    self._answers.setdefault((client, ticket), []).append(answer)
                case Note():
                    self.notes.append(effect)
                case CutOff():
                    self.cuts.append(effect)
                case CheckMachine():
                    self.checks.append(effect)
                case SignIn():
                    self.sign_ins.append(effect)
                case KeepTokens(made=made, ended=ended):
                    self.tokens |= made
                    for name in ended:
                        del self.tokens[name]
                case TellLog():
                    self.logs.append(effect)
                case _:
                    pass
        for event in follow:
            self.take(event)

    def ask(self, author: Author, request: Request) -> Answer | None:
        """Send a user's request; return the answer."""
        self._tickets += 1
        key = (author.user.encode(), self._tickets)
        self.take(ClientAsked(*key, author, request))
        return (self._answers.get(key) or [None])[-1]

    @property
    def newest(self) -> int:
        """The number of the latest request."""
        return self._tickets

    def answers(self, author: Author, ticket: int) -> list[Answer]:
        """All answers to one of a user's requests."""
        return self._answers.get((author.user.encode(), ticket), [])

    def gone(self, author: Author) -> None:
        self.take(ClientGone(author.user.encode()))

    def commit(self, author: Author, text: str, *more: object) -> Answer | None:
        """Commit the objects that the statements describe."""
        found, _ = read_cib(text)
        return self.commit_edits(author, *(Put(one) for one in found.objects), command=text)

    def commit_edits(self, author: Author, *edits: object, command: str = "") -> Answer | None:
        shown = self.ask(ROOT, GetCib())
        assert isinstance(shown, CibIs)
        self._commits += 1
        made = MakeCommit(
            id=f"{author.user}-{self._commits}",
            base=shown.version,
            edits=edits,
            command=command,
            force=True,  # type: ignore[arg-type]
        )
        return self.ask(author, made)

    def configure(self, text: str) -> None:
        assert isinstance(self.commit(ROOT, text), Committed)
        self.wait(20)

    def noted(self, event: str) -> list[dict[str, object]]:
        """The fields of each log event with this name."""
        return [note.fields for note in self.notes if note.event == event]
