"""The states after a blackout, a renumbering and a deletion."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from itertools import combinations, product
from typing import NamedTuple

from msgspec.structs import replace

from hashelld.core.events import LinksHeard
from hashelld.wire.setup import Link
from tests.shell.status.findings.situations import Scene
from tests.sim.hints.reader import Reader
from tests.sim.scenarios.steps import leave


OLD_ADDRESS = "192.0.2.1"


class Blackout(NamedTuple):
    """The nodes go down in this order, each cleanly or not. Then some come back, and the shell is on the first."""

    down: tuple[tuple[str, bool], ...]
    back: tuple[str, ...]
    gap_ms: int = 20_000
    has_boards: bool = True
    """The fencing devices answer after the blackout."""

    def __str__(self) -> str:
        down = " ".join(f"{name} {'stops' if is_clean else 'dies'}" for name, is_clean in self.down)
        how = f"{'' if self.gap_ms else ' at once'}{'' if self.has_boards else ' with the boards'}"
        return f"{down}{how}, back {' '.join(self.back)}"

    def make(self) -> Scene:
        scene = Scene(len(self.down))
        for name, is_clean in self.down:
            scene.world.host(name).is_wanted = False
            if is_clean:
                leave(scene.world, name, 120_000)
            scene.switch_off(name, then_ms=self.gap_ms)
        if not self.has_boards:
            scene.breaks("*", "reboot").breaks("*", "off")
        scene.viewer = self.back[0]
        return switch_on(scene, *self.back).wait(60_000)


def blackouts(*order: str) -> Iterator[Blackout]:
    """Each way in which nodes go down in this order, with each part of them that comes back."""
    for back in (some for count in range(1, len(order)) for some in combinations(order, count)):
        for ways in product((True, False), repeat=len(order)):
            yield Blackout(tuple(zip(order, ways, strict=True)), back)
        for has_boards in (True, False):
            yield Blackout(tuple((name, False) for name in order), back, 0, has_boards)


def switch_on(scene: Scene, *names: str) -> Scene:
    for name in names:
        scene.world.host(name).is_wanted = True
        scene.world.host(name).boot()
    return scene


def renumbered(nodes: int, viewer: str) -> Scene:
    """n1 has got another address than the one in hashelld.toml, so nobody hears it."""
    scene = Scene(nodes)
    world = scene.world
    world.isolate("n1")
    scene.wait(90_000).viewer = viewer
    link = Link(address=OLD_ADDRESS, peers=world.peers_of(world.host("n1").name), is_missing=True)
    world.daemon("n1").take(LinksHeard((link,)))
    return scene.wait()


def _typed(*lines: str, nodes: int = 3) -> Callable[[], Scene]:
    def make() -> Scene:
        scene = Scene(nodes)
        scene.viewer = "n1"
        for line in lines:
            if line.endswith(" stops"):
                name = line.removesuffix(" stops")
                scene.world.host(name).is_wanted = False
                leave(scene.world, name)
            else:
                scene.ask(f"{line} --yes")
            scene.wait()
        return scene

    return make


def update_files(scene: Scene) -> None:
    """What `cluster remove n4` does as root over ssh, which the simulator does not have."""
    for name in ("n1", "n2", "n3"):
        host = scene.world.host(name)
        votes = {node: count for node, count in host.settings.founding.votes.items() if node != "n4"}
        host.settings = replace(host.settings, founding=host.settings.founding.with_votes(votes))
        host.crash_daemon(100)
        scene.wait(10_000)


def _failed_and_deleted() -> Scene:
    return Scene().breaks("alpha", "start").crash().run("configure delete alpha --yes")


def _deleted_while_a_node_is_off() -> Scene:
    scene = _typed("n3 stops", "configure delete alpha")()
    Reader(scene).type("cluster start n3")
    return scene.wait(20_000)


DELETIONS: dict[str, Callable[[], Scene]] = {
    "a resource": _typed("configure delete alpha"),
    "a moved resource": _typed("resource ban alpha n1", "configure delete alpha --cascade"),
    "a resource that has failed": _failed_and_deleted,
    "a resource while a node is off": _deleted_while_a_node_is_off,
    "a resource in maintenance": _typed("maintenance on", "configure delete alpha"),
    "a resource that is left running": _typed(
        "configure property stop-orphan-resources=false", "configure delete alpha"
    ),
    "the fencing device": _typed("configure delete fencing"),
    "the fencing device of a pair": _typed("configure delete fencing", nodes=2),
    "a node": _typed("n4 stops", "cluster remove n4", nodes=4),
}
