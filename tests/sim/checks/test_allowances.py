"""The checkers allow a cluster as much as the manual does, and no more."""

from __future__ import annotations

import pytest

from hashelld.cib.edit import Put
from hashelld.core.membership.presence import LOSSY_STILL_FACTOR, message_patience_ms
from hashelld.core.message_checks import MESSAGE_DEADLINE_FACTOR
from hashelld.model.ids import NodeId
from tests.build import configuration
from tests.sim.checks.promises import FENCED_ONCE_HEALED_MAX
from tests.sim.checks.protection import DEADTIMES_OF_GRACE
from tests.sim.checks.simulated import SimWhereabouts
from tests.sim.checks.violation import Violation
from tests.sim.faults.lags import delay_messages
from tests.sim.faults.settings import NO_FAULTS, Faults
from tests.sim.machines.network import MESSAGES
from tests.sim.stack import Tie, Unit
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate

N1, N2 = NodeId("n1"), NodeId("n2")


def booted(faults: Faults = NO_FAULTS) -> SimWorld:
    world = SimWorld(2, faults=faults)
    world.boot()
    return world


def test_messages_that_would_be_barely_in_time_are_delayed_until_the_nodes_count_as_apart() -> None:
    world = booted()
    delay_messages(world, (N1, N2), world.deadtime_ms)
    assert world.ground.throughout(world.timeline.now, N1, N2, 0)
    delay_messages(world, (N1, N2), MESSAGE_DEADLINE_FACTOR * world.deadtime_ms - 1)
    assert not world.ground.throughout(world.timeline.now, N1, N2, 0)


def test_the_checker_allows_more_time_for_late_messages_than_for_cut_heartbeats() -> None:
    world = booted()
    delay_messages(world, (N1, N2), 60_000)
    world.run(DEADTIMES_OF_GRACE * world.deadtime_ms + 1)
    assert world.checkers.has_quorum(N1)
    world.run(message_patience_ms(world.deadtime_ms))
    assert not world.checkers.has_quorum(N1)


@pytest.mark.parametrize("is_lossy", [True, False], ids=["heartbeats get lost", "all heartbeats arrive"])
def test_the_checker_allows_more_time_for_cut_messages_while_heartbeats_get_lost(is_lossy: bool) -> None:
    world = booted(Faults(loss=0.5 if is_lossy else 0))
    world.cut_way(N1, N2, (MESSAGES,))
    world.run(DEADTIMES_OF_GRACE * world.deadtime_ms + message_patience_ms(world.deadtime_ms))
    assert world.checkers.has_quorum(N1) is is_lossy
    world.run(LOSSY_STILL_FACTOR * world.deadtime_ms)
    assert not world.checkers.has_quorum(N1)


def test_a_daemon_that_had_left_the_cluster_does_not_count_as_killed() -> None:
    """Only after a kill does the checker expect the next daemon to have the same transient attributes."""
    world = booted()
    world.daemon(N1).node.machines.member.leave()
    for host in world.hosts.values():
        host.crash_daemon()
    assert [name for name, host in world.hosts.items() if host.was_killed] == [N2]


@pytest.mark.parametrize(
    ("constraint", "may_move"),
    [
        pytest.param("", False, id="nothing prefers another node"),
        pytest.param("location place-dbs dbs rule 100: #uname eq n2", True, id="a location prefers another node"),
        pytest.param("colocation near 100: tool dbs", True, id="a colocated resource may prefer another node"),
    ],
)
def test_the_checker_lets_the_promoted_role_move_to_a_preferred_node(constraint: str, may_move: bool) -> None:
    """No instance runs there yet. What is only ordered after the promotion need not stop."""
    world = booted()
    world.until(lambda: bool(world.dcs()))
    resources = "primitive db Stateful\nclone dbs db meta promotable=true\nprimitive tool Dummy"
    world.committed(world.dc(), *map(Put, configuration(f"{resources}\n{constraint}").objects))
    tie = Tie(Unit("dbs", ("db",), is_clone=True, promoted_max=1), Unit("app", ("app",)), is_promotion=True)
    assert not world.active_on("db")
    assert SimWhereabouts(world).moves_role(N1, tie) is may_move


def test_the_checker_allows_one_more_fencing_for_each_start_of_a_resource_whose_lost_ticket_fences() -> None:
    def judge(fencings: int) -> None:
        world = SimWorld(2)
        world.promises.fenced_with_ticket.add("db")
        world.promises.on_healed()
        world.checkers.starts += [(1, N2, "db", "start"), (1, N2, "other", "start")]
        world.checkers.fencings += [(2, N1, N2, "reboot")] * fencings
        world.promises.after_healing()

    judge(FENCED_ONCE_HEALED_MAX + 1)
    with pytest.raises(Violation, match="after everything was healed"):
        judge(FENCED_ONCE_HEALED_MAX + 2)
