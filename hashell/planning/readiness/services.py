"""Where services run, and what becomes of them. A service is a resource that is in no group, clone or bundle."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping

import msgspec

from hashell.outcomes.readiness import Fate, FateKind
from hashelld.cib.document import Cib
from hashelld.cib.resources import is_promotable, kept_unpromoted
from hashelld.cib.view import ClusterView
from hashelld.model.history import Role
from hashelld.model.ids import Millis, NodeId
from hashelld.policy.active import Active, active_in, observed
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Kind, Stage


class Running(msgspec.Struct, frozen=True):
    """What is active in a view."""

    services: dict[str, tuple[Active, ...]]
    """The active instances of each service, in the order of the configuration."""
    devices: frozenset[str]
    """The fencing devices that are started."""
    parts: dict[str, str]
    """For the name of each instance, the resource of which it is a copy. One copy keeps that resource up."""
    service_of: dict[str, str]
    """For the name of each instance, its service."""
    unmanaged: frozenset[str]
    """The services of which a part is not managed."""
    down: tuple[str, ...] = ()
    """The services of which a part should run, and works nowhere."""

    def moved(self, later: Situation) -> Running:
        """The same, but the services run where they do in a later situation, which may lack resources that rest."""
        return msgspec.structs.replace(self, services=_by_service(later, self.service_of))

    def without(self, nodes: Collection[NodeId], failed: Collection[tuple[str, NodeId]] = ()) -> Running:
        """The same, but nothing runs on these nodes, nor do the `failed` instances."""
        left = {
            name: tuple(one for one in active if one.node not in nodes and (one.resource, one.node) not in failed)
            for name, active in self.services.items()
        }
        return msgspec.structs.replace(self, services=left)

    def unpromoted(self, cib: Cib) -> list[str]:
        """The services that run and should have a promoted instance, but have none."""
        bare = (name for name, all_ in self.services.items() if all(one.role != Role.PROMOTED.value for one in all_))
        return [name for name in bare if is_promotable(cib, name) and name not in cib.derived(kept_unpromoted)]

    def missing(self, after: Running, service: str) -> str:
        """The first resource of a service that runs now, but nowhere afterwards; empty if there is none."""
        left = {self.parts[one.resource] for one in after.services.get(service, ())}
        gone = {self.parts[one.resource] for one in self.services[service]} - left
        return next((part for part in self.parts.values() if part in gone), "") if gone else ""


def running_in(view: ClusterView) -> Running:
    """What is active in a view, without resources that are no longer configured."""
    return running_of(observed(view))


def running_of(situation: Situation) -> Running:
    """The same for a situation whose histories were read."""
    parts: dict[str, str] = {}
    service_of: dict[str, str] = {}
    devices: set[str] = set()
    for item in situation.primitives():
        if item.is_device and item.active:
            devices.add(item.base_id)
        elif not item.is_device and not item.is_removed:
            parts[item.history_id] = item.top.id if item.top.kind is Kind.BUNDLE else item.base_id
            service_of[item.history_id] = item.top.id
    found = _by_service(situation, service_of)
    unmanaged = frozenset(item.top.id for item in situation.primitives() if not item.is_managed)
    counted = [item for item in situation.primitives() if item.history_id in parts]
    working = {parts[item.history_id] for item in counted if item.active and not item.is_failed}
    wanted = (item for item in counted if item.target is not Stage.STOPPED)
    down = (item.top.id for item in wanted if parts[item.history_id] not in working)
    return Running(found, frozenset(devices), parts, service_of, unmanaged, tuple(dict.fromkeys(down)))


def _by_service(situation: Situation, service_of: Mapping[str, str]) -> dict[str, tuple[Active, ...]]:
    services: dict[str, list[Active]] = {name: [] for name in service_of.values()}
    for one in active_in(situation):
        if one.resource in service_of:
            services[service_of[one.resource]].append(one)
    return {name: tuple(active) for name, active in services.items() if active}


def fates(before: Running, after: Running, up_ms: Mapping[tuple[str, NodeId], Millis]) -> Iterator[Fate]:
    """What becomes of each service that is affected. `up_ms`: when an instance was last started or promoted."""
    for service in dict.fromkeys((*before.services, *after.services)):
        old, new = before.services.get(service, ()), after.services.get(service, ())
        started = {one: up_ms[one.resource, one.node] for one in new if (one.resource, one.node) in up_ms}
        if old == new and not started:
            continue
        kind, meant = _kind(before, after, service, started)
        yield Fate(
            service=service,
            kind=kind,
            nodes=tuple(dict.fromkeys(one.node for one in meant)),
            after_ms=None if kind.is_down else max((started[one] for one in meant if one in started), default=None),
            is_managed=service not in before.unmanaged,
            placement=tuple((one.resource, one.node, one.role) for one in new),
        )


def _kind(
    before: Running, after: Running, service: str, started: Collection[Active]
) -> tuple[FateKind, Collection[Active]]:
    """What becomes of a service, and the instances that this is about."""
    old, new = before.services.get(service, ()), after.services.get(service, ())
    if not old:
        return FateKind.STARTS, new
    if before.missing(after, service):
        return FateKind.DOWN, ()
    promoted = [one for one in new if one.role == Role.PROMOTED.value]
    if not promoted and any(one.role == Role.PROMOTED.value for one in old):
        return FateKind.NOT_PROMOTED, new
    if fresh := [one for one in promoted if one in started]:
        return FateKind.PROMOTED, fresh
    if any(one in old and one not in started for one in new) and _has_copies(before, old):
        return FateKind.GOES_ON, new
    if arrived := [one for one in started if one not in old]:
        return FateKind.MOVES, arrived
    return (FateKind.RESTARTS, started) if started else (FateKind.GOES_ON, new)


def _has_copies(running: Running, active: tuple[Active, ...]) -> bool:
    return len({running.parts[one.resource] for one in active}) < len(active)
