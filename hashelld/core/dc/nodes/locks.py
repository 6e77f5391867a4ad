"""shutdown-lock: the DC reserves what runs on a node that leaves, until it runs there again.

A lock begins when the node asks to leave. It ends when the resource is active anywhere, when `shutdown-lock-limit` has
passed, when the node is lost or fenced, or when the administrator releases it. The policy engine keeps a locked
resource from all other nodes.
"""

from __future__ import annotations

from collections.abc import Collection

from msgspec.structs import replace

from hashelld.cib.properties import properties
from hashelld.cib.resources import is_lockable
from hashelld.cib.view import NodeView
from hashelld.core.log import LEFT
from hashelld.core.state import NodeState
from hashelld.model.ids import NodeId, ResourceId
from hashelld.policy.history.report import active


def with_locks(state: NodeState, views: list[NodeView], wall_ms: int) -> list[NodeView]:
    """Bring the locks up to date, and return the views of all nodes with them."""
    is_locking = properties(state.log.cib).locks_on_shutdown
    if not any(state.absences.locks(view.node) or (is_locking and view.is_leaving) for view in views):
        return views
    running = {view.node: active(view.status).keys() for view in views}
    shown = []
    for view in views:
        here = running[view.node]
        locks = {**dict.fromkeys(here if view.is_leaving else (), wall_ms), **state.absences.locks(view.node)}
        others = (names for node, names in running.items() if node != view.node or not view.is_leaving)
        elsewhere = {name for names in others for name in names}
        is_held = is_locking and not _has_failed(state, view)
        locks = {n: ms for n, ms in locks.items() if is_held and n not in elsewhere and _lasts(state, n, ms, wall_ms)}
        _keep(state, view.node, locks)
        # The policy engine itself reserves what is still active on a node that leaves.
        stopped = {name: since_ms for name, since_ms in locks.items() if name not in here}
        shown.append(replace(view, status=replace(view.status, locks=stopped)) if stopped else view)
    return shown


def release(state: NodeState, node: NodeId, resources: Collection[ResourceId] | None) -> list[ResourceId]:
    """End the locks of these resources (None: of all) on a node. Returns the resources that were locked."""
    locks = state.absences.locks(node)
    released = sorted(name for name in locks if resources is None or name in resources)
    _keep(state, node, {name: since_ms for name, since_ms in locks.items() if name not in released})
    return released


def _keep(state: NodeState, node: NodeId, locks: dict[ResourceId, int]) -> None:
    if locks != state.absences.locks(node):
        state.absences.write(state.epoch.number, node, locks=locks, left=state.absences.left_running(node))


def _has_failed(state: NodeState, view: NodeView) -> bool:
    """Is the node lost or fenced? Only a node that was shut down is waited for."""
    applied = state.log.applied
    is_fenced = applied is not None and state.off_nodes.is_off(view.node) and applied.off_by[view.node] != LEFT
    return view.unclean or view.fence_requested or is_fenced


def _lasts(state: NodeState, name: ResourceId, since_ms: int, wall_ms: int) -> bool:
    limit_ms = properties(state.log.cib).lock_limit_ms
    return is_lockable(state.log.cib, name) and (not limit_ms or wall_ms < since_ms + limit_ms)
