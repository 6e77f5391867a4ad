"""Decides which nodes are marked as primary, and which are held (hashelld-safety(7), A lost primary is held).

The DC stores the results; forecasts use the same functions.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable
from enum import Enum, auto

from hashelld.cib.document import Cib
from hashelld.cib.holds import (
    CURRENT,
    LOST,
    holding,
    last_primaries,
    marks_of,
    primitives_with,
    with_marks,
)
from hashelld.cib.view import ClusterView, NodeView
from hashelld.model.action import Action, ActionKind
from hashelld.model.history import OCF_FAILED_PROMOTED, OCF_RUNNING_PROMOTED, ActionResult, NodeStatus, OpStatus
from hashelld.model.ids import NodeId, without_number


class _State(Enum):
    """What a node's history says of its instance. In a group, the member with the earliest of these counts."""

    CRASHED = auto()
    """It has failed, or stopped without a demotion. A demotion after that is not a clean one."""
    ROLE_FAILED = auto()
    """Its promotion or demotion has failed."""
    PROMOTING = auto()
    PROMOTED = auto()
    DEMOTED = auto()
    STANDBY = auto()
    UNKNOWN = auto()


def promoted_by(cib: Cib, action: Action) -> tuple[str, NodeId] | None:
    """The mark that has to be stored before this action; None if it needs none."""
    if action.kind is not ActionKind.RESOURCE or action.operation != "promote" or not action.node:
        return None
    name = primitives_with(cib, without_number(action.resource or ""))[0]
    return (name, action.node) if name in holding(cib) else None


def before_promotion(cib: Cib, name: str, node: NodeId) -> Cib:
    """The configuration in which a node is the primary, and the one before it is held if it still has its mark."""
    marks = {key: LOST if key[0] == name and key[1] != node else value for key, value in marks_of(cib).items()}
    return with_marks(cib, {(name, node): CURRENT, **marks})


def as_reported(cib: Cib, nodes: Collection[NodeView], unused: Collection[tuple[str, NodeId]] = ()) -> Cib:
    """The configuration with the marks that follow from the nodes' reports. Those of `unused` are newer than these.

    A primary has no mark yet if it was promoted by hand, by an older DC, or before the option was set.
    """
    online = {one.node for one in nodes if one.online}
    marks = {
        (name, node): value
        for (name, node), value in marks_of(cib).items()
        if value == LOST or name in holding(cib) or node not in online
    }
    for name in holding(cib):
        states = {one.node: _state(cib, name, one.status) for one in nodes}
        has_primary = any(states[node] is _State.PROMOTED for node in online)
        for one in nodes:
            key, state = (name, one.node), states[one.node]
            if state is _State.PROMOTED:
                marks.setdefault(key, CURRENT)
            elif marks.get(key) != CURRENT or key in unused or one.pending or one.unclean:
                continue
            elif one.online and (state is _State.DEMOTED or (has_primary and state is _State.STANDBY)):
                del marks[key]
            elif has_primary and (state is _State.CRASHED or not one.online):
                marks[key] = LOST
    return with_marks(cib, marks)


def after_actions(view: ClusterView, actions: Iterable[Action]) -> Cib:
    """The configuration that the DC would have stored when these actions have led to this view."""
    if not view.is_of_hashelld or not holding(view.cib):
        return view.cib
    promoted = [key for one in actions if (key := promoted_by(view.cib, one))]
    cib = as_reported(view.cib, [one for one in view.nodes if not _is_replaced(view.cib, one, promoted)])
    for key in promoted:
        cib = before_promotion(cib, *key)
    return cib


def _is_replaced(cib: Cib, view: NodeView, promoted: list[tuple[str, NodeId]]) -> bool:
    """Does it run as a standby although it was never demoted? The DC holds it before the other node is promoted."""
    marked = (name for name, node in promoted if node != view.node and (name, view.node) in marks_of(cib))
    return any(_state(cib, name, view.status) is _State.STANDBY for name in marked)


def to_recover(view: ClusterView, clone: str) -> NodeId | None:
    """The primary that has crashed or rebooted, and was not replaced. If it is promoted again, nobody is held."""
    if not view.is_of_hashelld or clone not in holding(view.cib).values():
        return None
    states = {one.node: _state(view.cib, clone, one.status) for one in view.nodes if one.online}
    if _State.PROMOTED in states.values():
        return None
    ruled_out = (None, _State.DEMOTED, _State.ROLE_FAILED)
    return next((node for node in last_primaries(view.cib, clone) if states.get(node) not in ruled_out), None)


def _state(cib: Cib, clone: str, status: NodeStatus) -> _State:
    states = dict.fromkeys(primitives_with(cib, clone), _State.UNKNOWN)
    results = [one for one in (*status.past_failures, *status.operations) if one.resource in states]
    if any(one.is_under_way and one.operation == "promote" for one in results):
        return _State.PROMOTING
    for one in sorted(results, key=lambda one: one.call):
        if one.status not in (OpStatus.PENDING, OpStatus.CANCELLED):
            states[one.resource] = _after(states[one.resource], one)
    return min(states.values(), key=lambda state: state.value)


def _after(state: _State, result: ActionResult) -> _State:
    """A monitor without an answer does not show a crash: a server that was only slow can still be demoted cleanly."""
    match result.operation:
        case "promote" | "demote" if result.is_failed:
            state = _State.ROLE_FAILED
        case "demote" if state is not _State.CRASHED:
            state = _State.DEMOTED
        case "monitor" if result.status is not OpStatus.COMPLETE:
            pass
        case "promote":
            state = _State.PROMOTED
        case "monitor" if result.rc == OCF_RUNNING_PROMOTED:
            state = _State.PROMOTED
        case "monitor" | "start" | "stop" if result.is_failed or result.rc == OCF_FAILED_PROMOTED:
            state = _State.CRASHED
        case "monitor" if not result.finds_stopped and state in (_State.UNKNOWN, _State.PROMOTED):
            state = _State.STANDBY
        case "monitor" | "start" | "stop" if state is _State.PROMOTED:
            state = _State.CRASHED
    return state
