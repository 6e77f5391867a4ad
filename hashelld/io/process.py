"""Runs agents as processes: without a shell, with a timeout and limited output. Ends their whole process groups.

Rule: every run has a result soon after its timeout. What SIGKILL does not end is left to `Hanging`.
"""

from __future__ import annotations

import math
import os
import select
import signal
import time
from contextlib import suppress
from heapq import heappop, heappush
from typing import Final

from msgspec.structs import replace

from hashelld.config.limits import AGENTS_MAX, KILL_AFTER_MS, OUTPUT_BYTES_MAX
from hashelld.config.programs import base_variables
from hashelld.core.effects import RunAgent, Urgency
from hashelld.core.events import AgentEnded
from hashelld.io.addresses import overlooked
from hashelld.io.agents.hanging import Hanging, changed_by
from hashelld.io.agents.journal import Journal, members, signal_group
from hashelld.io.agents.launching import Launch, Launcher
from hashelld.io.agents.masking import Masking
from hashelld.io.agents.oom_score import OomScore
from hashelld.io.agents.open_files import OpenFiles
from hashelld.io.agents.secrets import Secrets
from hashelld.io.agents.survivors import Survivors
from hashelld.io.agents.unprivileged import Accounts
from hashelld.io.agents.waiting import Waiting
from hashelld.io.agents.watching import watch
from hashelld.io.calls import Calls
from hashelld.model.ids import Millis
from hashelld.model.secrecy.references import SECRETS_DIR, Told
from hashelld.wire.started import SeenMount, SeenProcess


_PROBE_MS: Final = 500
"""While agents run, the journal is written this often, so that a stall of its disk is noticed. It only sets a pace."""
_CROWDED: Final = "it was not started, because too many agents were running"
_UNLOADED: Final = "it was not started, because its file, a secret or a user could not be read in time"
_PILED_UP: Final = "it was not started, because its earlier runs still hang in the kernel"
_READS_PER_TURN_MAX: Final = 4
"""How many blocks are read from a pipe at a time, so that an agent that never stops writing cannot block the loop."""


class _Output:
    """The last part of what an agent wrote to one pipe."""

    __slots__ = ("handle", "has_ended", "kept")

    def __init__(self, handle: int) -> None:
        os.set_blocking(handle, False)
        self.handle = handle
        self.kept = bytearray()
        self.has_ended = False

    def read(self) -> None:
        """Read what is available."""
        for _ in range(_READS_PER_TURN_MAX):
            try:
                block = os.read(self.handle, OUTPUT_BYTES_MAX)
            except BlockingIOError:
                return
            if not block:
                self.has_ended = True
                return
            self.kept += block
            del self.kept[:-OUTPUT_BYTES_MAX]

    @property
    def text(self) -> str:
        return self.kept.decode(errors="replace")


class _Run:
    """One agent. It has a process unless `Processes` holds it back, or still has its `Launch`."""

    __slots__ = (
        "awaited",
        "begun_ms",
        "effect",
        "gone_by_ms",
        "is_early",
        "is_killed",
        "mount",
        "outputs",
        "pid",
        "resolved",
        "server",
        "stalled_ms",
    )

    resolved: Told
    pid: int
    server: SeenProcess | None
    mount: SeenMount | None
    awaited: int
    """The process whose end is awaited: the agent, and after it was killed each of its children."""
    outputs: tuple[_Output, _Output]

    def __init__(self, effect: RunAgent, begun_ms: Millis, stalled_ms: Millis) -> None:
        self.effect = effect
        self.begun_ms = begun_ms
        self.stalled_ms = stalled_ms
        """The sum of the disk's stalls before it began."""
        self.is_killed = False
        self.is_early = False
        """It began while an earlier agent could still change its resource, so its exit code does not count."""
        self.gone_by_ms: Millis | None = None
        """The processes of a killed agent are awaited until then: one that hangs in the kernel may never end."""


class Processes:
    """The running agents. They inherit working directory and umask from the daemon: `/` and 022."""

    def __init__(
        self,
        journal: Journal,
        secrets: Secrets | None = None,
        files: OpenFiles | None = None,
        room: int = AGENTS_MAX,
        share_ms: float = math.inf,
        grace_ms: Millis = 0,
    ) -> None:
        """`room` is the number of agents that may run at once.

        The loop waits at most `share_ms` for a start. When starts have taken that time, further agents wait for the
        next `on_time` and `on_ready`. A stall of the journal's disk extends a timeout by up to `grace_ms`.
        """
        self._share_s = self._left_s = share_ms / 1000
        self._files = OpenFiles() if files is None else files
        self.oom_score = OomScore()
        self._waiting = Waiting(room)
        self._journal = journal
        self._secrets = Secrets(SECRETS_DIR) if secrets is None else secrets
        self._masking = Masking(self._secrets.nodes)
        self._grace_ms = grace_ms
        self._probed_ms: Millis = 0
        calls = Calls(self._ring)
        self._launcher = Launcher(
            calls, journal, self._secrets, Accounts(calls), self._files, self.oom_score, base_variables()
        )
        self._launches: dict[int, Launch] = {}
        self._hanging = Hanging(journal)
        self._survivors = Survivors(calls, journal.state, overlooked.holder_of)
        self._looked_ms: Millis = 0
        self._held: set[int] = set()
        """The runs that wait for the end of a hanging agent."""
        self._epoll = select.epoll()
        self._runs: dict[int, _Run] = {}
        self._by_handle: dict[int, int] = {}
        self._deadlines: list[tuple[Millis, int, int]] = []
        self._given_up: list[AgentEnded] = []
        """The ends that no process reports. `_bell` is readable while there are any, or starts can go on."""
        self._bell = os.eventfd(0, os.EFD_CLOEXEC | os.EFD_NONBLOCK)
        self._epoll.register(self._bell, select.EPOLLIN)

    def fileno(self) -> int:
        """For the poller: readable when an agent wrote or ended."""
        return self._epoll.fileno()

    def __len__(self) -> int:
        return len(self._runs)

    @property
    def is_starting(self) -> bool:
        """Is another thread still starting an agent?"""
        return not all(launch.call.has_ended for launch in self._launches.values())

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
            self._ring()
        return failed

    def _ring(self) -> None:
        os.eventfd_write(self._bell, 1)

    def _start(self, now: Millis, effect: RunAgent) -> AgentEnded | None:
        if self._hanging.has_too_many(effect):
            self._hanging.look()
            if self._hanging.has_too_many(effect):
                return AgentEnded(run=effect.run, rc=None, stderr=_PILED_UP)
        run = self._runs[effect.run] = _Run(effect, now, self._journal.writer.stalled_ms())
        heappush(self._deadlines, (now + effect.timeout_ms, effect.run, signal.SIGTERM))
        run.is_early = bool(self._hanging.obstacle(effect))
        if run.is_early and effect.urgency is not Urgency.STOP:  # A stop ends what it can, and may free what hangs.
            self._held.add(effect.run)
            return None
        launch = self._launches[effect.run] = Launch(self._launcher, effect, changed_by(effect))
        self._probed_ms = now
        return self._take_over(run) if launch.call.wait(self._share_s * 1000) else None

    def _take_over(self, run: _Run) -> AgentEnded | None:
        """Watch the process of a start that has ended. Returns the event if there is no process."""
        number = run.effect.run
        launch = self._launches.pop(number)
        started, run.server, run.mount = launch.outcome(), launch.server, launch.mount
        if isinstance(started, AgentEnded):
            self._forget(number)
            return started
        run.resolved, run.pid, run.awaited = started.resolved, started.pid, started.end
        run.outputs = _Output(started.stdout), _Output(started.stderr)
        for handle in (started.end, started.stdout, started.stderr):
            self._by_handle[handle] = number
            self._epoll.register(handle, select.EPOLLIN)
        self._journal.started(number, run.pid)
        if run.is_killed:
            signal_group(run.pid, signal.SIGKILL)
        return None

    def _forget(self, number: int) -> None:
        del self._runs[number]
        self._journal.ended(number)

    def kill(self, now: Millis, run: int) -> None:
        """Kill the run's process group. `AgentEnded` follows. Does nothing if the run has already ended."""
        if run in self._runs:
            self._on_due(now, self._runs[run], signal.SIGKILL)
        elif self._waiting.drop(run):
            self._give_up(AgentEnded(run=run, rc=None))

    def _kill(self, run: _Run, what: int) -> None:
        number, run.is_killed = run.effect.run, True
        if number in self._held:
            self._held.remove(number)
            del self._runs[number]
            why = self._hanging.obstacle(run.effect)
            self._give_up(AgentEnded(run=number, rc=None, stderr=why, duration_ms=run.effect.timeout_ms))
        elif number not in self._launches:
            signal_group(run.pid, what)
        elif self._launches[number].cancel():
            self._hanging.add_launch(run.effect, self._launches.pop(number), may_run=False)
            del self._runs[number]
            self._give_up(AgentEnded(run=number, rc=None, stderr=_UNLOADED if what == signal.SIGTERM else ""))

    def _await_end(self, now: Millis, run: _Run) -> None:
        """The group has got SIGKILL."""
        if run.gone_by_ms is None:
            run.gone_by_ms = now + KILL_AFTER_MS
            heappush(self._deadlines, (run.gone_by_ms, run.effect.run, signal.SIGKILL))

    def _end_killed(self, now: Millis, run: _Run) -> AgentEnded:
        number = run.effect.run
        del self._runs[number]
        if number in self._launches:
            self._hanging.add_launch(run.effect, self._launches.pop(number), may_run=True)
            return AgentEnded(run=number, rc=None, stderr=_UNLOADED, duration_ms=now - run.begun_ms)
        ended = self._collect(now, run, None)
        hangs = self._hanging.add_group(run.effect, run.pid)
        return replace(ended, stderr=f"{ended.stderr.rstrip()}\n{hangs}".lstrip()) if hangs else ended

    def _resume_held(self, now: Millis) -> None:
        """They get their whole timeouts, like all agents that have waited."""
        for number in [number for number in self._held if not self._hanging.obstacle(self._runs[number].effect)]:
            self._held.remove(number)
            if (failed := self._start_timed(now, self._runs.pop(number).effect)) is not None:
                self._give_up(failed)

    def _give_up(self, ended: AgentEnded) -> None:
        self._given_up.append(ended)
        self._ring()

    def _due_ms(self, run: _Run) -> Millis:
        """When an agent times out. A resource is not to blame for a frozen disk. A fencing has to end in time."""
        grace_ms = 0 if run.effect.urgency is Urgency.FENCING else self._grace_ms
        return run.begun_ms + run.effect.timeout_ms + min(self._journal.writer.stalled_ms() - run.stalled_ms, grace_ms)

    def deadline(self) -> Millis | None:
        """When `on_time` has to be called next."""
        first = self._deadlines[:1]
        moments = [*first, *self._waiting.deadlines()] if self._waiting else first
        dues = self._survivors.deadlines()
        if moments:
            dues.append(min(moments)[0])
        if (masking_ms := self._masking.deadline()) is not None:
            dues.append(masking_ms)
        return min(dues, default=None)

    def on_time(self, now: Millis, pause_ms: Millis = 0) -> None:
        """End process groups that have timed out, first with SIGTERM, later with SIGKILL. A new turn begins."""
        self._left_s, self._waiting.pause_ms = self._share_s, pause_ms
        if self._waiting and self._waiting.has_next(now, len(self._runs)):
            self._ring()
        if self.is_starting:
            self._files.restore()
        if self._runs and now - self._probed_ms >= _PROBE_MS:
            self._probed_ms = now
            self._journal.renew()
        if now - self._looked_ms >= _PROBE_MS:
            self._looked_ms = now
            self._hanging.look()
        self._resume_held(now)
        for proven in self._survivors.take(now):
            self._give_up(proven)
        if (masked := self._masking.on_time(now)) is not None:
            self._give_up(masked)
        self._give_up_overdue(now)
        # The timeout of an agent that has ended is dropped early, or it would wake the loop.
        while self._deadlines and (self._deadlines[0][0] <= now or self._deadlines[0][1] not in self._runs):
            _, number, what = heappop(self._deadlines)
            if number in self._runs:
                self._on_due(now, self._runs[number], what)
        self._journal.flush()

    def _give_up_overdue(self, now: Millis) -> None:
        """Fail the runs whose time is over while they still wait for their start."""
        if not self._waiting:
            return
        overdue = [number for due, number in self._waiting.deadlines() if due <= now]
        for number in overdue:
            self._waiting.drop(number)
            self._give_up(AgentEnded(run=number, rc=None, error=_CROWDED, is_shortage=True))

    def _on_due(self, now: Millis, run: _Run, what: int) -> None:
        if run.gone_by_ms is not None and now >= run.gone_by_ms:
            self._give_up(self._end_killed(now, run))
        elif what == signal.SIGKILL:
            self._kill(run, what)
            self._await_end(now, run)
        elif (due_ms := self._due_ms(run)) > now:
            heappush(self._deadlines, (due_ms, run.effect.run, what))
        else:
            self._kill(run, what)
            heappush(self._deadlines, (now + KILL_AFTER_MS, run.effect.run, signal.SIGKILL))

    def on_ready(self, now: Millis) -> list[AgentEnded]:
        """Read the output of agents. Returns those that have ended."""
        ended, self._given_up = self._given_up, []
        with suppress(BlockingIOError):
            os.eventfd_read(self._bell)
        launched = [self._runs[number] for number, launch in self._launches.items() if launch.call.has_ended]
        ended += filter(None, map(self._take_over, launched))
        over = []
        for handle, _ in self._epoll.poll(0):
            if handle == self._bell:
                continue
            run = self._runs[self._by_handle[handle]]
            if handle == run.awaited:
                over.append(run)
                continue
            stdout, stderr = run.outputs
            self._read(stdout if handle == stdout.handle else stderr)
        ended += filter(None, (self._end(now, run) for run in over))
        ended += self._survivors.take(now)
        while self._left_s >= 0 and (effect := self._waiting.next(now, len(self._runs))) is not None:
            if (failed := self._start_timed(now, effect)) is not None:
                ended.append(failed)
        self._journal.flush()
        return ended

    def close(self) -> None:
        """Stop watching the agents that are still running. The next daemon finds them in the journal."""
        self._launcher.calls.close()
        for number, run in self._runs.items():
            if number in self._launches:
                self._launches[number].cancel()
            elif number not in self._held:
                self._release(run)
        self._runs.clear()
        self._epoll.close()
        os.close(self._bell)

    def _awaits_child(self, now: Millis, run: _Run) -> bool:
        """Kill the rest of the group, and watch a process that is still alive: the next agent must not meet it."""
        signal_group(run.pid, signal.SIGKILL)  # Its children may have ignored SIGTERM.
        self._await_end(now, run)
        with suppress(OSError):  # There is no handle left to watch it with.
            for child in members({run.pid}):
                with suppress(ProcessLookupError, FileNotFoundError):  # It has just ended.
                    self._watch(run, watch(child.pid))
                    return True
        return False

    def _watch(self, run: _Run, awaited: int) -> None:
        self._close(run.awaited)
        run.awaited = awaited
        self._by_handle[awaited] = run.effect.run
        self._epoll.register(awaited, select.EPOLLIN)

    def _end(self, now: Millis, run: _Run) -> AgentEnded | None:
        """The awaited process has ended. Returns the result, if the run has one now."""
        if run.is_killed:
            return None if self._awaits_child(now, run) else self._end_killed(now, run)
        code = os.waitstatus_to_exitcode(os.waitpid(run.pid, 0)[1])
        ended = self._collect(now, run, code if code >= 0 else 128 - code)
        if run.is_early:
            self._journal.ended(run.effect.run)
            self._held.add(run.effect.run)
            return None
        self._forget(run.effect.run)
        if run.effect.urgency is Urgency.LOGS:
            self._masking.begin(replace(ended, stderr=run.outputs[1].text), run.resolved)
            return None
        if run.effect.proof is None and run.effect.mount is None and not run.effect.address:
            return ended
        self._survivors.begin(now, run.effect, ended, self._due_ms(run) - now)
        return None

    def _collect(self, now: Millis, run: _Run, rc: int | None) -> AgentEnded:
        """Read and close the pipes. Do not wait for other processes that still hold them."""
        for output in run.outputs:
            if not output.has_ended:
                self._read(output)
        self._release(run)
        stdout, stderr = run.outputs
        said = "" if run.effect.urgency is Urgency.LOGS else stderr.text  # That goes through `Masking`.
        return AgentEnded(
            run=run.effect.run,
            rc=rc,
            stdout=run.resolved.without_secrets(stdout.text, self._secrets.nodes, is_data=rc == 0),
            stderr=run.resolved.without_secrets(said, self._secrets.nodes),
            duration_ms=now - run.begun_ms,
            server=run.server,
            mount=run.mount,
        )

    def _read(self, output: _Output) -> None:
        output.read()
        if output.has_ended:
            self._close(output.handle)

    def _release(self, run: _Run) -> None:
        for handle in (run.awaited, *(output.handle for output in run.outputs if not output.has_ended)):
            self._close(handle)

    def _close(self, handle: int) -> None:
        del self._by_handle[handle]
        # Closing a pipe removes it from the epoll set only if no child inherited it.
        self._epoll.unregister(handle)
        os.close(handle)
