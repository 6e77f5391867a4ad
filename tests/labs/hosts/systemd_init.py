"""The first process of a host that runs systemd: builds its file system, then becomes systemd.

Run as `unshare --mount --uts --ipc --net --cgroup --pid --fork python systemd_init.py NAME FOLDER [SHARED…]`. The host
sees this machine's files; what it writes stays in FOLDER/disk, except for the SHARED folders, and for /run, /tmp and
/dev, which are empty at every boot. FOLDER/booted gets the real pid of this process.
"""

from __future__ import annotations

import ctypes
import os
import subprocess
import sys
import uuid
from pathlib import Path


SYSTEMD = "/lib/systemd/systemd"
DEVICES = ("null", "zero", "full", "random", "urandom", "tty")
UNITS = Path("lib/systemd/system")
KEPT = ("dbus.service", "dbus.socket", "systemd-journal-flush.service", "systemd-journald-dev-log.socket",
        "systemd-journald.service", "systemd-journald.socket", "systemd-tmpfiles-setup.service")  # fmt: skip
"""What systemd starts early and this host needs. All else belongs to hardware or to the machine around it."""
KEPT_GENERATORS = ("booth-generator", "systemd-fstab-generator", "systemd-sysv-generator")
"""The others look for hardware, NFS, databases and the kernel's command line, at each boot and each reload."""

CHECKOUT = Path(__file__).resolve().parents[3]
MS_RDONLY, MS_BIND = 1, 4096
LIBC = ctypes.CDLL(None, use_errno=True)


def main(name: str, folder: Path, shared: list[Path]) -> None:
    pid = str(Path("/proc/self").readlink())  # This is still the old /proc, so it has the real pid, not 1.
    run("mount", "--make-rprivate", "/")
    run("ip", "link", "set", "lo", "up")
    root, disk = folder / "root", folder / "disk"
    for path in (root, disk / "upper", disk / "work"):
        path.mkdir(parents=True, exist_ok=True)
    layers = f"lowerdir=/,upperdir={disk}/upper,workdir={disk}/work"
    mount("overlay", str(root), "overlay", layers)
    mount_kernel(folder, root)
    if CHECKOUT.is_relative_to("/tmp"):  # The host has an empty /tmp of its own.
        share(CHECKOUT, root)
    for path in shared:
        share(path, root)
    compiled = os.environ.get("PYTHONPYCACHEPREFIX")
    if compiled:  # All hosts and boots share the compiled modules.
        Path(compiled).mkdir(parents=True, exist_ok=True)
        bind(compiled, f"{root}{compiled}")
        settings = root / "etc/systemd/system.conf.d/test.conf"
        settings.parent.mkdir(parents=True, exist_ok=True)
        settings.write_text(f"[Manager]\nDefaultEnvironment=PYTHONPYCACHEPREFIX={compiled}\n")
    (root / "var/log/journal").mkdir(parents=True, exist_ok=True)  # So that journald keeps it over a reboot.
    name_host(name, root)
    if not (disk / "upper/etc/hosts").exists():
        (root / "etc/hosts").write_text(f"127.0.0.1 localhost {name}\n")
    leave_out_hardware(root)
    (folder / "booted.new").write_text(pid)
    outside = os.open(folder, os.O_RDONLY)
    os.chdir(root)
    Path("mnt").mkdir(exist_ok=True)
    run("pivot_root", ".", "mnt")
    os.chroot(".")
    run("umount", "-l", "/mnt")
    # Not earlier: a command that entered the host would find the files of the real machine, and its systemd.
    os.rename("booted.new", "booted", src_dir_fd=outside, dst_dir_fd=outside)
    environment = {"container": "test", "PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "LANG": "C"}
    os.execve(SYSTEMD, [SYSTEMD, "--system", "--unit=multi-user.target", "--show-status=no"], environment)


def run(*arguments: str) -> None:
    subprocess.run(arguments, check=True)


def mount(source: str, target: str, kind: str, options: str = "", flags: int = 0) -> None:
    if LIBC.mount(*map(os.fsencode, (source, target, kind)), ctypes.c_ulong(flags), os.fsencode(options)):
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()), target)


def bind(source: str, target: str) -> None:
    mount(source, target, "none", flags=MS_BIND)


def share(path: Path, root: Path) -> None:
    Path(f"{root}{path}").mkdir(parents=True, exist_ok=True)
    bind(str(path), f"{root}{path}")


def mount_kernel(folder: Path, root: Path) -> None:
    """/proc, /sys, the host's own control group, and empty /run, /tmp and /dev."""
    mount("proc", f"{root}/proc", "proc")
    boot = folder / "boot_id"
    boot.write_text(f"{uuid.uuid4()}\n")  # Otherwise every boot would have the machine's id.
    bind(str(boot), f"{root}/proc/sys/kernel/random/boot_id")
    if Path("/proc/sysrq-trigger").exists():  # It would reset the real machine.
        bind("/dev/null", f"{root}/proc/sysrq-trigger")
    if Path("/proc/sys/kernel/sysrq").exists():  # sbd would change the setting of the real machine.
        (folder / "sysrq").write_text("1\n")
        bind(str(folder / "sysrq"), f"{root}/proc/sys/kernel/sysrq")
    mount("sysfs", f"{root}/sys", "sysfs", flags=MS_RDONLY)
    mount("cgroup2", f"{root}/sys/fs/cgroup", "cgroup2")
    for path, mode in (("run", "755"), ("tmp", "1777"), ("dev", "755")):
        mount(path, f"{root}/{path}", "tmpfs", f"mode={mode}")
    for device in DEVICES:
        (root / "dev" / device).touch()
        bind(f"/dev/{device}", f"{root}/dev/{device}")
    for at, stream in enumerate(("stdin", "stdout", "stderr")):
        (root / "dev" / stream).symlink_to(f"/proc/self/fd/{at}")
    (root / "dev" / "fd").symlink_to("/proc/self/fd")
    (root / "dev" / "shm").mkdir(mode=0o1777)
    (root / "dev" / "pts").mkdir()
    mount("devpts", f"{root}/dev/pts", "devpts", "newinstance,ptmxmode=666,mode=620,gid=5")
    (root / "dev" / "ptmx").symlink_to("pts/ptmx")


def name_host(name: str, root: Path) -> None:
    run("hostname", name)
    (root / "etc/hostname").write_text(f"{name}\n")
    machine = root / "etc/machine-id"
    mark = root / "etc/hashell-test-host"
    if not mark.exists():  # This is its first boot.
        mark.touch()
        machine.write_text(f"{uuid.uuid4().hex}\n")
        # None of the services that this machine has enabled.
        units = root / "etc/systemd/system"
        for wants in (*units.glob("*.wants"), *units.glob("*.requires")):
            for unit in wants.iterdir():
                unit.unlink()
        for script in (root / "etc").glob("rc?.d/S*"):
            script.unlink()


def leave_out_hardware(root: Path) -> None:
    masks = root / "etc/systemd/system"
    early = [*root.joinpath(UNITS).glob("sysinit.target.wants/*"), *root.joinpath(UNITS).glob("sockets.target.wants/*")]
    others = [
        *root.joinpath(UNITS).glob("multi-user.target.wants/*"),
        *root.joinpath(UNITS).glob("timers.target.wants/*"),
    ]
    names = {unit.name for unit in (*early, *others)} - set(KEPT)
    for name in (*names, "systemd-remount-fs.service", "systemd-logind.service"):
        mask(masks / name)
    for generator in root.glob("lib/systemd/system-generators/*"):
        if generator.name not in KEPT_GENERATORS:
            mask(root / "etc/systemd/system-generators" / generator.name)


def mask(path: Path) -> None:
    if not path.is_symlink():
        path.parent.mkdir(parents=True, exist_ok=True)
        path.symlink_to("/dev/null")


if __name__ == "__main__":
    main(sys.argv[1], Path(sys.argv[2]), [Path(word) for word in sys.argv[3:]])
