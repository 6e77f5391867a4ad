"""Runs a set-up on both sides, and says where they differ."""

from __future__ import annotations

import re
import subprocess
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import msgspec

from tests.vrrp.day import SECOND_LOSS, Seen, live
from tests.vrrp.habit import Habit
from tests.vrrp.imported import Imported
from tests.vrrp.original import Original
from tests.vrrp.side import Side


class Difference(msgspec.Struct, frozen=True):
    """A difference that has to stay."""

    manual: str
    """The words with which hashell-migration(7) tells it."""
    applies: Callable[[str, Seen, Seen], bool]
    """Is this what differs after an event, between keepalived and the imported cluster?"""


def _without_passing_priorities(seen: Seen) -> Seen:
    notifies = {
        name: [re.sub(r"(?<=\[BACKUP\]) \[\d+\]$|(?<=\[STOP\]) \[\d+\]$", "", call) for call in calls]
        for name, calls in seen.notifies.items()
    }
    return msgspec.structs.replace(seen, notifies=notifies)


DIFFERENCES = {
    "priority": Difference(
        "may receive a different priority",
        lambda _, old, new: old != new and _without_passing_priorities(old) == _without_passing_priorities(new),
    ),
    "quorum": Difference(
        "VRRP has no quorum", lambda event, old, new: event == SECOND_LOSS and bool(old.holders) and not new.holders
    ),
}


class Day(msgspec.Struct, frozen=True):
    """What one side showed after each event, and why it did not get further."""

    seen: dict[str, Seen]
    failure: str = ""


class Verdict(msgspec.Struct, frozen=True):
    """The days of both sides."""

    habit: Habit
    original: Day
    imported: Day

    def faults(self) -> Iterator[str]:
        """Each difference that is not expected, and each expected one that is missing."""
        days = {Original.name: self.original, Imported.name: self.imported}
        yield from (f"{name} did not get further: {day.failure}" for name, day in days.items() if day.failure)
        missing = set(self.habit.differs)
        for event, old in self.original.seen.items():
            new = self.imported.seen.get(event, old)
            expected = {name for name in self.habit.differs if DIFFERENCES[name].applies(event, old, new)}
            missing -= expected
            if expected:
                continue
            for part in Seen.__struct_fields__:
                if getattr(old, part) != getattr(new, part):
                    yield f"{event}: {part}\n    keepalived: {getattr(old, part)}\n    imported:   {getattr(new, part)}"
        yield from (f"the expected difference '{name}' did not show" for name in sorted(missing))


def judge(habit: Habit, folder: Path) -> Verdict:
    """Both sides at the same time, each on hosts of its own.

    keepalived can pass through FAULT once more when a hanging check recovers, so it gets three tries, and hashelld
    one.
    """
    with ThreadPoolExecutor() as pool:
        days = [pool.submit(_day, kind(folder / kind.name, habit)) for kind in (Original, Imported)]
    verdict = Verdict(habit, days[0].result(), days[1].result())
    for attempt in (2, 3):
        if any(verdict.faults()):
            verdict = Verdict(habit, _day(Original(folder / f"{Original.name}{attempt}", habit)), days[1].result())
    return verdict


def table(verdicts: Sequence[Verdict]) -> str:
    """The number of the node that has each address after each event."""
    events = list(dict.fromkeys(event for verdict in verdicts for event in verdict.original.seen))
    rows = [["", *events, ""]]
    for one in verdicts:
        ending = "DIFFERS" if any(one.faults()) else "agrees"
        rows.append([one.habit.name, *(_cell(one, event) for event in events), ending])
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    legend = "-: nobody. (N): no address, but node N called a script last. A≠B: A with keepalived, B after the import."
    return "\n".join([*("  ".join(map(str.ljust, row, widths)).rstrip() for row in rows), "", legend])


def _day(side: Side) -> Day:
    seen: dict[str, Seen] = {}
    try:
        with side:
            for event, shown in live(side):
                seen[event] = shown
                (side.folder / "seen.json").write_bytes(msgspec.json.format(msgspec.json.encode(seen)))
    except (AssertionError, subprocess.SubprocessError) as failure:
        return Day(seen, str(failure) or "failed")
    return Day(seen)


def _cell(verdict: Verdict, event: str) -> str:
    old, new = (_holders(day, event) for day in (verdict.original, verdict.imported))
    return old if old == new else f"{old}≠{new}"


def _holders(day: Day, event: str) -> str:
    if event not in day.seen:
        return ""
    if not any(seen.holders for seen in day.seen.values()):
        so_far = list(day.seen.values())[: list(day.seen).index(event) + 1]
        callers = [name for seen in so_far for name in seen.notifies]
        return f"({callers[-1].removeprefix('node')})" if callers else "-"
    holders = dict.fromkeys("+".join(nodes) for _, nodes in sorted(day.seen[event].holders.items()))
    return ",".join(holders).replace("node", "") or "-"
