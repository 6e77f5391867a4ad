"""A journal of running agents, written before they start. The next daemon uses it to end what a killed one left."""

from __future__ import annotations

import os
import select
import signal
from collections.abc import Iterator, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Final

import msgspec

from hashelld.config.limits import KILL_AFTER_MS, ORPHANS_GONE_MS
from hashelld.config.marks import JOURNAL_NAME
from hashelld.config.reading import content_of, start_of, text_in
from hashelld.io.clock import Clock
from hashelld.io.stored.disk_errors import is_broken_disk, is_disk_error
from hashelld.io.writer import Writer
from hashelld.model.checksum import checksum
from hashelld.model.ids import Millis


TOKEN_VARIABLE: Final = "HASHELL_RUN"  # noqa: S105 - it marks the agent's processes, and is not a secret
NODE_VARIABLE: Final = "HASHELL_STATE"
"""The state directory of the daemon, in the environment of every agent and of all processes that it starts."""
_BOOT_ID: Final = Path("/proc/sys/kernel/random/boot_id")
_PROC: Final = Path("/proc")
_POLL_MS: Final = 20
"""How often the agents of an earlier daemon are looked for. It only sets a pace."""
_FLAGS: Final = os.O_RDWR | os.O_CREAT | os.O_CLOEXEC | os.O_NOFOLLOW
_STAT_BYTES: Final = 2_048
"""More than the name and the fifty numbers in /proc/PID/stat can take."""
_KILL_BIT: Final = 1 << (signal.SIGKILL - 1)
_WORDS_SIGNED: Final = 2
"""How many words at the end of an agent's command line its token names. An interpreter adds words at the front."""


class ProcessStat(msgspec.Struct, frozen=True):
    """A process according to /proc/PID/stat. `start` is its start time, in clock ticks since boot."""

    pid: int
    state: str
    parent: int
    group: int
    session: int
    start: int
    threads: int = 1
    is_killed: bool = False
    """A fatal signal waits for it."""

    @property
    def is_alive(self) -> bool:
        """The state is that of its first thread, and another one may hang in the kernel."""
        return self.state not in "ZX" or self.threads > 1

    @property
    def hangs(self) -> bool:
        """Does the kernel keep it although it was killed?"""
        return self.is_killed and self.state == "D"


class Noted(msgspec.Struct):
    """One agent in the journal. Group 0 means that the daemon was killed before it could write the process group."""

    token: str
    group: int = 0
    start: int = 0
    changes: str | None = None
    """The resource that it changes; empty if there is none. Daemons up to 0.3.0 did not note that."""


class Journal:
    """The lines of the agents that are running. A thread writes them, and so notices a disk that stalls.

    It is written without fsync, because it has to survive the daemon, not the machine. If it cannot be written in time,
    agents run all the same, or nothing could be stopped on a full disk. Their tokens then give them away (`_unnoted`).
    """

    def __init__(self, directory: str, clock: Clock) -> None:
        self._path = Path(directory) / JOURNAL_NAME
        self.state = directory
        self._clock = clock
        self._boot = text_in(_BOOT_ID).strip()
        self._tokens: dict[int, str] = {}
        self._lines: dict[int, str] = {}
        """What the file has to say about each run."""
        self.inherited: dict[int, Noted] = {}
        """The agents of earlier daemons that `end_orphans` could not end. Their runs have negative numbers."""
        self._size = 0
        self._has_news = False
        self.failure = ""
        """Why the file is not up to date; empty if it is."""
        self.has_broken_disk = False
        """Does the `failure` of the last write show that?"""
        self._handle: int | None = None
        try:
            self._handle = os.open(self._path, _FLAGS, 0o600)
        except OSError as failure:
            if not is_disk_error(failure):
                raise
            self.failure = f"{self._path}: {failure.strerror}"
        self.writer = Writer(clock, "journal")

    def begin(self, run: int, argv: Sequence[str] = (), changes: str = "") -> str:
        """Note that an agent is about to start. The returned token goes into its environment."""
        token = self._clock.token() + _signature([word.encode(errors="replace") for word in argv])
        self._note(run, token, changes)
        self.renew()
        return token

    def _note(self, run: int, token: str, changes: str) -> None:
        self._tokens[run] = token
        self._lines[run] = f"begin {token} {self._boot}\nchanges {token} {changes} .\n"

    def _note_group(self, run: int, group: int) -> None:
        found = read_stat(group)
        self._lines[run] += f"group {self._tokens[run]} {group} {0 if found is None else found.start}\n"

    def started(self, run: int, pid: int) -> None:
        """Note the run's process group. It is written with the next `begin` or `flush`."""
        self._note_group(run, pid)
        self._has_news = True

    def ended(self, run: int) -> None:
        """Note that the run has ended. It is written with the next `begin` or `flush`."""
        del self._tokens[run], self._lines[run]
        self._has_news = True

    def flush(self) -> None:
        """Have the file written if it has changed. Agents come in batches, and each write wakes the thread."""
        if self._has_news:
            self.renew()

    def renew(self) -> None:
        """Have the file written."""
        self._has_news = False
        self.writer.put("write", self._write)

    def left_over(self) -> list[Noted]:
        """Agents that an earlier daemon started since the machine booted, and whose end it did not note."""
        noted: dict[str, Noted] = {}
        text = ""
        with suppress(OSError):
            text = text_in(self._path)
        for line in text.splitlines():
            match line.split():
                case ["begin", token, boot] if boot == self._boot:
                    noted[token] = Noted(token)
                case ["group", token, group, start] if token in noted and group.isdecimal() and start.isdecimal():
                    noted[token] = Noted(token, int(group), int(start), noted[token].changes)
                case ["changes", token, *resource, "."] if token in noted:
                    noted[token].changes = " ".join(resource)
                case ["end", token]:  # Daemons up to 0.2.0 only appended.
                    noted.pop(token, None)
                case _:
                    continue  # From an earlier boot, or incomplete: there is nothing to end.
        return list(noted.values())

    def end_orphans(self) -> list[int]:
        """End leftover agents with SIGTERM, then SIGKILL.

        One that survives is `inherited` if the journal says what it changes. Returns the processes of the others.
        """
        left = {group: noted for noted in self.left_over() if (group := _group_of(noted))}
        known = {group for group, noted in left.items() if noted.changes is not None}
        groups = left.keys() | _unnoted(self.state)
        for deadline_ms, number in ((KILL_AFTER_MS, signal.SIGTERM), (ORPHANS_GONE_MS, signal.SIGKILL)):
            for group in groups:
                signal_group(group, number)
            self._wait(groups, known, deadline_ms)
        for run, group in enumerate({found.group for found in members(known)}, start=1):
            noted = self.inherited[-run] = msgspec.structs.replace(left[group], group=group)
            self._note(-run, noted.token, noted.changes or "")
            self._note_group(-run, group)
        remaining = [found.pid for found in members(groups - known)]
        if not remaining:
            with suppress(OSError):
                self._size = self._path.stat().st_size
            self._write()
        return remaining

    def close(self) -> None:
        """Close the file. It stays on disk for the next daemon."""
        self.flush()
        self.writer.put("close", self._close)
        self.writer.close()

    def _close(self) -> None:
        if self._handle is not None:
            with suppress(OSError):  # The disk is gone.
                os.close(self._handle)

    def _wait(self, groups: set[int], known: set[int], span_ms: Millis) -> None:
        """What can be inherited is not awaited once it hangs: the daemon has to be back within `restart_grace`."""
        idle = select.poll()
        deadline = self._clock.now() + span_ms
        while self._clock.now() < deadline:
            if all(found.hangs and found.group in known for found in members(groups)):
                return
            idle.poll(_POLL_MS)

    def _write(self) -> None:
        """Overwrite the file. Empty lines cover the rest of it, in case the daemon is killed before that is cut off."""
        data = "".join(self._lines.copy().values()).encode()
        padded, written = data.ljust(self._size, b"\n") if data else b"", 0
        try:
            if self._handle is None:
                self._handle = os.open(self._path, _FLAGS, 0o600)
            while written < len(padded):
                written += os.pwrite(self._handle, padded[written:], written)
            if len(data) < self._size or not data or self.failure:
                os.ftruncate(self._handle, len(data))
            self._size = len(data)
        except OSError as failure:
            self.failure = f"{self._path}: {failure.strerror}"
            self.has_broken_disk = is_broken_disk(failure)
        else:
            self.has_broken_disk = False
            self.failure = "" if data else self.failure  # An empty file fits on a full disk.


def read_stat(pid: int) -> ProcessStat | None:
    """Read the data of a process; None if it does not exist."""
    try:
        text = start_of(f"/proc/{pid}/stat", _STAT_BYTES).decode(errors="replace")
    except OSError:
        return None
    # The command's name is in parentheses and may contain anything.
    words = text.rpartition(")")[2].split()
    parent, group, session = map(int, words[1:4])
    threads, start, pending = int(words[17]), int(words[19]), int(words[28])
    return ProcessStat(pid, words[0], parent, group, session, start, threads, is_killed=bool(pending & _KILL_BIT))


def processes() -> Iterator[ProcessStat]:
    """All living processes that this one can see."""
    for name in os.listdir(_PROC):  # noqa: PTH208 - names, not paths
        found = read_stat(int(name)) if name.isdecimal() else None
        if found is not None and found.is_alive:
            yield found


def program_name(pid: int) -> str:
    """What the kernel calls a process; empty if it has ended."""
    with suppress(OSError):
        return text_in(f"/proc/{pid}/comm").strip()
    return ""


def open_files(pid: int) -> dict[str, str]:
    """The links in /proc to what a process has open, each with its text."""
    found = {}
    with suppress(OSError):
        for name in os.listdir(f"/proc/{pid}/fd"):  # noqa: PTH208 - a Path costs more than the calls
            link = f"/proc/{pid}/fd/{name}"
            with suppress(OSError):
                found[link] = os.readlink(link)  # noqa: PTH115 - the same
    return found


def members(groups: set[int]) -> Iterator[ProcessStat]:
    """The living processes of these groups."""
    return (found for found in processes() if found.group in groups) if groups else iter(())


def _group_of(noted: Noted) -> int:
    """The process group of a noted run if it still exists and still belongs to that run; else 0."""
    if not noted.group:
        marked = [found for found in processes() if found.pid == found.group and _is_marked(found.pid, noted.token)]
        return min(marked, key=lambda found: found.start).group if marked else 0
    leader = read_stat(noted.group)
    if leader is not None:
        return noted.group if leader.start == noted.start else 0
    # The leader has ended. This may be the same group without its leader, or a newer one with the same number.
    return noted.group if any(_is_marked(found.pid, noted.token) for found in members({noted.group})) else 0


def _unnoted(state: str) -> set[int]:
    """The groups of this node's agents, found without the journal, which may be damaged or out of date.

    What an agent has started inherits its token. But only the agent leads a session, still has the command line that
    the token names, and writes to a pipe.
    """
    leaders = (found.pid for found in processes() if found.pid == found.session)
    return {pid for pid in leaders if has_variable(pid, NODE_VARIABLE, state) and _is_agent(pid)}


def _is_agent(pid: int) -> bool:
    folder = _PROC / str(pid)
    try:
        argv = content_of(folder / "cmdline").split(b"\0")[:-1]
        variables = content_of(folder / "environ").split(b"\0")
    except OSError:
        return False
    endings = (_signature(argv).encode(), _signature(argv[-1:]).encode())  # An agent may have no argument.
    is_signed = any(one.startswith(f"{TOKEN_VARIABLE}=".encode()) and one.endswith(endings) for one in variables)
    return is_signed and any(_is_pipe(folder / "fd" / name) for name in ("1", "2"))


def _is_pipe(handle: Path) -> bool:
    try:
        return str(handle.readlink()).startswith("pipe:")
    except OSError:
        return False


def _signature(argv: Sequence[bytes]) -> str:
    return "-" + checksum(b"\0".join(argv[-_WORDS_SIGNED:]), 8).hex()


def _is_marked(pid: int, token: str) -> bool:
    return has_variable(pid, TOKEN_VARIABLE, token)


def has_variable(pid: int, name: str, value: str) -> bool:
    """Was the process started with this environment variable? False if its environment cannot be read."""
    try:
        environment = content_of(_PROC / str(pid) / "environ")
    except OSError:
        return False
    return os.fsencode(f"{name}={value}") in environment.split(b"\0")


def signal_group(group: int, number: int) -> None:
    """Send a signal to a process group, if it still exists."""
    assert group > 1
    try:
        os.killpg(group, number)
    except (ProcessLookupError, PermissionError):
        return
