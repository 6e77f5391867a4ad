"""Hosts on which an administrator has imported keepalived.conf, and has taken the steps that the import prints."""

from __future__ import annotations

import re
import shlex
from collections import Counter

from hashell.language.lower import read_cib
from hashelld.cib.resources import is_promotable
from hashelld.model.resource import Clone
from tests.labs.stacks.hashelld import Hashelld
from tests.labs.stacks.stack import LIMIT_S, LOOK_S
from tests.labs.waiting import wait_until
from tests.vrrp.side import CONF, Side


TOML, CRM = "/etc/hashell/hashelld.toml", "/etc/hashell/keepalived.crm"
FOR_SYSTEMD = ("systemctl disable --now keepalived", "hashell cluster enable", "hashell cluster start")
"""These hosts have no systemd, and the test starts the daemons itself."""
ROUNDS_MAX = 10
Attributes = dict[str, dict[str, str]]
"""Those of each node that is online."""


class Imported(Side, Hashelld):
    name = "imported"
    log_level = "debug"
    """This level has each run of a monitor."""
    told = ""
    """What the import printed."""

    def start(self, *names: str) -> None:
        if not self.told:
            self._import()
            self._take_steps(self.told.partition("hashell cluster start")[0])
        super().start(*names)

    def _install(self) -> None:
        self._hide_pacemaker()

    def _found(self) -> None:
        self.await_idle(*self.names)
        self._take_steps(self.told.partition("hashell cluster start")[2])

    def _import(self) -> None:
        own, *others = self.habit.given
        nodes = [f"{name}={self[name].address}" for name in self.names]
        for name in others:
            self[own].write(f"/srv/{name}.conf", self.habit.file_of(name))
            nodes.append(f"{name}=/srv/{name}.conf")
        ran = self.shell(own, "cluster", "import", "keepalived", CONF, *nodes).ok()
        self.told = ran.out
        (self.folder / "import").write_text(ran.err + ran.out)
        toml = self[own].path(TOML)
        timers = self._timers()  # The machine may be very busy.
        kept = [line for line in toml.read_text().splitlines(keepends=True) if line.partition(" =")[0] not in timers]
        patient = "".join(f'{name} = "{span}"\n' for name, span in timers.items())
        toml.write_text("".join(kept).replace("[cluster]\n", f"[cluster]\n{patient}"))

    def _take_steps(self, steps: str) -> None:
        own = self.habit.given[0]
        for place, commands in re.findall(r"^\d+\. (.*):\n((?: {5}.*\n?)+)", steps, re.MULTILINE):
            named = [name for name in self.names if "every node" in place or name in place] or [own]
            for command in (line.strip() for line in commands.splitlines() if line.strip() not in ("", *FOR_SYSTEMD)):
                token = self.shell(own, "cluster", "token").ok().out.strip() if "TOKEN" in command else ""
                program, *words = shlex.split(command.replace("TOKEN", token))
                assert program == "hashell", f"the test cannot take this step: {command}"
                for name in named:
                    self.shell(name, *words).ok()

    def _await_reaction(self) -> None:
        """First the checks notice the event. Promotable clones follow: they read attributes, and set others."""
        running = self.running()
        if 2 * len(running) < len(self.names):
            wait_until(lambda: all(map(self._has_given_up, running)), LIMIT_S, "all has stopped", LOOK_S)
            return
        cib = read_cib(self[self.habit.given[0]].path(CRM).read_text())[0]
        cloned = [one.child for one in cib.objects if isinstance(one, Clone)]
        followers = [name for name in cloned if is_promotable(cib, name)]
        known = self._after_monitors([name for name in cloned if name not in followers], self.habit.runs_to_decide)
        for _ in range(ROUNDS_MAX):
            before, known = known, self._after_monitors(followers, 1 + self.habit.preempt_delay_s)
            if before == known:
                return
        raise AssertionError(f"the attributes keep changing: {known}")

    def _after_monitors(self, resources: list[str], count: int) -> Attributes:
        """The attributes once every node has run so many more monitors, and the DC has acted on their results."""
        running = self.running()
        more = Counter(dict.fromkeys(resources, count + 1))  # One has ended when the next begins.
        enough = {name: self._monitors(name) + more for name in running}
        for name in running:
            what = f"{name} monitors {', '.join(resources)}"
            wait_until(lambda name=name: self._monitors(name) >= enough[name], LIMIT_S, what, LOOK_S)
        return wait_until(lambda: self._idle_with(running), LIMIT_S, "the DC has acted on the attributes", LOOK_S)

    def _monitors(self, name: str) -> Counter[str]:
        """How many monitors of each resource a node has begun."""
        return Counter(
            re.findall(r"event=agent\.begun .* resource=(\S+) operation=monitor", self.log(name).read_text())
        )

    def _idle_with(self, running: tuple[str, ...]) -> Attributes:
        """The attributes, if all nodes know the same ones and the DC is idle after that. Each knows its own first."""
        first, *others = (
            {view.node: view.status.attributes for view in status.nodes if view.online} if status else {}
            for status in map(self.status, running)
        )
        return first if all(other == first for other in others) and self.is_idle() else {}

    def _has_given_up(self, name: str) -> bool:
        """Has a node without quorum stopped all of its resources?"""
        status = self.status(name)
        if status is None or status.quorum.has_quorum:
            return False
        results = sorted(
            next(view for view in status.nodes if view.node == name).status.operations, key=lambda one: one.call
        )
        last = {result.resource: result for result in results}
        return all(one.ended_ms and (one.operation == "stop" or one.rc == 7) for one in last.values())

    def _is_notable(self, line: str) -> bool:
        return "level=debug" not in line
