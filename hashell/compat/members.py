"""The nodes of the cluster as older clusters list them: with a number, and online or not."""

from __future__ import annotations

from itertools import count

import msgspec

from hashell.session.session import Session
from hashell.status.overview import node_lines
from hashelld.cib.numbers import node_numbers
from hashelld.model.ids import NodeId
from hashelld.model.number import is_number
from hashelld.wire.client import StatusIs


_ONLINE = frozenset({"online", "standby", "maintenance", "arbiter"})


class Member(msgspec.Struct, frozen=True, kw_only=True):
    """One node."""

    name: NodeId
    number: int
    is_online: bool
    runs_services: bool
    """It is online, and neither in standby nor an arbiter."""
    is_local: bool


def members(session: Session) -> tuple[Member, ...]:
    """All nodes, by number."""
    status, lines = session.status(), node_lines(session, ())
    numbers = node_numbers(session.applied().cib, *(line.node for line in lines))
    found = [
        Member(
            name=line.node,
            number=int(numbers[line.node]) if is_number(numbers[line.node]) else 0,
            is_online=line.state in _ONLINE,
            runs_services=line.state in ("online", "maintenance"),
            is_local=line.node == status.node,
        )
        for line in lines
    ]
    return tuple(sorted(found, key=lambda one: one.number))


def full_members(session: Session) -> tuple[Member, ...]:
    """All nodes but the remote ones, which corosync would not know."""
    return tuple(one for one in members(session) if one.name not in session.status().quorum.remotes)


def cman_members(session: Session) -> tuple[Member, ...]:
    """All nodes with the small numbers that cman's columns hold. Those without a configured one get the lowest free."""
    configured = {node.id for node in session.applied().cib.nodes if node.number}
    found = members(session)
    numbered = [one for one in found if one.name in configured]
    taken = {one.number for one in numbered}
    free = (number for number in count(1) if number not in taken)
    others = sorted((one for one in found if one.name not in configured), key=lambda one: one.name)
    numbered += [msgspec.structs.replace(one, number=next(free)) for one in others]
    return tuple(sorted(numbered, key=lambda one: one.number))


def removal_words(status: StatusIs | None) -> list[str]:
    """The command that removes the arbiter as pcs and crmsh remove a quorum device: a pair gets `two_node`."""
    words = ["cluster", "quorum", "set", "arbiter", "off"]
    if status is None or status.setup is None or status.setup.electorate.network_arbiter is None:
        return words
    electorate = status.setup.electorate
    is_pair = [votes for name, votes in electorate.votes.items() if name != electorate.network_arbiter] == [1, 1]
    return [*words, "two_node", "on"] if is_pair and electorate.last_man_standing_ms is None else words
