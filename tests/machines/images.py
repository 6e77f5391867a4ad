"""The disks that machines boot from: Debian 12 with a kernel. All is installed here, where it is quicker than there."""

from __future__ import annotations

import hashlib
import lzma
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from enum import StrEnum
from pathlib import Path

import msgspec

from tests.e2e.released.releases import LAST_RELEASE
from tests.install.debian import Debian
from tests.labs.loopback import ROOT


GUEST = Path(__file__).resolve().parent / "guest"
SERVER = "udev kmod ifupdown procps e2fsprogs iputils-ping busybox-static initramfs-tools linux-image-amd64"
"""What a server has after its installation, beyond the bare system of tests/install."""
AGENTS = "nginx-light resource-agents fence-agents ipmitool psmisc sbd drbd-utils"
MODULES = "virtio_pci virtio_blk virtio_rng crc32c_generic ext4"
UNWANTED = (
    *("apt-daily.timer", "apt-daily-upgrade.timer", "dpkg-db-backup.timer", "e2scrub_all.timer", "fstrim.timer"),
    *("e2scrub_reap.service", "logd.service", "getty.target"),
)
"""Housekeeping that would take the processor in the middle of a story, and the login on the serial port."""
FILES = {
    "etc/fstab": "/dev/vda / ext4 errors=remount-ro 0 0\n",
    "etc/hosts": "127.0.0.1 localhost\n",
    "etc/resolv.conf": "",
    "etc/machine-id": "",
    "etc/ssh/sshd_config.d/lab.conf": "KexAlgorithms curve25519-sha256\nHostKey /etc/ssh/ssh_host_ed25519_key\n",
}
"""Each machine makes its own id. OpenSSH's first choice for the key exchange takes seconds under emulation."""
GUEST_FILES = {"interfaces": "etc/network", "app.service": "etc/systemd/system", "app.py": "usr/local/bin"}
LOGIN = r"""
ssh-keygen -q -t ed25519 -N '' -C lab -f /root/.ssh/id_ed25519
cp /root/.ssh/id_ed25519.pub /root/.ssh/authorized_keys
echo "* $(cut -d ' ' -f 1,2 /etc/ssh/ssh_host_ed25519_key.pub)" >/root/.ssh/known_hosts
"""
"""Root on each machine reaches root on the others, as the guide demands."""
POSTGRESQL = """
apt-get install -q -y --no-install-recommends postgresql-common
echo 'create_main_cluster = false' >>/etc/postgresql-common/createcluster.conf
apt-get install -q -y --no-install-recommends postgresql && systemctl disable postgresql
"""
POLICY = "usr/sbin/policy-rc.d"
RELEASED = "/root/released.deb"
_XZ = b"\xfd7zXZ\0"


class Kind(StrEnum):
    """What is installed. Today's package lies in /root of all but the first."""

    BARE = "bare"
    FRESH = "fresh"
    """Nothing, but apt has what the guide installs in its cache: the machines reach no mirror."""
    INSTALLED = "installed"
    """Today's package, and all agents."""
    RELEASED = "released"
    """The same with the package of the last release."""
    DATABASE = "database"
    """Like `INSTALLED`, with the programs of PostgreSQL, but without an instance."""


class Image(msgspec.Struct, frozen=True):
    """What qemu needs to boot a machine, and the key for root's login."""

    kernel: Path
    initrd: Path
    disk: Path
    key: Path


class Images:
    """Makes images. `folder` keeps the systems for later runs; the disks are made anew in `scratch`, from this tree."""

    def __init__(self, folder: Path, scratch: Path, tell: Callable[[str], None], bare: Debian | None = None) -> None:
        self._bare = bare
        """Where the systems start from; without it, one is built."""
        self._folder = folder
        self._scratch = scratch
        self._tell = tell
        self._made: dict[Kind, Image] = {}
        self._today: Path | None = None

    def get(self, kind: Kind) -> Image:
        if kind not in self._made:
            self._made[kind] = self._make(kind)
        return self._made[kind]

    def _make(self, kind: Kind) -> Image:
        server = self._server()
        system = server if kind is Kind.BARE else self._fresh(server)
        if kind in (Kind.INSTALLED, Kind.RELEASED, Kind.DATABASE):
            system = self._kept("equipped", system, f"apt-get install -q -y {AGENTS} $(cat /root/depends)")
        if kind is Kind.DATABASE:
            system = self._kept("database", system, POSTGRESQL)
        self._tell(f"making the disk '{kind}'")
        disk = self._scratch / f"{kind}.disk"
        with _layer(system) as top:
            if kind is not Kind.BARE:
                top.give(self._package(), f"/root/{self._package().name}")
            if kind in (Kind.INSTALLED, Kind.DATABASE):
                top.run(f"apt-get install -q -y /root/{self._package().name}").ok()
            if kind is Kind.RELEASED:
                top.give(self._released(), RELEASED)
                top.run(f"apt-get install -q -y {RELEASED}").ok()
            if kind is not Kind.FRESH:
                top.run("apt-get clean; systemctl disable nginx || true").ok()
            _finish(top.folder)
            _run("mkfs.ext4", "-q", "-E", "lazy_itable_init=0", "-d", top.folder, disk, "4G")
        boot = server.folder / "boot"
        return Image(boot / "kernel", boot / "initrd", disk, server.folder / "root/.ssh/id_ed25519")

    def _server(self) -> Debian:
        script = f"""
            printf '#!/bin/sh\\nexit 101\\n' >/{POLICY} && chmod 755 /{POLICY}
            mkdir -p /etc/initramfs-tools/conf.d /root/.ssh && echo MODULES=list >/etc/initramfs-tools/conf.d/lab
            apt-get install -q -y {SERVER} && apt-get clean
            {LOGIN}"""
        server = self._kept("server", self._bare, script)
        if not (server.folder / "boot/initrd").exists():
            _unpack_boot(server)
        return server

    def _fresh(self, server: Debian) -> Debian:
        listed = _run("dpkg-deb", "--field", self._package(), "Depends").split(",")
        depends = " ".join(dict.fromkeys(each.split()[0] for each in listed))
        script = f"echo {depends} >/root/depends; apt-get install -q -y --download-only {AGENTS} {depends}"
        return self._kept("fresh", server, script)

    def _kept(self, name: str, base: Debian | None, script: str) -> Debian:
        """A system that a script has made of another one. It is made again if either of them changes."""
        mark = hashlib.sha256(f"{base and base.folder.name}{script}".encode()).hexdigest()[:8]
        folder, unfinished = self._folder / f"{name}-{mark}", self._folder / f"{name}-unfinished"
        if not folder.exists():
            self._tell(f"installing the system '{name}'; this takes a minute or two, and is kept in {self._folder}")
            for old in self._folder.glob(f"{name}-*"):
                shutil.rmtree(old)
            self._folder.mkdir(parents=True, exist_ok=True)
            if base is None:
                made = Debian(unfinished)
                made.build()
            else:
                made = base.copy(unfinished)
            made.run(script).ok()
            unfinished.rename(folder)
        return Debian(folder)

    def _package(self) -> Path:
        if self._today is None:
            self._tell("building the Debian package")
            self._today = _build(ROOT, self._scratch)
        return self._today

    def _released(self) -> Path:
        out = self._folder / LAST_RELEASE
        if not any(out.glob("*.deb")):
            self._tell(f"building the Debian package of {LAST_RELEASE[:8]}")
            with tempfile.TemporaryDirectory() as source:
                _run("git", "-C", ROOT, "archive", "-o", f"{source}/tree.tar", LAST_RELEASE)
                _run("tar", "-x", "-C", source, "-f", f"{source}/tree.tar")
                _build(Path(source), out)
        return next(out.glob("*.deb"))


def _build(source: Path, out: Path) -> Path:
    """The package of a source tree, built by that tree's own code."""
    return Path(_run(sys.executable, "-E", "-m", "hashell.packaging", "--out", out, folder=source).strip())


@contextmanager
def _layer(system: Debian) -> Iterator[Debian]:
    """The system, with changes that are forgotten afterwards."""
    with tempfile.TemporaryDirectory(dir=system.folder.parent) as place:
        upper, work, top = (Path(place, name) for name in ("upper", "work", "top"))
        for folder in (upper, work, top):
            folder.mkdir()
        options = f"lowerdir={system.folder},upperdir={upper},workdir={work}"
        _run("mount", "-t", "overlay", "-o", options, "overlay", top)
        try:
            yield Debian(top)
        finally:
            _run("umount", top)


def _finish(root: Path) -> None:
    """Take out what belongs to the machine on which the system was built, and put in the lab's files."""
    for name in (POLICY, "etc/hostname", "etc/pip.conf", "var/lib/dbus/machine-id", "root/depends"):
        (root / name).unlink(missing_ok=True)
    for name, text in FILES.items():
        (root / name).write_text(text)
    for name, folder in GUEST_FILES.items():
        shutil.copy(GUEST / name, root / folder)
    for unit in UNWANTED:
        (root / "etc/systemd/system" / unit).symlink_to("/dev/null")


def _unpack_boot(system: Debian) -> None:
    """Debian's kernel, unpacked because emulation needs long for that, and an initial RAM disk for it."""
    boot = system.folder / "boot"
    packed = max(boot.glob("vmlinuz-*"))
    data = packed.read_bytes()
    (boot / "kernel").write_bytes(lzma.LZMADecompressor().decompress(data[data.index(_XZ) :]))
    version = packed.name.removeprefix("vmlinuz-")
    needed = system.run(f"modprobe -S {version} --show-depends -a {MODULES}").ok().out.split()
    with tempfile.TemporaryDirectory() as place:
        for number, module in enumerate(dict.fromkeys(word for word in needed if word.endswith(".ko"))):
            shutil.copy(f"{system.folder}{module}", f"{place}/{number:02}.ko")
        shutil.copy(system.folder / "bin/busybox", place)
        shutil.copy(GUEST / "init", place)
        pack = 'mkdir dev new; find . | ./busybox cpio -o -H newc >"$0.new"; mv "$0.new" "$0"'
        _run("sh", "-ec", pack, boot / "initrd", folder=Path(place))


def _run(*words: str | Path, folder: Path | None = None) -> str:
    done = subprocess.run(list(map(str, words)), cwd=folder, capture_output=True, text=True, check=False)
    assert done.returncode == 0, f"{' '.join(map(str, words))}: exit {done.returncode}\n{done.stdout}{done.stderr}"
    return done.stdout
