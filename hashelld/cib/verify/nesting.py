"""Keeps objects so flat that their XML can be read again: a document has at most 64 levels (`xml.tree`)."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import TypeVar

from hashelld.cib.diagnostic import Diagnostic, Severity
from hashelld.cib.document import Cib, Object, key_of
from hashelld.cib.references import sections_of
from hashelld.cib.xml.tree import DEPTH_MAX, XmlRefused, read_tree
from hashelld.model.administration import Unmodelled
from hashelld.model.constraint import Location
from hashelld.model.resource import Unknown
from hashelld.model.rule import NESTING_MAX, Rule


_Part = TypeVar("_Part")


def too_deep(before: Cib, items: Iterable[Object]) -> Iterator[Diagnostic]:
    """An error for each of these objects that is nested too deeply, and more deeply than it was before."""
    for item in items:
        old = before.find(key_of(item))
        if old is not item and (depth := _depth(item)) > NESTING_MAX and (old is None or depth > _depth(old)):
            said = f"{item.id}: a rule or unknown XML is nested {depth} levels deep; the limit is {NESTING_MAX}"
            yield Diagnostic(Severity.ERROR, "too-deep", said, object=key_of(item))


def _depth(item: Object) -> int:
    """The levels below the outermost rule, or below the outermost element that is kept as text."""
    rules = [rule for section in sections_of(item) for each in section.sets for rule in each.rules]
    if isinstance(item, Location):
        rules += (*item.rules, *item.lifetime)
    unknown = getattr(item, "unknown", None)
    texts = (item.xml,) if isinstance(item, Unmodelled) else unknown.children if isinstance(unknown, Unknown) else ()
    of_rules = _levels(rules, lambda rule: [one for one in rule.conditions if isinstance(one, Rule)])
    return max((of_rules, *map(_of_xml, texts)))


def _of_xml(text: str) -> int:
    try:
        return _levels([read_tree(text)], lambda element: element.children)
    except XmlRefused as refusal:
        return DEPTH_MAX if "nested" in refusal.text else 0


def _levels(outermost: Sequence[_Part], inner: Callable[[_Part], Sequence[_Part]]) -> int:
    """Without recursion: the depth is not checked yet."""
    levels, parts = 0, outermost
    while parts := [one for part in parts for one in inner(part)]:
        levels += 1
    return levels
