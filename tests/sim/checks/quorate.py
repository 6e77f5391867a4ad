"""Which voters could elect a DC, judged by the links, disks and stores of the world."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import combinations
from typing import TYPE_CHECKING

from hashelld.model.ids import NodeId
from tests.sim.machines.disk import Trouble
from tests.sim.machines.ground import is_quorum


if TYPE_CHECKING:
    from hashelld.wire.log import Electorate
    from tests.sim.machines.host import Host
    from tests.sim.world import SimWorld


def is_linked(world: SimWorld, one: NodeId, other: NodeId) -> bool:
    """Do both daemons run, and do heartbeats and messages flow both ways?"""
    return world.hosts[one].is_running and world.ground.throughout(world.timeline.now, one, other, 0)


def able_voters(world: SimWorld) -> tuple[NodeId, ...]:
    """The largest set of voters that all hear each other and have a quorum; empty if there is none."""
    sound = [host.name for host in world.hosts.values() if _may_vote(world, host)]
    for size in range(len(sound), 0, -1):
        for names in combinations(sound, size):
            if all(is_linked(world, *pair) for pair in combinations(names, 2)) and _has_quorum(world, names):
                return names
    return ()


def _may_vote(world: SimWorld, host: Host) -> bool:
    disk, daemon = host.disk, host.daemon
    if daemon is None or not host.is_running or host.name in world.remotes or host.name in world.gatewayless:
        return False
    can_write = disk.trouble is Trouble.NONE and not disk.is_dead and not daemon.has_store_failed
    has_memory = disk.content.may_vote and not disk.content.was_set_aside and disk.content.electorate is not None
    return can_write and has_memory and not daemon.node.state.is_leaving and not daemon.node.machines.pills.is_awaited


def _has_quorum(world: SimWorld, names: Sequence[NodeId]) -> bool:
    """By the newest log among them. While its electorate is being changed, the previous one has to agree."""
    newest = max((world.hosts[name].disk.content for name in names), key=lambda content: content.version)
    present = [*names, *_disk_vote(world, names)]
    electorates = [one for one in (newest.electorate, newest.settled_electorate) if one is not None]
    return all(is_quorum(present, one) and not _waits_for_all(world, names, one) for one in electorates)


def _waits_for_all(world: SimWorld, names: Sequence[NodeId], electorate: Electorate) -> bool:
    """Only a voter with the newest log can be elected, so it is one of these that must have seen all."""
    versions = {name: world.hosts[name].disk.content.version for name in names}
    able = (name for name in electorate.votes.keys() & versions.keys() if versions[name] == max(versions.values()))
    has_seen_all = any(world.daemon(name).node.machines.election.seen_all for name in able if name != world.arbiter)
    return electorate.wait_for_all and not electorate.votes.keys() <= set(names) and not has_seen_all


def _disk_vote(world: SimWorld, names: Sequence[NodeId]) -> tuple[NodeId, ...]:
    """The quorum disk votes for nodes that can all use it, and have what it vouches for."""
    disk = world.qdisk
    if disk is None or not all(map(disk.is_usable, names)):
        return ()
    return (disk.voter,) if any(world.hosts[name].disk.content.version >= disk.vouched for name in names) else ()
