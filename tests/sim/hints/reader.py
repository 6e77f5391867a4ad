"""An administrator who knows `status`, `cluster health` and `commit`, and takes every other step from the screen."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any

from hashell.client.port import Ended
from hashell.errors import Failed, Refused
from hashell.grammar.bind import Call, call_at
from hashell.grammar.registry import EVERYWHERE, LEVELS, all_commands
from hashell.run import run_line
from hashell.session.options import Options
from hashell.session.session import Session
from hashell.views.description import with_remarks
from hashell.views.theme import Theme
from hashelld.model.ids import NodeId
from tests.shell.memory import TestAgents, TestPrograms
from tests.shell.patience import Hasty
from tests.shell.status.findings.situations import Scene
from tests.sim.checks.witness import SimClient


PLACES = tuple(name for name in LEVELS if name != EVERYWHERE)
Repairs = Mapping[str, Callable[[Scene], object]]
"""Work that no command can do, by the words with which the shell has to ask for it."""
_PATHS = "|".join(one.path for one in all_commands())
_HINT = re.compile(rf"(?:→|:|\brun|\buntil|\bwith|, or| ) ((?:{_PATHS})(?: [^ ]+?)*?)(?=[.,;:](?: |$)|\)|  |$)")
_BLANK = re.compile(r"\b[A-Z]{4,}\b|configure edit| is ")
"""A hint that the reader has to fill in, or a sentence about a command."""
_LOOK = re.compile(r"(quorum| status|--help)$")
"""Forms of changing commands that only read."""
_PROSE = re.compile(r"help|^history")
"""These print examples and past commands, which are no hints."""
_TRIES = {"acknowledge": 9, "maintenance off": 2}
"""Other hints have to work at once. In the level `node`, `maintenance off` first ends that of the node."""
_JUDGED = {
    "--confirm": "powered off",
    "force-start": "powered off",
    "ticket grant": "other site",
    "double": "its data",
    "resource release": "replace its data",
}
"""Steps that can lose data, and what their line has to say before them."""


class Machines(TestPrograms):
    """`cluster start` reaches the simulated machines that have power."""

    def __init__(self, scene: Scene) -> None:
        super().__init__()
        self._world = scene.world

    def run(self, command: Sequence[str], **options: Any) -> Ended:
        ended = super().run(command, **options)
        while self.scripts:
            node, script, _ = self.scripts.pop()
            if script == "service" and node != "here":
                host = self._world.host(node)
                if not host.is_powered:
                    return Ended(code=255, err="No route to host")
                host.is_wanted = True
                host.start_daemon()
        return ended


class Reader:
    """Types in one level, and adds --force only where a hint has it."""

    def __init__(self, scene: Scene, level: str = "", repairs: Repairs | None = None) -> None:
        client = SimClient(scene.world, NodeId(scene.viewer))
        self.session = Session(
            client,
            Options(yes=True),
            ask_user=lambda _question: True,
            agents=TestAgents(),
            programs=Machines(scene),
            patience=Hasty(),
        )
        self.session.enter(level)
        self.transcript: list[str] = []
        self.refused: list[str] = []
        """The lines that were refused, or have failed."""
        self.repairs = dict(repairs or {})
        self._scene = scene
        self._tried: list[str] = []

    def type(self, line: str) -> str:
        """What a line prints. It may be refused, but must be understood."""
        try:
            text = "\n".join(with_remarks(run_line(self.session, line).outcome, Theme(width=10_000)))
        except (Failed, Refused) as error:
            text = str(error)
            self.refused.append(line)
        self.transcript.append(f"{self.session.level}# {line}\n{text}")
        return text

    def step(self, start: str) -> bool:
        """Read on from a command, and take the first step that is new. False if there is none."""
        looks = [start]
        for look in looks:
            for line in self.type(look).splitlines():
                hints = [(hint, self._call(hint)) for hint in hints_in(line)]
                if self._repairs_by_hand(line):
                    return True
                for hint, call in hints:
                    if not call.command.changes or _LOOK.search(hint):
                        if hint not in looks and not _PROSE.search(hint):
                            looks.append(hint)
                    elif self._tried.count(hint) < _TRIES.get(hint, 1):
                        self._change(hint)
                        return True
        return False

    def _repairs_by_hand(self, line: str) -> bool:
        words = next(iter(self.repairs), None)
        if words is None or words not in line:
            return False
        self.transcript.append(f"by hand: {words}")
        self.repairs.pop(words)(self._scene)
        self._tried.clear()
        return True

    def _change(self, hint: str) -> None:
        self._tried.append(hint)
        self._scene.world.is_unsafe |= "force-start" in hint
        self.type(hint)
        if self.session.is_dirty and "add --force" in self.type("commit") and "--force" in hint:
            self.type("commit --force")

    def _call(self, hint: str) -> Call:
        """A hint is the same command in all levels. In `node`, the command itself tells what `maintenance off` is."""
        top = call_at(hint, "", self.session)
        for level in PLACES:
            call = call_at(hint, level, self.session)
            is_same = call.command is top.command or call.command.name == top.command.name == "failback"
            assert is_same or (level, hint) == ("node", "maintenance off"), f"{level}# {hint}"
        return top


def hints_in(line: str) -> Iterator[str]:
    for found in _HINT.finditer(line):
        assert all(first in line[: found.start()] for step, first in _JUDGED.items() if step in found[1]), line
        if not _BLANK.search(found[1]):
            yield found[1]
