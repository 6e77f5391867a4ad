"""What has to pass the firewalls, what each machine is asked to try, and what it answers. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from ipaddress import ip_address
from itertools import permutations

import msgspec

from hashell.cluster.config_files import Member
from hashelld.config.values import NodeEntry
from hashelld.model.addresses.hosts import is_address
from hashelld.model.addresses.sources import fixed_source, routed_source
from hashelld.model.ids import NodeId


class Flow(msgspec.Struct, frozen=True, kw_only=True):
    """One direction of one link: what a daemon sends to one address of another, with TCP and UDP."""

    number: int
    sender: str
    receiver: str
    sources: tuple[str, ...]
    """The addresses from which the daemon may send. If there are several, its routes decide."""
    address: str
    port: int
    is_vital: bool
    """False between remote nodes and the arbiter: the cluster works if these do not reach each other."""


class Task(msgspec.Struct, frozen=True, kw_only=True):
    """One machine's part in a trial."""

    mark: str
    """It is new in each trial."""
    limit_s: float
    addresses: tuple[str, ...]
    port: int
    flows: tuple[Flow, ...]
    awaited: tuple[int, ...]
    """The numbers of the flows that lead here."""


class Sent(msgspec.Struct, frozen=True, kw_only=True):
    """What the sender knows of a flow."""

    source: str = ""
    unsent: str = ""
    """Why it could not try, as the rest of a sentence about the machine."""
    is_connected: bool = False
    error: str = ""
    """Why the last connection has failed; empty if there was no answer."""
    is_kept_in: bool = False
    """Its own firewall has dropped the datagrams."""


class Tried(msgspec.Struct, frozen=True, kw_only=True):
    """What a machine has found in a trial. The times are those of its own clock."""

    from_s: float
    until_s: float
    deaf: dict[str, str]
    """The addresses on which it could not listen, and why."""
    heard: frozenset[int]
    """The flows whose datagrams have arrived."""
    sent: dict[int, Sent]


def entries_of(members: Iterable[Member], port: int) -> tuple[NodeEntry, ...]:
    """The nodes as a daemon knows them. `port` is that of the cluster."""
    return tuple(
        NodeEntry(
            name=NodeId(one.name),
            addresses=tuple(filter(is_address, one.addresses)),
            port=one.port or port,
            is_arbiter=one.is_arbiter,
            is_remote=one.is_remote,
        )
        for one in members
    )


def flows_of(nodes: Sequence[NodeEntry], new: Collection[str]) -> tuple[Flow, ...]:
    """All flows from and to the `new` ones among the nodes."""
    links = (
        (sender, receiver, link)
        for sender, receiver in permutations(nodes, 2)
        if sender.name in new or receiver.name in new
        for link in range(len(receiver.addresses))
    )
    return tuple(
        Flow(
            number=number,
            sender=sender.name,
            receiver=receiver.name,
            sources=_sources(sender.addresses, receiver.addresses, link),
            address=receiver.addresses[link],
            port=receiver.port,
            is_vital=not all(one.is_arbiter or one.is_remote for one in (sender, receiver)),
        )
        for number, (sender, receiver, link) in enumerate(links)
    )


def task_for(node: str, flows: Sequence[Flow], mark: str, limit_s: float) -> Task | None:
    """None if the node has no part in these flows."""
    incoming = [flow for flow in flows if flow.receiver == node]
    if not incoming:
        return None
    return Task(
        mark=mark,
        limit_s=limit_s,
        addresses=tuple(dict.fromkeys(flow.address for flow in incoming)),
        port=incoming[0].port,
        flows=tuple(flow for flow in flows if flow.sender == node),
        awaited=tuple(flow.number for flow in incoming),
    )


def _sources(own: Sequence[str], peer: Sequence[str], link: int) -> tuple[str, ...]:
    fixed = fixed_source(own, peer, link)
    if fixed is not None:
        return (fixed,) if fixed else ()
    fitting = (one for one in own if ip_address(one).version == ip_address(peer[link]).version)
    return tuple(dict.fromkeys(str(ip_address(one)) for one in (routed_source(own, peer[link], ""), *fitting)))
