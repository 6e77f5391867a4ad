"""A primitive that is typed without a monitor gets the one that its agent advises."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

from msgspec.structs import replace

from hashell.configuration.monitors import MONITOR, Monitors
from hashell.language.tree import Monitor, Statement
from hashell.outcomes import Message
from hashell.session.session import Session
from hashell.settings import HASHELLD
from hashelld.cib.document import Cib, key_of
from hashelld.cib.edit import Edit, Put, apply
from hashelld.cib.resources import members_of
from hashelld.model.resource import Clone, Operation, Primitive, Template


_DECLINING: Final = "for none, write op monitor enabled=false"
Added = dict[str, list[Operation]]
"""The monitors that the shell has added or completed, by primitive."""


def may_add(session: Session, statements: Sequence[Statement]) -> bool:
    """May these statements get monitors?

    `crm` stores them as they are written, and so does a script that forces them into a CIB file: programs use both
    ways, and expect the XML that crmsh writes.
    """
    options, client = session.options, session.client
    is_file = not (client.has_cluster or client.software or session.shadow)
    if options.is_crm or (is_file and options.is_script and options.force):
        return False
    return any(isinstance(one.item, Primitive | Template | Clone | Monitor) for one in statements)


def with_monitors(
    session: Session, before: Cib, statements: Sequence[Statement], edits: tuple[Edit, ...]
) -> tuple[tuple[Edit, ...], Added]:
    """The edits with the monitors that the primitives of these statements lack, and those monitors."""
    after = apply(before, edits)
    monitors = _monitors(session, after)
    completed: dict[str, Primitive] = {}
    added: Added = {}
    for name, is_typed in _concerned(session, before, after, statements).items():
        old = after.find(name)
        if not isinstance(old, Primitive):
            continue
        completed[name] = new = monitors.completed(old, is_typed=is_typed)
        if new != old:
            added[name] = [one for one in new.operations if one not in old.operations]
    kept = (one for one in edits if not (isinstance(one, Put) and key_of(one.object) in completed))
    draft = session.draft.cib  # `before` lacks what the statements replace in it.
    changed = (one for one in completed.values() if before.find(one.id) is None or one != draft.find(one.id))
    return (*kept, *map(Put, changed)), added


def making_room(session: Session, cib: Cib, statement: Statement) -> tuple[Cib, Statement]:
    """Prepare a `monitor` statement: the advised monitor gives way to it, and it gets the advised timeout."""
    typed = statement.item
    if not isinstance(typed, Monitor) or not isinstance(old := cib.find(typed.id), Primitive):
        return cib, statement
    monitors = _monitors(session, cib)
    new = monitors.without_advised(old, typed.role, typed.interval)
    timed = replace(typed, timeout=typed.timeout or monitors.longer_timeout(old, typed.role, typed.interval))
    return apply(cib, (Put(new),)), replace(statement, item=timed)


def _concerned(session: Session, before: Cib, cib: Cib, statements: Sequence[Statement]) -> dict[str, bool]:
    """The resources that may lack a monitor because of these statements, and whether each counts as typed now."""
    found: dict[str, bool] = {}
    for item in (one.item for one in statements):
        if isinstance(item, Primitive):
            found[item.id] = not _is_edit_without_monitor(session, item)
        elif isinstance(item, Monitor) and before.find(item.id) != session.draft.cib.find(item.id):
            found[item.id] = True  # What has given way may have been for another role.
        elif isinstance(item, Clone):
            found |= dict.fromkeys(members_of(cib, item.id), False)
        elif isinstance(item, Template):  # The agent of these was not known when they were typed.
            users = (one.id for one in cib.resources if isinstance(one, Primitive) and one.template == item.id)
            found |= dict.fromkeys(session.uncommitted_ids().intersection(users), True)
    return found


def _is_edit_without_monitor(session: Session, typed: Primitive) -> bool:
    """Does `update` change a stored primitive that had no monitor either? As with `edit`, it keeps its meaning."""
    old = session.draft.cib.find(typed.id)
    if not isinstance(old, Primitive) or old.id in session.uncommitted_ids() or old.template != typed.template:
        return False
    return not any(one.name == MONITOR for one in (*old.operations, *typed.operations))


def with_losses(said: Message, before: Cib, after: Cib, name: str) -> Message:
    """The message, which also tells the monitors that have given way to a `monitor` statement for `name`."""
    old, new = before.find(name), after.find(name)
    if not isinstance(old, Primitive) or not isinstance(new, Primitive):
        return said
    lost = (f"{name} loses the advised {_text(one)}" for one in old.operations if one not in new.operations)
    return replace(said, notes=(*said.notes, *lost))


def with_notes(said: Message, added: Added) -> Message:
    """The message, which also tells the added monitors to people and programs."""
    if not added or not said.data.get("changed"):
        return said
    texts = {name: [_text(one) for one in operations] for name, operations in added.items()}
    notes = (f"{name} gets {' and '.join(own)}; {_DECLINING}" for name, own in texts.items())
    return replace(said, notes=(*said.notes, *notes), data={**said.data, "added_monitors": texts})


def _text(monitor: Operation) -> str:
    return " ".join(("op monitor", *(f"{one.name}={one.value}" for one in monitor.options)))


def _monitors(session: Session, cib: Cib) -> Monitors:
    # The modules for agents are loaded when the first one is asked.
    return Monitors(cib, lambda agent: session.agents.metadata(agent), is_own=session.client.software == HASHELLD)
