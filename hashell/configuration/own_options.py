"""Warns where a meta attribute or a property's new name is set in vain: Pacemaker or older daemons ignore it."""

from __future__ import annotations

from collections.abc import Iterator

from hashell.errors import HashellError
from hashell.session.session import Session
from hashell.settings import HASHELLD, PACEMAKER
from hashelld.cib.document import RSC_DEFAULTS, Cib, Object, Properties, key_of
from hashelld.cib.lang.diagnostic import Diagnostic, Severity
from hashelld.cib.new_names import is_too_old
from hashelld.cib.properties import FENCE_REACTION, occurrences, properties
from hashelld.model.option import parse_boolean
from hashelld.model.options import META_ATTRIBUTES, NEW_NAMES
from hashelld.model.resource import Resource, value_of
from hashelld.model.wording import listed
from hashelld.wire.features import REACTION_NAME
from hashelld.wire.lacking import lacking


def diagnostics(session: Session, cib: Cib) -> list[Diagnostic]:
    """A warning for each object that sets such an option, if this cluster does not carry it out."""
    found = list(_new_names(session, cib))
    for option in META_ATTRIBUTES:
        if option.needs is None:
            continue
        users = [one for one in cib.objects if _is_on(one, option.name)]
        if users and (who := _ignored_by(session, option.needs.feature)):
            for one in users:
                text = f"{one.id}: {who} ignores {option.name}, so {option.needs.otherwise}"
                found.append(
                    Diagnostic(Severity.WARNING, "not-carried-out", text, object=key_of(one), word=option.name)
                )
    return found


def _new_names(session: Session, cib: Cib) -> Iterator[Diagnostic]:
    values = properties(cib).values
    for old, new in NEW_NAMES.items():
        if new not in values.written or old in values.written:
            continue
        if session.client.software == HASHELLD:
            who = _ignored_by(session, REACTION_NAME) if old == FENCE_REACTION else ""
        else:
            who = "Pacemaker before 3.0.2" if is_too_old(properties(cib).dc_version or "") else ""
        if who:
            holder, _ = next(occurrences(cib, new))
            text = f"{holder.id}: {who} ignores {new}"
            yield Diagnostic(
                Severity.WARNING, "not-carried-out", text, hint=f"write {old}", object=key_of(holder), word=new
            )


def _is_on(one: Object, name: str) -> bool:
    defaults = (one.set,) if isinstance(one, Properties) and one.kind == RSC_DEFAULTS else ()
    value = value_of(one.meta if isinstance(one, Resource) else defaults, name)
    return value is not None and parse_boolean(value) is not False


def _ignored_by(session: Session, feature: str) -> str:
    if session.client.software != HASHELLD or not session.client.has_cluster:
        return "Pacemaker" if session.client.software.lower() == PACEMAKER else ""
    try:
        status = session.status()
    except HashellError:
        return ""
    older = lacking(status, feature)
    return f"the older hashelld on {listed(older)}" if older else ""
