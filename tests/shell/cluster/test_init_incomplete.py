"""What `cluster init` says when the cluster does not form, from the status of simulated daemons."""

from __future__ import annotations

from pathlib import Path

import pytest

from hashell.cluster.config_files import Member
from hashell.cluster.init.incomplete import why_incomplete
from hashell.cluster.init.joining import await_members
from hashell.errors import TimedOut
from tests.shell.cluster.new_machines import plan_in
from tests.shell.memory import Shell
from tests.shell.patience import Hasty
from tests.sim.machines.network import MESSAGES
from tests.sim.scenarios.steps import status_of
from tests.sim.world import SimWorld


def told(world: SimWorld) -> str:
    world.boot()
    world.run(3_000)
    return why_incomplete(status_of(world, "n1"), set(world.names), 5409)


def test_a_complete_cluster_needs_no_reason() -> None:
    assert told(SimWorld(2)) == ""


def test_a_node_that_is_not_heard_may_be_behind_a_firewall() -> None:
    world = SimWorld(2)
    world.isolate("n2")
    assert told(world) == "n2 is not heard. Does hashelld run there? Does a firewall block port 5409, TCP and UDP?"


def test_a_slow_election_is_not_blamed_on_a_firewall() -> None:
    world = SimWorld(2)
    world.host("n2").disk.slow_ms = 8_000
    text = told(world)
    assert "hear each other and vote" in text
    assert "--timers" in text
    assert "firewall" not in text


def test_heartbeats_without_messages_name_what_an_election_needs() -> None:
    world = SimWorld(2)
    world.cut_way("n1", "n2", [MESSAGES])
    assert "have not begun to elect a DC" in told(world)


def test_a_new_node_that_does_not_join_may_lack_tcp(tmp_path: Path) -> None:
    with pytest.raises(TimedOut, match=r"node4 has not joined after 180 s\. .* block port 5409, TCP and UDP"):
        await_members(Shell().session, plan_in(tmp_path), [Member("node4", ("10.0.0.4",))], Hasty())
