"""Warns where a meta attribute is set in vain, because Pacemaker and daemons up to 0.2.0 ignore it."""

from __future__ import annotations

from hashell.errors import HashellError
from hashell.session.session import Session
from hashell.settings import HASHELLD, PACEMAKER
from hashelld.cib.document import RSC_DEFAULTS, Cib, Object, Properties, key_of
from hashelld.cib.lang.diagnostic import Diagnostic, Severity
from hashelld.model.option import parse_boolean
from hashelld.model.resource import Resource, value_of
from hashelld.model.wording import listed


_CONSEQUENCES = {
    "monitor-retries": "the first failure of a monitor counts",
    "hold-lost-primary": "a lost primary can return with old data: do not start the cluster at boot, and replace that"
    " data before you start it",
    "sync-standbys": "a failover can lose the writes that only a stopped or restarted standby has",
}


def diagnostics(session: Session, cib: Cib) -> list[Diagnostic]:
    """A warning for each object that sets such an option, if this cluster does not carry it out."""
    users = [(one, name) for name in _CONSEQUENCES for one in cib.objects if _is_on(one, name)]
    if not users or not (who := _ignored_by(session)):
        return []
    texts = {name: f"{who} ignores {name}, so {text}" for name, text in _CONSEQUENCES.items()}
    return [
        Diagnostic(Severity.WARNING, "not-carried-out", f"{one.id}: {texts[name]}", object=key_of(one), word=name)
        for one, name in users
    ]


def _is_on(one: Object, name: str) -> bool:
    defaults = (one.set,) if isinstance(one, Properties) and one.kind == RSC_DEFAULTS else ()
    value = value_of(one.meta if isinstance(one, Resource) else defaults, name)
    return value is not None and parse_boolean(value) is not False


def _ignored_by(session: Session) -> str:
    if session.client.software != HASHELLD or not session.client.has_cluster:
        return "Pacemaker" if session.client.software.lower() == PACEMAKER else ""
    try:
        status = session.status()
    except HashellError:
        return ""
    older = (status.node,) if status.without_retries is None else status.without_retries
    return f"the older hashelld on {listed(older)}" if older else ""
