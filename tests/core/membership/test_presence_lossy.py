"""A lossy network: while beats are lost, a peer may be without messages for longer before it counts as lost."""

from __future__ import annotations

import msgspec

from hashelld.core.events import HeardBeat
from hashelld.core.membership.heartbeats import MISSED_TOLERATED
from hashelld.core.membership.presence import LOSSY_STILL_FACTOR, MESSAGES_STILL_FACTOR, Membership, Presence
from hashelld.core.settings import Settings
from hashelld.model.ids import NO_EPOCH, NO_VERSION, Incarnation, NodeId
from hashelld.wire.log import Electorate
from hashelld.wire.peer import BeatContent


NODE, PEER = NodeId("node1"), NodeId("node2")
SETTINGS = Settings(
    node=NODE, cluster_name="c", file_digest="", founding=Electorate(votes={NODE: 1, PEER: 1}), state_dir="/run/x"
)
CONTENT = BeatContent("", "", NO_EPOCH, NO_VERSION, (), is_quorate_dc=False, is_voter=True)
STEP_MS = 100
LOSSY = MISSED_TOLERATED + 1


def lost_after_ms(missed: list[int], settings: Settings = SETTINGS) -> int:
    """When a peer that sends beats but no messages is lost; of its newest beats so many are `missed`, beat by beat."""
    membership = Membership(settings, (PEER,), 0)
    now = 0
    for number in range(1, 10_000):
        at = missed[min(number - 1, len(missed) - 1)]
        membership.on_beat(now, HeardBeat(PEER, Incarnation(1, "a"), number, now, now, CONTENT, 0, at))
        membership.expect_messages(now, frozenset({PEER}))
        if membership.presence(PEER) is Presence.LOST:
            return now
        now += STEP_MS
    raise AssertionError("never lost")


def test_short_timers_leave_tcp_the_time_to_repeat_a_packet_several_times():
    fast = msgspec.structs.replace(SETTINGS, keepalive_ms=20, warntime_ms=60, deadtime_ms=120)
    assert lost_after_ms([0], fast) == 1_000


def test_a_peer_without_messages_is_lost():
    assert lost_after_ms([0]) == MESSAGES_STILL_FACTOR * SETTINGS.deadtime_ms
    assert lost_after_ms([MISSED_TOLERATED]) == MESSAGES_STILL_FACTOR * SETTINGS.deadtime_ms


def test_a_peer_without_messages_is_lost_later_on_a_lossy_network():
    assert lost_after_ms([LOSSY]) == LOSSY_STILL_FACTOR * SETTINGS.deadtime_ms


def test_a_network_stays_lossy_after_a_moment_without_loss():
    assert lost_after_ms([LOSSY, 0, 0, 0, 0] * 2_000) == LOSSY_STILL_FACTOR * SETTINGS.deadtime_ms


def test_messages_are_expected_again_once_the_network_recovers():
    spell = 50
    assert lost_after_ms([LOSSY] * spell + [0]) == (spell - 1) * STEP_MS + MESSAGES_STILL_FACTOR * SETTINGS.deadtime_ms
