"""Promises about the order of actions, checked by when agents begin and end, however often the plan changes.

| name | what is checked |
|---|---|
| 4 | no more instances are active or promoted than allowed: see `whereabouts` |
| A2 | a promoted instance is demoted before it is stopped |
| A3 | mandatory order: the second starts when the first is up, and the first does not stop while the second is active |
| A4 | the same for the members of a group, on their node |
| A5 | on a node, a resource has only one running agent at a time |
| A6 | in a cluster at rest, nothing is stopped, demoted or migrated without a change or a failure |

A cluster knows only what agents report: a resource that has just died still counts as up here, too.

The rules are pure, so that they judge simulated clusters (`simulated`) and real ones (tests/e2e/liverun).
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING, Final

from hashelld.model.history import OCF_OK, OCF_RUNNING_PROMOTED
from hashelld.model.ids import NodeId
from tests.sim.checks.violation import Violation
from tests.sim.checks.whereabouts import Whereabouts


if TYPE_CHECKING:
    from tests.sim.stack import Tie, Unit

_UP: Final = frozenset({"start", "migrate_from", "monitor"})
_DOWN: Final = frozenset({"stop", "migrate_to"})
MOVING: Final = frozenset({"start", "stop", "promote", "demote", "migrate_to", "migrate_from"})


class Sequence:
    """Watches the agents of resources with order constraints; raises `Violation` with a name."""

    def __init__(
        self, where: Whereabouts, units: Iterable[Unit], ties: Iterable[Tie], *, has_fencing: bool = True
    ) -> None:
        self._where = where
        self._has_fencing = has_fencing
        self._ties = tuple(ties)
        self._unit_of = {part: unit for unit in units for part in unit.parts}
        self._up: set[tuple[NodeId, str]] = set()
        """Instances that were started or found, and whose stop has not begun."""
        self._promoted: set[tuple[NodeId, str]] = set()
        """The same for promotions and demotions."""
        self._stuck: set[tuple[NodeId, str]] = set()
        """Without fencing: instances whose stop failed, and which wait for a cleanup."""
        self._moving: set[str] = set()
        """Primitives whose live migration has begun: nothing that needs them has to wait for its end."""
        self.is_at_rest = False
        """Everything runs where it should, and from now on nothing is changed and nothing fails."""

    # -- what happens

    def begins(self, node: NodeId, part: str, operation: str) -> None:
        """An agent begins. It is in flight already."""
        unit = self._unit_of.get(part)
        if unit is None:
            return
        self._is_alone(node, part, operation)
        if self.is_at_rest and operation in MOVING:
            raise Violation("A6", f"{node} {operation}s {part}, although nothing was changed and nothing has failed")
        if operation == "start":
            self._may_start(node, unit, part)
        elif operation == "stop":
            self._may_stop(node, unit, part)
        elif operation == "demote":
            self._may_demote(node, unit)
        if operation == "migrate_to":
            self._moving.add(part)
        elif operation in {"start", "stop"}:
            self._moving.discard(part)
        if operation in _DOWN:
            self._up.discard((node, part))
        if operation in _DOWN or operation == "demote":
            self._promoted.discard((node, part))

    def ended(self, node: NodeId, part: str, operation: str, rc: int | None, *, is_probe: bool = False) -> None:
        """An agent ended; `rc` is None when it was killed."""
        key = (node, part)
        if operation == "migrate_from" or (operation == "migrate_to" and rc != OCF_OK):
            self._moving.discard(part)
        if operation in _UP and rc in (OCF_OK, OCF_RUNNING_PROMOTED):
            self._up.add(key)
        if (operation == "promote" and rc == OCF_OK) or (operation == "monitor" and rc == OCF_RUNNING_PROMOTED):
            self._promoted.add(key)
        elif operation == "monitor" and is_probe:
            self._promoted.discard(key)  # After a failed probe its role is unknown.
        if operation == "stop" and rc != OCF_OK and not self._has_fencing:
            self._stuck.add(key)
        elif operation == "stop" or is_probe:
            self._stuck.discard(key)

    def _is_alone(self, node: NodeId, part: str, operation: str) -> None:
        others = self._where.in_flight(node, part)
        others.remove(operation)
        if others:
            raise Violation("A5", f"{node} {operation}s {part} during its {others}")

    # -- A2, and what may stop

    def _may_stop(self, node: NodeId, unit: Unit, part: str) -> None:
        if (node, part) in self._promoted:
            raise Violation("A2", f"{node} stops {part}, which is promoted, without a demote")
        at = unit.parts.index(part)
        behind = [other for other in unit.parts[at + 1 :] if self._where.is_active(node, other)]
        if behind:
            raise Violation("A4", f"{node} stops {part} before {behind}")
        if not self._where.is_active(node, part):
            return  # It was live-migrated, or died.
        for tie in self._ties:
            if tie.first is unit and not tie.is_promotion:
                self._is_free(node, tie)

    def _may_demote(self, node: NodeId, unit: Unit) -> None:
        for tie in self._ties:
            is_needed = tie.first is unit and tie.is_promotion and unit.promoted_max == 1
            if is_needed and not self._where.moves_role(node, tie):
                self._is_free(node, tie)

    def _is_free(self, node: NodeId, tie: Tie) -> None:
        """Has everything that needs `first` stopped? A node without a DC knows only of itself."""
        if self._where.acts_alone(node):
            return
        first, then, nodes = tie.first, tie.then, self._where.nodes()
        is_paired = then.is_clone and then.is_interleaved
        others = [other for other in nodes if other != node and self._where.has_power(other)]
        if first.is_clone and not (is_paired or tie.is_promotion) and any(self._is_whole(h, first) for h in others):
            return  # Another instance is enough.
        if first.is_clone:
            nodes = [node]  # As in Pacemaker, dependents elsewhere go on when one of several instances stops.
        active = [(h, part) for h in nodes for part in then.parts if self._where.is_active(h, part)]
        is_awaited = not first.is_clone and not then.is_clone and (then.is_collective or not first.is_collective)
        if not is_awaited:  # As in Pacemaker: nobody waits for a clone that cannot stop, for example.
            active = [key for key in active if not self._is_held(*key)]
        if active:
            raise Violation("A3", f"{node} stops or demotes {first.name}, which {active} need")

    def _is_held(self, node: NodeId, part: str) -> bool:
        """Can it not stop, or a later member of its group? After a live migration, the stop may fail on the source."""
        unit = self._unit_of[part]
        nodes = self._where.nodes() if unit.migrates else (node,)
        return any((at, other) in self._stuck for at in nodes for other in unit.parts[unit.parts.index(part) :])

    # -- what may start

    def _may_start(self, node: NodeId, unit: Unit, part: str) -> None:
        at = unit.parts.index(part)
        before = [other for other in unit.parts[:at] if not self._is_up(node, other)]
        if before:
            raise Violation("A4", f"{node} starts {part} before {before}")
        for tie in self._ties:
            if tie.then is unit and not self._is_ready(node, tie):
                raise Violation("A3", f"{node} starts {part} before {tie.first.name}")

    def _is_ready(self, node: NodeId, tie: Tie) -> bool:
        """Is `first` up, as far as the agents have reported?"""
        first, nodes = tie.first, self._where.nodes()
        if tie.is_promotion:
            is_under_way = any("promote" in self._where.in_flight(h, first.parts[0]) for h in nodes)
            return not is_under_way and any((h, first.parts[0]) in self._promoted for h in nodes)
        if first.is_clone and tie.then.is_clone and tie.then.is_interleaved:
            return self._is_whole(node, first)
        if self._moving.issuperset(first.parts):
            return True
        is_starting = any("start" in self._where.in_flight(h, part) for h in nodes for part in first.parts)
        return not is_starting and any(self._is_whole(h, first) for h in nodes)

    def _is_whole(self, node: NodeId, unit: Unit) -> bool:
        return all(self._is_up(node, part) for part in unit.parts)

    def _is_up(self, node: NodeId, part: str) -> bool:
        is_moving = MOVING.intersection(self._where.in_flight(node, part)) - {"promote", "demote"}
        return (node, part) in self._up and not is_moving
