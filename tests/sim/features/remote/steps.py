"""A cluster with a resource on a remote node."""

from __future__ import annotations

from typing import Final

from msgspec.structs import replace

from hashell.errors import HashellError
from hashell.run import run_line
from hashell.session.session import Session
from hashell.views.as_json import plain
from hashelld.cib.edit import Put
from hashelld.core.settings import Watchdog
from hashelld.model.ids import Millis, NodeId
from hashelld.wire.client import Answer, GetCib, MakeCommit
from tests.build import configuration
from tests.sim.checks.convergence import converge
from tests.sim.checks.witness import SimClient
from tests.sim.configuration import device
from tests.sim.modes import Mode
from tests.sim.runs import configure
from tests.sim.scenarios.steps import START_MS, status_of
from tests.sim.snapshots import built_once
from tests.sim.world import SimWorld


APP: Final = "app"
REST_MS: Final = 4_000


def _add(world: SimWorld, text: str) -> None:
    world.committed("n1", *map(Put, configuration(text).objects))
    world.run(REST_MS)


@built_once
def _configured(full: int, mode: Mode, watchdog: Watchdog | None, *, stonith: bool, is_added: bool) -> SimWorld:
    founders = None if is_added else full
    world = SimWorld(full + 1, mode=mode, remotes=1, founders=founders, stonith=stonith, watchdog=watchdog)
    world.boot()
    configure(world)
    if watchdog is not None and world.founding.two_node:  # A pair cannot count on watchdogs.
        world.committed("n1", Put(device(world.names)))
    _add(world, f"primitive {APP} Dummy op monitor interval=1s\nlocation out {APP} rule 100: #kind eq remote")
    converge(world, START_MS)
    return world


class Site:
    """Full nodes `n1`…, and the remote node after them, on which `app` prefers to run."""

    def __init__(
        self,
        full: int = 2,
        mode: Mode = Mode.PLAIN,
        *,
        stonith: bool = True,
        watchdog: Watchdog | None = None,
        is_added: bool = True,
    ) -> None:
        self.world = world = _configured(full, mode, watchdog, stonith=stonith, is_added=is_added)
        self.remote, self.full = world.remotes[0], world.names[:full]
        self.changes: list[tuple[Millis, str]] = []
        """When a start or stop of `app` ended, and which: `stop n3`."""
        world.on_ended.append(lambda node, process, _: self._on_ended(node, process.instance, process.operation))

    def _on_ended(self, node: NodeId, instance: str, operation: str) -> None:
        if instance == APP and operation in ("start", "stop"):
            self.changes.append((self.world.timeline.now, f"{operation} {node}"))

    @property
    def story(self) -> list[str]:
        """The starts and stops of `app`."""
        return [change for _, change in self.changes]

    def roles(self) -> tuple[str, str]:
        """The DC, and another full node."""
        dc = self.world.dc()
        return dc, next(name for name in self.full if name != dc)

    def commit(self, text: str, by: str = "n1") -> Answer:
        """The answer to a commit of these objects."""
        world = self.world
        world.answer(by, GetCib())
        edits = tuple(map(Put, configuration(text).objects))
        return world.answer(by, MakeCommit(id=f"at{world.timeline.now}", base=world.known_version, edits=edits))

    def configure(self, text: str) -> None:
        """Commit these objects, and let the cluster act."""
        _add(self.world, text)

    def rewrite(self, *, is_remote: bool) -> None:
        """Name the last machine in all files, as a remote or a full node, and restart the daemons one by one."""
        world = self.world
        votes = {**world.founding.votes, **({} if is_remote else {self.remote: 1})}
        for host in world.hosts.values():
            founding = replace(host.settings.founding, votes=votes)
            host.settings = replace(host.settings, founding=founding, remotes=world.remotes if is_remote else ())
            host.crash_daemon(restart_after_ms=100)
            world.run(REST_MS)

    def boot_remote(self) -> None:
        """Switch on the machine that the cluster was founded without."""
        self.world.outsiders.clear()
        self.world.host(self.remote).is_wanted = True
        self.world.boot(self.remote)
        self.world.run(REST_MS)

    def notices(self, node: str = "n1") -> str:
        """The notices in the status of a node."""
        return "\n".join(status_of(self.world, node).notices)

    def session(self, node: str = "n1") -> Session:
        """A shell on a node."""
        return Session(SimClient(self.world, NodeId(node)))

    def told(self, line: str, node: str = "n1") -> str:
        """All that a command answers, as values, or its error."""
        try:
            return str(plain(run_line(self.session(node), line).outcome))
        except HashellError as error:
            return f"error: {error}"
