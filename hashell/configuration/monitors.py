"""The operations that agents advise, and the monitors that a typed primitive gets from them.

Units, scripts and agents that are not installed on this machine are monitored every 20 s, and fencing devices every 60
s.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Collection, Iterable
from typing import Final

from msgspec.structs import replace

from hashelld.cib.document import OP_DEFAULTS, Cib
from hashelld.cib.resources import effective_agent, is_promotable
from hashelld.model.agents.metadata import AdvisedAction, Metadata
from hashelld.model.agents.units import UNIT_CLASSES, UNIT_TIMEOUT
from hashelld.model.duration import free_interval, parse_duration
from hashelld.model.resource import Agent, NvPair, Operation, Primitive
from hashelld.policy.attributes import Attributes
from hashelld.policy.rules import Facts
from hashelld.policy.state.operations import declines_monitor, implicit_operation


MONITOR: Final = "monitor"
LEVEL: Final = "OCF_CHECK_LEVEL"
PROMOTED: Final = "Promoted"
ROLES: Final = {"master": PROMOTED, "slave": "Unpromoted"} | {
    name.lower(): name for name in (PROMOTED, "Unpromoted", "Started", "Stopped")
}
_INTERVAL: Final = "60s"
"""Of a monitor for which the agent advises none."""
_UNDESCRIBED_INTERVAL: Final = "20s"
"""Of the monitor of a unit, a script, or an agent whose metadata cannot be read."""
_ROLE_COUNT: Final = 3
"""Stopped, Unpromoted and Promoted: so many monitors of a primitive may compete for an interval."""

Options = dict[str, str]


def interval_of(name: str) -> str:
    """The interval of an operation for which none is given."""
    return _INTERVAL if name == MONITOR else "0s"


def advised_options(actions: Iterable[AdvisedAction]) -> list[Options]:
    """The options of each advised operation. There is always a monitor, and recurring ones never share an interval."""
    found = [_as_options(action) for action in actions]
    if not any(one["name"] == MONITOR for one in found):
        found.append({"name": MONITOR, "interval": _INTERVAL})
    taken: dict[str, set[int]] = {}
    for one in found:
        used = taken.setdefault(one["name"], set())
        one["interval"] = free_interval(one["interval"], used)
        used.add(parse_duration(one["interval"]) or 0)
    return found


def _as_options(action: AdvisedAction) -> Options:
    interval = action.interval or interval_of(action.name)
    advised = {"name": action.name, "interval": interval, "timeout": action.timeout}
    advised["start-delay"] = action.start_delay
    if action.depth not in ("", "0"):
        advised[LEVEL] = action.depth
    role = ROLES.get(action.role.lower(), action.role)
    return {name: value for name, value in {**advised, "role": role}.items() if value}


class Monitors:
    """Gives the primitives of a configuration the monitors that they lack. `is_own`: hashelld runs them."""

    def __init__(self, cib: Cib, metadata_of: Callable[[Agent], Metadata | None], *, is_own: bool) -> None:
        self._cib, self._metadata_of, self._is_own = cib, metadata_of, is_own
        self._attributes = Attributes(cib, time.time_ns() // 1_000_000, is_own=is_own)

    def completed(self, primitive: Primitive, *, is_typed: bool) -> Primitive:
        """The primitive with a monitor for each role, unless it says that there shall be none.

        A primitive that is not typed now only gets one for the promoted role, and only beside another monitor. One
        that refers to the operations of another can have none of its own.
        """
        agent = effective_agent(self._cib, primitive)
        if agent is None or primitive.operations_ref or declines_monitor(self._attributes, primitive, agent):
            return primitive
        roles = {_role(one.option("role")) for one in self._recurring(primitive)} - {"Stopped"}
        lacking = []
        if is_typed and roles <= {PROMOTED}:
            lacking.append("")
        if roles and PROMOTED not in roles and is_promotable(self._cib, primitive.id):
            lacking.append(PROMOTED)
        elif is_typed and not roles and (self._can_promote(agent) or is_promotable(self._cib, primitive.id)):
            lacking.append(PROMOTED)  # The clone may come in a later commit.
        for role in lacking:
            if monitor := self._advised(agent, role, [one.interval_ms for one in self._recurring(primitive)]):
                primitive = _with_monitor(primitive, monitor)
        return primitive

    def without_advised(self, primitive: Primitive, role: str | None, interval: str) -> Primitive:
        """The primitive without the advised monitors that give way to a `monitor` statement.

        That is the one with the same interval, which would be refused, and the one for the role, whose timeout may be
        too short.
        """
        agent = effective_agent(self._cib, primitive)
        if agent is None:
            return primitive
        typed_role = "" if _role(role) in ("Started", "Unpromoted") else _role(role)

        def gives_way(one: Operation) -> bool:
            is_for_role = _role(one.option("role")) == typed_role
            is_in_way = one.interval_ms == parse_duration(interval) or is_for_role
            return is_in_way and self._is_advised(agent, one)

        return replace(primitive, operations=tuple(one for one in primitive.operations if not gives_way(one)))

    def longer_timeout(self, primitive: Primitive, role: str | None, interval: str) -> str | None:
        """The advised timeout of a monitor, if the default is shorter."""
        agent = effective_agent(self._cib, primitive)
        if agent is None or self._metadata_of(agent) is None:
            return None
        advised = self._advised(agent, PROMOTED if _role(role) == PROMOTED else "")
        timeout = advised.option("timeout") if advised else None
        default = implicit_operation(self._attributes, agent, MONITOR, parse_duration(interval) or 0, {})
        return timeout if (parse_duration(timeout or "") or 0) > default.timeout_ms else None

    def _can_promote(self, agent: Agent) -> bool:
        """Does the agent say that it can promote?"""
        metadata = self._metadata_of(agent)
        return metadata is not None and any(one.name == "promote" for one in metadata.actions)

    def _advised(self, agent: Agent, role: str, used: Collection[int] = ()) -> Operation | None:
        """The monitor for the promoted role, or without a role for all others; its interval is not in `used`.

        None for a fencing agent that cannot monitor: the device would fail.
        """
        metadata = self._metadata_of(agent)
        if metadata is None:
            options = {"interval": _INTERVAL if agent.standard == "stonith" else _UNDESCRIBED_INTERVAL}
            if not (self._is_own and agent.standard in UNIT_CLASSES):  # hashelld takes the timeouts of a unit.
                options["timeout"] = UNIT_TIMEOUT
        else:
            actions = [one for one in metadata.actions if one.name == MONITOR]
            if agent.standard == "stonith" and metadata.actions and not actions:
                return None
            options = min(advised_options(actions), key=lambda one: _unfitness(one, role))
        interval_ms = parse_duration(options["interval"]) or parse_duration(_INTERVAL) or 0
        pairs = [NvPair("interval", free_interval(f"{max(interval_ms // 1000, 1)}s", used))]
        default = implicit_operation(self._attributes, agent, MONITOR, interval_ms, {})
        timeout_ms = parse_duration(options.get("timeout", "")) or 0
        if timeout_ms and (timeout_ms > default.timeout_ms or not self._has_timeout(agent, interval_ms)):
            pairs.append(NvPair("timeout", options["timeout"]))
        if parse_duration(options.get("start-delay", "")):
            pairs.append(NvPair("start-delay", options["start-delay"]))
        if role:
            pairs.append(NvPair("role", role))
        return Operation(MONITOR, tuple(pairs))

    def _is_advised(self, agent: Agent, operation: Operation) -> bool:
        """Is it an advised monitor? Its interval may have been raised, because other monitors had it."""
        role = PROMOTED if operation.option("role") == PROMOTED else ""
        used: list[int] = []
        while len(used) < _ROLE_COUNT and (advised := self._advised(agent, role, used)):
            if advised == operation:
                return True
            used.append(advised.interval_ms)
        return False

    def _has_timeout(self, agent: Agent, interval_ms: int) -> bool:
        """Does op_defaults set a timeout for such a monitor?"""
        facts = Facts(self._attributes.now_ms, agent=agent, operation=MONITOR, interval_ms=interval_ms)
        return "timeout" in self._attributes.defaults(OP_DEFAULTS, facts)

    def _recurring(self, primitive: Primitive) -> list[Operation]:
        return [one for one in self._attributes.operations(primitive) if one.name == MONITOR and one.interval_ms]


def _role(written: str | None) -> str:
    return ROLES.get((written or "").lower(), "")


def _unfitness(advised: Options, role: str) -> tuple[bool, ...]:
    """The key by which the best advice for a role comes first: that of the role, recurring, and not a deep check."""
    its_role = advised.get("role", "")
    is_for_other = its_role == "Stopped" or (its_role == PROMOTED) != (role == PROMOTED)
    return is_for_other, not parse_duration(advised["interval"]), LEVEL in advised


def _with_monitor(primitive: Primitive, monitor: Operation) -> Primitive:
    """Add a monitor. If one was typed for its role without an interval, that one recurs instead."""
    operations = list(primitive.operations)
    for at, one in enumerate(operations):
        is_idle = one.name == MONITOR and parse_duration(one.option("interval") or "0") == 0
        if is_idle and _role(one.option("role")) == _role(monitor.option("role")):
            typed = {pair.name: pair for pair in one.options if pair.name != "interval"}
            options = {pair.name: pair for pair in monitor.options} | typed
            operations[at] = replace(one, options=tuple(options.values()))
            return replace(primitive, operations=tuple(operations))
    return replace(primitive, operations=(*operations, monitor))
