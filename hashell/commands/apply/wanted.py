"""The configuration that files ask for, given the one that there is."""

from __future__ import annotations

from collections.abc import Sequence

import msgspec

from hashell.client.pacemaker.client import PacemakerClient
from hashell.commands.apply import pruning
from hashell.commands.apply.by_hand import Kept, keeping, without_orphans
from hashell.commands.apply.sameness import as_they_are, through_text, through_xml
from hashell.commands.apply.sources import SUFFIX, Sources
from hashell.configuration.changes import with_agents_values
from hashell.configuration.files import from_xml, in_old_order, with_objects, with_statements
from hashell.session.session import Session
from hashell.settings import PACEMAKER
from hashelld.cib.document import Cib, Object, key_of
from hashelld.cib.procedures import SET_IDS
from hashelld.cib.resources import containers_of, members_of
from hashelld.model.node import Node


class ApplyRequest(msgspec.Struct, frozen=True, kw_only=True):
    """The options of `apply`."""

    keeps: bool
    prune: tuple[str, ...] | None = None
    """The selection; without words it is everything. None: nothing is deleted."""
    if_version: str | None = None


class Wanted(msgspec.Struct, frozen=True, kw_only=True):
    """The configuration before and after."""

    before: Cib
    after: Cib
    named: tuple[str, ...]
    """The keys of the objects that the files define."""
    kept: tuple[str, ...]
    warnings: tuple[str, ...]
    notes: tuple[str, ...]


def wanted_by(session: Session, sources: Sources, request: ApplyRequest, before: Cib) -> Wanted:
    """Merge the files into a configuration. Raises `Refused` for what is wrong in them."""
    origin, words = sources.origin, request.prune
    into = None if words == () else before
    read, told = from_xml(sources.xml, origin.name, into) if sources.xml else (Cib(), ())
    given = (*read.objects, *sources.objects)
    selected: frozenset[str] = frozenset()
    if words is not None:
        pruning.refuse_empty(session, sources, words, given)
        selected, more = pruning.prunable(session, words, before, given)
        selected, told = selected.difference(SET_IDS), (*told, *more)
    base = Cib(tuple(found for found in before.objects if isinstance(found, Node) or found.id not in selected))
    if sources.xml:
        loaded = with_objects(session, before, base, read, origin)
    else:
        loaded = with_statements(session, before, base, origin, sources.found)
    after = pruning.without_nodes(session, loaded.cib, selected, given) if selected else loaded.cib
    after, kept = keeping(before, after, given) if request.keeps else (after, ())
    after, notes = with_agents_values(session, before, without_orphans(before, after))
    after = _as_stored(session, before, after)
    pruning.refuse_used(before, after, given)
    return Wanted(
        before=before,
        after=after,
        named=loaded.named,
        kept=_concerning(after, given, kept),
        warnings=(*told, *loaded.warnings),
        notes=notes,
    )


def _as_stored(session: Session, before: Cib, after: Cib) -> Cib:
    """Only what the cluster would store differently counts as a change. Objects that exist keep their order."""
    is_pacemaker = session.client.software.lower() == PACEMAKER
    if is_pacemaker:
        live = session.live_client
        after = live.as_committed(before, after) if isinstance(live, PacemakerClient) else after
    is_file = not session.client.software
    is_text = is_file and not session.shadow and session.client.name.endswith(SUFFIX)
    stored = through_text if is_text else through_xml if is_pacemaker or is_file else None
    return in_old_order(before, as_they_are(before, after, stored))


def _concerning(cib: Cib, given: Sequence[Object], kept: Sequence[Kept]) -> tuple[str, ...]:
    """What was done to resources that the files have nothing to do with is not told: they may be another team's."""
    near = {name for one in map(key_of, given) for name in (one, *containers_of(cib, one), *members_of(cib, one))}
    return tuple(str(one) for one in kept if not one.is_of_resource or one.about in near)
