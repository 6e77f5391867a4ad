"""Finds the objects of a configuration that hashelld cannot run, by the table in `hashelld.model.agents.unsupported`.

No rule is evaluated: a value that a parameter may have on some node, or at some time, counts always and everywhere.

Such a resource is shown as stopped and blocked even if somebody starts it by hand; `resource stop` silences that
finding. A running resource that is changed into one is stopped with its former definition. If that stop fails, it is
blocked until a cleanup.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import Final

from hashelld.cib.attribute_sets import UNSET, AttributeSets
from hashelld.cib.diagnostic import Diagnostic, Severity
from hashelld.cib.document import Cib
from hashelld.cib.references import META_SUFFIX, PARAMS_SUFFIX
from hashelld.cib.resources import effective_agent, members_of, parameter_sets, parents_of, template_of
from hashelld.model.agents.unsupported import BUNDLE, GUEST, Handling, Unsupported, rows_of
from hashelld.model.pattern import pattern
from hashelld.model.resource import AttributeSet, Bundle, Primitive, pairs_of


UNSUPPORTED: Final = "unsupported"
"""The code of the diagnostics."""
_QUOTED: Final = pattern("\"[^\"]*\"|'[^']*'")
_LETTERS: Final = pattern(r"-([^-hiIULmp]*)")
"""Short options of crm_mon in one word, up to one whose value may be the rest of the word."""


def unsupported(cib: Cib) -> Mapping[str, Unsupported]:
    """The row of each primitive and bundle that has one, by the object's key."""
    return cib.derived(_find)


def obstacles(cib: Cib) -> dict[str, str]:
    """The primitives and bundles that hashelld never runs, each with the reason and the advice."""
    return {name: row.text for name, row in unsupported(cib).items() if row.is_never_run}


def obstacles_in(cib: Cib, name: str) -> dict[str, str]:
    """The same for a resource and all that is inside it, by name. A bundle stands for its primitive."""
    found = obstacles(cib)
    return {each: found[each] for each in ((name,) if name in found else members_of(cib, name)) if each in found}


def unsupported_diagnostics(cib: Cib) -> list[Diagnostic]:
    """An objection or a warning for each such object. A bundle stands for its primitive."""
    found = []
    for key, row in unsupported(cib).items():
        item = cib.find(key)
        if item is None or (row is BUNDLE and not isinstance(item, Bundle)):
            continue
        severity = Severity.OBJECTION if row.handling is Handling.REFUSED else Severity.WARNING
        word = "remote-node" if row is GUEST else ""
        message = f"{item.id}: {row.reason}"
        found.append(Diagnostic(severity, UNSUPPORTED, message, hint=row.advice, object=key, word=word))
    return found


def possible_values(cib: Cib, primitive: Primitive, name: str) -> Iterator[str]:
    """The values that a parameter may have, also by a template or a parent. An empty one: it may not be set."""
    sets = cib.derived(AttributeSets)
    levels = (parameter_sets(cib, primitive), *(parent.params for parent in parents_of(cib, primitive.id)))
    return _possible(sets, [sets.in_order(level, PARAMS_SUFFIX) for level in levels], name)


def _find(cib: Cib) -> dict[str, Unsupported]:
    found: dict[str, Unsupported] = {}
    sets = AttributeSets(cib)
    for one in cib.resources:
        if isinstance(one, Bundle):
            found.update(dict.fromkeys((one.id, *members_of(cib, one.id)), BUNDLE))
        elif isinstance(one, Primitive) and one.id not in found:
            row = next(_rows(cib, sets, one), None)
            if row is not None:
                found[one.id] = row
    return found


def _rows(cib: Cib, sets: AttributeSets, primitive: Primitive) -> Iterator[Unsupported]:
    """The rows that apply to a primitive. Those that keep it from running come first."""
    for row in rows_of(effective_agent(cib, primitive)):
        if not row.parameter or _applies(row, cib, primitive):
            yield row
    template = template_of(cib, primitive)
    meta = (*template.meta, *primitive.meta) if template else primitive.meta
    if meta and any(_possible(sets, [sets.in_order(meta, META_SUFFIX)], "remote-node")):
        yield GUEST


def _applies(row: Unsupported, cib: Cib, primitive: Primitive) -> bool:
    values = possible_values(cib, primitive, row.parameter)
    if set(row.values).isdisjoint(_options_of_crm_mon(values) if row.is_for_crm_mon else values):
        return False
    options = possible_values(cib, primitive, "options")
    return not (row.unless_option and all(row.unless_option in each.split(",") for each in options))


def _options_of_crm_mon(lines: Iterable[str]) -> Iterator[str]:
    """The options in parts of command lines: `-rW --node=a` has -r, -W and --node."""
    for word in (word for line in lines for word in _QUOTED.sub("", line).split()):
        if word.startswith("--"):
            yield word.partition("=")[0]
        elif letters := _LETTERS.match(word):
            yield from (f"-{letter}" for letter in letters[1])


def _possible(sets: AttributeSets, levels: list[list[AttributeSet]], name: str) -> Iterator[str]:
    """The values that a name may have: those of sets with rules, up to the first set without. Empty: it is not set.

    `levels` are the sets of a resource, and then those of the resources around it, each the strongest first.
    """
    for level in levels:
        # `#default` in any set may take a value away again, so that the next set or level decides.
        written = {(pair.value or "").lower() for pair in pairs_of(tuple(level)) if pair.name == name}
        for one in level:
            value = sets.merge((one,)).get(name)
            if value is not None:
                yield value
                if not one.rules and UNSET not in written:
                    return
    yield ""
