"""A check waits while a failover begins or the cluster works through many actions, but not for a lasting state."""

from __future__ import annotations

from functools import partial
from typing import Any

import pytest
from msgspec.structs import replace

from hashell.status.monitoring.rush import let_rush_pass
from hashelld.wire.client import Fenced, GetStatus, LinkStatus
from hashelld.wire.log import Electorate
from hashelld.wire.setup import Setup, Timers
from hashelld.wire.work import TAKEOVER_DELAY, Takeover, UnderWay
from tests.build import cluster
from tests.shell.memory import Shell
from tests.shell.patience import Hasty


NOW_MS = 1_800_000_000_000


def looks_again(ended_ago_ms: int = 60_000, **state: Any) -> bool:
    lines = [*(f"  primitive r{n} Dummy" for n in range(8)), *(f"active r{n} on node1" for n in range(8))]
    shell, view = Shell(), cluster("\n".join(["cluster nodes=node1,node2,node3", *lines]))
    client, first = shell.client, view.nodes[0]
    client.by_somebody_else(view.cib)
    results = tuple(replace(one, ended_ms=NOW_MS - ended_ago_ms) for one in first.status.operations)
    client.views = (replace(first, status=replace(first.status, operations=results)), *view.nodes[1:])
    client.status = replace(client.status, wall_ms=NOW_MS, **state)
    assert shell.run("check").state.value != "unknown"
    return sum(isinstance(one, GetStatus) for one in client.asked) > 1


@pytest.mark.parametrize(("pending", "ago_ms", "waits"), [(40, 100, True), (40, 5_000, False), (0, 100, False)])
def test_it_waits_while_many_operations_end_or_begin(pending: int, ago_ms: int, *, waits: bool) -> None:
    begun = (UnderWay(resource=f"r{n}", operation="stop", node="node1", began_ms=NOW_MS - ago_ms) for n in range(8))
    assert looks_again(ago_ms, pending=pending) == waits
    assert looks_again(pending=pending, under_way=tuple(begun)) == waits


@pytest.mark.parametrize(
    ("presence", "silence_ms", "deadtime_ms", "waits"),
    [
        ("suspect", 1_500, 3_000, False),
        ("suspect", 2_800, 3_000, True),
        ("lost", 3_200, 3_000, True),
        ("off", 3_200, 3_000, True),
        ("off", 5_000, 3_000, False),
        ("left", 3_000, 3_000, False),
        ("alive", 10, 120, False),
        ("off", None, 120, False),
    ],
)
def test_it_waits_around_the_loss_of_a_node(
    presence: str, silence_ms: int | None, deadtime_ms: int, *, waits: bool
) -> None:
    electorate = Electorate(votes=dict.fromkeys(("node1", "node2", "node3"), 1))
    setup = Setup(electorate=electorate, timers=Timers(deadtime_ms=deadtime_ms))
    link = LinkStatus(node="node3", presence=presence, silence_ms=silence_ms)
    assert looks_again(setup=setup, links=(link,)) == waits


@pytest.mark.parametrize(("ago_ms", "ok", "waits"), [(200, True, True), (5_000, True, False), (200, False, False)])
def test_it_waits_after_a_fencing(ago_ms: int, *, ok: bool, waits: bool) -> None:
    fenced = Fenced(target="node3", operation="reboot", by="node1", device="ipmi", ok=ok, ended_ms=NOW_MS - ago_ms)
    assert looks_again(fenced=(fenced,)) == waits


@pytest.mark.parametrize(("due_ms", "waits"), [(NOW_MS + 200, True), (NOW_MS + 20_000, False), (0, False)])
def test_it_waits_at_the_end_of_a_takeover_delay(due_ms: int, *, waits: bool) -> None:
    assert looks_again(takeovers=(Takeover(node="node3", waits_for=TAKEOVER_DELAY, due_ms=due_ms),)) == waits


def test_it_still_waits_when_the_takeover_has_left_the_status() -> None:
    shell = Shell()

    def show(after_ms: int, *takeovers: Takeover) -> None:
        shell.client.status = replace(shell.client.status, wall_ms=NOW_MS + after_ms, takeovers=takeovers)

    show(-200, Takeover(node="node3", waits_for=TAKEOVER_DELAY, due_ms=NOW_MS))
    shell.session.patience = Hasty([partial(show, 800), partial(show, 1_800)])
    assert let_rush_pass(shell.session, 10_000) == 2_000
