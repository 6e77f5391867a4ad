"""`configure load` and `save`: read and write configuration files, in the configure language or as XML."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from functools import partial
from typing import Annotated

import msgspec

from hashell.configuration.checks import Origin, refuse, resolver, told
from hashell.configuration.connections import as_nodes, connections_in
from hashell.editing.new_names import agreeing
from hashell.editing.opening import opened
from hashell.editing.spelling import respelled
from hashell.editing.upgrade.upgrade import accepted
from hashell.errors import Refused
from hashell.files import name_of, read_file
from hashell.grammar.kinds import choice
from hashell.language.lower import Mode, lower
from hashell.language.merging import merge_properties
from hashell.language.parse import parse_text
from hashell.session.draft import refuse_stars
from hashell.session.session import Session
from hashell.settings import HASHELLD
from hashelld.cib.diagnostic import Diagnostic
from hashelld.cib.document import Cib, Object, Properties, key_of
from hashelld.cib.edit import Put, apply
from hashelld.cib.xml.read import read_configuration
from hashelld.cib.xml.tree import XmlRefused
from hashelld.cib.xml.write import XmlImpossible, write_xml


LoadMode = Annotated[
    str,
    choice(
        "replace:the file is the whole configuration",
        "update:objects of the file are added or replaced",
        "push:like update, and other objects are deleted",
    ),
]


class Loaded(msgspec.Struct, frozen=True):
    """The configuration from a file (merged into the draft as the way of loading says), and the keys of its objects."""

    cib: Cib
    named: tuple[str, ...]
    origin: Origin
    warnings: tuple[str, ...] = ()


def read_text(session: Session, path: str, way: LoadMode) -> Loaded:
    """Read a file (- is standard input) in the configure language or as CIB XML. `Refused` has the place of errors."""
    text, name, before = read_file(path), name_of(path), session.draft.cib
    if is_xml(text):
        read, notes = from_xml(text, name, None if way == "replace" else before)
        loaded = with_objects(
            session, before, _base(before, way, map(key_of, read.objects)), read, Origin("", name=name)
        )
        return msgspec.structs.replace(loaded, warnings=(*notes, *loaded.warnings))
    statements, found = parse_text(text)
    if not (way == "update" or statements or found or session.options.force):
        raise Refused(f"{name} has no statement, and would replace the whole configuration. To delete it: erase")
    origin = Origin(text, tuple(statements), name)
    return with_statements(session, before, _base(before, way, _named(origin)), origin, found)


def is_xml(text: str) -> bool:
    """Is this XML, and not the configure language?"""
    return text.lstrip().startswith("<")


def with_objects(session: Session, before: Cib, base: Cib, read: Cib, origin: Origin) -> Loaded:
    """Merge the objects from XML into `base`, which is what stays of the configuration `before`."""
    refuse_stars(before, read.objects)
    edits, spelled = respelled(
        base, tuple(Put(_merged(base, found)) for found in read.objects), session.agents.metadata
    )
    after, left_out = accepted(apply(base, edits))
    after, overruled = agreeing(before, after, read.objects)
    loaded = Loaded(after, tuple(map(key_of, read.objects)), origin, (*spelled, *left_out, *overruled))
    return _with_remote_nodes(session, before, loaded)


def with_statements(session: Session, before: Cib, base: Cib, origin: Origin, found: Sequence[Diagnostic]) -> Loaded:
    """The same for statements. `found` is what was wrong in their text."""
    edits, more = lower(origin.statements, base, Mode.UPDATE, resolver(session), is_forced=session.options.force)
    refuse(sorted((*found, *more), key=lambda d: (d.line, d.column)), origin)
    edits, spelled = respelled(base, edits, session.agents.metadata)
    after, left_out = accepted(apply(base, edits))
    after, overruled = agreeing(before, after, (found for one in origin.statements for found in one.objects))
    refuse_stars(before, after.objects)
    loaded = Loaded(after, _named(origin), origin, (*told((*found, *more), origin), *spelled, *left_out, *overruled))
    return _with_remote_nodes(session, before, loaded)


def _with_remote_nodes(session: Session, before: Cib, loaded: Loaded) -> Loaded:
    """On hashelld, a file's connections to the cluster's remote nodes are dropped. The commit refuses any others."""
    if session.client.software != HASHELLD or not connections_in(loaded.cib):
        return loaded
    cib, notes = as_nodes(loaded.cib, session.status().quorum.remotes, before)
    keys = frozenset(map(key_of, cib.objects))
    return Loaded(cib, tuple(key for key in loaded.named if key in keys), loaded.origin, (*loaded.warnings, *notes))


def _named(origin: Origin) -> tuple[str, ...]:
    return tuple(key_of(o) for one in origin.statements for o in one.objects)


def _base(before: Cib, way: LoadMode, named: Iterable[str]) -> Cib:
    """What the objects of a file are merged into: everything, only the objects that the file names, or nothing."""
    if way == "update":
        return before
    keys = frozenset(named)
    return Cib(tuple(o for o in before.objects if key_of(o) in keys)) if way == "push" else Cib()


def _merged(before: Cib, new: Object) -> Object:
    """The object, or the existing set of properties with those of the new one."""
    old = before.find(new.id) if isinstance(new, Properties) else None
    return merge_properties(old, new) if isinstance(old, Properties) and isinstance(new, Properties) else new


def as_xml(cib: Cib) -> str:
    """The configuration as Pacemaker's XML; `Refused` if XML cannot express it."""
    try:
        return write_xml(cib, is_exact=False)
    except XmlImpossible as impossible:
        raise Refused(f"{impossible}") from None


def from_xml(text: str, name: str, into: Cib | None = None) -> tuple[Cib, tuple[str, ...]]:
    """The configuration from Pacemaker's XML, and what was changed or is unknown in it; `Refused` if it is wrong.

    `into` is the configuration into which it will be merged.
    """
    try:
        found = opened(text, partial(read_configuration, is_strict=True), into)
    except XmlRefused as refused:
        raise Refused(f"{name}: {refused}", code="bad-xml", file=name, line=refused.line) from None
    return found.cib, tuple([f"{name}: {note}" for note in found.notes])


def in_old_order(before: Cib, read: Cib) -> Cib:
    """The file's objects; those that existed before keep their order."""
    new = {key_of(o): o for o in read.objects}
    kept = [new.pop(key) for o in before.objects if (key := key_of(o)) in new]
    return Cib((*kept, *new.values()))
