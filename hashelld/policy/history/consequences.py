"""The meaning of a history: where the item is active, what its failures require, and which nodes have to be fenced."""

from __future__ import annotations

from hashelld.model.agents.unasked import MARKS, UNANSWERED
from hashelld.model.history import OCF_RUNNING_PROMOTED
from hashelld.model.incident import fenced_for
from hashelld.policy.history.observation import block
from hashelld.policy.history.on_fail import is_slow_to_end
from hashelld.policy.history.operations import IGNORED, Reading
from hashelld.policy.state.items import Item
from hashelld.policy.state.stages import Stage


def conclude(reading: Reading) -> None:
    """Write the results to the item and its node."""
    item, node = reading.item, reading.node
    at = node.index
    before = item.stage
    _take_mark(reading)
    if reading.stage is Stage.STARTED and item.is_promotable:
        reading.stage = Stage.UNPROMOTED
    if reading.stage is not Stage.UNKNOWN:
        note_known(item, at)
    is_absent = not (node.is_online or node.is_maintenance or node.is_awaited)
    if reading.stage > Stage.STOPPED and is_absent and item.is_managed:
        _doubt_node(reading)
    if reading.failure is not None:
        item.failures[at] = reading.failure
    _weigh(reading)
    _heed_failure(reading)
    if reading.stage > Stage.STOPPED:
        _be_active(reading)
    elif reading.stage is Stage.STOPPED and item.migrating_from == at and item.migrating_to is not None:
        reading.stage = Stage.STARTED
    item.stage = max(before, reading.stage)


def note_known(item: Item, at: int) -> None:
    """The state on a node is known; for an anonymous instance, this holds for its whole clone."""
    item.known.add(at)
    if item.clone is None or item.clone.is_unique:
        return
    around = item.parent
    while around is not None and at not in around.known:
        around.known.add(at)
        around = around.parent


def _take_mark(reading: Reading) -> None:
    """Note that the node cannot call the agent. If it cannot even probe, it still knows what it has started."""
    item, node = reading.item, reading.node
    for mark in (one for one in item.results.get(node.index, ()) if one.operation in MARKS):
        node.unasked[item.history_id] = item, mark
        if mark.operation == UNANSWERED and reading.stage is Stage.UNKNOWN:
            reading.stage = Stage.PROMOTED if mark.rc == OCF_RUNNING_PROMOTED else Stage.STARTED
        if mark.operation == UNANSWERED and item.is_promotable and Stage.STOPPED < reading.stage < Stage.PROMOTED:
            item.may_be_promoted |= node.id in reading.notes.situation.view.unmanaged.probes.get(mark.resource, ())


def _weigh(reading: Reading) -> None:
    """Note a failure that fences unless `gains` spares the node. After a failed stop, the resource is then blocked."""
    item, node, stop = reading.item, reading.node, reading.failed_stop
    if reading.stage <= Stage.STOPPED or node.is_unclean or reading.on_fail == "fence":
        return
    is_managed = (item.is_managed or bool(item.spared_on)) and not node.is_maintenance
    if stop is not None:
        item.failures.setdefault(node.index, stop)
        item.is_failed, item.awaits_gain = True, reading.notes.situation.settings.has_fencing
        block(item, stop.text(node.id))
    elif reading.on_fail not in ("restart", "demote") or not is_slow_to_end(reading.notes.situation, item, node):
        return
    if is_managed and node.is_fencing_useful:
        node.condemn(f"{item.called} has failed there, and does not end in time")
    elif is_managed:
        item.spared_on += (node.index,)


def _doubt_node(reading: Reading) -> None:
    """Something seems to be active on a node that is not there."""
    item, node, notes = reading.item, reading.node, reading.notes
    if node.is_guest:
        item.is_failed = item.is_recovering = True
    elif not notes.situation.settings.has_fencing:
        return
    elif node.is_remote and node.connection is not None and not node.connection.is_failed:
        # It is fenced only if its connection cannot be made from anywhere.
        node.is_unseen = True
    node.condemn(f"{node.id} may be running {item.called}")


def _be_active(reading: Reading) -> None:
    item, node = reading.item, reading.node
    reading.notes.activate(item, node.index, reading.stage)
    if reading.on_fail != IGNORED:
        item.is_failed = True
        if reading.on_fail not in {"demote", "block"}:
            item.is_recovering = True


def _heed_failure(reading: Reading) -> None:
    item, node, on_fail = reading.item, reading.node, reading.on_fail
    failure = reading.failure
    if node.is_unclean:
        reading.on_fail = IGNORED  # It is fenced anyway, and what failed there may start again.
        return
    if on_fail == IGNORED or failure is None:
        return
    text = failure.text(node.id)
    match on_fail:
        case "fence":
            node.condemn(fenced_for(failure.operation, item.called))
        case "standby":
            if not node.is_standby:
                node.standby_reason = f"{text}, on-fail standby"
            node.is_standby = node.is_standby_on_fail = True
        case "restart" | "restart-container" | "reset-remote":
            _recover(reading, text)
        case _:
            _limit(item, node.index, on_fail, text)
    if item.is_failed and item.is_remote_connection and item.remote_node is not None:
        _expose(reading)


def _limit(item: Item, at: int, on_fail: str, text: str) -> None:
    match on_fail:
        case "block":
            block(item, text)
        case "ban":
            item.bans.setdefault(at, text)
        case "stop":
            stay_stopped(item, f"{text}, on-fail stop")
        case _:
            item.is_failed = True
            item.forced_demotes[at] = text


def _recover(reading: Reading, text: str) -> None:
    item = reading.item
    match reading.on_fail:
        case "restart-container":
            _restart_container(reading, text)
        case "reset-remote":
            _reset_remote(reading, text)
        case _ if reading.stage > Stage.STOPPED:
            item.is_failed = item.is_recovering = True
            item.forced_stops[reading.node.index] = text
        case _:
            pass


def stay_stopped(item: Item, reason: str) -> None:
    """It does not start again before the reason is gone."""
    item.stays_stopped = item.stays_stopped or reason
    item.target = Stage.STOPPED


def _restart_container(reading: Reading, text: str) -> None:
    item, at = reading.item, reading.node.index
    item.is_failed = item.is_recovering = True
    container = item.container
    if container is None:
        if reading.stage > Stage.STOPPED:
            item.forced_stops[at] = text
    elif container.is_bundle_container:
        # The node on which it runs may not have been read yet, and need not be the node of the connection.
        reading.notes.condemned_containers.append(container)
    else:
        container.forced_stops[at] = text


def _reset_remote(reading: Reading, text: str) -> None:
    item, situation = reading.item, reading.notes.situation
    item.is_failed = item.is_recovering = True
    if situation.settings.has_fencing and item.remote_node is not None:
        remote = situation.nodes[item.remote_node]
        if not remote.is_guest and not remote.was_fenced:
            remote.condemn(f"connection lost: {text}")
    if reading.stage > Stage.STOPPED:
        item.forced_stops[reading.node.index] = text
    if item.reconnect_ms:
        stay_stopped(item, f"{text}, reconnect_interval is not over")


def _expose(reading: Reading) -> None:
    """After a failed connection, its unclean node is fenced, even if it could be reached again."""
    assert reading.item.remote_node is not None
    remote = reading.notes.situation.nodes[reading.item.remote_node]
    if remote.is_unclean:
        remote.is_unseen = False
