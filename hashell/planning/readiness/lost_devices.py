"""Notes on fencing devices that are lost together with their node, and on what fences the node then."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final

from hashell.outcomes.readiness import Loss, LossKind
from hashell.planning.readiness.takeover import Cluster
from hashell.views.checks.readiness import about, some
from hashelld.cib.properties import properties
from hashelld.model.agents.abilities import is_board
from hashelld.model.ids import NodeId
from hashelld.model.wording import listed
from hashelld.takeover.coverage import Means
from hashelld.takeover.devices import Device
from hashelld.takeover.topology import has_watchdog_level


_OF_HYPERVISORS: Final = (
    *("fence_pve", "fence_virsh", "fence_virt", "fence_xvm", "fence_vbox", "fence_xenapi", "fence_ldom"),
    *("fence_vmware", "fence_vmware_rest", "fence_vmware_soap", "fence_rhevm", "fence_zvm", "fence_zvmip"),
    *("external/libvirt", "external/vcenter", "external/vmware", "external/xen0"),
)
"""Also a manager on another host cannot confirm that a guest is off while its hypervisor does not answer."""


def lost_with_nodes(cluster: Cluster, losses: Sequence[Loss]) -> Iterator[str]:
    """One note for the nodes that have the same risk and the same remedy."""
    if not cluster.has_fencing or len(cluster.nodes) < 2:
        return
    devices: dict[tuple[str, str], dict[str, None]] = {}
    targets: dict[tuple[str, str], list[str]] = {}
    for node in (NodeId(one.name) for one in losses if one.kind is LossKind.NODE):
        levels = cluster.cover(node, cluster.voters.present - {node}).levels
        events = {one.id: event for level in levels for one in level if (event := _fatal_event(one))}
        if events:
            key = next(iter(events.values())), _instead(cluster, node, [*events])
            devices.setdefault(key, {}).update(dict.fromkeys(events))
            targets.setdefault(key, []).append(node)
    for (event, instead), names in targets.items():
        who = "a node" if len(names) == len(cluster.nodes) else listed(names, "or")
        yield f"if {who} {event}, {some([*devices[event, instead]])} cannot fence it; {instead}"


def _fatal_event(device: Device) -> str:
    if device.agent.type in _OF_HYPERVISORS:
        return "is lost with its hypervisor"
    if is_board(device.agent.type, device.abilities):
        return "and its management board lose power"
    return ""


def _instead(cluster: Cluster, node: NodeId, lost: list[str]) -> str:
    cover = cluster.cover(node, cluster.voters.present - {node}, lost)
    if cover.levels:
        return f"it is then fenced by {listed(one.id for one in cover.levels[0])}"
    if cover.means is Means.WATCHDOG:
        return f"its watchdog then counts, after about {about(cover.watchdog_ms)}"
    return f"its services then stay down until you confirm that it is off. {_remedy(cluster, node)}"


def _remedy(cluster: Cluster, node: NodeId) -> str:
    cib = cluster.view.cib
    if cluster.voters.electorate.two_node:
        return "SBD would cover that, or an arbiter and watchdogs; see hashell-sbd(7)"
    if properties(cib).watchdog_timeout_ms and (cluster.is_pacemaker or not has_watchdog_level(cib, node)):
        return "To cover that, make watchdog its last level in fencing_topology"
    return "Watchdog fencing or SBD would cover that; see hashell-sbd(7)"
