"""Changing the draft. Outside the level `configure` the result is checked at once, because it is committed next."""

from __future__ import annotations

from typing import TYPE_CHECKING, TypeAlias

import msgspec

from hashell.configuration.left_behind import still_held
from hashell.configuration.objects import UNCHANGED, carry_out
from hashell.outcomes import Message
from hashell.session.draft import edited
from hashell.session.names import refuse_new_options
from hashell.session.session import Session
from hashell.settings import HASHELLD, PACEMAKER
from hashelld.cib.agents_values import keeping
from hashelld.cib.document import Cib
from hashelld.cib.edit import Edit, Put, apply, touched
from hashelld.cib.procedures import with_records_of
from hashelld.cib.references import children_of
from hashelld.model.node import Node
from hashelld.model.wording import shortened


if TYPE_CHECKING:
    from hashell.configuration.checks import Checked, Origin


CONFIGURE = "configure"
NAMED_MAX = 6
Notes: TypeAlias = tuple[str, ...]


def change_draft(
    session: Session, edits: tuple[Edit, ...], text: str, *, origin: Origin | None = None, drafted: str = ""
) -> Message:
    """Apply edits to the draft. `drafted` replaces the text if no commit follows; by default that gets a remark."""
    if not edits:
        return Message(text=UNCHANGED, data={"changed": False})
    before = session.draft.cib
    notes: Notes = ()
    if any(children_of(before.find(name)) for name in touched(edits)):  # Otherwise nothing can leave its parent.
        after = edited(before, edits)
        held, notes = with_left_behind(session, before, after)
        if notes:
            edits += tuple(Put(one) for one in held.resources if one != after.find(one.id))
    session.edit(edits)
    if session.level == CONFIGURE:
        return noted(Message(text=drafted or in_draft(text), data={"changed": True}), notes)
    return noted(_changed(session, text, origin), notes)


def set_at_once(session: Session, edits: tuple[Edit, ...], text: str) -> Message:
    """Check edits to the applied configuration and commit them, without the draft."""
    before = session.applied().cib
    warnings = _checked(session, before, apply(before, edits)).settle(is_forced=session.options.force)
    done = carry_out(session, edits, text)
    return Message(text=done.text, data=done.data, warnings=(*warnings, *done.warnings))


def replace_draft(session: Session, cib: Cib, text: str, *, origin: Origin | None = None, drafted: str = "") -> Message:
    """Replace the draft by a document. Everything that a commit would object to is reported at once."""
    before = session.draft.cib
    if cib == before:
        if session.options.dry_run:
            session.intend()  # The preview says that nothing would happen.
        return Message(text=UNCHANGED, data={"changed": False})
    if not session.options.force:  # A configuration that was stored with such a name can be brought back.
        refuse_new_options(before.objects, cib.objects, " Use --force to keep it anyway.")
    session.refuse_unstashing(before, cib.objects)
    session.drafts.change(cib, session.command_line, cib.objects)
    if origin is not None:
        session.drafts.places |= origin.places()
    if session.level != CONFIGURE:
        return _changed(session, text, origin)
    where = {} if origin is None else {"origin": origin}
    return Message(
        text=drafted or in_draft(text),
        data={"changed": True},
        warnings=_checked(session, before, cib).foretold(**where),
    )


def in_draft(text: str) -> str:
    """The answer to a change that is not committed yet. Of several lines, scripts read the last, so it stays."""
    if "\n" in text:
        return f"In the draft:\n{text}"
    return f"{text[:-1]} (in the draft)." if text.endswith(".") else f"{text} (in the draft)"


def _changed(session: Session, text: str, origin: Origin | None) -> Message:
    checked = _checked(session, session.draft.original, session.draft.cib)
    where = {} if origin is None else {"origin": origin}
    return Message(text=text, data={"changed": True}, warnings=checked.settle(is_forced=session.options.force, **where))


def _checked(session: Session, before: Cib, after: Cib) -> Checked:
    """Run the checks; their module is imported only here, because only changes need it."""
    from hashell.configuration.checks import check_change

    return check_change(session, before, after)


def with_members(session: Session, before: Cib, after: Cib) -> Cib:
    """Add the cluster's nodes that `after` does not list, without attributes, so that nobody has to list them.

    A CIB file has no cluster behind it: there, only what the user wrote counts.
    """
    if not session.client.has_cluster and not session.shadow:
        return after
    named = {node.id for node in after.nodes}
    members = {view.node for view in session.status().nodes if not view.is_remote}
    missing = (node for node in before.nodes if node.id in members and node.id not in named)
    return Cib((*(Node(id=node.id, number=node.number, kind=node.kind) for node in missing), *after.objects))


def with_other_nodes(session: Session, before: Cib, after: Cib) -> Cib:
    """Add the nodes that a file does not mention, as they were: a node in standby must not come back into service.

    Only a file that lists nodes can remove some: those that are not in the cluster.
    """
    named = {node.id for node in after.nodes}
    has_cluster = session.client.has_cluster or session.shadow
    members = {view.node for view in session.status().nodes} if named and has_cluster else set()
    others = (node for node in before.nodes if node.id not in named and (not named or node.id in members))
    return Cib((*others, *after.objects))


def with_agents_values(
    session: Session, before: Cib, after: Cib, *, is_earlier: bool = False, sets_bans: bool = False
) -> tuple[Cib, Notes]:
    """Leave what agents have written as it is in `before`; with a note for the user if that makes a difference.

    The same holds for the properties that Pacemaker's tools only show, for holds, and for the records of procedures.
    A CIB file has no cluster behind it, and so no agents.
    """
    from hashelld.answers.own_properties import was_shown, without_own
    from hashelld.cib.holds import is_hold, with_holds_of

    if not session.live_client.has_cluster or not session.client.software:
        return after, ()
    if any(map(was_shown, after.objects)):
        after = without_own(before, after, session.status().cluster)
    kept = keeping(
        before,
        after,
        (session.live if session.shadow else session.applied()).by_agents,
        is_earlier=is_earlier,
        sets_bans=sets_bans,
    )
    cib = with_holds_of(before, kept.cib) if session.client.software == HASHELLD else kept.cib
    notes = [f"Kept the values that agents wrote: {shortened(kept.names, NAMED_MAX)}."] if kept.names else []
    holds = (one for one in filter(is_hold, cib.constraints) if after.find(one.id) is None)
    notes += (f"{one.resource} stays held on {one.node}." for one in holds)
    return with_records_of(before, cib), tuple(notes)


def with_left_behind(session: Session, before: Cib, after: Cib) -> tuple[Cib, Notes]:
    """Keep stopped what leaves a stopped parent, with notes for the user. On Pacemaker it starts, as with crmsh."""
    return (after, ()) if session.client.software.lower() == PACEMAKER else still_held(before, after)


def noted(said: Message, notes: Notes) -> Message:
    """The message with these notes."""
    return msgspec.structs.replace(said, notes=(*said.notes, *notes))
