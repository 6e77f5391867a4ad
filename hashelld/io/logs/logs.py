"""Writes notes to stderr or the journal, and perhaps to a file: one line each, with control characters escaped."""

from __future__ import annotations

import os
import re
import select
import time
from collections import deque
from collections.abc import Callable
from datetime import UTC, datetime
from enum import Enum
from typing import Final

import msgspec

from hashelld.config.limits import LINE_BYTES_MAX, LINES_KEPT
from hashelld.core.effects import Level, Note
from hashelld.core.log_lines.events import MESSAGES as CORE_MESSAGES
from hashelld.core.log_lines.sentences import sentence_of
from hashelld.core.settings import NOWAYOUT
from hashelld.io.logs.file import LogFile
from hashelld.io.logs.journald import Journald
from hashelld.model.controls import clean_json
from hashelld.model.secrecy.values import masked


MESSAGES: Final[dict[str, tuple[Level, str]]] = {
    "io.store-set-aside": (
        Level.ERROR,
        "the store was damaged, and was renamed: this node does not vote until it has the log of a DC; "
        "if no other node has the log, see hashell-troubleshooting(7)",
    ),
    "io.disk-full": (Level.WARNING, "the store's disk has no room: this node leaves when its reserve is used up"),
    "io.journal-unwritten": (
        Level.WARNING,
        "the journal of agents cannot be written: agents still run, but this node leaves if its store fails, too",
    ),
    "io.incidents-unwritten": (
        Level.WARNING,
        "the incidents cannot be stored: they are tried again, and this node leaves if its next vote or entry fails",
    ),
    "io.address-missing": (
        Level.ERROR,
        "this machine lacks an address that hashelld.toml gives it: the link is not used until the address is added",
    ),
    "io.address-present": (Level.INFO, "this machine now has the address that was missing: the link is used"),
    "io.restored": (Level.WARNING, "a file or directory of the daemon was deleted, and has been created again"),
    "io.no-realtime": (Level.WARNING, "the system does not allow real-time priority: beats may be late under load"),
    "io.few-files": (Level.WARNING, "the hard limit of open files is low: only so many agents run at the same time"),
    "io.no-memory-lock": (Level.WARNING, "the system does not allow locked memory: swapping may delay beats"),
    "io.nowayout": (Level.WARNING, NOWAYOUT),
    "io.keys-read": (
        Level.INFO,
        "the key files were read again: the number of keys, and the public part of the active one",
    ),
    "io.keys-unread": (Level.ERROR, "the key files cannot be used: the previous keys stay in use"),
    "io.dropped": (Level.WARNING, "datagrams or messages were dropped because they were forged, replayed or malformed"),
    "io.started-unnoted": (
        Level.WARNING,
        "how a resource was started cannot be noted: if the daemon restarts, it knows only what is configured",
    ),
    "io.devices-unnoted": (
        Level.WARNING,
        "the started fencing devices cannot be noted: if the daemon restarts, they may start again on another node",
    ),
    "io.attributes-unnoted": (
        Level.WARNING,
        "the transient attributes cannot be noted: if the daemon restarts, what depends on them may stop or move",
    ),
    "io.leases-unnoted": (
        Level.WARNING,
        "the grants of tickets cannot be noted: if all daemons restart at once, they are void",
    ),
    "io.no-announce": (
        Level.WARNING,
        "the system does not allow raw sockets: moved addresses are not announced by ARP",
    ),
    "io.unwatched": (Level.WARNING, "a resource cannot be watched: only its next monitor notices a failure"),
    "io.log-unwritten": (Level.WARNING, "the file in [log] of hashelld.toml cannot be written: its lines are lost"),
    "io.self-fence": (Level.ERROR, "the watchdog stops this node, for the given reason"),
    "io.exit": (Level.INFO, "the daemon exits"),
}
"""The log events of hashelld.io. Those of the core are in core.log_lines.events."""


class Form(Enum):
    """The format of a line."""

    LOGFMT = "logfmt"
    JSON = "json"
    TEXT = "text"


_ORDER: Final = (Level.DEBUG, Level.INFO, Level.WARNING, Level.ERROR)
_NOT_IN_KEY: Final = re.compile(r"[^\w.-]")
_BARE: Final = re.compile(r'[^ ="\\]+')


class Log:
    """Writes notes of this level or higher."""

    def __init__(
        self,
        wall_ms: Callable[[], int],
        *,
        form: Form = Form.LOGFMT,
        least: Level = Level.INFO,
        handle: int = 2,
        journald: Journald | None = None,
        file: LogFile | None = None,
        node: str = "",
        stream: LogFile | None = None,
    ) -> None:
        """`stream` writes to `handle`, if that is a file on a disk."""
        self._stream = stream
        self._lost_by_stream = 0
        self._file = file
        self._file_failure = ""
        self._origin = f"{node} hashelld[{os.getpid()}]".lstrip()
        self._wall_ms = wall_ms
        self._form = form
        self._least = _ORDER.index(least)
        self._handle = handle
        self._journald = journald
        self._lost = 0
        self._kept: deque[str] = deque(maxlen=LINES_KEPT)
        self._room = select.poll()
        self._room.register(handle, select.POLLOUT)

    def note(self, note: Note) -> None:
        """Write one line. If stderr is closed or full, it is lost. The next line has the number of lost ones."""
        if _ORDER.index(note.level) < self._least:
            return
        note = Note(note.event, masked(note.fields), note.level)
        self._to_stream(note)
        if self._file is not None:
            self._to_file(self._file, note)

    def _to_file(self, file: LogFile, note: Note) -> None:
        """Write a sentence, and tell the other log whenever the file begins to lose lines."""
        failure = file.failure
        if failure and failure != self._file_failure:
            fields: dict[str, object] = {"file": file.path, "reason": failure}
            self._to_stream(Note("io.log-unwritten", fields, MESSAGES["io.log-unwritten"][0]))
        self._file_failure = failure
        line = format_note(note, self._wall_ms(), Form.TEXT, self._origin)
        file.add(line.encode(errors="replace")[:LINE_BYTES_MAX] + b"\n")

    def _to_stream(self, note: Note) -> None:
        line = format_note(note, self._wall_ms(), self._form, self._origin)[:LINE_BYTES_MAX]
        self._kept.append(line)
        if self._journald is None and not self._room.poll(0):
            self._lost += 1
            return
        if self._stream is not None and (lost := self._stream.lost - self._lost_by_stream):
            self._lost = lost
            self._lost_by_stream += 0 if self._stream.failure else lost  # This line may be lost, too.
        if self._lost:
            note = Note(note.event, {**note.fields, "lines_lost": self._lost}, note.level)
            line = format_note(note, self._wall_ms(), self._form, self._origin)
        try:
            if self._journald is not None:
                self._journald.send(note, line[:LINE_BYTES_MAX])
            elif self._stream is not None:
                self._stream.add(line.encode(errors="replace")[:LINE_BYTES_MAX] + b"\n")
            else:
                os.write(self._handle, line.encode(errors="replace")[:LINE_BYTES_MAX] + b"\n")
        except OSError:
            self._lost += 1
        else:
            self._lost = 0

    def flush(self, span_ms: int) -> None:
        """Wait at most so long until stderr has the lines."""
        if self._stream is not None:
            self._stream.flush(span_ms)

    def recent(self, limit: int) -> tuple[str, ...]:
        """The newest lines, newest last, including those that stderr did not take."""
        return tuple(self._kept)[-limit:] if limit > 0 else ()


def format_note(note: Note, wall_ms: int, form: Form = Form.LOGFMT, origin: str = "hashelld") -> str:
    """The line for a note, without the newline. A line of text has local time, and names its `origin`."""
    if form is Form.TEXT:
        local = datetime.fromtimestamp(wall_ms / 1000, UTC).astimezone().isoformat(" ", "milliseconds")
        _, meaning = MESSAGES.get(note.event) or CORE_MESSAGES.get(note.event) or (note.level, "")
        said = "".join(letter if letter.isprintable() else _escaped(letter) for letter in sentence_of(note, meaning))
        lost = note.fields.get("lines_lost")
        return f"{local} {origin}: {note.level.value}: {said}{f' Lines lost before this one: {lost}.' if lost else ''}"
    moment = time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(wall_ms // 1000)) + f".{wall_ms % 1000:03d}Z"
    head: dict[str, object] = {"time": moment, "level": note.level.value, "event": note.event}
    fields = {**head, **note.fields}
    if form is Form.JSON:
        return clean_json(msgspec.json.encode({name: _plain(value) for name, value in fields.items()}).decode())
    return " ".join(f"{_key(name)}={_value(value)}" for name, value in fields.items())


def _plain(value: object) -> str | int | float | bool | None:
    return value if isinstance(value, str | int | float | bool | None) else _text(value)


def _text(value: object) -> str:
    if isinstance(value, list | tuple | set | frozenset):
        return ",".join(str(one) for one in value)
    return str(value)


def _key(name: str) -> str:
    return _NOT_IN_KEY.sub("_", name)


def _value(value: object) -> str:
    if isinstance(value, bool):
        return "true" if value else "false"
    text = _text(value)
    return text if text.isprintable() and _BARE.fullmatch(text) else f'"{"".join(map(_escaped, text))}"'


def _escaped(letter: str) -> str:
    """Escape control characters: log lines contain the output of agents, and a terminal would act on them."""
    if letter in '"\\':
        return f"\\{letter}"
    if letter == "\n":
        return "\\n"
    if letter.isprintable():
        return letter
    code = ord(letter)
    return f"\\x{code:02x}" if code < 0x100 else f"\\u{code:04x}" if code < 0x10000 else f"\\U{code:08x}"
