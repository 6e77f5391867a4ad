"""Warns of settings that hashelld accepts, but does not carry out. This is only for configurations that hashelld runs.

They are never errors: a configuration that comes from Pacemaker must load, and may go back there.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator

from hashelld.cib.diagnostic import Diagnostic, Severity
from hashelld.cib.document import OP_DEFAULTS, PROPERTY, RSC_DEFAULTS, Cib, Object, Properties, key_of
from hashelld.cib.properties import READ_WITHOUT_RULES
from hashelld.cib.resources import is_device
from hashelld.cib.unsupported import unsupported_diagnostics
from hashelld.model.moment import read_origin
from hashelld.model.option import Option
from hashelld.model.options import cluster_property, meta_attribute, operation_attribute
from hashelld.model.resource import Bundle, Clone, Group, NvPair, Primitive, Template, pairs_of


_LOOKUPS = {PROPERTY: cluster_property, RSC_DEFAULTS: meta_attribute, OP_DEFAULTS: operation_attribute}


def ignored_settings(cib: Cib) -> list[Diagnostic]:
    """A warning for each setting that would make a difference with Pacemaker, and makes none with hashelld."""
    return [warning for found in cib.objects for warning in _of_object(cib, found)]


def beyond_hashelld(cib: Cib) -> list[Diagnostic]:
    """The objects that hashelld cannot run, and then the settings that it ignores, unless that says the same again."""
    found = unsupported_diagnostics(cib)
    told = {(one.object, one.word) for one in found}
    return [*found, *(one for one in ignored_settings(cib) if (one.object, one.word) not in told)]


def _of_object(cib: Cib, item: Object) -> Iterator[Diagnostic]:
    if isinstance(item, Properties) and item.kind in _LOOKUPS:
        yield from _of_pairs(item, item.id, item.set.pairs, _LOOKUPS[item.kind])
        if item.kind == PROPERTY and item.set.rules:
            yield from _of_rules(item)
    if isinstance(item, Primitive | Template | Group | Clone | Bundle):
        # Fencing devices often have requires=nothing. They are called whether they run or not.
        pairs = (pair for pair in pairs_of(item.meta) if pair.name != "requires" or not is_device(cib, item))
        yield from _of_pairs(item, item.id, pairs, meta_attribute)
    if isinstance(item, Primitive | Template):
        for operation in item.operations:
            written = (*operation.options, *pairs_of(operation.meta))
            yield from _of_pairs(item, f"{item.id} {operation.name}", written, operation_attribute)


def _of_pairs(
    item: Object, where: str, pairs: Iterable[NvPair], lookup: Callable[[str], Option | None]
) -> Iterator[Diagnostic]:
    for pair in pairs:
        option = lookup(pair.name)
        if option is None or pair.value is None:
            continue
        told = f"{where}: hashelld does not carry out {pair.name}={pair.value}"
        if option.ignored is not None and option.is_ignored(pair.value):
            yield _warning(item, pair, f"{told}: {option.ignored.why}", option.ignored.instead)
        elif option.name == "interval-origin" and read_origin(pair.value, 0) is None:
            yield _warning(item, pair, f"{told}: this is not a time", "write it like 02:00 or 2030-01-31T02:00:00Z")


def _of_rules(conditional: Properties) -> Iterator[Diagnostic]:
    for pair in conditional.set.pairs:
        option = cluster_property(pair.name)
        if option is not None and option.name in READ_WITHOUT_RULES:
            message = f"{conditional.id}: hashelld does not always apply the rule for {pair.name}"
            why = "nodes also act on it when no plan is made"
            yield _warning(conditional, pair, f"{message}: {why}", "move it to a set without a rule")


def _warning(item: Object, pair: NvPair, message: str, hint: str) -> Diagnostic:
    return Diagnostic(Severity.WARNING, "not-carried-out", message, hint=hint, object=key_of(item), word=pair.name)
