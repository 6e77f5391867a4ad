"""A bare Debian in a folder in memory: the system of the machines on which hashell is installed."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from tests.labs.loopback import ROOT, Ran


PACKAGES = "systemd systemd-sysv dbus iproute2 openssh-server"
"""What a server has after its installation, and a minimal system has not."""
CERTIFICATES = Path("/etc/ssl/certs/ca-certificates.crt")
CERTIFICATES_THERE = "/etc/ssl/registries.crt"
"""Where the system has this machine's certificates; the package ca-certificates would replace the usual file."""
BUILD_LIMIT_S = 900.0
APART = ("unshare", "--mount", "--pid", "--kill-child")
PLAIN = {"HOME": "/root", "PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "DEBIAN_FRONTEND": "noninteractive", "LC_ALL": "C"}
QUICK = {"PIP_COMPILE": "0", "PIP_DISABLE_PIP_VERSION_CHECK": "1", "DPKG_DEB_COMPRESSOR_LEVEL": "0"}
"""pip does not compile modules in advance, and dpkg-deb compresses with the least effort."""
CHROOT = 'mount -t proc proc "$0/proc" && mount --rbind /dev "$0/dev" && exec chroot "$0" bash -ec "$1"'
NEW_ROOT = """
mount --bind "$0" "$0"
cd "$0"
mount -t proc proc proc
mount --rbind /sys sys
mount --rbind /dev dev
mount -t tmpfs run run
pivot_root . mnt
umount --lazy /mnt
exec bash -ec "$1; exit"
"""
"""For scripts that make hosts: whoever enters their mounts would leave a chroot. Bash stays, and reaps orphans."""


class Debian:
    """The system in a folder. `run` works in it without booting it, with this machine's network."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder

    def build(self, codename: str = "bookworm") -> None:
        """Install the system, with the settings of this machine's network and the lists of packages."""
        minimal = [*APART, ROOT / ".ci/minimal", codename, self.folder]
        subprocess.run(minimal, stdout=subprocess.DEVNULL, check=True, timeout=BUILD_LIMIT_S)
        if CERTIFICATES.exists():
            self.give(CERTIFICATES, CERTIFICATES_THERE)
        self.install(PACKAGES)

    def install(self, packages: str) -> None:
        """Install packages whose installation is not tested.

        No service is started, and Python compiles their modules only when they are used.
        """
        self.run(f"""
            idle=$(mktemp -d)
            ln -s /bin/true $idle/py3compile
            ln -s /bin/true $idle/invoke-rc.d
            apt-get install -q -y -o DPkg::Path=$idle:$PATH {packages}
            rm -r $idle""").ok()

    def copy(self, folder: Path) -> Debian:
        """A copy in another folder."""
        subprocess.run(["cp", "--archive", str(self.folder), str(folder)], check=True)
        return Debian(folder)

    def run(self, script: str, limit_s: float = BUILD_LIMIT_S, entry: str = CHROOT) -> Ran:
        """Run a shell script in the system, with mounts and processes that end with it."""
        passed = {name: os.environ[name] for name in os.environ if name.startswith("PIP_") or "_proxy" in name}
        trusted = {"PIP_CERT": CERTIFICATES_THERE} if CERTIFICATES.exists() else {}
        done = subprocess.run(
            [*APART, "bash", "-ec", entry, str(self.folder), script],
            capture_output=True,
            text=True,
            check=False,
            timeout=limit_s,
            env={**passed, **PLAIN, **QUICK, **trusted},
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
