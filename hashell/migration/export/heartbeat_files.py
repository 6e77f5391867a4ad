"""Writes Heartbeat's ha.cf, authkeys and haresources."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from hashell.migration.export.haresources import resource_words
from hashell.migration.export.origin import HASHELLD_ALONE, File, Origin
from hashell.migration.export.services import Inventory, Member, Service, name_details
from hashell.migration.export.words import HA_CF_ARGUMENT, HA_CF_REST, HA_CF_WORD, check_lines
from hashell.migration.heartbeat.hacf import CLUSTER_DEFAULT
from hashell.migration.heartbeat.parameters import STONITH_PARAMETERS
from hashell.migration.notices import Messages
from hashelld.cib.document import Cib
from hashelld.cib.properties import FENCING, properties
from hashelld.config.limits import DEFAULT_PORT
from hashelld.model.constraint import Colocation, Location, Order
from hashelld.model.duration import format_duration
from hashelld.model.ids import NodeId
from hashelld.model.resource import Clone, Primitive
from hashelld.model.score import INFINITY, parse_score
from hashelld.model.wording import listed


HA_CF: Final = "ha.cf"
KEY_BYTES: Final = 20
"""As many as SHA-1 has."""
_PAIR: Final = 2
_LINE_BYTES_HIGHEST: Final = 510
_KNOWN: Final = {
    **HASHELLD_ALONE,
    **dict.fromkeys(("cluster.name", "cluster.port", "nodes.name", "nodes.addresses", "quorum.two_node"), ""),
    **dict.fromkeys((f"cluster.{timer}" for timer in ("timers", "keepalive", "warntime", "deadtime", "initdead")), ""),
    "quorum.ping": "",
    "log.file": "",
    "cluster.key": "heartbeat has keys of its own: authkeys",
    "nodes.votes": "heartbeat has no quorum",
    "nodes.arbiter": "heartbeat has no quorum",
    "quorum": "heartbeat has no quorum",
    "watchdog": "add a line 'watchdog /dev/watchdog' to ha.cf; it resets the node only if heartbeat itself hangs",
    "agents.environment": "set these variables in /etc/ha.d/shellfuncs",
}
_REASONS: Final[dict[type, str]] = {
    Clone: "heartbeat runs every resource on one node: let systemd start it on all nodes",
    Colocation: "the lines of haresources are independent of each other",
    Order: "the lines of haresources are independent of each other",
    Location: "only the preferred node of a whole line can be written",
}
_META: Final = {
    "target-role": "heartbeat always starts it",
    "migration-threshold": "heartbeat does not monitor resources",
    "failure-timeout": "heartbeat does not monitor resources",
}


def heartbeat_files(origin: Origin, messages: Messages) -> tuple[File, ...]:
    """All files for /etc/ha.d, the same on every node."""
    origin.file.name_others(_KNOWN, messages)
    if len(origin.nodes) != _PAIR:
        text = f"haresources is for two nodes, and this cluster has {len(origin.nodes)}"
        messages.error(origin.file.at("nodes.name"), text)
    inventory = Inventory(origin.cib, messages)
    services = list(inventory.services(entry.name for entry in origin.nodes))
    more: list[File] = []
    lines = ["# Exported from the configuration of the cluster."]
    for service in services:
        inventory.take(*service.objects)
        name_details(service, _META, messages)
        words = [word for member in service.members for word in resource_words(member, more, messages)]
        node = service.best or next(iter(service.scores), origin.nodes[0].name)
        if service.best is None:
            messages.notice(service.id, f"it prefers no node; haresources needs one: {node}")
        if words:
            lines.append(" ".join((node, *words)))
    fencing = list(_fencing(origin.cib, inventory, messages))
    inventory.take_properties(FENCING, "resource-stickiness")
    inventory.name_others(_REASONS, {})
    if services:
        messages.notice("haresources", "heartbeat does not monitor resources: all operations are left out")
    ha_cf = "\n".join((*_ha_cf(origin, services, messages), *fencing, ""))
    check_lines(HA_CF, ha_cf, _LINE_BYTES_HIGHEST, messages)
    return (
        File(path=HA_CF, text=ha_cf),
        File(path="haresources", text="\n".join((*lines, ""))),
        File(path="authkeys", text="auth 1\n1 sha1 ", mode=0o600, new_secret=KEY_BYTES),
        *more,
    )


def _ha_cf(origin: Origin, services: list[Service], messages: Messages) -> Iterator[str]:
    config = origin.config
    HA_CF_WORD.takes(origin.file.at("cluster.name"), {"name": config.cluster_name}, messages)
    HA_CF_WORD.takes(origin.file.at("log.file"), {"file": config.log_file or ""}, messages)
    yield "# Exported from hashelld.toml."
    yield f"node {' '.join(entry.name for entry in origin.nodes)}"
    if config.cluster_name != CLUSTER_DEFAULT:
        yield f"cluster {config.cluster_name}"
    for name, span in (
        ("keepalive", config.keepalive_ms),
        ("warntime", config.warntime_ms),
        ("deadtime", config.deadtime_ms),
        ("initdead", max(config.initdead_ms, config.deadtime_ms)),
    ):
        yield f"{name} {span}ms"
    if origin.nodes[0].port != DEFAULT_PORT:
        yield f"udpport {origin.nodes[0].port}"
    yield from _media(origin, messages)
    if config.log_file:
        yield f"logfile {config.log_file}"
    yield from _pings(origin, messages)
    stay = {service.stays for service in services}
    if len(stay) > 1:
        names = ", ".join(service.id for service in services if service.stays)
        messages.notice(HA_CF, f"auto_failback is for all resources: now {names} move back, too")
    yield f"auto_failback {'off' if stay == {True} else 'on'}"
    yield "crm off"


def _media(origin: Origin, messages: Messages) -> Iterator[str]:
    """heartbeat sends and listens only on the interface that a line names, so each link needs its own."""
    for link in range(max((len(entry.addresses) for entry in origin.nodes), default=0)):
        addresses = [address for entry in origin.nodes for address in entry.addresses[link : link + 1]]
        interface = origin.interface_of(link)
        if not interface:
            interface = f"eth{link}"
            messages.notice(HA_CF, f"the network interface of {listed(addresses)} is not known here: check {interface}")
        yield from (f"ucast{'6' if ':' in address else ''} {interface} {address}" for address in addresses)


def _pings(origin: Origin, messages: Messages) -> Iterator[str]:
    ping = origin.config.ping
    if ping is None:
        return
    where = origin.file.at("quorum.ping")
    for name, addresses in ping.targets.items():
        HA_CF_WORD.takes(where, {"the name of a group": name}, messages)
        yield f"ping {name}" if addresses == (name,) else f"ping_group {name} {' '.join(addresses)}"
    if ping.require != 1:
        messages.notice(where, f"require = {ping.require}: heartbeat's ipfail counts the ping nodes that answer")
    if ping.timeout_ms > 2 * origin.config.keepalive_ms:
        yield f"deadping {ping.timeout_ms}ms"
    else:
        text = f"timeout {format_duration(ping.timeout_ms)}: deadping must be more than twice keepalive"
        messages.notice(where, text)


def _fencing(cib: Cib, inventory: Inventory, messages: Messages) -> Iterator[str]:
    """`stonith_host HOST TYPE PARAMETERS`: a device that is banned from nodes is for the others."""
    if not properties(cib).has_fencing:
        return
    for found in cib.resources:
        if not isinstance(found, Primitive) or inventory.member(found).agent.standard != "stonith":
            continue
        member = inventory.member(found)
        known = STONITH_PARAMETERS.get(member.agent.type)
        inventory.take(found)
        if known is None:
            messages.notice(found.id, f"{member.agent}: heartbeat uses different devices (stonith -L lists them)")
            continue
        bans = [one for one in cib.constraints if isinstance(one, Location) and _is_ban(one, found.id)]
        inventory.take(*bans)
        banned = {one.node for one in bans}
        hosts = [node.id for node in cib.nodes if node.id not in banned] if banned else [NodeId("*")]
        HA_CF_WORD.takes(found.id, {"the name of a node": "".join(hosts)}, messages)
        arguments = _arguments(member, known, messages)
        yield from (f"stonith_host {host} {member.agent.type} {arguments}" for host in hosts)


def _arguments(device: Member, names: tuple[str, ...], messages: Messages) -> str:
    """The parameters of a fencing device, which only their order tells apart."""
    values = {name: device.params.get(name, "") for name in names}
    given = [name for name in names if values[name]]
    HA_CF_ARGUMENT.takes(device.id, {name: values[name] for name in names[:-1]}, messages)
    HA_CF_REST.takes(device.id, {names[-1]: values[names[-1]]}, messages)
    for name in names[: len(given)]:
        if not values[name]:
            messages.error(device.id, f"{name} is not set, so heartbeat would take the next value for it: set it")
    return " ".join(values.values())


def _is_ban(location: Location, resource: str) -> bool:
    return (
        location.resource == resource and location.node is not None and parse_score(location.score or "") == -INFINITY
    )
