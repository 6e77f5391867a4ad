"""The voters, timers and links of corosync, in the terms in which hashelld reports its own."""

from __future__ import annotations

import re
from typing import Final

from hashell.client.pacemaker.cli import reading
from hashell.client.pacemaker.corosync import Votes
from hashelld.model.ids import NodeId
from hashelld.wire.log import Electorate
from hashelld.wire.setup import Link, Setup, Timers


QDEVICE: Final = NodeId("qdevice")
ELECTION_MS: Final = 500
ANSWER_S: Final = 2.0


def setup_here(votes: Votes, here: NodeId) -> Setup | None:
    """None if corosync.conf cannot be read. Corosync is asked only if there is a second link or a quorum device."""
    if not votes.voters:
        return None
    links = reading(("corosync-cfgtool", "-s")) if len(votes.addresses.get(here, ())) > 1 else None
    quorum = reading(("corosync-quorumtool", "-s")) if votes.device else None
    told = [("" if one is None else one(ANSWER_S).out) for one in (links, quorum)]
    return setup_of(votes, here, *told)


def setup_of(votes: Votes, here: NodeId, links: str, quorum: str) -> Setup:
    """From corosync.conf, and the output of `corosync-cfgtool -s` and `corosync-quorumtool -s`."""
    electorate = Electorate(
        votes={**votes.voters, **({QDEVICE: votes.device_votes} if votes.device else {})},
        two_node="two_node" in votes.modes and len(votes.voters) == 2 and not votes.device,
        tie_breaker=votes.tie_breaker,
        network_arbiter=QDEVICE if votes.device else None,
    )
    connected = _connected(links)
    heard = {number for numbers in connected.values() for number in numbers}
    found = []
    for link, address in votes.addresses.get(here, {}).items():
        peers = tuple(node for node, own in votes.addresses.items() if node != here and link in own)
        silent = (node for node in peers if votes.numbers.get(node) in heard - connected.get(link, set()))
        found.append(Link(address=address, peers=peers, silent=tuple(silent)))
    return Setup(
        electorate=electorate,
        timers=Timers(deadtime_ms=votes.token_ms, membership_ms=votes.consensus_ms, election_ms=ELECTION_MS),
        is_arbiter_heard=bool(quorum) and re.search(r"(?m)^\s*0\s+[1-9]\d*\s+Qdevice", quorum) is not None,
        links=tuple(found),
    )


def _connected(text: str) -> dict[int, set[int]]:
    """For each link, the ids of the nodes that are connected over it."""
    found: dict[int, set[int]] = {}
    for part in text.split("LINK ID ")[1:]:
        link = part.split(maxsplit=1)[0] if part.strip() else ""
        if link.isdecimal():
            found[int(link)] = set(map(int, re.findall(r"nodeid:?\s+(\d+):\s+connected", part)))
    return found
