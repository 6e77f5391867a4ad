"""The story of a seed: a fault begins, services die, administrators work, and then the cluster is left alone."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from random import Random
from typing import Final

from hashelld.model.history import OCF_ERR_ARGS, OCF_ERR_CONFIGURED, OCF_ERR_INSTALLED
from hashelld.model.ids import Millis, NodeId
from tests.sim.checks.violation import Violation
from tests.sim.features.play import Play
from tests.sim.lasting.availability import Availability
from tests.sim.lasting.bystanders import Bystanders, is_settled
from tests.sim.lasting.cluster import TIMERS, WATCHDOG, Cluster
from tests.sim.lasting.faults import FOR_EVER_MS, Fault, Symptom
from tests.sim.lasting.harm import Harm
from tests.sim.lasting.limits import Limits
from tests.sim.lasting.services import (
    BYSTANDERS,
    FAILING,
    TIMEOUT_MS,
    Kind,
    Part,
    Service,
    colocated,
    draw_service,
    text_of,
)
from tests.sim.world import SimWorld


PAUSES_MS: Final = (20, 1_000, 8_000, 15_000)
ALONE_MS: Final[Millis] = 45_000
"""The cluster is left alone for at least so long, also after each fencing, and then until all runs that could."""
SETTLED_MS: Final[Millis] = 900_000
SLOW_MS: Final[Millis] = 8_000
HEALED_MS: Final[Millis] = 40_000
"""After an earlier fault, all works for so long."""
_SYMPTOMS: Final = {
    Symptom.REFUSES: 6,
    Symptom.UNCALLABLE: 3,
    Symptom.FAILS: 4,
    Symptom.HANGS: 4,
    Symptom.FORGETS: 3,
    Symptom.OUTLIVES: 3,
    Symptom.DATA_DISK: 3,
    Symptom.NO_FORK: 2,
    Symptom.STORE: 1,
    Symptom.ROOT_DISK: 1,
}
_OF_SERVERS: Final = (Symptom.FORGETS, Symptom.OUTLIVES)
_OPERATIONS: Final = ("probe", "start", "stop", "start stop", "probe stop", "probe monitor start stop promote demote")
_ROLE_OPERATIONS: Final = ("demote", "demote stop", "monitor demote stop")


def make_world(seed: int, nodes: int, *, verbose: bool = False) -> SimWorld:
    """A pair has power fencing. A third of the larger clusters has watchdogs."""
    watchdog = WATCHDOG if nodes > 2 and seed % 3 == 0 else None
    return SimWorld(nodes, seed, watchdog=watchdog, timers=TIMERS, verbose=verbose)


@contextmanager
def checked(world: SimWorld, service: Service, *, accepts_limits: bool = False) -> Iterator[Cluster]:
    """A running cluster with all checkers, which is left alone afterwards. A violation gets the story."""
    cluster = Cluster(world, service)
    limits = Limits(cluster, are_accepted=accepts_limits)
    availability, harm = Availability(cluster, limits), Harm(cluster, limits)
    Bystanders(cluster)

    def is_at_rest() -> bool:
        return availability.is_served and cluster.now - harm.fenced_ms > ALONE_MS

    try:
        yield cluster
        world.run(max(ALONE_MS - (cluster.now - cluster.disturbed_ms), SLOW_MS))
        world.until(is_at_rest, SETTLED_MS, "the cluster comes to rest")
        availability.check_monitors()
    except Violation as violation:
        cluster.tell("the violation")
        raise Violation(violation.invariant, "\n".join((violation.text, *cluster.story))) from violation


def play(world: SimWorld) -> None:
    """One run. Its choices have a generator of their own, so that they mostly outlast a change of the core."""
    random = Random(world.timeline.random.random())
    with checked(world, draw_service(random), accepts_limits=True) as cluster:
        Story(cluster, random).play()


def draw_fault(random: Random, part: Part) -> Fault:
    """A fault of this part, or of its machine."""
    symptoms = {one: weight for one, weight in _SYMPTOMS.items() if part.has_process or one not in _OF_SERVERS}
    symptom = random.choices(list(symptoms), list(symptoms.values()))[0]
    operations, code, late_ms = "", 0, 0
    if symptom in (Symptom.FAILS, Symptom.HANGS):
        operations = random.choice(_OPERATIONS + (_ROLE_OPERATIONS if part.kind is Kind.PROMOTABLE else ()))
    elif symptom is Symptom.REFUSES:
        code = random.choice((OCF_ERR_ARGS, OCF_ERR_INSTALLED, OCF_ERR_CONFIGURED))
    elif symptom is Symptom.FORGETS:
        operations = random.choice(("", "stop"))
    elif symptom is Symptom.OUTLIVES:
        operations, late_ms = random.choice(("", "start")), random.choice((100, 3_000, 20_000))
    ends_with_reboot = random.random() < 0.4
    return Fault(symptom, part.name, tuple(operations.split()), code, ends_with_reboot, late_ms)


class Story:
    """Draws what happens to a cluster."""

    def __init__(self, cluster: Cluster, random: Random) -> None:
        self._cluster = cluster
        self._world = cluster.world
        self._random = random
        self._part = random.choice(cluster.service)
        self._fault = draw_fault(random, self._part)
        self._node = self._place_of(self._part)
        self._killed: set[str] = set()

    def play(self) -> None:
        """The fault comes first, or right after a death, or in a maintenance. Another may have healed before."""
        random = self._random
        if random.random() < 0.2:
            random.choice((self._fail_one_probe, self._fail_one_stop))(random.choice(self._cluster.service))
        self._node = self._place_of(self._part) if random.random() < 0.85 else random.choice(self._world.names)
        if random.random() < 0.5:
            self._add_failing()
        work = [self._maintain, self._clean_up, self._restart_daemon, self._move, self._stand_by, self._crash]
        work += [self._stop_and_start, self._move_in_maintenance]
        deaths = random.choice(((), (self._kill,), (self._kill,), (self._kill_any,), (self._hang,)))
        deeds: list[Callable[[], None]] = [*deaths, *random.sample(work, random.randint(0, 3))]
        deeds += [self._use_bystander] * 2
        random.shuffle(deeds)
        firsts = (self._break, self._break, self._break_after_death, self._break_in_maintenance, self._break_after_move)
        first = random.choice(firsts)
        for deed in (first, *deeds, *[self._use_bystander] * 3):
            deed()
            self._pause()

    def _pause(self) -> None:
        self._world.run(self._random.randint(1, self._random.choice(PAUSES_MS)))

    def _place_of(self, part: Part) -> NodeId:
        places = self._cluster.serving(part) or self._world.names
        return places[int(self._random.random() * len(places))]

    # -- faults

    def _break(self) -> None:
        is_everywhere = not self._fault.is_of_store and self._random.random() < 0.3
        self._cluster.give(self._fault, self._world.names if is_everywhere else [self._node])

    def _break_after_death(self) -> None:
        self._kill()
        self._world.run(self._random.choice((0, 30, 200)))
        self._break()

    def _break_in_maintenance(self) -> None:
        if self._fault.is_of_store:  # A pair could not commit the end of the maintenance.
            self._break()
        else:
            self._maintain(self._break, *self._random.choice(((), (), (self._kill,), (self._restart_daemon,))))

    def _break_after_move(self) -> None:
        """Only the old node refuses. A copy that no agent has seen is a known way to two: hashell-production(7)."""
        if self._fault.is_of_store:
            self._break()
            return
        on_old_node = partial(self._cluster.give, self._fault, [self._place_of(self._part)])
        is_refusing = self._fault.symptom in (Symptom.REFUSES, Symptom.DATA_DISK)
        self._maintain(self._move_by_hand, on_old_node if is_refusing else self._break)
        self._node = self._place_of(self._part)

    def _fail_one_probe(self, part: Part) -> None:
        cluster = self._cluster
        node = self._random.choice(sorted(set(self._world.names) - {self._place_of(part)}))
        cluster.give(Fault(self._random.choice((Symptom.FAILS, Symptom.HANGS)), part.name, ("probe",)), [node])
        cluster.clean_up(part.name)
        self._world.run(3 * TIMEOUT_MS)
        cluster.repair(node)
        self._await_healing()

    def _fail_one_stop(self, part: Part) -> None:
        cluster, node = self._cluster, self._place_of(part)
        cluster.give(Fault(Symptom.FAILS, part.name, ("stop",), ends_with_reboot=True), [node])
        cluster.kill(node, part.name)
        self._world.run(2 * TIMEOUT_MS)
        cluster.repair(node)
        self._await_healing()

    def _await_healing(self) -> None:
        cluster = self._cluster
        self._world.until(lambda: all(map(cluster.serving, cluster.service)), SETTLED_MS, "the service is back")
        self._world.run(HEALED_MS)
        cluster.cured.clear()

    def _hang(self) -> None:
        if self._part.has_process:
            self._cluster.hang(self._node, self._part.name)

    def _kill(self) -> None:
        self._cluster.kill(self._node, self._part.name)

    def _kill_any(self) -> None:
        part = self._random.choice(self._cluster.service)
        self._cluster.kill(self._place_of(part), part.name)

    def _crash(self) -> None:
        node = self._some_node()
        if self._is_complete() and not self._fault.is_of_machine:  # Otherwise no node may be left that can fence.
            self._cluster.crash(node)

    def _restart_daemon(self) -> None:
        node = self._some_node()
        if self._is_complete():
            self._cluster.restart_daemon(node)

    def _some_node(self) -> NodeId:
        dc = next(iter(self._world.dcs()), self._node)
        return self._random.choice((self._node, dc, self._place_of(BYSTANDERS[0][0])))

    def _is_complete(self) -> bool:
        return all(map(self._cluster.is_up, self._world.names))

    # -- administrators

    def _maintain(self, *deeds: Callable[[], None]) -> None:
        if not self._is_complete():
            return
        self._cluster.set_maintenance(is_on=True)
        for deed in deeds:
            self._world.run(1_000)
            deed()
        self._pause()
        self._cluster.set_maintenance(is_on=False)

    def _clean_up(self) -> None:
        self._cluster.clean_up(self._part.name)

    def _move(self) -> None:
        part = self._random.choice(self._cluster.service)
        self._cluster.ban(part.name, [self._place_of(part)])

    def _stop_and_start(self) -> None:
        banned = self._cluster.banned[self._part.name]
        self._cluster.ban(self._part.name, self._world.names)
        self._pause()
        self._cluster.ban(self._part.name, banned)

    def _move_in_maintenance(self) -> None:
        self._maintain(self._move_by_hand)

    def _move_by_hand(self) -> None:
        """People move only what works, while no agent is at work, and to a node that is ready for it."""
        cluster, hosts = self._cluster, self._world.hosts
        parts = next(one for one in colocated(cluster.service) if self._part in one)
        old, names = self._place_of(parts[-1]), {part.name for part in parts}
        ready = [
            node for node in cluster.fit_for(parts) if node != old and all(self._is_ready(node, one) for one in parts)
        ]
        is_busy = any(one.instance in names for host in hosts.values() for one in host.agents.processes)
        if ready and not is_busy and old in cluster.serving(parts[-1]):
            cluster.move_by_hand(parts, old, self._random.choice(ready))

    def _is_ready(self, node: NodeId, part: Part) -> bool:
        is_running = self._world.hosts[node].agents.is_running(part.name)
        return is_running is (part.kind is not Kind.SINGLE) and not self._cluster.is_useless(node, part.name)

    def _stand_by(self) -> None:
        self._cluster.stand_by(self._some_node())

    # -- other resources

    def _use_bystander(self) -> None:
        """Start, stop, move or kill one. It is killed only once, because a crash loop has pauses."""
        cluster, service, chance = self._cluster, self._random.choice(BYSTANDERS), self._random.random()
        name, node = service[0].name, self._place_of(service[0])
        if not is_settled(cluster, service):
            return
        if not cluster.serving(service[0]):
            cluster.ban(name, [])
        elif chance < 0.4 and name not in self._killed:
            self._killed.add(name)
            cluster.kill(node, name)
        else:
            cluster.ban(name, [node] if chance < 0.75 else self._world.names)

    def _add_failing(self) -> None:
        """A resource that keeps dying on every node, and of which one operation also fails, is slow or hangs."""
        operation = self._random.choice(("probe", "start", "monitor", "stop"))
        span_ms = SLOW_MS if operation == "stop" else self._random.choice((None, SLOW_MS, FOR_EVER_MS))
        for host in self._world.hosts.values():
            host.agents.signs.servers.add(FAILING.name)
            if span_ms is None:
                host.agents.broken.add((FAILING.name, operation))
            else:
                host.agents.slow_ms[FAILING.name, operation] = span_ms
        self._cluster.tell(
            f"{FAILING.name} keeps dying; its {operation} {f'takes {span_ms} ms' if span_ms else 'fails'}"
        )
        self._cluster.configure(text_of((FAILING,), [self._some_node()]))
        self._kill_failing()

    def _kill_failing(self) -> None:
        self._world.timeline.after(SLOW_MS, self._kill_failing)
        for host in self._world.hosts.values():
            if host.agents.is_running(FAILING.name):
                host.agents.let_die(FAILING.name)


PLAY: Final = Play(sizes=(2, 3, 3, 4, 2, 3, 5), world=make_world, act=play)
