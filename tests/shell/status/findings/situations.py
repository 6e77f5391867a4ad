"""Simulated clusters in all kinds of trouble, each with what a user should be told."""

from __future__ import annotations

from collections.abc import Callable
from typing import NamedTuple

from hashell.language.lower import read_cib
from hashell.outcomes import Outcome
from hashell.run import run_line
from hashell.session.options import Options
from hashell.session.session import Session
from hashelld.cib.edit import Put
from hashelld.model.ids import NodeId, ResourceId
from hashelld.wire.client import Cleanup, SetAttribute
from tests.shell.memory import TestAgents, TestPrograms
from tests.shell.patience import Hasty
from tests.sim.checks.witness import SimClient, runs_on
from tests.sim.machines.agents import Running
from tests.sim.modes import Mode
from tests.sim.plans.unplannable import RAISES, Troubled
from tests.sim.scenarios.promotable.role_steps import add_database, promote, promoted_on, say
from tests.sim.scenarios.steps import leave, other, settled, status_of
from tests.sim.world import SimWorld


SOON_MS = 8_000
DUMMY = "ocf:heartbeat:Dummy"


class Scene:
    """A simulated cluster with alpha, beta, gamma and the group stack, and a shell on one of its nodes."""

    def __init__(
        self,
        nodes: int = 3,
        *,
        stonith: bool = True,
        mode: Mode = Mode.PLAIN,
        world: SimWorld | None = None,
        **timers: int,
    ) -> None:
        self.world: SimWorld = world or settled(nodes, stonith=stonith, mode=mode, timers=timers)
        self.viewer = self.world.dc()

    @property
    def session(self) -> Session:
        client = SimClient(self.world, NodeId(self.viewer))
        return Session(client, Options(force=True), agents=TestAgents(), programs=TestPrograms(), patience=Hasty())

    def ask(self, line: str) -> Outcome:
        """Run a command; no time passes afterwards."""
        outcome = run_line(self.session, line).outcome
        assert outcome is not None, line
        return outcome

    def run(self, line: str, then_ms: int = SOON_MS) -> Scene:
        self.ask(line)
        return self.wait(then_ms)

    def configure(self, text: str, then_ms: int = SOON_MS) -> Scene:
        self.world.committed(self.viewer, *map(Put, read_cib(text)[0].objects))
        return self.wait(then_ms)

    def wait(self, span_ms: int = SOON_MS) -> Scene:
        self.world.run(span_ms)
        return self

    def home(self, resource: str = "alpha") -> str:
        (node,) = runs_on(self.world, resource)
        return node

    def peer(self, *others: str) -> str:
        """A node other than the one that the shell is on."""
        return other(self.world, self.viewer, *others)

    def crash(self, resource: str = "alpha", then_ms: int = SOON_MS) -> Scene:
        self.world.host(self.home(resource)).agents.running[resource] = Running.NO
        return self.wait(then_ms)

    def cleanup(self) -> Scene:
        self.world.answer(self.viewer, Cleanup(ResourceId("alpha")))
        return self.wait()

    def breaks(self, resource: str, operation: str, *nodes: str) -> Scene:
        for name in nodes or self.world.names:
            self.world.host(name).agents.broken.add((resource, operation))
        return self

    def slows(self, resource: str, operation: str, span_ms: int) -> Scene:
        for host in self.world.hosts.values():
            host.agents.slow_ms[resource, operation] = span_ms
        return self

    def switch_off(self, *nodes: str, then_ms: int = 4 * SOON_MS) -> Scene:
        for name in nodes:
            self.world.host(name).is_wanted = False
            self.world.host(name).power_cut()
        return self.wait(then_ms)


def _left(scene: Scene) -> Scene:
    scene.world.host(scene.peer()).is_wanted = False
    leave(scene.world, scene.peer())
    return scene.wait()


def _lost(scene: Scene, then_ms: int = 4 * SOON_MS) -> Scene:
    return scene.switch_off(scene.peer(), then_ms=then_ms)


def _without_quorum() -> Scene:
    scene = Scene()
    return scene.switch_off(scene.peer(), scene.peer(scene.peer()))


def _standby(scene: Scene) -> Scene:
    return scene.run(f"node standby {scene.home('disk')}")


def back_from_standby() -> Scene:
    scene = Scene()
    node = scene.home("disk")
    return scene.run(f"node standby {node}").run(f"node online {node}")


def used_up() -> Scene:
    return Scene().run("resource meta alpha set migration-threshold 1").crash()


def crash_loop() -> Scene:
    """A resource has died twice soon after its start, and runs again for the moment."""
    return Scene().crash().crash()


def ignored_failure() -> Scene:
    return Scene().configure(f"primitive cache {DUMMY} op monitor interval=1s on-fail=ignore").crash("cache")


def _start_fails_here() -> Scene:
    scene = Scene()
    return scene.breaks("alpha", "start", scene.home()).crash()


def _stop_fails() -> Scene:
    scene = Scene(stonith=False)
    return scene.breaks("alpha", "stop").run("resource stop alpha")


def recovery_fails() -> Scene:
    """A resource has died, and its stop fails where nothing fences."""
    return Scene(stonith=False).breaks("alpha", "stop").crash()


def seems_to_run_after_failed_stop() -> Scene:
    """A monitor fails once, and then the stop. Later monitors succeed."""
    scene = Scene(stonith=False).breaks("alpha", "stop").breaks("alpha", "monitor").wait()
    for host in scene.world.hosts.values():
        host.agents.broken.discard(("alpha", "monitor"))
    return scene.wait()


def _blocked_by_choice() -> Scene:
    return Scene().configure(f"primitive cache {DUMMY} op monitor interval=1s on-fail=block").crash("cache")


def after_a_split() -> Scene:
    scene = Scene(2, stonith=False)
    scene.world.isolate(scene.viewer)
    scene.wait(20_000).world.heal()
    return scene.wait(30_000)


def running_twice() -> Scene:
    """Somebody starts a resource by hand on a second node, and the cluster is told to leave that alone."""
    scene = Scene().run("resource meta alpha set multiple-active block")
    scene.world.is_unsafe = True
    scene.world.host(other(scene.world, scene.home())).agents.running["alpha"] = Running.YES
    return scene.cleanup()


def waiting_takeover() -> Scene:
    """Two nodes with a quorum disk and no fencing, just after the one with the group was cut off."""
    scene = Scene(2, stonith=False, mode=Mode.DISK, takeover_delay_ms=20_000)
    scene.run(f"resource move stack {scene.peer()}").run("resource clear stack")
    scene.world.isolate(scene.home("disk") if scene.home("disk") != scene.viewer else scene.peer())
    return scene.wait(5_000)


def slow_start() -> Scene:
    scene = Scene().slows("slow", "start", 30_000)
    return scene.configure(f"primitive slow {DUMMY} op start timeout=60s", 5_000)


def _slow_move() -> Scene:
    scene = Scene().slows("disk", "start", 8_000)
    return scene.run(f"node standby {scene.home('disk')}", 4_000)


def wrong_host_list() -> Scene:
    return Scene().configure('primitive fencing stonith:fence_sim params pcmk_host_list="n1 n2 nn3"')


def _database(*scores: int) -> Scene:
    scene = Scene()
    add_database(scene.world)
    for node, score in zip(scene.world.names, scores, strict=False):
        say(scene.world, node, f"crm_attribute -p -v {score}")
    return scene.wait()


def _promote_fails() -> Scene:
    scene = _database().breaks("db", "promote")
    promoted = scene.world.names[0]
    say(scene.world, promoted, "crm_attribute -p -v 10")
    scene.wait(1_000)
    say(scene.world, promoted, "crm_attribute -p -D")
    assert not promoted_on(scene.wait().world)
    return scene


def _promoted_alone() -> Scene:
    """A missing score would not be enough: the agent may give one in an election."""
    scene = _database()
    promote(scene.world, "n1", 10)
    return scene.run("configure location only dbs rule role=Promoted -inf: '#uname' ne n1").wait()


def fencing_fails() -> Scene:
    scene = Scene().breaks("*", "reboot").breaks("*", "off")
    scene.run(f"resource move alpha {scene.peer()}").run("resource clear alpha")
    return _lost(scene, 2 * SOON_MS)


def _daemon_ended() -> Scene:
    scene = Scene()
    scene.world.host(scene.peer()).crash_daemon(restart_after_ms=60_000)
    return scene.wait(1_500)


def replanning() -> Scene:
    """A script changes an attribute all the time, on which the place of a resource that starts slowly depends."""
    scene = Scene().slows("alpha", "start", 2_000).slows("alpha", "stop", 2_000)
    scene.configure("location flapping alpha rule 1000: link eq 1 and #uname eq n1\nlocation steady alpha 500: n2")
    for turn in range(120):  # An action that is ordered for the first time begins the count anew.
        scene.world.ask("n1", SetAttribute(node=NodeId("n1"), name="link", value=str(turn % 2)))
        scene.wait(1_000)
        if status_of(scene.world, scene.viewer).replanning is not None:
            break
    return scene


def unplanned() -> Scene:
    """The DC fails to plan a change."""
    scene = Scene()
    scene.world.planning = Troubled()
    return scene.configure(f"rsc_template {RAISES} {DUMMY}")


class Situation(NamedTuple):
    """How it comes about, the exit code of `check`, and labels that have to be among the findings."""

    make: Callable[[], Scene]
    exit_code: int
    labels: str = ""


_PINNED = "location only alpha rule -inf: #uname ne n1"
_APART = "colocation apart -inf: beta alpha"
_FULL = f"""
property stonith-enabled=true placement-strategy=utilization
node n1 utilization ram=4
node n2 utilization ram=4
node n3 utilization ram=1
primitive big {DUMMY} utilization ram=3
primitive large {DUMMY} utilization ram=3
"""
SITUATIONS: dict[str, Situation] = {
    "all is well": Situation(Scene, 0),
    "two nodes with fencing": Situation(lambda: Scene(2), 0),
    "a resource is stopped on purpose": Situation(lambda: Scene().run("resource stop stack"), 0),
    "a failure was repaired": Situation(lambda: Scene().crash(), 0, "EARLIER"),
    "a node is back from standby": Situation(back_from_standby, 0, ""),
    "a database has a replica that can be promoted": Situation(lambda: _database(10, 5, 5), 0),
    "fencing is off": Situation(lambda: Scene(stonith=False), 1, "UNSAFE"),
    "a node is in standby": Situation(lambda: _standby(Scene()), 1, "STANDBY"),
    "one of two nodes is in standby": Situation(lambda: _standby(Scene(2)), 1, "STANDBY,EXPOSED"),
    "the node of a fencing device is in standby": Situation(
        lambda: Scene(2).configure("location own fencing -inf: n1").run("node standby n2"), 1, "DOWN,STANDBY,EXPOSED"
    ),
    "all nodes are in standby": Situation(lambda: Scene().run("node standby n1 n2 n3"), 2, "DOWN,STANDBY"),
    "a node is in maintenance": Situation(lambda: Scene().run("node maintenance n2"), 1, "PAUSED"),
    "the cluster is in maintenance": Situation(lambda: Scene().run("maintenance on"), 1, "PAUSED"),
    "a procedure is unfinished": Situation(
        lambda: Scene().run("configure property hashell-sbd: sbd-again='cluster sbd setup'"), 1, "ONGOING"
    ),
    "a group is not managed": Situation(lambda: Scene().run("resource unmanage stack"), 1, "PAUSED"),
    "a resource was moved": Situation(lambda: Scene().run("resource ban alpha n1"), 1, "MOVED"),
    "one of three nodes has left": Situation(lambda: _left(Scene()), 1, "OFFLINE,EXPOSED"),
    "one of five nodes was lost and fenced": Situation(lambda: _lost(Scene(5)), 1, "LOST"),
    "one of two nodes was lost": Situation(lambda: _lost(Scene(2)), 1, "LOST,EXPOSED"),
    "the daemon of a node has ended": Situation(_daemon_ended, 2, "SILENT,UNKNOWN"),
    "a lost node cannot be fenced": Situation(fencing_fails, 2, "UNCLEAN,FENCING,UNKNOWN"),
    "a takeover waits": Situation(waiting_takeover, 2, "LOST,UNKNOWN"),
    "there is no quorum": Situation(_without_quorum, 2, "QUORUM"),
    "a resource has used up a node": Situation(used_up, 1, "LIMIT"),
    "a resource keeps failing": Situation(crash_loop, 1, "LOOPING"),
    "a failure is ignored": Situation(ignored_failure, 1, "IGNORED"),
    "a start failed on one node": Situation(_start_fails_here, 1, "LIMIT"),
    "a start fails everywhere": Situation(lambda: Scene().breaks("alpha", "start").crash(), 2, "DOWN,FAILED"),
    "the last member of a group fails": Situation(
        lambda: Scene().breaks("service", "start").crash("service"), 2, "DOWN"
    ),
    "a stop failed, and nothing fences": Situation(_stop_fails, 2, "FAILED,BLOCKED"),
    "the stop of a dead resource failed": Situation(recovery_fails, 2, "FAILED,BLOCKED"),
    "a resource seems to run after a failed stop": Situation(seems_to_run_after_failed_stop, 2, "FAILED,BLOCKED"),
    "a monitor with on-fail=block failed": Situation(_blocked_by_choice, 2, "FAILED,BLOCKED"),
    "no node may run a resource": Situation(
        lambda: Scene().configure("location nowhere alpha rule -inf: defined #uname"), 2, "DOWN"
    ),
    "a resource is pinned to a node": Situation(lambda: Scene().configure(_PINNED), 1, "EXPOSED"),
    "two resources must be apart on two nodes": Situation(lambda: Scene(2).configure(_APART), 1, "EXPOSED"),
    "no other node has room": Situation(lambda: Scene().configure(_FULL), 1, "EXPOSED"),
    "a host list has a wrong name": Situation(wrong_host_list, 1, "NO FENCE"),
    "a resource runs twice": Situation(running_twice, 2, "DOUBLE"),
    "resources ran twice": Situation(after_a_split, 1, "DOUBLE"),
    "no instance has a promotion score": Situation(lambda: _database().wait(), 2, "DOWN"),
    "the agents have had no time to set a promotion score": Situation(_database, 1, "WAITING"),
    "a promotion failed": Situation(_promote_fails, 2, "DOWN"),
    "only one instance can be promoted": Situation(_promoted_alone, 1, "EXPOSED"),
    "an agent starts slowly": Situation(slow_start, 1, "STARTING"),
    "a group is being moved": Situation(_slow_move, 1, "STARTING,STANDBY"),
    "a failed resource starts slowly": Situation(lambda: Scene().slows("alpha", "start", 9_000).crash(), 2, "DOWN"),
    "plans keep being replaced": Situation(replanning, 1, "UNSTABLE"),
    "planning fails": Situation(unplanned, 2, "NO PLAN"),
}
