"""What `status` and `check` say of a resource that the cluster cannot stop when its ticket is lost."""

from __future__ import annotations

import pytest

from hashell.outcomes import CRITICAL
from hashelld.wire.client import SetTicket
from tests.sim.features.tickets.steps import GUARDED, TICKET, ask, owner, runs
from tests.sim.scenarios.steps import say, shots


pytestmark = pytest.mark.gate

PAUSES = ["maintenance on", "node maintenance NODE", f"resource unmanage {GUARDED}", f"maintenance on {GUARDED}"]


def paused(line: str, policy: str, change: SetTicket | None = None):
    world = owner(policy=policy)
    node = runs(world)
    say(world, line.replace("NODE", node))
    world.run(2_000)
    ask(world, change or SetTicket(ticket=TICKET, is_granted=False))
    world.run(4_000)
    return world, node


@pytest.mark.parametrize("line", PAUSES)
def test_what_runs_without_its_ticket_is_critical(line):
    world, node = paused(line, "stop")
    checked = say(world, "check")
    assert checked.state is CRITICAL
    assert checked.findings[0].text.startswith(f"{GUARDED} runs on {node} without the ticket {TICKET}")
    say(world, next(one.command for one in checked.findings if one.kind == "maintenance"))
    world.run(4_000)
    assert (world.active_on(GUARDED), shots(world), say(world, "check").state.name) == ([], [], "OK")


def test_a_ticket_in_standby_is_still_that_of_the_site():
    world, _ = paused("maintenance on", "fence", SetTicket(ticket=TICKET, is_standby=True))
    assert say(world, "check").state.name == "WARNING"


def test_the_end_of_a_maintenance_is_not_advised_while_it_would_fence_the_node():
    world, node = paused("maintenance on", "fence")
    findings = say(world, "status").findings
    assert "maintenance off" not in [one.command for one in findings]
    assert [one.label for one in findings if f"fences {node}" in one.advice] == ["TICKET", "PAUSED"]
    world.host(node).agents.let_die(GUARDED)
    say(world, f"resource refresh {GUARDED}")
    world.run(4_000)
    say(world, next(one.command for one in say(world, "status").findings if one.kind == "maintenance"))
    world.run(4_000)
    assert shots(world) == []
