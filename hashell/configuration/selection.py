"""Selections of objects for `configure show`, `edit`, `save` and `filter`."""

from __future__ import annotations

import fnmatch
from collections.abc import Iterator
from typing import Annotated, Final

from hashell.errors import NoSuch, Usage
from hashell.grammar.kinds import Kind, object_candidates
from hashell.grammar.offers import Stem
from hashell.grammar.scope import Scope
from hashell.grammar.syntax import type_of
from hashell.outcomes import Candidate
from hashell.session.session import Session
from hashelld.cib.diagnostic import suggest
from hashelld.cib.document import Cib, key_of
from hashelld.cib.references import names_in, referrers
from hashelld.cib.resources import is_promotable
from hashelld.model.resource import Primitive, Tag


TYPES: Final = (
    "node",
    "primitive",
    "group",
    "clone",
    "bundle",
    "rsc_template",
    "tag",
    "location",
    "colocation",
    "order",
    "rsc_ticket",
    "property",
    "rsc_defaults",
    "op_defaults",
    "fencing_topology",
    "alert",
    "role",
    "acl_target",
    "acl_group",
    "xml",
)


def _offered(scope: Scope, before: tuple[str, ...]) -> Iterator[Candidate]:
    yield Candidate("changed", "objects that the draft changes")
    yield Candidate("xml", "as Pacemaker's XML")
    yield Candidate(f"{OBSCURE}passw*", "show stars for values with matching names")
    yield from selection_offers(scope, before)


def selection_offers(scope: Scope, before: tuple[str, ...]) -> Iterator[Candidate]:
    """The words that select objects of the configuration."""
    yield from object_candidates(scope, before)
    objects = scope.cib().objects
    used = {type_of(found) for found in objects}
    yield from (Candidate(f"type:{name}", f"every {name}") for name in TYPES if name in used)
    yield from (Candidate(f"tag:{found.id}", "objects with this tag") for found in objects if isinstance(found, Tag))
    yield Stem("related:", "an object and those that refer to it", rest=lambda: object_candidates(scope))


AND = "and"
OBSCURE: Final = "obscure:"
SELECTION_HELP: Final = "an id, a pattern (web*), type:TYPE, tag:TAG, related:ID, or changed"
Selector = Annotated[str, Kind(name="selection", help=SELECTION_HELP, offer=_offered)]


def selected(session: Session, words: tuple[str, ...], cib: Cib | None = None) -> frozenset[str] | None:
    """The ids in the draft, or in `cib`, that words select; None (all) without words. `Refused` for unknown objects."""
    if not words:
        return None
    cib = session.cib() if cib is None else cib
    chosen: set[str] = set()
    for at, word in enumerate(words):
        if not is_joining(cib, word):
            found = _one(session, cib, word)
            chosen = chosen & found if at and words[at - 1] == AND and is_joining(cib, AND) else chosen | found
        elif at in (0, len(words) - 1) or is_joining(cib, words[at - 1]):
            raise Usage(f"'{word}' must be between two selections, as in: type:primitive {word} web*")
    return frozenset(chosen)


def is_joining(cib: Cib, word: str) -> bool:
    """Is this `or`, which adds the next selection, or `and`, which keeps only what is in it? An id comes first."""
    return word in (AND, "or") and cib.find(word) is None


def is_selector(cib: Cib, word: str) -> bool:
    """Can this word be part of a selection?"""
    is_keyword = word in ("xml", "changed", AND, "or") or word.startswith(("type:", "tag:", "related:", OBSCURE))
    return is_keyword or any(sign in word for sign in "*?[") or any(one.id == word for one in cib.objects)


def patterns_in(words: tuple[str, ...]) -> tuple[tuple[str, ...], tuple[str, ...]]:
    """Split the words of a selection: those that select objects, and the patterns of `obscure:PATTERN`."""
    chosen = tuple(word for word in words if word != "xml" and not word.startswith(OBSCURE))
    return chosen, tuple(word.removeprefix(OBSCURE) for word in words if word.startswith(OBSCURE))


def part(cib: Cib, chosen: frozenset[str] | None) -> Cib:
    """A configuration with only the chosen objects."""
    return cib if chosen is None else Cib(tuple(o for o in cib.objects if o.id in chosen))


def _one(session: Session, cib: Cib, word: str) -> set[str]:
    ids = [o.id for o in cib.objects]
    if word == "changed":
        before = {key_of(o): o for o in session.draft.original.objects}
        return {o.id for o in cib.objects if before.get(key_of(o)) != o}
    kind, colon, name = word.partition(":")
    if colon and kind == "type":
        if name in ("ms", "master"):
            return {o.id for o in cib.resources if type_of(o) == "clone" and is_promotable(cib, o.id)}
        if name not in TYPES:
            raise NoSuch(f"There is no type '{name}'. {suggest(name, TYPES)}".strip())
        return {o.id for o in cib.objects if type_of(o) == name}
    if colon and kind == "tag":
        tag = cib.find(name)
        if not isinstance(tag, Tag):
            known = [o.id for o in cib.objects if isinstance(o, Tag)]
            raise NoSuch(f"There is no tag '{name}'. {suggest(name, known)}".strip(), about=name)
        return {name, *tag.members}
    if colon and kind == "related" and (related := _related(cib, name) if name in ids else _of_agent(cib, name)):
        return related
    if any(sign in word for sign in "*?["):
        return {one for one in ids if fnmatch.fnmatchcase(one, word)}
    if word not in ids:
        raise NoSuch(f"There is no object '{word}' in this configuration. {suggest(word, ids)}".strip(), about=word)
    return {word}


def _of_agent(cib: Cib, name: str) -> set[str]:
    """The primitives whose agent has this in its name, which may be written without the provider."""
    agents = {o.id: o.agent for o in cib.resources if isinstance(o, Primitive) and o.agent is not None}
    return {one for one, agent in agents.items() if name and name in f"{agent} {agent.standard}:{agent.type}"}


def _related(cib: Cib, name: str) -> set[str]:
    """The object, the objects that it refers to, and those that refer to it."""
    found = cib.find(name)
    named = names_in(found) if found is not None else frozenset()
    inside = {o.id for o in cib.objects if key_of(o) in named or o.id in named}
    return {name, *inside, *(o.id for o in referrers(cib, name))}
