"""Free text in the cluster's answers: what agents said, and the command lines in the history.

Commands cut it and build it into sentences, so it is masked as it arrives. A daemon of this release has done so at the
source; earlier releases, Pacemaker and files have not.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TypeVar, cast

from msgspec.structs import replace

from hashell.outlet.typed import known_in
from hashelld.cib.document import Cib
from hashelld.cib.view import NodeView
from hashelld.model.history import ActionResult
from hashelld.model.secrecy.known import Known
from hashelld.model.secrecy.texts import masked_command
from hashelld.model.secrecy.values import secrets_in
from hashelld.wire.client import HistoryEntry, HistoryIs, LogIs, StatusIs


A = TypeVar("A")


def heard(answer: A, cib: Callable[[], Cib]) -> A:
    """An answer without secrets in its free text. `cib` is called only if there is any."""
    match answer:
        case StatusIs() if _has_reasons(answer.nodes):
            return cast("A", replace(answer, nodes=heard_nodes(answer.nodes, cib())))
        case LogIs() if answer.lines or answer.said:
            return cast("A", _log(answer, known_in(cib())))
        case HistoryIs():
            return cast("A", _history(answer, cib))
        case _:
            return answer


def heard_nodes(nodes: tuple[NodeView, ...], cib: Cib) -> tuple[NodeView, ...]:
    """The nodes without secrets in the reasons of their operations."""
    if not _has_reasons(nodes):
        return nodes
    known = known_in(cib, nodes=(view.node for view in nodes))

    def results(found: tuple[ActionResult, ...]) -> tuple[ActionResult, ...]:
        return tuple(replace(one, reason=known.masked_free(one.reason)) if one.reason else one for one in found)

    def masked(view: NodeView) -> NodeView:
        old = view.status
        new = replace(old, operations=results(old.operations), past_failures=results(old.past_failures))
        return replace(view, status=new)

    return tuple(map(masked, nodes))


def _has_reasons(nodes: tuple[NodeView, ...]) -> bool:
    return any(one.reason for view in nodes for one in (*view.status.operations, *view.status.past_failures))


def _log(log: LogIs, known: Known) -> LogIs:
    said = tuple(replace(one, lines=tuple(map(known.masked_free, one.lines))) for one in log.said)
    return replace(log, lines=tuple(map(known.masked_free, log.lines)), said=said)


def _history(history: HistoryIs, cib: Callable[[], Cib]) -> HistoryIs:
    incidents = history.incidents
    if incidents and any(one.reason for one in incidents):
        known = known_in(cib(), more=secrets_in(tuple(entry.edits for entry in history.entries)))
        incidents = tuple(replace(one, reason=known.masked_free(one.reason)) for one in incidents)
    return replace(history, entries=tuple(map(_entry, history.entries)), incidents=incidents)


def _entry(entry: HistoryEntry) -> HistoryEntry:
    """The edits keep their secrets: `rollback` needs them."""
    author = entry.author and replace(entry.author, command=masked_command(entry.author.command))
    return replace(entry, text=masked_command(entry.text), words=masked_command(entry.words), author=author)
