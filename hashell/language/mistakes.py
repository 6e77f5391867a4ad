"""Likely mistakes in valid statements: empty sections, missing values, unknown properties."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

import msgspec

from hashell.editing.upgrade.obsolete import is_gone
from hashell.language.tree import Statement
from hashelld.cib.diagnostic import Diagnostic, Severity, suggest
from hashelld.cib.document import Properties
from hashelld.cib.properties import KNOWN, is_closed


_HARMLESS: Final = frozenset({"empty-section", "missing-value", "missing-role"})
"""What saved configurations may have."""


def slips_in(statement: Statement, *, is_typed: bool, is_forced: bool) -> Iterator[Diagnostic]:
    """Objections to a typed statement. If it is forced or comes from a file, they are only warnings."""
    is_strict = is_typed and not is_forced
    for found in statement.doubts:
        if is_strict or found.is_warning:
            yield found
        elif is_typed or found.code not in _HARMLESS:
            yield msgspec.structs.replace(found, severity=Severity.WARNING)
    if is_strict and isinstance(statement.item, Properties):
        yield from _unknown_names(statement, statement.item)


def _unknown_names(statement: Statement, properties: Properties) -> Iterator[Diagnostic]:
    """A misspelt property would do nothing: with `stonith-enabeld=true` a cluster stays without fencing."""
    if not is_closed(properties):
        return
    lookup, known = KNOWN[properties.kind]
    for pair in properties.set.pairs:
        if pair.name and lookup(pair.name) is None and not is_gone(pair.name, pair.value):
            hint = suggest(pair.name, (option.name for option in known)) or "use --force if an agent reads it"
            word = statement.word(pair.name)
            objection = word.diagnostic("unknown-option", f"unknown option '{pair.name}'", hint)
            yield msgspec.structs.replace(objection, severity=Severity.OBJECTION)
