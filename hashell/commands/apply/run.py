"""Carries out `apply`. A dry run takes the same way, as far as the gate of the commit."""

from __future__ import annotations

from collections.abc import Sequence

from msgspec.structs import replace

from hashell.commands.apply.answer import answer
from hashell.commands.apply.pruning import check_selection
from hashell.commands.apply.sources import Sources, read_sources
from hashell.commands.apply.wanted import ApplyRequest, Wanted, wanted_by
from hashell.configuration.changes import in_draft, replace_draft
from hashell.configuration.checks import check_preview
from hashell.configuration.gate.sentences import NAMED_MAX, would
from hashell.configuration.objects import carry_out
from hashell.errors import Refused, Usage
from hashell.outcomes import Message, Planned
from hashell.planning.forecast.consequences import forecast
from hashell.session.draft import Conflicted
from hashell.session.intent import Foreseen, Intent
from hashell.session.names import refuse_new_options
from hashell.session.session import COMMIT_ATTEMPTS_MAX, Session
from hashell.status.entries import read_version
from hashell.status.overview import instances
from hashelld.cib.diff import difference
from hashelld.cib.document import Cib, key_of
from hashelld.cib.edit import Edit, touched
from hashelld.cib.reasons import known_in
from hashelld.cib.resources import members_of
from hashelld.model.ids import Version
from hashelld.model.unplannable import Unplannable
from hashelld.model.wording import shortened, stated
from hashelld.policy.graph import Transition
from hashelld.wire import client as wire


def apply_files(session: Session, paths: Sequence[str], request: ApplyRequest) -> Message:
    """Make the configuration what the files say, in one commit and without the draft.

    If somebody changes the same objects in the meantime, all is worked out anew: that may have been a stop by hand.
    """
    check_selection(request.prune or ())
    if request.if_version is not None and read_version(request.if_version) is None:
        raise Usage(f"'{request.if_version}' is not a version, such as 3.node1:17. apply --dry-run shows it.")
    sources = read_sources(paths)
    for _attempt in range(COMMIT_ATTEMPTS_MAX):
        try:
            return _once(session, sources, request)
        except Conflicted:
            continue
        except Refused as refusal:
            refusal.place(sources.origin.places().get)
            if not session.options.asks_for_secrets:  # The session knows only the secrets that are committed.
                refusal.rewrite(known_in(Cib(sources.objects)).masked)
            raise
    raise Refused("Others keep changing the same objects; nothing was committed. Try again.", code="conflict")


def apply_to_draft(session: Session, paths: Sequence[str], request: ApplyRequest) -> Message:
    """The same at the level `configure`: it changes the draft, and `commit` does the rest."""
    check_selection(request.prune or ())
    if request.if_version is not None:
        raise Usage("--if-version needs a commit, and here apply changes only the draft. Use: hashell apply")
    sources, draft = read_sources(paths), session.draft
    wanted = wanted_by(session, sources, request, draft.cib)
    if wanted.after != draft.cib:
        said = replace_draft(session, wanted.after, "", origin=sources.origin)
        wanted = replace(wanted, warnings=(*wanted.warnings, *said.warnings))
    done = answer(session, wanted, sources.origin.name, draft.base, None)
    return replace(done, text=in_draft(done.text)) if done.data["changed"] else done


def _once(session: Session, sources: Sources, request: ApplyRequest) -> Message:
    applied, name = session.applied(), sources.origin.name
    wanted = wanted_by(session, sources, request, applied.cib)
    edits = difference(applied.cib, wanted.after)
    if not edits:
        carry_out(session, (), "")  # With --wait: the run before may not be carried out yet.
        return answer(session, wanted, name, applied.version, None)
    if request.if_version is not None:
        _refuse_newer(session, request.if_version, wanted)
    if not session.options.force:
        refuse_new_options(applied.cib.objects, wanted.after.objects, " Use --force to keep it anyway.")
    checked = check_preview(session, applied.cib, wanted.after)
    warnings = (*wanted.warnings, *checked.settle(is_forced=session.options.force, origin=sources.origin))
    planned = _planned(session, edits) if session.client.has_cluster else None
    notes = (*wanted.notes, *(() if planned is None else _put_off(session, edits)))
    wanted = replace(wanted, warnings=warnings, notes=notes)
    try:
        settled = session.commit(edits, base=applied.version)
    except Foreseen as foreseen:
        said = answer(session, wanted, name, applied.version, planned)
        return said if planned is None else _foretold(said, foreseen, checked.apart(is_forced=True)[1])
    wanted = replace(wanted, warnings=(*warnings, settled.warning)) if settled.warning else wanted
    return answer(session, wanted, name, settled.version, planned)


def _foretold(said: Message, foreseen: Foreseen, told: tuple[str, ...]) -> Message:
    """The answer of a dry run, with what the gate adds to the real one. `told` are warnings that it has already."""
    planned = foreseen.outcome
    assert isinstance(planned, Planned), "the gate foresees a commit as a plan"
    more = (warning for warning in planned.warnings if warning not in told)
    data = {**said.data, "obstacles": list(planned.obstacles)} if planned.obstacles else said.data
    return replace(said, data=data, warnings=(*said.warnings, *more), effect=would(planned))


def _planned(session: Session, edits: tuple[Edit, ...]) -> Planned:
    """What the cluster will do. If that cannot be told, it hinders no change: the gate warns of it."""
    unknown = Planned(transition=Transition(), has_plan=False)
    if session.status().quorum == wire.HIDDEN_QUORUM:
        return unknown
    try:
        return forecast(session.applied_view(), Intent(edits=edits), (), session.planner, session.status()).planned
    except Unplannable:
        return unknown


def _put_off(session: Session, edits: tuple[Edit, ...]) -> tuple[str, ...]:
    """The plan has no restart for a resource that is not managed, but it may come when that ends."""
    cib = session.applied().cib
    names = {name for one in touched(edits) for name in (one, *members_of(cib, one))}
    held = dict.fromkeys(one.resource for one in instances(session, names) if one.nodes and not one.is_managed)
    return (
        (f"Not managed at present, so a restart may come when that ends: {shortened(held, NAMED_MAX)}.",)
        if held
        else ()
    )


def _refuse_newer(session: Session, text: str, wanted: Wanted) -> None:
    """Raise `Refused` if one of the objects that are to change is not as it was at a version."""
    seen, now = read_version(text), session.applied().version
    if seen is None or seen == now:
        return
    advice = f"Nothing was changed. The version is {now}; see what would change with --dry-run."
    then = _at(session, seen)
    if then is None:
        raise Refused(f"The configuration is not that of version {seen}. {advice}", code="conflict")
    was, old, new = ({key_of(o): o for o in cib.objects} for cib in (then, wanted.before, wanted.after))
    names = [one.id for key, one in (old | new).items() if was.get(key) != old.get(key) != new.get(key)]
    if names:
        what = stated(names, "was changed") if len(names) <= NAMED_MAX else f"{len(names)} of the objects were changed"
        raise Refused(f"{what} after version {seen}. {advice}", code="conflict", about=names[0])


def _at(session: Session, version: Version) -> Cib | None:
    """The configuration of a version, if it is still known. A file has only its present one."""
    if version > session.applied().version:
        return None
    found = session.client.ask(wire.GetCib(version.serial))
    return found.cib if isinstance(found, wire.CibIs) and found.version == version else None
