"""Administrators who work on a cluster whatever happens to it, several at a time."""

from __future__ import annotations

from collections.abc import Callable, Generator, Iterable
from functools import partial, wraps
from itertools import count
from random import Random
from typing import Final

from msgspec.structs import replace

from hashell.editing.change import rename
from hashelld.cib.document import Cib, Properties
from hashelld.cib.edit import Edit, Put
from hashelld.cib.moves import moves_of, preference
from hashelld.core.events import Terminate
from hashelld.model.ids import Millis, NodeId
from hashelld.model.resource import AttributeSet, Clone, Group, NvPair, Primitive, value_of
from hashelld.wire.client import CibIs, Cleanup, Committed, GetCib, MakeCommit, Refused
from tests.sim.configuration import mark, properties, with_attribute
from tests.sim.features.tickets.steps import GUARDED
from tests.sim.machines.clients import Asked
from tests.sim.machines.host import Host
from tests.sim.together.cluster import places, policy_value
from tests.sim.together.features import POLICIES, Feature, Setup, weighted
from tests.sim.together.schedule import FOR_EVER_MS, Deeds, Schedule
from tests.sim.world import SimWorld


LOOK_MS: Final = 100
RETRY_MS: Final = 700
PATIENCE_MS: Final = 5_000
"""Without an answer for so long, an administrator asks another node, or stops waiting for a daemon to end."""
Work = Generator[Millis, None, None]
"""Each step says how long it is until the next one."""
Service = Primitive | Group | Clone
Change = Callable[[Cib], Iterable[Edit]]


class Administrators:
    """Each piece of work has a random generator of its own."""

    def __init__(self, world: SimWorld, setup: Setup, schedule: Schedule, occurred: set[Feature]) -> None:
        self._world, self._setup, self._schedule, self._occurred = world, setup, schedule, occurred
        self._numbers = count(1)
        self._is_on = True

    def stop(self) -> None:
        """Leave all work as it is."""
        self._is_on = False

    def deeds(self) -> dict[Feature, Deeds]:
        """The work of each feature."""
        commits = (self._mark, self._mark, self._mark, self._change_parameter, self._stop_resource, self._clean_up)
        work: dict[Feature, tuple[float, tuple[Callable[[Random], Work], ...]]] = {
            Feature.COMMITS: (3, commits),
            Feature.RENAMES: (0.6, (self._rename,)),
            Feature.MOVES: (1, (self._move,)),
            Feature.MIGRATION: (1.5, (self._migrate,)),
            Feature.STANDBY: (0.5, (self._stand_by,)),
            Feature.MAINTENANCE: (0.8, (self._maintain,)),
            Feature.NODE_MAINTENANCE: (0.5, (self._maintain_node,)),
            Feature.POLICY_CHANGES: (0.8, (self._change_policy,)),
            Feature.RESTARTS: (0.3, (self._restart_daemons,)),
        }
        return {one: Deeds(tuple(map(self._deed, some)), rate, is_work=True) for one, (rate, some) in work.items()}

    def _deed(self, work: Callable[[Random], Work]) -> Callable[[], None]:
        @wraps(work)
        def begin() -> None:
            self._go_on(work(Random(self._world.timeline.random.getrandbits(32))))

        return begin

    def _go_on(self, work: Work) -> None:
        if self._is_on and (wait_ms := next(work, None)) is not None:
            self._world.timeline.after(wait_ms, partial(self._go_on, work))

    def _until(self, condition: Callable[[], bool]) -> Work:
        end_ms = self._world.timeline.now + self._schedule.factor * PATIENCE_MS
        while not condition() and self._world.timeline.now < end_ms:
            yield LOOK_MS

    def _until_answered(self, asked: Asked) -> Work:
        return self._until(lambda: asked.answer is not None)

    def _until_ended(self, hosts: list[Host]) -> Work:
        return self._until(lambda: all(host.daemon is None for host in hosts))

    # -- commits

    def _commit(self, random: Random, feature: Feature, change: Change, name: str = "") -> Work:
        """Read the configuration on some node and change it, until that is acknowledged or refused for good."""
        world, request = self._world, None
        for tries in count():
            if tries:
                yield RETRY_MS
            if not (running := world.running()):
                continue
            node = random.choice(running)
            if request is None:
                read = world.ask(node, GetCib())
                yield from self._until_answered(read)
                if not isinstance(read.answer, CibIs) or not read.answer.cib.resources:
                    continue
                if not (edits := tuple(change(read.answer.cib))):
                    return
                request = MakeCommit(
                    id=name or f"edit{next(self._numbers)}", base=read.answer.version, edits=edits, force=True
                )
            world.timeline.record(node, f"administrator: {feature.value}", request.edits)
            asked = world.ask(node, request)
            yield from self._until_answered(asked)
            if isinstance(asked.answer, Committed):
                self._occurred.add(feature)
                return
            if isinstance(asked.answer, Refused) and asked.answer.code not in ("no-quorum", "no-dc", "lost"):
                return
            if asked.answer is not None and not isinstance(asked.answer, Refused):
                request = None  # A conflict.

    def _mark(self, random: Random) -> Work:
        name = f"mark{next(self._numbers)}"
        return self._commit(random, Feature.COMMITS, lambda _: [mark(name)], name)

    def _change_parameter(self, random: Random) -> Work:
        def change(cib: Cib) -> list[Edit]:
            params = (AttributeSet((NvPair("fake", str(random.randint(1, 999))),)),)
            return [Put(replace(random.choice(_primitives(cib)), params=params))]

        return self._commit(random, Feature.COMMITS, change)

    def _stop_resource(self, random: Random) -> Work:
        place, span_ms = random.randrange(1_000), self._schedule.span_ms()

        def with_role(role: str, cib: Cib) -> list[Edit]:
            found = _services(cib)[place % len(_services(cib))]
            return [Put(replace(found, meta=(_with_value(found.meta, "target-role", role),)))]

        yield from self._commit(random, Feature.COMMITS, partial(with_role, "Stopped"))
        yield span_ms
        yield from self._commit(random, Feature.COMMITS, partial(with_role, "Started"))

    def _clean_up(self, random: Random) -> Work:
        if running := self._world.running():
            self._world.ask(random.choice(running), Cleanup())
        yield from ()

    def _rename(self, random: Random) -> Work:
        """Any resource but the one that needs the ticket: its check knows it by name."""
        world = self._world

        def change(cib: Cib) -> Iterable[Edit]:
            old = random.choice([one.id for one in (*_primitives(cib), *_containers(cib)) if one.id != GUARDED])
            new = f"{old.partition('_')[0]}_{next(self._numbers)}"
            if old in world.cloned:
                world.cloned.add(new)
            if old in world.promoted_max:
                world.promoted_max[new] = world.promoted_max[old]
            return rename(cib, old, new)

        return self._commit(random, Feature.RENAMES, change)

    def _move(self, random: Random) -> Work:
        """A clone is not moved, but its promoted role is."""
        return self._prefer(random, lambda one: not isinstance(one, Clone) or bool(value_of(one.meta, "promotable")))

    def _migrate(self, random: Random) -> Work:
        return self._prefer(random, lambda one: bool(value_of(one.meta, "allow-migrate")))

    def _prefer(self, random: Random, is_meant: Callable[[Service], bool]) -> Work:
        """Send a resource to another node. After a rename, its earlier constraint has the former id."""

        def change(cib: Cib) -> list[Edit]:
            found = random.choice(list(filter(is_meant, _services(cib))))
            others = [name for name in places(self._world) if name not in self._world.active_on(found.id)]
            node = random.choice(others or places(self._world))
            wish = preference(found.id, node, "Promoted" if isinstance(found, Clone) else None)
            return [Put(replace(wish, id=next((one.id for one in moves_of(cib, found.id)), wish.id)))]

        return self._commit(random, Feature.MOVES, change)

    def _change_policy(self, random: Random) -> Work:
        policy = weighted(random, POLICIES)
        change = partial(_with_property, "no-quorum-policy", policy_value(policy))
        return self._commit(random, Feature.POLICY_CHANGES, change)

    # -- standby and maintenance

    def _stand_by(self, random: Random) -> Work:
        node = self._node(random)
        return self._during(random, Feature.STANDBY, partial(_with_attribute, node, "standby"), [node])

    def _maintain_node(self, random: Random) -> Work:
        node = self._node(random)
        return self._during(random, Feature.NODE_MAINTENANCE, partial(_with_attribute, node, "maintenance"), [node])

    def _maintain(self, random: Random) -> Work:
        switch = partial(_with_property, "maintenance-mode")
        return self._during(random, Feature.MAINTENANCE, switch, self._some_nodes(random))

    def _during(
        self, random: Random, feature: Feature, switch: Callable[[str, Cib], list[Edit]], nodes: list[NodeId]
    ) -> Work:
        """Switch something on for a while. Often that is done to restart the daemons of these nodes."""
        span_ms, restarts = self._schedule.span_ms(0.15), random.random() < 0.6
        yield from self._commit(random, feature, partial(switch, "true"))
        if restarts and Feature.RESTARTS in self._setup:
            yield from self._restart(random, nodes)
            span_ms = random.randint(1, 3_000)
        yield span_ms
        yield from self._commit(random, feature, partial(switch, "false"))

    # -- daemons

    def _node(self, random: Random) -> NodeId:
        """Often the DC."""
        dcs = [name for name in self._world.dcs() if name != self._world.arbiter]
        return random.choice(dcs if dcs and random.random() < 0.3 else places(self._world))

    def _some_nodes(self, random: Random) -> list[NodeId]:
        names = list(self._world.names)
        return random.choice(([self._node(random)], random.sample(names, random.randint(1, len(names))), names, names))

    def _restart_daemons(self, random: Random) -> Work:
        return self._restart(random, self._some_nodes(random))

    def _restart(self, random: Random, nodes: list[NodeId]) -> Work:
        """Stop daemons, at once or one after the other, and start them again. One may start much later, or never."""
        hosts = [host for host in map(self._world.host, nodes) if host.daemon is not None]
        is_at_once = random.random() < 0.5
        for host in hosts:
            if host.daemon is not None:
                self._world.timeline.record(host.name, "terminate")
                host.daemon.take(Terminate())
            if not is_at_once:
                yield from self._until_ended([host])
        yield from self._until_ended(hosts)
        late = random.choice(hosts) if hosts and random.random() < 0.6 else None
        for host in hosts:
            delay_ms = self._schedule.fault_ms(0.8) if host is late else random.randint(1, 1_500)
            if delay_ms != FOR_EVER_MS:
                self._world.timeline.after(delay_ms, partial(self._start, host))
            elif host.daemon is None:
                self._occurred.add(Feature.LASTING_FAULTS)

    def _start(self, host: Host) -> None:
        """As systemd does, wait for a daemon that is still leaving."""
        if host.daemon is not None and host.daemon.node.state.is_leaving:
            self._world.timeline.after(RETRY_MS, partial(self._start, host))
        elif host.daemon is None and host.is_powered:
            self._occurred.add(Feature.RESTARTS)
            host.start_daemon()


def _primitives(cib: Cib) -> list[Primitive]:
    found = (one for one in cib.resources if isinstance(one, Primitive))
    return [one for one in found if one.agent is not None and one.agent.standard != "stonith"]


def _services(cib: Cib) -> list[Service]:
    """The resources that are in no other one, without fencing devices."""
    return [one for one in (*_primitives(cib), *_containers(cib)) if cib.parent_of(one.id) is None]


def _containers(cib: Cib) -> list[Group | Clone]:
    return [one for one in cib.resources if isinstance(one, Group | Clone)]


def _with_value(sets: Iterable[AttributeSet], name: str, value: str) -> AttributeSet:
    return AttributeSet((*(pair for one in sets for pair in one.pairs if pair.name != name), NvPair(name, value)))


def _with_property(name: str, value: str, cib: Cib) -> list[Edit]:
    found = cib.find(properties().object.id)
    assert isinstance(found, Properties)
    return [Put(replace(found, set=_with_value([found.set], name, value)))]


def _with_attribute(node: NodeId, name: str, value: str, cib: Cib) -> list[Edit]:
    """Nothing for a node that was deleted."""
    return [] if cib.node(node) is None else [with_attribute(cib, node, name, value if value == "true" else None)]
