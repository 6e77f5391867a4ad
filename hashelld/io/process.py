"""Runs agents as processes: without a shell, with a timeout and limited output. Ends their whole process groups."""

from __future__ import annotations

import errno
import fcntl
import math
import os
import select
import signal
import stat
import time
from contextlib import suppress
from heapq import heappop, heappush
from typing import Final

from hashelld.agents.kinds import BASE_ENVIRONMENT
from hashelld.config.limits import AGENTS_MAX, KILL_AFTER_MS, OUTPUT_BYTES_MAX, STDIN_BYTES_MAX
from hashelld.config.marks import mark_of, mark_variables
from hashelld.core.effects import RunAgent
from hashelld.core.events import AgentEnded
from hashelld.io.agents.oom_score import OomScore
from hashelld.io.agents.open_files import OpenFiles
from hashelld.io.agents.spawning import open_mark
from hashelld.io.agents.unprivileged import Account, Accounts, launcher_input
from hashelld.io.agents.waiting import Waiting
from hashelld.io.agents.watching import watch
from hashelld.io.journal import NODE_VARIABLE, TOKEN_VARIABLE, Journal, members, signal_group
from hashelld.io.secrets import Secrets
from hashelld.model.ids import Millis
from hashelld.model.secret import SECRETS_DIR, SecretRefused, Told


_F_SETPIPE_SZ: Final = 1031
"""Portable builds of Python lack this constant."""
_READS_PER_TURN_MAX: Final = 4
"""How many blocks are read from a pipe at a time, so that an agent that never stops writing cannot block the loop."""


class _Output:
    """The last part of what an agent wrote to one pipe."""

    __slots__ = ("handle", "kept")

    def __init__(self, handle: int) -> None:
        self.handle = handle
        self.kept = bytearray()

    def read(self) -> bool:
        """Read what is available. Returns False at the end of the output."""
        for _ in range(_READS_PER_TURN_MAX):
            try:
                block = os.read(self.handle, OUTPUT_BYTES_MAX)
            except BlockingIOError:
                return True
            if not block:
                return False
            self.kept += block
            del self.kept[:-OUTPUT_BYTES_MAX]
        return True

    @property
    def text(self) -> str:
        return self.kept.decode(errors="replace")


class _Run:
    """One running agent."""

    __slots__ = ("awaited", "begun_ms", "effect", "gone_by_ms", "is_killed", "outputs", "pid", "resolved")

    def __init__(
        self,
        effect: RunAgent,
        resolved: Told,
        pid: int,
        awaited: int,
        outputs: tuple[_Output, _Output],
        begun_ms: Millis,
    ) -> None:
        self.effect = effect
        self.resolved = resolved
        self.pid = pid
        self.awaited = awaited
        """The process whose end is awaited: the agent, and after it was killed each of its children."""
        self.outputs = outputs
        self.begun_ms = begun_ms
        self.is_killed = False
        self.gone_by_ms: Millis | None = None
        """The children of a killed agent are awaited until then: one that hangs in the kernel may never end."""


class Processes:
    """The running agents. They inherit working directory and umask from the daemon: `/` and 022."""

    def __init__(
        self,
        journal: Journal,
        secrets: Secrets | None = None,
        files: OpenFiles | None = None,
        room: int = AGENTS_MAX,
        share_ms: float = math.inf,
    ) -> None:
        """`room` is the number of agents that may run at once.

        When starts have taken `share_ms`, further agents wait for the next `on_time` and `on_ready`. Each start blocks
        until the new process has had a processor: on a busy machine, thirty in a row can take longer than deadtime.
        """
        self._share_s = self._left_s = share_ms / 1000
        self._files = OpenFiles() if files is None else files
        self.oom_score = OomScore()
        self._waiting = Waiting(room)
        self._journal = journal
        self._secrets = Secrets(SECRETS_DIR) if secrets is None else secrets
        self._accounts = Accounts()
        self._epoll = select.epoll()
        self._runs: dict[int, _Run] = {}
        self._by_handle: dict[int, int] = {}
        self._deadlines: list[tuple[Millis, int, int]] = []
        self._given_up: list[AgentEnded] = []
        """The ends of agents that only waited. `_bell` is readable while there are any, or agents may wait for time."""
        self._bell = os.eventfd(0)
        self._epoll.register(self._bell, select.EPOLLIN)

    def fileno(self) -> int:
        """For the poller: readable when an agent wrote or ended."""
        return self._epoll.fileno()

    def __len__(self) -> int:
        return len(self._runs)

    def spawn(self, now: Millis, effect: RunAgent) -> AgentEnded | None:
        """Start an agent, as soon as there is room. If that fails at once, returns its `AgentEnded` event."""
        assert effect.run not in self._runs, "each run needs a new number"
        is_held = self._waiting.holds(now, effect, len(self._runs), has_time=self._left_s >= 0)
        return None if is_held else self._start_timed(now, effect)

    def _start_timed(self, now: Millis, effect: RunAgent) -> AgentEnded | None:
        began_s = time.monotonic()
        failed = self._start(now, effect)
        self._left_s -= time.monotonic() - began_s
        if self._left_s < 0:
            os.eventfd_write(self._bell, 1)
        return failed

    def _start(self, now: Millis, effect: RunAgent) -> AgentEnded | None:
        try:
            resolved = self._secrets.resolve(effect)
        except SecretRefused as refusal:
            return AgentEnded(run=effect.run, rc=None, error=str(refusal))
        account = self._accounts.chosen(may_be_root=effect.may_be_root) if effect.is_unprivileged else None
        error = self._objection(effect, resolved.stdin, account)
        if error:
            return AgentEnded(run=effect.run, rc=None, error=error)
        token = self._journal.begin(effect.run, effect.argv)
        own = {TOKEN_VARIABLE: token, NODE_VARIABLE: self._journal.state}
        mark = "" if effect.marked_as is None else mark_of(self._journal.state, effect.marked_as)
        if mark:
            own |= mark_variables(mark)
        environment = {**BASE_ENVIRONMENT, **resolved.environment, **own}
        try:
            if account is None:
                pid, outputs = _spawn(self._files, effect.argv, resolved.stdin, environment, mark)
            else:
                wanted = launcher_input(effect.argv, environment)
                pid, outputs = _spawn(self._files, account.launcher(), wanted, BASE_ENVIRONMENT | own)
        except (OSError, ValueError) as failure:
            self._journal.ended(effect.run)
            reason = failure.strerror if isinstance(failure, OSError) else str(failure)
            return AgentEnded(run=effect.run, rc=None, error=f"{effect.argv[0]}: {reason}")
        self.oom_score.restore(pid)
        self._journal.started(effect.run, pid)
        try:
            run = _Run(effect, resolved, pid, self._files.moved_up(watch(pid)), outputs, now)
        except OSError as failure:
            _abandon(pid, outputs)
            self._journal.ended(effect.run)
            return AgentEnded(run=effect.run, rc=None, error=f"{effect.argv[0]}: {failure.strerror}")
        self._runs[effect.run] = run
        for handle in (run.awaited, *(output.handle for output in outputs)):
            self._by_handle[handle] = effect.run
            self._epoll.register(handle, select.EPOLLIN)
        heappush(self._deadlines, (now + effect.timeout_ms, effect.run, signal.SIGTERM))
        return None

    def kill(self, run: int) -> None:
        """Kill the run's process group. `AgentEnded` follows. Does nothing if the run has already ended."""
        found = self._runs.get(run)
        if found is not None:
            _kill(found, signal.SIGKILL)
        self._give_up(run, "")

    def _give_up(self, run: int, why: str) -> None:
        if self._waiting.drop(run):
            self._given_up.append(AgentEnded(run=run, rc=None, stderr=why))
            os.eventfd_write(self._bell, 1)

    def deadline(self) -> Millis | None:
        """When `on_time` has to be called next."""
        first = self._deadlines[:1]
        moments = [*first, *self._waiting.deadlines()] if self._waiting else first
        return min(moments)[0] if moments else None

    def on_time(self, now: Millis) -> None:
        """End process groups that have timed out, first with SIGTERM, later with SIGKILL. A new turn begins."""
        self._left_s = self._share_s
        for late in [number for due, number in self._waiting.deadlines() if due <= now] if self._waiting else ():
            self._give_up(late, "it was not started, because too many agents were running")
        # The timeout of an agent that has ended is dropped early, or it would wake the loop.
        while self._deadlines and (self._deadlines[0][0] <= now or self._deadlines[0][1] not in self._runs):
            _, number, what = heappop(self._deadlines)
            run = self._runs.get(number)
            if run is None:
                continue
            _kill(run, what)
            if run.gone_by_ms is not None:
                self._watch(run, os.eventfd(1))  # Readable at once, so `on_ready` looks at the run again.
            if what == signal.SIGTERM:
                heappush(self._deadlines, (now + KILL_AFTER_MS, number, signal.SIGKILL))

    def on_ready(self, now: Millis) -> list[AgentEnded]:
        """Read the output of agents. Returns those that have ended."""
        ended, self._given_up = self._given_up, []
        over = []
        for handle, _ in self._epoll.poll(0):
            if handle == self._bell:
                os.eventfd_read(handle)
                continue
            run = self._runs[self._by_handle[handle]]
            if handle == run.awaited:
                over.append(run)
                continue
            output = next(output for output in run.outputs if output.handle == handle)
            if not output.read():
                self._epoll.unregister(handle)
        ended += [self._end(now, run) for run in over if not (run.is_killed and self._awaits_child(now, run))]
        while self._left_s >= 0 and (effect := self._waiting.next(now, len(self._runs))) is not None:
            if (failed := self._start_timed(now, effect)) is not None:
                ended.append(failed)
        return ended

    def close(self) -> None:
        """Stop watching the agents that are still running. The next daemon finds them in the journal."""
        for run in self._runs.values():
            self._release(run)
        self._runs.clear()
        self._epoll.close()
        os.close(self._bell)

    def _objection(self, effect: RunAgent, stdin: str, account: Account | None) -> str:
        path = effect.argv[0] if effect.argv else ""
        if len(stdin.encode()) > STDIN_BYTES_MAX:
            return f"{path}: its input is longer than {STDIN_BYTES_MAX} bytes"
        return _path_objection(path, os.geteuid() if account is None else account.uid)

    def _awaits_child(self, now: Millis, run: _Run) -> bool:
        """Kill the rest of the group, and watch a process that is still alive: the next agent must not meet it."""
        if run.gone_by_ms is None:
            run.gone_by_ms = now + KILL_AFTER_MS
            heappush(self._deadlines, (run.gone_by_ms, run.effect.run, signal.SIGKILL))
            signal_group(run.pid, signal.SIGKILL)  # Its children may have ignored SIGTERM.
        for child in members({run.pid}) if now < run.gone_by_ms else ():
            with suppress(OSError):  # It has just ended.
                self._watch(run, watch(child.pid))
                return True
        return False

    def _watch(self, run: _Run, awaited: int) -> None:
        self._close(run.awaited)
        run.awaited = awaited
        self._by_handle[awaited] = run.effect.run
        self._epoll.register(awaited, select.EPOLLIN)

    def _end(self, now: Millis, run: _Run) -> AgentEnded:
        """The process itself has ended. Do not wait for other processes that still hold its pipes."""
        _, status = os.waitpid(run.pid, 0)
        for output in run.outputs:
            output.read()
        self._release(run)
        del self._runs[run.effect.run]
        self._journal.ended(run.effect.run)
        stdout, stderr = run.outputs
        code = os.waitstatus_to_exitcode(status)
        return AgentEnded(
            run=run.effect.run,
            rc=None if run.is_killed else (code if code >= 0 else 128 - code),
            stdout=run.resolved.without_secrets(stdout.text, self._secrets.nodes, is_data=code == 0),
            stderr=run.resolved.without_secrets(stderr.text, self._secrets.nodes),
            duration_ms=now - run.begun_ms,
        )

    def _release(self, run: _Run) -> None:
        for handle in (run.awaited, *(output.handle for output in run.outputs)):
            self._close(handle)

    def _close(self, handle: int) -> None:
        del self._by_handle[handle]
        # Closing a pipe removes it from the epoll set only if no child inherited it.
        _unregister(self._epoll, handle)
        os.close(handle)


def _spawn(
    files: OpenFiles, argv: tuple[str, ...], stdin: str, environment: dict[str, str], mark: str = ""
) -> tuple[int, tuple[_Output, _Output]]:
    opened: list[int] = []
    try:
        source = _source(stdin)
        opened.append(source)
        stdout, stdout_end = os.pipe2(os.O_CLOEXEC)
        opened += [stdout, stdout_end]
        stderr, stderr_end = os.pipe2(os.O_CLOEXEC)
        opened += [stderr, stderr_end]
        given = [source, stdout_end, stderr_end]
        if mark and (marked := open_mark(mark)) is not None:
            opened.append(marked)
            given.append(marked)
        pid = files.spawn(argv, environment, given)
    except BaseException:
        for handle in opened:
            os.close(handle)
        raise
    for handle in given:
        os.close(handle)
    os.set_blocking(stdout, False)
    os.set_blocking(stderr, False)
    return pid, (_Output(files.moved_up(stdout)), _Output(files.moved_up(stderr)))


def _abandon(pid: int, outputs: tuple[_Output, _Output]) -> None:
    """End an agent that has just started, and cannot be watched."""
    signal_group(pid, signal.SIGKILL)
    os.waitpid(pid, 0)
    for output in outputs:
        os.close(output.handle)


def _source(text: str) -> int:
    """The agent's standard input: nothing, or a pipe whose buffer already holds the whole text."""
    if not text:
        return os.open("/dev/null", os.O_RDONLY | os.O_CLOEXEC)
    source, end = os.pipe2(os.O_CLOEXEC | os.O_NONBLOCK)
    try:
        if len(text.encode()) > STDIN_BYTES_MAX:
            with suppress(OSError):  # Too little is written then.
                fcntl.fcntl(end, _F_SETPIPE_SZ, len(text.encode()))
        written = os.write(end, text.encode())
    finally:
        os.close(end)
    if written < len(text.encode()):
        os.close(source)
        raise BlockingIOError(errno.EAGAIN, "the kernel's pipe buffer is too small for the input")
    os.set_blocking(source, True)
    return source


def _path_objection(path: str, uid: int) -> str:
    if not path.startswith("/") or ".." in path.split("/"):
        return f"{path or 'no program'}: an agent needs an absolute path without '..'"
    try:
        status = os.stat(path)  # noqa: PTH116 - a Path costs more than the call, for each agent
    except OSError as failure:
        return f"{path}: {failure.strerror}"
    if status.st_mode & stat.S_IWOTH or status.st_uid not in (0, uid):
        return f"{path}: other users can change it (it must belong to root or the user who runs it, mode 0755)"
    return ""


def _kill(run: _Run, number: int) -> None:
    run.is_killed = True
    signal_group(run.pid, number)


def _unregister(epoll: select.epoll, handle: int) -> None:
    try:
        epoll.unregister(handle)
    except (FileNotFoundError, ValueError):
        return
