"""Starts one agent. Its secrets, its file and its interpreter are on disks, so this is never done in the loop."""

from __future__ import annotations

import errno
import fcntl
import os
import signal
import stat
import threading
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Final, NamedTuple

from hashelld.agents.kinds import BASE_ENVIRONMENT
from hashelld.config.limits import STDIN_BYTES_MAX
from hashelld.config.marks import mark_of, mark_variables, start_mark_of
from hashelld.config.programs import shell_for
from hashelld.config.reading import start_of
from hashelld.core.effects import RunAgent
from hashelld.core.events import AgentEnded
from hashelld.io.agents.journal import NODE_VARIABLE, TOKEN_VARIABLE, Journal, processes, signal_group
from hashelld.io.agents.main_processes import main_processes, reapers
from hashelld.io.agents.mounts.superblocks import mounted_at
from hashelld.io.agents.oom_score import OomScore
from hashelld.io.agents.open_files import OpenFiles
from hashelld.io.agents.sbd import with_disks
from hashelld.io.agents.secrets import Secrets
from hashelld.io.agents.spawning import open_mark
from hashelld.io.agents.unprivileged import Accounts, launcher_input
from hashelld.io.agents.watching import watch
from hashelld.io.calls import Calls
from hashelld.model.secrecy.references import SecretRefused, Told
from hashelld.wire.started import SeenMount, SeenProcess


_F_SETPIPE_SZ: Final = 1031
"""Portable builds of Python lack this constant."""
_SHORTAGES: Final = frozenset({errno.EAGAIN, errno.ENOMEM, errno.EMFILE, errno.ENFILE, errno.ETXTBSY, errno.EIO})


class Launcher(NamedTuple):
    """What all starts use."""

    calls: Calls
    journal: Journal
    secrets: Secrets
    accounts: Accounts
    files: OpenFiles
    oom_score: OomScore
    variables: dict[str, str]
    """What every agent gets."""


class Started(NamedTuple):
    """The process of an agent."""

    resolved: Told
    pid: int
    end: int
    """Readable when the process has ended."""
    stdout: int
    stderr: int


class Launch:
    """The start of one agent, in another thread. Only an agent that has never run ends with an `error`."""

    def __init__(self, launcher: Launcher, effect: RunAgent, changes: str) -> None:
        self._launcher, self._effect = launcher, effect
        self._token = launcher.journal.begin(effect.run, effect.argv, changes)
        self._decision = threading.Lock()
        """Whoever takes it first decides whether a process is made. It is never released."""
        self._pipe = ""
        self._is_cancelled = False
        self.server: SeenProcess | None = None
        """What the effect's pid files named before the agent ran."""
        self.mount: SeenMount | None = None
        """The disk of the effect's mount before the agent ran."""
        self.call = launcher.calls.begin(self._start)

    def outcome(self) -> Started | AgentEnded:
        """The result, after `call` has ended."""
        try:
            return self.call.result()
        except SecretRefused as refusal:
            error, cause = str(refusal), refusal.__context__
        except (OSError, ValueError) as failure:
            error, cause = f"{self._path or 'no program'}: {getattr(failure, 'strerror', failure)}", failure
        is_shortage = isinstance(cause, OSError) and cause.errno in _SHORTAGES
        return AgentEnded(run=self._effect.run, rc=None, error=error, is_shortage=is_shortage)

    def cancel(self) -> bool:
        """True: the agent will never run. Otherwise its process is killed, at the latest when `call` ends.

        The number of that process is not known before its program is loaded, but it has the pipe already.
        """
        self._is_cancelled = True
        if self._decision.acquire(blocking=False):
            return True
        for child in (found.pid for found in processes() if found.parent == os.getpid()):
            with suppress(OSError):
                if str(Path(f"/proc/{child}/fd/1").readlink()) == self._pipe:
                    signal_group(child, signal.SIGKILL)
        return False

    @property
    def _path(self) -> str:
        return self._effect.argv[0] if self._effect.argv else ""

    def _start(self) -> Started | AgentEnded:
        launcher, effect, state = self._launcher, with_disks(self._effect), self._launcher.journal.state
        resolved = launcher.secrets.resolve(effect)
        account = launcher.accounts.chosen(may_be_root=effect.may_be_root) if effect.is_unprivileged else None
        if len(resolved.stdin.encode()) > STDIN_BYTES_MAX:
            raise ValueError(f"its input is longer than {STDIN_BYTES_MAX} bytes")
        _check_file(self._path, os.geteuid() if account is None else account.uid)
        own = {TOKEN_VARIABLE: self._token, NODE_VARIABLE: state}
        mark = "" if effect.marked_as is None else mark_of(state, effect.marked_as)
        if mark:
            start_mark = "" if effect.start_ms is None else start_mark_of(mark, effect.start_ms)
            own |= mark_variables(mark, start_mark)
            mark = f"{mark} {start_mark}".rstrip()
        if effect.pid_files and (named := main_processes((), effect.pid_files, reapers())):
            self.server = SeenProcess(named[0].pid, named[0].started_ms)
        if effect.mount is not None:
            self.mount = mounted_at(effect.mount.point, effect.mount.known)
        home = {} if account is None else {"HOME": account.home}
        environment = {**launcher.variables, **home, **resolved.environment, **own}
        shell = "" if account is None else shell_for(self._path)
        launcher.journal.writer.wait()
        if not self._decision.acquire(blocking=False):
            return AgentEnded(run=effect.run, rc=None)
        if account is None:
            return self._watched(resolved, *self._spawn(effect.argv, resolved.stdin, environment, mark))
        wanted = launcher_input(effect.argv, environment, shell)
        return self._watched(resolved, *self._spawn(account.launcher(), wanted, BASE_ENVIRONMENT | own, ""))

    def _spawn(self, argv: tuple[str, ...], stdin: str, environment: dict[str, str], mark: str) -> tuple[int, int, int]:
        given, outputs = [_source(stdin)], []
        try:
            with ExitStack() as unless_started:
                for _ in ("stdout", "stderr"):
                    output, end = os.pipe2(os.O_CLOEXEC)
                    unless_started.callback(os.close, output)
                    outputs.append(output)
                    given.append(end)
                self._pipe = f"pipe:[{os.fstat(outputs[0]).st_ino}]"
                if mark and (marked := open_mark(mark)) is not None:
                    given.append(marked)
                pid = self._launcher.files.spawn(argv, environment, given)
                unless_started.pop_all()
        finally:
            for handle in given:
                os.close(handle)
        return pid, outputs[0], outputs[1]

    def _watched(self, resolved: Told, pid: int, stdout: int, stderr: int) -> Started | AgentEnded:
        if self._is_cancelled:
            signal_group(pid, signal.SIGKILL)
        self._launcher.oom_score.restore(pid)
        try:
            end = watch(pid)
        except OSError as failure:
            signal_group(pid, signal.SIGKILL)
            os.waitpid(pid, 0)
            os.close(stdout)
            os.close(stderr)
            why = f"it was killed, because it could not be watched: {failure.strerror}"
            return AgentEnded(run=self._effect.run, rc=None, stderr=why)
        return Started(resolved, pid, *self._launcher.files.all_moved_up(end, stdout, stderr))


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


def _check_file(path: str, uid: int) -> None:
    """`ValueError` or `OSError` unless the file may be run.

    It is also read, so that a stalled disk is met here: until its exec, a new process keeps the daemon's sockets open.
    """
    if not path.startswith("/") or ".." in path.split("/"):
        raise ValueError("an agent needs an absolute path without '..'")
    status = os.stat(path)  # noqa: PTH116 - a Path costs more than the call, for each agent
    if status.st_mode & stat.S_IWOTH or status.st_uid not in (0, uid):
        raise ValueError("other users can change it (it must belong to root or the user who runs it, mode 0755)")
    if stat.S_ISREG(status.st_mode):
        with suppress(OSError):
            start_of(path, 1)
