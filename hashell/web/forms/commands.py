"""The command that adds or changes an object, as an administrator would type it."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress

from msgspec.structs import replace

from hashell.editing.path import set_path, unset_path
from hashell.grammar.secrecy import unmasked
from hashell.grammar.words import glue, quote
from hashell.language.format import format_object
from hashell.web.forms.form import Change
from hashelld.cib.document import Cib, Object
from hashelld.cib.edit import EditRefused, Put
from hashelld.model.resource import META, PARAMS, Primitive, Resource, Template, pairs_of
from hashelld.model.secrecy.values import masked


def change_of(cib: Cib, old: Object | None, new: Object, ending: str = "") -> Change:
    """The change that makes `new` of `old`, or adds it."""
    if new == old:
        return Change()
    text, starred = _statement(new), _statement(masked(new))
    line, shown = text, starred
    if old is not None and (short := _by_path(cib, old, new)):
        line = shown = short
    elif old is not None:  # Stars keep a stored secret, which then cannot get into the log.
        line, shown = f"update {starred if unmasked(masked(new), old) == new else text}", f"update {starred}"
    return Change(
        lines=(f"configure {line}{ending}",),
        shown=(f"configure {shown}{ending}",),
        statements=text,
        verb=f"{'Add' if old is None else 'Save'} {new.id}",
        resource=new.id if isinstance(new, Resource) else "",
    )


def _statement(item: Object) -> str:
    """An object on one line. `configure update` keeps the comments by itself."""
    return glue(format_object(replace(item, comments=())).split("\n"))


def _by_path(cib: Cib, old: Object, new: Object) -> str:
    """`set` or `unset`, if one of them makes the whole change."""
    before, after = dict(_paths(old)), dict(_paths(new))
    path = next((path for path in (*before, *after) if before.get(path) != after.get(path)), None)
    if path is None:
        return ""
    value = after.get(path)
    with suppress(EditRefused):
        if value is None:
            return f"unset {quote(path)}" if unset_path(cib, path) == (Put(new),) else ""
        if not value.startswith("-") and set_path(cib, path, value) == (Put(new),):
            return f"set {quote(path)} {quote(value)}"
    return ""


def _paths(item: Object) -> Iterator[tuple[str, str | None]]:
    if isinstance(item, Resource):
        for section, sets in ((PARAMS, item.params), (META, item.meta)):
            yield from ((f"{item.id}.{section}.{pair.name}", pair.value) for pair in pairs_of(sets))
    if isinstance(item, Primitive | Template):
        for one in item.operations:
            yield from ((f"{item.id}.{one.name}.{pair.name}", pair.value) for pair in one.options)
