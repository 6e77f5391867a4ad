"""A host on which systemd is PID 1: a container made of namespaces. Needs root and a cgroup2 file system."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
from contextlib import suppress
from pathlib import Path
from types import TracebackType

from hashell.settings import SOCKET_DEFAULT
from tests.labs.loopback import Ran, answer_at, environment, run_to_end
from tests.labs.waiting import wait_until


HERE = Path(__file__).resolve().parent
BOOT_LIMIT_S = 60.0
OFF_LIMIT_S = 60.0


def cgroups() -> Path | None:
    """Where this machine has its cgroup2 file system; None if it has none, or none that can be changed."""
    for line in Path("/proc/mounts").read_text().splitlines():
        _, path, kind, options, *_ = line.split()
        if kind == "cgroup2" and "ro" not in options.split(","):
            return Path(path)
    return None


def in_group(group: Path, *words: str) -> list[str]:
    """The command line that runs a program in a new control group, which becomes the root of a host's groups."""
    group.mkdir(exist_ok=True)
    return ["sh", "-c", f'echo $$ >"{group}/cgroup.procs" && exec "$@"', "sh", *words]


def remove_group(group: Path) -> None:
    """Remove the control groups of a host that is off."""

    def is_gone() -> bool:
        with suppress(OSError):
            for inner in sorted(group.rglob("*/"), key=lambda path: -len(path.parts)):
                with suppress(OSError):
                    inner.rmdir()
            group.rmdir()
        return not group.exists()

    wait_until(is_gone, OFF_LIMIT_S, f"the control group {group} is gone", 0.05)


def systemd_line(name: str, folder: Path, *shared: Path) -> list[str]:
    """The command line that starts systemd in namespaces of its own, except for the network."""
    alone = ["unshare", "--mount", "--uts", "--ipc", "--cgroup", "--pid", "--fork", "--kill-child"]
    return [*alone, sys.executable, str(HERE / "systemd_init.py"), name, str(folder), *map(str, shared)]


def entering(pid: int, *words: str) -> list[str]:
    """The command line that runs a program on the host of this systemd."""
    spaces = ["--mount", "--uts", "--ipc", "--net", "--pid", "--cgroup"]
    return ["nsenter", f"--target={pid}", *spaces, "--root", "--wdns=/", *words]


class SystemdHost:
    """A host that can be switched on and off; a context manager that removes it."""

    def __init__(self, folder: Path, name: str = "node1") -> None:
        found = cgroups()
        assert found is not None
        self.name = name
        self.folder = folder
        self._group = found / f"hashell-{os.getpid()}-{name}"
        self._plug: subprocess.Popen[bytes] | None = None

    def __enter__(self) -> SystemdHost:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        if error is not None and self.is_on:
            print(self.run("journalctl", "-b", "-o", "short-precise", "--no-pager", "-n", "120").out)
        self.cut_power()

    @property
    def pid(self) -> int:
        """The real pid of systemd."""
        return int((self.folder / "booted").read_text())

    @property
    def is_on(self) -> bool:
        return self._plug is not None and self._plug.poll() is None

    def boot(self) -> None:
        """Switch the host on and wait until systemd has started everything."""
        assert not self.is_on
        (self.folder / "booted").unlink(missing_ok=True)
        joined = in_group(self._group, "unshare", "--net", *systemd_line(self.name, self.folder))
        with (self.folder / "console").open("ab") as console:
            self._plug = subprocess.Popen(
                joined,
                stdin=subprocess.DEVNULL,
                stdout=console,
                stderr=console,
                env=environment(),
                start_new_session=True,
            )
        wait_until(self._is_up, BOOT_LIMIT_S, f"{self.name} has booted", 0.1)

    def _is_up(self) -> bool:
        assert self.is_on, (self.folder / "console").read_text()
        return (self.folder / "booted").exists() and self.run(
            "systemctl", "is-system-running", "--wait"
        ).out.strip() in (
            "running",
            "degraded",
        )

    def run(self, *arguments: str, text: str = "") -> Ran:
        """Run a program on this host and wait for its end."""
        return run_to_end(entering(self.pid, *arguments), text=text, env=environment())

    def shell(self, *words: str, text: str = "") -> Ran:
        """Run `hashell WORDS…` on this host."""
        return self.run(sys.executable, "-m", "hashell", *words, text=text)

    def status(self) -> dict:
        """The status according to this host's daemon; empty while it does not answer."""
        return answer_at(self.path(SOCKET_DEFAULT), "status")

    def path(self, path: str) -> Path:
        """Where the test finds a file of the running host."""
        return Path(f"/proc/{self.pid}/root{path}")

    def write(self, path: str, text: str, mode: int = 0o644) -> None:
        """Write a file on this host."""
        self.run("sh", "-c", f'mkdir -p "$(dirname {path})" && cat >{path} && chmod {mode:o} {path}', text=text).ok()

    def shut_down(self) -> None:
        """Shut down in order, as an administrator does, and wait until the host is off."""
        assert self._plug is not None
        self.run("systemctl", "poweroff")
        self._plug.wait(OFF_LIMIT_S)
        self.cut_power()

    def cut_power(self) -> None:
        """Kill all processes of the host at once."""
        if self._plug is not None:
            if self._plug.poll() is None:
                with suppress(ProcessLookupError, FileNotFoundError):
                    os.kill(self.pid, signal.SIGKILL)
            self._plug.wait(OFF_LIMIT_S)
            self._plug = None
        remove_group(self._group)

    def journal(self, *options: str) -> str:
        """The journal's messages since the first boot."""
        return self.run("journalctl", "--no-pager", "-o", "cat", *options).out
