"""A daemon in a mount namespace of its own, with a disk that it can mount."""

from __future__ import annotations

import errno
import os
import signal
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

from tests.e2e.disks.small_disk import small_disk
from tests.e2e.disks.steps import load
from tests.labs.loopback import Daemon, LoopbackCluster
from tests.labs.waiting import wait_until
from tests.needs import SYSTEM_PATH


LIMIT_S = 60.0
SLOW = {"warntime": "5s", "deadtime": "20s", "initdead": "20s", "restart_grace": "30s"}


def make_image(image: Path, kind: str) -> Path:
    image.touch()
    os.truncate(image, (300 if kind == "xfs" else 16) << 20)
    subprocess.run([f"mkfs.{kind}", "-q", image], check=True, env={"PATH": SYSTEM_PATH})
    return image


@contextmanager
def loop_device(image: Path) -> Iterator[str]:
    device = subprocess.check_output(["/usr/sbin/losetup", "--find", "--show", image], text=True).strip()
    try:
        yield device
    finally:
        listing = ["/usr/sbin/losetup", "--noheadings", "--output", "NAME", "--associated", image]
        for still_ours in subprocess.check_output(listing, text=True).split():
            subprocess.run(["/usr/sbin/losetup", "--detach", still_ours], check=True)


def is_in_use(device: str) -> bool:
    try:
        os.close(os.open(device, os.O_RDONLY | os.O_EXCL))
    except OSError as failure:
        if failure.errno != errno.EBUSY:
            raise
        return True
    return False


class Host:
    """Its scripts run in `folder`, and know the device as `$DISK`."""

    def __init__(self, daemon: Daemon, folder: Path, device: str, stack: ExitStack) -> None:
        self.daemon, self.folder, self.device, self._stack = daemon, folder, device, stack

    def _line(self, script: str) -> list[str]:
        script = f"cd {self.folder}; export DISK={self.device} PATH={SYSTEM_PATH}; {script}"
        return [*self.daemon.prefix, "sh", "-ec", script]

    def run(self, script: str) -> str:
        return subprocess.check_output(self._line(script), text=True)

    def hold(self, script: str) -> subprocess.Popen[str]:
        """Run a script in the background, until it has printed a line."""
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
        holder = self._stack.enter_context(
            subprocess.Popen(self._line(script), text=True, start_new_session=True, **pipes)
        )
        self._stack.callback(_kill_group, holder)
        assert holder.stdout.readline()
        return holder

    def filesystem(self, name: str = "data", *, device: str = "", more: str = "", stop_s: int = 60) -> str:
        parameters = f'device="{device or self.device}" directory={self.folder / name} {more}'
        if "fstype=" not in more:
            parameters += " fstype=" + self.run("blkid -p -o value -s TYPE $DISK").strip()
        return f"primitive {name} ocf:heartbeat:Filesystem params {parameters} op stop timeout={stop_s}s"

    def start(self, text: str = "", *, last: str = "data") -> None:
        load(self.daemon, f"property stonith-enabled=false\n{text or self.filesystem()}")
        assert self.result_of(f"{last}_start_0") == "done"

    def stop(self, name: str = "data") -> str:
        self.daemon.shell("--force", "resource", "stop", name)
        return self.result_of(f"{name}_stop_0")

    def result_of(self, action: str) -> str:
        """`done`, or the line of the log about its failure."""
        line = wait_until(lambda: self.lines(f"action={action}", "rc="), LIMIT_S, f"{action} has ended")[0]
        return "done" if "event=agent.done" in line else line

    def lines(self, *texts: str) -> list[str]:
        return [line for line in self.daemon.log.read_text().splitlines() if all(text in line for text in texts)]


def _kill_group(holder: subprocess.Popen[str]) -> None:
    with suppress(ProcessLookupError):
        os.killpg(holder.pid, signal.SIGKILL)


@contextmanager
def mounting_host(folder: Path, kind: str = "ext4") -> Iterator[Host]:
    with ExitStack() as stack:
        device = stack.enter_context(loop_device(make_image(folder / "image", kind)))
        own = stack.enter_context(small_disk(folder / "own"))
        cluster = stack.enter_context(LoopbackCluster(folder, ("node1",), timers=SLOW))
        cluster["node1"].prefix = own.prefix
        cluster.start()
        for name in ("data", "other"):
            (folder / name).mkdir()
        try:
            yield Host(cluster["node1"], folder, device, stack)
        finally:
            cluster["node1"].end(signal.SIGKILL)  # Its mounts end with the namespace.
