"""Which links count as losing only large packets."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hashelld.core.membership.large_packets import LargePackets, narrow_peers
from hashelld.io.peers.beats import pack_copy, unpack
from hashelld.wire.peer import Beat
from hashelld.wire.setup import Link
from tests.core.node_rig import FIRST, A, B
from tests.io.build import KEY, content


BEAT = Beat(B, FIRST, 1, FIRST, 0, content(), 0)


class Ends:
    """Two nodes with two links. Only the first link loses packets, and only on the way to `far`."""

    def __init__(self) -> None:
        self.near, self.far, self.now, self.copies = LargePackets(2), LargePackets(2), 0, 0

    def run(self, span_ms: int, lost: str = "") -> list[bool]:
        """Returns whether each end then takes the first link for narrow."""
        for _ in range(span_ms // 200):
            self.now += 200
            self._send(self.near, self.far, lost)
            self._send(self.far, self.near, "")
        assert not any(end.is_narrow(1) for end in (self.near, self.far))
        return [self.near.is_narrow(0), self.far.is_narrow(0)]

    def _send(self, sender: LargePackets, receiver: LargePackets, lost: str) -> None:
        beat = replace(BEAT, sequence=self.now, copies_missed=tuple(sender.missed), has_copy=sender.take_turn(self.now))
        self.copies += beat.has_copy
        for link in (0, 1):
            if beat.has_copy and (link or not lost):
                receiver.on_beat(self.now, link, replace(beat, padding=b"\0"))
            if link or lost != "all":
                receiver.on_beat(self.now, link, beat)


@pytest.mark.parametrize(("lost", "is_narrow"), [("", False), ("large", True), ("all", False)])
def test_both_ends_know_within_seconds_and_then_send_few_copies(lost: str, *, is_narrow: bool) -> None:
    ends = Ends()
    ends.run(1_000)
    assert ends.run(5_000, lost) == [is_narrow] * 2
    ends.copies = 0
    ends.run(20_000, lost)
    assert ends.copies == 20
    assert ends.run(2_400) == [False, False]


def test_a_new_daemon_does_not_make_its_peer_forget_the_fault() -> None:
    ends = Ends()
    ends.run(5_000, "large")
    ends.far = LargePackets(2)
    assert ends.run(400, "large") == [True, False]


@pytest.mark.parametrize(
    ("second", "expected"), [({}, set()), ({"narrow": (B,)}, {B}), ({"silent": (B,)}, {B}), ({"is_missing": True}, {B})]
)
def test_one_good_link_to_a_peer_is_enough(second: dict[str, object], expected: set[str]) -> None:
    links = Link(address="one", peers=(B,), narrow=(B,)), Link(address="two", peers=(B,), **second)
    assert narrow_peers(links) == expected


@pytest.mark.parametrize("size", [1_232, 1_472, 9_188])
def test_a_copy_fills_a_packet_exactly(size: int) -> None:
    datagram = pack_copy(BEAT, A, KEY, size)
    assert len(datagram) == size
    assert replace(unpack(datagram, A, (KEY,))[0], padding=b"") == BEAT
