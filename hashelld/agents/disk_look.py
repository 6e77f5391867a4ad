"""The program that looks for errors of the disks that a resource needs. It writes nothing.

It is a process, and no thread of the daemon. A thread that hangs on a mount could not be killed, and the agent
`Filesystem` kills whoever has a file open on its mount. It is text, and no file: an update of the package must not
change it under a running daemon.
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
_PROGRAM: Final = f"""# hashell: looks for errors of the disks that a resource needs
import errno, itertools, mmap, os, stat, sys

def paths():
    yield from (word for word in sys.argv[1:] if word.startswith("/"))
    if units := [word for word in sys.argv[1:] if not word.startswith("/")]:
        import shlex, subprocess
        show = ["timeout", "--foreground", "2", "systemctl", "show", "--value", "-p", "MainPID,RequiresMountsFor,Where"]
        for word in shlex.split(os.fsdecode(subprocess.run([*show, "--", *units], stdout=subprocess.PIPE).stdout)):
            if word not in ("/tmp", "/var/tmp"):  # PrivateTmp= adds these.
                yield f"/proc/{{word}}/cwd" if word.isdecimal() else word

# A file system does not know that its device is gone until it needs it, so this reads past the cache.
def read(path):
    try:
        with open(os.open(path, os.O_RDONLY | os.O_DIRECT | os.O_NONBLOCK), "rb", 0) as file:
            file.readinto(mmap.mmap(-1, mmap.PAGESIZE))
    except OSError as failure:
        if failure.errno in {sorted(ERRORS)}:
            raise

# After an error, only the file system turns read-only. An administrator also changes the mount.
def has_turned_read_only(device):
    with open("/proc/self/mountinfo", errors="replace") as file:
        mounts = [row for row in map(str.split, file) if row[2] == f"{{os.major(device)}}:{{os.minor(device)}}"]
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
    if has_turned_read_only(found.st_dev):
        raise OSError(errno.EROFS, os.strerror(errno.EROFS))

for path in paths():
    name = path
    try:
        name = os.readlink(path) if path.startswith("/proc/") and path.endswith("/cwd") else path
        look(path)
    except OSError as failure:
        if failure.errno in {sorted(ERRORS)}:
            os.write(1, os.fsencode(f"{{name}}: {{failure.strerror}}"))
            break
"""


def invocation(paths: Iterable[str], pid: int | None = None, units: Iterable[str] = ()) -> Invocation:
    """Look at absolute paths, at the working directory of a process, and at the directories of units.

    The output is the first path that has an error, with that error; it is empty if there is none.
    """
    words = (*([f"/proc/{pid}/cwd"] if pid else []), *paths, *units)
    return Invocation(argv=(sys.executable, "-I", "-S", "-c", _PROGRAM, *words), timeout_ms=_TIMEOUT_MS)
