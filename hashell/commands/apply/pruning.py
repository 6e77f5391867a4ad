"""What `--prune` may delete: all that the files do not define, or only what a selection names."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

from hashell.commands.apply.sources import SUFFIX, Sources, is_folder
from hashell.configuration.changes import with_other_nodes
from hashell.configuration.selection import is_joining, selected
from hashell.errors import Refused, Usage
from hashell.session.session import Session
from hashelld.cib.document import Cib, Object, key_of
from hashelld.cib.edit import Put, apply
from hashelld.cib.references import names_in
from hashelld.model.node import Node
from hashelld.model.resource import Tag
from hashelld.model.wording import shortened


_NAMED_MAX: Final = 6
_NOTHING: Final = "[]"
"""A pattern that no id matches."""


def check_selection(words: Sequence[str]) -> None:
    """Raise `Usage` for what is no selection. The user's shell may have made a file's name of `web*`."""
    for word in words:
        if word == "changed":
            raise Usage("'changed' selects among the changes of a draft, and cannot say what to delete.")
        if word == "-" or "/" in word or word.endswith((SUFFIX, ".xml")):
            raise Usage(
                f"'{word}' follows --prune, but looks like a file. Name all files before --prune, and put a "
                "pattern in quotes: --prune 'web*'"
            )


def refuse_empty(session: Session, sources: Sources, words: Sequence[str], given: Sequence[Object]) -> None:
    """An empty text is far more often a template or a pipe that has failed than the wish to delete everything."""
    empty = sources.empty or (() if given or sources.found else (sources.origin.name,))
    if empty and not (words and session.options.force):
        advice = "Use --force to do it anyway." if words else "To delete everything: configure erase"
        raise Refused(f"{empty[0]} has no statement, so --prune would only delete. Nothing was changed. {advice}")


def prunable(
    session: Session, words: Sequence[str], before: Cib, given: Sequence[Object]
) -> tuple[frozenset[str], tuple[str, ...]]:
    """The ids that a selection names, before the change or with the objects of the files; and warnings.

    A name that does not exist selects nothing: the run before may have deleted it.
    """
    if not words:
        return frozenset(found.id for found in before.objects), ()
    both = (before, apply(before, tuple(map(Put, given))))
    unknown = [word for word in words if not any(_is_known(cib, word) for cib in both)]
    if folder := next(filter(is_folder, unknown), ""):
        raise Usage(f"'{folder}' follows --prune, but is a directory. Name all files and directories before --prune.")
    chosen: set[str] = set()
    for cib in both:
        chosen |= selected(session, tuple(word if _is_known(cib, word) else _NOTHING for word in words), cib) or set()
    return frozenset(chosen), tuple(f"--prune: there is no '{word}', so it selects nothing" for word in unknown)


def _is_known(cib: Cib, word: str) -> bool:
    kind, colon, name = word.partition(":")
    if colon and kind == "tag":
        return isinstance(cib.find(name), Tag)
    if colon and kind == "related":
        return cib.find(name) is not None
    is_name = not (is_joining(cib, word) or kind == "type" or any(sign in word for sign in "*?["))
    return not is_name or any(found.id == word for found in cib.objects)


def without_nodes(session: Session, cib: Cib, ids: frozenset[str], given: Sequence[Object]) -> Cib:
    """Delete selected nodes. As with `configure load`, only files that list nodes can, and no node of the cluster."""
    listed = Cib(tuple(found for found in given if isinstance(found, Node)))
    staying = {node.id for node in with_other_nodes(session, cib, listed).nodes}
    return Cib(tuple(o for o in cib.objects if not isinstance(o, Node) or o.id in staying or o.id not in ids))


def refuse_used(before: Cib, after: Cib, given: Sequence[Object]) -> None:
    """Raise `Refused` if an object outside of the files and the selection needs one that is deleted."""
    gone = {key_of(found) for found in before.objects} - {key_of(found) for found in after.objects}
    named = {key_of(found) for found in given}
    users = {
        found.id: used for found in after.objects if key_of(found) not in named and (used := names_in(found) & gone)
    }
    if users:
        needed = sorted({key.removeprefix("node:") for used in users.values() for key in used})
        raise Refused(
            f"--prune would delete {shortened(needed, _NAMED_MAX)}, but not what refers to it: "
            f"{shortened(users, _NAMED_MAX)}. Nothing was changed. Add that to the selection, or delete it first.",
            about=next(iter(users)),
        )
