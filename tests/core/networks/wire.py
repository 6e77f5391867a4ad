"""The judges of several nodes on one wire, in virtual time."""

from __future__ import annotations

from collections.abc import Callable
from itertools import permutations
from random import Random

from hashelld.core.networks.judge import ROUND_MS, Judge, Received, Requests, Segment
from hashelld.core.networks.witness import Way
from hashelld.model.cut_off import CutOffFrom
from hashelld.model.ids import Millis
from hashelld.wire.self_check import Network, Reached


GATEWAY, CLIENT, SERVER = "gateway", "client", "server"
STEP_MS = 50
WALL_MS = 1_700_000_000_000
PACKET_BYTES = 100


class Wire:
    """The nodes are called n1, n2 and so on, and so are their addresses. Only n1 has talked to the client."""

    def __init__(
        self,
        nodes: int = 2,
        *,
        has_gateway: bool = True,
        has_links: bool = True,
        ping_nodes: tuple[Way, ...] = (),
        deadtime_ms: Millis = 3_000,
        clocks_apart_ms: Millis = 0,
        seed: int = 1,
    ) -> None:
        self.now: Millis = 0
        self.names = [f"n{number}" for number in range(1, nodes + 1)]
        self.silent: set[str] = set()
        """The hosts whose ports pass nothing."""
        self.filtered: set[str] = set()
        """Those that only speak ARP."""
        self.announcing: set[str] = set()
        self.traffic: dict[str, int] = {}
        """The packets in a round that reach a node from clients, even if its port passes nothing else."""
        self.holder = ""
        """The node with the address. `follow_verdicts` moves it."""
        self.moves: list[str] = []
        self.passes: Callable[[str, str], bool] = lambda _node, _host: True
        self.neighbours = {"n1": [Way(CLIENT)]}
        self.clients: dict[str, list[Way]] = {}
        """Those that a node hears asking for the floating address."""
        self.is_stalled = False
        """The reports do not arrive, but heartbeats tell that there are newer ones."""
        self.is_unheard = False
        """The heartbeats are late, so no report counts."""
        self.random = Random(seed)
        self.requests: list[tuple[Millis, str, Requests]] = []
        self.verdicts: dict[str, Millis] = {}
        """When each node first counted as cut off."""
        self._deadtime_ms, self._apart_ms, self._has_links = deadtime_ms, clocks_apart_ms, has_links
        self._beats_ms = dict.fromkeys(permutations(self.names, 2), 0)
        """When each node last got a heartbeat of each peer over this wire."""
        self._segments = {
            name: Segment(
                "eth1",
                ("vip",),
                ping_nodes,
                (Way(GATEWAY),) if has_gateway else (),
                tuple(Way(peer) for peer in self.names if peer != name and has_links),
            )
            for name in self.names
        }
        self.judges = {name: Judge(segment, deadtime_ms, 0) for name, segment in self._segments.items()}
        self._answers: dict[str, dict[str, Reached]] = {name: {} for name in self.names}
        self._told: dict[str, Network] = {}

    def restart(self, name: str, inherited: CutOffFrom | None = None) -> None:
        self.judges[name] = Judge(self._segments[name], self._deadtime_ms, self.now, inherited)

    def cut_off(self) -> list[str]:
        return [name for name, judge in self.judges.items() if judge.verdict]

    def run(self, span_ms: Millis) -> Wire:
        for _ in range(span_ms // STEP_MS):
            reports = {name: judge.report() for name, judge in self.judges.items()}
            self._told = self._told if self.is_stalled else reports
            for name, peer in self._beats_ms:
                if self._has_links and self.now % ROUND_MS == 0 and self._reaches(name, peer):
                    self._beats_ms[name, peer] = self.now
            for name, judge in self.judges.items():
                judge.peers = [one for peer, one in self._told.items() if peer != name and one == reports[peer]]
                judge.peers = [] if self.is_unheard else judge.peers
                beating = (self._told.get(peer) for peer in self._heard(name, self._deadtime_ms))
                judge.partners = [one for one in beating if one in judge.peers]
                judge.segment = judge.segment._replace(held=("vip",) if name == self.holder else ())
                judge.is_told_by_all = len(judge.peers) == len(self.names) - 1
                if self.now >= judge.due_ms:
                    self._turn(name, judge)
            self.now += STEP_MS
        return self

    def follow_verdicts(self, span_ms: Millis, fault: Callable[[], object] = lambda: None) -> Wire:
        """Move the address as the cluster does. `fault` is called before each step."""
        for _ in range(span_ms // STEP_MS):
            fault()
            cut_off = self.run(STEP_MS).cut_off()
            if self.holder in cut_off and (free := [name for name in self.names if name not in cut_off]):
                self.holder = free[0]
                self.moves.append(self.holder)
        return self

    def pull_cable(self, *names: str) -> None:
        for name in names:
            self.judges[name].on_carrier_lost(self.now)
            self.judges[name].carrier.flaw = "eth1 has no carrier"
        self.silent |= {*names}

    def plug_cable(self, *names: str) -> None:
        for name in names:
            self.judges[name].carrier.flaw = ""
        self.silent -= {*names}

    def drop_carrier(self, *names: str, for_ms: Millis) -> None:
        self.pull_cable(*names)
        self.run(for_ms).plug_cable(*names)

    def silence(self, *names: str, for_ms: Millis) -> None:
        self.silent |= {*names}
        self.run(for_ms)
        self.silent -= {*names}

    def _turn(self, name: str, judge: Judge) -> None:
        packets = len(self._answers[name]) + len(self._heard(name, ROUND_MS)) + self.traffic.get(name, 0)
        judge.on_round(self.now, self._answers[name], Received(packets, packets * PACKET_BYTES))
        if judge.needs_neighbours:
            judge.on_neighbours(
                own=self.neighbours.get(name, []) if judge.needs_table else [],
                clients=self.clients.get(name, []),
                of_peers=[Way(one) for peer in judge.peers for one in peer.neighbours],
                clients_of_peers=[Way(one) for peer in judge.peers for one in peer.clients],
            )
        wall_ms = WALL_MS + self.now + self._apart_ms * self.names.index(name)
        asked = judge.take_requests(self.now, wall_ms, is_announcing=name in self.announcing)
        self.requests.append((self.now, name, asked))
        pinged = [host for host in asked.pings if self._reaches(name, host) and self.filtered.isdisjoint({name, host})]
        arped = [host for host in asked.arps if self._reaches(name, host)]
        self._answers[name] = dict.fromkeys(arped, Reached.BY_ARP) | dict.fromkeys(pinged, Reached.BY_PING)
        if judge.verdict:
            self.verdicts.setdefault(name, self.now)

    def _heard(self, name: str, within_ms: Millis) -> list[str]:
        """The peers whose heartbeats have come over this wire in the last time."""
        peers = [peer for peer in self.names if peer != name and self._has_links]
        return [peer for peer in peers if self.now < self._beats_ms[name, peer] + within_ms]

    def _reaches(self, node: str, host: str) -> bool:
        return self.silent.isdisjoint({node, host}) and self.passes(node, host)
