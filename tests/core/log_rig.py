"""Logs written as in the figures of the Raft paper: one digit for each entry, which is the number of its epoch.

The entries before `]` are compacted, and those before `|` are acknowledged: `11]3|35`. Node a is the DC of even epochs,
node b of odd ones. The first entry creates the cluster. The others change nothing, unless they are given by serial.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from hashelld.core.log import Log
from hashelld.model.ids import NO_VERSION, Epoch, Version
from hashelld.wire.log import Barrier, Change, ElectorateChange, Founding
from tests.core.node_rig import A, B, NodeRig, chain, founding, voters


Changes = Mapping[int, Change]


def epoch(number: int) -> Epoch:
    return Epoch(number, B if number % 2 else A)


def version(text: str) -> Version:
    """The version of a log's last entry."""
    digits = _digits(text)
    return Version(epoch(digits[-1]), len(digits)) if digits else NO_VERSION


def reform(names: str, *, is_forced: bool = False, **modes: Any) -> ElectorateChange:
    return ElectorateChange(voters(names, **modes), "a test", is_forced=is_forced)


def founded_by(names: str, **modes: Any) -> Founding:
    return founding(voters(names, **modes))


def crowded() -> Founding:
    """The creation of a cluster with so many objects that a node takes only four entries at once."""
    small = founded_by("abc")
    return Founding(small.cluster, small.electorate, founding(voters(f"n{number}" for number in range(2_500))).cib)


def log_of(text: str, changes: Changes | None = None) -> Log:
    given = {1: founded_by("abc"), **(changes or {})}
    steps: list[Change | Epoch] = []
    for serial, number in enumerate(_digits(text), 1):
        steps += [epoch(number), given.get(serial, Barrier())]
    entries, compacted = chain(*steps), len(text.rpartition("]")[0])
    return Log(Log(None, entries[:compacted], None).tail, entries[compacted:], version(text.rpartition("|")[0]))


def outline(log: Log) -> tuple[int, list[Version], Version]:
    """What the digits say of a log, for comparing."""
    return log.base_serial, [entry.version for entry in log.entries], log.acknowledged


class LogRig(NodeRig):
    """Node a with such a log on its disk. Its file names the nodes a to e; `stored` has fields of `Stored`."""

    def __init__(
        self,
        text: str,
        changes: Changes | None = None,
        *,
        heard: str = "bcde",
        settings: dict[str, Any] | None = None,
        **stored: Any,
    ) -> None:
        self.changes = changes
        log = log_of(text, changes)
        usual = {"checkpoint": log.base, "entries": tuple(log.entries), "acknowledged": log.acknowledged}
        stored = {**usual, "promised": log.version.epoch.number, **stored}
        super().__init__("abcde", is_empty=True, heard=heard, settings=settings, stored=stored)


def _digits(text: str) -> list[int]:
    return [int(char) for char in text if char.isdigit()]
