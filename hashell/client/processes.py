"""Processes of this machine, for crash tests: find those of a resource, and kill one without hitting another."""

from __future__ import annotations

import errno
import os
import signal
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Final

import msgspec

from hashell.client.demo_folder import MARK
from hashelld.config.marks import mark_of, read_mark, state_of
from hashelld.config.reading import text_in
from hashelld.model.ids import ResourceId, without_number


PROC: Final = Path("/proc")
ENVIRONMENT_BUFFER_BYTES: Final = 1 << 20
_INSTANCE: Final = b"OCF_RESOURCE_INSTANCE"
_NODE: Final = b"OCF_RESKEY_CRM_meta_on_node"


class Found(msgspec.Struct, frozen=True):
    """A process, its parent and its group."""

    pid: int
    parent: int
    group: int


def kill(pid: int, is_meant: Callable[[], bool]) -> str:
    """Kill a process (SIGKILL) if `is_meant` confirms it; else returns why not.

    A pidfd keeps the signal from a new process with the same id. Where Python or the kernel has none, the signal
    follows the confirmation at once: the kernel would have to hand out all other ids in between.
    """
    handle = None
    try:
        handle = _pidfd(pid)
        if not is_meant():
            return f"process {pid} has ended, and its id belongs to another process"
        if handle is None:
            os.kill(pid, signal.SIGKILL)
        else:
            signal.pidfd_send_signal(handle, signal.SIGKILL)
    except OSError as error:
        return f"process {pid}: {os.strerror(error.errno or errno.EPERM)}"
    finally:
        if handle is not None:
            os.close(handle)
    return ""


def _pidfd(pid: int) -> int | None:
    """`OSError` if the process does not exist."""
    if hasattr(os, "pidfd_open") and hasattr(signal, "pidfd_send_signal"):
        with suppress(OSError):
            return os.pidfd_open(pid)
    if pid <= 0:  # These numbers stand for groups of processes.
        raise OSError(errno.EINVAL, os.strerror(errno.EINVAL))
    os.kill(pid, 0)
    return None


def processes_of(
    resource: str, node: str, daemon: int | None, marks: Mapping[str, str] | None = None
) -> tuple[int, ...]:
    """The processes that agents of a resource started on a node and left running, found by environment or mark.

    An agent that is still at work is a child of the daemon; its whole process group is left out. `marks` are further
    variables that they must have. Without any, the processes of demos are left out.
    """
    wanted = {os.fsencode(name): os.fsencode(value) for name, value in (marks or {MARK: ""}).items()}
    processes = list(_processes())
    marked = _marked(processes, resource, daemon)
    found = [one for one in processes if one.pid in marked or _belongs(_environment(one.pid), resource, node, wanted)]
    at_work = {one.group for one in found if one.parent == daemon}
    return tuple(sorted(one.pid for one in found if one.group not in at_work))


def _marked(processes: list[Found], resource: str, daemon: int | None) -> set[int]:
    """The processes with the daemon's mark for the resource. Redis, nginx and MariaDB have lost their environment."""
    state = None if daemon is None else state_of(daemon)
    if state is None:
        return set()
    mark = mark_of(state, ResourceId(resource))
    return {one.pid for one in processes if read_mark(one.pid) == mark}


def _belongs(environment: dict[bytes, bytes], resource: str, node: str, marks: dict[bytes, bytes]) -> bool:
    if any(environment.get(name, b"") != value for name, value in marks.items()):
        return False
    instance = environment.get(_INSTANCE, b"").decode(errors="replace")
    is_instance = without_number(instance) == resource
    return is_instance and environment.get(_NODE, b"").decode(errors="replace") == node


def _processes() -> Iterator[Found]:
    for entry in PROC.iterdir():
        if not entry.name.isdigit():
            continue
        try:
            text = text_in(entry / "stat")
        except OSError:
            continue  # The process has ended.
        # The name is in parentheses and may contain any character.
        words = text.rpartition(")")[2].split()
        if len(words) > 2:
            yield Found(int(entry.name), int(words[1]), int(words[2]))


def _environment(pid: int) -> dict[bytes, bytes]:
    """The environment of a process; empty if it has ended, or belongs to another user."""
    try:
        with (PROC / str(pid) / "environ").open("rb") as file:
            data = file.read(ENVIRONMENT_BUFFER_BYTES)
    except OSError:
        return {}
    return dict(part.partition(b"=")[::2] for part in data.split(b"\0") if b"=" in part)
