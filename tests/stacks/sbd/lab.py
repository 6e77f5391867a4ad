"""The lab with the real sbd and shared disks. sbd runs only inside its hosts, where a reset ends the host alone."""

from __future__ import annotations

import fcntl
import json
import os
import struct
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any

from tests.labs.hosts.netns import Host
from tests.labs.stacks.servers import HashelldLab, Lab
from tests.labs.stacks.stack import LIMIT_S, LOOK_S, Setup
from tests.labs.waiting import wait_until


NEEDS = ("sbd", "fence_sbd", "losetup", "heartbeat:Dummy")
PAIR = ("node1", "node2")
FILE = "/etc/default/sbd"
OWN_LINES = """\
# The lab: no real-time priority, and no sync of the real machine.
SBD_OPTS=-R
SBD_MOVE_TO_ROOT_CGROUP=no
SBD_TIMEOUT_ACTION=noflush,reboot
"""
APP = "primitive app ocf:heartbeat:Dummy op monitor interval=10s timeout=120s\nlocation home app 100: node2\n"
_STATE = "/run/resource-agents/Dummy-app.state"
BEHIND_THE_END = 1 << 30
_LOOP_SET_STATUS64, _LOOP_GET_STATUS64, _STATUS_BYTES, _AT_OFFSET = 0x4C04, 0x4C05, 232, 24
_LOSETUP = "/usr/sbin/losetup"


@contextmanager
def loop_devices(folder: Path, count: int, size_mib: int = 8) -> Iterator[list[str]]:
    """Blank disks."""
    with ExitStack() as exits:
        devices = []
        for number in range(count):
            image = folder / f"disk{number}"
            image.write_bytes(b"")
            os.truncate(image, size_mib << 20)
            devices.append(subprocess.check_output([_LOSETUP, "--find", "--show", image], text=True).strip())
            exits.callback(subprocess.run, [_LOSETUP, "--detach", devices[-1]], check=True)
        yield devices


def set_loop_offset(device: str, offset: int) -> None:
    """Let a loop device begin at this byte of its file. With `BEHIND_THE_END`, each read returns an error."""
    with Path(device).open("rb") as handle:
        status = bytearray(fcntl.ioctl(handle, _LOOP_GET_STATUS64, bytes(_STATUS_BYTES)))
        struct.pack_into("Q", status, _AT_OFFSET, offset)
        fcntl.ioctl(handle, _LOOP_SET_STATUS64, bytes(status))


def making(path: str, device: str) -> str:
    """The line that gives a host a loop device under this path."""
    number = Path(device).stat().st_rdev
    return f"mknod {path} b {os.major(number)} {os.minor(number)}\n"


def setup_with(devices: list[str], text: str) -> Setup:
    """A pair that has the devices as /dev/disk0 and so on, and this text in sbd's file."""
    lines = "".join(making(f"/dev/disk{number}", device) for number, device in enumerate(devices))
    return Setup(names=PAIR, at_boot=lines, prepare=lambda host: host.write(FILE, text))


class NewMachines(HashelldLab):
    """Hosts that have the software, and no cluster."""

    def _install(self) -> None:
        self._hide_pacemaker()

    def _start(self, host: Host) -> None:
        if host.path("/etc/hashell/hashelld.toml").exists():
            super()._start(host)

    def _found(self) -> None:
        """The test does that."""

    def await_idle(self, *names: str, limit_s: float = LIMIT_S) -> None:
        if self["node1"].path("/etc/hashell/hashelld.toml").exists():
            super().await_idle(*names, limit_s=limit_s)


def sh(lab: Lab, name: str, line: str) -> str:
    return lab.run(name, "sh", "-ec", line).ok().out.strip()


def answer(lab: Lab, name: str, *words: str) -> Any:
    """The JSON of a command, whatever its exit code."""
    return json.loads(lab.shell(name, "--json", *words).out)


def pid_of_sbd(lab: Lab, name: str) -> int:
    return int(sh(lab, name, "systemctl show --value -p MainPID sbd"))


def problems(lab: Lab, name: str = "node1") -> list[str]:
    """What `cluster health` finds critical."""
    return [row["what"] for row in answer(lab, name, "cluster", "health")["rows"] if row["severity"] == "critical"]


def await_app(lab: Lab, name: str) -> None:
    """Wait until the resource runs on this node."""
    wait_until(
        lambda: os.access(f"/proc/{lab[name].pid}/root{_STATE}", os.F_OK), LIMIT_S, f"app runs on {name}", LOOK_S
    )


def started(lab: Lab, name: str) -> str:
    """When the resource was started on this node."""
    return sh(lab, name, f"stat -c %z {_STATE}")
