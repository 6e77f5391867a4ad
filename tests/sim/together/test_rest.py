"""`come_to_rest` objects to a cluster that is stuck or restless, and accepts one that says what it waits for."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from hashelld.model.ids import Millis
from hashelld.wire.peer import Join, Order, VoteAnswer
from tests.sim.checks.violation import Violation
from tests.sim.configuration import properties, with_attribute
from tests.sim.modes import Mode
from tests.sim.scenarios.steps import pair, resource_of, settled, switch_off_all_but
from tests.sim.together.rest import come_to_rest
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate

WITHIN_MS: Millis = 10_000


def swallow(world: SimWorld, kind: type) -> None:
    """No daemon sends such messages any more, although all links work."""
    for name in world.names:
        world.network.tongues[name] = lambda envelope: [] if isinstance(envelope.body, kind) else [envelope]


def repeat(world: SimWorld, every_ms: Millis, deed: Callable[[], object]) -> None:
    deed()
    world.timeline.after(every_ms, lambda: repeat(world, every_ms, deed))


def break_fencing(world: SimWorld) -> None:
    for host in world.hosts.values():
        host.agents.broken |= {("*", "reboot"), ("*", "off")}


def test_a_whole_cluster_is_at_rest_within_seconds() -> None:
    world = settled(3)
    began = world.timeline.now
    come_to_rest(world, WITHIN_MS)
    assert world.timeline.now - began < 5_000


@pytest.mark.parametrize(("nodes", "mode"), [(2, Mode.PLAIN), (2, Mode.DISK), (3, Mode.ARBITER), (3, Mode.PLAIN)])
def test_a_node_may_stay_cut_off(nodes: int, mode: Mode) -> None:
    world = settled(nodes, mode=mode)
    world.isolate(world.dc())
    come_to_rest(world, 30_000)
    assert len(world.active_on("service")) == 1


def test_a_node_that_cannot_be_fenced_is_a_reason() -> None:
    world = settled(3)
    _, member = pair(world)
    resource = resource_of(world, member)
    break_fencing(world)
    world.isolate(member)
    come_to_rest(world, WITHIN_MS)
    assert world.active_on(resource) == []


def test_nodes_without_a_quorum_need_no_dc() -> None:
    world = settled(3)
    switch_off_all_but(world, world.dc())
    come_to_rest(world, WITHIN_MS)
    assert world.dcs() == []


def test_a_resource_that_starts_nowhere_has_its_reason() -> None:
    world = settled(3)
    for host in world.hosts.values():
        host.agents.broken.add(("alpha", "start"))
    world.hosts[world.active_on("alpha")[0]].agents.let_die("alpha")
    come_to_rest(world, 30_000)
    assert world.active_on("alpha") == []


def test_a_quorum_without_a_dc_is_found() -> None:
    world = settled(3)
    swallow(world, VoteAnswer)
    world.isolate(world.dc())
    with pytest.raises(Violation, match=r"there is no DC|goes round|epoch rose"):
        come_to_rest(world, WITHIN_MS)


def test_elections_without_end_are_found() -> None:
    world = settled(3)
    repeat(world, 2_000, lambda: [world.hosts[dc].crash_daemon(100) for dc in world.dcs()])
    with pytest.raises(Violation, match="does not come to rest"):
        come_to_rest(world, WITHIN_MS)


def test_a_node_that_is_reset_again_and_again_is_found() -> None:
    world = settled(3)
    repeat(world, 10_000, world.host(pair(world)[1]).reset)
    with pytest.raises(Violation, match="again and again"):
        come_to_rest(world, 60_000)


def test_an_order_that_is_never_carried_out_is_found() -> None:
    world = settled(3)
    dc, _ = pair(world)
    swallow(world, Order)
    world.committed(dc, with_attribute(world.promises.cib, world.host(dc).name, "standby", "on"))
    with pytest.raises(Violation, match=r"a fresh plan has .*_start_0"):
        come_to_rest(world, WITHIN_MS)


def test_a_dc_that_forgets_to_plan_is_found() -> None:
    world = settled(3)
    dc, member = pair(world)
    world.committed(dc, properties(transition_delay="1h"))
    world.host(member).agents.let_die(resource_of(world, member))
    world.run(6_000)
    with pytest.raises(Violation, match="a fresh plan has"):
        come_to_rest(world, WITHIN_MS)


def test_a_node_that_never_joins_is_found() -> None:
    world = settled(3)
    swallow(world, Join)
    world.host(pair(world)[1]).crash_daemon(100)
    with pytest.raises(Violation, match=r"does not join|does not say why"):
        come_to_rest(world, WITHIN_MS)


def test_a_commit_that_is_not_acknowledged_is_found() -> None:
    world = settled(3)
    world.host(world.dc()).disk.stall(60_000)
    with pytest.raises(Violation, match="answers a commit with"):
        come_to_rest(world, WITHIN_MS)
