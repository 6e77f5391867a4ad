"""What processes use: processor time and memory, counted in the same way for every kind of cluster."""

from __future__ import annotations

import os
import time
from collections.abc import Iterable, Mapping
from contextlib import suppress
from pathlib import Path

import msgspec

from tests.labs.waiting import let_pass


TICKS_PER_SECOND = os.sysconf("SC_CLK_TCK")
_SCHEDULER_CLOCK = 2
"""With the pid's complement in the higher bits, this is the clock that `clock_getcpuclockid` returns."""


class Usage(msgspec.Struct, frozen=True):
    """What the daemons of one node use."""

    own_percent: float
    """Of one core, in the processes that were there all the time."""
    with_agents_percent: float
    """The same, with the programs that these have started and waited for."""
    rss_mib: float
    pss_mib: float


def usage_over(span_s: float, daemons: Mapping[str, Iterable[int]]) -> list[Usage]:
    """Watch the daemons of each node, and the helpers that they keep running."""
    families = [{pid for daemon in pids for pid in family_of(daemon)} for pids in daemons.values()]
    before, began = [_spent(family) for family in families], time.monotonic()
    let_pass(span_s)
    after, percent = [_spent(family) for family in families], 100 / (time.monotonic() - began)
    found = []
    for first, last in zip(before, after, strict=True):
        own, agents = (sum(last[pid][part] - first[pid][part] for pid in first.keys() & last) for part in (0, 1))
        rss, pss = (sum(memory_mib(pid, kind) for pid in first.keys() & last) for kind in ("Rss", "Pss"))
        found.append(Usage(own * percent, (own + agents) * percent, rss, pss))
    return found


def family_of(pid: int) -> list[int]:
    """A process and all its descendants."""
    parents = {}
    for folder in Path("/proc").glob("[0-9]*"):
        with suppress(OSError):
            parents[int(folder.name)] = int(_stat(int(folder.name))[1])
    family = [pid]
    for member in family:
        family.extend(child for child, parent in parents.items() if parent == member)
    return family


def cpu_seconds(pid: int) -> float:
    """The processor time of all threads and reaped children. For threads it is exact to the nanosecond."""
    return _own_seconds(pid) + _children_seconds(pid)


def memory_mib(pid: int, kind: str) -> float:
    """`Rss`, or `Pss`, which divides shared pages among their users."""
    lines = Path(f"/proc/{pid}/smaps_rollup").read_text().splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith(f"{kind}:")) / 1024


def _spent(pids: Iterable[int]) -> dict[int, tuple[float, float]]:
    spent = {}
    for pid in pids:
        with suppress(OSError):  # It was an agent, and has ended.
            spent[pid] = (_own_seconds(pid), _children_seconds(pid))
    return spent


def _own_seconds(pid: int) -> float:
    return time.clock_gettime(~pid << 3 | _SCHEDULER_CLOCK)


def _children_seconds(pid: int) -> float:
    fields = _stat(pid)
    return (int(fields[13]) + int(fields[14])) / TICKS_PER_SECOND


def _stat(pid: int) -> list[str]:
    """The fields after the name."""
    return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
