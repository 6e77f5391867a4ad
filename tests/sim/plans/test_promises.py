"""Small clusters in which plans are replaced at a bad moment. Each keeps its promise, and a checker notices when the
guard for that is missing.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

import pytest

from hashelld.cib.edit import Put
from hashelld.model.ids import NodeId
from tests.build import configuration
from tests.sim.checks.convergence import converge
from tests.sim.checks.simulated import SequenceWatch
from tests.sim.checks.violation import Violation
from tests.sim.checks.witness import Witness
from tests.sim.configuration import device, properties, with_attribute
from tests.sim.faults.guards import Guard, without
from tests.sim.harmless import LIMIT_MS, NOTICED_MS, Harmless
from tests.sim.scenarios.steps import starts
from tests.sim.stack import Tie, Unit
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate

N1, N2, N3 = map(NodeId, ("n1", "n2", "n3"))
PLAIN: Final = "ocf:heartbeat:Dummy op monitor interval=5s"
ROLES: Final = "ocf:heartbeat:Stateful op monitor interval=5s role=Promoted op monitor interval=6s role=Unpromoted"
BASE, APP, FS, VM = (Unit(name, (name,), migrates=name == "vm") for name in ("base", "app", "fs", "vm"))
WEBS: Final = Unit("webs", ("web",), is_clone=True)
DBS: Final = Unit("dbs", ("db",), is_clone=True, promoted_max=1)
DATABASE: Final = f"""\
primitive db {ROLES}
clone dbs db meta promotable=true
primitive fs {PLAIN}
location first dbs rule $role=Promoted 100: #uname eq n1
location second dbs rule $role=Promoted 50: #uname eq n2
colocation with-db inf: fs dbs:Promoted
order after-db Mandatory: dbs:promote fs:start
"""
CLONE: Final = f"primitive web {PLAIN}\nclone webs web\n"
SERVICE: Final = f"""\
primitive base {PLAIN}
primitive app {PLAIN}
order after-base Mandatory: base app
location base-here base 100: n1
location app-there app 100: n2
"""


def cluster(nodes: int, text: str, units: tuple[Unit, ...], ties: tuple[Tie, ...] = (), *, seed: int = 1) -> SimWorld:
    """It has fencing, runs this configuration, and its agents are watched."""
    world = SimWorld(nodes, seed)
    SequenceWatch(world, units, ties)
    world.boot()
    converge(world, LIMIT_MS)
    world.committed(world.dc(), properties(stonith_enabled="true"), Put(device(world.names)))
    configure(world, text)
    return world


def configure(world: SimWorld, text: str) -> None:
    world.committed(world.dc(), *map(Put, configuration(text).objects))
    world.run(NOTICED_MS)
    converge(world, LIMIT_MS)


def at_rest(world: SimWorld, *parts: str, idle: NodeId | None = None) -> Harmless:
    harmless = Harmless(world, parts)
    harmless.rest(idle)
    return harmless


def leave_the_promoted_instance(change: Callable[[SimWorld], Put]) -> None:
    """The plan is replaced while a resource that needs the promoted role stops."""
    world = cluster(3, DATABASE, (DBS, FS), (Tie(DBS, FS, is_promotion=True, is_near=True),))
    assert world.active_on("fs") == [N1]
    world.host(N1).agents.slow_ms["fs", "stop"] = 3_000
    world.committed(world.dc(), change(world))
    world.run(1_000)
    Harmless(world, ()).commit_nothing()
    world.until(lambda: world.active_on("fs") == [N2], LIMIT_MS, "fs has moved")


def the_promoted_role_moves() -> None:
    (there,) = configuration("location first dbs rule $role=Promoted 100: #uname eq n2").objects
    leave_the_promoted_instance(lambda _: Put(there))


def the_promoted_node_goes_to_standby() -> None:
    leave_the_promoted_instance(lambda world: with_attribute(world.known_cib, N1, "standby", "on"))


def a_cleanup_below_a_clone() -> None:
    """The clone needs the promoted role only through another resource."""
    world = cluster(3, f"{DATABASE}{CLONE}order after-fs Mandatory: fs webs", (DBS, FS, WEBS), seed=2)
    harmless = at_rest(world, "db", "fs", "web")
    harmless.play(harmless.clean_up)


def a_cleanup_of_what_stickiness_keeps_in_place() -> None:
    """Until it is probed, `app` has no stickiness, so `base` seems to move, and the clone seems to restart."""
    text = f"primitive base {PLAIN}\nprimitive app {PLAIN}\n{CLONE}rsc_defaults resource-stickiness=100\n"
    text += "colocation together inf: app base\norder after-base Mandatory: base webs\n"
    world = cluster(3, f"{text}location there app 200: n1", (BASE, APP, WEBS))
    configure(world, "location there app 200: n2")
    assert world.active_on("app") == [N1]
    harmless = at_rest(world, "app")
    harmless.play(harmless.clean_up)


def a_node_joins() -> None:
    harmless = at_rest(cluster(3, SERVICE, (BASE, APP), seed=2), "base", "app", idle=N3)
    harmless.play(harmless.leave_and_join, harmless.commit_nothing)


def a_daemon_restarts() -> None:
    harmless = at_rest(cluster(3, SERVICE, (BASE, APP)), "base", "app")
    harmless.play(harmless.restart_one, harmless.commit_nothing)


def all_daemons_restart() -> None:
    harmless = at_rest(cluster(5, CLONE, (WEBS,)), "web")
    harmless.play(harmless.restart_all)


def the_daemon_restarts_where_a_resource_migrated_to() -> None:
    world = cluster(3, f"primitive vm {PLAIN} meta allow-migrate=true\nlocation there vm 100: n1", (VM,))
    configure(world, "location there vm 100: n2")
    at_rest(world)
    world.host(N2).crash_daemon(restart_after_ms=500)
    world.run(5_000)
    assert world.active_on("vm") == [N2]


def the_daemon_restarts_where_the_fencing_device_is() -> None:
    """After a failback, the device is not where it would start. Without stickiness, the load decides."""
    world = cluster(2, "", (APP,))
    configure(world, "location away fencing 100: n2")
    configure(world, f"primitive app {PLAIN}\nlocation away fencing 0: n2")
    assert (world.active_on("app"), world.host(N1).agents.devices) == ([N1], frozenset())
    harmless = at_rest(world, "app")
    harmless.play(harmless.restart_one, harmless.restart_all)


def test_only_what_is_ordered_after_a_slow_demote_waits_for_it() -> None:
    text = f"{DATABASE}primitive base {PLAIN}\nprimitive app {PLAIN}\norder below Mandatory: base:start dbs:promote\n"
    text += "location base-here base 100: n1\nlocation app-here app 100: n1"
    world = cluster(3, text, (DBS, FS, BASE, APP))
    world.host(N1).agents.slow_ms["db", "demote"] = 10_000
    (there,) = configuration("location first dbs rule $role=Promoted 100: #uname eq n2").objects
    world.committed(world.dc(), Put(there))
    world.run(2_000)
    world.committed(world.dc(), with_attribute(world.known_cib, N1, "standby", "on"))
    world.run(4_000)
    assert world.active_on("app") in ([N2], [N3])
    assert (world.active_on("base"), world.active_on("fs")) == ([N1], [])
    world.until(lambda: world.active_on("fs") == [N2], LIMIT_MS, "fs has moved")


CASES: Final = (
    (the_promoted_role_moves, Guard.BEHIND_DEMOTE, "promotes db, which is promoted on"),
    (the_promoted_node_goes_to_standby, Guard.BEHIND_DEMOTE, "A2: n1 stops db"),
    (a_cleanup_below_a_clone, Guard.PROBES_FIRST, "A6: .* stops web"),
    (a_cleanup_of_what_stickiness_keeps_in_place, Guard.PROBES_FIRST, "A6: .* stops web"),
    (a_node_joins, Guard.PROBED_MAY_RUN, "A6: n2 stops app"),
    (a_daemon_restarts, Guard.AWAIT_JOIN, "A6"),
    (all_daemons_restart, Guard.DC_BY_JOIN, "A6: .* stops web"),
    (the_daemon_restarts_where_a_resource_migrated_to, Guard.PAST_MIGRATION, "A6: n2 stops vm"),
    (the_daemon_restarts_where_the_fencing_device_is, Guard.KEPT_DEVICES, "A6: n1 stops app"),
    (the_daemon_restarts_where_the_fencing_device_is, Guard.KEPT_ATTRIBUTES, "A6: n1 stops app"),
)


@pytest.mark.parametrize(("case", "guard", "words"), CASES, ids=[case.__name__ for case, *_ in CASES])
def test_a_promise_holds_by_its_guard(case: Callable[[], None], guard: Guard, words: str) -> None:
    case()
    with without(guard), pytest.raises(Violation, match=words):
        case()


def test_the_promoted_role_does_not_move_for_a_resource_that_it_would_stop() -> None:
    """The stickiness of `app` would draw the role to its node. For that, `app` has to stop, and loses it."""
    text = f"""\
primitive db {ROLES}
clone dbs db meta promotable=true
primitive fs {PLAIN}
primitive app {PLAIN}
order after-db Mandatory: dbs:promote fs:start
order after-fs Mandatory: fs app
colocation with-db inf: app dbs
location there app 20: n2
location here dbs rule $role=Promoted 50: #uname eq n1
rsc_defaults resource-stickiness=100
"""
    world = cluster(2, text, (DBS, FS, APP))
    assert world.host(N1).agents.is_promoted("db")
    assert starts(world, "app", 0) == [N2]
    configure(world, "location here dbs rule $role=Promoted 50: #uname eq n2")
    assert world.host(N2).agents.is_promoted("db")


def test_a_death_is_not_forgotten_because_the_parameters_have_changed() -> None:
    """The restart for the new parameters waits for a slow stop. Meanwhile a monitor finds the resource dead."""
    world = cluster(3, SERVICE, (BASE, APP))
    Witness(world)
    world.host(N2).agents.slow_ms["app", "stop"] = 9_000
    world.host(N1).agents.let_die("base")
    configure(world, "primitive base ocf:heartbeat:Dummy params fake=1 op monitor interval=5s")
    assert world.active_on("base") == [N1]
    assert starts(world, "base", 0) == [N1, N1]
