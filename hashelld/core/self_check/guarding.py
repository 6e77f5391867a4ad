"""Tells which resources only the cluster may start on this node."""

from __future__ import annotations

from collections.abc import Callable, Mapping

from hashelld.agents.needs import Guarding, Service, guard_key
from hashelld.cib.document import Cib
from hashelld.cib.holds import is_hold
from hashelld.cib.maintenance import may_leave_running
from hashelld.cib.moves import REBUILD
from hashelld.cib.relations import resources_in
from hashelld.cib.resources import is_promotable, is_set_unmanaged, with_members
from hashelld.cib.view import Unmanaged
from hashelld.core.state import NodeState
from hashelld.model.constraint import Location
from hashelld.model.ids import NodeId, without_number
from hashelld.model.resource import Clone


class GuardedResources:
    """`told` returns what the DC says is unmanaged; None without a DC."""

    def __init__(self, state: NodeState, told: Callable[[], Unmanaged | None]) -> None:
        self._state, self._told = state, told
        self._basis: tuple[Cib, Mapping[Service, list[str]], Unmanaged] | None = None
        self.guarding: Guarding | None = None
        """None until it is known. The guard that the node has then stays as it is."""

    def follow(self, services: Mapping[Service, list[str]]) -> None:
        """Without a DC nothing changes: the node's configuration may be old, and the resources may run elsewhere."""
        state, told = self._state, self._told()
        if told is None or state.is_arbiter(state.node):
            return
        cib, before = state.log.cib, self._basis
        if before is None or before[0] is not cib or before[1] is not services or before[2] != told:
            self._basis = cib, services, told
            guarding = guarding_of(cib, state.node, services, told)
            if guarding != self.guarding:
                self.guarding = guarding


def guarding_of(cib: Cib, node: NodeId, services: Mapping[Service, list[str]], told: Unmanaged) -> Guarding:
    """An unmanaged resource may be meant to start at boot. One in maintenance is not: it may run on another node."""
    lifted = {without_number(name) for name in set(told.resources).difference(told.resumed)}
    left_out = {name for name in lifted if is_set_unmanaged(cib, name)} | _unprobed(cib, node)
    clones = (one.id for one in cib.resources if isinstance(one, Clone) and not is_promotable(cib, one.id))
    cloned = with_members(cib, clones)
    is_in_maintenance = may_leave_running(cib, node, has_watchdog=False)
    keys: dict[Service, tuple[str, ...]] = {}
    free: set[str] = set()
    for service, names in services.items():
        if guarded := [name for name in names if name not in left_out]:
            keys[service] = tuple(guard_key(name, service.agent) for name in guarded)
            free.update(guard_key(name, service.agent) for name in guarded if is_in_maintenance or name in lifted)
    return Guarding(keys, frozenset(one for one in keys if cloned.issuperset(services[one])), frozenset(free))


def _unprobed(cib: Cib, node: NodeId) -> frozenset[str]:
    """The resources that a user's location may keep from being probed here. A server of that name is the node's own."""
    never: set[str] = set()
    exclusive: set[str] = set()
    exclusive_here: set[str] = set()
    for one in cib.constraints:
        if not isinstance(one, Location) or not one.options or is_hold(one) or one.id.startswith(REBUILD):
            continue
        discovery = dict(one.options).get("resource-discovery", "").strip().lower()
        names = [each.id for each in cib.resources] if one.pattern else resources_in(cib, one)
        if discovery == "never" and one.node in (None, node):
            never.update(names)
        elif discovery == "exclusive":
            (exclusive_here if one.node == node else exclusive).update(names)
    return with_members(cib, never | (exclusive - exclusive_here))
