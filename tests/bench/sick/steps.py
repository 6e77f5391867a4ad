"""The steps of faults. Each reaches only the processes, mounts and loop devices of the cell's own hosts."""

from __future__ import annotations

import os
import re
import signal
import sys
import time
from collections.abc import Callable
from contextlib import ExitStack, suppress
from pathlib import Path

import msgspec

from tests.bench.sick import hung_mount
from tests.bench.sick.services import DISK, Service
from tests.labs.hosts.netns import command
from tests.labs.hosts.server import Server
from tests.labs.hosts.systemd import remove_group
from tests.labs.loopback import Ran
from tests.labs.stacks.servers import Lab
from tests.labs.waiting import let_pass, wait_until
from tests.stacks.sbd.lab import BEHIND_THE_END, set_loop_offset


class Scene(msgspec.Struct, frozen=True):
    """A cluster, its service, and the host that gets the fault."""

    lab: Lab
    service: Service
    sick: Server
    exits: ExitStack
    """Unwinds when all hosts are off."""

    @property
    def others(self) -> list[str]:
        return [name for name in self.lab.names if name != self.sick.name]

    def run(self, node: str, script: str) -> Ran:
        """Run a script on a host."""
        names = (f"SICK={self.sick.name}", f"SECOND={self.others[0]}", f"THIRD={self.others[-1]}")
        return self.lab.run(node, "env", *names, f"SHARED={self.lab.shared}", "sh", "-ec", script)


Step = Callable[[Scene], object]
MEMORY_MIB, FREE_MIB = 64, 2
OFF_S = 3.0
"""How long a host that boots again stays off. The census has to see it."""
_MONITOR_LIMIT_S, _MONITOR_LOOK_S = 60, 0.02


def on_sick(script: str) -> Step:
    """The sick host runs a script."""
    return lambda scene: scene.run(scene.sick.name, script).ok()


def on_second(script: str) -> Step:
    """The first of the other hosts runs a script."""
    return lambda scene: scene.run(scene.others[0], script).ok()


def on_other(script: str) -> Step:
    """A healthy host runs a script."""
    return lambda scene: scene.run(scene.others[-1], script).ok()


def on_all(script: str) -> Step:
    """All hosts run a script, the sick one first."""
    return lambda scene: [scene.run(name, script).ok() for name in (scene.sick.name, *scene.others)]


def configure(text: str) -> Step:
    """Add to the configuration."""
    return on_other(f"hashell --yes configure load update - <<END\n{text}\nEND")


def pause(span_s: float) -> Step:
    """The fault lasts for a while before its next step."""
    return lambda _: let_pass(span_s)


def await_idle(scene: Scene) -> None:
    """Wait until the cluster has nothing to do."""
    scene.lab.await_idle(*scene.lab.names)


def await_end_of_monitor(agent: str) -> Step:
    """Wait until a monitor of this OCF agent ends on the sick host. The next step then falls between two monitors."""
    title = rf".*/{agent}\0monitor\0"

    def step(scene: Scene) -> None:
        wait_until(lambda: _pids(scene.sick, title), _MONITOR_LIMIT_S, "a monitor runs", _MONITOR_LOOK_S)
        wait_until(lambda: not _pids(scene.sick, title), _MONITOR_LIMIT_S, "the monitor has ended", _MONITOR_LOOK_S)

    return step


def boot_when_fenced(scene: Scene) -> None:
    """The sick host is fenced, boots, and joins again."""
    scene.lab.await_fenced(scene.sick.name)
    scene.lab.await_idle(*scene.others)  # Pacemaker ends on a node that is back before its fencing is known.
    let_pass(OFF_S)
    scene.lab.boot(scene.sick.name)
    await_idle(scene)


def kill_server(scene: Scene) -> None:
    """All processes of the server die."""
    _send(scene.sick, scene.service.processes, signal.SIGKILL)


def kill_moved_server(scene: Scene) -> None:
    """The server dies on the healthy hosts, if it runs there."""
    for name in scene.others:
        _send_to_any(scene.lab[name], scene.service.processes, signal.SIGKILL)


def suspend_server(scene: Scene) -> None:
    """All processes of the server hang."""
    _send(scene.sick, scene.service.processes, signal.SIGSTOP)


def suspend_executor(scene: Scene) -> None:
    """The daemon that runs agents hangs."""
    _send(scene.sick, r".*(hashelld\0run|pacemaker-execd)", signal.SIGSTOP)


def suspend_systemd(scene: Scene) -> None:
    """PID 1 hangs."""
    _send(scene.sick, r"/lib/systemd/systemd\0", signal.SIGSTOP)


def _send(host: Server, title: str, number: signal.Signals) -> None:
    assert _send_to_any(host, title, number), f"{host.name} has no process like {title}"


def _send_to_any(host: Server, title: str, number: signal.Signals) -> int:
    reached = 0
    for pid in _pids(host, title):
        with suppress(ProcessLookupError):
            os.kill(pid, number)
            reached += 1
    return reached


def _pids(host: Server, title: str) -> list[int]:
    found = []
    for process in host.processes():
        with suppress(FileNotFoundError, ProcessLookupError):
            if re.match(title, (process / "cmdline").read_text()):
                found.append(int(process.name))
    return found


def hang(folder: str) -> Step:
    """Whoever touches this folder stays in state D."""
    return on_sick(f"{sys.executable} -IS {hung_mount.__file__} {folder}")


def lose_data_disk(folder: str, disk: str = DISK) -> Step:
    """The host loses its way to the disk that is mounted here."""
    return on_sick(f'[ "$(findmnt -no SOURCE {folder})" = {disk} ]; xfs_io -x -c shutdown {folder}; rm {disk}')


def interrupt_data_disk(folder: str, span_s: float) -> Step:
    """The shared disk returns errors to all hosts for a while. A write fails, so its file system shuts down."""

    def step(scene: Scene) -> None:
        device = f"/proc/{scene.lab[scene.others[-1]].pid}/root{DISK}"
        set_loop_offset(device, BEHIND_THE_END)
        ends = time.monotonic() + span_s
        try:
            on_sick(f"mountpoint {folder}; ! {{ touch {folder}/written && sync {folder}/written; }}")(scene)
            let_pass(max(ends - time.monotonic(), 0))
        finally:
            set_loop_offset(device, 0)

    return step


def fill(folder: str) -> Step:
    """Leave no room on a small file system."""
    return on_sick(f"mountpoint {folder}; {_filling(folder)}")


def lose_root_disk(scene: Scene) -> None:
    """Every use of the root disk returns an error."""
    command("xfs_io", "-x", "-c", "syncfs", "-c", "shutdown", _root_disk(scene))


def interrupt_root_disk(span_s: float) -> Step:
    """The root disk returns errors for a while. It is frozen meanwhile, so that no write fails and damages it."""

    def step(scene: Scene) -> None:
        disk = _root_disk(scene)
        device = command("findmnt", "-no", "SOURCE", disk).strip()
        with ExitStack() as exits:
            command("fsfreeze", "--freeze", disk)
            exits.callback(command, "fsfreeze", "--unfreeze", disk)
            set_loop_offset(device, BEHIND_THE_END)
            exits.callback(set_loop_offset, device, 0)
            let_pass(span_s)

    return step


def abort_root_disk(scene: Scene) -> None:
    """The root disk's ext4 turns read-only, as after an error."""
    command("mount", "-o", "remount,abort", _root_disk(scene))


def fill_root_disk(scene: Scene) -> None:
    """Leave no room on the root disk."""
    command("sh", "-c", _filling(_root_disk(scene)))


def _filling(folder: str) -> str:
    return f"LC_ALL=C dd if=/dev/zero of={folder}/filler bs=4k count=80000 2>&1 | grep 'No space left'"


def _root_disk(scene: Scene) -> str:
    disk = scene.sick.disk / "disk"
    assert disk.is_mount(), "the fault needs a root_disk"
    return str(disk)


def use_up_processes(scene: Scene) -> None:
    """No process of the host can fork, or start a thread."""
    (_control_group(scene, "pids") / "pids.max").write_text("0")


def use_up_memory(scene: Scene) -> None:
    """A file in memory takes all but `FREE_MIB`. When the host needs more, the kernel kills one of its processes."""
    group = _control_group(scene, "memory")
    on_sick(f"systemd-run --wait fallocate --length {MEMORY_MIB}M /run/filler")(scene)
    is_version_2 = (group / "memory.max").exists()
    used, limit = ("current", "max") if is_version_2 else ("usage_in_bytes", "limit_in_bytes")
    (group / f"memory.{limit}").write_text(str(int((group / f"memory.{used}").read_text()) + (FREE_MIB << 20)))


def _control_group(scene: Scene, controller: str) -> Path:
    """A group with all processes of the sick host. With version 1, it is made below ours, whose limits still hold."""
    ours = re.search(rf"(?m)^\d+:{controller}:/(.*)", Path("/proc/self/cgroup").read_text())
    if ours is None:
        return scene.sick.group()
    group = Path("/sys/fs/cgroup", controller, ours[1], scene.sick.group().name)
    group.mkdir()
    scene.exits.callback(remove_group, group)
    for _ in range(2):  # The second round finds those that were forked during the first.
        for process in scene.sick.processes():
            with suppress(ProcessLookupError):
                (group / "cgroup.procs").write_text(process.name)
    return group
