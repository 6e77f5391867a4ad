"""A pair of servers with a third one, `far`, that is to be their remote node; and a witness of where `app` runs."""

from __future__ import annotations

import shutil
import threading
from contextlib import suppress
from pathlib import Path
from typing import Self

from tests.labs import pacemaker as cluster
from tests.labs.hosts.netns import Host, file_of
from tests.labs.stacks.hashelld import FENCING
from tests.labs.stacks.pacemaker import PROPERTIES
from tests.labs.stacks.servers import HashelldLab, Lab, PacemakerLab
from tests.labs.stacks.stack import LIMIT_S
from tests.labs.waiting import wait_until
from tests.needs import SYSTEM_PATH


PAIR, FAR = ("node1", "node2"), "far"
NAMES = (*PAIR, FAR)
STATE = "/run/app.state"
APP = f"primitive app ocf:heartbeat:Dummy params state={STATE} op monitor interval=5s timeout=120s\n"
REMOTED = "pacemaker-remoted"
REMOTE_UNIT = f"""\
[Service]
ExecStart=/usr/sbin/{REMOTED}
KillMode=process
SuccessExitStatus=100
[Install]
WantedBy=multi-user.target
"""
LOOK_S = 0.02


class Witness:
    """Looks at the hosts, not at the cluster: which of them have the state file of `app`. A context manager."""

    def __init__(self, lab: Lab) -> None:
        self._lab = lab
        self._has_ended = threading.Event()
        self._thread = threading.Thread(target=self._watch, daemon=True)
        self._seen: list[dict[str, int]] = []

    def __enter__(self) -> Self:
        self._seen.append(holders(self._lab))
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._has_ended.set()
        self._thread.join()
        self._look()

    @property
    def places(self) -> list[list[str]]:
        """The hosts that ran it, after each change. A restart is a change."""
        return [sorted(one) for one in self._seen]

    def _watch(self) -> None:
        while not self._has_ended.wait(LOOK_S):
            self._look()

    def _look(self) -> None:
        if (now := holders(self._lab)) != self._seen[-1]:
            self._seen.append(now)


def holders(lab: Lab) -> dict[str, int]:
    """The hosts that are on and run `app`, each with the time of its start."""
    found = {}
    for name in lab.names:
        with suppress(OSError):
            found[name] = Path(f"/proc/{lab[name].pid}/root{STATE}").stat().st_mtime_ns
    return found


def await_app(lab: Lab, *places: str) -> None:
    """Wait until `app` runs on one of these hosts."""
    wait_until(lambda: holders(lab).keys() & places, LIMIT_S, f"app runs on {' or '.join(places)}")


class PairLab(HashelldLab):
    """`far` has hashell and sshd, and knows nothing of the cluster."""

    is_far_new = True

    def _install(self) -> None:
        self.network.share_key(*PAIR)
        pair = {name: self.network.hosts[name] for name in PAIR}
        for host in pair.values():
            host.write("/etc/hashell/hashelld.toml", file_of(host, pair, "two_node = true", self._timers()))
        self._hide_pacemaker()

    def _found(self) -> None:
        for name in PAIR:
            self.run(name, "systemctl", "enable", "hashelld").ok()
        self.await_idle(*PAIR)
        self.configure(FENCING)

    def _start(self, host: Host) -> None:
        if host.name in PAIR or not self.is_far_new:
            super()._start(host)

    def _is_idle(self, online: tuple[str, ...]) -> bool:
        return super()._is_idle(PAIR if self.is_far_new else online)


class PacemakerPairLab(PacemakerLab):
    """`far` runs Pacemaker Remote, but has no connection resource yet."""

    needs = (*PacemakerLab.needs, REMOTED)

    def _install(self) -> None:
        everybody = self.network.hosts
        self.network.hosts = {name: everybody[name] for name in PAIR}
        try:
            cluster.install(self.network, self.setup.deadtime_s * 1000, PROPERTIES)
        finally:
            self.network.hosts = everybody
        far = everybody[FAR]
        far.write("/etc/systemd/system/pacemaker_remote.service", REMOTE_UNIT)
        shutil.copy(str(shutil.which(REMOTED, path=SYSTEM_PATH)), far.path(f"/usr/sbin/{REMOTED}"))
        for host in everybody.values():
            host.write("/etc/pacemaker/authkey", "k" * 256, 0o640)
            shutil.chown(host.path("/etc/pacemaker/authkey"), group="haclient")

    def _found(self) -> None:
        for name in PAIR:
            self.run(name, "systemctl", "enable", "corosync", "pacemaker").ok()

    def _start(self, host: Host) -> None:
        unit = "pacemaker" if host.name in PAIR else "pacemaker_remote"
        self.run(host.name, "systemctl", "enable", "--now", unit).ok()

    def _is_idle(self, online: tuple[str, ...]) -> bool:
        return super()._is_idle(PAIR) or super()._is_idle(NAMES)
