"""Plays scenarios on one cluster, one after the other."""

from __future__ import annotations

import re
import shlex
import subprocess
import time
from contextlib import ExitStack
from pathlib import Path

from tests.compare.scenario import Scenario
from tests.compare.trace import Call, Outcome, Trace, call_of
from tests.labs.hosts.netns import Host
from tests.labs.stacks.hashelld import Hashelld
from tests.labs.stacks.stack import Setup, Stack
from tests.labs.waiting import TookTooLong, let_pass


AGENT = Path(__file__).resolve().parent / "Recorder"
STEP_LIMIT_S = 120.0
QUIET_S = 1.5
"""Longer than the interval of any monitor in a scenario."""
LATE_S = 2.0
"""How much longer a resource that runs may take to be monitored, on a busy machine."""
AS_AGENT = "PATH=/var/lib/hashell/shims:$PATH"
STATUS = "crm_mon --output-as=xml --inactive --failcounts"
FOLDERS = ("calls", "beats", "faults")
NOT_WAITED_FOR = ("fail", "disarm")


def _prepare(host: Host) -> None:
    host.write("/usr/lib/ocf/resource.d/test/Recorder", AGENT.read_text(), 0o755)
    for folder in FOLDERS:
        host.path(f"/srv/{folder}").mkdir()


SETUP = Setup(deadtime_s=6, restart_grace_s=60, prepare=_prepare, at_boot="mkdir /run/recorder")


class Player:
    """A context manager. It builds its cluster when it needs one, and a new one if a scenario has spoilt it."""

    def __init__(self, kind: type[Stack], folder: Path) -> None:
        self._kind = kind
        self._folder = folder
        self._exits = ExitStack()
        self._stack: Stack | None = None
        self._empty = ""
        """The configuration without a scenario."""
        self._runs = 0

    def __enter__(self) -> Player:
        return self

    def __exit__(self, *_: object) -> None:
        self._exits.close()

    def play(self, scenario: Scenario) -> Trace:
        """Load the configuration and take the steps. The cluster stays as it is until the next scenario."""
        self._runs += 1
        if self._stack is None or not self._reset(self._stack):
            self._exits.close()
            self._stack = self._exits.enter_context(self._kind(self._folder / f"{self._kind.name}-{self._runs}", SETUP))
            self._empty = self._stack.shell("node1", "configure", "show").ok().out
        return _Run(self._stack, f"_r{self._runs}_").play(scenario)

    def _reset(self, stack: Stack) -> bool:
        """Remove the last scenario. Is nothing left of it?"""
        for name in stack.names:
            stack[name].write("/srv/unwatched", "")
        try:
            _start_all(stack)
            stack.await_idle(limit_s=STEP_LIMIT_S)
            for words, text in ((("configure", "load", "replace", "-"), self._empty), (("resource", "cleanup"), "")):
                stack.shell("node1", "--yes", "--force", *words, text=text)
                stack.await_idle(limit_s=STEP_LIMIT_S)
        except TookTooLong:
            return False
        for name in stack.names:
            stack.run(name, "sh", "-c", "rm -f /srv/unwatched /run/recorder/* /srv/*/*").ok()
        status = _as_agent(stack, "node1", STATUS)
        return status.endswith("exit 0\n") and not re.search(
            r'Recorder|<failure |(standby\w*|maintenance\w*)="true', status
        )


class _Run:
    """One scenario on one cluster."""

    def __init__(self, stack: Stack, mark: str) -> None:
        self._stack = stack
        self._mark = mark
        self._read: set[Path] = set()

    def play(self, scenario: Scenario) -> Trace:
        outcomes = []
        for step in (f"configure {scenario.configuration}", *scenario.steps):
            outcomes.append(self._take(step))
            if outcomes[-1].trouble:
                break
        return tuple(outcomes)

    def _take(self, step: str) -> Outcome:
        verb, _, rest = step.replace("%", self._mark).partition(" ")
        fenced = len(self._stack.fenced)
        try:
            said = self._unmarked(getattr(self, f"_{verb}")(rest) or "")
            if verb in NOT_WAITED_FOR:
                return Outcome(step=step)
            monitors = self._settle()
        except (AssertionError, subprocess.TimeoutExpired) as failure:
            return Outcome(step=step, calls=self._new_calls(), trouble=f"{failure}\n{self._stack.logs(15)}")
        return Outcome(
            step=step,
            said=said,
            calls=self._new_calls(),
            fenced=tuple(self._stack.fenced[fenced:]),
            monitors=monitors,
            answers={STATUS: self._unmarked(_as_agent(self._stack, self._stack.running()[0], STATUS))},
        )

    def _settle(self) -> tuple[str, ...]:
        """Wait until the cluster is idle, and stays so while every monitor runs once. Returns these monitors."""
        end = time.monotonic() + STEP_LIMIT_S
        while time.monotonic() < end:
            self._stack.await_idle(limit_s=STEP_LIMIT_S)
            before = self._files("calls")
            for beat in self._files("beats"):
                beat.unlink()
            let_pass(QUIET_S)
            late = time.monotonic() + LATE_S
            while self._files("calls") == before and self._is_any_unmonitored() and time.monotonic() < late:
                let_pass(0.1)
            if self._files("calls") == before and self._stack.is_idle() and self._files("calls") == before:
                return tuple(
                    sorted(f"{self._unmarked(path.name)} on {node}" for path, node in self._files("beats").items())
                )
        raise TookTooLong(f"{self._stack.name} still calls agents after {STEP_LIMIT_S:g} s")

    def _is_any_unmonitored(self) -> bool:
        monitored = {(path.name.rpartition(".")[0], node) for path, node in self._files("beats").items()}
        states = ((path.name, node) for node in self._stack.running() for path in self._state(node, "").iterdir())
        return any("." not in name and (name, node) not in monitored for name, node in states)

    def _files(self, folder: str) -> dict[Path, str]:
        """The files in a folder of /srv on all hosts, each with its host."""
        return {path: name for name in self._stack.names for path in self._stack[name].path(f"/srv/{folder}").iterdir()}

    def _new_calls(self) -> tuple[Call, ...]:
        new = {path: node for path, node in self._files("calls").items() if path not in self._read}
        self._read.update(new)
        records = (
            (self._unmarked(path.read_text()), node, float(path.name.partition("-")[0])) for path, node in new.items()
        )
        return tuple(sorted((call_of(*record) for record in records if record[0]), key=lambda call: call.began))

    def _unmarked(self, text: str) -> str:
        """The text without the mark of this run, and without the lines that are about earlier runs."""
        return re.sub(r"(?m)^.*(<attribute |<nvpair ).*_r\d+_.*\n", "", text.replace(self._mark, ""))

    def _state(self, node: str, file: str) -> Path:
        return Path(f"/proc/{self._stack[node].pid}/root/run/recorder/{file}")

    def _nodes(self, resource: str, where: str) -> list[str]:
        if where == "all" or where in self._stack.names:
            return [name for name in self._stack.names if where in ("all", name)]
        states = {node: self._state(node, resource) for node in self._stack.running()}
        return [node for node, state in states.items() if state.exists() and state.read_text().strip() == where][:1]

    # The steps

    def _hashell(self, rest: str) -> str:
        ran = self._stack.shell(self._stack.running()[0], "--yes", *shlex.split(rest))
        return f"exit {ran.code}\n"

    def _configure(self, rest: str) -> None:
        text = rest.replace(" Recorder", " ocf:test:Recorder").replace("; ", "\n")
        self._stack.shell(self._stack.running()[0], "--force", "configure", "load", "update", "-", text=text).ok()

    def _on(self, rest: str) -> str:
        return _as_agent(self._stack, *rest.split(" ", 1))

    def _break(self, rest: str) -> None:
        resource, where, code = rest.split()
        for node in self._nodes(resource, where):
            if code == "7":
                self._state(node, resource).unlink(missing_ok=True)
            else:
                self._state(node, "new.broken").write_text(f"{code}\n")
                self._state(node, "new.broken").rename(self._state(node, f"{resource}.broken"))

    def _fail(self, rest: str) -> None:
        resource, where, action, code, how = rest.split()
        for node in self._nodes(resource, where):
            self._stack[node].write(f"/srv/faults/{resource}.{action}", f"{code} {how}\n")

    def _disarm(self, _rest: str) -> None:
        for fault in self._files("faults"):
            fault.unlink()

    def _repair(self, rest: str) -> None:
        self._disarm(rest)
        for node in self._stack.running():
            for broken in self._state(node, "").glob("*.broken"):
                broken.unlink()

    def _stop(self, rest: str) -> None:
        self._stack.stop(*rest.split(), limit_s=STEP_LIMIT_S)

    def _start(self, _rest: str) -> None:
        _start_all(self._stack)

    def _cut(self, node: str) -> None:
        fenced = len(self._stack.fenced)
        self._stack.cut_power(node)
        self._stack.await_fenced(node, fenced, STEP_LIMIT_S)

    def _crash(self, node: str) -> None:
        if isinstance(self._stack, Hashelld):
            self._stack.kill(node)
            self._stack.start(node)


def _start_all(stack: Stack) -> None:
    for name in stack.names:
        if not stack[name].pid:
            stack.boot(name)
        elif not stack.is_running(name):
            stack.start(name)


def _as_agent(stack: Stack, node: str, line: str) -> str:
    ran = stack.run(node, "sh", "-c", f"{AS_AGENT}; {line}")
    return f"{ran.out}exit {ran.code}\n"
