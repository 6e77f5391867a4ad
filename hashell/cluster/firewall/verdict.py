"""What the trial and the rules mean: the flaws of each node, with what mends them. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Final

import msgspec

from hashell.cluster.firewall.flows import Flow, Sent
from hashell.cluster.firewall.reports import FirewallReport
from hashell.cluster.firewall.rules import Closed, Firewall, Packet
from hashelld.model.wording import listed


PROTOCOLS: Final = ("tcp", "udp")
TOGETHER_S: Final = 2.5
"""Silence counts only if both machines have tried at the same time for so long: a login may be slow."""
LATE: Final = "the logins took too long"
_ABSENT: Final = FirewallReport(untried="was not reached by ssh")


class PortFlaw(msgspec.Struct, frozen=True, kw_only=True):
    """Something on one node that keeps a daemon from another, or may do so."""

    node: str
    text: str
    mend: str = ""
    """What to do on the node; empty for a trial that was not made, and for a rule that is not understood."""

    def __str__(self) -> str:
        text = f"{self.node}: {self.text}"
        if self.mend:
            text += f". To fix it on that node: {self.mend}"
        return text


class PortVerdict(msgspec.Struct, frozen=True, kw_only=True):
    """All that was found."""

    flaws: tuple[PortFlaw, ...] = ()
    obstacles: tuple[str, ...] = ()
    """Which nodes certainly have no link that works, so that the cluster would not form."""
    doubted: frozenset[str] = frozenset()
    """The nodes whose port cannot be called fine."""
    is_late: bool = False
    """A longer trial would tell more."""

    def objections(self, *, is_forced: bool) -> tuple[str, ...]:
        """Why a command must not go on."""
        return () if is_forced else tuple(f"{text} (--force continues anyway)" for text in self.obstacles)


class _Found(msgspec.Struct, frozen=True):
    """A flaw for one peer and protocol. Those that differ in nothing else are told as one."""

    node: str
    text: str
    """With {protocols} and {peers}."""
    mend: str
    peer: str
    protocol: str


def judge(flows: Sequence[Flow], reports: Mapping[str, FirewallReport]) -> PortVerdict:
    """Judge the flows. A node without a report was not asked."""
    found: list[_Found] = []
    doubted: set[str] = set()
    dead: dict[tuple[str, str], list[bool]] = {}
    is_late = False
    for flow in flows:
        sender, receiver = reports.get(flow.sender, _ABSENT), reports.get(flow.receiver, _ABSENT)
        why, blocked = _tried(flow, sender, receiver)
        is_late = is_late or why == LATE
        for protocol in PROTOCOLS:
            present = list(_of_present_rules(flow, protocol, sender, receiver)) if why or protocol in blocked else []
            if protocol in blocked:
                found += present or [_of_blocked(flow, protocol, sender)]
            else:
                found += present or _of_permanent_rules(flow, protocol, sender, receiver)
            if why:
                node, peer = sorted((flow.sender, flow.receiver), key=lambda one: _rank(one, reports))
                found.append(_Found(node, f"port {flow.port} was not tried with {{peers}}: {why}", "", peer, protocol))
        doubted.update((flow.sender, flow.receiver) if why else (flow.receiver,) if blocked else ())
        dead.setdefault((flow.sender, flow.receiver), []).append(bool(blocked) and flow.is_vital)
    cut: dict[str, list[str]] = {}
    for sender_name, receiver_name in (pair for pair, links in dead.items() if all(links)):
        cut.setdefault(receiver_name, []).append(sender_name)
    ports = {flow.receiver: flow.port for flow in flows}
    return PortVerdict(
        flaws=_merged(found),
        obstacles=tuple(f"port {ports[node]} of {node} cannot be reached from {listed(cut[node])}" for node in cut),
        doubted=frozenset((*doubted, *(one.node for one in found))),
        is_late=is_late,
    )


def permanent_flaws(flows: Sequence[Flow], reports: Mapping[str, FirewallReport]) -> tuple[PortFlaw, ...]:
    """Only what the rules say of the time after a reboot. That needs no trial."""
    return _merged(
        found
        for flow in flows
        for protocol in PROTOCOLS
        for found in _of_permanent_rules(
            flow, protocol, reports.get(flow.sender, _ABSENT), reports.get(flow.receiver, _ABSENT)
        )
    )


def _rank(node: str, reports: Mapping[str, FirewallReport]) -> tuple[bool, bool, str]:
    """Both directions of a trial that was not made are told once, for the node that was there."""
    return node not in reports, reports.get(node, _ABSENT).tried is None, node


def _tried(flow: Flow, sender: FirewallReport, receiver: FirewallReport) -> tuple[str, tuple[str, ...]]:
    """Why the trial says nothing of a flow, or else the protocols that are blocked."""
    if sender.tried is None or receiver.tried is None:
        is_senders = sender.tried is None and receiver is not _ABSENT  # A machine without a partner gets no task.
        node, report = (flow.sender, sender) if is_senders else (flow.receiver, receiver)
        return f"{node} {report.untried}", ()
    sent = _sent(flow, sender)
    if deaf := receiver.tried.deaf.get(flow.address):
        return f"{flow.receiver} {deaf}", ()
    if sent.unsent:
        return f"{flow.sender} {sent.unsent}", ()
    blocked = []
    if not sent.is_connected:
        blocked.append("tcp")
    if flow.number not in receiver.tried.heard:
        blocked.append("udp")
    starts_s, ends_s = zip(sender.certain_s, receiver.certain_s, strict=True)
    if blocked and min(ends_s) - max(starts_s) < TOGETHER_S:
        return LATE, ()
    return "", tuple(blocked)


def _sent(flow: Flow, sender: FirewallReport) -> Sent:
    return Sent() if sender.tried is None else sender.tried.sent.get(flow.number, Sent())


def _closing(
    flow: Flow, protocol: str, sender: FirewallReport, receiver: FirewallReport, *, is_permanent: bool
) -> Iterator[tuple[str, str, Firewall, Closed, Packet]]:
    """The firewalls whose rules stop a flow, whichever source it has; each with its node and the other one."""
    sources = tuple(filter(None, [_sent(flow, sender).source])) or flow.sources
    ends = ((flow.receiver, flow.sender, receiver, False), (flow.sender, flow.receiver, sender, True))
    for node, peer, report, is_outgoing in ends:
        packets = [
            Packet(
                protocol=protocol,
                source=source,
                address=flow.address,
                port=flow.port,
                interface=report.interface_of(source if is_outgoing else flow.address),
                is_outgoing=is_outgoing,
            )
            for source in sources
        ]
        for firewall in report.firewalls:
            closed = [one.interface and firewall.closed(one, is_permanent=is_permanent) for one in packets]
            if closed and all(closed) and isinstance(closed[0], Closed):
                yield node, peer, firewall, closed[0], packets[0]


def _of_present_rules(flow: Flow, protocol: str, sender: FirewallReport, receiver: FirewallReport) -> Iterator[_Found]:
    """They explain what the trial has shown, or stand in for one that was not made."""
    for node, peer, firewall, closed, packet in _closing(flow, protocol, sender, receiver, is_permanent=False):
        if not closed.doubt:
            text = f"{firewall.name} blocks {_traffic(packet, closed)}"
            yield _Found(node, text, firewall.mend(packet), peer, protocol)


def _of_blocked(flow: Flow, protocol: str, sender: FirewallReport) -> _Found:
    """What the trial has shown, if no rule explains it."""
    sent, both = _sent(flow, sender), f"port {flow.port}, TCP and UDP"
    if sent.is_kept_in:
        text = f"its own firewall blocks port {flow.port} ({{protocols}}) to {{peers}}"
        return _Found(flow.sender, text, f"let packets out to {both} (nft list ruleset)", flow.receiver, protocol)
    text = f"port {flow.port} ({{protocols}}) at {flow.address} cannot be reached from {{peers}}"
    if sent.error and not sent.is_connected:
        text += f": {sent.error}"
    mend = f"open {both}, in its rules (nft list ruleset) and in the network; or check the cable and the routes"
    return _Found(flow.receiver, text, mend, flow.sender, protocol)


def _of_permanent_rules(
    flow: Flow, protocol: str, sender: FirewallReport, receiver: FirewallReport
) -> Iterator[_Found]:
    """A node that was fenced boots with these rules."""
    for node, peer, firewall, closed, packet in _closing(flow, protocol, sender, receiver, is_permanent=True):
        rules = f"the permanent rules of {firewall.name}"
        rules = rules if firewall.is_running else f"{firewall.name} does not run, but is enabled, and its rules"
        when = "a reboot" if firewall.is_enabled else "a reload"
        if closed.doubt:
            text = f"{rules} open {_traffic(packet, closed)} only if this does, which is not understood: {closed.doubt}"
            yield _Found(node, text, "", peer, protocol)
        else:
            text = f"{rules} do not open {_traffic(packet, closed)}, so it will be closed after {when}"
            yield _Found(node, text, firewall.mend(packet), peer, protocol)


def _traffic(packet: Packet, closed: Closed) -> str:
    zone = f" in the zone {closed.zone}" if closed.zone else ""
    return f"port {packet.port} ({{protocols}}) {'to' if packet.is_outgoing else 'from'} {{peers}}{zone}"


def _merged(found: Iterable[_Found]) -> tuple[PortFlaw, ...]:
    protocols: dict[tuple[str, str, str, str], set[str]] = {}
    for one in found:
        protocols.setdefault((one.node, one.text, one.mend, one.peer), set()).add(one.protocol.upper())
    peers: dict[tuple[str, str, str], list[str]] = {}
    for (node, text, mend, peer), names in protocols.items():
        peers.setdefault((node, text.replace("{protocols}", " and ".join(sorted(names))), mend), []).append(peer)
    flaws = (PortFlaw(node=key[0], text=key[1].replace("{peers}", listed(peers[key])), mend=key[2]) for key in peers)
    return tuple(sorted(flaws, key=lambda flaw: flaw.node))
