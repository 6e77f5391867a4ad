"""Reads the histories of all nodes: where resources are active, what failed, what is pending, what is unknown."""

from __future__ import annotations

from hashelld.model.agents.unasked import UNANSWERED
from hashelld.model.history import OCF_NOT_RUNNING, ActionResult, OpStatus
from hashelld.model.ids import without_number
from hashelld.model.incident import fenced_for
from hashelld.policy.history.blocked import forgotten, is_void
from hashelld.policy.history.consequences import conclude, note_known, stay_stopped
from hashelld.policy.history.fail_counts import PAST_MS, add_fillers, count_failures
from hashelld.policy.history.match_items import item_of
from hashelld.policy.history.observation import Observation
from hashelld.policy.history.operations import Reading
from hashelld.policy.history.remembered import deleted_on, presume_active
from hashelld.policy.history.suspects import has_failed_stop, is_suspected, may_be_stopped_alone
from hashelld.policy.state.connections import contain
from hashelld.policy.state.failures import failure_text
from hashelld.policy.state.items import Item
from hashelld.policy.state.node import Node
from hashelld.policy.state.remote import heed_state, is_reachable, judge
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Kind, Needs, Stage


def observe(situation: Situation) -> None:
    """Read the histories of all nodes.

    This adds removed resources and surplus instances to the items, and marks nodes that have to be fenced.
    """
    notes = Observation(situation)
    while _read_reachable(notes):
        pass
    if situation.settings.has_fencing:
        # Resources on the remaining nodes can be recovered only after those nodes are fenced.
        for node in notes.nodes:
            if not notes.is_read[node.index]:
                _read_node(notes, node)
    for name, node in notes.unanswered:
        _read_history(notes, name, node)
    for item, node, results in notes.suspected:
        _read_suspected(notes, item, node, results)
    _conclude_remote(notes)
    for container in notes.condemned_containers:
        for at in container.active[:1]:
            container.forced_stops[at] = "a resource inside it failed"
    _count_all(notes)


def _read_reachable(notes: Observation) -> bool:
    """Read the nodes whose histories can be interpreted by now. Was there any?"""
    situation = notes.situation
    settings = situation.settings
    reads_offline = settings.has_fencing or settings.locks_on_shutdown
    is_own = not situation.view.is_of_pacemaker
    has_read = False
    for node in notes.nodes:
        if notes.is_read[node.index]:
            continue
        if node.is_remote:
            if not is_reachable(situation, node):
                continue
        elif not (reads_offline or node.is_online or node.is_pending or (is_own and node.is_maintenance)):
            continue
        _read_node(notes, node)
        has_read = True
    return has_read


def _read_node(notes: Observation, node: Node) -> None:
    notes.is_read[node.index] = True
    if node.is_remote:
        judge(node, notes.situation.nodes)
        heed_state(notes.situation, node)
    histories = notes.histories[node.index]
    histories.update(forgotten(notes.situation, node, histories))
    deleted = deleted_on(notes, node)
    results = () if node.view is None else node.view.status.operations
    unanswered = {one.resource for one in results if one.operation == UNANSWERED}
    for name in histories:
        if name in unanswered and all(item.history_id != name for item in deleted):
            notes.unanswered.append((name, node))
        else:
            _read_history(notes, name, node)
    for item in deleted:
        presume_active(notes, item, node)
    _read_locks(notes, node)
    _adopt_fillers(notes, node)


def _read_history(notes: Observation, name: str, node: Node) -> None:
    results = notes.histories[node.index][name]
    is_cut = node.view is not None and bool(node.view.cut)
    is_idle = len(results) == 1 and _is_plain_probe(results[0])
    item = item_of(notes, name, node, is_idle=is_idle)
    if item is not None and item.obstacle and is_void(item, node, results):
        item.void_on += (node.index,)
    elif item is not None and not (is_cut or is_idle) and is_suspected(notes.situation, item, node, results):
        notes.suspected.append((item, node, results))
    elif item is not None and not (is_cut and _is_harmless(node, item)):
        _read_item(notes, item, node, results, is_idle=is_idle)
        is_outdated = node.view is not None and name in node.view.outdated and node.index not in item.active
        if is_outdated or (not is_idle and _has_only_monitors(notes, results)):
            item.known.discard(node.index)


def _read_locks(notes: Observation, node: Node) -> None:
    if notes.situation.settings.locks_on_shutdown and node.view is not None:
        for resource, since_ms in node.view.status.locks.items():
            item = item_of(notes, resource, node, has_results=False)
            if item is not None:
                _lock(notes, item, node, since_ms)


def _read_item(notes: Observation, item: Item, node: Node, results: list[ActionResult], *, is_idle: bool) -> None:
    at = node.index
    item.present[at] = None
    if is_idle:
        item.results.setdefault(at, results)
    else:
        item.results[at] = results
    agents = () if node.view is None else node.view.status.agents
    agent = agents.get(results[0].resource) if agents else None
    if agent is not None:
        item.last_agents[at] = agent
    if notes.past_failures and (past := notes.past_failures.get((at, results[0].resource))) is not None:
        item.past_failures[at] = past
    if is_idle and item.migrating_from is None:
        note_known(item, at)
        return
    reading = Reading(notes, item, node)
    reading.read(results)
    conclude(reading)


def _read_suspected(notes: Observation, item: Item, node: Node, results: list[ActionResult]) -> None:
    if not may_be_stopped_alone(notes, item, node):
        _read_item(notes, item, node, results, is_idle=False)
        return
    at = node.index
    item.present[at], item.results[at] = None, results
    if node.is_fencing_useful and has_failed_stop(results):
        node.condemn(fenced_for("stop", item.called))
    if not node.is_unclean or item.needs < Needs.FENCING:  # Otherwise its start waits for the fencing anyway.
        item.suspected_on += (at,)
    item.bans.setdefault(at, failure_text(results[0], node.id))
    note_known(item, at)


def _has_only_monitors(notes: Observation, results: list[ActionResult]) -> bool:
    """Has a recurring monitor succeeded after a cleanup, before the probe? That does not replace the probe.

    Its result disappears when a stop begins, and only the result of a start or probe reveals changed parameters.
    """
    is_own = not notes.situation.view.is_of_pacemaker
    return is_own and bool(results) and all(one.interval_ms and not one.is_failed for one in results)


def _is_harmless(node: Node, item: Item) -> bool:
    """Can this history be ignored, because the node was cut off?"""
    is_idle_device = item.is_device and node.view is not None and node.view.unclean and bool(node.view.cut)
    return is_idle_device or node.is_cut_from(item)


def _is_plain_probe(result: ActionResult) -> bool:
    """Is it a probe that found the resource stopped? That is by far the most frequent history."""
    return result.rc == OCF_NOT_RUNNING and result.is_probe and result.status is OpStatus.COMPLETE


def _lock(notes: Observation, item: Item, node: Node, since_ms: int) -> None:
    """Reserve the item for a node that was shut down (shutdown-lock), unless the lock has expired."""
    settings, now_ms = notes.situation.settings, notes.situation.now_ms
    if settings.lock_limit_ms and now_ms > since_ms + settings.lock_limit_ms:
        item.expired_locks.append(node.index)
        return
    item.lock_node, item.lock_ms = node.index, since_ms
    if settings.lock_limit_ms:
        notes.situation.wake_at(since_ms + settings.lock_limit_ms + PAST_MS)


def _adopt_fillers(notes: Observation, node: Node) -> None:
    """Connect removed resources with the container in which they were started."""
    containers = {} if node.view is None else node.view.status.containers
    for resource, container_id in containers.items():
        item = notes.situation.by_id.get(resource)
        container = notes.situation.by_id.get(container_id)
        if item is not None and container is not None and item.is_removed and item.container is None:
            contain(item, container)
            if item.remote_node is not None:
                notes.situation.nodes[item.remote_node].is_guest = True


def _conclude_remote(notes: Observation) -> None:
    for node in notes.situation.nodes:
        if not node.is_remote:
            continue
        if node.is_leaving and node.connection is not None and node.connection.target is not Stage.STOPPED:
            stay_stopped(node.connection, f"{node.id} is leaving")
        if not notes.is_read[node.index]:
            judge(node, notes.situation.nodes)


def _count_all(notes: Observation) -> None:
    for node in notes.situation.nodes:
        for name in notes.counts[node.index]:
            _count(notes, name, node)
    for item in notes.situation.primitives():
        if item.fillers:
            add_fillers(item)


def _count(notes: Observation, name: str, node: Node) -> None:
    """Count the failures of a resource, even if the node has no other history of it."""
    situation = notes.situation
    item = situation.by_id.get(name) or situation.by_id.get(f"{name}:0")
    if item is None and not situation.view.is_of_pacemaker and without_number(name) == name:
        item = notes.add_removed(name, None)  # Otherwise its failures would never be cleared.
    if item is not None and item.kind is Kind.PRIMITIVE:
        count_failures(notes, item, node.index)
