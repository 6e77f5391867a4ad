"""`resource logs`: what a service has printed."""

from __future__ import annotations

import shlex
import sys
from collections.abc import Iterator
from typing import Annotated, Final, NamedTuple

from hashell.errors import Refused, TimedOut, Unreachable, Usage
from hashell.grammar.kinds import NodeRef, ResourceRef, flag, number
from hashell.grammar.registry import command
from hashell.interrupts import raise_if_ending
from hashell.outcomes import Message, Outcome, Table, Verbatim
from hashell.session.retry import Clock
from hashell.session.session import Session
from hashell.settings import HASHELLD
from hashell.status.agent_words import agent_words
from hashell.views.render import show
from hashelld.agents.ocf import PROCESS
from hashelld.cib.document import Cib
from hashelld.cib.resources import clone_of, effective_agent, members_of
from hashelld.model.agents.units import may_be_unit, unit_name
from hashelld.model.ids import NodeId, ResourceId, without_number
from hashelld.model.incident import FAILURE
from hashelld.wire.client import PRINTED_LINES_MAX, GetLog, LogIs, StatusIs
from hashelld.wire.features import SERVICE_LOGS


_RECENT_MS: Final = 600_000
"""For so long, a failure on another node is pointed out."""
_PAUSE_S: Final = 0.5
_ANSWER_MS: Final = 8_000
"""Longer than a node's reader may take."""
_BUSY_TRIES_MAX: Final = 40
_BUSY_PAUSE_S: Final = 0.07
_BEGINNING: Final = "-"
"""The mark before the first line."""
Follow = Annotated[bool, flag("or -f: go on with new lines until Ctrl-C, also after a move")]
Lines = Annotated[int, number("or -n: show only this many of the last lines (default: 20)", 10, 50, 500)]


@command("resource", "logs", examples=("resource logs web", "resource logs web -f", "resource logs web node2 -n 100"))
def resource_logs(
    session: Session, resource: ResourceRef, node: NodeRef | None = None, *, follow: Follow = False, lines: Lines = 20
) -> Outcome:
    """Show what a unit or program has printed.

    It reads where the resource runs, or else where it failed or ran last. A group or clone stands for its members.
    """
    if not 0 <= lines <= PRINTED_LINES_MAX:
        raise Usage(f"--lines takes a number from 0 to {PRINTED_LINES_MAX}.")
    cib = session.applied().cib
    names, advice = _programs(cib, resource), _advice(cib, resource)
    if not session.client.has_cluster or session.client.software != HASHELLD:
        raise Refused(f"resource logs needs a running cluster of hashelld. {advice}")
    has_many_nodes = not names or clone_of(cib, names[0]) is not None
    output = _Output(as_json=session.options.json, names_nodes=has_many_nodes, names_resources=len(names) != 1)
    if not names:
        why = f"{resource} is no unit or Process, so only its agent's last words are known."
        if follow:
            raise Refused(f"{why} To see them: resource logs {resource}")
        said = [(one.node, one.resource, line) for one in agent_words(session, resource, node) for line in one.lines]
        output.rows, output.notes = said[max(0, len(said) - lines) :], [why]
        return output.take()
    logs = _Logs(session, node, output, _Reader(session, output, advice))
    for name in names:
        logs.read_last(name, lines)
    if not follow:
        return output.take()
    try:
        for _ in logs.follow(names):
            if output.rows or output.notes:
                show(output.take(), sys.stdout, as_json=session.options.json)
    except KeyboardInterrupt:
        raise_if_ending()
    return Message(text="")


def _programs(cib: Cib, resource: str) -> list[ResourceId]:
    """The units and Processes that a resource stands for."""
    agents = {name: effective_agent(cib, cib.find(name)) for name in (resource, *members_of(cib, resource))}
    return [ResourceId(name) for name, agent in agents.items() if may_be_unit(agent) or agent == PROCESS]


def _advice(cib: Cib, resource: str) -> str:
    """How to read the lines without hashelld."""
    agents = (effective_agent(cib, cib.find(name)) for name in _programs(cib, resource))
    units = [f"-u {shlex.quote(unit_name(agent.type))}" for agent in agents if agent and may_be_unit(agent)]
    return f"On its node, run: journalctl {' '.join(units)}" if units else "Read its log file on its node."


class _Source(NamedTuple):
    node: NodeId
    instance: ResourceId


class _Activity(NamedTuple):
    """Of two sources, that with the greater activity has the newer lines."""

    is_running: bool = False
    changed_ms: int = 0
    """When it was last started, stopped or found failed."""


def _activities(status: StatusIs, name: ResourceId, node: NodeId | None) -> dict[_Source, _Activity]:
    """For each instance of a primitive, on this node or on all."""
    found = {}
    for view in (one for one in status.nodes if node in (None, one.node)):
        own = [one for one in view.status.operations if without_number(one.resource) == name]
        for instance in sorted({one.resource for one in own} or {name}):
            times = (one.ended_ms for one in own if one.resource == instance and not one.is_probe)
            found[_Source(view.node, instance)] = _Activity(instance in view.status.started, max(times, default=0))
    return found


class _Output:
    """The lines and notes that are yet to be shown."""

    def __init__(self, *, as_json: bool, names_nodes: bool, names_resources: bool) -> None:
        self._as_json, self._names_resources = as_json, names_resources
        self.names_nodes = names_nodes
        self.rows: list[tuple[NodeId, ResourceId, str]] = []
        self.notes: list[str] = []
        self.is_bad = False
        self._heading = ""

    def head(self, heading: str) -> None:
        """Say where the next lines come from, or why none come, unless that was said last."""
        if heading and heading != self._heading:
            self.notes.append(heading)
        self._heading = heading

    def take(self) -> Outcome:
        """All that has been added since the last call."""
        rows, notes = tuple(self.rows), tuple(self.notes)
        self.rows, self.notes = [], []
        if self._as_json:
            return Table(columns=("node", "resource", "text"), rows=rows, note="\n".join(notes), is_bad=self.is_bad)
        return Verbatim(text="\n".join(self._line(*row) for row in rows), notes=notes, is_bad=self.is_bad)

    def _line(self, node: NodeId, instance: ResourceId, text: str) -> str:
        line = f"{instance}: {text}" if self._names_resources else text
        return f"{node}: {line}" if self.names_nodes else line


class _Reader:
    """Asks nodes for lines, and keeps the marks at which it goes on."""

    def __init__(self, session: Session, output: _Output, advice: str) -> None:
        self._session, self._output, self._advice = session, output, advice
        self.marks: dict[_Source, str] = {}
        self._newest: dict[ResourceId, str] = {}
        """The mark of the last line of each instance, from any node: nodes may share a logfile."""
        self._troubles: dict[_Source, str] = {}

    def read(self, source: _Source, limit: int) -> None:
        """Show at most so many lines that follow the source's mark, or why that is not possible."""
        is_first, output = source not in self.marks, self._output
        answer = self._ask(source, limit)
        if isinstance(answer, str):
            output.is_bad = True
            if answer != self._troubles.get(source):
                output.notes.append(f"{source.instance} on {source.node} cannot be read: {answer}")
            self._troubles[source] = answer
            return
        self._troubles.pop(source, None)
        self.marks[source] = answer.mark
        if answer.lines or is_first:
            self._newest[source.instance] = answer.mark
            output.head("" if output.names_nodes else f"On {source.node}:")
        if answer.has_skipped:
            output.notes.append(f"Some lines of {source.instance} on {source.node} were skipped.")
        output.rows += [(source.node, source.instance, line) for line in answer.lines]

    def mark_end(self, source: _Source) -> None:
        """Leave out all that the source has now."""
        if isinstance(answer := self._ask(source, 0), LogIs):
            self.marks[source] = answer.mark

    def _ask(self, source: _Source, limit: int) -> LogIs | str:
        """The answer of the node, or why there is none."""
        node, instance = source
        status = self._session.status()
        if SERVICE_LOGS not in status.lacked_by:
            return f"hashelld on {status.node} is too old for that. {self._advice}"
        if node in status.lacked_by[SERVICE_LOGS]:
            return f"hashelld on {node} is too old for that. {self._advice}"
        after = (self.marks[source], self._newest.get(instance, "")) if source in self.marks else ()
        running = (one for view in status.nodes for one in view.status.started)
        has_ended = without_number(instance) not in map(without_number, running)
        request, why = GetLog(limit, instance, node, after, has_ended), ""
        for _ in range(_BUSY_TRIES_MAX):
            try:
                return self._session.expect(request, LogIs, timeout_ms=_ANSWER_MS)
            except (Refused, TimedOut, Unreachable) as error:
                code, why = error.problems[0].code, str(error).splitlines()[0]
                if code in ("permission", "token"):
                    raise
            if code != "busy":
                break
            Clock(rest_s=_BUSY_PAUSE_S).rest()
        return why


class _Logs:
    """Chooses the sources to read."""

    def __init__(self, session: Session, node: NodeId | None, output: _Output, reader: _Reader) -> None:
        self._session, self._node, self._output, self._reader = session, node, output, reader
        self._followed: set[_Source] = set()
        self._at_first: dict[_Source, _Activity] = {}

    def read_last(self, name: ResourceId, limit: int) -> None:
        """Read where it runs, or else where it ran last; if that is not known, on all nodes."""
        found = _activities(self._session.status(), name, self._node)
        newest = max(found.values(), default=_Activity())
        shown = [source for source, activity in found.items() if activity.is_running or activity == newest]
        self._at_first |= found
        self._followed.update(shown)
        self._output.names_nodes |= len(shown) > 1
        if not newest.is_running:
            self._output.notes.append(f"{name} does not run on {self._node or 'any node'}.")
        if self._node is None:
            self._point_to_failure(name, shown)
        for source in shown:
            self._reader.read(source, limit)

    def _point_to_failure(self, name: ResourceId, shown: list[_Source]) -> None:
        status = self._session.status()
        failures = [one for one in status.incidents if one.kind == FAILURE and one.resource == name]
        if not failures or status.wall_ms - failures[-1].at_ms >= _RECENT_MS:
            return
        node = failures[-1].node
        if (node, name) not in shown:
            self._output.notes.append(f"{name} has failed on {node}; to see why: resource logs {name} {node}")

    def follow(self, names: list[ResourceId]) -> Iterator[None]:
        """Read wherever something has happened since the beginning, on an old node first. Yields after each read."""
        while True:
            found = self._look(names)
            yield
            for source in sorted(found, key=found.__getitem__):
                if source in self._followed or found[source] != self._at_first.get(source, _Activity()):
                    self._followed.add(source)
                    self._reader.marks.setdefault(source, _BEGINNING)
                    self._reader.read(source, PRINTED_LINES_MAX)
                elif source not in self._reader.marks:
                    self._reader.mark_end(source)
                yield
            Clock(rest_s=_PAUSE_S).rest()
            self._session.forget()

    def _look(self, names: list[ResourceId]) -> dict[_Source, _Activity]:
        try:
            status = self._session.status()
        except (Unreachable, TimedOut):
            self._output.head("hashelld does not answer; waiting for it.")
            return {}
        return {source: one for name in names for source, one in _activities(status, name, self._node).items()}
