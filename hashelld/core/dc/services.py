"""Resources as the DC follows them between plans: what the configuration says, and what an operation means.

- A service is a primitive with all its instances. A promotable one works only where it is promoted.
- The rules of the configuration are not evaluated here. For incidents, an approximate answer does no harm.
"""

from __future__ import annotations

from collections import UserDict
from collections.abc import Iterable, Sequence
from collections.abc import Set as AbstractSet
from enum import Enum
from typing import Final

import msgspec

from hashelld.cib.document import Cib
from hashelld.cib.relations import With, is_required, relations_of
from hashelld.cib.resources import effective_agent, is_device, is_promotable, outermost_of, parents_of, promoted_max_of
from hashelld.cib.restarts import is_restart_stop
from hashelld.model.history import OCF_ERR_INSTALLED, OCF_NOT_RUNNING, OCF_RUNNING_PROMOTED, ActionResult, OpStatus
from hashelld.model.ids import NodeId, without_number
from hashelld.model.resource import Bundle, Clone, Primitive, value_of
from hashelld.policy.attributes import Attributes
from hashelld.policy.state.operations import implicit_operation, read_operations


_OFF_ROLES: Final = frozenset({"stopped"})
_UNPROMOTED_ROLES: Final = _OFF_ROLES | {"started", "unpromoted", "slave"}


class Change(Enum):
    """What a successful operation means for a service."""

    UP = "up"
    DOWN = "down"
    NONE = "none"


class Gap(msgspec.Struct, frozen=True):
    """The beginning of an interruption of a service. It becomes an outage, unless the service is not wanted back."""

    at_ms: int
    """When the service stopped working, by the DC's clock."""
    node: NodeId
    told_ms: int
    """The time from which the outage gets its id: by the node's own clock, if the node reported it."""
    reason: str
    is_planned: bool = False


class Service(msgspec.Struct, omit_defaults=True):
    """Where a primitive works, with all its instances; for a promotable clone, where it is promoted."""

    up: dict[NodeId, int] = {}
    """Where it works, and since when."""
    found: set[NodeId] = set()
    """The nodes on which no DC saw it start, so that it may have worked there for longer."""
    assumed_off: dict[NodeId, int] = {}
    """The lost, unfenced nodes on which it was working, and since when: it may still work there."""
    gap: Gap | None = None
    """It was stopped while it is wanted, and has not been started again yet."""
    first: tuple[NodeId, int] | None = None
    """Where and when it came up first since all daemons were stopped."""

    def shifted(self, by_ms: int) -> Service:
        """The same by a clock that is so much ahead."""
        return Service(
            up={node: since_ms + by_ms for node, since_ms in self.up.items()},
            found=self.found,
            assumed_off={node: since_ms + by_ms for node, since_ms in self.assumed_off.items()},
            gap=None if self.gap is None else msgspec.structs.replace(self.gap, at_ms=self.gap.at_ms + by_ms),
            first=None if self.first is None else (self.first[0], self.first[1] + by_ms),
        )


class Services(UserDict[str, Service]):
    """All services by name; one that is not known yet is made. Whoever gets one may change it, so that is noted."""

    def __init__(self) -> None:
        self._touched: dict[str, None] = {}
        super().__init__()

    def __getitem__(self, name: str) -> Service:
        if name not in self.data:
            self.data[name] = Service()
        self._touched[name] = None
        return self.data[name]

    def __setitem__(self, name: str, service: Service) -> None:
        self.data[name], self._touched[name] = service, None

    def __delitem__(self, name: str) -> None:
        del self.data[name]
        self._touched[name] = None

    def take_touched(self) -> Iterable[str]:
        """The names of those that were read, set or deleted since this was called last."""
        touched, self._touched = self._touched, {}
        return touched


class Nature(msgspec.Struct, frozen=True):
    """What the configuration says about a service."""

    is_promotable: bool = False
    is_single: bool = False
    """It may work on one node only."""
    is_stopped: bool = True
    """It is not configured, or stopped on purpose."""
    is_wanted: bool = False
    """It is configured, and is to work: a promotable one is to be promoted."""
    is_device: bool = False
    """It is a fencing device: it serves nobody, and may work on two nodes, or on none for a moment."""


def nature_of(cib: Cib, name: str) -> Nature:
    """Read the nature of a primitive, with everything that contains it."""
    primitive = cib.find(name)
    if not isinstance(primitive, Primitive):
        return Nature()
    chain = [primitive, *parents_of(cib, name)]
    has_roles = is_promotable(cib, name)
    # A service that is being restarted is still wanted.
    roles = {(value_of(one.meta, "target-role") or "").lower() for one in chain if not is_restart_stop(one)}
    return Nature(
        is_promotable=has_roles,
        is_single=promoted_max_of(cib, chain[-1].id) == 1
        if has_roles
        else not any(isinstance(resource, Clone | Bundle) for resource in chain),
        is_stopped=not roles.isdisjoint(_OFF_ROLES),
        is_wanted=roles.isdisjoint(_UNPROMOTED_ROLES if has_roles else _OFF_ROLES),
        is_device=is_device(cib, primitive),
    )


def company_of(cib: Cib, name: str) -> AbstractSet[str]:
    """The outermost resources that change their node together with a resource: its own, and those colocated with it."""
    outermost = outermost_of(cib, name)
    return cib.derived(_companies).get(outermost, {outermost})


def _companies(cib: Cib) -> dict[str, set[str]]:
    """A clone ties nothing together, because each resource may run with another instance."""
    found: dict[str, set[str]] = {}
    for one in relations_of(cib):
        tied = {outermost_of(cib, name) for name in (*one.resources, *one.needed)}
        has_clone = any(isinstance(cib.find(name), Clone | Bundle) for name in tied)
        if isinstance(one, With) and is_required(one) and not has_clone:
            company: set[str] = set().union(*(found.get(name, {name}) for name in tied))
            found |= dict.fromkeys(company, company)
    return found


class Ignoring:
    """Tells which failures the configuration says to ignore."""

    def __init__(self) -> None:
        self._read: tuple[Cib, Attributes] | None = None

    def covers(self, cib: Cib, result: ActionResult) -> bool:
        """Has the operation with this result on-fail=ignore?"""
        primitive = cib.find(without_number(result.resource))
        if not isinstance(primitive, Primitive):
            return False
        if self._read is None or self._read[0] is not cib:
            self._read = cib, Attributes(cib, result.ended_ms)
        attributes, agent, key = self._read[1], effective_agent(cib, primitive), (result.operation, result.interval_ms)
        written = read_operations(attributes, primitive, agent, None).get(key)
        return (written or implicit_operation(attributes, agent, *key, {})).on_fail == "ignore"


def keeps_apart(cib: Cib) -> bool:
    """Does a colocation keep resources apart? Then a start may be wrong because of one that is not probed yet."""
    return any(isinstance(one, With) and one.score < 0 for one in relations_of(cib))


def change_by(result: ActionResult, *, is_promotable: bool) -> Change:
    """What a successful operation means for the service."""
    match result.operation:
        case "start" | "migrate_from":
            return Change.NONE if is_promotable else Change.UP
        case "promote":
            return Change.UP
        case "demote" | "stop":
            return Change.DOWN
        case "monitor" if result.rc == OCF_NOT_RUNNING:
            return Change.DOWN
        case "monitor":
            return Change.DOWN if is_promotable and result.rc != OCF_RUNNING_PROMOTED else Change.UP
        case _:
            return Change.NONE


def is_result(result: ActionResult) -> bool:
    """Does the result tell the state of the resource? Not if it is pending or cancelled, or a probe found no agent."""
    is_absent = result.is_probe and result.rc == OCF_ERR_INSTALLED
    return result.status not in (OpStatus.PENDING, OpStatus.CANCELLED) and not is_absent


def new_results(before: Sequence[ActionResult], now: Sequence[ActionResult]) -> Sequence[ActionResult]:
    """The results of a node that are new. Its newest ones come last, so that few have to be compared."""
    newest = next((result for result in reversed(before) if result.status is not OpStatus.PENDING), None)
    if newest is None:
        return now
    for count, result in enumerate(reversed(now)):
        if result == newest:
            return now[len(now) - count :]
    known = frozenset(before)
    return [result for result in now if result not in known]
