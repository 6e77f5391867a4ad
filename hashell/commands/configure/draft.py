"""`undo`, `redo`, `refresh`, `merge` and `resume`: what happens to the draft as a whole."""

from __future__ import annotations

from typing import Annotated

from hashell.configuration.changes import CONFIGURE
from hashell.errors import Refused, Usage
from hashell.grammar.kinds import flag
from hashell.grammar.registry import command
from hashell.outcomes import Message, Outcome
from hashell.session.session import Session
from hashell.views.times import local_time
from hashelld.model.secrecy.texts import masked_command


@command(CONFIGURE, "undo", examples=("undo",), changes=True)
def configure_undo(session: Session) -> Outcome:
    """Undo the last change of the draft."""
    return _taken(session, "Undone", session.drafts.undo())


@command(CONFIGURE, "redo", examples=("redo",), changes=True)
def configure_redo(session: Session) -> Outcome:
    """Redo the change that was undone last."""
    return _taken(session, "Done again", session.drafts.redo())


@command(CONFIGURE, "refresh", aliases=("discard",), examples=("discard", "refresh"), changes=True)
def configure_refresh(session: Session) -> Outcome:
    """Discard the draft.

    You start again from the cluster's configuration.
    """
    if session.is_dirty:
        session.confirm("Discard the uncommitted changes?")
    session.discard()
    return Message(text="The draft is now the same as the cluster's configuration.")


Mine = Annotated[bool, flag("keep the draft's version of objects that both sides changed")]
Theirs = Annotated[bool, flag("take the committed version of objects that both sides changed")]


@command(
    CONFIGURE,
    "merge",
    examples=("configure merge", "configure merge --mine", "configure merge --theirs"),
    changes=True,
)
def configure_merge(session: Session, *, mine: Mine = False, theirs: Theirs = False) -> Outcome:
    """Merge the draft with what others have committed.

    Objects that only one side changed are merged. Conflicts are listed: use --mine or --theirs, or edit the objects.
    """
    if mine and theirs:
        raise Usage("Use --mine or --theirs, not both.")
    clashes = session.merge(prefers_ours=mine if mine or theirs else None)
    if not clashes:
        return Message(text="The draft is up to date with the cluster's configuration.", data={"conflicts": []})
    names = " ".join(clashes)
    if not (mine or theirs):
        raise Refused(f"Changed by others and in the draft: {names}. Use merge --mine or merge --theirs.")
    whose = "in the draft" if mine else "others left it"
    return Message(text=f"Settled as {whose}: {names}.", data={"conflicts": list(clashes)})


@command(CONFIGURE, "resume", examples=("resume",), changes=True)
def configure_resume(session: Session) -> Outcome:
    """Resume the draft that you left without a commit.

    It may be from this shell or an earlier one.
    """
    if session.is_dirty:
        raise Refused("The draft has changes: commit or discard them.")
    if session.level != CONFIGURE:
        raise Usage("Drafts are resumed at the level configure: enter configure, then resume.")
    session.drafts.set_aside()
    saved = session.drafts.saved()
    if saved is None:
        raise Refused("There is no draft to resume.")
    session.drafts.resume(saved)
    when = local_time(saved.at_ms)
    return Message(text=f"The draft of {when} is back: diff shows what it changes.", data={"at_ms": saved.at_ms})


def _taken(session: Session, what: str, line: str) -> Message:
    """The command that was undone or done again, and whether the draft still changes something."""
    told = masked_command(line)
    left = "differs from the cluster's configuration" if session.is_dirty else "changes nothing"
    return Message(text=f"{what}: {told}\nThe draft {left}.", data={"command": told})
