"""Warns where `monitor-retries` is set in vain: Pacemaker and older daemons act on the first failure."""

from __future__ import annotations

from hashell.errors import HashellError
from hashell.session.session import Session
from hashell.settings import HASHELLD, PACEMAKER
from hashelld.cib.document import RSC_DEFAULTS, Cib, Object, Properties, key_of
from hashelld.cib.lang.diagnostic import Diagnostic, Severity
from hashelld.model.resource import Resource, value_of
from hashelld.model.wording import listed


_OPTION = "monitor-retries"


def diagnostics(session: Session, cib: Cib) -> list[Diagnostic]:
    """A warning for each object that sets the option, if this cluster does not carry it out."""
    users = [one for one in cib.objects if _value(one) not in (None, "0")]
    if not users or not (who := _ignored_by(session)):
        return []
    text = f"{who} ignores {_OPTION}, so the first failure of a monitor counts"
    return [
        Diagnostic(Severity.WARNING, "not-carried-out", f"{one.id}: {text}", object=key_of(one), word=_OPTION)
        for one in users
    ]


def _value(one: Object) -> str | None:
    if isinstance(one, Properties) and one.kind == RSC_DEFAULTS:
        return value_of((one.set,), _OPTION)
    return value_of(one.meta, _OPTION) if isinstance(one, Resource) else None


def _ignored_by(session: Session) -> str:
    if session.client.software != HASHELLD or not session.client.has_cluster:
        return "Pacemaker" if session.client.software.lower() == PACEMAKER else ""
    try:
        status = session.status()
    except HashellError:
        return ""
    older = (status.node,) if status.without_retries is None else status.without_retries
    return f"the older hashelld on {listed(older)}" if older else ""
