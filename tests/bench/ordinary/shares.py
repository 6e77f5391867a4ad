"""Gives a host a small processor, memory or disk for a while, so that its peak of load leaves this machine alone."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Mapping
from contextlib import AbstractContextManager, ExitStack, contextmanager, suppress
from pathlib import Path

from tests.labs.hosts.server import Server
from tests.labs.hosts.systemd import remove_group
from tests.labs.waiting import wait_until


EMPTY_LIMIT_S = 60.0
REALTIME_US = 50_000
"""A group of version 1 admits no realtime process, such as Corosync, without a share for those."""
Settings = list[tuple[str, str]]
"""Files of a control group, and what is written to each."""


def small_processor(host: Server, percent: int) -> AbstractContextManager[None]:
    """All processes of the host share this much of one core."""
    quota_us = str(percent * 1000)
    first = [("cpu.cfs_quota_us", quota_us)]
    if Path("/sys/fs/cgroup/cpu/cpu.rt_runtime_us").exists():
        first.append(("cpu.rt_runtime_us", str(REALTIME_US)))
    return _limited(host, "cpu", first, [("cpu.max", quota_us)], [("cpu.max", "max")])


def small_memory(host: Server, free_mib: int) -> AbstractContextManager[None]:
    """The host has this much more than it uses now. Version 1 counts only what is taken from now on."""
    current = host.group() / "memory.current"
    limit = str((free_mib << 20) + (int(current.read_text()) if current.exists() else 0))
    return _limited(
        host, "memory", [("memory.limit_in_bytes", limit)], [("memory.max", limit)], [("memory.max", "max")]
    )


def slow_disks(host: Server, mib_per_s: Mapping[int, int]) -> AbstractContextManager[None]:
    """The host's writes to these devices wait in a queue."""
    rates = {f"{os.major(device)}:{os.minor(device)}": rate << 20 for device, rate in mib_per_s.items()}
    first = [("blkio.throttle.write_bps_device", f"{device} {rate}") for device, rate in rates.items()]
    second = [("io.max", f"{device} wbps={rate}") for device, rate in rates.items()]
    return _limited(host, "blkio", first, second, [("io.max", f"{device} wbps=max") for device in rates])


@contextmanager
def _limited(host: Server, controller: str, first: Settings, second: Settings, lifted: Settings) -> Iterator[None]:
    """With version 1 of control groups, the host moves to a new group below ours. With version 2, it has its own."""
    ours = re.search(rf"(?m)^\d+:(?:\w+,)*{controller}(?:,\w+)*:/(.*)", Path("/proc/self/cgroup").read_text())
    with ExitStack() as exits:
        if ours is None:
            _write(host.group(), second)
            exits.callback(lambda: host.pid and _write(host.group(), lifted))
        else:
            group = Path("/sys/fs/cgroup", controller, ours[1], host.group().name)
            group.mkdir()
            exits.callback(_dissolve, group)
            _write(group, first)
            for _ in range(2):  # The second round finds those that were forked during the first.
                _move([process.name for process in host.processes()], group)
        yield


def _write(group: Path, settings: Settings) -> None:
    for file, text in settings:
        (group / file).write_text(text)


def _move(pids: list[str], group: Path) -> None:
    for pid in pids:
        with suppress(ProcessLookupError):
            (group / "cgroup.procs").write_text(pid)


def _dissolve(group: Path) -> None:
    def is_empty() -> bool:
        pids = (group / "cgroup.procs").read_text().split()
        _move(pids, group.parent)
        return not pids

    wait_until(is_empty, EMPTY_LIMIT_S, f"{group} is empty")
    remove_group(group)
