"""The sectors of the quorum disk as they were read last: what the other nodes wrote, and which nodes still write.

- An unreadable sector is not an empty one: it may hold the highest promise or the newest version. `promised` and
  `newest_vouched` skip it, so the caller must check `unreadable` before it relies on them.
- A node counts as alive while its sector changes. Changes are timed by this node's clock, so clocks need not agree.
"""

from __future__ import annotations

import msgspec

from hashelld.model.ids import NO_VERSION, Incarnation, Millis, NodeId, Version
from hashelld.wire.sector import Sector


class _Seen(msgspec.Struct):
    """When the sector of another node changed last."""

    mark: tuple[int, str]
    """The sector's counter, and the token of the incarnation that wrote it."""
    moved_ms: Millis
    after_ms: Millis | None = None
    """The write came after this moment, at which a round began that found another mark; None: that is not known."""


class Sectors:
    """The sectors of all nodes. `own` is the place of this node."""

    def __init__(self, own: int) -> None:
        self._own = own
        self.found: tuple[Sector | None, ...] = ()
        """One sector for each place; None if both of its copies were unreadable."""
        self._seen: dict[int, _Seen] = {}

    def _others(self) -> list[tuple[int, Sector]]:
        """The sectors of other nodes that are readable."""
        return [
            (at, sector)
            for at, sector in enumerate(self.found)
            if sector is not None and sector.node and at != self._own
        ]

    @property
    def are_blank(self) -> bool:
        """Are all sectors readable, and does none show a trace of a cluster that was created before?"""
        blanks = (sector is not None and not sector.cluster and not sector.vouched.serial for sector in self.found)
        return bool(self.found) and all(blanks)

    @property
    def unreadable(self) -> int | None:
        """The first place of another node that cannot be read."""
        return next((at for at, sector in enumerate(self.found) if sector is None and at != self._own), None)

    def promised(self) -> int:
        """The highest election number that another sector promises."""
        return max((sector.promised.number for _, sector in self._others()), default=0)

    def newest_vouched(self) -> Version:
        """The newest version that any sector confirms.

        This node's own sector is included: its store may have lost what an earlier incarnation confirmed there.
        """
        return max((sector.vouched for sector in self.found if sector is not None), default=NO_VERSION)

    def look(self, now: Millis, last_ms: Millis | None) -> None:
        """Note which sectors have changed since the last round, which began at `last_ms`; None after a gap.

        A sector that is seen for the first time, or after a gap in the rounds, counts as just changed: a DC counts as
        gone only after this node has watched its sector stand still.
        """
        for place, sector in self._others():
            mark = (sector.counter, sector.incarnation.token)
            seen = self._seen.get(place)
            if seen is None or last_ms is None:
                self._seen[place] = _Seen(mark, now)
            elif seen.mark != mark:
                self._seen[place] = _Seen(mark, now, last_ms)

    def forget_moves(self) -> None:
        """Forget when the sectors changed: this node was not running, or reads another disk now."""
        self._seen.clear()

    def has_moved(self, node: NodeId, incarnation: Incarnation, moment: Millis) -> bool:
        """Is the sector of another node that of this incarnation, and was it written after this moment?"""
        places = (at for at, sector in self._others() if (sector.node, sector.incarnation) == (node, incarnation))
        return any(at in self._seen and (self._seen[at].after_ms or 0) > moment for at in places)

    def dc_moved_ms(self) -> Millis | None:
        """When the sector of another node that says it is a DC with a quorum changed last; None: there is none."""
        moves = (self._seen.get(place) for place, sector in self._others() if sector.is_quorate_dc)
        return max((seen.moved_ms for seen in moves if seen is not None), default=None)

    def has_dc_since(self, moment: Millis) -> bool:
        """Did the sector of another node that says it is a DC with a quorum change after this moment?"""
        return any(sector.is_quorate_dc and self._seen[place].moved_ms > moment for place, sector in self._others())
