"""What a test can do with a cluster, whichever software runs it."""

from __future__ import annotations

import sys
import uuid
from abc import ABC, abstractmethod
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path
from types import TracebackType
from typing import ClassVar, Self

import msgspec

from tests.labs.hosts.faulty import FaultyNetwork, Wiring
from tests.labs.hosts.fenced import THREE
from tests.labs.hosts.netns import Host
from tests.labs.hosts.rack import Rack
from tests.labs.loopback import Ran
from tests.labs.stacks.network import DividedNetwork
from tests.labs.waiting import wait_until
from tests.labs.worlds import USUAL, World


LIMIT_S = 240.0
LOOK_S = 0.25
BOOT = """\
mount -t tmpfs -o mode=1777 shm /dev/shm
mkdir -p /run/lock/subsys
echo {boot_id} >/run/boot_id
mount --bind /run/boot_id /proc/sys/kernel/random/boot_id
for folder in {overlaid}; do mount -t overlay -o "lowerdir={root}$folder:$folder" overlay "$folder"; done
"""


class Setup(msgspec.Struct, frozen=True, kw_only=True):
    """What the hosts have, and how patient the cluster is."""

    names: tuple[str, ...] = THREE
    world: World = USUAL
    wiring: Wiring | None = None
    """With it, the hosts are in a `FaultyNetwork`, whose faults replace `cut` and `mend`."""
    deadtime_s: int = 8
    """After this silence a node is lost: `deadtime` of hashelld, `token` of Corosync, `ttl` of a tuned Patroni."""
    timers: str = ""
    """A named set, which hashelld gets instead of `deadtime_s` and `restart_grace_s`."""
    restart_grace_s: int = 20
    """How long hashelld waits for a killed daemon before it fences the node. Pacemaker does not wait."""
    own: tuple[str, ...] = ()
    """Folders that each host has for itself, beside /srv. They begin empty, and must exist on the real machine."""
    overlaid: tuple[str, ...] = ()
    """Read-only folders, beside /usr/sbin and /usr/lib/ocf, in which a host also sees what `prepare` has written."""
    prepare: Callable[[Host], None] | None = None
    """Writes to the disk of each host (`Host.write`, `Host.own`) before its first boot."""
    at_boot: str = ""
    """A shell script that each host runs at every boot, before the cluster's daemon."""


class Stack(ABC):
    """A context manager that gives an idle cluster, with the fencing device `power` and nothing else.

    A fenced host stays off until the test boots it. Nothing restarts a daemon that has ended.
    """

    name: ClassVar[str]
    needs: ClassVar[tuple[str, ...]] = ("root", "ip", "fence_dummy")
    """For the marker `needs`."""
    is_fencing: ClassVar[bool] = True
    """False for a cluster that only waits until the lease of a lost node has run out."""

    def __init__(self, folder: Path, setup: Setup | None = None) -> None:
        self.folder = folder
        self.setup = setup or Setup()
        self.names = self.setup.names
        self.network = self._make_network()
        self._rack = Rack(folder / "rack", self.network)
        self._exits = ExitStack()
        self._ended: set[str] = set()
        """The hosts whose daemon has ended because it was asked to."""

    def __enter__(self) -> Self:
        with ExitStack() as exits:
            exits.enter_context(self.network)
            exits.enter_context(self._rack)
            exits.push(self._show_logs)
            self._install()
            for name in self.names:
                self._format(self[name])
                self.boot(name, with_daemon=False)
            self.start(*self.names)
            self._found()
            self.await_idle(*self.names)
            self._exits = exits.pop_all()
        return self

    def __exit__(
        self, kind: type[BaseException] | None, failure: BaseException | None, trace: TracebackType | None
    ) -> None:
        self._exits.__exit__(kind, failure, trace)

    def __getitem__(self, name: str) -> Host:
        return self.network[name]

    @property
    def fenced(self) -> list[str]:
        """The hosts that the cluster has fenced, the latest last."""
        return list(self._rack.fenced)

    def run(self, node: str, *words: str, text: str = "", limit_s: float = LIMIT_S) -> Ran:
        """Run a program on a host."""
        return self[node].run(*words, text=text, limit_s=limit_s)

    def shell(self, node: str, *words: str, text: str = "", limit_s: float = LIMIT_S) -> Ran:
        """Run `hashell WORDS…` on a host."""
        return self.run(node, sys.executable, "-m", "hashell", *words, text=text, limit_s=limit_s)

    def configure(self, text: str, node: str = "") -> None:
        """Add to the configuration, or change it, in one commit."""
        self.shell(node or self.running()[0], "configure", "load", "update", "-", text=text).ok()

    def boot(self, name: str, *, with_daemon: bool = True) -> None:
        """Switch a host on."""
        host = self[name]
        host.boot()
        script = BOOT.format(boot_id=uuid.uuid4(), overlaid=" ".join(self._overlaid()), root=host.path(""))
        self.run(name, "sh", "-ec", script + self.setup.at_boot).ok()
        if with_daemon:
            self.start(name)

    def cut_power(self, name: str) -> None:
        """Switch a host off."""
        self._rack.cut_power(name)

    def cut(self, *names: str) -> None:
        """Cut these hosts off from the others. The client and the gateway still reach all."""
        self.network.divide(names)

    def mend(self) -> None:
        """Connect all hosts again."""
        self.network.divide(())

    def start(self, *names: str) -> None:
        """Start the cluster's daemons on these hosts. Does not wait until they have joined."""
        for name in names:
            self._ended.discard(name)
            self._start(self[name])

    def stop(self, *names: str, limit_s: float = LIMIT_S) -> None:
        """Ask the cluster's daemons on these hosts to end, all at once, and wait until they have."""
        for name in names:
            self._ask_to_end(self[name])
        for name in names:
            wait_until(lambda name=name: not self.is_running(name), limit_s, f"{self.name} ends on {name}", LOOK_S)
        for name in names:
            self._clear_up(self[name])
            self._ended.add(name)

    def running(self) -> tuple[str, ...]:
        """The hosts on which the cluster's daemon runs."""
        return tuple(name for name in self.names if self.is_running(name))

    def await_idle(self, *names: str, limit_s: float = LIMIT_S) -> None:
        """Wait for `is_idle`. A cluster that has not noticed a failed resource yet is idle, too."""
        wait_until(lambda: self.is_idle(*names), limit_s, f"{self.name} is idle", LOOK_S)

    def is_idle(self, *names: str) -> bool:
        """Are exactly these nodes online (by default: those that run the daemon), none unclean, and the DC idle?"""
        online = names or self.running()
        return bool(online) and all(self[name].pid for name in online) and self._is_idle(online)

    def await_fenced(self, name: str, since: int = 0, limit_s: float = LIMIT_S) -> None:
        """Wait until the host is in `fenced[since:]`."""
        wait_until(lambda: name in self.fenced[since:], limit_s, f"{self.name} fences {name}", LOOK_S)

    @abstractmethod
    def is_running(self, name: str) -> bool:
        """Is the host on, and does the cluster's daemon run there?"""

    @abstractmethod
    def kill(self, name: str) -> None:
        """Kill the cluster's daemons on a host. Its resources keep running."""

    @abstractmethod
    def dc(self) -> str:
        """The DC, according to the first host that runs the daemon; empty if there is none."""

    @abstractmethod
    def log(self, name: str) -> Path:
        """The log of the cluster's daemons on a host."""

    def logs(self, lines: int = 60) -> str:
        """The end of every host's log. It is printed if an exception ends the stack."""
        parts = []
        for name in self.names:
            found = self.log(name).read_text(errors="replace").splitlines() if self.log(name).exists() else []
            parts += [f"--- {self.name} on {name}", *[line for line in found if self._is_notable(line)][-lines:]]
        return "\n".join(parts)

    def _make_network(self) -> DividedNetwork | FaultyNetwork:
        if self.setup.wiring:
            return FaultyNetwork(self.folder / "net", self.names, self.setup.wiring)
        return DividedNetwork(self.folder / "net", self.names, self.setup.world)

    def _show_logs(self, failure: type[BaseException] | None, *_: object) -> None:
        if failure is not None:
            print(self.logs())

    def _overlaid(self) -> tuple[str, ...]:
        return ("/usr/sbin", "/usr/lib/ocf", *self.setup.overlaid)

    def _format(self, host: Host) -> None:
        for folder in ("/srv", *self.setup.own, *self._overlaid()):
            host.path(folder).mkdir(parents=True, exist_ok=True)
        host.write("/etc/resolv.conf", "")  # Else each unknown name waits for a server that no host reaches.
        host.own("/srv", "/etc/resolv.conf", *self.setup.own)
        if self.setup.prepare is not None:
            self.setup.prepare(host)

    @abstractmethod
    def _install(self) -> None:
        """Write the files of the cluster's software on all disks."""

    @abstractmethod
    def _found(self) -> None:
        """Do what is left to do after the first start."""

    @abstractmethod
    def _start(self, host: Host) -> None: ...

    @abstractmethod
    def _ask_to_end(self, host: Host) -> None: ...

    @abstractmethod
    def _clear_up(self, host: Host) -> None:
        """End what is left after the daemon has ended."""

    @abstractmethod
    def _is_idle(self, online: tuple[str, ...]) -> bool: ...

    @abstractmethod
    def _is_notable(self, line: str) -> bool:
        """Does this line of the log help to understand a failed test?"""
