"""Finds the mount namespaces that have a file system, and unmounts it there.

A small program enters them. Only so can one see a namespace without a process, or what a chroot hides. It is no thread,
because the last unmount may hang on the device. It is text, and no file: an update must not change it under a daemon.
"""

from __future__ import annotations

import os
import sys
from contextlib import suppress
from pathlib import Path
from typing import Final, NamedTuple

from hashelld.config.reading import content_of
from hashelld.io.agents.journal import ProcessStat, open_files
from hashelld.io.agents.mounts.programs import output_within
from hashelld.io.agents.mounts.table import Row, own_rows, rows_in
from hashelld.model.ids import Millis


_ANSWER_MS: Final[Millis] = 5_000
"""The program needs some milliseconds, unless the machine or a disk is slow. It does not depend on timers."""
_PREFIX: Final = "mnt:["
_TITLE: Final = "# hashell: looks into mount namespaces, and unmounts a disk there"
_PROGRAM: Final = f"""{_TITLE}
import ctypes, os, sys

libc, proc = ctypes.CDLL(None, use_errno=True), os.open("/proc", os.O_PATH)
CLONE_NEWNS, MNT_DETACH, UMOUNT_NOFOLLOW = 0x20000, 2, 8
MOVE_MOUNT, FSOPEN, FSCONFIG, FSMOUNT = 429, 430, 431, 432
SET_STRING, CREATE, READ_ONLY, BY_HANDLES, BENEATH = 1, 6, 1, 0x44, 0x200
host = os.open("/proc/self/ns/mnt", os.O_RDONLY)

def checked(result):
    if result < 0:
        raise OSError(ctypes.get_errno(), "")
    return result

def enter(path):
    checked(libc.setns(host, CLONE_NEWNS))
    with open(path, "rb", 0) as namespace:
        checked(libc.setns(namespace.fileno(), CLONE_NEWNS))

def read(name):
    with open(os.open(name, os.O_RDONLY, dir_fd=proc), "rb") as file:
        return file.read()

# Since Linux 6.5. It shows when the disk goes, so there is no moment in which the bare directory can be written.
def put_cover_beneath(mount):
    cover = checked(libc.syscall(FSOPEN, b"tmpfs", 0))
    checked(libc.syscall(FSCONFIG, cover, SET_STRING, b"source", b"unmounted-by-hashell", 0))
    checked(libc.syscall(FSCONFIG, cover, CREATE, None, None, 0))
    cover = checked(libc.syscall(FSMOUNT, cover, 0, READ_ONLY))
    checked(libc.syscall(MOVE_MOUNT, cover, b"", mount, b"", BY_HANDLES | BENEATH))

if sys.argv[1] == "list":
    for path in sys.argv[2:]:
        try:
            enter(path)
            sys.stdout.buffer.write(read("self/mountinfo"))
        except OSError:
            pass
        sys.stdout.buffer.write(b"\\0")
else:
    how, path, number, directory = sys.argv[1:]
    enter(path)
    mount = os.open(directory, os.O_PATH | os.O_NOFOLLOW)
    if f"mnt_id:\\t{{number}}\\n".encode() not in read(f"self/fdinfo/{{mount}}"):
        sys.exit("another mount hides it")
    if how == "cover":
        put_cover_beneath(mount)
    checked(libc.umount2(os.fsencode(directory), MNT_DETACH | UMOUNT_NOFOLLOW))
"""


class Namespace(NamedTuple):
    """One mount namespace."""

    name: str
    """As `mnt:[4026531841]`."""
    path: str
    """A file through which it can be entered."""
    members: list[ProcessStat]
    is_host: bool
    """It is that of the daemon, or of init."""
    rows: list[Row]


def namespaces(living: list[ProcessStat]) -> list[Namespace]:
    """Those of these processes, and those that a mount or an open file keeps without any process."""
    members: dict[str, list[ProcessStat]] = {}
    paths = {row.root: row.directory for row in own_rows() if row.kind == "nsfs" and row.root.startswith(_PREFIX)}
    for one in living:
        paths |= {name: link for link, name in open_files(one.pid).items() if name.startswith(_PREFIX)}
    for one in reversed(living):
        if (name := _name_of(one.pid)) and not _is_own_program(one):
            members.setdefault(name, []).insert(0, one)
            paths[name] = f"/proc/{one.pid}/ns/mnt"
    hosts = {_name_of(os.getpid()), _name_of(1)}
    tables = (_run("list", *paths.values()) or b"").split(b"\0")
    return [
        Namespace(name, path, members.get(name, []), name in hosts, rows_in(table))
        for (name, path), table in zip(paths.items(), tables, strict=False)
    ]


def unmount(namespace: Namespace, row: Row) -> bool:
    """Detach a mount. Returns whether that has worked.

    Outside the host's namespace, processes that live on find an empty, read-only directory in its place. They do not
    know of the cluster, and would otherwise write to the node's own disk without noticing.
    """
    needs_cover = bool(namespace.members) and not namespace.is_host
    if needs_cover and any(one.id == row.parent and one.is_shared for one in namespace.rows):
        return False  # The cover could appear in the host's namespace, too.
    return _run("cover" if needs_cover else "bare", namespace.path, str(row.id), row.directory) is not None


def _name_of(pid: int) -> str:
    with suppress(OSError):
        return str(Path(f"/proc/{pid}/ns/mnt").readlink())
    return ""


def _is_own_program(process: ProcessStat) -> bool:
    """The proof of another disk may be looking into a namespace."""
    with suppress(OSError):
        return process.parent == os.getpid() and _TITLE.encode() in content_of(f"/proc/{process.pid}/cmdline")
    return False


def _run(*words: str) -> bytes | None:
    return output_within(_ANSWER_MS, sys.executable, "-I", "-S", "-c", _PROGRAM, *words)
