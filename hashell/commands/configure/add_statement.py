"""How a statement of the configure language becomes a change of the draft."""

from __future__ import annotations

from functools import partial

from msgspec.structs import replace

from hashell.configuration.changes import CONFIGURE, change_draft
from hashell.configuration.checks import Origin, attempt, check_change, refuse, resolver, told
from hashell.configuration.masking import refuse_stars
from hashell.grammar.secrecy import unmasked
from hashell.outcomes import Outcome
from hashell.session import Session
from hashelld.cib.containing import following
from hashelld.cib.diff import difference
from hashelld.cib.document import DEFAULT_SETS, Cib, key_of
from hashelld.cib.edit import Edit, Put, apply
from hashelld.cib.lang.lower import Mode, lower
from hashelld.cib.lang.parse import parse_text
from hashelld.cib.lang.tree import Statement
from hashelld.cib.setting import unset_property
from hashelld.cib.spelling import respelled
from hashelld.cib.upgrade import accepted, is_refused
from hashelld.model.wording import stated


def add(session: Session, keyword: str, rest: str, mode: Mode = Mode.CREATE) -> Outcome:
    """Put into the draft what a statement says, given by its keyword and the rest of the line."""
    names = rest.split()
    if keyword in DEFAULT_SETS and all(name.startswith("-") and "=" not in name for name in names):
        return _taken_out(session, keyword, tuple(name[1:] for name in names))
    text = f"{keyword} {rest}"
    statements, found = parse_text(text)
    force = session.options.force
    base = _without_wrong(session, statements)
    edits, more = lower(statements, base, mode, resolver(session), is_forced=force)
    if mode is Mode.UPDATE:
        edits = _with_old_parts(base, edits)
    # The modules for agents are loaded when the first one is asked.
    edits, spelled = respelled(base, edits, lambda agent: session.agents.metadata(agent))
    edits, left_out = _accepted(base, edits)
    origin = Origin(text, tuple(statements))
    refuse((*found, *more), origin)
    refuse_stars(Cib(tuple(edit.object for edit in edits if isinstance(edit, Put))))
    name = statements[0].item.id if statements else ""
    what = f"{keyword} {name}" if name != keyword else keyword
    done = f"{what} is in the draft." if session.level == CONFIGURE else f"{what} is configured."
    more_edits = following(session.draft.cib, edits)
    said = change_draft(session, (*edits, *more_edits), done, origin=origin)
    return replace(
        said,
        warnings=(*told((*found, *more), origin), *spelled, *left_out, *map(_followed, more_edits), *said.warnings),
    )


def _with_old_parts(before: Cib, edits: tuple[Edit, ...]) -> tuple[Edit, ...]:
    """Stars in the place of a secret leave it as it is. Comments stay, too: a command cannot contain any."""
    old = {key_of(found): found for found in before.objects}
    return tuple(
        Put(replace(unmasked(edit.object, known), comments=edit.object.comments or known.comments))
        if isinstance(edit, Put) and (known := old.get(key_of(edit.object))) is not None
        else edit
        for edit in edits
    )


def _taken_out(session: Session, kind: str, names: tuple[str, ...]) -> Outcome:
    """Remove properties or defaults; what holds without them applies again."""
    after = session.draft.cib
    for name in names:
        after = apply(after, attempt(partial(unset_property, after, name, kind)))
    text = f"{kind}: {stated(names, 'is not set any more')}."
    return change_draft(session, difference(session.draft.cib, after), text)


def _accepted(before: Cib, edits: tuple[Edit, ...]) -> tuple[tuple[Edit, ...], tuple[str, ...]]:
    """The edits without what Pacemaker refuses today, and a sentence about each property that is left out."""
    if not any(isinstance(edit, Put) and is_refused(edit.object) for edit in edits):
        return edits, ()
    after, told = accepted(apply(before, edits))
    return difference(before, after), told


def _without_wrong(session: Session, statements: list[Statement]) -> Cib:
    """The draft without what these statements correct: new objects of this draft that could not be committed."""
    draft = session.draft
    named = {found.id for one in statements for found in one.objects}
    again = named & {found.id for found in draft.cib.objects} - {found.id for found in draft.original.objects}
    if not again:
        return draft.cib
    checked = check_change(session, draft.original, draft.cib)
    wrong = again & {found.object for found in (*checked.errors, *checked.objections)}
    return Cib(tuple(found for found in draft.cib.objects if found.id not in wrong))


def _followed(edit: Edit) -> str:
    """What happened to a constraint whose resource came into a container."""
    if isinstance(edit, Put):
        return f"The constraint {edit.object.id} now refers to the container of its resource."
    return f"The constraint {edit.id} was deleted: its resources are in the same container now."
