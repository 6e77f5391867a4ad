"""Converts keepalived.conf: virtual addresses become resources, priorities become preferences for nodes."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Final

import msgspec

from hashell.migration import objects
from hashell.migration.findings import Findings, Gaps
from hashell.migration.heartbeat.primitives import Names, attributes
from hashell.migration.keepalived_addresses import address_of, route_of
from hashell.migration.keepalived_syntax import Statement, conditions, for_host
from hashell.migration.membership import Membership, Peer
from hashelld.cib.document import Cib, Object
from hashelld.cib.lang.format import format_cib
from hashelld.model.ids import NodeId, ResourceId
from hashelld.model.node import Node
from hashelld.model.resource import Agent, Group, Primitive


PRIORITY: Final = 100
PRIORITY_MAX: Final = 255
_NOTIFIES: Final = (
    "notify",
    "notify_master",
    "notify_backup",
    "notify_fault",
    "notify_stop",
    "notify_master_rx_lower_pri",
)
_NO_COUNTERPART: Final = {
    **dict.fromkeys(
        _NOTIFIES, "scripts are not called. If one starts a service, add the service to the group; else use an alert"
    ),
    **dict.fromkeys(("use_vmac", "use_ipvlan"), "the address stands on the interface itself"),
    **dict.fromkeys(("track_file", "track_bfd"), "there is no counterpart"),
    "preempt_delay": "the address moves back without a delay",
    "smtp_alert": "use an alert that writes mails",
    "lvs_sync_daemon": "there is no counterpart",
}
"""Lines in a vrrp_instance that are not taken over, and what to do."""
_TOP: Final = {
    **dict.fromkeys(
        ("virtual_server", "virtual_server_group"),
        "load balancing is not taken over: let keepalived -C go on with these blocks alone",
    ),
    **dict.fromkeys(
        ("static_routes", "static_ipaddress", "static_rules", "virtual_rules"),
        "this belongs into the network configuration of the system",
    ),
    "net_namespace": "the daemon runs in the namespace in which it is started",
}


class View(msgspec.Struct):
    """What one node's file says of an instance."""

    priority: int = PRIORITY
    is_master: bool = False


def read_keepalived(
    own: str, files: Mapping[str, Statement], given: Mapping[str, tuple[str, ...]], findings: Gaps
) -> tuple[Membership, str]:
    """The membership and the configuration. `files` are the nodes' own files; that of the node `own` is among them."""
    main = files[own]
    names = list(dict.fromkeys((own, *given, *files)))
    _conditions(main, names, findings)
    read = {node: for_host(files.get(node, main), (node, node.partition(".")[0])) for node in names}
    told = [node for node in names if node in files or _is_for(main, node)]
    top = _together(read[own], [read[node] for node in told if node != own])
    found = Membership(source=main.where, peers=_peers(top, own, names), two_node=len(names) == 2)
    if len(names) == 1:
        findings.missing(main.where, "the file does not name the other nodes: add NAME=ADDRESS for each node")
    if not top.all("vrrp_instance"):
        findings.error(main.where, "there is no vrrp_instance in this file, so there is nothing to take over")
    made = _Configuration(names, findings)
    made.add_all(top, {node: read[node] for node in told})
    return found, made.text(main.where)


def _conditions(main: Statement, names: list[str], findings: Findings) -> None:
    known = {name for node in names for name in (node, node.partition(".")[0])}
    for word, where in conditions(main).items():
        if word not in known:
            text = f"the lines that begin with @{word} are left out: no node has this name"
            findings.notice(where, text)


def _together(own: Statement, others: list[Statement]) -> Statement:
    """The node's own file, with the blocks that only the other nodes' files have."""
    inner = list(own.inner)
    for other in others:
        known = {(one.key, one.value) for one in inner}
        inner += [one for one in other.inner if one.key in _BLOCKS and (one.key, one.value) not in known]
    return Statement(own.words, own.where, own.condition, inner)


_BLOCKS: Final = ("vrrp_instance", "vrrp_script", "vrrp_sync_group")


def _is_for(main: Statement, node: str) -> bool:
    """Does the file have lines for this node?"""
    return bool(conditions(main).keys() & {node, node.partition(".")[0]})


def _peers(top: Statement, own: str, names: list[str]) -> list[Peer]:
    """The nodes, with the addresses that unicast names."""
    addresses: dict[str, tuple[str, ...]] = {}
    others = [name for name in names if name != own]
    for one in top.all("vrrp_instance"):
        for line in one.all("unicast_src_ip", "vrrp_unicast_bind", "mcast_src_ip"):
            addresses[own] = (line.value,)
        peers = [line.value for line in one.all("vrrp_unicast_peer")]
        peers += [line.key for block in one.all("unicast_peer") for line in block.inner]
        if len(peers) == len(others) == 1:
            addresses[others[0]] = (peers[0],)
    return [Peer(name=name, addresses=addresses.get(name, ())) for name in names]


class _Configuration:
    """The objects that are made of the file."""

    def __init__(self, nodes: list[str], findings: Findings) -> None:
        self._names = Names()
        self._findings = findings
        self._objects: list[Object] = [Node(id=NodeId(node)) for node in nodes]
        self._checks: dict[str, str] = {}
        """The attribute of each script or interface that is watched."""

    def text(self, where: str) -> str:
        """All statements."""
        self._objects.append(objects.without_fencing(where, self._findings))
        return format_cib(Cib(tuple(self._objects)))

    def add_all(self, top: Statement, views: Mapping[str, Statement]) -> None:
        """Add the addresses of all instances."""
        for line in top.inner:
            if line.key in _TOP:
                self._findings.notice(line.where, f"{line.key} {line.value}: {_TOP[line.key]}".replace(" :", ":"))
        instances = {one.value: one for one in top.all("vrrp_instance")}
        for sync in top.all("vrrp_sync_group"):
            members = [word for block in sync.all("group") for line in block.inner for word in line.words]
            self._add(sync.value, [instances.pop(name) for name in members if name in instances], top, views)
        for name, one in instances.items():
            self._add(name, [one], top, views)

    def _add(self, name: str, instances: list[Statement], top: Statement, views: Mapping[str, Statement]) -> None:
        """One group: everything that moves together."""
        members = [member for one in instances for member in self._members(one)]
        if not members:
            return
        stays = any(one.all("nopreempt") and not _view(one).is_master for one in instances)
        meta = {"resource-stickiness": "INFINITY" if stays else "0"}
        if len(members) == 1:
            moved = members[0].id
            self._objects.append(objects.with_meta(members[0], meta))
        else:
            moved, ids = ResourceId(self._names.new(name)), tuple(member.id for member in members)
            self._objects += [*members, Group(id=moved, members=ids, meta=attributes(tuple(meta.items())))]
        for node, score in self._preferences(instances[0].value, views).items():
            self._objects.append(objects.prefers(moved, node, str(score), self._names))
        for one in instances:
            self._watched(moved, one, top)
            for line in one.inner:
                if line.key in _NO_COUNTERPART:
                    self._findings.notice(line.where, f"{line.key}: {_NO_COUNTERPART[line.key]}")

    def _members(self, one: Statement) -> Iterator[Primitive]:
        interface = next((line.value for line in one.all("interface")), "")
        for block in one.all("virtual_ipaddress", "virtual_ipaddress_excluded"):
            for line in block.inner:
                made = address_of(line, interface, self._names, self._findings)
                if made is not None:
                    yield made
        for block in one.all("virtual_routes"):
            for line in block.inner:
                made = route_of(line, self._names, self._findings)
                if made is not None:
                    yield made

    def _preferences(self, name: str, views: Mapping[str, Statement]) -> dict[str, int | str]:
        """The score for each node; none if the files say nothing of a difference. Without the instance, never."""
        found = {
            node: _view(one) for node, top in views.items() for one in top.all("vrrp_instance") if one.value == name
        }
        never: dict[str, int | str] = {node: "-inf" for node in views if node not in found}
        if len(found) > 1:
            scores = {node: view.priority for node, view in found.items()}
            return {**(scores if len(set(scores.values())) > 1 else {}), **never}
        return {n: PRIORITY for n, view in found.items() if view.is_master or view.priority == PRIORITY_MAX} | never

    def _watched(self, resource: str, one: Statement, top: Statement) -> None:
        """Checks on which the place depends."""
        scripts = {line.value: line for line in top.all("vrrp_script")}
        for line in (line for block in one.all("track_script") for line in block.inner):
            script = scripts.get(line.key)
            if script is None:
                self._findings.notice(line.where, f"track_script: there is no vrrp_script {line.key}")
                continue
            if not script.all("script"):
                self._findings.notice(script.where, f"vrrp_script {line.key} names no script for this node: left out")
                continue
            attribute = self._checks.get(line.key) or self._script(script)
            weight = _weight(line) or next((w.value for w in script.all("weight")), "0")
            self._depend(resource, attribute, weight, ("track_script", line))
        for line in (line for block in one.all("track_interface") for line in block.inner):
            attribute = self._checks.get(f"interface {line.key}") or self._interface(line.key)
            self._depend(resource, attribute, _weight(line), ("track_interface", line))

    def _depend(self, resource: str, attribute: str, weight: str, written: tuple[str, Statement]) -> None:
        """Without a weight, the address leaves a node whose check fails."""
        score, value = (weight, "0" if weight.startswith("-") else "1") if weight.strip("-0") else ("-inf", "0")
        self._objects.append(objects.depends(resource, attribute, value, score, self._names))
        word, line = written
        what = "moves away when it fails" if score == "-inf" else f"gets {score} points where it is {value}"
        self._findings.notice(line.where, f"{word} {line.key}: a clone watches it on each node; {resource} {what}")

    def _script(self, script: Statement) -> str:
        """A clone that runs the script."""
        options = {line.key: " ".join(line.words[1:]) for line in script.inner}
        name = self._names.new(script.value)
        params = {"command": options["script"]}
        params.update((key, options[key]) for key in ("rise", "fall") if key in options)
        agent = Agent("ocf", "hashell", "Check")
        interval, timeout = f"{options.get('interval', '1')}s", f"{options.get('timeout', '20')}s"
        self._watch(objects.primitive(name, agent, params, interval=interval, timeout=timeout))
        self._checks[script.value] = f"check-{name}"
        return f"check-{name}"

    def _interface(self, interface: str) -> str:
        """A clone that watches a network interface."""
        name = self._names.new(f"link-{interface}")
        agent = Agent("ocf", "heartbeat", "ethmonitor")
        self._watch(objects.primitive(name, agent, {"interface": interface}, timeout="60s"))
        self._checks[f"interface {interface}"] = f"ethmonitor-{interface}"
        return f"ethmonitor-{interface}"

    def _watch(self, made: Primitive) -> None:
        self._objects += [made, objects.clone(made, self._names)]


def _view(one: Statement) -> View:
    priority = next((line.value for line in one.all("priority")), "")
    state = next((line.value for line in one.all("state")), "")
    return View(int(priority) if priority.isdigit() else PRIORITY, state.upper() == "MASTER")


def _weight(line: Statement) -> str:
    words = line.words
    return words[words.index("weight") + 1] if "weight" in words[:-1] else ""
