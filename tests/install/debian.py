"""A bare Debian 12 in a folder in memory: the system of the machines on which hashell is installed."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from tests.labs.loopback import Ran


SUITE = "bookworm"
PACKAGES = ("systemd", "systemd-sysv", "dbus", "iproute2", "openssh-server")
"""What a server has after its installation, and a minimal system has not."""
SETTINGS = ("/etc/resolv.conf", "/etc/hosts", "/etc/pip.conf")
"""What this machine needs to reach the registries."""
CERTIFICATES = Path("/etc/ssl/certs/ca-certificates.crt")
CERTIFICATES_THERE = "/etc/ssl/registries.crt"
"""Where the system has this machine's certificates; the package ca-certificates would replace the usual file."""
BUILD_LIMIT_S = 900.0
PLAIN = {"HOME": "/root", "PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "DEBIAN_FRONTEND": "noninteractive", "LC_ALL": "C"}


class Debian:
    """The system in a folder. `run` works in it without booting it, with this machine's network."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder

    def build(self) -> None:
        """Install the system with debootstrap."""
        mirrors = subprocess.run(
            ["apt-get", "indextargets", "--format", "$(REPO_URI)", "Created-By: Packages", f"Codename: {SUITE}"],
            capture_output=True,
            text=True,
            check=True,
        ).stdout.split()
        included = f"--include={','.join(PACKAGES)}"
        subprocess.run(
            ["debootstrap", "--variant=minbase", included, SUITE, str(self.folder), *mirrors[:1]],
            stdout=subprocess.DEVNULL,
            check=True,
            timeout=BUILD_LIMIT_S,
        )

    def prepare(self) -> None:
        """Give it the settings of this machine's network, and the lists of packages."""
        for path in map(Path, SETTINGS):
            if path.exists():
                self.give(path, str(path))
        if CERTIFICATES.exists():
            self.give(CERTIFICATES, CERTIFICATES_THERE)
        (self.folder / "etc/apt/apt.conf.d/90test").write_text('APT::Install-Recommends "false";\n')
        self.run("apt-get update -q").ok()

    def copy(self, folder: Path) -> Debian:
        """A copy in another folder."""
        subprocess.run(["cp", "--archive", str(self.folder), str(folder)], check=True)
        return Debian(folder)

    def run(self, script: str, limit_s: float = BUILD_LIMIT_S) -> Ran:
        """Run a shell script in the system, with mounts and processes that end with it."""
        passed = {name: value for name, value in os.environ.items() if name.startswith("PIP_") or "_proxy" in name}
        trusted = {"PIP_CERT": CERTIFICATES_THERE} if CERTIFICATES.exists() else {}
        mounts = 'mount -t proc proc "$0/proc" && mount --rbind /dev "$0/dev" && exec chroot "$0" bash -ec "$1"'
        done = subprocess.run(
            ["unshare", "--mount", "--pid", "--kill-child", "bash", "-c", mounts, str(self.folder), script],
            capture_output=True,
            text=True,
            check=False,
            timeout=limit_s,
            env={**passed, **PLAIN, **trusted},
        )
        return Ran(done.returncode, done.stdout, done.stderr)

    def give(self, path: Path, target: str) -> None:
        """Copy a file into the system."""
        place = self.folder / target.lstrip("/")
        place.parent.mkdir(parents=True, exist_ok=True)
        place.write_bytes(path.read_bytes())


@contextmanager
def in_memory(folder: Path) -> Iterator[Path]:
    """A folder whose files are in memory: dpkg writes many, and waits for the disk after each."""
    folder.mkdir()
    subprocess.run(["mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", str(folder)], check=True)
    try:
        yield folder
    finally:
        subprocess.run(["umount", "--lazy", str(folder)], check=True)
