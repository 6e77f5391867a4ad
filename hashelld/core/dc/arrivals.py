"""Finds the copies that live migrations may have left on their targets without the DC's knowledge.

Until the target has taken a resource over, only the history of the source tells of the copy. That history ends when the
source is off, when its daemon restarts, and with a cleanup. A copy that nobody knows of would be started a second time
(hashelld-safety(7), Look for what a node has sent). So:

- When the record of an unfinished migration disappears, the target's report that the resource is stopped is outdated.
  The view says so, and the plan probes the resource there again.
- The policy takes a target's "stopped" for true if its time is later than that of the migration. But clocks differ, and
  may be set. So such a report is outdated once for each migration.
- After an election, a join, a return or a confirmation that a node is off, the DC may have missed a migration. Each
  resource that may migrate, and that no online node reports as active, is then probed on all online nodes.

If a migration does not go on, the copy on the target stops before the one on the source. A node that has lost the agent
blocks the failover only if it expects a migration, or if the resource was unmanaged since its last probe.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from msgspec.structs import replace

from hashelld.cib.document import Cib
from hashelld.cib.migratable import migratable
from hashelld.cib.view import NodeView
from hashelld.core.dc.orders import Orders
from hashelld.model.history import OCF_NOT_RUNNING, OCF_OK, ActionResult, NodeStatus, OpStatus
from hashelld.model.ids import NodeId, ResourceId
from hashelld.policy.pending import unfinished_migrations


class Arrivals:
    """Marks the reports of stopped resources that a migration may have made untrue."""

    def __init__(self, orders: Orders) -> None:
        self._orders = orders
        self._last: dict[NodeId, NodeStatus] = {}
        """The last known status of each node: it shows which migrations the node's next status has forgotten."""
        self._has_gap = True
        """A migration may have begun that this DC has never heard of.

        It must be set whenever a source's history may have been lost unseen, so also for a new DC. Otherwise the
        target's old report would be believed, and the resource started elsewhere.
        """
        self._doubts: dict[NodeId, dict[ResourceId, ActionResult | None]] = {}
        """By target: the resources that may have arrived, each with the outdated result; None until that is known.

        A doubt lasts while the target's newest result is that one, and says that the resource is stopped.
        """
        self._unchecked: dict[NodeId, dict[ResourceId, ActionResult]] = {}
        """By source: the unfinished migrations whose targets have not been doubted for their times yet."""

    def remember(self, picture: Iterable[NodeView]) -> None:
        """Keep the statuses that the last DC reported: a lost or restarted source cannot report its migrations."""
        self._last = {view.node: view.status for view in picture}

    def on_join(self) -> None:
        """A node has joined, or is no longer lost.

        If its daemon has restarted, it does not know what it was doing before. If it was lost, the source of a
        migration to it may have stopped meanwhile, which ends the record of the migration.
        """
        self._has_gap = True

    def on_off(self, source: NodeId, status: NodeStatus | None, cib: Cib) -> bool:
        """A node is off; `status` is what it has reported to this DC. May anything have to be probed now?"""
        self._has_gap = True
        last = self._last.pop(source, NodeStatus(node=source))
        sent = _sent(status or last)
        for resource, target in sent.items():
            self._doubt(target, resource)
        return bool(sent or cib.derived(migratable))

    def shown(self, views: list[NodeView], cib: Cib) -> list[NodeView]:
        """The views of all nodes, each with the resources whose state is out of date there."""
        online = [view for view in views if view.online]
        for view in online:
            self._follow(view.node, view.status)
        self._compare_times({view.node: view.status for view in online})
        # Waiting for all reports saves probes, and is safe: nothing starts while a node is pending.
        if self._has_gap and not any(view.pending for view in views):
            self._has_gap = False
            self._look_everywhere(online, cib.derived(migratable))
        return [self._marked(view) for view in views]

    def may_arrive(self, target: NodeId, statuses: Mapping[NodeId, NodeStatus]) -> bool:
        """May a migration be under way to this node, or have arrived unnoticed? `statuses` are the newest ones."""
        if self._has_gap:
            return True
        for node, status in statuses.items():
            self._follow(node, status)
        return bool(self._doubts.get(target)) or any(target in _sent(one).values() for one in statuses.values())

    def is_outdated(self, node: NodeId, resource: ResourceId) -> bool:
        """Does the node report the resource as stopped, with a result that is marked as outdated?"""
        return self._doubts.get(node, {}).get(resource) is not None

    def _doubt(self, target: NodeId, resource: ResourceId) -> None:
        self._doubts.setdefault(target, {})[resource] = None

    def _follow(self, source: NodeId, status: NodeStatus) -> None:
        """Doubt the target of each migration of which the status of its source no longer tells.

        A stop ends that, too: if the target was lost, nothing was stopped there first.
        """
        last, self._last[source] = self._last.get(source, status), status
        if last is status and source in self._unchecked:
            return
        before, sending = unfinished_migrations(last), unfinished_migrations(status)
        unchecked = self._unchecked.get(source)
        self._unchecked[source] = {
            resource: result
            for resource, result in sending.items()
            if unchecked is None or resource in unchecked or before.get(resource) != result
        }
        for resource, sent in before.items():
            target = sent.migrate_target
            if target is not None and (resource not in sending or sending[resource].migrate_target != target):
                self._doubt(target, resource)

    def _compare_times(self, statuses: Mapping[NodeId, NodeStatus]) -> None:
        """Doubt each target whose report that a resource is stopped seems to be newer than its migration."""
        for source in statuses:
            for resource, sent in list(self._unchecked[source].items()):
                target = sent.migrate_target
                if target is None or target not in statuses or sent.status is OpStatus.PENDING:
                    continue
                told = (one for one in statuses[target].operations if one.resource == resource and _says_stopped(one))
                if any(one.ended_ms > sent.ended_ms for one in told):
                    del self._unchecked[source][resource]
                    self._doubt(target, resource)

    def _look_everywhere(self, online: list[NodeView], resources: set[ResourceId]) -> None:
        """Doubt on all online nodes each of these resources that none of them reports as active."""
        if not resources:
            return
        active = {name for view in online for name, result in _newest(view.status).items() if _says_active(result)}
        for view in online:
            for resource in resources - active:
                self._doubt(view.node, resource)

    def _marked(self, view: NodeView) -> NodeView:
        doubts = self._doubts.get(view.node)
        if not doubts or not view.online:
            return view
        newest, ordered = _newest(view.status), self._orders.expected_on(view.node)
        for resource, old in list(doubts.items()):
            if (resource, "monitor", 0) in ordered:
                continue  # If this probe began before the doubt, its result will be out of date, too.
            result = newest.get(resource)
            if result is not None and old in (None, result) and _says_stopped(result):
                doubts[resource] = result
            else:
                del doubts[resource]
        return replace(view, outdated=tuple(sorted(doubts)))


def _sent(status: NodeStatus) -> dict[ResourceId, NodeId]:
    """The targets of the unfinished migrations."""
    found = unfinished_migrations(status).items()
    return {resource: result.migrate_target for resource, result in found if result.migrate_target is not None}


def _newest(status: NodeStatus) -> dict[ResourceId, ActionResult]:
    """Of each resource, the last operation that has ended, but no recurring monitor that has succeeded.

    The result of that disappears when the monitor is cancelled, and an older one would say "stopped" again.
    """
    ended = (result for result in status.operations if result.status not in (OpStatus.PENDING, OpStatus.CANCELLED))
    lasting = (result for result in ended if not result.interval_ms or result.is_failed)
    return {result.resource: result for result in sorted(lasting, key=lambda result: result.call)}


def _says_active(result: ActionResult) -> bool:
    return result.status is OpStatus.COMPLETE and result.rc == OCF_OK and result.operation != "stop"


def _says_stopped(result: ActionResult) -> bool:
    """A probe says so even if it was expected to find the resource running, as after a migration that failed."""
    is_probed = result.finds_stopped and not result.interval_ms and result.rc == OCF_NOT_RUNNING
    return is_probed or (not result.is_failed and (result.operation == "stop" or result.rc == OCF_NOT_RUNNING))
