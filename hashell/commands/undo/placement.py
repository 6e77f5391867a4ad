"""Which resources a command has moved, and the temporary constraints that move them back. Pure."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import TypeAlias

import msgspec
from msgspec.structs import replace

from hashell.editing.checks.agents import MetadataOf
from hashell.planning.failback.away import Away, with_obstacles
from hashell.planning.failback.homes import seats
from hashell.planning.failback.way_home import Way, at_rest, way_home, with_constraints
from hashelld.cib.document import Cib
from hashelld.cib.view import ClusterView
from hashelld.model.ids import NodeId, ResourceId
from hashelld.model.wording import listed
from hashelld.policy.active import observed
from hashelld.policy.plan import Planner


Subject: TypeAlias = tuple[ResourceId, bool]
"""An outermost resource, and whether its promoted role is meant."""
Places: TypeAlias = dict[Subject, list[NodeId]]


class WayBack(msgspec.Struct, frozen=True, kw_only=True):
    """How resources get to where they were."""

    way: Way = Way()
    wanted: Places = {}
    """Where all that the command or its undo moves was before."""
    unmet: tuple[str, ...] = ()
    """What will not be there, why, and the command that helps."""


def way_back(
    then: ClusterView, committed: Sequence[Cib], now: ClusterView, reverted: Cib, metadata_of: MetadataOf
) -> WayBack:
    """Plan the return to the placement of `then`, after which a command has `committed` these configurations.

    What has moved for another reason, such as a failure, stays where it is.
    """
    replayed = at_rest(then)
    before = places_of(replayed)
    moved: set[Subject] = set()
    for cib in committed:
        replayed = at_rest(replace(replayed, cib=cib))
        after = places_of(replayed)
        moved.update(one for one in before if after.get(one) != before[one])
    present, start = places_of(at_rest(now)), replace(now, cib=reverted)
    rested = at_rest(start)
    unaided = places_of(rested)
    wanted = {one: at for one, at in before.items() if one in unaided and (one in moved or present.get(one) == at)}
    away = list(_away(wanted, unaided))
    way = way_home(start, with_obstacles(rested, away), metadata_of, Planner()) if away else Way()
    if way.going:
        unaided = places_of(at_rest(with_constraints(start, way.constraints)))
    concerned = {one: at for one, at in wanted.items() if one in moved or unaided[one] != at}
    concerned |= {(one.resource, one.is_role): wanted[one.resource, one.is_role] for one in away}
    return WayBack(way=way, wanted=concerned, unmet=unmet(concerned, unaided, way.staying))


def without_moves(back: WayBack, why: str) -> WayBack:
    """Leave everything where the cluster puts it, for this reason."""
    held = (replace(one, obstacle=why, advice=f"resource move {one.resource} {one.home}") for one in back.way.going)
    return WayBack(unmet=(*map(_staying, held), *back.unmet))


def places_of(view: ClusterView) -> Places:
    """Where the services are. A fencing device works wherever it is."""
    situation = observed(view)
    return {
        (ResourceId(top.id), is_role): sorted(map(situation.node_id, seats(top, is_role=is_role)))
        for top in situation.top
        if not (top.is_device or top.is_removed)
        for is_role in ((False, True) if top.is_promotable else (False,))
    }


def unmet(wanted: Places, found: Places, staying: Sequence[Away]) -> tuple[str, ...]:
    """A sentence for each resource that is not where it was."""
    known = {(one.resource, one.is_role): one for one in staying}
    told = []
    for subject, nodes in wanted.items():
        name, is_role = subject
        if found.get(subject, []) == nodes:
            continue
        if (one := known.get(subject)) is not None:
            told.append(_staying(one))
        else:
            was = f"{name} {'was promoted' if is_role else 'ran'} {_on(nodes)} before"
            told.append(f"{was}, and ends up {_on(found.get(subject, []))}. Next: resource why {name}")
    return tuple(told)


def _staying(away: Away) -> str:
    return f"{away.subject} cannot go back to {away.home}: {away.obstacle}. Next: {away.advice}"


def _on(nodes: list[NodeId]) -> str:
    return f"on {listed(nodes)}" if nodes else "nowhere"


def _away(wanted: Places, found: Places) -> Iterator[Away]:
    for (name, is_role), nodes in wanted.items():
        homes, there = Counter(nodes), Counter(found[name, is_role])
        for node, home in zip((there - homes).elements(), (homes - there).elements(), strict=False):
            yield Away(resource=name, node=node, home=home, is_role=is_role)
