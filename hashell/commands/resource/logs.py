"""`resource logs`: what a service has printed."""

from __future__ import annotations

import shlex
import sys
from collections.abc import Iterator
from typing import Annotated, Final

from hashell.errors import Refused, TimedOut, Unreachable, Usage
from hashell.grammar.kinds import NodeRef, ResourceRef, flag, number
from hashell.grammar.registry import command
from hashell.interrupts import raise_if_ending
from hashell.outcomes import Message, Outcome, Table
from hashell.session.retry import Clock
from hashell.session.session import Session
from hashell.status.agent_words import agent_words
from hashell.views.render import show
from hashelld.cib.resources import clone_of, effective_agent, members_of
from hashelld.model.agents.units import may_be_unit, unit_name
from hashelld.model.ids import NodeId, ResourceId, without_number
from hashelld.model.incident import FAILURE
from hashelld.wire.client import PRINTED_LINES_MAX, GetLog, LogIs
from hashelld.wire.features import SERVICE_LOGS


_RECENT_MS: Final = 600_000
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
    reader = _Reader(session, resource, node)
    if not session.client.has_cluster or session.client.software != "hashelld":
        raise Refused(f"Only a running cluster of hashelld tells what {resource} prints. {reader.advice}")
    if not reader.names:
        reader.notes.append(f"{resource} is no unit or Process, so only its agent's last words are known.")
        if follow:
            raise Refused(f"{reader.notes[0]} To see them: resource logs {resource}")
        said = [(one.node, one.resource, line) for one in agent_words(session, resource, node) for line in one.lines]
        reader.rows = said[max(0, len(said) - lines) :]
    for name in reader.names:
        reader.read_last(name, lines)
    if not follow:
        return reader.take()
    try:
        for _ in reader.follow():
            if reader.rows or reader.notes:
                show(reader.take(), sys.stdout, as_json=session.options.json)
    except KeyboardInterrupt:
        raise_if_ending()
    return Message(text="")


class _Reader:
    def __init__(self, session: Session, resource: str, node: NodeId | None) -> None:
        self._session, self._node, cib = session, node, session.applied().cib
        agents = {
            ResourceId(one): effective_agent(cib, cib.find(one)) for one in (resource, *members_of(cib, resource))
        }
        self.names = [name for name, one in agents.items() if may_be_unit(one) or str(one) == "ocf:hashell:Process"]
        units = [f"-u {shlex.quote(unit_name(one.type))}" for one in agents.values() if one and may_be_unit(one)]
        self.advice = f"On its node, run: journalctl {' '.join(units)}" if units else "Read its log file on its node."
        self._names_nodes = not self.names or clone_of(cib, self.names[0]) is not None
        self.rows: list[tuple[str, str, str]] = []
        self.notes: list[str] = []
        self._marks: dict[object, str] = {}  # For each node and instance; and for each instance, of its last line.
        self._idle: dict[object, tuple[bool, int] | None] = {}
        self._told: dict[object, str] = {}
        self._is_bad = False

    def take(self) -> Outcome:
        """The lines and notes since the last call."""
        rows, notes, self.rows, self.notes = tuple(self.rows), tuple(self.notes), [], []
        if self._session.options.json:
            return Table(columns=("node", "resource", "text"), rows=rows, note="\n".join(notes), is_bad=self._is_bad)
        form = ("{0}: " if self._names_nodes else "") + ("{2}" if len(self.names) == 1 else "{1}: {2}")
        return Message(text="\n".join(form.format(*row) for row in rows), notes=notes, is_bad=self._is_bad)

    def read_last(self, name: ResourceId, limit: int) -> None:
        """Read where it runs, or else where it ran last; if that is not known, on all nodes."""
        states, status = self._states(name), self._session.status()
        shown = [source for source, state in states.items() if state[0] or state == max(states.values())]
        self._idle |= {source: None if source in shown else state for source, state in states.items()}
        self._names_nodes |= len(shown) > 1
        if not any(runs for runs, _ in states.values()):
            self.notes.append(f"{name} does not run on {self._node or 'any node'}.")
        for one in [one for one in status.incidents if one.kind == FAILURE and one.resource == name][-1:]:
            if self._node is None and (one.node, name) not in shown and status.wall_ms - one.at_ms < _RECENT_MS:
                self.notes.append(f"{name} has failed on {one.node}; to see why: resource logs {name} {one.node}")
        for source in shown:
            self._read(*source, limit, is_shown=True)

    def follow(self) -> Iterator[None]:
        """Read wherever something has happened since the beginning, on an old node first. Elsewhere, note the end."""
        while True:
            try:
                states = {source: state for name in self.names for source, state in self._states(name).items()}
            except (Unreachable, TimedOut):
                states = {}
                self._tell("place", "hashelld does not answer; waiting for it.")
            yield
            for source in sorted(states, key=states.__getitem__):
                if states[source] != self._idle.get(source, (False, 0)):
                    self._idle[source] = None
                    self._marks.setdefault(source, "-")
                    self._read(*source, PRINTED_LINES_MAX, is_shown=True)
                elif source not in self._marks:
                    self._read(*source, 0, is_shown=False)
                yield
            Clock(rest_s=0.5).rest()
            self._session.forget()

    def _states(self, name: ResourceId) -> dict[tuple[NodeId, ResourceId], tuple[bool, int]]:
        """For each node and instance: whether it runs, and when it was last started, stopped or found failed."""
        states = {}
        for view in (one for one in self._session.status().nodes if self._node in (None, one.node)):
            own = [one for one in view.status.operations if without_number(one.resource) == name]
            for instance in sorted({one.resource for one in own} or {name}):
                times = (one.ended_ms for one in own if one.resource == instance and not one.is_probe)
                states[view.node, instance] = instance in view.status.started, max(times, default=0)
        return states

    def _read(self, node: NodeId, name: ResourceId, limit: int, *, is_shown: bool, tries: int = 40) -> None:
        after = (self._marks[node, name], self._marks.get(name, "")) if (node, name) in self._marks else ()
        try:
            if node in self._session.status().lacked_by.get(SERVICE_LOGS, (node,)):
                raise Refused(f"hashelld is too old for that. {self.advice}", code="old")
            answer = self._session.expect(GetLog(limit, name, node, after), LogIs, timeout_ms=6_000)
        except (Refused, TimedOut, Unreachable) as error:
            if error.problems[0].code in ("permission", "token"):
                raise
            if error.problems[0].code == "busy" and tries:
                Clock(rest_s=0.07).rest()
                self._read(node, name, limit, is_shown=is_shown, tries=tries - 1)
            elif is_shown:
                self._is_bad = True
                self._tell((node, name), f"{name} on {node} cannot be read: {str(error).splitlines()[0]}")
            return
        self._marks[node, name], self._told[node, name] = answer.mark, ""
        if answer.lines or (is_shown and not after):
            self._marks[name] = answer.mark
            self._tell("place", "" if self._names_nodes else f"On {node}:")
        if answer.has_skipped:
            self.notes.append(f"Some lines of {name} on {node} were skipped.")
        self.rows += [(node, name, line) for line in answer.lines]

    def _tell(self, subject: object, note: str) -> None:
        if note and self._told.get(subject) != note:
            self.notes.append(note)
        self._told[subject] = note
