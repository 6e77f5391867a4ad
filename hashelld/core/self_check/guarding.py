"""Tells which resources only the cluster may start on this node."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from itertools import pairwise

from hashelld.agents.needs import Guarding, Service, guard_key
from hashelld.cib.document import Cib
from hashelld.cib.holds import is_hold
from hashelld.cib.maintenance import may_leave_running
from hashelld.cib.moves import REBUILD
from hashelld.cib.relations import With, is_required, relations_of, resources_in
from hashelld.cib.resources import is_promotable, is_set_unmanaged, outermost_of, with_members
from hashelld.cib.view import Unmanaged
from hashelld.core.state import NodeState
from hashelld.model.constraint import Location
from hashelld.model.ids import NodeId, without_number
from hashelld.model.resource import Clone, Group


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
    shared, leaders = frozenset(one for one in keys if cloned.issuperset(services[one])), _leaders(cib)
    together = {guard_key(name, one.agent): leaders[name] for one in keys for name in services[one] if name in leaders}
    return Guarding(keys, shared, frozenset(free), together)


def _leaders(cib: Cib) -> dict[str, str]:
    """For each resource that must share its node with others, the first one of these. A clone ties nothing together."""
    links: dict[str, list[str]] = {}
    for one in relations_of(cib):
        if isinstance(one, With) and is_required(one):
            named = (*one.resources, *one.needed)
            if isinstance(one.source, Group) or not any(_is_cloned(cib, name) for name in named):
                for first, second in pairwise(sorted(with_members(cib, named))):
                    links.setdefault(first, []).append(second)
                    links.setdefault(second, []).append(first)
    leaders: dict[str, str] = {}
    for leader in links:
        left = [leader]
        while left:
            if (name := left.pop()) not in leaders:
                leaders[name] = leader
                left += links[name]
    return leaders


def _is_cloned(cib: Cib, name: str) -> bool:
    return isinstance(cib.find(outermost_of(cib, name)), Clone)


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
