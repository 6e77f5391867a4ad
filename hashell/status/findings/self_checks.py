"""Findings from what each node says of itself. All nodes have these reports, and so find the same."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping

from hashell.outcomes import CRITICAL, NOTE, WARNING, Finding, Summary
from hashell.status.findings.facts import Facts, lack_of, some
from hashelld.model.cut_off import cut_off_from
from hashelld.model.ids import NodeId, without_number
from hashelld.model.wording import by_count, listed, stated
from hashelld.wire.self_check import SECRET, Reached, SelfCheck


def lacks(facts: Facts) -> Iterator[Finding]:
    """Agents, units, secrets and interfaces that a node lacks for what it may have to run or call."""
    if not any(check.lacks for check in facts.status.online_checks.values()):
        return
    for one in facts.lacks.that_matter(facts.cib, facts.prospects):
        kind, label = ("secret", "SECRET") if one.lack.kind == SECRET else ("missing", "MISSING")
        yield Finding(
            WARNING,
            kind,
            label,
            one.text,
            one.resources[0],
            one.node,
            one.resources,
            "cluster readiness",
            one.advice,
            fault=lack_of(one.lack),
            summary=Summary(one.text, advice=one.advice),
        )


def units(facts: Facts) -> Iterator[Finding]:
    """Units that are enabled at boot, or run where the cluster has not started them."""
    if not any(check.enabled_units or check.stray_units for check in facts.status.online_checks.values()):
        return
    from hashell.planning.uncontrolled import uncontrolled

    for one in uncontrolled(facts.view, facts.status):
        kind, label = ("stray", "STRAY") if one.is_running else ("enabled", "ENABLED")
        state = CRITICAL if one.is_running and one.is_single else WARNING
        yield Finding(state, kind, label, one.text, one.resources[0], one.node, one.resources, advice=one.advice)


def duplicates(facts: Facts) -> Iterator[Finding]:
    """Floating addresses that another machine answers for, too."""
    checks = facts.status.checks
    for node, check in facts.status.online_checks.items():
        for one in check.duplicates:
            others = named_hardware(one.hardware, {name: each.hardware for name, each in checks.items()})
            text = f"another machine has {one.ip}, the address of {one.resource} on {node}: {others}"
            advice = f"remove the address from that machine, or give {one.resource} another one"
            yield Finding(WARNING, "duplicate", "TAKEN", text, one.resource, node, (one.resource,), advice=advice)


def named_hardware(hardware: Iterable[str], of_nodes: Mapping[NodeId, Collection[str]]) -> str:
    """A list of hardware addresses, in which those of nodes have their names."""
    names = {one: f"{one} ({node})" for node, own in of_nodes.items() for one in own}
    return listed([names.get(one, one) for one in hardware])


def arbiters(facts: Facts) -> Iterator[Finding]:
    """Nodes that do not reach the quorum disk, the arbiter or a ping node."""
    status = facts.status
    for node in _without_arbiter(facts):
        if status.quorum.arbiter is not None:
            text = f"{node} does not hear the arbiter {status.quorum.arbiter}, so it cannot count on its vote"
            advice = "check the network and the firewalls between them"
            yield Finding(WARNING, "link", "LINK", text, node=node, command="cluster readiness", advice=advice)
        else:
            text = f"{node} does not reach the quorum disk, so it cannot count on its vote"
            why = status.quorum.disk if node == status.node else ""
            advice = why or f"repair the disk or the path to it; cluster quorum on {node} says what is wrong"
            yield Finding(WARNING, "notice", "NOTICE", text, node=node, command="cluster readiness", advice=advice)
    for node, check in _of_voters(facts).items():
        if status.setup is not None and (silent := check.unreached_pings):
            text = f"{by_count(len(silent), 'ping node')} {', '.join(silent)}: no answer to {node}"
            if len(status.setup.pings) - len(silent) < status.setup.pings_required:
                is_alone = node == status.node and status.dc is None and "UNCLEAN" in facts.states.values()
                now = "it does not take over, because it may be the one that is cut off"
                text += f"; {now if is_alone else 'if it loses the others, it will not take over'}"
            yield Finding(WARNING, "notice", "NOTICE", text, node=node, advice=f"check the network of {node}")


def links(facts: Facts) -> Iterator[Finding]:
    """Faults of a link that the answering node does not notice itself."""
    status, checks = facts.status, facts.status.online_checks
    if status.setup is None:
        return
    for at, link in enumerate(status.setup.links):
        told = set(link.silent)
        if link.is_missing:
            told.add(status.node)
        for node, check in checks.items():
            is_news = node not in (status.node, *told) and at < len(check.silent)
            if is_news and (silent := [peer for peer in check.silent[at] if peer not in told]):
                told.add(node)
                text = stated(silent, f"is not heard by {node} over the network of link {link.address}")
                advice = "check cables, switches and firewalls of that network"
                yield Finding(WARNING, "link", "LINK", text, command="cluster readiness", advice=advice)


def closed_ports(facts: Facts) -> Iterator[Finding]:
    """Nodes that are only reached over the connections that they have made. Two of them would not reach each other."""
    checks = facts.status.checks
    for peer in sorted({peer for check in checks.values() for peer in check.unconnected}):
        others = listed([node for node, check in checks.items() if peer in check.unconnected])
        advice = f"open it for TCP and UDP in the firewall of {peer}, which may keep clients out, too"
        yield Finding(
            WARNING, "link", "LINK", f"{others} cannot connect to the port of {peer}", node=peer, advice=advice
        )


def cut_off(facts: Facts) -> Iterator[Finding]:
    """Nodes that are cut off from the network of an address. It is critical if the address is still there."""
    for node in facts.view.nodes:
        if not node.online:
            continue
        for one in cut_off_from(node.status.attributes):
            here = _running_on(facts, one.resources, node.node)
            names = here or one.resources
            text = f"{node.node} is cut off from the network of {some(names)}: {one.why}"
            text += f"; clients may not reach {by_count(len(here), 'it', 'them')} there" if here else ""
            advice = f"check the cable, switch port, VLAN and firewall of {one.interface} on {node.node}"
            state, command = (CRITICAL, f"why {here[0]}") if here else (WARNING, "")
            yield Finding(state, "link", "LINK", text, names[0], node.node, names, command, advice)


def network_symptoms(facts: Facts) -> Iterator[Finding]:
    """What is wrong in the network of an address, but moves nothing, because load or a filter can cause it too."""
    networks = [(node, one) for node, check in facts.status.online_checks.items() for one in check.networks]
    pinged = {host for _, one in networks for host, how in one.reached.items() if how is Reached.BY_PING}
    cut = {(node.node, one.interface) for node in facts.view.nodes for one in cut_off_from(node.status.attributes)}
    for node, one in networks:
        unpinged = [host for host, how in one.reached.items() if how is Reached.BY_ARP and host in pinged]
        if one.symptom:
            state, symptom, suspects = WARNING, one.symptom, "load, cable and switch port"
        elif unpinged and (node, one.interface) not in cut:
            state, symptom, suspects = NOTE, f"only ARP reaches {listed(unpinged)}, and no ping", "firewall"
        else:
            continue
        here = _running_on(facts, one.resources, node)
        text = f"on {node}, {symptom}"
        if here:
            text += f"; {some(here)} {by_count(len(here), 'stays', 'stay')} there"
        advice = f"check the {suspects} of {one.interface} on {node}"
        yield Finding(state, "link", "LINK", text, node=node, advice=advice)


def _running_on(facts: Facts, resources: Iterable[str], node: NodeId) -> tuple[str, ...]:
    parts = (part for name in resources for part in facts.primitives.get(name, ()))
    return tuple(dict.fromkeys(without_number(part.resource) for part in parts if node in part.nodes))


def narrow_links(facts: Facts) -> Iterator[Finding]:
    """Links that lose only large packets. Both ends report such a link; it is named once."""
    status = facts.status
    told: set[NodeId] = set()
    for node, check in sorted(status.checks.items(), key=lambda item: (-len(item[1].narrow), item[0])):
        for address in dict(check.narrow):
            if peers := [peer for own, peer in check.narrow if own == address and peer not in told]:
                text = f"link {address} of {node} loses large packets to or from {listed(peers)}"
                advice = "set the same MTU on all interfaces, switch ports and tunnels of that network"
                yield Finding(WARNING, "link", "LINK", f"{text}: check the MTU", advice=advice)
        told.add(node)


def sbd_disks(facts: Facts) -> Iterator[Finding]:
    """SBD disks that a node cannot read."""
    checks = facts.status.online_checks
    if all(disk.is_readable for check in checks.values() for disk in check.sbd_disks):
        return
    from hashell.planning.readiness.sbd_disks import SbdDisks

    disks = SbdDisks(facts.status, tuple(checks))
    for node in filter(disks.unread, checks):
        result = f"one more would reset {node}" if disks.can_write_pill(node) else f"{node} cannot fence with SBD"
        text = f"{disks.unread_text(node)}: {result}"
        advice = "repair the disk or the path to it"
        yield Finding(WARNING, "device", "NO FENCE", text, node=node, command="cluster sbd", advice=advice)


def full_disks(facts: Facts) -> Iterator[Finding]:
    """Nodes and arbiters that may soon be unable to store a vote."""
    for node, check in facts.status.checks.items():
        if check.disk_flaw:
            text = f"on {node}, {check.disk_flaw}: {node} leaves the cluster when it cannot store a vote or a change"
            yield Finding(WARNING, "notice", "NOTICE", text, node=node, advice="make room on the disk, or repair it")


def names_silent_pings(facts: Facts) -> bool:
    """Does `arbiters` say that ping nodes do not answer this node?"""
    own = _of_voters(facts).get(facts.status.node)
    return own is not None and bool(own.unreached_pings)


def without_repeats(facts: Facts, found: Iterable[Finding]) -> Iterator[Finding]:
    """Leave out what only the answering node says, if `arbiters` says it on all nodes."""
    status = facts.status
    has_pings, is_apart = names_silent_pings(facts), status.node in _without_arbiter(facts)
    for one in found:
        is_notice = one.kind == "notice" and not one.node
        is_of_disk = is_notice and one.text == status.quorum.disk and status.quorum.arbiter is None
        is_of_arbiter = one.kind == "node" and one.node == status.quorum.arbiter
        is_of_pings = is_notice and one.text.startswith("ping node")
        if not (is_apart and (is_of_disk or is_of_arbiter)) and not (is_of_pings and has_pings):
            yield one


def _of_voters(facts: Facts) -> dict[NodeId, SelfCheck]:
    quorum, checks = facts.status.quorum, facts.status.online_checks
    return {node: check for node, check in checks.items() if node not in (quorum.arbiter, *quorum.remotes)}


def _without_arbiter(facts: Facts) -> list[NodeId]:
    """The nodes that miss the quorum disk, or an arbiter that others hear. One that nobody hears is told as lost."""
    setup, checks = facts.status.setup, _of_voters(facts)
    apart = [node for node, check in checks.items() if not check.is_arbiter_heard]
    if facts.status.quorum.arbiter is not None:
        return apart if len(apart) < len(checks) else []
    return apart if setup is not None and setup.electorate.arbiter is not None else []
