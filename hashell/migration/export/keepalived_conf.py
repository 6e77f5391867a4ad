"""Writes a keepalived.conf for each node: groups with addresses become VRRP instances."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from ipaddress import ip_address
from typing import Final

import msgspec

from hashell.migration.export.keepalived_checks import Checks, Track
from hashell.migration.export.origin import HASHELLD_ALONE, File, Origin
from hashell.migration.export.services import Ledger, Member, Service, name_details, told_scores
from hashell.migration.findings import Findings
from hashelld.cib.properties import FENCING, properties
from hashelld.config.values import NodeEntry
from hashelld.model.constraint import Colocation, Location, Order
from hashelld.model.ids import NodeId
from hashelld.model.resource import Clone


PRIORITY_MAX: Final = 254
"""255 is for the owner of an address."""
_HIGHEST: Final = 150
_STEP: Final = 10
_FIRST_ROUTER: Final = 51
_ADDRESSES: Final = frozenset({"IPaddr", "IPaddr2", "IPv6addr"})
_ROUTE: Final = "Route"
_INTERFACE: Final = "eth0"
_KNOWN: Final = {
    **HASHELLD_ALONE,
    **dict.fromkeys(("cluster.name", "nodes.name", "nodes.addresses"), ""),
    **dict.fromkeys(("cluster.keepalive", "cluster.warntime", "cluster.initdead", "cluster.port"), ""),
    "cluster.key": "keepalived does not encrypt its messages",
    "cluster.deadtime": "keepalived notices a lost node after 3.6 s (advert_int)",
    "nodes.votes": "keepalived has no quorum",
    "nodes.arbiter": "keepalived has no quorum",
    "quorum": "keepalived has no quorum: when the nodes lose contact, each of them takes the addresses",
    "watchdog": "keepalived does not reset nodes",
}
_REASONS: Final[dict[type, str]] = {
    Clone: "keepalived runs no services: leave it to systemd on every node",
    Colocation: "instances are independent of each other: use a vrrp_sync_group to keep them together",
    Order: "instances are independent of each other",
    Location: "only preferences for nodes, and rules on a check, can be carried over",
}
_PROPERTIES: Final = {
    FENCING: "keepalived does not fence: when the nodes lose contact, each of them takes the addresses",
}


class Instance(msgspec.Struct, frozen=True, kw_only=True):
    """One VRRP instance, as all nodes see it."""

    service: Service
    number: int
    interface: str
    addresses: tuple[str, ...]
    """Lines of virtual_ipaddress."""
    others: tuple[str, ...]
    """Addresses of the other IP version."""
    routes: tuple[str, ...]
    tracks: tuple[Track, ...]
    priorities: dict[NodeId, int]
    is_ipv6: bool


def keepalived_files(origin: Origin, findings: Findings) -> tuple[File, ...]:
    """`NODE/keepalived.conf` for every node."""
    origin.file.name_others(_KNOWN, findings)
    ledger = Ledger(origin.cib, findings)
    checks = Checks(origin.cib, ledger, findings)
    instances: list[Instance] = []
    for service in ledger.services(entry.name for entry in origin.nodes):
        made = _instance(service, _FIRST_ROUTER + len(instances), origin, checks, findings)
        ledger.take(*service.objects)
        if made is not None:
            instances.append(made)
    ledger.take_properties("resource-stickiness")
    if not properties(origin.cib).has_fencing:
        ledger.take_properties(FENCING)
    ledger.name_others(_REASONS, _PROPERTIES)
    findings.notice("keepalived.conf", "operations are left out: keepalived itself watches its addresses")
    if not instances:
        findings.error("keepalived.conf", "there is no floating address (IPaddr2) in the configuration, so it is empty")
    return tuple(
        File(path=f"{entry.name}/keepalived.conf", text=_text(entry, origin, instances, checks), mode=0o600)
        for entry in origin.nodes
    )


def _instance(service: Service, number: int, origin: Origin, checks: Checks, findings: Findings) -> Instance | None:
    """The VRRP instance of a service; None if it has no address."""
    addresses = [member for member in service.members if member.agent.type in _ADDRESSES]
    for member in service.members:
        if member not in addresses and member.agent.type != _ROUTE:
            text = f"{member.agent}: keepalived runs no services: start it on every node, or by a notify script"
            findings.notice(member.id, text)
    if not addresses:
        return None
    name_details(service, _META, findings)
    nics = {member.params.get("nic", "") for member in addresses}
    interface = next(iter(nics), "") if len(nics) == 1 else ""
    if not interface:
        interface = origin.interface or _INTERFACE
        missing = [member.id for member in addresses if not member.params.get("nic")]
        if missing:
            findings.notice(", ".join(missing), f"no interface is configured (nic): check {interface} in the file")
    versions = {member.id: _is_ipv6(member) for member in addresses}
    is_ipv6 = all(versions.values())
    lines = {member.id: _address(member, interface, findings) for member in addresses}
    routes = [_route(member, findings) for member in service.members if member.agent.type == _ROUTE]
    return Instance(
        service=service,
        number=number,
        interface=interface,
        addresses=tuple(line for name, line in lines.items() if versions[name] is is_ipv6),
        others=tuple(line for name, line in lines.items() if versions[name] is not is_ipv6),
        routes=tuple(routes),
        tracks=checks.tracks(service.id),
        priorities=_priorities(service, findings),
        is_ipv6=is_ipv6,
    )


_META: Final = {
    "target-role": "keepalived always holds the address somewhere",
    "migration-threshold": "",
    "failure-timeout": "",
}


def _is_ipv6(member: Member) -> bool:
    return ":" in member.params.get("ip", member.params.get("ipv6addr", ""))


def _address(member: Member, interface: str, findings: Findings) -> str:
    """`ADDRESS/MASK brd ADDRESS dev INTERFACE label LABEL`."""
    params = dict(member.params)
    address = params.pop("ip", "") or params.pop("ipv6addr", "")
    mask = params.pop("cidr_netmask", "")
    broadcast, label = params.pop("broadcast", ""), params.pop("iflabel", "")
    nic = params.pop("nic", "") or interface
    if not mask:
        mask = str(ip_address(address).max_prefixlen) if "/" not in address else ""
        findings.notice(member.id, f"no cidr_netmask is configured: keepalived takes /{mask}, the address alone")
    for name, value in params.items():
        findings.notice(member.id, f"{name}={value}: there is no counterpart")
    words = [f"{address}/{mask}" if mask else address]
    words += ["brd", broadcast] if broadcast else []
    words += ["dev", nic]
    words += ["label", f"{nic}:{label}"] if label else []
    return " ".join(words)


_ROUTE_WORDS: Final = {"source": "src", "destination": "", "gateway": "via", "device": "dev", "table": "table"}


def _route(member: Member, findings: Findings) -> str:
    """`src ADDRESS DESTINATION via GATEWAY dev INTERFACE table TABLE`."""
    for name, value in member.params.items():
        if name not in _ROUTE_WORDS:
            findings.notice(member.id, f"{name}={value}: there is no counterpart")
    words = (f"{word} {member.params[name]}" for name, word in _ROUTE_WORDS.items() if name in member.params)
    return " ".join(word.strip() for word in words)


def _priorities(service: Service, findings: Findings) -> dict[NodeId, int]:
    """Scores as priorities: unchanged if they fit, or else in the same order."""
    scores = service.scores
    if not any(scores.values()):
        return dict.fromkeys(scores, 100)
    if all(0 <= score <= PRIORITY_MAX for score in scores.values()):
        return {node: max(1, score) for node, score in scores.items()}
    ranks = sorted(set(scores.values()), reverse=True)
    found = {node: max(1, _HIGHEST - _STEP * ranks.index(score)) for node, score in scores.items()}
    findings.notice(service.id, f"the scores {told_scores(scores)} become the priorities {told_scores(found)}")
    return found


def _text(entry: NodeEntry, origin: Origin, instances: Iterable[Instance], checks: Checks) -> str:
    mine = [one for one in instances if entry.name in one.priorities]
    lines = ["# Exported from hashelld.toml and the configuration of the cluster."]
    scripts = dict.fromkeys(track.script for one in mine for track in one.tracks if track.script)
    security = ("enable_script_security", "script_user root") if scripts else ()
    lines += _block("global_defs", (f"router_id {entry.name}", *security))
    for name in scripts:
        lines += _block(f"vrrp_script {name}", checks.script(name))
    for one in mine:
        lines += _block(f"vrrp_instance {one.service.id}", _instance_lines(one, entry, origin.nodes))
    return "\n".join((*lines, ""))


def _instance_lines(one: Instance, entry: NodeEntry, nodes: tuple[NodeEntry, ...]) -> Iterator[str]:
    is_first = one.service.best == entry.name and not one.service.stays
    yield f"state {'MASTER' if is_first else 'BACKUP'}"
    yield f"interface {one.interface}"
    yield f"virtual_router_id {one.number}"
    yield f"priority {one.priorities[entry.name]}"
    if one.service.stays:
        yield "nopreempt"
    speakers = {node.name: _speaks(node, is_ipv6=one.is_ipv6) for node in nodes if node.name in one.priorities}
    if all(speakers.values()) and len(speakers) > 1:
        yield f"unicast_src_ip {speakers.pop(entry.name)}"
        yield from _block("unicast_peer", speakers.values())
    yield from _block("virtual_ipaddress", one.addresses)
    for word, found in (("virtual_ipaddress_excluded", one.others), ("virtual_routes", one.routes)):
        if found:
            yield from _block(word, found)
    scripts = [track.text for track in one.tracks if track.script]
    links = [track.text for track in one.tracks if not track.script]
    for word, tracked in (("track_script", scripts), ("track_interface", links)):
        if tracked:
            yield from _block(word, tracked)


def _speaks(node: NodeEntry, *, is_ipv6: bool) -> str:
    """The node's first address of this IP version; empty if it has none."""
    return next((address for address in node.addresses if (":" in address) is is_ipv6), "")


def _block(name: str, lines: Iterable[str]) -> list[str]:
    return [f"{name} {{", *(f"    {line}" for line in lines), "}"]
