"""Whole servers with a service that notes its starts, and an administrator whose commands are interrupted."""

from __future__ import annotations

import json
import signal
import sys
import time
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any

from hashelld.wire.client import StatusIs
from tests.labs.hosts.netns import Host
from tests.labs.loopback import Ran
from tests.labs.stacks.stack import LIMIT_S, LOOK_S, Setup
from tests.labs.stacks.troubles import OTHER, Trouble
from tests.labs.waiting import wait_until
from tests.stacks.sbd import lab as sbd


NEEDS = (*sbd.NewMachines.needs, *sbd.NEEDS)
HERE = "node1"
"""The administrator works there."""
DISKS = ("/dev/disk0", "/dev/disk1")
PASSWORD = "sesame-4711"
STEPS_MAX = 150
AGENT = f"""\
#!/bin/sh
# A running copy holds a lock that all hosts see, and that a power cut frees.
runs() {{ kill -0 "$(cat /run/single.pid)"; }} 2>/dev/null
case $1 in
meta-data) echo '<resource-agent name="Single"><parameters><parameter name="password"><content type="string"/>
    </parameter></parameters><actions/></resource-agent>' ;;
start)
    runs && exit 0
    [ "$OCF_RESKEY_password" = {PASSWORD} ] || exit 1
    exec 9>SHARED/lock
    flock -n 9 || uname -n >>SHARED/second-copies
    uname -n >>SHARED/starts
    setsid sleep 86400 </dev/null >/dev/null 2>&1 &
    echo $! >/run/single.pid ;;
stop) if runs; then kill "$(cat /run/single.pid)"; flock -w 60 SHARED/lock true; fi; rm -f /run/single.pid ;;
monitor) runs || exit 7 ;;
esac
"""


class Site(sbd.NewMachines):
    """Every command and its output go to `transcript`."""

    def __init__(self, folder: Path, names: tuple[str, ...], devices: list[str]) -> None:
        at_boot = "".join(map(sbd.making, DISKS, devices))
        super().__init__(folder, Setup(names=names, at_boot=at_boot, prepare=self._prepare))
        self.transcript = folder / "transcript.txt"
        self.interruption: signal.Signals | None = None
        self.interruptions = 0
        self.members = list(sbd.PAIR)
        """The nodes that can run resources."""
        self.arbiter = ""
        self.wiped = Counter[str]()
        self.trouble: Trouble | None = None
        self.is_held = False
        """Has the administrator asked for the maintenance?"""
        self.is_refusal_due = False
        """Has the next command to be refused, because of the slow start?"""

    @property
    def daemons(self) -> list[str]:
        return [*self.members, *filter(None, [self.arbiter])]

    def named(self, name: str) -> str:
        return f"{name}={self[name].address}"

    def lines(self, name: str) -> list[str]:
        """The lines of a file in the shared folder."""
        file = self.shared / name
        return file.read_text().splitlines() if file.exists() else []

    def sh(self, name: str, line: str) -> str:
        return sbd.sh(self, name, line)

    def give(self, *words: str, on: str = HERE) -> Ran:
        """Give a command that is not interrupted."""
        return self._noted(on, words, self.shell(on, "--yes", *words))

    def carry_out(
        self,
        *words: str,
        on: str = HERE,
        is_shown: bool = False,
        once_done: tuple[str, ...] = (),
        after: Callable[[str], None] | None = None,
    ) -> Ran:
        """Give a command again and again. Each time it is interrupted one step later, until it comes to its end.

        With `is_shown`, `status` has to tell of it for as long as steps are left, and no daemon may be stopped.
        After Ctrl-C, a command may go back instead. One that would begin anew after its last step
        is followed by `once_done` instead. `after` gets each step after which the command was interrupted.
        """
        if self.is_refusal_due:
            self._assert_refused(words, on)
        if self.interruption is None:
            return self.give(*words, on=on).ok()
        file = self.shared / "steps"
        file.write_text("")
        program = (sys.executable, "-m", "tests.procedures.interrupted_shell", self.interruption.name, str(file))
        shown: list[bool | None] = []
        for count in range(STEPS_MAX):
            ran = self._noted(on, words, self.run(on, *program, "--yes", *words, limit_s=2 * LIMIT_S))
            assert "Traceback" not in ran.err, ran.err
            self.assert_unharmed()
            if len(steps := self.lines("steps")) == count:
                ran.ok()
                untold = [step for step, is_told in zip(steps[:-1], shown, strict=False) if is_told is False]
                assert not untold, f"status did not tell of the unfinished procedure after {untold}"
                return ran
            self.interruptions += 1
            self._note(f"{self.interruption.name} after {steps[-1]}")
            wait_until(lambda: not self._runs_scripts(), LIMIT_S, "the scripts of the command have ended", 0.1)
            self._assert_nothing_left_untold()
            if once_done or (is_shown and self.interruption is signal.SIGKILL):
                shown.append(self._shows_procedure())
                if shown[-1] and shown.count(True) == 1:
                    self._assert_crossing_refused()
                if self.interruption is signal.SIGINT and not any(shown):
                    shown[-1] = None  # It had done nothing yet, and has taken its record back.
                if once_done and shown[-1] is False:
                    words = once_done
            if after is not None:
                after(steps[-1])
        raise AssertionError(f"{words} has more than {STEPS_MAX} steps")

    def findings(self, on: str = HERE) -> list[dict[str, Any]] | None:
        """What `status` reports; None if the daemon does not answer."""
        ran = self.shell(on, "--json", "status") if self.status(on) else None
        return json.loads(ran.out)["findings"] if ran and ran.code == 0 else None

    def assert_unharmed(self) -> None:
        """Only a node that the test has destroyed may be fenced, or boot again."""
        assert self.lines("second-copies") == [], "the service ran twice"
        assert not Counter(self.fenced) - self.wiped, f"fenced: {self.fenced}"
        reset = [name for name in self.names if self[name].boots > 1 + self.wiped[name]]
        assert not reset, f"reset: {reset}"

    def await_whole(self) -> None:
        """Wait until all nodes are online, all votes are present, and the cluster is idle."""

        def is_whole() -> bool:
            self.assert_unharmed()
            told = [self.status(name) for name in self.members]
            return all(
                one is not None
                and one.dc is not None
                and one.version == told[0].version
                and _is_at_rest(one)
                and not one.quorum.changing
                and one.quorum.votes == one.quorum.total
                and {*one.quorum.voters, *one.quorum.remotes} >= {*self.members}
                and {view.node for view in one.nodes if view.online and not view.pending} == {*self.members}
                for one in told
            )

        wait_until(is_whole, LIMIT_S, f"{self.members} are online, and the cluster is idle", 2 * LOOK_S)

    def serving(self) -> list[str]:
        """The hosts on which the service really runs."""
        line = 'kill -0 "$(cat /run/single.pid)"'
        return [name for name in self.names if self[name].pid and self.run(name, "sh", "-c", line).code == 0]

    def await_service(self, *names: str) -> None:
        wait_until(lambda: {*self.serving()} & {*names}, LIMIT_S, f"the service runs on one of {names}", 2 * LOOK_S)

    def move_service(self, name: str) -> None:
        self.give("resource", "move", "app", name).ok()
        self.await_service(name)
        self.give("resource", "clear", "app").ok()

    @contextmanager
    def undisturbed(self) -> Iterator[None]:
        """The service neither stops nor moves."""
        before = self.lines("starts"), self.serving()
        yield
        self.await_whole()
        assert (self.lines("starts"), self.serving()) == before, "the service was interrupted"

    def end_slow_start(self) -> None:
        """A daemon that is stopped waits for it."""
        if self.trouble is not None:
            self.trouble.end_slow_start()

    def _assert_refused(self, words: tuple[str, ...], on: str) -> None:
        ran = self.give(*words, on=on)
        assert (ran.code, self.trouble.named in ran.err) == (1, True), ran
        assert not any(one["kind"] == "maintenance" for one in self.findings())
        self.is_refusal_due = False
        self.end_slow_start()

    def _runs_scripts(self) -> bool:
        """A script on another node outlives its command for a moment. The job of `cluster rolling` is meant to."""
        for process in (one for name in self.names if self[name].pid for one in self[name].processes()):
            with suppress(OSError):
                line = (process / "cmdline").read_bytes()
                if line.startswith(b"sh\0-s\0") and not line.endswith(b"\0job\0"):
                    return True
        return False

    def _shows_procedure(self) -> bool | None:
        found = self.findings()
        return None if found is None else any(one["kind"] == "procedure" for one in found)

    def _assert_nothing_left_untold(self) -> None:
        if self.interruption is not signal.SIGHUP:
            return
        kinds = {one["kind"] for one in self.findings() or ()}
        assert "procedure" in kinds or kinds.isdisjoint({"maintenance", "standby"}) or self.is_held, kinds

    def _assert_crossing_refused(self) -> None:
        ran = self.give("cluster", "stop", HERE)
        assert (ran.code, "To continue" in ran.err) == (1, True), ran

    def _noted(self, on: str, words: tuple[str, ...], ran: Ran) -> Ran:
        self._note(f"{on}# {' '.join(words)[:200]}\n{ran.err}{ran.out}exit {ran.code}")
        return ran

    def _note(self, text: str) -> None:
        with self.transcript.open("a") as file:
            file.write(f"{time.strftime('%T')} {text}\n")

    def _prepare(self, host: Host) -> None:
        host.write(sbd.FILE, sbd.OWN_LINES)
        host.write("/usr/lib/ocf/resource.d/test/Single", AGENT.replace("SHARED", str(self.shared)), 0o755)

    def _show_logs(self, failure: type[BaseException] | None, *_: object) -> None:
        if failure is not None:
            if self[HERE].pid:
                self.give("status")
            (self.folder / "logs.txt").write_text(self.logs())


def _is_at_rest(status: StatusIs) -> bool:
    """Is the cluster idle, but for the service of a `Trouble`? An earlier DC may have ordered its start."""
    if status.in_flight:
        return all(label.startswith(f"{OTHER}_") for label in status.in_flight)
    is_inherited = status.phase == "waiting" and {one.resource for one in status.under_way} == {OTHER}
    return (status.phase == "idle" or is_inherited) and not status.pending
