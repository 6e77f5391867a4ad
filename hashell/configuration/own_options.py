"""Warns where a meta attribute is set in vain, because Pacemaker and older daemons ignore it."""

from __future__ import annotations

from hashell.errors import HashellError
from hashell.session.session import Session
from hashell.settings import HASHELLD, PACEMAKER
from hashelld.cib.document import RSC_DEFAULTS, Cib, Object, Properties, key_of
from hashelld.cib.lang.diagnostic import Diagnostic, Severity
from hashelld.model.option import parse_boolean
from hashelld.model.options import META_ATTRIBUTES
from hashelld.model.resource import Resource, value_of
from hashelld.model.wording import listed
from hashelld.wire.lacking import lacking


def diagnostics(session: Session, cib: Cib) -> list[Diagnostic]:
    """A warning for each object that sets such an option, if this cluster does not carry it out."""
    found = []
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
