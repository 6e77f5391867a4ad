"""The services of an imported configuration: where they run, and how they are kept there during the move. Pure."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator, Mapping
from ipaddress import ip_address
from typing import Final

from msgspec.structs import replace

from hashell.editing.setting import set_property
from hashell.migration.live.steps import FROZEN
from hashelld.cib.document import Cib
from hashelld.cib.edit import apply
from hashelld.cib.moves import ban
from hashelld.cib.properties import MAINTENANCE, STOP_ALL
from hashelld.cib.resources import containers_of, is_device, with_members
from hashelld.forecast.course import Placement
from hashelld.model.addresses.floating import address_parameter
from hashelld.model.addresses.hosts import is_address
from hashelld.model.constraint import Location
from hashelld.model.ids import ConstraintId, ResourceId
from hashelld.model.number import is_number
from hashelld.model.resource import Group, Primitive
from hashelld.model.wording import listed


_SCRIPTS: Final = ("lsb", "heartbeat")
"""The classes of agents that keep no state of their own, so a probe also finds what another cluster has started."""
_UNFENCED: Final = {name: value for name, value in FROZEN.items() if name != MAINTENANCE}
Addresses = Mapping[str, Collection[str]]
"""The addresses that each node has."""


def services_in(cib: Cib) -> dict[str, list[Primitive]]:
    """The groups and single resources, each with its primitives. Clones only serve them, as checks and scripts."""
    outermost = (one for one in cib.resources if isinstance(one, Group | Primitive) and not containers_of(cib, one.id))
    primitives = [one for one in cib.resources if isinstance(one, Primitive)]
    return {
        one.id: [member for member in primitives if member.id in with_members(cib, [one.id])]
        for one in outermost
        if not is_device(cib, one)
    }


def holders_of(cib: Cib, held: Addresses) -> dict[str, list[str]]:
    """For each service that has addresses, the nodes that have one of them."""
    own = {node: {ip_address(one) for one in addresses if is_address(one)} for node, addresses in held.items()}
    holders = {}
    for service, members in services_in(cib).items():
        wanted = {ip_address(one) for member in members for one in _addresses_of(member)}
        # Each network may have the same link-local address, and a node may have it for good.
        if floating := {one for one in wanted if not one.is_link_local}:
            holders[service] = [node for node in own if own[node] & floating]
    return holders


def _addresses_of(primitive: Primitive) -> list[str]:
    """It may have another one on each node."""
    parameter = address_parameter(primitive.agent)
    values = (pair.value or "" for one in primitive.params for pair in one.pairs if pair.name == parameter)
    return [address for value in values if is_address(address := value.partition("/")[0])]


def located(cib: Cib, held: Addresses, probed: Placement = ()) -> dict[str, str]:
    """The node of each service that is found: that of its addresses, or else the one with most of its members."""
    holders, places = holders_of(cib, held), {}
    for service, members in services_in(cib).items():
        names = {member.id for member in members}
        counts = Counter(node for resource, node, _role in probed if resource in names)
        best = holders.get(service, [node for node, count in counts.items() if count == max(counts.values())])
        if len(best) == 1:
            places[service] = str(best[0])
    return places


def misplaced(cib: Cib, held: Addresses) -> Iterator[str]:
    """The services that the old cluster does not run on exactly one node."""
    for service, nodes in holders_of(cib, held).items():
        if len(nodes) != 1:
            yield f"the address of {service} is on {listed(nodes) or 'no node'}, so the old cluster is not well"


def unseen_scripts(cib: Cib, places: Mapping[str, str], probed: Placement) -> Iterator[str]:
    """The old cluster had no monitors, so nobody has noticed if a script is wrong about its service."""
    running = {(resource, node) for resource, node, _role in probed}
    for service, node in places.items():
        for member in services_in(cib)[service]:
            if member.agent is not None and member.agent.standard in _SCRIPTS and (member.id, node) not in running:
                yield (
                    f"{node}: the status action of {member.agent} says that it does not run, although {service} is "
                    "there. hashelld would take that for a failure: start the service, or correct the script"
                )


def rising_s(cib: Cib) -> float:
    """How long the slowest check may need to count as good, because it has to succeed several times."""
    longest_ms = 0
    for one in (one for one in cib.resources if isinstance(one, Primitive)):
        rises = [pair.value or "" for values in one.params for pair in values.pairs if pair.name == "rise"]
        interval_ms = max((operation.interval_ms for operation in one.operations), default=0)
        longest_ms = max([longest_ms, *(int(rise) * interval_ms for rise in rises if is_number(rise))])
    return longest_ms / 1000


def frozen(cib: Cib) -> Cib:
    """The configuration with which hashelld only looks."""
    return _with_properties(cib, FROZEN)


def pinned(cib: Cib, places: Mapping[str, str]) -> Cib:
    """The configuration that starts each service where it ran. Nobody can be fenced, so nothing may fail over."""
    bans = (
        replace(ban(ResourceId(service), node.id), id=ConstraintId(f"import-{service}-not-on-{node.id}"))
        for service, place in places.items()
        for node in cib.nodes
        if node.id != place
    )
    return _with_properties(Cib((*cib.objects, *bans)), _UNFENCED)


def emptied(cib: Cib) -> Cib:
    """The configuration that stops everything."""
    return _with_properties(cib, {**_UNFENCED, STOP_ALL: "true"})


def would_run_twice(
    cib: Cib, places: Mapping[str, str], running: Collection[tuple[str, str]], unknown: Collection[tuple[str, str]]
) -> list[str]:
    """What must keep the old cluster from starting, of the primitives that run on a node, or whose probe has failed.

    On the preferred node of its service, Heartbeat takes over what it finds. Anywhere else, it starts a second copy.
    """
    found: list[str] = []
    for service, members in services_in(cib).items():
        names = {member.id for member in members}
        homes = {one.node for one in cib.constraints if isinstance(one, Location) and one.resource == service}
        doubted = ((name, node) for name, node in unknown if places.get(service, node) == node)
        found += (f"{name} on {node}" for name, node in (*running, *doubted) if name in names and node not in homes)
    return list(dict.fromkeys(found))


def _with_properties(cib: Cib, values: Mapping[str, str]) -> Cib:
    for name, value in values.items():
        cib = apply(cib, set_property(cib, name, value))
    return cib
