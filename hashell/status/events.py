"""The one list of events: entries of the log, incidents, results of operations and fencings, each as a sentence. Pure.

`events`, `history`, `mon` and the page show this list. Those that follow the cluster add `status.changes` to it.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final

from msgspec.structs import replace

from hashell.status.entries import author_of, ids_of, in_words, told
from hashell.status.results import answer_of, answer_told, interval_of, interval_told
from hashell.views import incident_text
from hashell.views.events import Event
from hashelld.model.history import ActionResult, OpStatus
from hashelld.model.ids import NodeId, without_number
from hashelld.model.incident import FAILED, FAILURE, FENCING, Incident
from hashelld.policy.state.failures import failure_text
from hashelld.wire.client import RESOURCE_LEVEL, Fenced, HistoryEntry, StatusIs


OPERATION: Final = "operation"
_DONE: Final = {
    "start": "started on",
    "stop": "stopped on",
    "promote": "was promoted on",
    "demote": "was demoted on",
    "reload": "was reloaded on",
    "reload-agent": "was reloaded on",
    "migrate_to": "migrated away from",
    "migrate_from": "migrated to",
}
"""The operations that change a resource, with what has happened when they succeed."""
_FENCINGS: Final = {(RESOURCE_LEVEL, "off"): "cut", (RESOURCE_LEVEL, "on"): "access"}


def events(entries: Iterable[HistoryEntry], status: StatusIs, incidents: tuple[Incident, ...] = ()) -> list[Event]:
    """Everything that is known, oldest first. A failure or fencing that is recorded as an incident is listed once."""
    recorded = {_key(one) for one in incidents}
    results = ((view.node, result) for view in status.nodes for result in view.status.operations)
    nodes = frozenset(view.node for view in status.nodes)
    found = [logged(entry, nodes) for entry in entries]
    found += [happened(*together) for together in incident_text.grouped(incidents)]
    found += [operated(node, result) for node, result in results if _key_of(node, result) not in recorded]
    newest = {one.node: one.ended_ms for one in incidents if one.kind == FENCING}
    found += [fenced(one) for one in status.fenced if one.ended_ms > newest.get(one.target, -1)]
    return sorted(found, key=lambda event: event.at_ms)


def done_text(resource: str, operation: str, node: str) -> str:
    """That an operation has changed a resource: `web started on node2`."""
    return f"{without_number(resource)} {_DONE[operation]} {node}"


def is_change(operation: str) -> bool:
    """Does the operation change a resource? Probes, monitors and notifications are routine."""
    return operation in _DONE


def happened(*together: Incident) -> Event:
    """An incident, or the outages of a group's members that count as one."""
    whole = incident_text.merged(list(together))
    names = {name for one in (whole, *together) for name in _names(one)}
    text = incident_text.told(whole)
    return Event(
        at_ms=whole.at_ms,
        what=whole.kind,
        about=whole.resource or whole.node or whole.address,
        text=text,
        is_bad=not whole.is_planned and (whole.kind != FENCING or whole.outcome == FAILED),
        kind=incident_text.kind_of(whole),
        told=text,
        names=tuple(sorted(names - {""})),
    )


def logged(entry: HistoryEntry, nodes: frozenset[NodeId] = frozenset()) -> Event:
    """An entry of the log; of one without edits, the nodes that it names are concerned."""
    if not entry.text and entry.author is not None and " " in entry.author.command:
        entry = replace(entry, text=entry.author.command)
    who = " on ".join(part for part in author_of(entry) if part)
    text, words = (f"{who}: {said}" if who else said for said in (told(entry), in_words(entry)))
    named = frozenset() if entry.edits else nodes & set(text.replace(",", " ").replace(":", " ").split())
    return Event(
        at_ms=entry.at_ms,
        what=entry.kind,
        about=str(entry.version),
        text=text,
        kind="command" if entry.kind == OPERATION else incident_text.kind_text(entry.kind),
        told=words,
        names=tuple(sorted(ids_of(entry) | named)),
    )


def fenced(one: Fenced) -> Event:
    """A fencing that is not recorded as an incident."""
    outcome = "done" if one.ok else f"FAILED: {one.reason}"
    verb = _FENCINGS.get((one.level, one.operation), one.operation)
    often = f", {one.times} times" if one.times > 1 else ""
    device = f" by {one.device}" if one.device else ""  # Pacemaker does not tell it.
    text = f"{verb} of {one.target}{device}, called on {one.by}: {outcome}{often}"
    return Event(
        at_ms=one.ended_ms,
        what=FENCING if one.ok else FAILURE,
        about=one.target,
        text=text,
        is_bad=not one.ok,
        kind=FENCING,
        told=text,
        names=(one.target, one.by, *one.device.split()),
    )


def operated(node: NodeId, result: ActionResult) -> Event:
    """The result of an operation."""
    what = f"{result.operation} of {result.resource} on {node}"
    if result.is_failed:
        words = f"{result.resource}: {failure_text(result, node)}"
    elif is_change(result.operation) and result.status is OpStatus.COMPLETE:
        words = done_text(result.resource, result.operation, node)
    else:
        words = f"{what}{interval_told(result)}: {answer_told(result)}"
    return Event(
        at_ms=result.ended_ms or result.started_ms,
        what=FAILURE if result.is_failed else OPERATION,
        about=node,
        text=f"{what}{interval_of(result)}: {answer_of(result)}",
        is_bad=result.is_failed,
        kind=FAILURE if result.is_failed else "resource",
        told=words,
        names=(*dict.fromkeys((result.resource, without_number(result.resource))), node),
        is_routine=not result.is_failed and not is_change(result.operation),
    )


def _names(one: Incident) -> tuple[str, ...]:
    return one.resource, without_number(one.resource), one.node, one.to, *one.nodes, *one.device.split()


def _key(one: Incident) -> tuple[object, ...]:
    return one.node, one.resource, one.operation, one.interval_ms, one.rc


def _key_of(node: NodeId, result: ActionResult) -> tuple[object, ...]:
    return (node, result.resource, result.operation, result.interval_ms, result.rc) if result.is_failed else ()
