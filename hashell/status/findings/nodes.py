"""Findings about nodes that are lost, offline, in standby or in maintenance."""

from __future__ import annotations

from collections.abc import Iterator
from math import ceil
from typing import Final

from hashell.outcomes import CRITICAL, WARNING, Finding
from hashell.outcomes.status import NodeLine
from hashell.planning.heard import heard_nodes
from hashell.status.findings.facts import Facts, some
from hashell.status.findings.fencing import failed_fencings
from hashell.views.incident_text import span_text
from hashell.views.times import TIME_OF_DAY, local_time, since
from hashelld.model.ids import NodeId
from hashelld.model.incident import ASSUMED_OFF, LOST, Incident
from hashelld.model.wording import by_count, stated
from hashelld.wire.client import LinkStatus, told_outside
from hashelld.wire.work import CONFIRMATION, LEFT_OUT, RESTART_GRACE, Takeover


_ABSENT: Final = frozenset({"offline", "pending", "arbiter lost"})
_UNHEARD: Final = "check that its daemon is running and the cluster's port is open for UDP and TCP"
_ARBITER_UNHEARD: Final = f"{_UNHEARD}. If it is gone for good: cluster quorum set arbiter NODE|off"


def absent(facts: Facts) -> Iterator[Finding]:
    """One finding for each node that is not in the cluster."""
    links = {link.node: link for link in facts.status.links}
    takeovers = {one.node: one for one in facts.status.takeovers}
    for node in facts.nodes:
        takeover = takeovers.get(node.node)
        if node.state == "UNCLEAN":
            yield _unclean(facts, node)
        elif takeover is not None and node.node in facts.status.unpromised and takeover.waits_for == CONFIRMATION:
            from hashelld.takeover.watchdog import way_out

            why = facts.status.unpromised[takeover.node]
            text = f"{node.node} {_lost(node)}. Nothing starts, because {why}; {way_out(takeover.node)}"
            yield Finding(CRITICAL, "node", "LOST", text, node=node.node, advice="see: help node fence")
        elif takeover is not None:
            state = "has no running daemon" if takeover.waits_for == RESTART_GRACE else _lost(node)
            text = f"{node.node} {state}. {_wait(takeover, facts.status.wall_ms)}"
            label = "SILENT" if takeover.waits_for == RESTART_GRACE else "LOST"
            yield Finding(WARNING, "node", label, text, node=node.node, advice=_UNHEARD)
        elif _waits_for_dc(facts, node):
            continue
        elif node.state in _ABSENT and not _is_unused(facts, node) and not _is_outside(facts, node):
            yield _absent(facts, node, links.get(node.node))


def _waits_for_dc(facts: Facts, node: NodeLine) -> bool:
    """Is it there, with no cluster to join? Where the votes would do, the messages of a peer may be blocked."""
    status = facts.status
    lacks_votes = status.quorum.decision != "quorum" and node.node in heard_nodes(status)
    return node.state == "pending" and status.dc is None and (node.node == status.node or lacks_votes)


def _is_unused(facts: Facts, node: NodeLine) -> bool:
    """Is it a remote node that hashelld does not know? Another finding tells that."""
    found = facts.cib.node(node.node)
    is_known = any(link.node == node.node for link in facts.status.links)
    return facts.view.is_of_hashelld and found is not None and found.kind == "remote" and not is_known


def _is_outside(facts: Facts, node: NodeLine) -> bool:
    """Is it off, and only named in hashelld.toml? It may have been removed, so nobody is told to start it."""
    return node.state == "offline" and any(text.startswith(told_outside(node.node)) for text in facts.status.notices)


def _lost(node: NodeLine) -> str:
    return f"has been lost {since(node.unknown_since)}" if node.unknown_since else "is lost"


def _wait(takeover: Takeover, now_ms: int) -> str:
    """What the takeover waits for, and how much longer."""
    text = f"The takeover waits for {takeover.awaited}"
    if takeover.due_ms <= now_ms:
        return text
    return f"{text}: {ceil((takeover.due_ms - now_ms) / 1000)} s left, until {local_time(takeover.due_ms, TIME_OF_DAY)}"


def _unclean(facts: Facts, node: NodeLine) -> Finding:
    name = node.node
    text = (
        f"{name} {unclean_state(facts, name, _lost(node))}, and may still run its resources{takeover_wait(facts, name)}"
    )
    if may_confirm(facts, name):
        text += f". Once you have made sure that it is powered off: node fence {name} --confirm"
    return Finding(CRITICAL, "unclean", "UNCLEAN", text, node=name, advice="see: help node fence")


def unclean_state(facts: Facts, name: str, lost: str = "is lost") -> str:
    """A node can be unclean while it still answers, for example after a failed stop."""
    view = facts.view.node(NodeId(name))
    return "has to be fenced" if view is not None and view.online else lost


def lasting_loss(facts: Facts, name: str) -> Incident | None:
    """The incident of a node that was lost and has not come back."""
    newest_first = reversed(facts.status.incidents)
    return next((one for one in newest_first if one.kind == LOST and one.node == name and not one.is_over), None)


def takeover_wait(facts: Facts, name: str) -> str:
    """A sentence to append about an unclean node; empty if the takeover only waits for a user."""
    takeovers = (one for one in facts.status.takeovers if one.node == name and one.waits_for != CONFIRMATION)
    return next((f". {_wait(one, facts.status.wall_ms)}" for one in takeovers), "")


def may_confirm(facts: Facts, name: str) -> bool:
    """Would it help to confirm that an unclean node is off, while the cluster does not get on by itself?"""
    status = facts.status
    is_automatic = status.fencing or any(one.due_ms for one in status.takeovers if one.node == name)
    would_help = status.dc is not None or status.quorum.two_node
    return would_help and (name in failed_fencings(status) or not is_automatic)


def _absent(facts: Facts, node: NodeLine, link: LinkStatus | None) -> Finding:
    name, presence = node.node, "" if link is None else link.presence
    is_pacemaker = facts.view.is_of_pacemaker
    start = "" if node.state == "arbiter lost" or is_pacemaker else f"cluster start {name}"

    unheard = _ARBITER_UNHEARD if node.state == "arbiter lost" else _UNHEARD

    def found(label: str, text: str, command: str = start, advice: str = unheard) -> Finding:
        advice = f"on {name}, run: systemctl start pacemaker" if is_pacemaker and not advice else advice
        return Finding(WARNING, "node", label, text, node=name, command=command, advice=advice)

    lost = lasting_loss(facts, name)
    if presence == "silent" and node.state == "pending":
        return found("SILENT", f"hashelld does not run on {name}; its resources are left running", advice="")
    is_left_out = any(text.startswith(f"{name} {LEFT_OUT}") for text in facts.status.notices)
    if lost and node.state == "offline" and not is_left_out:
        doubt = ". It was not fenced: if it still runs, so do its resources" if lost.outcome == ASSUMED_OFF else ""
        return found("LOST", f"{name} has been lost {since(lost.at_ms)}{doubt}")
    if link is not None and presence in ("lost", "silent"):
        heard = "" if link.silence_ms is None else f": nothing heard for {span_text(link.silence_ms)}"
        return found("LOST", f"{name} is lost{heard}")
    if presence == "never":
        return found("OFFLINE", f"{name} has not been heard since hashelld started on {facts.status.node}")
    if presence == "left":  # To Pacemaker, a node that was lost and fenced looks the same.
        return found("OFFLINE", f"{name} {'is offline' if is_pacemaker else 'left the cluster'}", advice="")
    if node.state == "pending" or (is_left_out and presence == "alive"):
        # A firewall may let the heartbeats through, and not the messages. Corosync uses only UDP.
        tcp = "" if is_pacemaker else ", and check that its port is open for TCP, too"
        advice = f"see the log of the daemon on {name}{tcp}"
        return found("OFFLINE", f"{name} is reachable but has not joined", "", advice)
    return found("OFFLINE", f"{name} is offline")


def resting(facts: Facts) -> Iterator[Finding]:
    """Nodes in standby or maintenance."""
    for node in facts.nodes:
        name, text = node.node, f"{node.node} is in {node.state}"
        if node.state == "standby":
            yield Finding(WARNING, "standby", "STANDBY", text, node=name, command=f"node online {name}")
        elif node.state == "maintenance":
            there = tuple(one.resource for one in facts.instances if name in one.nodes)
            text += f": {some(there)} {by_count(len(there), 'is', 'are')} not managed" if there else ""
            yield Finding(
                WARNING, "maintenance", "PAUSED", text, node=name, resources=there, command=f"node ready {name}"
            )


def links(facts: Facts) -> Iterator[Finding]:
    """Links whose address the answering node lacks, or over which a node is not heard that is heard over another."""
    status = facts.status
    if status.setup is None:
        return
    for link in status.setup.links:
        if link.is_missing:
            text = f"{status.node} does not have its address {link.address}, so it cannot use that link"
            wanted = (_successor(facts, one.address) if one.is_missing else one.address for one in status.setup.links)
            command = f"cluster reconfigure --address {status.node}={','.join(wanted)}"
            advice = "if the address has not changed for good, add it to the machine again instead"
            yield Finding(WARNING, "link", "LINK", text, command=command, advice=advice)
        elif link.silent:
            text = stated(link.silent, f"is not heard over link {link.address} of {status.node}")
            advice = "check cables, switches and firewalls of that network"
            yield Finding(WARNING, "link", "LINK", text, command="cluster readiness", advice=advice)


def _successor(facts: Facts, missing: str) -> str:
    """The address that this machine has got in place of another; a placeholder unless only one can be meant."""
    from ipaddress import ip_address, ip_network

    from hashell.configuration.floating import floating_addresses
    from hashelld.io.addresses import netlink

    old, links = ip_address(missing), facts.status.setup.links if facts.status.setup else ()
    taken = {*floating_addresses(facts.cib), *(ip_address(link.address) for link in links)}
    try:
        held = netlink.addresses(old.version)
    except OSError:
        held = []
    free = [one for one in held if not (one.ip in taken or one.ip.is_loopback or one.ip.is_link_local)]
    found = [one for one in free if old in ip_network((one.ip, one.prefix), strict=False)]
    if not found and len(links) == 1:
        found = free
    return str(found[0].ip) if len(found) == 1 else "ADDRESS"
