"""A daemon that ended on a running host: how long its peers wait for it."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hashelld.core.events import HeardBeat
from hashelld.core.membership.presence import REFUSALS_APART_MS, Membership, Presence
from hashelld.core.settings import Settings
from hashelld.model.ids import NO_EPOCH, NO_VERSION, Incarnation, NodeId
from hashelld.wire.log import Electorate
from hashelld.wire.peer import BeatContent


NODE, PEER = NodeId("node1"), NodeId("node2")
SETTINGS = Settings(
    node=NODE, cluster_name="c", file_digest="", founding=Electorate(votes={NODE: 1, PEER: 1}), state_dir="/run/x"
)
CONTENT = BeatContent("", "", NO_EPOCH, NO_VERSION, (), is_quorate_dc=False, is_voter=True)


def presences(refused_ms: list[int], until_ms: int) -> dict[Presence, int]:
    """When the state of a peer changes that was last heard at 0 and whose host refuses beats at these times."""
    membership = Membership(SETTINGS, (PEER,), 0)
    membership.on_beat(0, HeardBeat(PEER, Incarnation(1, "a"), 1, 0, 0, CONTENT, 0))
    found: dict[Presence, int] = {}
    for now in range(0, until_ms, 50):
        if now in refused_ms:
            membership.on_refused(now, PEER)
        membership.on_time(now)
        found.setdefault(membership.presence(PEER), now)
    return found


@pytest.mark.parametrize(("hears", "after"), [((), Presence.LOST), ((NODE,), Presence.ALIVE)])
def test_a_peer_that_says_that_it_has_lost_this_node_is_lost_although_its_firewall_refuses(hears, after):
    membership = Membership(SETTINGS, (PEER,), 0)
    for number, now in enumerate(range(0, 601, 100), 1):
        said = replace(CONTENT, hears=hears if now == 600 else (NODE,))
        membership.on_refused(now, PEER)
        membership.on_beat(now, HeardBeat(PEER, Incarnation(1, "a"), number, 0, now, said, 0))
    assert membership.presence(PEER) is after


def test_a_node_that_was_paused_does_not_lose_its_peer_by_the_beats_that_have_waited():
    membership = Membership(SETTINGS, (PEER,), 0)
    membership.on_beat(0, HeardBeat(PEER, Incarnation(1, "a"), 1, 0, 0, replace(CONTENT, hears=(NODE,)), 0))
    membership.on_gap(5_000)
    membership.on_beat(5_001, HeardBeat(PEER, Incarnation(1, "a"), 50, 0, 5_001, CONTENT, 0))
    assert membership.presence(PEER) is Presence.SILENT


def test_the_wall_clock_of_a_peer_is_known_while_it_is_heard():
    membership = Membership(SETTINGS, (PEER,), 0)
    assert membership.wall_offset_ms(PEER) is None
    membership.on_beat(250, HeardBeat(PEER, Incarnation(1, "a"), 1, 200, 250, CONTENT, 1_000_250))
    assert membership.wall_offset_ms(PEER) == 1_000_000
    membership.on_time(5_000)
    assert membership.wall_offset_ms(PEER) is None


@pytest.mark.parametrize(
    ("behind_ms", "taken_ms"), [((0, 70), 0), ((70, 0), 0), ((0, 70, 70, 70, 70), 70), ((0, 60_000), 60_000)]
)
def test_a_late_beat_is_not_taken_for_a_clock_that_is_behind(behind_ms, taken_ms):
    """Else a stop on that node seems later than it was, and a move is recorded with an outage of 0 ms."""
    membership = Membership(SETTINGS, (PEER,), 0)
    for number, late_ms in enumerate(behind_ms, 1):
        now = number * 100
        beat = HeardBeat(PEER, Incarnation(1, "a"), number, now, now, CONTENT, 1_000_000 + now - late_ms)
        membership.on_beat(now, beat)
    assert membership.wall_offset_ms(PEER) == 1_000_000 - taken_ms


def test_a_silent_peer_is_lost_after_deadtime():
    assert presences([], 2_000)[Presence.LOST] == 600


@pytest.mark.parametrize("apart_ms", [100, 500, REFUSALS_APART_MS])
def test_a_peer_whose_host_refuses_beats_has_more_time(apart_ms):
    """Kernels report refusals at most once a second, much less often than beats are sent."""
    found = presences(list(range(100, 10_000, apart_ms)), 5_000)
    assert (found[Presence.SILENT], found[Presence.LOST]) == (600, 3_000)


def test_a_peer_is_lost_sooner_when_its_host_stops_answering():
    assert presences([100, 200, 300], 5_000)[Presence.LOST] == 300 + REFUSALS_APART_MS + 600
