"""`configure upgrade`: the same configuration, as it is written today."""

from __future__ import annotations

from hashell.configuration.changes import CONFIGURE, replace_draft
from hashell.editing.upgrade.upgrade import upgraded
from hashell.grammar.registry import command
from hashell.outcomes import Message, Outcome
from hashell.session.session import Session
from hashelld.cib.document import key_of


@command(CONFIGURE, "upgrade", examples=("configure upgrade",), in_web=True)
def configure_upgrade(session: Session) -> Outcome:
    """Convert old spellings to current ones.

    These are ms, Master and Slave, and options that were renamed or moved.
    """
    before = session.draft.cib
    after = upgraded(before)
    old = {key_of(o): o for o in before.objects}
    names = [o.id for o in after.objects if old.get(key_of(o)) != o]
    if after == before:
        return Message(text="Nothing to convert.", data={"changed": False})
    return replace_draft(session, after, f"Converted: {' '.join(names)}.")
