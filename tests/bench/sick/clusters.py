"""The two stacks with the disks and the fencing that a fault needs. The process must have its own mount namespace."""

from __future__ import annotations

import re
import shutil
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from hashelld.config.timers import INIT_TIMERS, TIMER_SETS
from tests.bench.scale import tree_of
from tests.bench.sick.faults import Fault
from tests.bench.sick.services import DISK, LOG_DISK, Service
from tests.labs.hosts.fenced import THREE
from tests.labs.hosts.netns import Host, command
from tests.labs.loopback import ROOT, Ran
from tests.labs.pacemaker import LOG
from tests.labs.stacks.servers import HashelldLab, Lab, PacemakerLab
from tests.labs.stacks.stack import LIMIT_S, Setup
from tests.stacks.sbd.lab import FILE, OWN_LINES, PAIR, loop_devices, making


TIMERS = TIMER_SETS[INIT_TIMERS]
DISK_MIB = 300
"""The least that XFS accepts."""
SBD_DISK = "/dev/sbd"
SBD_FILE = f"SBD_DEVICE={SBD_DISK}\nSBD_PACEMAKER=yes\nSBD_SYNC_RESOURCE_STARTUP=yes\nSBD_WATCHDOG_DEV=/dev/null\n"


class Pacemaker(PacemakerLab):
    def _start(self, host: Host) -> None:
        if host.path(FILE).exists():
            host.run("systemctl", "enable", "sbd").ok()
        super()._start(host)


class Commit(HashelldLab):
    """Its hosts run the daemon and the shell of another commit."""

    def __init__(self, folder: Path, setup: Setup, root: Path) -> None:
        super().__init__(folder, setup)
        self.root = root

    def run(self, node: str, *words: str, text: str = "", limit_s: float = LIMIT_S) -> Ran:
        return super().run(node, "env", f"PYTHONPATH={self.root}", *words, text=text, limit_s=limit_s)

    def _format(self, host: Host) -> None:
        for file in map(host.path, ("/etc/systemd/system.conf.d/tree.conf", "/etc/ssh/sshd_config")):
            before, found, after = file.read_text().partition(f'"PYTHONPATH={ROOT}"')
            assert found, f"{file} does not name the source"
            file.write_text(f'{before}"PYTHONPATH={self.root}"{after}')
        super()._format(host)


STACKS: dict[str, type[Lab]] = {stack.name: stack for stack in (HashelldLab, Pacemaker)}


@contextmanager
def cluster_for(fault: Fault, stack: str, folder: Path, logs: Path) -> Iterator[Lab]:
    """An idle cluster without the service, of one of `STACKS` or of a commit. Its logs are copied to `logs`."""

    def prepare(host: Host) -> None:
        if fault.has_sbd:
            host.write(FILE, SBD_FILE + OWN_LINES)
        if fault.root_disk:
            _give_root_disk(host, fault.root_disk)

    names = PAIR if fault.is_pair else THREE
    with ExitStack() as exits:
        count = len(names) if fault.service.own_disk else 1
        pills, spare, *data = exits.enter_context(loop_devices(folder, 2 + count, DISK_MIB))
        at_boot = _format_data_disks(fault.service, names, data) + making(SBD_DISK, pills) + making(LOG_DISK, spare)
        if fault.has_sbd:
            at_boot += f"sbd -d {SBD_DISK} dump || sbd -d {SBD_DISK} -1 6 -4 12 create\n"
            at_boot += f'sbd -d {SBD_DISK} allocate "$(hostname)"\n'
        dead_s = TIMERS.deadtime_ms // 1000
        setup = Setup(
            names=names, deadtime_s=dead_s, timers=INIT_TIMERS, own=fault.service.own, prepare=prepare, at_boot=at_boot
        )
        lab = STACKS[stack](folder, setup) if stack in STACKS else Commit(folder, setup, tree_of(stack))
        exits.callback(_copy_logs, lab, logs)
        exits.enter_context(lab)
        for name in names:
            lab[name].comes_back = False
        if fault.has_sbd:
            _fence_by_sbd(lab)
        yield lab


def _format_data_disks(service: Service, names: tuple[str, ...], devices: list[str]) -> str:
    """Make the service's file systems, and return the script that gives a booting host its disk."""
    if not service.own_disk:
        if service.file_system:
            command(f"mkfs.{service.file_system}", "-q", *devices)
        return making(DISK, *devices)
    script = ""
    for name, device in zip(names, devices, strict=True):
        command("mkfs.xfs", "-q", device)
        script += f'[ "$(hostname)" != {name} ] || {making(DISK, device)}'
    return f"{script}mount {DISK} {service.own_disk}\n"


def _give_root_disk(host: Host, file_system: str) -> None:
    """Move what the host writes to a loop device. The loader goes there too, so that no program starts without it."""
    (loader,) = set(re.findall(r"/\S+/ld-linux\S+", Path("/proc/self/maps").read_text()))
    host.path(loader).parent.mkdir(parents=True, exist_ok=True)
    shutil.copy2(loader, host.path(loader))
    disk, image = host.disk / "disk", str(host.disk / "image")
    files = disk.rename(host.disk / "files")
    disk.mkdir()
    command("truncate", f"--size={DISK_MIB}M", image)
    command(f"mkfs.{file_system}", "-q", image)
    command("mount", "-o", "loop", image, str(disk))
    command("cp", "-a", f"{files}/.", str(disk))


def _fence_by_sbd(lab: Lab) -> None:
    lab.configure(f"primitive pill stonith:fence_sbd params devices={SBD_DISK}")
    if isinstance(lab, HashelldLab):
        lab.shell("node1", "--yes", "cluster", "sbd", "setup", SBD_DISK, "--watchdog", "/dev/null").ok()
    lab.shell("node1", "--yes", "--force", "--wait", "configure", "delete", "power").ok()
    lab.await_idle(*lab.names)


def _copy_logs(lab: Lab, logs: Path) -> None:
    for name in lab.names:
        host = lab[name]
        if (host.disk / "image").exists():  # A file system that has failed works again after a new mount.
            command("umount", str(host.disk / "disk"), check=False)
            command("mount", "-o", "loop", str(host.disk / "image"), str(host.disk / "disk"), check=False)
        for log in (host.journal(), host.path(LOG), *host.path("/var/log").glob("postgresql/*.log")):
            if log.exists():
                shutil.copyfile(log, logs / f"{name}-{log.name}")
