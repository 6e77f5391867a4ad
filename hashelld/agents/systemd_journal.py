"""Finds the lines that a unit wrote to the journal in the run that has failed.

systemd gives each run of a unit an invocation id. That keeps out the earlier runs, and also the recovery, which may
have begun before the journal is read.

The journal of a `LogNamespace=` is not read, nor are a service's own log files.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from contextlib import suppress
from functools import lru_cache
from typing import Final

import msgspec

from hashelld.agents.kinds import REASON_SHOWN_MAX, Invocation, tail
from hashelld.agents.systemd_results import is_at_start_limit, properties_of
from hashelld.agents.systemd_scripts import JOURNAL
from hashelld.model.action import Action
from hashelld.model.agents.telling_line import each_once, kept_lines
from hashelld.model.agents.units import unit_name
from hashelld.model.history import ActionResult
from hashelld.model.secrecy.texts import masked_text


TOLD_LINES_MAX: Final = 10
"""So many different lines of a run are kept, the last ones."""
_READ_MS: Final = 10_000
"""The timeout for reading the journal. Nothing waits for it."""
_RECENT_MS: Final = 60_000
"""What a service wrote longer than this before its last good monitor is not about its failure."""
_LATE_MS: Final = 2_000
"""journald dates a line when it reads it, which may be after the failure. This depends only on the machine's load."""
_WARNING: Final = 4
_JUDGED_LINES_MAX: Final = 200
"""An error is looked for among so many of the last different lines. That takes time in the daemon's loop."""
_NOISE: Final = re.compile(r'^.* HTTP/[\d.]+" \d{3}\b.*|\x1b\[[0-9;]*m', re.MULTILINE)
"""The lines of an access log, which would push out the cause, and colors."""
_MESSAGE_FIELD: Final = re.compile(r'"(?i:msg|message|err|error|exception|reason)": ?"((?:[^"\\]|\\.)+)')
_GAP: Final = " ... "
_ESCAPE_CHARACTERS: Final = len(r"\ud83d\ude00")


class FailedRun(msgspec.Struct, frozen=True):
    """Where the journal has the lines about a failure."""

    unit: str
    since_ms: int
    until_ms: int
    invocation_id: str
    """Empty if systemd has not told it, as after a timeout. The last run of the period is meant then."""


class _Entry(msgspec.Struct, frozen=True):
    read_us: int = msgspec.field(name="__REALTIME_TIMESTAMP")
    message: str | list[int] = msgspec.field(name="MESSAGE")
    """Bytes if it is not printable."""
    sent_us: int = msgspec.field(name="_SOURCE_REALTIME_TIMESTAMP", default=0)
    message_id: str = msgspec.field(name="MESSAGE_ID", default="")
    priority: int = msgspec.field(name="PRIORITY", default=_WARNING)
    pid: int = msgspec.field(name="_PID", default=0)
    written_in: str = msgspec.field(name="_SYSTEMD_INVOCATION_ID", default="")
    written_about: str = msgspec.field(name="INVOCATION_ID", default="")

    @property
    def at_us(self) -> int:
        """A busy journald reads the output of a program before systemd's line that it has started the program."""
        return self.sent_us if self.pid == 1 and self.sent_us else self.read_us

    @property
    def invocation_id(self) -> str:
        return self.written_about or self.written_in

    @property
    def is_routine(self) -> bool:
        """The lines of systemd about jobs and exits have a message id, and only repeat the result."""
        return self.pid == 1 and (bool(self.message_id) or self.priority > _WARNING)

    @property
    def text(self) -> str:
        return self.message if isinstance(self.message, str) else bytes(self.message).decode(errors="replace")


def failed_run(unit: str, action: Action, result: ActionResult, stdout: str) -> FailedRun:
    """The run of a unit that explains the failure of an operation, whose script has printed `stdout`."""
    shown = properties_of(stdout)
    since_ms = result.started_ms
    if dependency := shown.get("FailedDependency"):
        return FailedRun(dependency, since_ms, result.ended_ms, "")
    if action.operation == "monitor" or is_at_start_limit(shown):  # The run has failed before the operation.
        since_ms = max(0, since_ms - action.interval_ms - _RECENT_MS)
    return FailedRun(unit_name(unit), since_ms, result.ended_ms, shown.get("InvocationID", ""))


def invocation(run: FailedRun) -> Invocation:
    """The script that prints the unit's entries of that time."""
    period = (f"@{at_ms / 1000:.3f}" for at_ms in (run.since_ms, run.until_ms + _LATE_MS))
    fields = ",".join(field.encode_name for field in msgspec.structs.fields(_Entry))
    return Invocation(argv=("/bin/sh", "-c", JOURNAL, "journal", run.unit, *period, fields), timeout_ms=_READ_MS)


def lines_of(run: FailedRun, stdout: str) -> tuple[str, ...]:
    """The last messages of the run."""
    entries = sorted(_entries(stdout), key=lambda entry: entry.at_us)
    return last_messages("\n".join(entry.text for entry in _of_run(run, entries) if not entry.is_routine))


@lru_cache(maxsize=1)  # A failover waits for it, and both the log and the last words ask.
def last_messages(text: str) -> tuple[str, ...]:
    """The last messages in the output of a unit or program, oldest first, each once, and with passwords masked."""
    written = filter(str.strip, masked_text(_NOISE.sub("", text)).splitlines())
    lines = list(filter(tail, each_once(written)))
    if len(set(lines)) > TOLD_LINES_MAX:
        # The frames of a stack trace are indented, and would push out its message.
        lines = [line for line in lines if not line[0].isspace()] or lines
    return kept_lines(map(_shortened, lines[-_JUDGED_LINES_MAX:]), TOLD_LINES_MAX)


def _shortened(line: str) -> str:
    """A long line has its message in a field of JSON, or else at its beginning or its end."""
    if len(line) > REASON_SHOWN_MAX:
        line = ": ".join(_MESSAGE_FIELD.findall(line)) or line
    if len(line) > REASON_SHOWN_MAX:
        half = (REASON_SHOWN_MAX - len(_GAP)) // 2
        line = f"{line[:half]}{_GAP}{line[-half:]}"
    return tail(line)


def _entries(stdout: str) -> Iterator[_Entry]:
    """A long output begins in the middle of an entry."""
    for line in stdout.split("\n"):
        for whole in _completions(line):
            with suppress(msgspec.DecodeError):
                yield msgspec.json.decode(whole, type=_Entry, strict=False)
                break


def _completions(line: str) -> Iterator[str]:
    """The entry. If the script has cut it, then in its message, perhaps within an escape or a number."""
    yield line
    for end in range(len(line), len(line) - _ESCAPE_CHARACTERS, -1):
        yield line[:end] + '"}'
        yield line[:end] + "]}"


def _of_run(run: FailedRun, entries: list[_Entry]) -> Iterator[_Entry]:
    """The entry of a process that ends at once may lack the id. It belongs to the run of the entry before it.

    A flood of such entries may have pushed out all others.
    """
    begun = [one.invocation_id for one in entries if one.invocation_id and one.at_us // 1000 <= run.until_ms]
    wanted = run.invocation_id or (begun[-1] if begun else "")
    current = "" if any(one.invocation_id for one in entries) else wanted
    for entry in entries:
        current = entry.invocation_id or current
        if current == wanted:
            yield entry
