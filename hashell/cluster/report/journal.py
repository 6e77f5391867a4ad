"""The journal of a node as values, read from the answer of journal.sh. Pure."""

from __future__ import annotations

import time
from collections.abc import Iterator
from contextlib import suppress
from typing import Final

import msgspec

from hashell.cluster.ssh.answer import Answer
from hashelld.model.controls import clean
from hashelld.model.number import is_number
from hashelld.model.secrecy.known import Known


_OF_HASHELLD: Final = "HASHELL_"
_OF_EVENTS: Final = (
    *("event", "peer", "is_off", "target", "by", "reason", "policy", "resource", "operation", "rc", "gap_ms"),
    *("service", "node", "source", "user", "at", "version", "what", "code"),
)
FIELDS: Final = (
    *("MESSAGE", "PRIORITY", "SYSLOG_IDENTIFIER", "_PID", "UNIT", "JOB_TYPE"),
    *(f"{_OF_HASHELLD}{name.upper()}" for name in _OF_EVENTS),
)
"""What journalctl is asked for. It adds the times and the cursor."""
_SHUTDOWN: Final = ("shutdown.target", "umount.target", "final.target")
_FLUSH: Final = ("systemd-journal-flush.service", "stop")
"""If /var is a file system of its own, the journal of a shutdown ends with this job."""
_INFO: Final = 6


class Line(msgspec.Struct, frozen=True, kw_only=True):
    """An entry of the journal. Its secrets are not masked yet."""

    at_us: int
    program: str
    text: str
    pid: str = ""
    priority: int = _INFO
    fields: dict[str, str] = {}
    """Those of an event of hashelld."""


class Boot(msgspec.Struct, frozen=True, kw_only=True):
    """The time from one start of a machine to its end. A time that is not known is 0."""

    began_ms: int = 0
    ended_ms: int = 0
    """The time of the last entry of any program; 0 for the present boot."""
    was_shut_down: bool = False
    lines: tuple[Line, ...] = ()


class Journal(msgspec.Struct, frozen=True, kw_only=True):
    """What a node has told, oldest first."""

    node: str
    boots: tuple[Boot, ...] = ()
    problems: tuple[str, ...] = ()
    """What is missing and why, as sentences."""


def journal_of(node: str, answer: Answer) -> Journal:
    """Read what journal.sh has answered."""
    if answer.code != 0 or not answer.has("present"):
        return Journal(node=node, problems=(f"The journal of {node} cannot be read: {answer.error or 'no answer'}",))
    ids = dict.fromkeys(row[0] for row in reversed(answer.rows("entries")))
    problems = {
        "volatile": f"The journal of {node} is not persistent, so a reset loses its cause. To keep it, set "
        "Storage=persistent in journald.conf there, restart systemd-journald, and run journalctl --flush.",
        "late": f"The journal of {node} is incomplete: journalctl took too long.",
    }
    return Journal(
        node=node,
        boots=tuple(boot for boot in (_boot(answer, one) for one in ids) if boot != Boot()),
        problems=tuple(text for fact, text in problems.items() if answer.has(fact)),
    )


def text_of(journal: Journal, secrets: Known) -> str:
    """The lines of all boots without secrets, under a heading for each boot."""
    parts = []
    for boot in journal.boots:
        parts.append(f"-- boot of {utc(boot.began_ms)} UTC --" if boot.began_ms else "-- boot --")
        for line in boot.lines:
            at_ms, pid = line.at_us // 1000, f"[{line.pid}]" if line.pid else ""
            said = secrets.masked_free(f"{line.program}{pid}: {line.text}").replace("\n", "\n    ")
            parts.append(f"{utc(at_ms)}.{at_ms % 1000:03d} {journal.node} {said}")
    return "".join(f"{part}\n" for part in parts)


def utc(at_ms: int) -> str:
    """A time as a report has it: its reader and the nodes may be in different zones."""
    return time.strftime("%Y-%m-%d %H:%M:%S", time.gmtime(at_ms // 1000))


def _boot(answer: Answer, boot: bytes) -> Boot:
    def entries(fact: str) -> list[dict[str, str]]:
        return [entry for row in answer.rows(fact) if row[0] == boot for entry in _entries(row[-1])]

    unique = {entry.get("__CURSOR"): entry for entry in entries("entries")}
    ordered = sorted(unique.values(), key=lambda entry: _number(entry, "__MONOTONIC_TIMESTAMP"))
    began_us = ended_us = 0
    for first in entries("first"):
        # The first entries may have been deleted. In a container, the uptime is that of the machine around it.
        uptime_us = 0 if answer.has("container") else _number(first, "__MONOTONIC_TIMESTAMP")
        began_us = max(0, _number(first, "__REALTIME_TIMESTAMP") - uptime_us)
    if boot != answer.data("present"):
        for last in entries("last"):
            ended_us = _number(last, "__REALTIME_TIMESTAMP")
    jobs = [(entry.get("UNIT"), entry.get("JOB_TYPE")) for entry in entries("systemd")]
    return Boot(
        began_ms=began_us // 1000,
        ended_ms=ended_us // 1000,
        was_shut_down=any(job[0] in _SHUTDOWN or job == _FLUSH for job in jobs),
        lines=tuple(map(_line, ordered)),
    )


def _entries(printed: bytes) -> Iterator[dict[str, str]]:
    """The first line may be cut."""
    for line in printed.splitlines():
        with suppress(ValueError, msgspec.DecodeError):
            yield {name: _text(value) for name, value in msgspec.json.decode(line, type=dict[str, object]).items()}


def _text(value: object) -> str:
    """journalctl writes what is not printable as a list of bytes, and a field with several values as a list of them."""
    if not isinstance(value, list):
        return clean(value) if isinstance(value, str) else ""
    if all(isinstance(one, int) for one in value):
        return clean(bytes(value).decode(errors="replace"))
    return " ".join(map(_text, value))


def _number(entry: dict[str, str], name: str, default: int = 0) -> int:
    return int(text) if is_number(text := entry.get(name, "")) else default


def _line(entry: dict[str, str]) -> Line:
    own = (name for name in entry if name.startswith(_OF_HASHELLD))
    return Line(
        at_us=_number(entry, "__REALTIME_TIMESTAMP"),
        program=entry.get("SYSLOG_IDENTIFIER", "unknown"),
        text=entry.get("MESSAGE", "").strip(),
        pid=entry.get("_PID", ""),
        priority=_number(entry, "PRIORITY", _INFO),
        fields={name.removeprefix(_OF_HASHELLD).lower(): entry[name] for name in own},
    )
