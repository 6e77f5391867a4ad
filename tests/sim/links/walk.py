"""Cuts links for good, in every way, and checks that the cluster comes to rest: `python -m tests.sim.links.walk`.

Nodes are numbered here, and 0 is the DC. Fenced nodes boot again, and find their links as bad as before.
"""

from __future__ import annotations

import argparse
import sys
from collections.abc import Iterator
from itertools import combinations, permutations
from random import Random
from typing import Final

import msgspec

from hashelld.model.ids import Millis, NodeId
from tests.sim.checks.violation import Violation
from tests.sim.configuration import wanted
from tests.sim.machines.ground import is_quorum
from tests.sim.machines.network import BEATS, MESSAGES, PLANES
from tests.sim.modes import Mode
from tests.sim.scenarios.steps import settled
from tests.sim.world import SimWorld


QUIET_MS: Final = 30_000
"""Longer than a fenced node takes to boot and fail to join, and than a node remembers to whom it handed over."""
LIMIT_MS: Final = 180_000
MODES: Final = (Mode.PLAIN, Mode.WEIGHTED, Mode.ARBITER, Mode.DISK, Mode.TIE_BREAKER, Mode.SHRINKING)
Way = tuple[int, int, tuple[str, ...]]
"""Sender, receiver, and the planes that do not get through."""


class Case(msgspec.Struct, frozen=True):
    """A cluster, and what is cut in it."""

    nodes: int
    cuts: tuple[Way, ...]
    has_fencing: bool = True
    mode: Mode = Mode.PLAIN
    seed: int = 1

    def __str__(self) -> str:
        ways = (f"{one}>{other}" + ("" if planes == PLANES else f":{planes[0]}") for one, other, planes in self.cuts)
        return f"{self.nodes} {self.mode.value} {'fenced' if self.has_fencing else 'unfenced'} {' '.join(ways)}"


def both_ways(*links: tuple[int, int], planes: tuple[str, ...] = PLANES) -> tuple[Way, ...]:
    """Cuts of these links in both directions."""
    return tuple(way for one, other in links for way in ((one, other, planes), (other, one, planes)))


def graphs(nodes: int) -> Iterator[Case]:
    """Every set of bad links, with and without fencing. Sets that differ only by the names of members come once."""
    links, seen = list(combinations(range(nodes), 2)), set()
    renamings = [(0, *rest) for rest in permutations(range(1, nodes))]
    for count in range(1, len(links) + 1):
        for bad in combinations(links, count):
            shape = min(sorted(tuple(sorted((new[one], new[other]))) for one, other in bad) for new in renamings)
            if tuple(shape) not in seen:
                seen.add(tuple(shape))
                yield from (Case(nodes, both_ways(*bad), has_fencing) for has_fencing in (True, False))


def drawn(seed: int) -> Case:
    """Links that fail in one direction or both, for heartbeats, messages or both; with any kind of quorum."""
    random = Random(seed)
    nodes = random.choice((3, 4, 4, 5, 5))
    cuts: list[Way] = []
    for one, other in random.sample(list(permutations(range(nodes), 2)), random.randint(1, nodes)):
        planes = random.choice((PLANES, (BEATS,), (MESSAGES,)))
        cuts += both_ways((one, other), planes=planes)[: random.randint(1, 2)]
    return Case(nodes, tuple(cuts), random.random() < 0.6, random.choice(MODES), seed)


def play(case: Case) -> SimWorld:
    """Cut the links, and wait for rest. If some node reaches a quorum, every resource must then run once."""
    world = settled(case.nodes, seed=case.seed, stonith=case.has_fencing, mode=case.mode)
    dc = NodeId(world.dc())
    names = (dc, *world.peers_of(dc))
    for sender, receiver, planes in case.cuts:
        world.cut_way(names[sender], names[receiver], planes)
    await_rest(world)
    if any(_reaches_quorum(world, name) for name in names):
        places = {resource: world.active_on(resource) for resource in wanted(world.known_cib)}
        if len(world.dcs()) != 1 or any(len(nodes) != 1 for nodes in places.values()):
            raise Violation(7, f"the DCs are {world.dcs()}, and resources run on {places}")
    return world


def await_rest(world: SimWorld) -> None:
    """Let time pass until there has been no election, entry, fencing or start for a while."""
    end_ms, seen, seen_ms = world.timeline.now + LIMIT_MS, _activity(world), world.timeline.now
    while world.timeline.now - seen_ms < QUIET_MS:
        world.run(1_000)
        if (activity := _activity(world)) != seen:
            if world.timeline.now > end_ms or activity["elections"] > 20 * len(world.names):
                raise Violation(7, f"no rest: {seen} has become {activity}")
            seen, seen_ms = activity, world.timeline.now


def _activity(world: SimWorld) -> dict[str, Millis]:
    disks = [host.disk.content for host in world.hosts.values()]
    return {
        "elections": max(disk.promised for disk in disks),
        "entries": max(disk.version.serial for disk in disks),
        "fencings": len(world.checkers.fencings),
        "starts": len(world.checkers.starts),
    }


def _reaches_quorum(world: SimWorld, name: NodeId) -> bool:
    """Without the quorum disk, which votes only for a node that has the newest entries."""
    reached = [one for one in world.names if one == name or world.network.is_whole(name, one, PLANES)]
    return is_quorum(reached, world.host(name).disk.content.electorate or world.founding)


def main() -> int:
    """Walk all graphs of three and four nodes, then drawn cases; print those that fail."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--nodes", type=int, nargs="*", default=[3, 4], help="the sizes whose graphs are all walked")
    parser.add_argument("--first", type=int, default=0, help="the first seed of the drawn cases")
    parser.add_argument("--seeds", type=int, default=100, help="how many cases are drawn")
    options = parser.parse_args()
    cases = [case for nodes in options.nodes for case in graphs(nodes)]
    cases += map(drawn, range(options.first, options.first + options.seeds))
    failed = 0
    for case in cases:
        try:
            play(case)
        except Violation as violation:
            failed += 1
            print(f"seed {case.seed}, {case}: {violation}", flush=True)
    print(f"{failed} of {len(cases)} cases failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
