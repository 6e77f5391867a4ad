"""Judges the network on one interface (hashelld-safety(7), An address needs its network).

A node cannot tell its own fault from that of a host that it asks. So it only counts as cut off while a peer reaches a
witness that this node does not. If the gateway dies, no peer does, and nothing follows.

The witnesses have ranks: ping nodes, gateways, the peers' addresses, and recent neighbours such as clients. The first
rank that answers this node or a peer decides, and the ranks below it are not asked. At rest that is one ping a second.
All nodes ask at the same moments of the wall clock, so that those behind one dead switch give their verdicts together.

What load or a filter can cause too moves nothing, and is only reported as a symptom. So an answer to ARP is enough,
and so are heartbeats through the interface with a peer that reaches the witness. Only `ping-nodes` ask for more.

Silence is counted in rounds of requests, not in time: a pause of this machine is none.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Final, NamedTuple

from hashelld.core.networks.carrier import Carrier
from hashelld.core.networks.drops import Drops
from hashelld.core.networks.moves import Kind, Moves
from hashelld.core.networks.witness import MISSES, Way, Witness
from hashelld.model.cut_off import CutOffFrom
from hashelld.model.ids import Millis
from hashelld.model.wording import listed
from hashelld.wire.self_check import Network, Reached


ROUND_MS: Final[Millis] = 200
"""A witness has so long for its answer. While something is in doubt, this is the pace of the requests."""
_CALM_MS: Final[Millis] = 1_000
"""The pace at rest, unless `deadtime` is short. A gateway has other work."""
ARPS_PER_ROUND: Final = 2
"""Switches that inspect ARP shut a port at about 15 packets a second."""
_CONFIRMING_ROUNDS: Final = 3
"""So many requests are sent after a peer has said that it is answered: the witness may just have returned."""
_HEAD_START_ROUNDS: Final = 6
"""So much of a silence counts before a peer says that. It needs the time to ask the lower ranks."""
_BUSY_ROUNDS: Final = 50
"""A busy port may be full, and lose most requests. Chance does not make it lose all of them for so long."""
_IDLE_ROUNDS: Final = 5
"""A port is busy until so many rounds had little traffic. Some drivers count their packets only once a second."""
_BUSY_PACKETS, _BUSY_BYTES = 20, 12_000
"""In one round. That is half a megabit a second, or the acknowledgements of a few."""
_NEIGHBOURS: Final = 3
_RESOURCES_TOLD: Final = 100


class Segment(NamedTuple):
    """An interface, as the machine's addresses and routes show it."""

    interface: str
    resources: tuple[str, ...]
    """The addresses that belong there."""
    ping_nodes: tuple[Way, ...] = ()
    gateways: tuple[Way, ...] = ()
    peers: tuple[Way, ...] = ()
    has_all_links: bool = False
    """Without this network the node is lost, which needs no witness."""
    links: tuple[str, ...] = ()
    """The node's addresses for heartbeats that are there."""
    held: tuple[str, ...] = ()
    """The resources whose addresses the node has."""
    unwitnessed: frozenset[str] = frozenset()
    """Those for which only the carrier counts."""
    expects_carrier: bool = True
    """False: it may get its carrier only when an address or a guest starts."""

    @property
    def witnessed(self) -> tuple[str, ...]:
        """The resources for which witnesses and drops count."""
        return tuple(name for name in self.resources if name not in self.unwitnessed)


class Received(NamedTuple):
    """What an interface has received in a round, from anybody."""

    packets: int
    size: int


class Requests(NamedTuple):
    """The addresses to ask now."""

    pings: tuple[str, ...] = ()
    arps: tuple[str, ...] = ()


class Judge:
    """When `due_ms` has come, tell it the answers with `on_round`, and send what `take_requests` returns."""

    def __init__(self, segment: Segment, deadtime_ms: Millis, now: Millis, inherited: CutOffFrom | None = None) -> None:
        self.segment = segment
        self._fault, self._since_ms = (inherited.why, inherited.since_ms) if inherited else ("", 0)
        self.due_ms = self._ask_ms = self._bad_ms = now
        self._silent_wall_ms = self._wall_offset_ms = 0
        self._calm_ms = _CALM_MS if deadtime_ms >= 2 * _CALM_MS else 2 * ROUND_MS
        self._patience = max(deadtime_ms - ROUND_MS, self._calm_ms + 4 * ROUND_MS) // ROUND_MS
        """In rounds. A peer has noticed a dead witness by then, whenever it asks."""
        self.peers: Sequence[Network] = ()
        """What the peers say of the same network now."""
        self.partners: Sequence[Network] = ()
        """Those of them that exchange heartbeats with this node through the interface."""
        self.is_told_by_all = True
        """False: a newer report of a peer is on its way."""
        self.carrier = Carrier((self._patience + 1) * ROUND_MS, inherited)
        self._neighbours: tuple[Way, ...] = ()
        self._clients: tuple[Way, ...] = ()
        self._adopted: tuple[Way, ...] = ()
        self._witnesses: dict[Way, Witness] = {}
        """Those that are asked."""
        self._asked = Requests()
        self._arp_queue: list[Witness] = []
        self._missed: list[Witness] = []
        """Those that answer a peer, but not this node."""
        self._silence = 0
        """The rounds in a row in which this node was not in its network."""
        self._counted = self._confirmed = 0
        """Those of them that count towards a verdict, and those in which a peer was answered."""
        self._idle_rounds = _IDLE_ROUNDS
        self._drops = Drops()
        self._moves = Moves(segment.held)
        self._symptom = ""

    @property
    def verdict(self) -> CutOffFrom | None:
        """None: this node is not cut off."""
        segment, carrier = self.segment, self.carrier
        if carrier.fault:
            return CutOffFrom(segment.interface, segment.resources, carrier.fault, self._since_ms or carrier.since_ms)
        if self._fault and segment.witnessed:
            return CutOffFrom(segment.interface, segment.witnessed, self._fault, self._since_ms)
        return None

    @property
    def needs_neighbours(self) -> bool:
        """Do none of the usual witnesses answer?"""
        return self._silence > 0

    @property
    def needs_table(self) -> bool:
        """Are the kernel's neighbours of use? They must not displace one that a peer has confirmed."""
        return not self._missed

    def on_neighbours(
        self, *, own: Sequence[Way], clients: Sequence[Way], of_peers: Sequence[Way], clients_of_peers: Sequence[Way]
    ) -> None:
        """The hosts that this node and its peers have heard from lately, the newest first.

        Those of a peer are only asked for its sake: they may be guests on a peer that is itself cut off. But a client,
        which has asked for a floating address, is a witness for all nodes.
        """
        self._clients = _newest(clients, self._clients)
        self._neighbours = _newest((*clients, *clients_of_peers, *own), self._neighbours)
        self._adopted = _newest(of_peers, self._adopted)

    def on_carrier_lost(self, now: Millis) -> None:
        """It may be back by now."""
        self._drops.on_carrier_lost(now)

    def on_port_lost(self, now: Millis) -> None:
        """The interface is a bridge, and one of its ports has lost its carrier."""
        self._drops.on_port_lost(now)

    def hurry(self, now: Millis) -> None:
        """Ask at once, unless an answer is awaited."""
        if self._asked == Requests():
            self.due_ms = self._ask_ms = now

    def on_round(self, now: Millis, answers: Mapping[str, Reached], received: Received) -> None:
        """Take what has come since the last round."""
        asked, self._asked = self._asked, Requests()
        if self.carrier.flaw:
            self._drops.on_faltered(now)
        for way, witness in self._witnesses.items():
            if way.address in asked.pings or way.address in asked.arps:
                witness.on_round(now, answers.get(way.address, Reached.NOT), was_arped=way.address in asked.arps)
            by_peer = max((one.reached.get(way.address, Reached.NOT) for one in self.peers), default=Reached.NOT)
            witness.compare(now, by_peer, self._patience * ROUND_MS)
            if not self._fault and witness not in self._missed:
                witness.forget_if_due(now)
        is_fine = self._choose_ranks()
        if asked != Requests() or is_fine:
            self._count(now, is_fine=is_fine)
            self._count_traffic(now, received, has_asked=asked != Requests())
        self._drops.on_time(now, self.peers)
        self._moves.on_time(now, self.segment.held, self.peers)
        self._give_verdict(now, is_fine=is_fine)

    def take_requests(self, now: Millis, wall_ms: int, *, is_announcing: bool = False) -> Requests:
        """Nothing, between two rounds at rest.

        While the node announces an address, it keeps the pace at rest, which only delays its own verdict. But it still
        hurries for a witness that it reports as reached: an outdated report would make a peer count as cut off.
        """
        self._wall_offset_ms, asked = wall_ms - now, [*self._witnesses.values()]
        self.carrier.on_time(now, wall_ms, self.peers, is_expected=self.segment.expects_carrier)
        is_undecided = bool(self._missed) and not self._fault and self._counted <= self._patience + _BUSY_ROUNDS
        is_open = is_undecided or 0 < self._silence <= self._patience or self._drops.is_open
        is_open = is_open or any(one.is_in_doubt for one in asked)
        gives_way = is_announcing and not any(one.is_in_doubt and one.reached for one in asked)
        if now >= self._ask_ms or (is_open and not gives_way):
            # Those that have waited longest come first.
            waiting = [one for one in dict.fromkeys((*self._arp_queue, *asked)) if one in asked and one.needs_arp]
            deciding = [one for one in waiting if one.reached or one in self._missed]
            arped = ((deciding or waiting[:1]) if is_announcing else waiting)[:ARPS_PER_ROUND]
            self._arp_queue = [one for one in waiting if one not in arped]
            self._asked = Requests(_addresses(one for one in asked if one.way.has_ping), _addresses(arped))
            self._ask_ms = now + self._calm_ms - wall_ms % self._calm_ms
        is_calm = self._asked == Requests() and not (is_open and gives_way) and not self.carrier.is_open
        self.due_ms = self._ask_ms if is_calm else now + ROUND_MS
        return self._asked

    @property
    def is_isolated(self) -> bool | None:
        """Has a ping node or gateway just stopped answering, and does nothing else answer? None: none has answered."""
        usual = max((one.expected for one in self._outside), default=Reached.NOT)
        answers = (one.reached >= usual and not one.is_in_doubt for one in self._witnesses.values())
        return not any(answers) if usual else None

    def report(self) -> Network:
        """For the peers, and for people."""
        segment, asked = self.segment, [*self._witnesses.values()]
        is_seen = any(one.reached or one.expected or one.is_in_doubt for one in self._outside)
        needs_no_witness = segment.has_all_links or not segment.witnessed
        return Network(
            interface=segment.interface,
            resources=segment.resources[:_RESOURCES_TOLD],
            reached={one.way.address: one.reached for one in asked if one.reached},
            neighbours=tuple(way.address for way in self._neighbours),
            clients=tuple(way.address for way in self._clients),
            has_outside=self.is_isolated is not None,
            is_steady=self._drops.is_steady,
            is_watched=is_seen or bool(self._fault) or needs_no_witness or len(segment.peers) > 1,
            has_carrier=not self.carrier.flaw,
            moves=() if self._silence or self._drops.has_failed else self._moves.in_a_row,
            symptom="" if self.verdict else self._symptom,
        )

    @property
    def _outside(self) -> list[Witness]:
        ways = (*self.segment.ping_nodes, *self.segment.gateways)
        return [self._witnesses[way] for way in ways if way in self._witnesses]

    def _choose_ranks(self) -> bool:
        """Ask the ranks down to the first that answers. Returns whether this node is in its network."""
        segment = self.segment
        usual = [ways for ways in (segment.ping_nodes, segment.gateways, segment.peers) if ways]
        known = {way.address for ways in usual for way in ways}
        others = [way for way in dict.fromkeys((*self._neighbours, *self._adopted)) if way.address not in known]
        before, self._witnesses, self._missed = self._witnesses, {}, []
        if not usual and not self._fault:
            return True
        for ways in (*usual, others):
            rank = [before.get(way) or Witness(way) for way in ways]
            self._witnesses |= {one.way: one for one in rank}
            fine = [one for one in rank if one.is_fine]
            is_arp_lost = not fine and any(way.has_arp for way in ways)
            missed = [one for one in rank if one.is_missed(self._reached_by_peers(one), is_arp_lost=is_arp_lost)]
            if ways is others:
                missed = [one for one in missed if one.way in self._neighbours]
            elif missed and ways is not segment.peers:  # The wrong VLAN may have a router of its own.
                fine = [one for one in fine if self._reached_by_peers(one)]
            if fine:
                if ways is not others:
                    self._neighbours = self._clients = self._adopted = ()
                return not self._missed
            self._missed = self._missed or missed
        return not self._witnesses

    def _reached_by_peers(self, witness: Witness) -> Reached:
        """A gateway that limits pings loses some of each node. So only a steady peer shows that pings should work."""
        found = Reached.NOT
        for one in self.peers:
            reached = one.reached.get(witness.way.address, Reached.NOT)
            found = max(found, reached if one.is_steady else min(reached, Reached.BY_ARP))
        return found

    def _count(self, now: Millis, *, is_fine: bool) -> None:
        """A round has ended."""
        if is_fine:
            self._silence = self._counted = 0
        elif self._silence:
            self._silence, self._counted = self._silence + 1, self._counted + 1
        else:  # ARP is only tried after a lost ping, which takes a round more.
            silences = (one.silence for one in self._witnesses.values() if one.silence)
            self._silence = self._counted = MISSES + 1 if min(silences, default=0) > MISSES else MISSES
            self._silent_wall_ms = now + self._wall_offset_ms - self._silence * ROUND_MS
        if self._missed:
            self._confirmed += 1
        elif self.is_told_by_all or is_fine:
            self._confirmed, self._counted = 0, min(self._counted, _HEAD_START_ROUNDS)

    def _count_traffic(self, now: Millis, received: Received, *, has_asked: bool) -> None:
        if has_asked:
            is_busy = received.packets >= _BUSY_PACKETS or received.size >= _BUSY_BYTES
            self._idle_rounds = 0 if is_busy and self._silence else self._idle_rounds + 1
        first = [self._witnesses[way] for way in self.segment.ping_nodes or self.segment.gateways]
        is_empty = has_asked and not received.packets and not self.carrier.flaw
        self._drops.on_round(now, first, self._missed, is_empty=is_empty)

    def _has_partner(self) -> bool:
        """Do heartbeats pass this interface, with a peer that reaches what this node misses?

        With any other peer, they prove nothing: both may be behind the same dead switch.
        """
        if any(one.way.is_named for one in self._missed):
            return False
        return any(one.way.address in peer.reached for one in self._missed for peer in self.partners)

    def _give_verdict(self, now: Millis, *, is_fine: bool) -> None:
        interface, has_partner = self.segment.interface, self._has_partner()
        if has_partner:
            self._silent_wall_ms = max(self._silent_wall_ms, now + self._wall_offset_ms - self._patience * ROUND_MS)
        elif not is_fine or self.carrier.flaw:
            self._bad_ms = now
        is_back = now >= self._bad_ms + self._patience * ROUND_MS
        if is_back and (self._since_ms or not self._drops.has_failed):
            self._fault, self._since_ms = "", 0
        self._symptom = f"{interface} loses many packets, and may be overloaded" if self._drops.is_lossy else ""
        is_silent = self._missed and self._counted >= self._patience and self._confirmed > _CONFIRMING_ROUNDS
        if is_silent and not self._since_ms:
            kind = self._kind_of_silence()
            self._symptom = f"{interface} does not reach {listed(_addresses(self._missed), 'or')}"
            if has_partner:
                self._symptom += ", but exchanges heartbeats with a node that does"
            elif kind is not Kind.LOAD or self._counted >= _BUSY_ROUNDS:
                self._cut_off(now, self._symptom, self._silent_wall_ms, kind)
        if self._drops.has_failed and not self._since_ms:
            self._cut_off(now, f"the link of {interface} keeps dropping", 0, Kind.LOAD)

    def _kind_of_silence(self) -> Kind:
        if self._idle_rounds < _IDLE_ROUNDS:
            return Kind.LOAD
        return Kind.FILTER if any(one.reached for one in self._witnesses.values()) else Kind.DEAD

    def _cut_off(self, now: Millis, why: str, since_ms: int, kind: Kind) -> None:
        began_ms = since_ms - self._wall_offset_ms if since_ms else now
        if self._fault or self._moves.gives_up(now, began_ms, kind):
            self._fault, self._since_ms = why, since_ms
        else:
            self._symptom = f"{why}, and the last move for that has not helped"


def _addresses(witnesses: Iterable[Witness]) -> tuple[str, ...]:
    """A gateway may also be a ping node."""
    return tuple(dict.fromkeys(one.way.address for one in witnesses))


def _newest(new: Sequence[Way], known: Sequence[Way]) -> tuple[Way, ...]:
    return tuple(dict.fromkeys((*new, *known)))[:_NEIGHBOURS]
