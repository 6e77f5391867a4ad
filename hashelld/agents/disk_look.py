"""The program that looks for errors of the disks that a resource needs. It writes nothing.

It is a process, and no thread of the daemon. A thread that hangs on a mount could not be killed, and the agent
`Filesystem` kills whoever has a file open on its mount. It is text, and no file: an update of the package must not
change it under a running daemon.

It answers one of two questions. During a hold: has the file system of any path failed? The service then serves nobody.
During a stop: can the unit save nowhere? That takes more, because a wrong yes costs data and a fencing. The device
under the file system has to fail too, and no other disk with data of the unit may work.
"""

from __future__ import annotations

import sys
from collections.abc import Iterable
from typing import Final

from hashelld.agents.kinds import Invocation
from hashelld.model.dead_disks import ERRORS
from hashelld.model.ids import Millis


_TIMEOUT_MS: Final[Millis] = 10_000
"""A disk that hangs gives no evidence, so this only ends the process."""
_TURN_READ_ONLY: Final = ("btrfs", "exfat", "ext2", "ext3", "ext4", "f2fs", "gfs2", "jfs", "ocfs2", "vfat")
"""The file systems that do so after an error. A healthy squashfs looks the same, because it is never writable."""
_WITHOUT_DATA: Final = ("/var/cache/", "/var/log/")
"""A service can work and save without these. LogsDirectory= and CacheDirectory= are there."""
_OF_THE_SYSTEM: Final = ("/etc/", "/opt/", "/run/", "/usr/")
"""A unit may have its working directory there, but it saves there only if a disk is mounted further down."""
_FOR_STOP: Final = "--for-stop"
_PROGRAM: Final = f"""# hashell: looks for errors of the disks that a resource needs
import contextlib, errno, itertools, mmap, os, stat, sys

words = [word for word in sys.argv[1:] if word != "{_FOR_STOP}"]

def paths_of(units):
    import shlex, subprocess
    show = ["timeout", "--foreground", "2", "systemctl", "show", "-p", "MainPID,RequiresMountsFor,Where", "--"]
    for text in os.fsdecode(subprocess.run([*show, *units], stdout=subprocess.PIPE).stdout).split("\\n\\n"):
        unit = dict(line.split("=", 1) for line in text.splitlines())
        if "Where" in unit:  # What a mount requires is the disk above it.
            yield unit["Where"]
            continue
        yield f"/proc/{{unit.get('MainPID', 0)}}/cwd"
        required = shlex.split(unit.get("RequiresMountsFor", ""))
        yield from (path for path in required if path not in ("/tmp", "/var/tmp"))  # PrivateTmp= adds these.

def is_cwd(path):
    return path.startswith("/proc/") and path.endswith("/cwd")

def named_paths():
    paths = [word for word in words if word.startswith("/")]
    units = [word for word in words if not word.startswith("/")]
    for path in itertools.chain(paths, paths_of(units) if units else ()):
        try:
            name = os.readlink(path) if is_cwd(path) else path
        except OSError:
            continue
        if not f"{{name}}/".startswith({_WITHOUT_DATA}):
            yield name, path

def mounts_in(process):
    try:
        with open(f"{{process}}/mountinfo", errors="replace") as file:
            return [line.split() for line in file]
    except OSError:  # It has ended.
        return []

# The row of mountinfo for a path. stat fails on an XFS that has shut down, and has another number for a btrfs.
def mount_of(path):
    try:
        handle = os.open(path, os.O_PATH)
    except OSError as failure:
        if failure.errno in (errno.ENOENT, errno.ENOTDIR) or is_cwd(path) or path == "/":
            return None
        return mount_of(os.path.dirname(os.path.realpath(path)))
    with open(f"/proc/self/fdinfo/{{handle}}") as file:
        number = next(line.split()[1] for line in file if line.startswith("mnt_id:"))
    os.close(handle)
    mounts = mounts_in(os.path.dirname(path) if is_cwd(path) else "/proc/self")
    return next((row for row in mounts if row[0] == number), None)

# A file system does not know that its device is gone until it needs it, so this reads past the cache.
def read(path):
    try:
        with open(os.open(path, os.O_RDONLY | os.O_DIRECT | os.O_NONBLOCK), "rb", 0) as file:
            return file.readinto(mmap.mmap(-1, mmap.PAGESIZE))
    except OSError as failure:
        if failure.errno in {sorted(ERRORS)}:
            raise

# After an error, only the file system turns read-only. An administrator also changes the mount.
def has_turned_read_only(mount):
    mounts = [row for row in mounts_in("/proc/self") if mount and row[2] == mount[2]]
    options = set(mounts[0][-1].split(",")) if mounts and mounts[0][-3] in {_TURN_READ_ONLY} else set()
    return "emergency_ro" in options or ("ro" in options and all(row[5].startswith("rw") for row in mounts))

# It opens no device, which could have an effect, and enters no directory, which could be another mount.
def look(path):
    found = os.stat(path)
    if stat.S_ISREG(found.st_mode):
        read(path)
    elif stat.S_ISDIR(found.st_mode):
        with os.scandir(path) as entries:
            files = [one.path for one in itertools.islice(entries, 64) if one.is_file(follow_symlinks=False)]
        for file in files[:4]:
            read(file)
        try:
            os.getxattr(path, "user.hashell")  # An ext4 that has shut down still lists files, but refuses this.
        except OSError as failure:
            if failure.errno == errno.EIO:
                raise
    if has_turned_read_only(mount_of(path)):
        raise OSError(errno.EROFS, os.strerror(errno.EROFS))

def error_of(name, path):
    try:
        look(path)
    except OSError as failure:
        if failure.errno in {sorted(ERRORS)}:
            return f"{{name}}: {{failure.strerror}}"
    return ""

# The name under which it was mounted may be gone, as after lvrename, or may mean another device by now.
def node_of(mount):
    major, minor = map(int, mount[2].split(":"))
    kernel_name = os.path.basename(os.path.realpath(f"/sys/dev/block/{{mount[2]}}")).replace("!", "/")
    for node in (mount[-2], f"/dev/{{kernel_name}}"):
        try:
            found = os.stat(node)
        except FileNotFoundError:
            continue
        if stat.S_ISBLK(found.st_mode) and (major == 0 or found.st_rdev == os.makedev(major, minor)):
            return node
    return None

# A share has no device to ask. A device that may not be opened is no evidence either.
def device_error(mount):
    if mount[2].startswith("0:") and not mount[-2].startswith("/dev/"):
        return ""
    try:
        node = node_of(mount)
        if node is None:
            return f"{{mount[-2]}} is gone"
        with contextlib.suppress(OSError):
            read(node)  # The first read may only report that an earlier write has failed.
        return f"{{node}} has no blocks" if read(node) == 0 else ""
    except OSError as failure:
        return f"{{mount[-2]}} cannot be read" if failure.errno in {sorted(ERRORS)} else ""

def may_hold_data(name, mount):
    is_of_system = name == "/" or (f"{{name}}/".startswith({_OF_THE_SYSTEM}) and mount[4].count("/") == 1)
    return name in words or not is_of_system

def why_nothing_can_be_saved():
    dead, with_data = {{}}, set()
    for name, path in named_paths():
        error, mount = error_of(name, path), mount_of(path)
        if mount is None:
            continue
        if may_hold_data(name, mount):
            with_data.add(mount[2])
        if error and (cause := device_error(mount)):
            dead.setdefault(mount[2], f"{{error}}, and {{cause}}")
    return next(iter(dead.values()), "") if with_data <= dead.keys() else ""

def first_error():
    return next(filter(None, itertools.starmap(error_of, named_paths())), "")

os.write(1, os.fsencode(why_nothing_can_be_saved() if "{_FOR_STOP}" in sys.argv else first_error()))
"""


def invocation(
    paths: Iterable[str], pid: int | None = None, units: Iterable[str] = (), *, is_for_stop: bool = False
) -> Invocation:
    """Look at absolute paths, at the working directory of a process, and at the directories of units.

    The output is the first path that has an error, with that error; it is empty if there is none. For a stop, it is
    also empty unless the devices of all disks with data fail now.
    """
    words = [*([f"/proc/{pid}/cwd"] if pid else []), *paths, *units]
    if is_for_stop:
        words.append(_FOR_STOP)
    return Invocation(argv=(sys.executable, "-I", "-S", "-c", _PROGRAM, *words), timeout_ms=_TIMEOUT_MS)
