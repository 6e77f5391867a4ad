"""`configure load`, `save` and `apply`: the configuration from and to files."""

from __future__ import annotations

from typing import Annotated

import msgspec

from hashell.caller import CALLER
from hashell.commands.apply.command import ExitCode, IfVersion, Prune, ShowSecrets, Source
from hashell.commands.apply.sources import is_folder
from hashell.configuration.changes import (
    CONFIGURE,
    noted,
    replace_draft,
    with_agents_values,
    with_left_behind,
    with_other_nodes,
)
from hashell.configuration.files import LoadMode, as_xml, in_old_order, read_text
from hashell.configuration.gate.sentences import would
from hashell.configuration.masking import shown_pair
from hashell.configuration.selection import Selector, is_selector, part, patterns_in, selected
from hashell.files import PRIVATE, Writing, write_file
from hashell.grammar.kinds import DryRun, OutputPath, Path, flag
from hashell.grammar.registry import command
from hashell.grammar.secrecy import obscured
from hashell.language.format import format_cib, unified
from hashell.outcomes import Listing, Message, Outcome
from hashell.session.intent import Intent
from hashell.session.session import Session
from hashelld.cib.diff import difference
from hashelld.cib.document import Cib
from hashelld.cib.procedures import without_records
from hashelld.cib.properties import properties
from hashelld.cib.xml.tree import writable
from hashelld.model.controls import SIGNS
from hashelld.model.secrecy.values import rewritten
from hashelld.model.wording import counted


Keep = Annotated[bool, flag("keep manual stops, bans and standby, unless the files set them")]


@command(
    CONFIGURE,
    "apply",
    examples=(
        "configure apply web.crm",
        "configure apply all.crm --prune",
        "configure apply web.crm --dry-run",
        "configure apply conf.d --keep",
    ),
    changes=True,
)
def configure_apply(
    session: Session,
    path: Source,
    *more: Source,
    keep: Keep = False,
    prune: Prune | None = None,
    exit_code: ExitCode = False,
    if_version: IfVersion | None = None,
    show_secrets: ShowSecrets = False,
    dry_run: DryRun = False,
) -> Outcome:
    """Apply files to the configuration.

    The command reports whether each object changed. If nothing differs, nothing is committed. Objects that are not in
    the files are kept, unless you give --prune. Values written by agents, such as promotion scores, are kept.

    Without --keep, the files override manual changes: a resource that you stopped starts again. With --keep, this is
    the same as `apply`. Several files, a directory, a selection, --exit-code or --if-version also switch to the
    detailed report of `apply`.
    """
    from hashell.commands.apply.run import apply_files, apply_to_draft
    from hashell.commands.apply.wanted import ApplyRequest

    if not (keep or more or prune or exit_code or if_version is not None or is_folder(path)):
        return _apply_plainly(session, path, prune=prune is not None, dry_run=dry_run)
    carry_out = apply_to_draft if session.level == CONFIGURE else apply_files
    return carry_out(session, (path, *more), ApplyRequest(keeps=keep, prune=prune, if_version=if_version))


def _apply_plainly(session: Session, path: str, *, prune: bool, dry_run: bool) -> Outcome:
    """One file, with the short answer that scripts read."""
    from hashell.commands.apply.answer import fates

    before = session.draft.cib
    loaded = read_text(session, path, "replace" if prune else "update")
    after = with_other_nodes(session, before, in_old_order(before, loaded.cib)) if prune else loaded.cib
    after, notes = with_agents_values(session, before, after)
    results = fates(before, after, loaded.named)
    is_changed = before != after
    if dry_run and not is_changed:
        return Message(text="unchanged", data={"changed": False}, notes=notes)
    told = "\n".join((*(f"{name}: {result}" for name, result in results.items()), _word(is_changed)))
    if not is_changed:
        return Message(text=told, data={"changed": False, "objects": results}, notes=notes)
    said = replace_draft(session, after, told, origin=loaded.origin)
    if dry_run and not session.is_interactive and session.level != CONFIGURE:
        listing = _as_diff(session, before, after, loaded.origin.name or path)
        return msgspec.structs.replace(listing, data={"changed": True, "objects": results})
    warnings = (*loaded.warnings, *said.warnings)
    return Message(text=said.text, data={"changed": True, "objects": results}, warnings=warnings, notes=notes)


def _as_diff(session: Session, before: Cib, after: Cib, name: str) -> Listing:
    """The dry run for scripts, which read nothing but the difference."""
    from hashell.configuration.gate.dry_run import preview

    planned = preview(session, Intent(edits=difference(before, after)))
    session.drafts.set_aside()
    text = unified(*shown_pair(session, before, after), "applied", name)
    return Listing(text=text, language="diff", told=would(planned))


def _word(is_changed: bool) -> str:  # noqa: FBT001 - the one thing that it says
    return "changed" if is_changed else "unchanged"


@command(
    CONFIGURE,
    "load",
    examples=(
        "configure load update web.crm",
        "configure load replace - < all.crm",
        "configure load replace cib.xml --dry-run",
    ),
    changes=True,
)
def configure_load(session: Session, mode: LoadMode, path: Path) -> Outcome:
    """Read a file into the configuration.

    The file can be in the configure language or CIB XML. If it contains an error, nothing is loaded. `update` replaces
    objects that have the same id, and merges properties and defaults with the existing ones.

    Nodes that the file does not mention are always kept, with their attributes. So are values written by agents, such
    as promotion scores.
    """
    before = session.draft.cib
    loaded = read_text(session, path, mode)
    # A configuration from Pacemaker is loaded while the services are down, so it must not be refused for what it had.
    session.running.restores = properties(loaded.cib).dc_version not in (None, "", properties(before).dc_version)
    after = loaded.cib if mode == "update" else with_other_nodes(session, before, loaded.cib)
    after, notes = with_agents_values(session, before, after)
    after, held = with_left_behind(session, before, after)
    done = f"Loaded {loaded.origin.name or path}: {counted(len(after.objects), 'object')}."
    said = noted(replace_draft(session, after, done, origin=loaded.origin), (*notes, *held))
    return msgspec.structs.replace(said, warnings=(*loaded.warnings, *said.warnings))


_NOT_IN_XML = "XML has spaces in place of control characters; a file in the configure language keeps them"


@command(
    CONFIGURE,
    "save",
    examples=("configure save all.crm", "configure save cib.xml", "configure save web.crm related:web"),
    changes=True,
)
def configure_save(session: Session, path: OutputPath, *selection: Selector) -> Outcome:
    """Save the configuration, or a selection, to a file.

    The format is CIB XML if the file name ends in .xml or you add `xml`. Passwords are saved in clear text;
    obscure:PATTERN masks the values whose names match. A new file is readable only by its owner.
    Except with --host, the file may also follow the selection.
    """
    files = [word for word in (path, *selection) if not is_selector(session.cib(), word)]
    if len(files) == 1 and CALLER.get() is None:  # With --host, only the first word names a file of the user.
        path, selection = files[0], tuple(word for word in (path, *selection) if word != files[0])
    words, patterns = patterns_in(selection)
    chosen = selected(session, words)
    whole = obscured(without_records(session.cib()), patterns)
    cib = part(whole, chosen)
    is_xml = path.endswith(".xml") or "xml" in selection
    text = as_xml(cib) if is_xml else format_cib(whole, chosen)
    lost = (_NOT_IN_XML,) if is_xml and rewritten(cib, lambda _name, one: writable(one), SIGNS) is not cib else ()
    if path == "-":
        told = "".join(f"warning: {one}" for one in lost)
        return Listing(text=text, language="xml" if is_xml else "crm", told=told)
    write_file(path, text, Writing.REPLACE, mode=PRIVATE)
    return Message(
        text=f"Wrote {counted(len(cib.objects), 'object')} into {path}.",
        data={"path": path, "objects": len(cib.objects)},
        warnings=lost,
    )
