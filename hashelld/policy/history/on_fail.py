"""What to do after an operation failed: its on-fail option, or the default."""

from __future__ import annotations

from typing import Final

from hashelld.cib.properties import NoQuorum
from hashelld.model.agents.unasked import NOTIFY_TIMED_OUT
from hashelld.model.history import OCF_FAILED_PROMOTED, OCF_RUNNING_PROMOTED, ActionResult, OpStatus
from hashelld.model.ids import without_number
from hashelld.policy.settings import truth
from hashelld.policy.state.failures import SEVERITY
from hashelld.policy.state.items import Item
from hashelld.policy.state.node import Node
from hashelld.policy.state.operation import Op
from hashelld.policy.state.situation import Situation


_SYNONYMS: Final = {"nothing": "ignore", "migrate": "ban"}
_PROMOTED: Final = frozenset({"promoted", "master"})
_RANK: Final = {word: at for at, word in enumerate(SEVERITY)}


def on_fail_of(situation: Situation, item: Item, operation: str, interval_ms: int) -> str:
    """The on-fail action for an operation of an item: one of SEVERITY."""
    if item.obstacle:  # It starts nowhere else, so no node has to be fenced for it.
        return "block" if operation == "stop" else "restart"
    op = situation.operation(item, operation, interval_ms)
    word = _written(item, operation, op)  # That of a disabled monitor holds for the failures on record.
    if word == "fence" and not situation.settings.has_fencing:
        word = "stop"
    elif word == "restart-container" and item.container is None:
        word = ""
    if not word and item.container is not None:
        return "restart-container"
    is_start_or_probe = operation == "start" or (operation == "monitor" and not interval_ms)
    if _connects(situation, item) and not is_start_or_probe and (not word or not item.is_managed):
        return "reset-remote" if item.is_managed else "stop"
    if word:
        return word
    if operation == "stop":
        return "fence" if situation.settings.has_fencing else "block"
    return "restart"


def is_hung_primary(situation: Situation, item: Item, node: Node, result: ActionResult) -> bool:
    """Does `fence-hung-primary` apply? Notification, demote and stop would each time out, and end in fencing, too."""
    if result.status is not OpStatus.TIMED_OUT or not result.interval_ms or result.expected_rc != OCF_RUNNING_PROMOTED:
        return False
    if situation.view.is_of_pacemaker or not truth(item.meta.get("fence-hung-primary"), default=False):
        return False
    # An operation that has succeeded since then shows that it no longer hangs.
    later = (one for one in item.results.get(node.index, ()) if one.call > result.call and not one.is_failed)
    if any(one.operation != "notify" and one.status is OpStatus.COMPLETE for one in later):
        return False
    return item.is_managed and not item.obstacle and not node.is_maintenance and can_fence(situation, node)


def is_slow_to_end(situation: Situation, item: Item, node: Node) -> bool:
    """`fence-hung-primary` again: has an operation timed out after the primary had failed, and none succeeded since?"""
    if situation.view.is_of_pacemaker or not truth(item.meta.get("fence-hung-primary"), default=False):
        return False
    has_failed = is_slow = False
    for one in item.results.get(node.index, ()):
        if one.status is OpStatus.TIMED_OUT or one.operation == NOTIFY_TIMED_OUT:
            has_failed = is_slow = has_failed or one.operation in ("promote", "demote")
        elif one.is_failed or one.rc == OCF_FAILED_PROMOTED:
            is_of_primary = one.expected_rc == OCF_RUNNING_PROMOTED or one.rc == OCF_FAILED_PROMOTED
            has_failed |= is_of_primary or one.operation in ("promote", "demote")
        elif one.status is OpStatus.COMPLETE:
            has_failed = is_slow = False
    return is_slow


def is_weighed(situation: Situation, item: Item, result: ActionResult) -> bool:
    """Is it a failed stop for which the node may be spared? A written on-fail holds, and Pacemaker always fences."""
    if result.operation != "stop" or not situation.view.is_of_hashelld:
        return False
    is_plain = not (item.obstacle or item.container or item.is_remote_connection)
    return result.is_failed and is_plain and not _written(item, "stop", situation.operation(item, "stop", 0))


def is_fenced_in_vain(situation: Situation, item: Item, node: Node) -> bool:
    """Has fencing not cured its failed stop? Without a ticket it is needed anyway: another site may start the item."""
    has_tickets = all(one.is_granted and not one.is_standby for one in situation.view.tickets.values())
    return has_tickets and is_unstoppable(item, node)


def is_unstoppable(item: Item, node: Node) -> bool:
    """Does its stop still fail on a node that was fenced for it several times?"""
    return node.view is not None and without_number(item.history_id) in node.view.unstoppable


def _written(item: Item, operation: str, op: Op) -> str:
    """The configured on-fail if it is allowed for the operation, else an empty text."""
    word = _SYNONYMS.get(op.on_fail, op.on_fail)
    if word not in _RANK:
        word = ""
    if operation == "stop" and word in {"standby", "demote"}:
        return ""
    if operation == "demote" and not word:
        return like_monitor(item)
    if word == "demote":
        is_of_promoted = operation == "monitor" and op.interval_ms and op.role in _PROMOTED
        return word if operation == "promote" or is_of_promoted else ""
    return word


def like_monitor(item: Item) -> str:
    """The on-fail of the promoted role's monitor, which is the default for demote."""
    for op in item.ops.values():
        if op.name == "monitor" and op.interval_ms and op.is_enabled and op.role in _PROMOTED and op.on_fail:
            word = _SYNONYMS.get(op.on_fail, op.on_fail)
            return "" if word == "demote" or word not in _RANK else word
    return ""


def _connects(situation: Situation, item: Item) -> bool:
    return item.is_remote_connection and item.remote_node is not None and not situation.nodes[item.remote_node].is_guest


def is_graver(word: str, than: str) -> bool:
    """Is the first on-fail action more severe than the second?"""
    return _RANK[word] > _RANK[than]


def can_fence(situation: Situation, node: Node) -> bool:
    """Can the node be fenced now? A guest is fenced by stopping its container, so its hosts decide."""
    if node.is_guest:
        if node.guest is None:
            return True
        hosts = [situation.nodes[at] for at in node.guest.active]
        return all(host.is_online or (not host.is_guest and can_fence(situation, host)) for host in hosts)
    settings = situation.settings
    if not settings.has_fencing or not (situation.has_device or settings.has_watchdog):
        return False
    if situation.view.has_quorum or settings.no_quorum is NoQuorum.IGNORE:
        return True
    return node.is_online or node.is_pending
