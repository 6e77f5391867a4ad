"""Hosts in namespaces that run the real sbd on loop devices. Needs root.

sbd reboots its machine. In a PID namespace that ends only the namespace, if sbd cannot reach sysrq or a watchdog. So
start `sbd watch` only with `start_sbd`.
"""

from __future__ import annotations

import os
import signal
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import Final

from tests.labs.hosts.netns import Host, Network, command, file_of
from tests.labs.waiting import wait_until
from tests.needs import SYSTEM_PATH


NEEDS: Final = ("root", "ip", "losetup", "sbd", "fence_sbd", "/usr/lib/stonith/plugins/external/sbd", "heartbeat:Dummy")
TIMERS: Final = {"keepalive": "200ms", "warntime": "1s", "deadtime": "2s", "initdead": "20s", "restart_grace": "3s"}
WATCHDOG_S, MSGWAIT_S = 4, 8
"""sbd gives up its start if it has not got its slot and read it within the watchdog's timeout."""
LIMIT_S: Final = 60.0
SBD_FILE: Final = "/etc/default/sbd"
_SYSTEM: Final = ("env", f"PATH={SYSTEM_PATH}")
_DANGEROUS: Final = "/proc/sysrq-trigger /proc/sys/kernel/sysrq /dev/watchdog*"
_COVER: Final = (
    f"for f in {_DANGEROUS}; do test ! -e $f || test $f -ef /dev/null || mount --bind /dev/null $f || exit; done"
)
_HARMLESS: Final = (
    *("SBD_PACEMAKER=no", "SBD_SYNC_RESOURCE_STARTUP=no"),
    *("SBD_MOVE_TO_ROOT_CGROUP=no", "SBD_TIMEOUT_ACTION=noflush,reboot"),
)


@contextmanager
def sbd_disk(image: Path, msgwait_s: int = MSGWAIT_S) -> Iterator[str]:
    """A loop device with a header of sbd."""
    image.write_bytes(bytes(2 << 20))
    device = command(*_SYSTEM, "losetup", "--find", "--show", str(image)).strip()
    try:
        command(*_SYSTEM, "sbd", "-d", device, "-1", str(WATCHDOG_S), "-2", "1", "-4", str(msgwait_s), "create")
        yield device
    finally:
        command(*_SYSTEM, "losetup", "--detach", device)


def start_sbd(host: Host, disks: Sequence[str], *options: str) -> None:
    """Start `sbd watch` on a host, after covering all that would reset the real machine."""
    own = Path("/proc/self/ns/pid").readlink()
    assert Path(f"/proc/{host.pid}/ns/pid").readlink() != own, f"{host.name} has no PID namespace"
    named = (word for disk in disks for word in ("-d", disk))
    watch = ("sbd", "-R", "-w", "/dev/null", "-p", "/run/sbd.pid", *named, *options, "watch")
    script = f'{_COVER}; exec "$@" </dev/null >/dev/null 2>&1'
    host.run(*_SYSTEM, *_HARMLESS, "sh", "-c", script, "sh", *watch).ok()


def signal_sbd(host: Host, title: str, number: signal.Signals) -> None:
    """Send a signal to those processes of a host's sbd that have this in their titles."""
    pids = [pid for pid in host.pids_of("sbd") if title in _title(pid)]
    assert pids, f"no {title} runs on {host.name}"
    for pid in pids:
        os.kill(pid, number)


def end_sbd(host: Host) -> None:
    """End sbd as its service does. The host runs on."""
    signal_sbd(host, "inquisitor", signal.SIGTERM)
    wait_until(lambda: not any("sbd: " in _title(pid) for pid in host.pids_of("sbd")), LIMIT_S, "sbd has ended")


def _title(pid: int) -> str:
    with suppress(OSError):
        return Path(f"/proc/{pid}/cmdline").read_text()
    return ""


class SbdLab:
    """Hosts that are on, and have the files of a cluster. Nothing runs on them yet."""

    def __init__(self, network: Network, disks: Sequence[str]) -> None:
        self.network, self.disks = network, disks
        self.hosts = tuple(network.hosts.values())

    def install(self, mode: str) -> None:
        """Write the files, with this mode of the watchdog, and switch the hosts on."""
        quorum = "two_node = true" if len(self.hosts) == 2 else ""
        for host in self.hosts:
            text = file_of(host, self.network.hosts, quorum, TIMERS)
            host.write("/etc/hashell/hashelld.toml", f'{text}[watchdog]\nmode = "{mode}"\n')
            host.write(SBD_FILE, f'SBD_DEVICE="{";".join(self.disks)}"\n')
            host.own(SBD_FILE)
            host.boot()
        self.network.share_key()

    def start(self, devices: str) -> None:
        """Start sbd and hashelld everywhere, load these devices, and wait until node1 runs the resource `svc`."""
        for host in self.hosts:
            start_sbd(host, self.disks)
            host.start_daemon()
        first = self.hosts[0]
        self.wait(lambda: len(self.online(first)) == len(self.hosts), "all nodes are online")
        text = f"{devices}\nprimitive svc ocf:heartbeat:Dummy\nlocation home svc 100: node1\n"
        first.shell("configure", "load", "update", "-", text=text).ok()
        self.wait(lambda: self.serving() == ["node1"], "node1 runs the resource")

    def status(self, host: Host) -> dict:
        """The status on a host; empty while its daemon does not answer."""
        return host.status()

    def online(self, host: Host) -> list[str]:
        """The nodes that a host shows as online."""
        return [node["node"] for node in self.status(host).get("nodes", []) if node["state"] == "online"]

    def serving(self) -> list[str]:
        """The hosts that really run the resource. It must never be more than one."""
        found = [host.name for host in self.hosts if _runs_resource(host)]
        assert len(found) < 2, f"the resource runs on {found}"
        return found

    def powered(self) -> list[str]:
        """The hosts that are on."""
        return [host.name for host in self.hosts if host.pid]

    def has_logged(self, host: Host, text: str) -> bool:
        """Has the host's daemon logged this?"""
        return text in host.path("/var/lib/hashell/log").read_text(errors="replace")

    def wait(self, condition: Callable[[], object], what: str, limit_s: float = LIMIT_S) -> None:
        """Wait for a condition, and make sure all the time that the resource runs once at most."""
        wait_until(lambda: self.serving() is not None and condition(), limit_s, what, 0.05)


def _runs_resource(host: Host) -> bool:
    with suppress(OSError):
        return bool(host.pid) and Path(f"/proc/{host.pid}/root/run/resource-agents/Dummy-svc.state").exists()
    return False


@contextmanager
def sbd_lab(
    folder: Path, mode: str = "sbd", *, nodes: int = 2, disks: int = 1, msgwait_s: int = MSGWAIT_S
) -> Iterator[SbdLab]:
    """A lab, whose hosts are gone before their disks are."""
    with ExitStack() as made:
        devices = [made.enter_context(sbd_disk(folder / f"disk{number}", msgwait_s)) for number in range(disks)]
        names = tuple(f"node{number}" for number in range(1, nodes + 1))
        lab = SbdLab(made.enter_context(Network(folder, names)), devices)
        lab.install(mode)
        yield lab
