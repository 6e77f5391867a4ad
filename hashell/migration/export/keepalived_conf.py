"""Writes a keepalived.conf for each node: groups with addresses become VRRP instances."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from math import ceil
from typing import Final

import msgspec

from hashell.migration.export.keepalived_checks import Checks, Track
from hashell.migration.export.keepalived_scripts import check_state, notify_lines, preempt_line, state_of
from hashell.migration.export.origin import HASHELLD_ALONE, File, Origin
from hashell.migration.export.services import Inventory, Member, Service, name_details, told_scores
from hashell.migration.export.words import KEEPALIVED_WORD, check_lines
from hashell.migration.keepalived.addresses import GARP_REPEAT, MONITOR_S
from hashell.migration.keepalived.checks import Kind
from hashell.migration.keepalived.priorities import limited
from hashell.migration.keepalived.routers import OWNER, PRIORITY
from hashell.migration.keepalived.scripts import DEFAULT_USER
from hashell.migration.notices import Messages
from hashelld.cib.properties import FENCING, properties
from hashelld.config.values import NodeEntry
from hashelld.model.constraint import Colocation, Location, Order
from hashelld.model.cut_off import PING_NODES
from hashelld.model.ids import NodeId, ResourceId
from hashelld.model.number import is_number
from hashelld.model.option import parse_boolean
from hashelld.model.resource import Clone, Primitive


_HIGHEST: Final = 150
_STEP: Final = 10
_FIRST_ROUTER: Final = 51
_ADDRESSES: Final = frozenset({"IPaddr", "IPaddr2", "IPv6addr"})
_ROUTE: Final = "Route"
_INTERFACE: Final = "eth0"
_LINE_BYTES_HIGHEST: Final = 1_022
_ADDRESS_WORDS: Final = ("ip", "ipv6addr", "cidr_netmask", "broadcast", "iflabel", "nic", "preferred_lft")
_ANNOUNCING: Final = ("arp_count", "arp_interval", "arp_count_refresh")
_KNOWN: Final = {
    **HASHELLD_ALONE,
    **dict.fromkeys(("cluster.name", "nodes.name", "nodes.addresses"), ""),
    **dict.fromkeys(("cluster.keepalive", "cluster.warntime", "cluster.initdead", "cluster.port"), ""),
    "cluster.key": "keepalived does not encrypt its messages",
    **dict.fromkeys(("cluster.timers", "cluster.deadtime"), "keepalived notices a lost node after 3.6 s (advert_int)"),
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
    """One VRRP instance, as one node sees it."""

    service: Service
    number: int
    interface: str
    addresses: tuple[str, ...]
    """Lines of virtual_ipaddress."""
    others: tuple[str, ...]
    """Addresses of the other IP version."""
    routes: tuple[str, ...]
    announcements: tuple[str, ...]
    tracks: tuple[Track, ...]
    priority: int
    is_ipv6: bool
    state: dict[str, str]
    """The parameters of its resource of ocf:hashell:Vrrp."""


def keepalived_files(origin: Origin, messages: Messages) -> tuple[File, ...]:
    """`NODE/keepalived.conf` for every node."""
    origin.file.name_others(_KNOWN, messages)
    inventory = Inventory(origin.cib, messages)
    checks = Checks(origin.cib, inventory, messages)
    instances: list[dict[NodeId, Instance]] = []
    for service in inventory.services((entry.name for entry in origin.nodes), knows_steps=True):
        inventory.take(*service.objects)
        state = state_of(service, origin.cib, inventory, messages)
        if _is_instance(service, messages, has_scripts=state is not None):
            router = _Router(service, _FIRST_ROUTER + len(instances), state, inventory, messages)
            instances.append({node: router.on(node, checks, origin.interface) for node in service.scores})
    _name_unused_links(origin, [one for each in instances for one in each.values()], messages)
    inventory.take_properties("resource-stickiness")
    if not properties(origin.cib).has_fencing:
        inventory.take_properties(FENCING)
    inventory.name_others(_REASONS, _PROPERTIES)
    messages.notice("keepalived.conf", "operations are left out: keepalived itself watches its addresses")
    if not instances:
        messages.error("keepalived.conf", "there is no floating address in the configuration, so it is empty")
    return tuple(
        File(path=f"{entry.name}/keepalived.conf", text=_text(entry, origin, instances, messages), mode=0o600)
        for entry in origin.nodes
    )


def _is_instance(service: Service, messages: Messages, *, has_scripts: bool) -> bool:
    """Has it an address, or scripts that stand for one? All else in it is named."""
    known = {*_ADDRESSES, _ROUTE, *(("Dummy",) if has_scripts else ())}
    for member in service.members:
        if member.agent.type not in known:
            text = f"{member.agent}: keepalived runs no services: start it on every node, or by a notify script"
            messages.notice(member.id, text)
    if not has_scripts and not any(member.agent.type in _ADDRESSES for member in service.members):
        return False
    name_details(service, _META, messages)
    return True


class _Router(msgspec.Struct, frozen=True):
    """A service that becomes a VRRP instance."""

    service: Service
    number: int
    state: Primitive | None
    inventory: Inventory
    messages: Messages

    def on(self, node: NodeId, checks: Checks, usual_interface: str) -> Instance:
        """The instance in the file of a node."""
        parts = {one.id: one for one in self.service.objects if isinstance(one, Primitive)}
        members = [self.inventory.member(one, node) for one in parts.values()]
        state = None if self.state is None else self.inventory.member(self.state, node)
        if state is not None:
            check_state(state, self.messages)
        addresses = [member for member in members if member.agent.type in _ADDRESSES]
        tracks = tuple(checks.tracks(self.service, node))
        interface = self._interface(addresses, tracks, usual_interface or _INTERFACE)
        is_ipv6 = bool(addresses) and all(map(_is_ipv6, addresses))
        lines = [(_address(member, interface, self.messages), _is_ipv6(member)) for member in addresses]
        is_weighted = any(track.weight for track in tracks)
        return Instance(
            service=self.service,
            number=self.number,
            interface=interface,
            addresses=tuple(line for line, version in lines if version is is_ipv6),
            others=tuple(line for line, version in lines if version is not is_ipv6),
            routes=tuple(_route(member, self.messages) for member in members if member.agent.type == _ROUTE),
            announcements=tuple(self._announcements(addresses, parts)),
            tracks=tracks,
            priority=_priority(self.service, node, self.messages, may_own=not (is_weighted or self.service.stays)),
            is_ipv6=is_ipv6,
            state={} if state is None else state.params,
        )

    def _announcements(self, addresses: list[Member], parts: Mapping[ResourceId, Primitive]) -> Iterator[str]:
        """An instance announces all its addresses alike, so the highest values count."""
        count, gap_ms, refreshes = (
            max((int(text) for one in addresses if is_number(text := one.params.get(name, ""))), default=0)
            for name in _ANNOUNCING
        )
        if count or gap_ms:
            count = count or GARP_REPEAT
            delay_s = round((count - 1) * gap_ms / 1000)
            yield f"garp_master_repeat {ceil(count / 2) if delay_s else count}"
            yield f"garp_master_delay {delay_s}"
        if refreshes:
            intervals = (one.interval_ms for member in addresses for one in parts[ResourceId(member.id)].operations)
            yield f"garp_master_refresh {ceil(min(filter(None, intervals), default=1000 * MONITOR_S) / 1000)}"
            yield f"garp_master_refresh_repeat {refreshes}"

    def _interface(self, addresses: list[Member], tracks: tuple[Track, ...], usual: str) -> str:
        nics = {member.params.get("nic", "") for member in addresses}
        watched = [track.name for track in tracks if track.is_implied]
        interface = next(iter(watched), "") or (next(iter(nics)) if len(nics) == 1 else "")
        missing = [member.id for member in addresses if not member.params.get("nic")]
        if not interface and (missing or not addresses):
            where = ", ".join(missing) or self.service.id
            self.messages.notice(where, f"no interface is configured (nic): check {usual} in the file")
        interface = interface or usual
        if not any(track.name == interface and not track.weight for track in tracks):
            text = f"keepalived gives it up when {interface} is down, unless you add dont_track_primary"
            self.messages.notice(self.service.id, text)
        return interface


_META: Final = {
    "target-role": "keepalived always holds the address somewhere",
    "migration-threshold": "",
    "failure-timeout": "",
    PING_NODES: "",
}


def _is_ipv6(member: Member) -> bool:
    return ":" in member.params.get("ip", member.params.get("ipv6addr", ""))


def _address(member: Member, interface: str, messages: Messages) -> str:
    """`ADDRESS/MASK brd ADDRESS dev INTERFACE label LABEL`."""
    KEEPALIVED_WORD.takes(member.id, member.only(_ADDRESS_WORDS), messages)
    params = {name: value for name, value in member.params.items() if name not in _ANNOUNCING}
    address = params.pop("ip", "") or params.pop("ipv6addr", "")
    mask = params.pop("cidr_netmask", "")
    broadcast, label = params.pop("broadcast", ""), params.pop("iflabel", "")
    nic = params.pop("nic", "") or interface
    more = ["preferred_lft", params.pop("preferred_lft")] if "preferred_lft" in params else []
    more += ["noprefixroute"] if parse_boolean(params.pop("noprefixroute", "")) else []
    if parse_boolean(params.get("nodad", "")):
        del params["nodad"]  # keepalived never looks for a duplicate.
    if not address:
        messages.error(member.id, "it has no address: set the parameter ip")
    if not mask:
        mask = "" if "/" in address else "128" if ":" in address else "32"
        messages.notice(member.id, f"no cidr_netmask is configured: keepalived takes /{mask}, the address alone")
    for name, value in params.items():
        messages.notice(member.id, f"{name}={value}: there is no counterpart")
    words = [f"{address}/{mask}" if mask else address]
    words += ["brd", broadcast] if broadcast else []
    words += ["dev", nic]
    words += ["label", f"{nic}:{label}"] if label else []
    return " ".join((*words, *more))


_ROUTE_WORDS: Final = {"source": "src", "destination": "", "gateway": "via", "device": "dev", "table": "table"}


def _route(member: Member, messages: Messages) -> str:
    """`src ADDRESS DESTINATION via GATEWAY dev INTERFACE table TABLE`."""
    KEEPALIVED_WORD.takes(member.id, member.only(_ROUTE_WORDS), messages)
    for name, value in member.params.items():
        if name not in _ROUTE_WORDS:
            messages.notice(member.id, f"{name}={value}: there is no counterpart")
    words = (f"{word} {member.params[name]}" for name, word in _ROUTE_WORDS.items() if name in member.params)
    return " ".join(word.strip() for word in words)


def _priority(service: Service, node: NodeId, messages: Messages, *, may_own: bool) -> int:
    """A score as a priority: unchanged if all fit, or else in the same order."""
    scores = {name: score // service.step for name, score in service.scores.items()}
    if not any(scores.values()):
        return PRIORITY
    if all(0 <= score <= OWNER for score in scores.values()):
        return OWNER if may_own and scores[node] == OWNER else limited(scores[node])
    ranks = sorted(set(scores.values()), reverse=True)
    found = {name: max(1, _HIGHEST - _STEP * ranks.index(score)) for name, score in scores.items()}
    messages.notice(service.id, f"the scores {told_scores(service.scores)} become the priorities {told_scores(found)}")
    return found[node]


def _text(entry: NodeEntry, origin: Origin, instances: Iterable[Mapping[NodeId, Instance]], messages: Messages) -> str:
    mine = [one[entry.name] for one in instances if entry.name in one]
    tracks = [track for one in mine for track in one.tracks]
    lines = ["# Exported from hashelld.toml and the configuration of the cluster."]
    lines += _block("global_defs", (f"router_id {entry.name}", *_security(mine, messages)))
    delays = dict.fromkeys(track.delays for track in tracks if track.delays)
    lines += _block("interface_up_down_delays", delays) if delays else []
    for head, inner in {track.head: track.lines for track in tracks if track.head}.items():
        lines += _block(head, inner)
    for one in mine:
        name = one.state.get("name", one.service.id)
        KEEPALIVED_WORD.takes(one.service.id, {"the name of the instance": name}, messages)
        lines += _block(f"vrrp_instance {name}", _instance_lines(one, entry, origin))
    text = "\n".join((*lines, ""))
    check_lines("keepalived.conf", text, _LINE_BYTES_HIGHEST, messages)
    return text


def _security(instances: list[Instance], messages: Messages) -> tuple[str, ...]:
    """With this line, keepalived runs no script without a user, unless its default user exists."""
    scripts = [track.lines for one in instances for track in one.tracks if track.kind is Kind.SCRIPT]
    states = [one.state for one in instances if any(notify_lines(one.state))]
    if all(lines[-1].startswith("user ") for lines in scripts) and not any("default_user" in one for one in states):
        return ("enable_script_security",) if scripts or states else ()
    text = f"scripts run as {DEFAULT_USER} if it exists, and else as root, as they do here"
    messages.notice(
        "keepalived.conf", f"{text}; keepalived -t complains until you add enable_script_security and a user"
    )
    return ()


def _instance_lines(one: Instance, entry: NodeEntry, origin: Origin) -> Iterator[str]:
    service = one.service
    waits = "nopreempt" if service.stays else preempt_line(one.state, entry.name)
    ranks = [score % service.step for score in service.scores.values()]
    is_first = (
        service.best == entry.name if service.step == 1 else service.scores[entry.name] % service.step == max(ranks) > 0
    )
    yield f"state {'MASTER' if is_first and not waits else 'BACKUP'}"
    yield f"interface {one.interface}"
    yield f"virtual_router_id {one.number}"
    yield f"priority {one.priority}"
    yield from filter(None, (waits, *one.announcements))
    if (link := _link_of(one, origin)) is not None:
        speakers = {node.name: node.addresses[link] for node in origin.nodes if node.name in service.scores}
        yield f"unicast_src_ip {speakers.pop(entry.name)}"
        yield from _block("unicast_peer", speakers.values())
    blocks = {
        "virtual_ipaddress": one.addresses,
        "virtual_ipaddress_excluded": one.others,
        "virtual_routes": one.routes,
    }
    used = {word for line in (one.interface, *one.addresses, *one.others, *one.routes) for word in line.split()}
    tracks = [track for track in one.tracks if not (track.is_implied and track.name in used)]
    for kind in Kind:
        blocks[kind.value] = tuple(f"{track.name}{track.weight}" for track in tracks if track.kind is kind)
    for word, found in blocks.items():
        if found:
            yield from _block(word, found)
    yield from notify_lines(one.state)


def _link_of(one: Instance, origin: Origin) -> int | None:
    """The link for unicast adverts. keepalived listens only on the instance's interface; without a link there, it uses
    multicast.
    """
    nodes = [node for node in origin.nodes if node.name in one.service.scores]
    links = [
        link
        for link in range(min(len(node.addresses) for node in nodes) if len(nodes) > 1 else 0)
        if all((":" in node.addresses[link]) is one.is_ipv6 for node in nodes)
    ]
    return next((link for name in (one.interface, "") for link in links if origin.interface_of(link) == name), None)


def _name_unused_links(origin: Origin, instances: list[Instance], messages: Messages) -> None:
    if not instances:
        return
    used = {_link_of(one, origin) for one in instances}
    interfaces = {one.interface for one in instances}
    for link, address in enumerate(origin.nodes[0].addresses):
        if link not in used and origin.interface_of(link) not in interfaces:
            text = f"the link of {address} is left out: VRRP speaks only on the interfaces of its instances"
            messages.notice(origin.file.at("nodes.addresses"), text)


def _block(name: str, lines: Iterable[str]) -> list[str]:
    return [f"{name} {{", *(f"    {line}" for line in lines), "}"]
