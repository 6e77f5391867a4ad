"""The servers of a case. Each has its own loop devices for the shared disks, so that it can lose one alone."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from tests.labs.hosts.netns import GATEWAY, Host, file_of
from tests.labs.stacks.servers import HashelldLab
from tests.labs.stacks.stack import Setup
from tests.stacks.readiness.cases import ADDRESS, AGENT, SCRIPT, SECRET, UNIT, Case
from tests.stacks.sbd.lab import BEHIND_THE_END, FILE, OWN_LINES, loop_devices, making, set_loop_offset


DEADTIME_S = 4
WATCHDOG_S = 8
_MARK = "/run/app"
_PROGRAM = f"""\
#!/bin/sh
case $1 in
start) touch {_MARK} ;;
stop) rm -f {_MARK} ;;
monitor) test -e {_MARK} || exit 7 ;;
status) test -e {_MARK} || exit 3 ;;
meta-data) echo '<resource-agent name="App"><parameters><parameter name="password"/></parameters></resource-agent>' ;;
esac
"""
_SERVICE = f"[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=touch {_MARK}\nExecStop=rm -f {_MARK}\n"
_FRONT = f"""\
ip link add front up type veth peer back
ip link set back up
ip address add {ADDRESS.rpartition(".")[0]}.1/24 dev front
"""


class CaseLab(HashelldLab):
    """A host that resets itself stays off."""

    def __init__(self, folder: Path, case: Case, devices: dict[str, list[str]]) -> None:
        own = (
            f'[ "$(uname -n)" != {name} ] || {making(f"/dev/disk{number}", device)}'
            for name in devices
            for number, device in enumerate(devices[name])
        )
        super().__init__(
            folder, Setup(names=tuple(devices), deadtime_s=DEADTIME_S, prepare=_equip, at_boot=_FRONT + "".join(own))
        )
        self._case, self._devices = case, devices
        self.members = tuple(name for name in self.names if name != case.arbiter)
        for name in self.names:
            self[name].comes_back = False

    def take_disk(self, name: str, number: int) -> None:
        """Let a host's loop device begin behind the end of its file. What has it open can read nothing more."""
        set_loop_offset(self._devices[name][number], BEHIND_THE_END)

    def alive(self) -> tuple[str, ...]:
        return tuple(name for name in self.members if self[name].pid)

    def serving(self) -> list[str]:
        """The hosts that really have the service."""
        line = f"test -e {_MARK} || ip -o address | grep -qF ' {ADDRESS}/'"
        return [name for name in self.alive() if self.run(name, "sh", "-c", line).code == 0]

    def _install(self) -> None:
        super()._install()
        case = self._case
        voters = case.nodes - 1 if case.remote else case.nodes
        quorum = "two_node = true\n" if voters == 2 else ""
        if case.has_ping:
            quorum += f'[quorum.ping]\naddresses = ["{GATEWAY}"]\n'
        remote = f'[[nodes]]\nname = "{case.remote}"\n'
        for host in self.network.hosts.values():
            text = file_of(host, self.network.hosts, quorum, self._timers(), case.arbiter)
            host.write("/etc/hashell/hashelld.toml", text.replace(remote, f"{remote}remote = true\n"))

    def _found(self) -> None:
        if not self._case.sbd_disks:
            super()._found()
        self.await_idle()
        if self._case.has_quorum_disk:
            self.shell("node1", "--yes", "cluster", "quorum", "set", "disk", "/dev/disk0").ok()
        if disks := [f"/dev/disk{number}" for number in range(self._case.sbd_disks)]:
            watchdog = ("--watchdog", "/dev/null", "--watchdog-timeout", f"{WATCHDOG_S}s")
            self.shell("node1", "--yes", "cluster", "sbd", "setup", *disks, *watchdog).ok()

    def _is_idle(self, online: tuple[str, ...]) -> bool:
        return super()._is_idle(tuple(name for name in online if name in self.members))


@contextmanager
def lab_of(folder: Path, case: Case) -> Iterator[CaseLab]:
    with ExitStack() as exits:
        count = case.sbd_disks + case.has_quorum_disk
        devices = {f"node{at + 1}": exits.enter_context(loop_devices(folder, count)) for at in range(case.nodes)}
        yield exits.enter_context(CaseLab(folder, case, devices))


def _equip(host: Host) -> None:
    host.write(AGENT, _PROGRAM, 0o755)
    host.write(SCRIPT, _PROGRAM, 0o755)
    host.write(UNIT, _SERVICE)
    host.write(SECRET, "swordfish\n", 0o600)
    host.write(FILE, OWN_LINES)
