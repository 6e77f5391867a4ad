"""The ways to break a cluster, each with the findings that it shows and the work that only hands can do."""

from __future__ import annotations

from collections.abc import Callable
from typing import NamedTuple

from msgspec.structs import replace

from hashelld import __version__
from hashelld.cib.edit import Put
from hashelld.core.events import KeysLoaded, SbdSeen
from hashelld.model.ids import NodeId
from hashelld.wire.peer import CheckTold, Envelope
from hashelld.wire.self_check import AGENT, SECRET
from tests.shell.status.findings.situations import DUMMY, SITUATIONS, Scene
from tests.sim.configuration import device, properties
from tests.sim.features.sbd.world import DISK, SbdWorld
from tests.sim.hints.reader import Repairs
from tests.sim.machines.agents import Running
from tests.sim.machines.equipment import DISABLED, STOPPED, UNIQUE
from tests.sim.modes import Mode
from tests.sim.scenarios.promotable.hold_steps import after_failover, with_hung_instance
from tests.sim.scenarios.promotable.role_steps import say
from tests.sim.scenarios.steps import configure


Step = Callable[[Scene], object]
PING_RULE = "location conn stack rule -inf: not_defined pingd or pingd lte 0"


class Trouble(NamedTuple):
    """`shows` are labels and kinds. The repairs are made in their order."""

    make: Callable[[], Scene]
    shows: str
    repairs: Repairs = {}  # noqa: RUF012 - nobody changes it


def _known(name: str, shows: str, repairs: Repairs | None = None) -> dict[str, Trouble]:
    return {name: Trouble(SITUATIONS[name].make, shows, repairs or {})}


def _after(*steps: str | Step, nodes: int = 3, mode: Mode = Mode.PLAIN) -> Callable[[], Scene]:
    def make() -> Scene:
        scene = Scene(nodes, mode=mode)
        for step in steps:
            (_typing(step) if isinstance(step, str) else step)(scene)
            scene.wait(3_000)
        return scene

    return make


def _typing(line: str) -> Step:
    return lambda scene: scene.ask(line)


def _everywhere(line: str) -> Step:
    return lambda scene: [say(scene.world, node, line) for node in scene.world.names]


def _repair(scene: Scene) -> None:
    for host in scene.world.hosts.values():
        host.agents.broken.clear()
        host.agents.slow_ms.clear()
        host.equipment.look_ms = 0
        host.equipment.give_all()


def _power_on(scene: Scene) -> None:
    """The daemon is left to `cluster start`."""
    _repair(scene)
    for host in scene.world.hosts.values():
        host.is_powered = True


def _add_fencing(scene: Scene) -> None:
    scene.world.has_stonith = True
    scene.world.committed(scene.viewer, Put(device(scene.world.names)), properties(stonith_enabled="true"))


def _stop_one_copy(scene: Scene) -> None:
    scene.world.host(scene.world.active_on("alpha")[0]).agents.running["alpha"] = Running.NO


def _lose_with_board(scene: Scene) -> None:
    scene.breaks("*", "reboot").breaks("*", "off").switch_off(scene.peer(), then_ms=10_000)


def _take(kind: str, name: str) -> Step:
    return lambda scene: scene.world.host(scene.peer()).equipment.take(kind, name)


def _keys(*keys: str) -> Step:
    return lambda scene: [scene.world.daemon(n).take(KeysLoaded(keys, new=keys[0])) for n in scene.world.names]


def _install(version: str) -> Step:
    def with_version(envelope: Envelope) -> list[Envelope]:
        told = envelope.body
        if isinstance(told, CheckTold):
            told = replace(told, check=replace(told.check, daemon_version=version))
        return [replace(envelope, body=told)]

    def install(scene: Scene) -> None:
        host = scene.world.host(scene.peer())
        scene.world.network.check_tongues[host.name] = with_version
        host.crash_daemon(restart_after_ms=200)

    return install


def _slow_checks(scene: Scene) -> None:
    scene.world.host(scene.peer()).equipment.look_ms = 40_000


class _WithDisks(SbdWorld):
    disks: tuple[str, ...] = (DISK,)

    def sbd_of(self, name: NodeId) -> SbdSeen:
        places, slots = {one: one for one in self.disks}, dict.fromkeys(self.disks, name)
        return replace(super().sbd_of(name), default_disks=self.disks, places=places, slots=slots)


def _add_disks(scene: Scene) -> None:
    scene.world.disks += ("/dev/second", "/dev/third")


def _with_one_sbd_disk() -> Scene:
    world = _WithDisks(3)
    world.boot()
    configure(world, device_agent="fence_sbd")
    return Scene(world=world).wait()


def _with_outdated_copy() -> Scene:
    scene = Scene()
    scene.world.cloned.add("db")
    monitors = "op monitor interval=3s role=Promoted op monitor interval=4s role=Unpromoted"
    scene.configure(f"primitive db ocf:linbit:drbd {monitors}\nclone dbs db meta promotable=true")
    say(scene.world, "n1", "crm_attribute -p -v 10000")
    return scene.wait(60_000)


FENCING = {"help fencing": _add_fencing}
_UNIT = "configure primitive mail systemd:mail op monitor interval=5s meta target-role=Stopped"
TROUBLES: dict[str, Trouble] = {
    **_known("there is no quorum", "QUORUM,quorum", {"check the power": _power_on}),
    "two of three are gone for long": Trouble(
        SITUATIONS["there is no quorum"].make, "QUORUM", {"quorum (1 of 1": _power_on}
    ),
    **_known(
        "a lost node cannot be fenced",
        "UNCLEAN,unclean,FENCING,fencing,UNKNOWN,unknown",
        {"→ cluster start": _power_on},
    ),
    "one of two cannot be fenced": Trouble(_after(_lose_with_board, nodes=2), "QUORUM", {"→ cluster start": _power_on}),
    **_known("one of two nodes was lost", "LOST,node", {"check that its daemon": _power_on}),
    **_known("one of three nodes has left", "OFFLINE,EXPOSED,unprotected"),
    **_known("the daemon of a node has ended", "SILENT"),
    **_known("planning fails", "NO PLAN,unplanned"),
    **_known("plans keep being replaced", "UNSTABLE,replanning"),
    **_known("a resource runs twice", "DOUBLE,double", {"stop the wrong copy": _stop_one_copy}),
    **_known("resources ran twice", "DOUBLE,UNSAFE,unsafe", FENCING),
    **_known("a failure was repaired", "EARLIER,earlier,RISK,risk"),
    **_known("a start fails everywhere", "DOWN,stopped,FAILED,failure", {"start failed": _repair}),
    **_known("the stop of a dead resource failed", "BLOCKED", {"Fix the cause": _repair, **FENCING}),
    **_known("a resource seems to run after a failed stop", "blocked", {"Fix the cause": _repair, **FENCING}),
    **_known("a resource keeps failing", "LOOPING,looping"),
    **_known("a resource has used up a node", "LIMIT,limit"),
    **_known("a failure is ignored", "IGNORED,ignored"),
    **_known("an agent starts slowly", "STARTING,starting", {"is not watched": _typing("configure monitor slow 10s")}),
    **_known(
        "the agents have had no time to set a promotion score",
        "WAITING",
        {"promotion score": _everywhere("crm_attribute -p -v 5")},
    ),
    **_known("all nodes are in standby", "STANDBY,standby"),
    **_known("a resource was moved", "MOVED,leftover"),
    **_known("a resource is pinned to a node", "pinned", {"#uname ne n1": _typing("configure delete only")}),
    **_known("a procedure is unfinished", "ONGOING,procedure"),
    **_known("a host list has a wrong name", "NO FENCE,device", {"configure edit fencing": _add_fencing}),
    "everything is paused": Trouble(
        _after("resource unmanage stack", "maintenance on beta", "node maintenance --all", "maintenance on"),
        "PAUSED,maintenance",
    ),
    "all resources are kept stopped": Trouble(_after("configure property stop-all-resources=true"), "DOWN"),
    "what a service needs is stopped": Trouble(
        _after("configure order o Mandatory: beta stack", "resource stop beta"), "DOWN"
    ),
    "locations forbid all nodes": Trouble(
        _after(*(f"configure location not-n{at} alpha -inf: n{at}" for at in (1, 2)), nodes=2),
        "DOWN",
        {"rules out": _typing("configure delete not-n2")},
    ),
    "a rule forbids all nodes": Trouble(
        _after(f"configure {PING_RULE}"), "DOWN", {"pingd is not set": _everywhere("attrd_updater -n pingd -U 1")}
    ),
    "a service is away from home": Trouble(
        _after(
            "configure location home alpha 10: n1",
            "configure rsc_defaults resource-stickiness=100",
            "node standby n1",
            "node online n1",
        ),
        "AWAY,away",
    ),
    "a ticket is missing": Trouble(
        _after("configure rsc_ticket t site: alpha", "cluster ticket standby site --yes"), "TICKET,ticket"
    ),
    "an agent is missing": Trouble(_after(_take(AGENT, DUMMY)), "MISSING,missing", {f"install {DUMMY}": _repair}),
    "a secret is missing": Trouble(
        _after("resource param alpha set password secret:pw", _take(SECRET, "pw")),
        "SECRET,secret",
        {"cluster copy": _repair},
    ),
    "a unit is enabled": Trouble(
        _after(_UNIT, _take(DISABLED, "mail.service")), "ENABLED,enabled", {"systemctl disable mail": _repair}
    ),
    "a unit was started by hand": Trouble(
        _after(_UNIT, _take(STOPPED, "mail.service"), _take(STOPPED, "mail.service")),
        "STRAY,stray",
        {"systemctl stop mail": _repair},
    ),
    "another machine has an address": Trouble(
        _after(
            "configure primitive vip ocf:test:IPaddr2 params ip=192.0.2.10 op monitor interval=10s",
            _take(UNIQUE, "192.0.2.10"),
        ),
        "TAKEN,duplicate",
        {"remove the address": _repair},
    ),
    "a node does not reach the arbiter": Trouble(
        _after(lambda scene: scene.world.partition([scene.peer("n3")], ["n3"]), Scene.wait, mode=Mode.ARBITER),
        "LINK,link",
        {"check the network": lambda scene: scene.world.heal()},
    ),
    "a ping node is silent": Trouble(
        _after(lambda scene: scene.world.lose_gateway(scene.peer()), Scene.wait, nodes=2, mode=Mode.PING),
        "NOTICE,notice",
        {"check the network": lambda scene: scene.world.heal()},
    ),
    "a guest node is configured": Trouble(
        _after("resource meta alpha set remote-node guest"),
        "unsupported",
        {"remove remote-node": _typing("resource meta alpha delete remote-node")},
    ),
    "SBD has one disk": Trouble(
        _with_one_sbd_disk,
        "disk",
        {"use three disks": _add_disks},
    ),
    "a copy is outdated": Trouble(
        _with_outdated_copy, "BEHIND,copy", {"resync": _everywhere("crm_attribute -p -v 10000")}
    ),
    "a standby hangs": Trouble(lambda: Scene(world=with_hung_instance().world), "SLOW"),
    "a lost primary is held": Trouble(
        lambda: Scene(world=after_failover().world),
        "HELD,held",
        {"replace its data": lambda scene: scene.world.host("n2").agents.crashed.clear()},
    ),
    "the old key is still there": Trouble(
        _after(_keys("new", "old")), "KEY,key", {"cluster reconfigure --new-key": _keys("new")}
    ),
    "a node is not upgraded": Trouble(
        _after(_install("0.5.0")), "VERSION,version", {"finish the upgrade": _install(__version__)}
    ),
    "the check of a node hangs": Trouble(
        _after(_slow_checks, _UNIT), "unexamined", {"see the log of hashelld": _repair}
    ),
}
