"""What happened when in a step, from the logs of hashelld and the client's writes."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from datetime import datetime
from itertools import pairwise

from tests.databases.judge import Write


GAP_S = 0.3
"""A shorter wait of the client is not shown."""
LINE = re.compile(r"(?:^|: )time=(\S+) level=\w+ event=(\S+) ?(.*)$", re.MULTILINE)
OPERATION = re.compile(r"action=(\S+)@\S+ (rc=\S+) duration_ms=(\d+)")
SHOWN = ("agent.", "watch.", "peer.", "dc.", "fence.", "plan.", "takeover.", "commit.", "request.")
WIDTH = 160
Entry = tuple[float, str, str]
"""The seconds since the step began, who did it, and what."""


def timeline(logs: Mapping[str, str], writes: Sequence[Write], began: float, began_wall: float) -> str:
    """A line for each event since the step began, by the monotonic clock of the writes and the wall clock of the logs.

    An operation stands at its start. The log lacks the recurring monitors that found nothing new.
    """
    entries = [entry for node, log in logs.items() for entry in _logged(node, log, began_wall)]
    entries += _waits(writes, began)
    entries.sort(key=lambda entry: entry[0])
    return "\n".join(f"{at:8.3f}  {who:6}  {what}"[:WIDTH] for at, who, what in entries)


def _logged(node: str, log: str, began_wall: float) -> Iterator[Entry]:
    for moment, event, fields in LINE.findall(log):
        at = datetime.fromisoformat(moment).timestamp() - began_wall
        if at < 0 or not event.startswith(SHOWN):
            continue
        if operation := OPERATION.match(fields):
            took_s = int(operation[3]) / 1000
            yield at - took_s, node, f"{operation[1]} takes {took_s:.3f} s, {operation[2]}"
        else:
            yield at, node, f"  {event} {fields}"


def _waits(writes: Sequence[Write], began: float) -> Iterator[Entry]:
    for earlier, later in pairwise(writes):
        if later.at > began and later.at - earlier.at > GAP_S:
            yield earlier.at - began, "client", "is served for the last time"
            yield later.at - began, "client", f"is served again after {later.at - earlier.at:.3f} s"
