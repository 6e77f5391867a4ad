"""Warns where a meta attribute or a property's new name is set in vain: Pacemaker ignores it."""

from __future__ import annotations

from collections.abc import Iterator

from hashell.editing.new_names import is_too_old
from hashell.session.session import Session
from hashell.settings import HASHELLD, PACEMAKER
from hashelld.cib.diagnostic import Diagnostic, Severity
from hashelld.cib.document import RSC_DEFAULTS, Cib, Object, Properties, key_of
from hashelld.cib.properties import occurrences, properties
from hashelld.model.option import parse_boolean
from hashelld.model.options import NEW_NAMES, OWN_META_ATTRIBUTES
from hashelld.model.resource import Resource, value_of


def diagnostics(session: Session, cib: Cib) -> list[Diagnostic]:
    """A warning for each object that sets such an option, if this cluster does not carry it out."""
    software = session.client.software
    found = [] if software == HASHELLD else list(_new_names(cib))
    if software.lower() == PACEMAKER:
        found += _own_attributes(cib)
    return found


def _own_attributes(cib: Cib) -> Iterator[Diagnostic]:
    for name, otherwise in OWN_META_ATTRIBUTES.items():
        for one in cib.objects:
            if _is_on(one, name):
                text = f"{one.id}: Pacemaker ignores {name}, so {otherwise}"
                yield Diagnostic(Severity.WARNING, "not-carried-out", text, object=key_of(one), word=name)


def _new_names(cib: Cib) -> Iterator[Diagnostic]:
    if not is_too_old(properties(cib).dc_version or ""):
        return
    written = properties(cib).values.written
    for old, new in NEW_NAMES.items():
        if new in written and old not in written:
            holder, _ = next(occurrences(cib, new))
            text = f"{holder.id}: Pacemaker before 3.0.2 ignores {new}"
            yield Diagnostic(
                Severity.WARNING, "not-carried-out", text, hint=f"write {old}", object=key_of(holder), word=new
            )


def _is_on(one: Object, name: str) -> bool:
    defaults = (one.set,) if isinstance(one, Properties) and one.kind == RSC_DEFAULTS else ()
    value = value_of(one.meta if isinstance(one, Resource) else defaults, name)
    return value is not None and parse_boolean(value) is not False
