"""keepalived's arithmetic: which priorities a node can have, and which node can take over from which.

A node's priority is the configured one plus the weights that apply, kept between 1 and 254. A node takes over only from
a lower priority, never from an equal one.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from itertools import permutations, product
from typing import Final

import msgspec

from hashell.migration.keepalived.checks import WEIGHT_HIGHEST, Kind, Track
from hashell.migration.keepalived.routers import OWNER, PRIORITY, Router


_USUAL_GAP: Final = 10
_RANKS: Final = 5
Views = Mapping[str, Router]
"""The same router on each node that has it."""


def limited(total: int) -> int:
    """The priority for a sum of the configured one and weights."""
    return max(1, min(total, OWNER - 1))


def weighted(router: Router) -> list[Track]:
    """The checks that change the priority."""
    return [track for track in router.tracks if track.weight]


def points(track: Track) -> int:
    """What a weight adds where it applies: a positive sum where all is well, a negative one where it is not."""
    return -track.weight if track.is_reverse else track.weight


def possible(router: Router) -> set[int]:
    """All priorities that the node can have."""
    if router.priority == OWNER:
        return {OWNER}
    return {limited(total) for total in _sums(router.priority, weighted(router))}


def _sums(base: int, tracks: Iterable[Track]) -> set[int]:
    totals = {base}
    for track in tracks:
        steps = range(-WEIGHT_HIGHEST, WEIGHT_HIGHEST + 1) if track.check.kind is Kind.FILE else (0, points(track))
        totals = {total + step for total in totals for step in steps}
    return totals


def excesses(router: Router) -> Iterator[tuple[tuple[bool, ...], int]]:
    """Each choice of weights that apply whose sum leaves the limits, and what brings it back."""
    tracks = weighted(router)
    if not tracks:
        return
    for choice in product((True, False), repeat=len(tracks)):
        total = router.priority + sum(points(track) for track, applies in zip(tracks, choice, strict=True) if applies)
        if limited(total) != total:
            yield choice, limited(total) - total


def can_tie(views: Views) -> bool:
    """Can two nodes have the same priority?"""
    return any(possible(one) & possible(other) for one, other in permutations(views.values(), 2))


def ranks(views: Views) -> dict[str, int]:
    """Who wins among equal priorities when nobody has the address, from 0 to 4.

    A MASTER claims it first; then the higher configured priority, which sets the first timer; then the higher address.
    """
    keys = {node: (router.master is not None, router.priority, router.source) for node, router in views.items()}
    best = sorted(set(keys.values()))[-_RANKS:]
    return {node: best.index(key) if key in best else 0 for node, key in keys.items()}


def challengers(views: Views) -> list[Router]:
    """The nodes that can have a higher priority than another one."""
    pairs = permutations(views.values(), 2)
    return [one for one, other in pairs if max(possible(one)) > min(possible(other))]


def can_move(track: Track, node: str, views: Views) -> bool:
    """Is there a situation in which this check, by failing, gives the addresses of this node to another?"""
    router = views[node]
    others = (other for name, other in views.items() if name != node and other.delay_ms is not None)
    rivals = {priority for other in others for priority in possible(other)}
    steps = _sums(0, [track])
    totals = _sums(router.priority, [other for other in weighted(router) if other is not track])
    return any(
        limited(total + min(steps)) < rival <= limited(total + max(steps)) for total in totals for rival in rivals
    )


def guessed(router: Router) -> Router:
    """A node whose file is not known. It comes behind a MASTER, but so closely that each failed check lets it win."""
    if router.priority == OWNER:
        return msgspec.structs.replace(router, priority=PRIORITY, master=None)
    gaps = [abs(track.weight) // 2 for track in weighted(router)]
    gap = min([_USUAL_GAP, router.priority // 2, *gaps]) if router.master else 0
    return msgspec.structs.replace(router, priority=limited(router.priority - gap), master=None)
