"""The record of the release tier: a line of JSON for each file or story that has finished. The latest line counts."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Literal

import msgspec


class Entry(msgspec.Struct, frozen=True):
    name: str
    result: Literal["passed", "failed", "skipped"]
    """A file counts as skipped if any of its tests was."""
    commit: str
    reason: str = ""

    def __str__(self) -> str:
        return f"{self.result:7} {self.commit}  {self.name}" + (f": {self.reason}" if self.reason else "")


def read(path: Path) -> dict[str, Entry]:
    if not path.exists():
        return {}
    entries = {}
    for line in path.read_bytes().splitlines():
        with suppress(ValueError, msgspec.DecodeError):  # A line that was cut off counts as not run.
            entry = msgspec.json.decode(line, type=Entry)
            entries[entry.name] = entry
    return entries


def add(path: Path, entry: Entry) -> None:
    with path.open("ab") as file:
        file.write(b"\n" + msgspec.json.encode(entry))  # It never continues a line that was cut off.


def summary(names: Sequence[str], entries: Mapping[str, Entry]) -> Iterator[str]:
    """What remains, was skipped or failed, by name; and how much passed on each commit."""
    known = [entries[name] for name in names if name in entries]
    yield from (f"remains {name}" for name in names if name not in entries)
    yield from (str(entry) for result in ("skipped", "failed") for entry in known if entry.result == result)
    for commit, count in Counter(entry.commit for entry in known if entry.result == "passed").items():
        yield f"passed  {commit}  {count} of {len(names)}"
    counts = Counter(entry.result for entry in known)
    results = ", ".join(f"{counts[result]} {result}" for result in ("passed", "failed", "skipped"))
    yield f"Files and stories: {results}, {len(names) - len(known)} remaining"
