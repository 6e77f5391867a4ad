"""Routes that meet another one with the same destination.

keepalived puts its route in front. The agent Route cannot add it, and if it finds that the kernel's route to a network
of the node fits, it takes that for its own and deletes it at a stop. Two routes to the halves of the network do what
keepalived did: they are more specific, and so come first.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from ipaddress import IPv4Interface, IPv4Network, IPv6Interface, IPv6Network, ip_interface
from typing import Final

from msgspec.structs import replace

from hashell.migration.keepalived.addresses import ROUTE, Member
from hashell.migration.keepalived.syntax import Statement


Interface = IPv4Interface | IPv6Interface
_MAIN_TABLE: Final = "254"


def addresses_in(top: Statement, own: str) -> list[Interface]:
    """The addresses that a node has or may get, as far as its file and its `own` address tell."""
    blocks = top.all("static_ipaddress")
    for instance in top.all("vrrp_instance"):
        blocks += instance.all("virtual_ipaddress", "virtual_ipaddress_excluded")
    return _read((own.partition("%")[0], *(line.key for block in blocks for line in block.inner)))


def beside_others(members: Iterable[Member], addresses: Sequence[Interface]) -> Iterator[Member]:
    """The members, with each route to a network of the node in two halves. Other clashes are told."""
    seen: set[tuple[IPv4Network | IPv6Network, str]] = set()
    for member in members:
        found = _read([member.params["destination"]]) if member.agent == ROUTE else []
        if not found:
            yield member
            continue
        network, table = found[0].network, member.params.get("table", "main")
        table = "main" if table == _MAIN_TABLE else table
        if (network, table) in seen:
            member.entry.notice(f"it cannot start beside the earlier route to {network}: keep one of them")
        seen.add((network, table))
        if table != "main" or not _meets_kernel(member, network, addresses):
            yield member
            continue
        halves: list[IPv4Network | IPv6Network] = [*network.subnets()]
        text = f"a route to {network} cannot start beside the kernel's own for that network"
        member.entry.notice(f"{text}, so it becomes two that come first: {halves[0]} and {halves[1]}")
        for half in halves:
            yield replace(member, name=f"route-{half[0]}", params=member.params | {"destination": str(half)})


def _meets_kernel(route: Member, network: IPv4Network | IPv6Network, addresses: Sequence[Interface]) -> bool:
    """Often no mask is known. Then it is enough that the node has an address there, and needs no gateway."""
    is_direct = "gateway" not in route.params
    if network.prefixlen in (0, network.max_prefixlen):
        return False
    if network.version == 6 and (not is_direct or "source" in route.params):
        return False  # The kernel's route has another metric, and the agent can tell the two apart.
    known = (*addresses, *_read([route.params.get("source", "")]))
    return any(one.network == network or (is_direct and one.ip in network) for one in known)


def _read(texts: Iterable[str]) -> list[Interface]:
    found = []
    for text in texts:
        try:
            found.append(ip_interface(text))
        except ValueError:
            continue  # Such as `default`; whoever reads the line tells what is wrong with it.
    return found
