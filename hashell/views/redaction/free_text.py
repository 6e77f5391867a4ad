"""Free text in the cluster's answers: what agents said, and the command lines in the history.

Commands cut it and build it into sentences, so it is masked as it arrives. A daemon of this release has done so at the
source; earlier releases, Pacemaker and files have not.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TypeVar, cast

from msgspec.structs import replace

from hashelld.cib.document import Cib
from hashelld.cib.reasons import has_reasons, known_in, masked_nodes
from hashelld.model.incident import Incident
from hashelld.model.secrecy.known import Known
from hashelld.model.secrecy.texts import masked_command
from hashelld.model.secrecy.values import secrets_in
from hashelld.wire.client import Fenced, HistoryEntry, HistoryIs, LogIs, StatusIs


A = TypeVar("A")
R = TypeVar("R", Incident, Fenced)


def heard(answer: A, cib: Callable[[], Cib]) -> A:
    """An answer without secrets in its free text. `cib` is called only if there is any."""
    match answer:
        case StatusIs() if has_reasons(answer.nodes) or answer.incidents or answer.fenced:
            return cast("A", _status(answer, known_in(cib(), names=(view.node for view in answer.nodes))))
        case LogIs() if answer.lines or answer.said:
            return cast("A", _log(answer, known_in(cib())))
        case HistoryIs():
            entries = tuple(map(_entry, answer.entries))
            return cast("A", replace(answer, entries=entries, incidents=heard_incidents(answer, cib)))
        case _:
            return answer


def heard_incidents(history: HistoryIs, cib: Callable[[], Cib]) -> tuple[Incident, ...] | None:
    """The incidents without secrets in their reasons, also without those that were changed since."""
    if not history.incidents or not any(one.reason or one.output for one in history.incidents):
        return history.incidents
    earlier = secrets_in(tuple(entry.edits for entry in history.entries))
    return _incidents(history.incidents, known_in(cib(), more=earlier))


def _status(status: StatusIs, known: Known) -> StatusIs:
    incidents, fenced = _incidents(status.incidents, known), _reasons(status.fenced, known)
    return replace(status, nodes=masked_nodes(status.nodes, known), incidents=incidents, fenced=fenced)


def _incidents(found: tuple[Incident, ...], known: Known) -> tuple[Incident, ...]:
    return tuple(
        replace(one, output=tuple(map(known.masked_free, one.output))) if one.output else one
        for one in _reasons(found, known)
    )


def _reasons(found: tuple[R, ...], known: Known) -> tuple[R, ...]:
    return tuple(replace(one, reason=known.masked_free(one.reason)) if one.reason else one for one in found)


def _log(log: LogIs, known: Known) -> LogIs:
    said = tuple(replace(one, lines=tuple(map(known.masked_free, one.lines))) for one in log.said)
    return replace(log, lines=tuple(map(known.masked_free, log.lines)), said=said)


def _entry(entry: HistoryEntry) -> HistoryEntry:
    """The edits keep their secrets: `rollback` needs them."""
    author = entry.author and replace(entry.author, command=masked_command(entry.author.command))
    return replace(entry, text=masked_command(entry.text), words=masked_command(entry.words), author=author)
