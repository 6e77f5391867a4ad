"""A cluster in memory whose clock runs and whose commits have their times, for tests of the failback."""

from __future__ import annotations

from msgspec.structs import replace

from hashell.outcomes import Message
from hashell.planning.failback.at_home import may_be_away, surely_at_home
from hashell.planning.failback.away import Away, away_from_home
from hashell.planning.failback.failovers import read_past
from hashell.planning.forecast.preview import active
from hashell.planning.prospects import located
from hashelld.model.ids import NodeId
from hashelld.wire import client as wire
from tests.shell.memory import NODES, MemoryClient, Shell


BASE = """
node node1
node node2
node node3
property stonith-enabled=false
rsc_defaults resource-stickiness=1000
"""
WEB = "primitive web ocf:test:Dummy\nlocation web-home web 100: node1\n"
APPS = "primitive cache ocf:test:Dummy\nprimitive queue ocf:test:Dummy\ngroup apps cache queue\n"
DB = "primitive db ocf:test:Dummy\nclone dbs db meta promotable=true\n"
STEP_MS = 10_000


class TimedClient(MemoryClient):
    """Like Pacemaker, it records no incidents. Ten seconds pass with each commit."""

    def __init__(self, text: str, nodes: tuple[str, ...] = NODES) -> None:
        super().__init__(text, nodes)
        self.incidents = None

    def ask(self, request: wire.Request, timeout_ms: int = 10_000) -> wire.Answer:
        if isinstance(request, wire.MakeCommit):
            self.pass_time(STEP_MS)
        answer = super().ask(request, timeout_ms)
        if isinstance(answer, wire.Committed):
            self.entries[-1] = replace(self.entries[-1], at_ms=self.now_ms)
        return answer

    def pass_time(self, span_ms: int) -> None:
        self.now_ms += span_ms
        self.status = replace(self.status, wall_ms=self.now_ms)

    def fence(self, node: str) -> None:
        self.pass_time(STEP_MS)
        done = wire.Fenced(
            target=NodeId(node), operation="off", by=NodeId(""), device="", ok=True, ended_ms=self.now_ms
        )
        self.status = replace(self.status, fenced=(*self.status.fenced, done))
        self.lose(node)

    def boot(self, node: str) -> None:
        self.pass_time(STEP_MS)
        self.views = tuple(replace(one, online=True) if one.node == node else one for one in self.views)
        self.settle()


class Cluster(Shell):
    """A shell on a `TimedClient`."""

    client: TimedClient

    def __init__(self, text: str, base: str = BASE, *, answers: bool | None = None) -> None:
        super().__init__(base, answers=answers)
        self.client = self.session.client = TimedClient(base + text)

    def said(self, line: str) -> str:
        outcome = self.run(line)
        assert isinstance(outcome, Message)
        return outcome.text

    def visit_standby(self, *nodes: str) -> None:
        """Put nodes into standby one after the other, and then end all that."""
        for node in nodes:
            self.run(f"node standby {node}")
        self.run(f"node online {' '.join(nodes)}")

    def rate(self, **scores: int | str) -> None:
        """Set the promotion scores of db, as its agent would."""
        for node, score in scores.items():
            self.client.ask(wire.SetAttribute(node=NodeId(node), name="master-db", value=str(score) or None))

    def away(self) -> tuple[Away, ...]:
        self.session.forget()
        view = self.session.applied_view()
        past, situation = read_past(self.client, self.session.status(), view.cib), located(view)
        away = away_from_home(view, past)
        assert may_be_away(situation, past, surely_at_home(situation)) or not away, "the status would not search"
        return away

    def homes(self) -> dict[str, str]:
        return {one.resource: one.home for one in self.away()}

    def places(self, resource: str, role: str = "") -> list[str]:
        self.session.forget()
        found = active(self.session.applied_view())
        return [node for name, node, has in found if name == resource and role in ("", has)]
