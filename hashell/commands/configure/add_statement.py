"""How a statement of the configure language becomes a change of the draft."""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial

from msgspec.structs import replace

from hashell.commands.configure import typed_monitors
from hashell.configuration.changes import CONFIGURE, change_draft
from hashell.configuration.checks import Origin, attempt, check_change, refuse, resolver, told
from hashell.configuration.redefinition import redefined
from hashell.editing.change import group_add
from hashell.editing.containing import following
from hashell.editing.new_names import agreeing
from hashell.editing.setting import unset_property
from hashell.editing.spelling import respelled
from hashell.editing.upgrade.upgrade import accepted, is_refused
from hashell.grammar.secrecy import unmasked
from hashell.language.lower import Mode, lower
from hashell.language.parse import parse_text
from hashell.language.tree import Monitor, Statement
from hashell.outcomes import Outcome
from hashell.session.draft import refuse_stars
from hashell.session.session import Session
from hashelld.cib.diff import difference
from hashelld.cib.document import DEFAULT_SETS, PROPERTY, RSC_DEFAULTS, Cib, Properties, key_of
from hashelld.cib.edit import Edit, Put, apply
from hashelld.cib.properties import properties
from hashelld.cib.references import children_of
from hashelld.model.ids import ResourceId
from hashelld.model.options import meta_attribute, operation_attribute
from hashelld.model.resource import Group, value_of
from hashelld.model.secrecy.names import STARS
from hashelld.model.secrecy.texts import masked_value
from hashelld.model.wording import stated


def add(
    session: Session, keyword: str, rest: str, mode: Mode = Mode.CREATE, *, group: str = "", created: str = ""
) -> Outcome:
    """Put into the draft what a statement says, given by its keyword and the rest of the line.

    A primitive joins `group` in the same change, so that it never starts on another node. `resource create` gives
    its name as `created`: it then always gets its monitors.
    """
    names = rest.split()
    if keyword in DEFAULT_SETS and all(name.startswith("-") and "=" not in name for name in names):
        return _taken_out(session, keyword, tuple(name[1:] for name in names))
    typed = "resource create" if created else keyword  # Errors point into the line as it was typed.
    statements, found = parse_text(f"{keyword.ljust(len(typed))} {rest}")
    force = session.options.force
    # In a script, an id that is defined twice is more likely a mistake than a correction.
    again = set() if session.options.is_script else redefined(session.draft.cib, statements, session.uncommitted_ids())
    base = _without(session, statements, again if mode is Mode.CREATE else set())
    adds_monitors = bool(created and statements) or typed_monitors.may_add(session, statements)
    if adds_monitors:
        base, statements[0] = typed_monitors.making_room(session, base, statements[0])
    edits, more = lower(statements, base, mode, resolver(session), is_forced=force)
    if mode is Mode.UPDATE:
        edits = _with_old_parts(base, edits)
    # The modules for agents are loaded when the first one is asked.
    edits, spelled = respelled(base, edits, lambda agent: session.agents.metadata(agent))
    edits, left_out = _accepted(base, edits)
    origin = Origin(f"{typed} {rest}", tuple(statements))
    refuse((*found, *more), origin)
    added: typed_monitors.Added = {}
    if adds_monitors:
        edits, added = typed_monitors.with_monitors(session, base, statements, edits)
    if keyword == PROPERTY:
        after = apply(base, edits)
        agreed, overruled = agreeing(base, after, (item for one in statements for item in one.objects))
        edits, left_out = edits if agreed == after else difference(base, agreed), (*left_out, *overruled)
    refuse_stars(session.draft.cib, (edit.object for edit in edits if isinstance(edit, Put)))
    done = f"Added {created}." if created else _done(session, keyword, statements, edits, is_again=bool(again))
    if group:
        edits += _joining(apply(base, edits), group, statements[0].objects[0].id)
        done = f"{done.removesuffix('.')}, as a member of {'' if base.find(group) else 'the new group '}{group}."
    more_edits = following(session.draft.cib, edits)
    before = session.draft.cib
    said = change_draft(session, (*edits, *more_edits), done, origin=origin, drafted="" if created else done)
    if adds_monitors and isinstance(statements[0].item, Monitor):
        said = typed_monitors.with_losses(said, before, apply(base, edits), statements[0].item.id)
    return replace(
        typed_monitors.with_notes(said, added),
        warnings=(*told((*found, *more), origin), *spelled, *left_out, *map(_followed, more_edits), *said.warnings),
    )


def _joining(cib: Cib, group: str, name: str) -> tuple[Edit, ...]:
    """A line that is typed again in a draft finds its primitive in the group."""
    if cib.find(group) is None:
        return (Put(Group(id=ResourceId(group), members=(ResourceId(name),))),)
    return () if name in children_of(cib.find(group)) else attempt(lambda: group_add(cib, group, (name,)))


def _done(
    session: Session, keyword: str, statements: list[Statement], edits: tuple[Edit, ...], *, is_again: bool
) -> str:
    """What a statement has done: for properties and defaults, each value before and after."""
    item, is_drafted = statements[0].item if statements else None, session.level == CONFIGURE
    if isinstance(item, Properties) and not item.set.rules and item.set.pairs:
        before = session.draft.cib
        lines = _values(before, apply(before, edits), item)
        return "\n".join(f"{line} (in the draft)" if is_drafted else line for line in lines)
    what = keyword if item is None or item.id == keyword else f"{keyword} {item.id}"
    if not is_drafted:
        return f"{what} is configured."
    return f"{what} is replaced in the draft." if is_again else f"{what} is in the draft."


def _values(before: Cib, after: Cib, said: Properties) -> Iterator[str]:
    for name in dict.fromkeys(pair.name for pair in said.set.pairs):
        old, new = (_value(cib, said, name) for cib in (before, after))
        yield f"{name}: {new}, as before" if before == after or old == new != STARS else f"{name}: {old} → {new}"


def _value(cib: Cib, said: Properties, name: str) -> str:
    """The value in the set that a statement is about; else the one that holds without it."""
    own = next((one.set for one in cib.objects if isinstance(one, Properties) and key_of(one) == key_of(said)), None)
    found = None if own is None else value_of((own,), name)
    if found is None and said.kind == PROPERTY:
        found = properties(cib).values.given_or_default(name)
    elif found is None and (option := (meta_attribute if said.kind == RSC_DEFAULTS else operation_attribute)(name)):
        found = option.default
    return "not set" if found is None else masked_value(name, found) or '""'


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


def _without(session: Session, statements: list[Statement], replaced: set[str]) -> Cib:
    """The draft without what these statements replace, and what they correct: new objects that cannot be committed."""
    draft = session.draft
    gone = set(replaced)
    existing = {found.id for one in statements for found in one.objects if draft.cib.find(found.id)} - replaced
    if existing and (again := existing & session.uncommitted_ids()):
        checked = check_change(session, draft.original, draft.cib)
        gone |= again & {found.object for found in (*checked.errors, *checked.objections)}
    return Cib(tuple(found for found in draft.cib.objects if found.id not in gone)) if gone else draft.cib


def _followed(edit: Edit) -> str:
    """What happened to a constraint whose resource came into a container."""
    if isinstance(edit, Put):
        return f"The constraint {edit.object.id} now refers to the container of its resource."
    return f"The constraint {edit.id} was deleted: its resources are in the same container now."
