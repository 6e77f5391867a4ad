"""The operations of resources as `crm_mon` shows them: all of them node by node, and those that failed."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import UTC, datetime
from typing import Final

import msgspec

from hashelld.answers.crm_mon_display import Display
from hashelld.answers.times import moment
from hashelld.cib.xml.tree import Element, writable
from hashelld.cib.xml.write_status import written_rc
from hashelld.model.duration import format_duration
from hashelld.model.history import OCF_NOT_RUNNING, ActionResult, OpStatus
from hashelld.model.ids import NodeId
from hashelld.model.score import INFINITY
from hashelld.policy.state.items import Item
from hashelld.policy.state.node import Node
from hashelld.policy.state.situation import Situation


_WORDS: Final = (
    "ok",
    "error",
    "invalid parameter",
    "unimplemented feature",
    "insufficient privileges",
    "not installed",
    "not configured",
    "not running",
    "promoted",
    "promoted (failed)",
)
"""Pacemaker's words for the exit codes of agents."""
_STATUSES: Final = {
    OpStatus.COMPLETE: "complete",
    OpStatus.TIMED_OUT: "Timed Out",
    OpStatus.ERROR: "Error",
    OpStatus.CANCELLED: "Cancelled",
    OpStatus.NOT_SUPPORTED: "NOT SUPPORTED",
    OpStatus.NOT_INSTALLED: "Not installed",
    OpStatus.NOT_CONNECTED: "Internal communication failure",
    OpStatus.INVALID: "Cannot execute now",
}


class Record(msgspec.Struct, frozen=True):
    """What is recorded of one resource on one node."""

    name: str
    is_removed: bool
    threshold: int
    fail_count: int
    last_failure_ms: int
    results: tuple[ActionResult, ...]


def records_on(situation: Situation, node: Node, display: Display) -> Iterator[Record]:
    """The resources with a history on this node. Probes that found nothing are left out."""
    # The count of an anonymous clone may be kept by another instance than the one with the history.
    tallies = {_name(one): one.tallies[node.index] for one in situation.primitives() if node.index in one.tallies}
    for item in situation.primitives():
        results = tuple(one for one in _results(item, node.index) if _is_shown(one))
        if not results or not display.shows(item):
            continue
        tally = tallies.get(_name(item))
        count, last_ms = (0, 0) if tally is None else (tally.count, tally.last_ms)
        yield Record(_name(item), item.is_removed, item.threshold, count, last_ms, results)


def _name(item: Item) -> str:
    return item.history_id


def _is_shown(result: ActionResult) -> bool:
    return not (result.is_probe and written_rc(result) == OCF_NOT_RUNNING)


def _results(item: Item, at: int) -> list[ActionResult]:
    """The results on a node, with the last failure if a recovery has replaced it. A CIB may have a failure twice."""
    results = item.results.get(at, [])
    if at in item.past_failures:
        results = sorted([item.past_failures[at], *results], key=lambda one: one.call)
    return list({(one.call, one.operation, one.interval_ms): one for one in results}.values())


def failed_on(situation: Situation, display: Display) -> Iterator[tuple[Item, int, ActionResult]]:
    """Every failed operation that is recorded, with its resource and node. It stays until a cleanup."""
    nodes = {node.index for node in display.nodes_of(situation)}
    for item in filter(display.shows, situation.primitives()):
        for at in item.results:
            yield from ((item, at, one) for one in _results(item, at) if at in nodes and one.is_failed)


def words_for(result: ActionResult) -> str:
    """Pacemaker's words for the exit code of an operation."""
    return words_of(written_rc(result))


def words_of(rc: int) -> str:
    """Pacemaker's words for an exit code."""
    return _WORDS[rc] if 0 <= rc < len(_WORDS) else "unknown"


def failure_line(situation: Situation, item: Item, at: int, failed: ActionResult) -> str:
    """`vip 10s-interval monitor on n1 returned 'not running' (port 80 refused) at …`."""
    interval = f"{format_duration(failed.interval_ms)}-interval " if failed.interval_ms else ""
    reason = failed.reason.strip()
    if failed.status is OpStatus.COMPLETE:
        outcome = f"returned '{words_for(failed)}'{f' ({reason})' if reason else ''}"
    else:
        outcome = f"could not be executed ({_STATUSES.get(failed.status, 'Error')}{f': {reason}' if reason else ''})"
    when = f" at {moment(failed.ended_ms or failed.started_ms)}" if failed.ended_ms or failed.started_ms else ""
    after = f" after {format_duration(failed.duration_ms)}" if failed.duration_ms else ""
    return f"{_name(item)} {interval}{failed.operation} on {situation.node_id(at)} {outcome}{when}{after}"


def detailed_failure_line(situation: Situation, item: Item, at: int, failed: ActionResult) -> str:
    """`vip_monitor_10000 on n1 'not running' (7): call=46, status='complete', …`."""
    key = f"{_name(item)}_{failed.operation}_{failed.interval_ms}"
    reason = f", exitreason='{failed.reason.strip()}'" if failed.reason.strip() else ""
    facts = f"call={failed.call}, status='{_STATUSES.get(failed.status, 'Error')}'{reason}"
    when = f"last-rc-change='{moment(failed.ended_ms or failed.started_ms)}', queued=0ms, exec={failed.duration_ms}ms"
    return f"{key} on {situation.node_id(at)} '{words_for(failed)}' ({failed.rc}): {facts}, {when}"


def operation_lines(situation: Situation, display: Display, names: dict[NodeId, str]) -> Iterator[str]:
    """The section `Operations`. `names` says how each node is written."""
    has_times = display.has_times
    for node in display.nodes_of(situation):
        found = list(records_on(situation, node, display))
        if found:
            yield f"* Node: {names[node.id]}:"
        for record in found:
            yield f"  * {record.name}:{count_text(record)}:"
            yield from (f"    * {_operation_text(result, has_times=has_times)}" for result in record.results)


def count_text(record: Record) -> str:
    """The threshold, and the failures if there are any."""
    text = f" migration-threshold={record.threshold}"
    if record.fail_count:
        text += f" fail-count={min(record.fail_count, INFINITY)}"
    return f"{text} last-failure='{moment(record.last_failure_ms)}'" if record.last_failure_ms else text


def _operation_text(result: ActionResult, *, has_times: bool) -> str:
    shown = ("interval", "last-rc-change", "exec-time", "queue-time") if has_times else ("interval",)
    facts = [f'{name}="{value}"' for name, value in _facts(result).items() if name in shown]
    facts += [f"rc={written_rc(result)} ({words_for(result)})"] if has_times else []
    return f"({result.call}) {result.operation}{': ' if facts else ''}{' '.join(facts)}"


def _facts(result: ActionResult) -> dict[str, str]:
    facts = {"call": str(result.call), "task": result.operation}
    facts |= {"rc": str(written_rc(result)), "rc_text": words_for(result)}
    if result.interval_ms:
        facts["interval"] = f"{result.interval_ms}ms"
    facts["last-rc-change"] = moment(result.ended_ms or result.started_ms)
    return facts | {"exec-time": f"{result.duration_ms}ms", "queue-time": "0ms"}


def history_element(situation: Situation, display: Display) -> Element:
    """`<node_history>`."""
    children = []
    for node in display.nodes_of(situation):
        records = [_record_element(record) for record in records_on(situation, node, display)]
        if records:
            children.append(Element("node", {"name": node.id}, children=records))
    return Element("node_history", {}, children=children)


def _record_element(record: Record) -> Element:
    attributes = {"id": record.name, "orphan": str(record.is_removed).lower()}
    attributes["migration-threshold"] = str(record.threshold)
    if record.fail_count:
        attributes["fail-count"] = str(min(record.fail_count, INFINITY))
    if record.last_failure_ms:
        attributes["last-failure"] = moment(record.last_failure_ms)
    operations = [Element("operation_history", _facts(result)) for result in record.results]
    return Element("resource_history", attributes, children=operations)


def failures_element(situation: Situation, display: Display) -> Element:
    """`<failures>`."""
    return Element("failures", {}, children=[_failure(situation, *one) for one in failed_on(situation, display)])


def _failure(situation: Situation, item: Item, at: int, failed: ActionResult) -> Element:
    when = datetime.fromtimestamp((failed.ended_ms or failed.started_ms) / 1000, UTC)
    return Element(
        "failure",
        {
            "op_key": f"{_name(item)}_{failed.operation}_{failed.interval_ms}",
            "node": situation.node_id(at),
            "exitstatus": words_for(failed),
            "exitreason": writable(failed.reason.strip()),
            "exitcode": str(failed.rc),
            "call": str(failed.call),
            "status": _STATUSES.get(failed.status, "Error"),
            "last-rc-change": f"{when:%Y-%m-%d %H:%M:%SZ}",
            "queued": "0",
            "exec": str(failed.duration_ms),
            "interval": str(failed.interval_ms),
            "task": failed.operation,
        },
    )
