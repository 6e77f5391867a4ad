"""Judges real agents by their log alone, with the rules that the simulator uses."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final

from hashelld.model.ids import NodeId
from tests.e2e.liverun.toy import Line
from tests.sim.checks.sequence import Sequence
from tests.sim.checks.violation import Violation
from tests.sim.checks.whereabouts import check_copies, check_promoted
from tests.sim.stack import Tie, Unit


DAEMON_GONE: Final = "daemon-gone"
"""After this note, the node's next daemon kills the agents that are still running: they write no `end`."""
_RISING: Final = frozenset({"start", "promote", "demote", "migrate_from"})


class Judge:
    """What runs where according to the log (see `Whereabouts`); raises `Violation`."""

    def __init__(self, nodes: Iterable[str], units: Iterable[Unit], ties: Iterable[Tie]) -> None:
        units = tuple(units)
        self._nodes = tuple(NodeId(node) for node in nodes)
        self._unit_of = {part: unit for unit in units for part in unit.parts}
        self._roles: dict[tuple[NodeId, str], str] = {}
        self._running: dict[tuple[NodeId, str], str] = {}
        """The operation whose agent is running."""
        self._probes: set[tuple[NodeId, str]] = set()
        self.rules = Sequence(self, units, ties, has_fencing=False)
        self.operations = 0

    def take(self, line: Line) -> None:
        """Judge the next line."""
        if not line.node:
            if line.words[0] == DAEMON_GONE:
                self._running = {key: value for key, value in self._running.items() if key[0] != line.words[1]}
            return
        part, operation, what, role, *more = line.words
        key = (NodeId(line.node), part)
        if what == "begin":
            self._begin(key, operation, role, *more)
        else:
            self._end(key, operation, role, *more)

    def _begin(self, key: tuple[NodeId, str], operation: str, role: str, alone: str, interval: str) -> None:
        node, part = key
        self.operations += 1
        self._roles[key] = role
        earlier = self._running.pop(key, None)
        if alone != "alone":
            raise Violation("A5", f"{node} {operation}s {part} during its {earlier or 'operation before a restart'}")
        if earlier is not None:
            self.rules.ended(node, part, earlier, None, is_probe=key in self._probes)
        self._running[key] = operation
        (self._probes.add if operation == "monitor" and interval == "0" else self._probes.discard)(key)
        self._check_number(node, part, operation)
        self.rules.begins(node, part, operation)

    def _end(self, key: tuple[NodeId, str], operation: str, role: str, rc: str, target: str = "") -> None:
        self._roles[key] = role
        self._running.pop(key, None)
        if target:
            self._roles[NodeId(target), key[1]] = "Started"
        self.rules.ended(*key, operation, int(rc), is_probe=key in self._probes)

    def _check_number(self, node: NodeId, part: str, operation: str) -> None:
        unit, others = self._unit_of[part], [other for other in self._nodes if other != node]
        if operation in {"start", "migrate_from"} and not unit.is_clone:
            check_copies(node, operation, part, [other for other in others if self.is_active(other, part)])
        if operation == "promote":
            promoted = [other for other in others if self.is_promoted(other, part)]
            check_promoted(node, part, promoted, unit.promoted_max)

    # -- what runs where

    def nodes(self) -> tuple[NodeId, ...]:
        return self._nodes

    def has_power(self, node: NodeId) -> bool:
        return node in self._nodes

    def is_active(self, node: NodeId, part: str) -> bool:
        return self._roles.get((node, part), "Stopped") != "Stopped" or self._running.get((node, part)) in _RISING

    def is_promoted(self, node: NodeId, part: str) -> bool:
        return self._roles.get((node, part)) == "Promoted" or self._running.get((node, part)) == "promote"

    def in_flight(self, node: NodeId, part: str) -> list[str]:
        return [self._running[node, part]] if (node, part) in self._running else []

    def acts_alone(self, node: NodeId) -> bool:
        """No run takes the quorum away."""
        return node not in self._nodes

    def moves_role(self, node: NodeId, tie: Tie) -> bool:
        """The log does not tell which node the configuration prefers."""
        return node in self._nodes and not tie.is_near
