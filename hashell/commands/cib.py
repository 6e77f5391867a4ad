"""The commands of the level `cib`: shadow configurations, to edit and try before they are committed."""

from __future__ import annotations

from typing import Annotated

from msgspec.structs import replace

from hashell.client.port import SavedDraft, Shadows
from hashell.compat.pacemaker.documents import as_stored
from hashell.compat.pacemaker.shadows import copy_cluster
from hashell.configuration.changes import with_agents_values, with_members
from hashell.configuration.checks import check_change
from hashell.configuration.files import as_xml, from_xml
from hashell.configuration.masking import shown_pair
from hashell.editing.new_names import as_pacemaker_reads
from hashell.errors import NoSuch, Refused, Usage
from hashell.files import PRIVATE, Writing, read_file, write_file
from hashell.grammar.kinds import Kind, OutputPath, Path, ShowSecrets, flag, word
from hashell.grammar.registry import command
from hashell.grammar.scope import Scope
from hashell.language.format import format_cib, unified
from hashell.language.lower import read_cib
from hashell.outcomes import Candidate, Listing, Message, Outcome, Planned, Table
from hashell.problems import problems_of
from hashell.session.session import Session
from hashell.views.times import local_time
from hashelld.cib.diagnostic import errors, render, suggest
from hashelld.cib.diff import difference, rebase
from hashelld.cib.document import Cib
from hashelld.cib.edit import apply
from hashelld.cib.procedures import with_records_of, without_records
from hashelld.model.ids import is_id
from hashelld.model.wording import counted


LEVEL = "cib"
LIVE = "live"


def _offered(scope: Scope, before: tuple[str, ...]) -> list[Candidate]:
    return [Candidate(name, "shadow") for name in scope.shadow_names() if name not in before]


NewName = Annotated[str, word("a name for the new shadow")]
ShadowName = Annotated[str, Kind(name="shadow", help="a shadow's name", offer=_offered)]
ShadowOrLive = Annotated[
    str,
    Kind(
        name="shadow",
        help="a shadow's name, or live",
        offer=lambda scope, before: [*_offered(scope, before), Candidate(LIVE, "the cluster")],
    ),
]
Empty = Annotated[bool, flag("start empty, not from the cluster's configuration")]


@command(LEVEL, "new", examples=("cib new test", "cib new test --empty"), changes=True)
def cib_new(session: Session, shadow: NewName, *, empty: Empty = False) -> Outcome:
    """Copy the configuration into a shadow, and work on it.

    The shadow starts as a copy of the cluster's configuration. --force replaces an existing shadow. On the command
    line, select the shadow with `--shadow NAME`.
    """
    live = session.live
    _make(session, shadow, SavedDraft(base=live.version, original=live.cib, cib=Cib() if empty else live.cib, at_ms=0))
    session.use_shadow(shadow)
    return Message(text=f"Created the shadow {shadow}. You are working on it now.", data={"shadow": shadow})


@command(LEVEL, "use", examples=("cib use test", "cib use live"), changes=True)
def cib_use(session: Session, shadow: ShadowOrLive = "") -> Outcome:
    """Switch to a shadow, or back to the cluster.

    The switch lasts until this shell ends. With `live`, or without a name, it switches back to the cluster.

    For one command, use `hashell --shadow NAME`.
    """
    if shadow == LIVE and LIVE not in session.shadow_names():
        shadow = ""
    what = f"the shadow {shadow}" if shadow else session.file or "the cluster's configuration"
    session.check_shadow(shadow)
    session.intend(f"work on {what}")
    session.use_shadow(shadow)
    return Message(text=f"You are working on {what} now.", data={"shadow": shadow})


@command(LEVEL, "list", aliases=("show",), examples=("cib list",))
def cib_list(session: Session) -> Outcome:
    """List the shadows.

    It shows which one is in use, when each was changed, and how it differs from the cluster.
    """
    shadows, live = _shadows(session), session.live
    rows = []
    for name in shadows.names():
        saved = _found(session, name)
        if saved is None:
            continue
        count = len(difference(live.cib, saved.cib))
        differs = counted(count, "change") if count else "same as the cluster"
        stale = "" if saved.original == live.cib else "the cluster was changed since"
        mark = "worked on" if name == session.shadow else ""
        rows.append((name, mark, local_time(saved.at_ms), differs, stale))
    note = "" if rows else "There are no shadows. Create one with: cib new NAME"
    return Table(columns=("shadow", "use", "changed", "difference", "remark"), rows=tuple(rows), note=note)


@command(LEVEL, "diff", examples=("cib diff", "cib diff test"))
def cib_diff(session: Session, shadow: ShadowName = "", *, show_secrets: ShowSecrets = False) -> Outcome:
    """Show how a shadow differs from the cluster.

    The default is the shadow in use.
    """
    name, saved = _meant(session, shadow)
    text = unified(*shown_pair(session, session.live.cib, saved.cib), "cluster", name)
    return (
        Listing(text=text, language="diff")
        if text
        else Message(text=f"{name} is the same as the cluster's configuration.")
    )


@command(LEVEL, "preview", aliases=("simulate",), examples=("cib preview", "cib preview test"))
def cib_preview(session: Session, shadow: ShadowName = "") -> Outcome:
    """Show what a commit of a shadow would do, and why."""
    name, saved = _meant(session, shadow)
    return _foreseen(session, name, saved)


@command(LEVEL, "commit", examples=("cib commit", "cib commit test", "cib commit test --dry-run"), changes=True)
def cib_commit(session: Session, shadow: ShadowName = "") -> Outcome:
    """Commit a shadow to the cluster.

    All changes are made in one commit, and the shadow is kept. Changes that others have committed since the shadow was
    created are preserved; if they affect the same objects, the commit is refused.

    A shadow created by `crm` or `crm_shadow` replaces the whole configuration, as in Pacemaker. Values written by
    agents, such as promotion scores, are always kept.
    """
    name, saved = _meant(session, shadow)
    live = session.live
    with session.on_cluster():
        meant, notes = with_agents_values(session, saved.original, with_members(session, saved.original, saved.cib))
    edits = difference(saved.original, meant if notes else with_records_of(saved.original, saved.cib))
    taken, conflicts = rebase(saved.original, live.cib, edits)
    if conflicts:
        names = " ".join(one.id for one in conflicts)
        raise Refused(
            f"Changed in the cluster and in {name}: {names}. Compare with: cib diff {name}. "
            f"To discard the shadow's changes: cib reset {name}"
        )
    with session.on_cluster():
        after = with_members(session, live.cib, apply(live.cib, taken))
    taken = difference(live.cib, after)
    if not taken:
        return Message(text=f"Nothing to commit: {name} changes nothing.", data={"changed": False}, notes=notes)
    warnings = check_change(session, live.cib, after).settle(is_forced=session.options.force)
    session.check_shadow("")
    with session.on_cluster():
        settled = session.commit(taken, base=live.version)
    if not _shadows(session).file_of(name):
        _renew(session, name, saved)
    warnings += (settled.warning,) if settled.warning else ()
    data: dict[str, object] = {"changed": True, "shadow": name, "version": str(settled.version)}
    return Message(text=f"Committed {name} as version {settled.version}.", data=data, warnings=warnings, notes=notes)


@command(LEVEL, "reset", destroys=True, examples=("cib reset test",))
def cib_reset(session: Session, shadow: ShadowName = "") -> Outcome:
    """Discard the changes of a shadow.

    It is a copy of the cluster's configuration again.
    """
    name, saved = _meant(session, shadow)
    live = session.live
    question = "" if saved.cib in (saved.original, live.cib) else f"Discard the changes in {name}?"
    session.intend(f"make the shadow {name} a copy of the cluster's configuration again", question=question)
    _renew(session, name, saved)
    return Message(text=f"{name} is the same as the cluster's configuration.", data={"shadow": name})


@command(LEVEL, "delete", aliases=("rm",), destroys=True, examples=("cib delete test",))
def cib_delete(session: Session, shadow: ShadowName) -> Outcome:
    """Delete a shadow.

    If it is in use, the shell switches back to the cluster first.
    """
    name, saved = _meant(session, shadow)
    is_changed = saved.cib not in (saved.original, session.live.cib)
    session.intend(
        f"delete the shadow {name}" + (", with its uncommitted changes" if is_changed else ""),
        question=f"Delete {name}? It has changes that were not committed." if is_changed else "",
    )
    if session.shadow == name:
        session.use_shadow("")
    _shadows(session).remove(name)
    return Message(text=f"Deleted the shadow {name}.", data={"shadow": name})


@command(LEVEL, "import", examples=("cib import cib.xml", "cib import saved.crm test"), changes=True)
def cib_import(session: Session, path: Path, shadow: NewName | None = None) -> Outcome:
    """Create a shadow from a file, and work on it.

    The file is CIB XML or in the configure language. The shadow is named after it.

    The status section of the file is not used: `simulate FILE` shows what it leads to.
    """
    stem = path.rpartition("/")[2].partition(".")[0]
    name = shadow or (stem if is_id(stem) else "imported")
    live = session.live
    made, notes = _configuration(path)
    _make(session, name, SavedDraft(base=live.version, original=live.cib, cib=made, at_ms=0))
    session.use_shadow(name)
    text = f"The shadow {name} is made of {path} ({counted(len(made.objects), 'object')}), and is worked on."
    return Message(text=text, data={"shadow": name, "objects": len(made.objects)}, warnings=notes)


@command(LEVEL, "export", examples=("cib export cib.xml", "cib export - test", "cib export all.crm"), changes=True)
def cib_export(session: Session, path: OutputPath, shadow: ShadowName = "") -> Outcome:
    """Save a shadow to a file.

    The default is the configuration in use. It is saved as CIB XML, or to a .crm file in the configure language.
    """
    cib = without_records(_meant(session, shadow)[1].cib if shadow else session.applied().cib)
    text = format_cib(cib) if path.endswith(".crm") else as_xml(cib)
    if path == "-":
        return Listing(text=text, language="xml")
    write_file(path, text, Writing.REPLACE, mode=PRIVATE)
    return Message(
        text=f"Wrote {counted(len(cib.objects), 'object')} into {path}.",
        data={"path": path, "objects": len(cib.objects)},
    )


def _shadows(session: Session) -> Shadows:
    if session.shadows is None:
        raise Refused("Shadows cannot be stored: neither XDG_STATE_HOME nor HOME is set.")
    return session.shadows


def _meant(session: Session, name: str) -> tuple[str, SavedDraft]:
    """The named shadow, or the one in use."""
    wanted = name or session.shadow
    if not wanted:
        raise Usage("Name a shadow (cib list shows them): none is in use.")
    shadows = _shadows(session)
    saved = _found(session, wanted)
    if saved is None:
        raise NoSuch(f"There is no shadow '{wanted}'. {suggest(wanted, shadows.names())}".strip())
    return wanted, saved


def _found(session: Session, name: str) -> SavedDraft | None:
    """A shadow. One that is a CIB file counts as made from what the cluster has now."""
    shadows = _shadows(session)
    saved = shadows.find(name)
    if saved is None or not shadows.file_of(name):
        return saved
    with session.on_cluster():
        live = session.applied()
        return replace(saved, base=live.version, original=live.cib, cib=as_stored(session, saved.cib))


def _renew(session: Session, name: str, saved: SavedDraft) -> None:
    """Make a shadow a copy of the cluster's configuration."""
    shadows = _shadows(session)
    if shadows.file_of(name):
        copy_cluster(session, name)
    else:
        now = session.live
        shadows.put(name, replace(saved, base=now.version, original=now.cib, cib=now.cib, serial=saved.serial + 1))


def _make(session: Session, name: str, saved: SavedDraft) -> None:
    shadows = _shadows(session)
    if shadows.find(name) is not None and not session.options.force:
        raise Refused(f"The shadow '{name}' exists. Use it with: cib use {name}, or replace it with --force.")
    if session.is_dirty:
        raise Refused("The draft has uncommitted changes: commit or discard them.")
    verb = "create" if shadows.find(name) is None else "replace"
    session.intend(f"{verb} the shadow {name} with {counted(len(saved.cib.objects), 'object')}, and work on it")
    shadows.put(name, saved)


def _configuration(path: str) -> tuple[Cib, tuple[str, ...]]:
    """The configuration in a file, and what was changed or is unknown in it."""
    text = read_file(path)
    if text.lstrip().startswith("<"):
        return from_xml(text, path)
    cib, found = read_cib(text)
    if wrong := errors(found):
        said = "\n".join(f"{path}:{one.line}: {render(one, text)}" for one in wrong)
        raise Refused(said, problems=problems_of(wrong, text, path))
    return as_pacemaker_reads(cib), ()


def _foreseen(session: Session, name: str, saved: SavedDraft) -> Planned:
    from hashell.planning.forecast.preview import foresee

    live = session.live.cib
    diff = unified(*shown_pair(session, live, saved.cib), "cluster", name)
    return foresee(replace(session.view(), cib=saved.cib), diff, session.status())
