"""The walk through all commands of pcs with all of its options, on a cluster in memory.

tests/cases/pcs/walk has the commands and the options of pcs 0.9 to 0.12, the cluster, and the lines that are tried.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from contextlib import chdir
from copy import copy
from functools import cache
from pathlib import Path
from tempfile import mkdtemp
from typing import ClassVar

import msgspec
from msgspec.structs import replace

from hashell.client.port import AgentCall, Ended
from hashell.compat.pcs.line import parse
from hashell.compat.pcs.run import OWN
from hashell.compat.pcs.table import Row, find
from hashell.errors import HashellError
from hashell.run import run_line
from hashell.session.options import Options
from hashell.session.session import Session
from hashelld.cib.document import Cib
from hashelld.cib.xml.write import write_xml
from hashelld.model.agents.metadata import AdvisedAction, Metadata, Parameter
from hashelld.model.resource import Agent
from hashelld.wire import client as wire
from hashelld.wire.log import Electorate
from hashelld.wire.setup import Setup, Timers
from tests.shell.compat.pcs.lines import CASES
from tests.shell.memory import MemoryClient, TestAgents, TestPrograms
from tests.shell.patience import Hasty


def listed(name: str) -> list[str]:
    lines = (CASES / "walk" / name).read_text(encoding="utf-8").splitlines()
    return [line for line in lines if not line.startswith("#")]


CLUSTER = "\n".join(listed("cluster.crm"))
OPTIONS = listed("options.txt")
_QUESTIONS = (wire.GetCib, wire.GetStatus, wire.GetHistory, wire.GetLog)
_TRIED = re.compile(r" \[(\S+)\]")


class Agents(TestAgents):
    """Also a fencing agent and that of remote nodes; all can check their parameters."""

    titles: ClassVar = {**TestAgents.titles, "stonith:fence_test": "A power switch"}

    def metadata(self, agent: Agent | str) -> Metadata | None:
        others = {"stonith:fence_test": "ip", "ocf:pacemaker:remote": "server"}
        found = super().metadata("ocf:test:Dummy" if str(agent) in others else agent)
        if found is not None and str(agent) in others:
            found = replace(found, parameters=(Parameter(name=others[str(agent)], required=True),))
        return found and replace(found, actions=(*found.actions, AdvisedAction(name="validate-all")))


class Programs(TestPrograms):
    """No program runs. Agents object to the value 0."""

    def run_agent(self, call: AgentCall) -> Ended:
        ended = super().run_agent(call)
        return Ended(code=6, err="0 is wrong") if "0" in call.environment.values() else ended


class Cluster(MemoryClient):
    """It can stand for Pacemaker."""

    is_pacemaker = False

    @property
    def software(self) -> str:
        return "Pacemaker" if self.is_pacemaker else super().software


@cache
def _settled() -> Cluster:
    cluster = Cluster(CLUSTER)
    setup = Setup(electorate=Electorate(votes={view.node: 1 for view in cluster.views}), timers=Timers())
    cluster.status = replace(cluster.status, setup=setup)
    for name in ("cache", "plug"):
        cluster.fail(name, "node1")
    return cluster


class Result(msgspec.Struct, frozen=True):
    """All that a line has said and done."""

    error: str
    said: str
    cib: Cib
    deeds: tuple[object, ...]
    """The changes that the cluster was asked for, and the programs that were run."""
    files: dict[str, int]
    """Their sizes."""


class Example(msgspec.Struct, frozen=True):
    """A line of lines.txt."""

    text: str

    @property
    def _parts(self) -> list[str]:
        return re.sub(r"^\w+: ", "", self.text).split("; ")

    @property
    def tried(self) -> list[str]:
        """The words in brackets."""
        return _TRIED.findall(self._parts[-1])

    def line(self, word: str = "") -> str:
        """The line with one word: in the place of its brackets, or else at the end."""
        line = _TRIED.sub(lambda found: f" {word}" if found[1] == word else "", self._parts[-1])
        return line if word in self.tried else f"{line} {word}".rstrip()

    @property
    def row(self) -> Row:
        found = find(parse(self.line().split()).words)
        assert found is not None, self.text
        return found[0]

    def run(self, folder: Path, word: str = "", *, is_busy: bool = False) -> Result:
        """Run the line on a new cluster, in a new folder in which cib.xml has the same configuration."""
        cluster, programs = copy(_settled()), Programs()
        cluster.asked, cluster.entries, cluster.earlier, cluster.changed_at = [], [], {}, {}
        cluster.is_pacemaker = self.text.startswith("Pacemaker:")
        if self.text.startswith("lost:"):
            cluster.lose("node3")
        ask_user = (lambda _: True) if self.text == "cluster edit" else None
        options = Options(wait_ms=1, tells_effects=False)
        session = Session(cluster, options, ask_user=ask_user, agents=Agents(), programs=programs, patience=Hasty())
        with chdir(mkdtemp(dir=folder)):
            for line in self._parts[:-1]:
                run_line(session, f"pcs {line}")
            if word == "-fcib.xml":
                Path("cib.xml").write_text(write_xml(cluster.cib), encoding="utf-8")
            cluster.asked.clear()
            cluster.status = replace(cluster.status, pending=int(is_busy))
            error, said = _said(session, self.line(word))
            files = {path.name: path.stat().st_size for path in Path().iterdir()}
        requests = (one for one in cluster.asked if not isinstance(one, _QUESTIONS))
        deeds = (one.edits if isinstance(one, wire.MakeCommit) else one for one in requests)
        ran = sorted(programs.ran)  # Threads reach the nodes in any order.
        return Result(error, said, cluster.cib, (*deeds, *ran), files)


def _said(session: Session, line: str) -> tuple[str, str]:
    """The error and the answer. That hashell's own command is named with an option does not show its effect."""
    try:
        outcome = run_line(session, f"pcs {line}").outcome
    except HashellError as error:
        return str(error).partition(OWN)[0], ""
    return "", repr(replace(outcome, notes=()) if hasattr(outcome, "notes") else outcome)


EXAMPLES = [Example(line) for line in listed("lines.txt")]


def name_of(word: str) -> str:
    """The option or the setting in a word: `--group`, `-f`, `node=`."""
    return next(iter(parse((word,)).options)) if word.startswith("-") else f"{word.partition('=')[0]}="


def unread(row: Row, examples: list[Example], folder: Path) -> Iterator[str]:
    """The options and settings that the row declares, but that are not seen to make a difference."""
    declared = (row.carried_out - {"-f", "--wait"}) | set(re.findall(r"\b[a-z][a-z-]*=", row.arguments))
    for example in examples:
        plain = example.run(folder) if example.tried else None
        for word in example.tried:
            result = example.run(folder, word)
            if result == plain or "not supported in this command" in result.error:
                yield f"{word} makes no difference in: {example.text}"
            declared -= {name_of(word)}
    yield from (f"no line tries {name}" for name in sorted(declared))
    if "--wait" in row.carried_out:
        error = examples[0].run(folder, "--wait=2ms", is_busy=True).error
        if "after 2ms" not in error:
            yield f"--wait does not wait in: {examples[0].text}: {error}"
    if "-f" in row.carried_out:
        plain, result = examples[0].run(folder), examples[0].run(folder, "-fcib.xml")
        if result.deeds or (result.error and not plain.error):
            yield f"-f does not work on the file in: {examples[0].text}: {result.error}"
