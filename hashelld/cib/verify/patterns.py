"""Checks of the regular expressions in location constraints and fencing levels."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Final

from hashelld.cib.diagnostic import Diagnostic, Severity
from hashelld.cib.document import Cib, Object, key_of
from hashelld.cib.verify.verifier import Verifier
from hashelld.model.administration import Topology
from hashelld.model.constraint import Location
from hashelld.model.regex.matching import TooManySteps, regex, search
from hashelld.model.regex.program import BadPattern, PatternTooLarge
from hashelld.model.regex.python import python_part
from hashelld.model.resource import Template


_INSTEAD: Final = {r"\d": "[0-9]", r"\D": "[^0-9]", r"\A": "^", r"\Z": "$", "(?:": "("}
_SHOWN_MAX: Final = 60


def patterns_of(item: Object) -> list[str]:
    """The regular expressions of an object."""
    if isinstance(item, Location):
        return [] if item.pattern is None else [item.pattern.removeprefix("!")]
    levels = item.levels if isinstance(item, Topology) else ()
    return list(dict.fromkeys(level.pattern for level in levels if level.pattern is not None))


def check_pattern(verifier: Verifier, item: Object, pattern: str, names: Iterable[str] = ()) -> None:
    """Warn about a pattern that matches nothing, cannot be matched with one of the names, or is not POSIX's."""
    try:
        is_python = regex(pattern).is_python
        for name in names:
            search(pattern, name)
    except BadPattern as error:
        verifier.warning(item, "bad-pattern", f"{_named(item, pattern)} matches nothing: {error}", pattern)
    except TooManySteps as error:
        verifier.objection(item, "bad-pattern", f"{item.id}: {error}", pattern, "write a simpler pattern")
    else:
        _check_dialect(verifier, item, pattern, is_python=is_python)


def _check_dialect(verifier: Verifier, item: Object, pattern: str, *, is_python: bool) -> None:
    part = python_part(pattern)
    hint = f"write {_INSTEAD[part]} instead of {part}" if part in _INSTEAD else "write it as regex(7) describes"
    if is_python:
        what = f"Python's '{part}'" if part else "Python's syntax"
        message = f"{_named(item, pattern)} relies on {what}, which hashelld understands and Pacemaker does not"
        verifier.warning(item, "python-pattern", message, pattern, hint)
    elif part in _INSTEAD:
        message = f"{_named(item, pattern)} is read as POSIX's, where '{part}' does not mean {_INSTEAD[part]}"
        verifier.warning(item, "python-pattern", message, pattern, hint)


def large_patterns(item: Object) -> Iterator[Diagnostic]:
    """The patterns of an object that are past a limit."""
    for pattern in patterns_of(item):
        try:
            regex(pattern)
        except BadPattern as error:
            if isinstance(error, PatternTooLarge):
                message = f"{_named(item, pattern)} is too large: {error}"
                hint = "write a simpler pattern, or several"
                yield Diagnostic(Severity.ERROR, "large-pattern", message, hint=hint, object=key_of(item), word=pattern)


def costly_patterns(before: Cib, after: Cib) -> Iterator[Diagnostic]:
    """The first location whose pattern takes too many steps for the id of a resource, if one of the two is new.

    There would be no plan for such a configuration.
    """
    located = [(item, pattern) for item in after.constraints for pattern in patterns_of(item)]
    if not located:
        return
    known = {pattern for item in before.constraints for pattern in patterns_of(item)}
    names, known_names = _matched_ids(after), set(_matched_ids(before))
    new_names = [name for name in names if name not in known_names]
    for item, pattern in located:
        try:
            for name in new_names if pattern in known else names:
                search(pattern, name)
        except BadPattern:
            continue
        except TooManySteps as error:
            message, hint = f"{item.id}: {error}", "write a simpler pattern"
            yield Diagnostic(Severity.ERROR, "large-pattern", message, hint=hint, object=key_of(item), word=pattern)
            return


def _matched_ids(cib: Cib) -> list[str]:
    """The ids that a plan compares with the patterns of locations."""
    return [item.id for item in cib.resources if cib.parent_of(item.id) is None and not isinstance(item, Template)]


def _named(item: Object, pattern: str) -> str:
    return f"{item.id}: the pattern '{pattern if len(pattern) <= _SHOWN_MAX else pattern[:_SHOWN_MAX] + '…'}'"
