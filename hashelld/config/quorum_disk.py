"""The table [quorum.disk] of hashelld.toml: where the quorum disk is, and how often it is written."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterable, Sequence
from pathlib import Path
from typing import Final

import msgspec

from hashelld.config.limits import duration_problem
from hashelld.core.settings import DiskSettings
from hashelld.model.duration import format_duration, parse_duration
from hashelld.model.ids import Millis, NodeId
from hashelld.wire.log import Electorate
from hashelld.wire.sector import INTERVAL_MS, PLACES_MAX, TKO


INTERVAL_MS_MIN: Final[Millis] = 100
"""The least that the file may ask for: a shared disk needs time for a write and a read."""
TKO_MIN, TKO_HIGHEST = 4, 100
KEYS: Final = ("path", "interval", "tko")
TABLE: Final = "quorum.disk"
Report = Callable[[str, int, str, str], None]
"""Reports a problem: the table, its index if there are several of that name, the key, the text."""
CheckKeys = Callable[[str, int, Iterable[str], tuple[str, ...]], None]
"""Reports unknown keys: the table, its index if there are several of that name, its keys, the known keys."""


def take_disk(
    quorum: object, directory: Path, report: Report, check_keys: CheckKeys
) -> tuple[DiskSettings | None, object]:
    """Split [quorum] into the disk's settings, still without this node's place, and the other keys."""
    if not isinstance(quorum, dict) or "disk" not in quorum:
        return None, quorum
    found, rest = quorum["disk"], {key: value for key, value in quorum.items() if key != "disk"}
    if not isinstance(found, dict):
        report("quorum", 0, "disk", "[quorum.disk] must be a table")
        return None, rest
    check_keys(TABLE, 0, found, KEYS)
    return _read(found, directory, lambda key, text: report(TABLE, 0, key, text)), rest


def placed(disk: DiskSettings | None, names: Sequence[NodeId], own: NodeId) -> DiskSettings | None:
    """The settings with this node's place on the disk: its position among `names`. A remote node has none."""
    return msgspec.structs.replace(disk, place=names.index(own)) if disk is not None and own in names else disk


def marks(disk: DiskSettings | None, names: Sequence[NodeId]) -> tuple[object, ...]:
    """The settings that must be equal on all nodes. The disk's path may differ."""
    return () if disk is None else (disk.interval_ms, disk.tko, tuple(names))


def _read(table: dict[str, object], directory: Path, report: Callable[[str, str], None]) -> DiskSettings | None:
    """Read the table. Reports its problems and returns None if it has any."""
    path, interval, tko = table.get("path"), table.get("interval", format_duration(INTERVAL_MS)), table.get("tko", TKO)
    if not isinstance(path, str) or not path:
        report("path", "[quorum.disk] needs 'path': a block device or file that all nodes share")
    interval_ms = parse_duration(interval) if isinstance(interval, str) else None
    if interval_ms is None:
        report("interval", f"'interval': {interval!r} is not a duration (write 500ms, 1s)")
    elif interval_ms < INTERVAL_MS_MIN:
        report("interval", f"interval ({interval}) must be at least {INTERVAL_MS_MIN}ms")
    elif problem := duration_problem("interval", interval_ms):
        report("interval", problem)
    if not isinstance(tko, int) or isinstance(tko, bool) or not TKO_MIN <= tko <= TKO_HIGHEST:
        why = "the disk's vote expires after tko - 2 intervals without a successful round"
        report("tko", f"'tko': {tko!r} is not a whole number from {TKO_MIN} to {TKO_HIGHEST}; {why}")
        return None
    if not isinstance(path, str) or not path or interval_ms is None:
        return None
    return DiskSettings(path=os.path.normpath(directory / path), interval_ms=interval_ms, tko=tko)


def objections(disk: DiskSettings | None, founding: Electorate, takeover_ms: Millis | None) -> list[str]:
    """Settings that conflict with a quorum disk. `takeover_ms` is None if the daemon computes it."""
    if disk is None:
        return []
    deciding = {
        "two_node": founding.two_node,
        "auto_tie_breaker": bool(founding.tie_order),
        "an arbiter among [[nodes]]": founding.network_arbiter is not None,
    }
    why = "only one of them can break a tie"
    found = [f"{mode} and [quorum.disk] exclude each other: {why}" for mode, is_on in deciding.items() if is_on]
    if len(founding.votes) > PLACES_MAX:
        found.append(f"a quorum disk has room for {PLACES_MAX} nodes, but there are {len(founding.votes)}")
    if takeover_ms is not None and takeover_ms < disk.lapse_ms:
        found.append(
            f"takeover_delay ({format_duration(takeover_ms)}) must be at least (tko - 2) * interval of [quorum.disk]"
            f" ({format_duration(disk.lapse_ms)}): the other side may keep the disk's vote that long"
        )
    return found
