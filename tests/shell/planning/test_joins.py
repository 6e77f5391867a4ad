"""While a node joins, Pacemaker is idle, but starts nothing that it has yet to probe there."""

from __future__ import annotations

from collections.abc import Iterator

import pytest
from msgspec.structs import replace

from hashell.errors import Failed, Refused, TimedOut
from hashell.planning.waiting.wait import settle
from hashell.run import run_line
from hashell.session.options import Options
from hashell.session.session import Session
from hashell.status.overview import active_nodes
from hashelld.cib.document import Cib
from hashelld.cib.view import ClusterView, NodeView, Stack
from hashelld.model.history import NodeStatus
from hashelld.wire.client import Changed
from tests.shell.memory import NOON_MS, WEB, MemoryClient, TestAgents
from tests.shell.patience import Hasty


MORE = """
primitive spare ocf:test:Dummy meta target-role=Stopped
primitive banned ocf:test:Dummy
location cli-ban-banned-on-node1 banned role=Started -inf: node1
location cli-ban-banned-on-node2 banned role=Started -inf: node2
location cli-ban-banned-on-node3 banned role=Started -inf: node3
"""
HELD = [
    ("configure primitive new ocf:test:Dummy", "new"),
    ("pcs resource create new ocf:test:Dummy clone", "new"),
    ("resource start spare", "spare"),
    ("resource clear banned", "banned"),
    ("resource move web node3", "web"),
]
ENDING = [
    "resource stop web",
    "resource stop apps",
    "resource stop spare",
    "resource meta web set target-role Stopped",
    "resource ban spare node3",
    "node standby node3",
    "pcs resource disable web",
    "pcs resource disable spare",
    "pcs resource delete web",
]


class Joining(MemoryClient):
    """node3 is pending, and joins after a few looks."""

    def __init__(self, *, has_history: bool = False, stack: Stack = Stack.PACEMAKER) -> None:
        super().__init__(WEB + MORE)
        known = ClusterView(cib=Cib(), nodes=(), now_ms=NOON_MS, dc=self.status.dc).under(stack)
        self.status = replace(self.status, view=known)
        self.settle()
        *others, last = self.views
        status = last.status if has_history else NodeStatus(node=last.node)
        self.views = (*others, NodeView(node=last.node, pending=True, status=status))

    def events(self, timeout_ms: int) -> Iterator[Changed | None]:
        yield from (None, None, None)
        self.views = tuple(replace(one, online=True, pending=False) for one in self.views)
        self.settle()
        yield from super().events(timeout_ms)


def waiting(client: Joining, wait_ms: int = 60_000) -> Session:
    return Session(client, Options(yes=True, wait=True, wait_ms=wait_ms), agents=TestAgents())


@pytest.mark.parametrize(("line", "name"), HELD)
def test_a_command_waits_for_the_node_that_it_needs(line, name):
    session = waiting(Joining())
    run_line(session, line)
    assert active_nodes(session, name)


@pytest.mark.parametrize("line", [*dict(HELD), *ENDING])
def test_a_timeout_names_the_node(line):
    with pytest.raises(TimedOut, match="the DC waits for node3"):
        run_line(waiting(Joining(), 0), line)


@pytest.mark.parametrize(
    "line",
    [
        "resource ban web node1",
        "resource move web node2",
        "node standby node1",
        "pcs resource delete web --force",
        "configure delete web --force",
    ],
)
def test_other_commands_do_not_wait_for_a_node_that_may_never_join(line):
    client = Joining()
    run_line(Session(client, agents=TestAgents()), "resource start spare")
    session = waiting(client)
    run_line(session, line)
    assert "node1" not in active_nodes(session, "web")
    assert client.views[-1].pending


@pytest.mark.parametrize("stack", [Stack.HASHELLD, Stack.PACEMAKER])
@pytest.mark.parametrize("option", ["", " --wait"])
def test_a_start_that_follows_the_join_is_not_denied(stack, option):
    client, options = Joining(stack=stack), Options(tells_effects=True)
    session = Session(client, options, ask_user=lambda _: True, agents=TestAgents())
    outcome = run_line(session, f"configure primitive new ocf:test:Dummy{option}").outcome
    assert "No resource starts" not in outcome.effect


def test_a_wait_does_not_end_with_a_cib_from_the_middle_of_a_move():
    """The DC is asked after the CIB was read. A plan from that CIB would not start web, but the DC's plan has."""
    client = Joining()
    cib, running = client.cib, client.views
    run_line(Session(client, agents=TestAgents()), "resource stop web")
    client.cib, session = cib, waiting(client)
    settle(session, clock=Hasty([lambda: setattr(client, "views", running)]))
    assert active_nodes(session, "web")


@pytest.mark.parametrize("name", ["web", "apps", "queue"])
def test_a_restart_does_not_stop_what_could_not_start_again(name):
    client = Joining()
    with pytest.raises(Refused, match="until node3 has joined"):
        run_line(waiting(client), f"resource restart {name}")
    assert client.entries == []


def test_on_hashelld_a_restart_waits_for_the_join_before_it_stops_anything():
    client = Joining(stack=Stack.HASHELLD)
    with pytest.raises(TimedOut, match="the DC waits for node3"):
        run_line(waiting(client, 0), "resource restart web")
    run_line(waiting(client, 0), "resource restart web --dry-run")
    assert client.entries == []
    assert "it runs on node1" in run_line(waiting(client), "resource restart web").outcome.text


def test_what_was_probed_on_the_node_can_restart():
    outcome = run_line(waiting(Joining(has_history=True)), "resource restart web").outcome
    assert outcome.text.startswith("web was restarted; it runs on node1.")


@pytest.mark.parametrize("line", ENDING)
def test_a_stop_is_done_only_when_the_node_has_told_what_it_runs(line):
    client = Joining()
    assert "perhaps" not in run_line(waiting(client), line).outcome.text
    assert client.views[-1].online


def test_a_stop_does_not_wait_for_a_node_on_which_the_resource_is_never_probed():
    client = Joining()
    run_line(Session(client, agents=TestAgents()), "configure location no web resource-discovery=never -inf: node3")
    assert run_line(waiting(client), "resource stop web").outcome.text == "web is stopped."
    assert client.views[-1].pending


def test_a_resource_that_is_created_as_stopped_waits_for_no_node():
    client = Joining()
    run_line(waiting(client), "pcs resource create new ocf:test:Dummy --disabled")
    assert client.views[-1].pending


@pytest.mark.parametrize("stack", [Stack.HASHELLD, Stack.PACEMAKER])
@pytest.mark.parametrize("line", ["resource stop spare", "pcs resource disable spare"])
def test_in_maintenance_a_stop_that_is_not_certain_fails_at_once(stack, line):
    client = Joining(stack=stack)
    run_line(Session(client, agents=TestAgents()), "configure property maintenance-mode=true")
    with pytest.raises(Failed, match="not known whether spare runs on node3"):
        run_line(waiting(client), line)
