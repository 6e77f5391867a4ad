"""`configure edit` and `filter`: the configuration as text, in an editor or through a program."""

from __future__ import annotations

import os
import shlex
from typing import Annotated

from msgspec.structs import replace

from hashell.configuration.changes import CONFIGURE, replace_draft, with_left_behind
from hashell.configuration.checks import TYPED, Origin, refuse, resolver, told
from hashell.configuration.files import as_xml, from_xml
from hashell.configuration.selection import Selector, part, selected
from hashell.editing.new_names import agreeing
from hashell.errors import Incomplete, Refused, Usage
from hashell.grammar.kinds import program
from hashell.grammar.registry import command
from hashell.language.format import format_cib
from hashell.language.lower import Mode, lower
from hashell.language.parse import parse_text
from hashell.outcomes import Message, Outcome
from hashell.session.session import Session
from hashell.settings import read
from hashell.terminal.editor import edit_text
from hashelld.cib.document import Cib, key_of
from hashelld.cib.edit import Edit, Put, apply


@command(
    CONFIGURE, "edit", examples=("configure edit", "configure edit web vip", "configure edit changed"), changes=True
)
def configure_edit(session: Session, *selection: Selector) -> Outcome:
    """Edit the configuration in your editor.

    The configuration, or the selection, opens in $EDITOR as text or, with `xml`, as XML. Errors are shown in the
    editor.
    """
    if not session.is_interactive:
        raise Refused("edit needs a terminal; in scripts: configure load update PATH, or configure set")
    is_xml = "xml" in selection
    visible = part(session.draft.cib, selected(session, tuple(word for word in selection if word != "xml")))
    text = as_xml(visible) if is_xml else format_cib(visible)
    done: list[Outcome] = []
    editor: str = read(os.environ).editor
    edit_text(
        text,
        lambda edited: done.append(take_text(session, visible, edited)),
        editor=editor,
        suffix=".xml" if is_xml else ".crm",
    )
    return done[-1] if done else Message(text="Nothing was changed.", data={"changed": False})


def take_text(session: Session, visible: Cib, text: str) -> Outcome:
    """Make the draft what the edited text of some of its objects says; new objects come to the end."""
    cib = session.draft.cib
    names = {key_of(o) for o in visible.objects}
    others = Cib(tuple(o for o in cib.objects if key_of(o) not in names))
    origin = TYPED
    warnings: tuple[str, ...] = ()
    if text.lstrip().startswith("<"):
        read, warnings = from_xml(text, "the text")
        edits: tuple[Edit, ...] = tuple(Put(found) for found in read.objects)
    else:
        statements, found = parse_text(text)
        force = session.options.force
        edits, more = lower(statements, others, Mode.CREATE, resolver(session), is_forced=force)
        origin = Origin(text, tuple(statements))
        refuse((*found, *more), origin)
        warnings = told((*found, *more), origin)
    after = {key_of(o): o for o in apply(others, edits).objects}
    kept = [after.pop(key_of(o)) for o in cib.objects if key_of(o) in after]
    entered = (edit.object for edit in edits if isinstance(edit, Put))
    agreed, overruled = agreeing(cib, Cib((*kept, *after.values())), entered)
    held, notes = with_left_behind(session, cib, agreed)
    said = replace_draft(
        session, held, "Your edits are applied.", origin=origin, drafted="The draft contains your edits."
    )
    return replace(said, notes=notes, warnings=(*warnings, *overruled, *said.warnings))


Program = Annotated[str, program("a command that reads the text and writes the changed text", "program")]


@command(
    CONFIGURE, "filter", examples=("configure filter 'sed s/8080/8081/' web", "configure filter cat xml"), changes=True
)
def configure_filter(session: Session, program: Program, *selection: Selector) -> Outcome:
    """Filter the configuration through a program.

    The program reads the configuration, or the selection, as text or, with `xml`, as XML. Its output replaces that part
    of the configuration.
    """
    try:
        words = shlex.split(program)
    except ValueError as error:
        raise Usage(f"'{program}' is not a command line: {error}") from None
    if not words:
        raise Incomplete("configure filter", "a program", "PROGRAM [SELECTION …]")
    chosen = selected(session, tuple(word for word in selection if word != "xml"))
    visible = part(session.draft.cib, chosen)
    text = as_xml(visible) if "xml" in selection else format_cib(visible)
    ended = session.probes.run(words, text=text)
    if ended.code != 0:
        reason = ended.err.strip() or f"it exited with status {ended.code}"
        raise Refused(f"{words[0]}: {reason}; nothing was changed.")
    return take_text(session, visible, ended.out)
