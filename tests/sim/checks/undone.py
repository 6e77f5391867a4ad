"""What a DC at rest has left undone without telling a user why.

The DC's word is taken only for nodes that it cannot reach. For the others, a fresh plan is made from what they know
themselves, and compared with what their agents really run.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from hashell.status.overview import report_of
from hashelld.cib.maintenance import is_in_maintenance
from hashelld.cib.properties import properties
from hashelld.cib.resources import is_device
from hashelld.model.action import ActionKind
from hashelld.model.history import OpStatus
from hashelld.model.ids import NodeId, without_number
from hashelld.policy.plan import plan
from hashelld.wire.client import view_of
from hashelld.wire.work import CONFIRMATION
from tests.sim.checks.quorate import is_linked
from tests.sim.checks.shown import cib_on, status_on
from tests.sim.machines.agents import Running


if TYPE_CHECKING:
    from hashelld.cib.view import NodeView
    from hashelld.policy.graph import Transition
    from hashelld.wire.client import StatusIs
    from tests.sim.world import SimWorld

_WAITING: Final = ("waiting for", "the DC waits for")


def undone(world: SimWorld, dc: NodeId) -> str:
    """The first thing that is neither done nor explained; empty if there is none."""
    return next(_Inspection(world, dc).complaints(), "")


def is_sent_by_lost(status: StatusIs, target: NodeId, instance: str | None) -> bool:
    """Is a lost node migrating this there? Until it is fenced, each plan stops what may have arrived meanwhile."""
    lost = (one for view in status.nodes if view.unclean for one in view.status.operations)
    return any((one.resource, one.migrate_target, one.status) == (instance, target, OpStatus.PENDING) for one in lost)


class _Inspection:
    """One look at the side of one DC."""

    def __init__(self, world: SimWorld, dc: NodeId) -> None:
        self._world = world
        self._dc = dc
        self._status = status_on(world, dc)
        self._cib = cib_on(world, dc)

    def complaints(self) -> Iterator[str]:
        """The cheap ones first."""
        status = self._status
        if status.unplanned is not None:
            yield f"{self._dc} has no plan: {status.unplanned.text}"
        for view in status.nodes:
            if view.node in self._world.hosts and (wrong := self._of_node(view)):
                yield f"{wrong} (DC {self._dc}: {status.takeovers}, {status.notices}, {status.blocked})"
        nodes = tuple(map(self._own_view, status.nodes))
        may_start = not any(view.pending for view in nodes)
        transition = plan(replace(view_of(status, self._cib), nodes=nodes, may_start=may_start))
        if labels := list(self._possible(transition)):
            yield f"{self._dc} is {status.phase}, with {status.in_flight} in flight, and a fresh plan has {labels}"
        yield from self._of_resources()

    # -- nodes

    def _of_node(self, view: NodeView) -> str:
        node, is_near = view.node, is_linked(self._world, self._dc, view.node)
        if view.unclean or view.fence_requested:
            return "" if self._cannot_be_fenced(node) else f"{node} is not fenced, and the status gives no true reason"
        if view.online:
            return "" if is_near else f"{node} counts as online, and is cut off"
        if self._is_told_of(node) or not (is_near or (view.pending and not self._is_paused(node))):
            return ""
        if is_near and self._world.daemon(node).has_store_failed:
            is_named = any(node in text and "its disk has failed" in text for text in self._status.notices)
            return "" if is_named else f"{node} does not join, and the status does not say that its disk has failed"
        if is_near:
            return f"{node} is connected and does not join, and the status does not say why"
        return "" if self._awaits_user(node) else f"all starts wait for {node}, and the status does not say why"

    def _is_told_of(self, node: NodeId) -> bool:
        """Does a warning name the node? That it is waited for is no reason at rest."""
        texts = (*self._status.notices, *self._status.blocked)
        return any(re.search(rf"\b{node}\b", text) and not text.startswith(_WAITING) for text in texts)

    def _is_paused(self, node: NodeId) -> bool:
        return properties(self._cib).is_in_maintenance or is_in_maintenance(self._cib, node)

    def _awaits_user(self, node: NodeId) -> bool:
        return any(one.node == node and one.waits_for == CONFIRMATION for one in self._status.takeovers)

    def _cannot_be_fenced(self, node: NodeId) -> bool:
        """In maintenance no device is called. Otherwise the status has to say what fails, and no device may work."""
        if self._is_paused(node):
            return True
        has_no_device = any("no fencing device" in text for text in self._status.blocked)
        return (has_no_device or self._is_told_of(node) or self._awaits_user(node)) and not self._has_working_device(
            node
        )

    def _has_working_device(self, node: NodeId) -> bool:
        """Is there one plain device for this node, which nothing keeps from working?"""
        world, cib = self._world, self._cib
        devices = [one for one in cib.resources if is_device(cib, one)]
        if len(devices) != 1 or devices[0].meta or world.devices_lie or node == self._dc:
            return False
        words = repr(devices[0])
        agents = [host.agents for host in world.hosts.values() if is_linked(world, self._dc, host.name)]
        is_sound = not any(one.broken or one.slow_ms or one.faults.fence_fails for one in agents)
        return is_sound and "fence_sim" in words and node in words

    def _own_view(self, view: NodeView) -> NodeView:
        dc = self._world.daemon(self._dc).node.machines.role.dc
        if not view.online or view.node not in self._world.hosts:  # The DC may know its instances from an earlier DC.
            return view if dc is None else dc.controller.notifications.shown(view, self._cib)
        return replace(view, status=self._world.daemon(view.node).node.machines.lrm.status())

    # -- resources

    def _possible(self, transition: Transition) -> Iterator[str]:
        """The actions that wait for nothing that is known to be stuck. A notification alone is no work."""
        stuck: set[int] = set()
        away = {view.node for view in self._status.nodes if not view.online}
        is_probing = any(one.node in away and one.operation == "monitor" for one in self._status.under_way)
        for at, action in enumerate(transition.actions):
            node = action.node or self._dc
            is_refused = action.kind is ActionKind.FENCE and self._cannot_be_fenced(node)
            is_kept = action.kind is ActionKind.SHUTDOWN and self._is_told_of(node)
            is_needed = is_probing and action.operation in ("stop", "demote")  # By what the lost probe may find.
            is_repeated = action.operation == "stop" and is_sent_by_lost(self._status, node, action.resource)
            if is_refused or is_kept or is_needed or is_repeated or not stuck.isdisjoint(action.after):
                stuck.add(at)
            elif action.kind is not ActionKind.PSEUDO and action.operation != "notify":
                yield action.label

    def _of_resources(self) -> Iterator[str]:
        report = report_of(self._status, self._cib)
        for one in report.instances:
            if one.is_managed and not one.agent.startswith("stonith:") and not one.failures:
                for node in one.nodes:
                    if not self._runs(node, one.resource) and self._is_monitored(node, one.resource):
                        yield f"{one.resource} has died on {node}, and its monitor does not notice it"
        if report.is_in_maintenance:
            return
        managed = {one.resource for one in report.instances if one.is_managed}
        for found in report.findings:
            is_bare = found.label == "STARTING" or (found.label == "DOWN" and ": " not in found.text)
            if is_bare and found.resource in managed:
                yield f"{self._dc} gives no reason: {found.label} {found.text}"

    def _runs(self, node: NodeId, resource: str) -> bool:
        running = self._world.hosts[node].agents.running
        return any(without_number(name) == resource and state is not Running.NO for name, state in running.items())

    def _is_monitored(self, node: NodeId, resource: str) -> bool:
        results = self._world.daemon(node).node.machines.lrm.status().operations
        return any(without_number(one.resource) == resource and one.interval_ms for one in results)
