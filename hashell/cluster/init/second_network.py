"""Tells the founder of a cluster with one link that the nodes have a second network, and how to use it. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from hashell.cluster.config_files import Member
from hashell.cluster.networks import Network, Networks, OwnAddress


def second_network_text(members: Sequence[Member], machines: Mapping[str, Networks]) -> str:
    """Empty if there is none, or if it is a link already. The arbiter and remote nodes need not be in it."""
    full = [one for one in members if not one.is_arbiter and not one.is_remote]
    if len(full) < 2 or any(len(one.addresses) > 1 for one in members):
        return ""
    for network, found in _shared(members, machines):
        if all(one.name in found for one in full):
            linked = (one for one in members if one.name in found)
            options = (f"--address {one.name}={one.addresses[0]},{found[one.name].ip}" for one in linked)
            return (
                f"\n\nAll nodes are also in {network} ({found[full[0].name].interface} on {full[0].name}). As a second"
                " link, it would keep them in contact when the first network fails. To use it, open the port there"
                " too, and run:\n\n"
                f"  hashell cluster reconfigure {' '.join(options)}"
            )
    return ""


def _shared(
    members: Sequence[Member], machines: Mapping[str, Networks]
) -> Iterator[tuple[Network, dict[str, OwnAddress]]]:
    """The networks on other interfaces than the link's, each with the nodes' addresses.

    If two machines have the same address, as on docker0 or virbr0, each has a network of its own.
    """
    networks: dict[Network, list[tuple[str, OwnAddress]]] = {}
    for member in members:
        machine = machines.get(member.name, Networks())
        first = next(iter(machine.interfaces_of(member.addresses[0])), "")
        for one in machine.usable:
            if one.network is not None and one.interface != first:
                networks.setdefault(one.network, []).append((member.name, one))
    for network, held in networks.items():
        if len({one.ip for _name, one in held}) == len(held):
            yield network, dict(reversed(held))
