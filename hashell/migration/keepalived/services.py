"""Brings the files of all nodes together: which routers are the same, and what is assumed of a node without a file."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from ipaddress import ip_address
from typing import Final

from hashell.migration.keepalived.addresses import ADDRESS, Member
from hashell.migration.keepalived.priorities import can_move, guessed, weighted
from hashell.migration.keepalived.routers import OWNER, Router
from hashelld.model.wording import listed


Service = dict[str, Router]
"""The router of each node on which it may run."""


def _addresses(router: Router) -> set[str]:
    """Without link-local addresses: each network may have the same one."""
    found = (member.params["ip"] for member in router.members if member.agent == ADDRESS)
    return {address for address in found if not ip_address(address).is_link_local}


_SIGNS: Final[tuple[Callable[[Router, Router], bool], ...]] = (
    lambda one, other: bool(_addresses(one) & _addresses(other)),
    lambda one, other: one.router_id == other.router_id != "",
    lambda one, other: one.name == other.name,
)
"""How the routers of two nodes are known to be the same, surest first. keepalived itself does not compare names."""


def services_of(routers: Mapping[str, list[Router]], nodes: Sequence[str]) -> list[Service]:
    """All services that are worth a resource. A node without a file gets those of the first node."""
    services: list[Service] = []
    for node, found in routers.items():
        _join(services, node, found)
    unknown = [node for node in nodes if node not in routers]
    for service in services:
        if unknown:
            _guess(service, unknown)
        elif lacking := [node for node in nodes if node not in service]:
            first = first_of(service)
            text = f"it can never move to {listed(lacking)}, whose file does not have it; the same holds in keepalived"
            first.entry.notice(f"{first.entry.word} {first.name}: {text}")
        _warn_of_weights(service)
    return [service for service in services if _does_something(service)]


def _join(services: list[Service], node: str, routers: list[Router]) -> None:
    waiting = list(routers)
    for is_same in _SIGNS:
        for router in list(waiting):
            free = (service for service in services if node not in service)
            match = next((service for service in free if is_same(first_of(service), router)), None)
            if match is not None:
                match[node] = router
                waiting = [other for other in waiting if other is not router]
    for router in waiting:
        twin = next((one for one in map(first_of, services) if _addresses(one) & _addresses(router)), None)
        if twin is None:
            services.append({node: router})
        else:
            text = f"{router.entry.word} {router.name}: {twin.name} at {twin.entry.where} has one of its addresses"
            router.entry.lose(f"{text}, so it is lost. An address must be in one instance, grouped alike on all nodes")


def first_of(service: Service) -> Router:
    """The router that gives the service its name."""
    return next(iter(service.values()))


def _guess(service: Service, unknown: list[str]) -> None:
    known = first_of(service)
    other = guessed(known)
    if known.master is not None and known.priority != OWNER:
        known.master.carry()
    service.update(dict.fromkeys(unknown, other))
    text = f"{known.entry.word} {known.name}: priority {other.priority} for {listed(unknown)} is a guess"
    why = ", so that a failed check moves the address" if weighted(known) and other.delay_ms is not None else ""
    same = "interfaces, checks and scripts are assumed to be the same there"
    known.entry.notice(f"{text}{why}; {same}. Better add that node's file: {unknown[0]}=FILE")


def _warn_of_weights(service: Service) -> None:
    """Warn of weights that can never move the address away from the best node that tracks the check."""
    if len(service) <= 1:
        return
    priorities = listed([f"{router.priority} on {node}" for node, router in service.items()])
    seen = set()
    for node, router in sorted(service.items(), key=lambda item: -item[1].priority):
        for track in weighted(router):
            if track.key not in seen and not can_move(track, node, service):
                stays = all(other.delay_ms is None for name, other in service.items() if name != node)
                why = "no node takes over with nopreempt" if stays else f"the priorities are {priorities}"
                text = f"weight {track.weight} can never move anything away from {node}, here as in keepalived: {why}"
                track.entry.notice(f"{text}. Without a weight, a failure moves the address")
            seen.add(track.key)


def _does_something(service: Service) -> bool:
    if any(router.members or any(one.params for one in router.scripts) for router in service.values()):
        return True
    for router in service.values():
        text = f"{router.entry.word} {router.name}: it has no address and no notify script, so nothing is made of it"
        router.entry.lose(f"{text}. If a program follows its state, call that from notify_master and notify_backup")
    return False


def members_of(service: Service) -> list[dict[str, Member]]:
    """Each address and route, on each node. Nodes in different networks may have different ones in the same place."""
    node, first = next(iter(service.items()))
    found = [{node: member} for member in first.members]
    for other, router in list(service.items())[1:]:
        waiting = list(router.members)
        for field in ("name", "agent"):
            for each in (each for each in found if other not in each):
                known = getattr(next(iter(each.values())), field)
                at = next((at for at, member in enumerate(waiting) if getattr(member, field) == known), None)
                if at is not None:
                    each[other] = waiting.pop(at)
        found += [{other: member} for member in waiting]
    for each in found:
        _tell_differences(each, service)
    return found


def _tell_differences(each: dict[str, Member], service: Service) -> None:
    first = next(iter(each.values()))
    lacking = [node for node in service if node not in each]
    if lacking:
        first.entry.notice(f"the file of {listed(lacking)} does not have it; here it moves there with the others")
        each.update(dict.fromkeys(lacking, first))
    for node, member in each.items():
        if member.name != first.name:
            member.entry.notice(f"on {node}, it takes the place of the line at {first.entry.where}")
