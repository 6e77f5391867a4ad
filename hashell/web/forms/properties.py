"""The forms of the cluster properties, and of the defaults of resources and operations."""

from __future__ import annotations

from functools import partial
from typing import Final

from hashell.configuration.checks import attempt
from hashell.editing.setting import is_conditional, set_property
from hashell.errors import NoSuch
from hashell.language.quoting import quote_value
from hashell.session.session import Session
from hashell.web.forms.fields import ask_options
from hashell.web.forms.form import Change, Form
from hashelld.cib.attribute_sets import ranked
from hashelld.cib.document import DEFAULT_SETS, OP_DEFAULTS, PROPERTY, RSC_DEFAULTS, Cib, Properties
from hashelld.cib.edit import touched
from hashelld.cib.properties import FENCING, FENCING_TIMEOUT, MAINTENANCE, NO_QUORUM_POLICY, WRITTEN_BY_CLUSTER
from hashelld.model.options import CLUSTER_PROPERTIES, META_ATTRIBUTES, OPERATION_ATTRIBUTES
from hashelld.model.wording import listed


TITLES: Final = {PROPERTY: "Cluster properties", RSC_DEFAULTS: "Resource defaults", OP_DEFAULTS: "Operation defaults"}
HELPS: Final = {
    PROPERTY: "Switch fencing on, and choose how the whole cluster behaves.",
    RSC_DEFAULTS: "Stickiness and other options, for resources that do not set their own.",
    OP_DEFAULTS: "The timeout and other options, for operations that do not set their own.",
}
_TABLES: Final = {
    PROPERTY: tuple(one for one in CLUSTER_PROPERTIES if one.name not in WRITTEN_BY_CLUSTER),
    RSC_DEFAULTS: META_ATTRIBUTES,
    OP_DEFAULTS: OPERATION_ATTRIBUTES,
}
_USUAL: Final = (
    *(FENCING, FENCING_TIMEOUT, NO_QUORUM_POLICY, MAINTENANCE),
    *("resource-stickiness", "migration-threshold", "failure-timeout", "timeout"),
)


def properties_form(form: Form, session: Session, kind: str) -> Change:
    """All options of one kind. A value is changed in the set that has it."""
    if kind not in TITLES:
        raise NoSuch(f"There are no settings '{kind}'.")
    form.title, form.help = TITLES[kind], HELPS[kind]
    cib = session.cib()
    sets = ranked(cib, kind)
    if ruled := [one.id for one in sets if is_conditional(one.set)]:
        form.notes.append(f"Sets with rules can override these values. The Configuration page has {listed(ruled)}.")
    given: dict[str, str] = {}
    for one in sets:
        if found := options_in(one):
            form.edited[one.id] = found
            given = found | given
    changed = ask_options(form, session, _TABLES[kind], given, _USUAL)
    statements = _statements(cib, kind, {name: value for name, value in changed.items() if value}, given)
    removed = " ".join(f"-{name}" for name, value in changed.items() if not value)
    return Change(
        lines=tuple(f"configure {one}" for one in (*statements, *([f"{kind} {removed}"] if removed else ()))),
        statements="\n".join(statements),
        verb=f"Save the {form.title.lower()}",
    )


def options_in(found: Properties) -> dict[str, str]:
    """The values of a set that its form shows."""
    names = {name for one in _TABLES[found.kind] for name in (one.name, *one.aliases)}
    pairs = () if is_conditional(found.set) else reversed(found.set.pairs)
    return {pair.name: pair.value or "" for pair in pairs if pair.name in names}


def _statements(cib: Cib, kind: str, changed: dict[str, str], given: dict[str, str]) -> list[str]:
    by_set: dict[str, list[str]] = {}
    usual = cib.find(DEFAULT_SETS[kind])
    has_rules = isinstance(usual, Properties) and is_conditional(usual.set)
    for name, value in changed.items():
        edits = attempt(partial(set_property, cib, name, value, kind)) if name in given or has_rules else ()
        for holder in sorted(touched(edits)) or [DEFAULT_SETS[kind]]:
            head = kind if holder == DEFAULT_SETS[kind] else f"{kind} {holder}:"
            by_set.setdefault(head, []).append(f"{name}={quote_value(value)}")
    return [" ".join((head, *pairs)) for head, pairs in by_set.items()]
