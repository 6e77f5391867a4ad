"""Finds links that carry small packets but lose large ones, as a port with a wrong MTU does. Such a link is narrow.

Now and then, a copy of a beat is padded to the MTU and sent just before it. The receiver counts the beats in a row that
came without their copy, and tells the count in its own beats. A link that loses all packets is therefore not narrow.

Being narrow never makes a node lost: TCP may use smaller packets than the MTU allows, and work well.

`status` names a narrow link, and messages prefer another one.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

from hashelld.model.ids import Millis, NodeId
from hashelld.wire.peer import Beat
from hashelld.wire.setup import Link


COPY_EVERY_MS: Final[Millis] = 2_000
"""The pace of the copies. For as long after one was missed, every beat has a copy."""
MISSED_IF_NARROW: Final = 12
"""With 30 % of all packets lost at random, so many in a row are missed less than once a month."""
_UNKNOWN: Final = 1
"""The count before the first copy. It is not 0, which would make the peer take a narrow link for repaired."""


class LargePackets:
    """The large copies to and from one peer. Links are numbered by the addresses of the receiver."""

    def __init__(self, own_links: int) -> None:
        self.missed = [_UNKNOWN] * own_links
        """For each link, how many of the peer's copies in a row did not arrive."""
        self._copied = [0] * own_links
        """For each link, the sequence number of the newest copy."""
        self._told: tuple[int, ...] = ()
        self._narrow_out: set[int] = set()
        self._due_ms: Millis = 0
        self._hurry_until_ms: Millis = 0

    def is_narrow(self, link: int) -> bool:
        """Were large packets lost in either direction, when small ones last arrived?"""
        return link in self._narrow_out or (link < len(self.missed) and self.missed[link] >= MISSED_IF_NARROW)

    def take_turn(self, now: Millis) -> bool:
        """Does the beat that is sent now get a copy? Only once the peer has told its count of them."""
        if not self._told or self._hurry_until_ms <= now < self._due_ms:
            return False
        self._due_ms = now + COPY_EVERY_MS
        return True

    def on_beat(self, now: Millis, link: int, beat: Beat) -> None:
        """A beat or its copy has arrived over this link."""
        if beat.padding:
            self.missed[link], self._copied[link] = 0, beat.sequence
        elif beat.has_copy and self._copied[link] != beat.sequence:
            self.missed[link] = min(self.missed[link] + 1, MISSED_IF_NARROW)
        if beat.copies_missed != self._told:
            self._told, self._hurry_until_ms = beat.copies_missed, now
            for at, count in enumerate(self._told):
                if count >= MISSED_IF_NARROW:
                    self._narrow_out.add(at)
                elif count:
                    self._hurry_until_ms = now + COPY_EVERY_MS
                else:
                    self._narrow_out.discard(at)


def narrow_peers(links: Sequence[Link]) -> frozenset[NodeId]:
    """The peers to which every working link is narrow."""
    wide = {peer for link in links if not link.is_missing for peer in {*link.peers} - {*link.silent, *link.narrow}}
    return frozenset(peer for link in links for peer in link.narrow) - wide
