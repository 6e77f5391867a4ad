"""Which peers are there, judged by their beats. All changes of a peer's presence are here.

The DC also loses a member whose beats have said for a deadtime that it misses the DC's messages. A node that misses a
peer's messages keeps asking for them, and every node answers. Otherwise two members would never notice that their link
works again, and one would fence the other as soon as it is DC.
"""

from __future__ import annotations

from enum import Enum
from typing import Final

import msgspec

from hashelld.core.events import HeardBeat
from hashelld.core.membership.heartbeats import MISSED_TOLERATED
from hashelld.core.membership.large_packets import narrow_peers
from hashelld.core.membership.silences import Silences
from hashelld.core.settings import Settings
from hashelld.model.ids import NO_INCARNATION, Incarnation, Millis, NodeId
from hashelld.wire.peer import BeatContent
from hashelld.wire.setup import Link


MESSAGES_STILL_FACTOR: Final = 4
"""A peer counts as lost if its beats arrive but no message has come for so many deadtimes."""
MESSAGES_STILL_MS_MIN: Final = 1_000
"""But no sooner than this, however short deadtime is: TCP takes 200 ms to repeat a lost packet."""
LOSSY_STILL_FACTOR: Final = 50
"""The same if many of its beats are lost: TCP is slow there, which is not the peer's fault."""
REFUSALS_APART_MS: Final = 1_000
"""A Linux kernel reports refused packets to an address no more often than this (net.ipv4.icmp_ratelimit)."""
CLOCK_BEATS: Final = 4
"""So many beats tell the time of a peer's clock."""
CLOCK_STEP_MS: Final = 500
"""If its clock seems to fall behind by this much at once, it was set back."""


class Presence(Enum):
    """What this node assumes about a peer."""

    NEVER = "never"  # Not heard since this daemon started.
    ALIVE = "alive"
    SUSPECT = "suspect"  # Silent for warntime.
    SILENT = "silent"  # Not heard, but its host answers: its daemon may come back, or belongs to another cluster.
    LOST = "lost"


_HEARD: Final = (Presence.ALIVE, Presence.SUSPECT)


class PresenceChanged(msgspec.Struct, frozen=True):
    """The presence of a peer changed, or its daemon was restarted."""

    peer: NodeId
    before: Presence
    after: Presence
    is_new_incarnation: bool = False


class _Peer:
    __slots__ = (
        "content",
        "deaf_ms",
        "echoed_ms",
        "expected_ms",
        "heard_ms",
        "incarnation",
        "is_still",
        "lossy_ms",
        "message_ms",
        "misses_beats",
        "presence",
        "refused_ms",
        "since_ms",
        "stalls",
        "unlisted_ms",
        "wall_offset_ms",
        "wall_offsets_ms",
    )

    def __init__(self, now: Millis) -> None:
        self.presence = Presence.NEVER
        self.incarnation = NO_INCARNATION
        self.content: BeatContent | None = None
        self.heard_ms: Millis | None = None
        """When the newest beat arrived that proves a connection in both directions."""
        self.echoed_ms: Millis | None = None
        """When this node sent the newest beat that the peer has echoed."""
        self.refused_ms: Millis | None = None
        self.misses_beats = False
        """Its beats arrive, but it has lost this node, because that one's beats do not."""
        self.message_ms: Millis = now
        self.is_still = False
        """Its beats arrive, but its messages do not: it counts as not heard until one arrives."""
        self.stalls = 0
        """How often that has begun, with any of its daemons, since large messages last passed both ways."""
        self.deaf_ms: Millis | None = None
        """Since when it has missed this node's messages, as its beats say."""
        self.unlisted_ms: Millis | None = None
        """Since when it has answered this node's beats as a DC that does not count this node as heard."""
        self.lossy_ms: Millis | None = None
        """When many of its newest beats were last lost on the way here."""
        self.expected_ms: Millis | None = None
        """Since when this node expects regular messages from the peer; None: it does not."""
        self.since_ms: Millis = now
        """Since when the presence has been what it is."""
        self.wall_offset_ms: int | None = None
        """Its clock minus this node's CLOCK_BOOTTIME, by the fastest of its newest beats."""
        self.wall_offsets_ms: tuple[int, ...] = ()
        """The same by each of these beats."""

    @property
    def late_since_ms(self) -> Millis | None:
        """When it was last heard, if its beats are late although its daemon has not ended."""
        is_late = self.presence is not Presence.ALIVE and self.refused_ms is None and not self.is_still
        return self.heard_ms if is_late else None

    def read_listing(self, beat: HeardBeat, own: NodeId) -> None:
        """Note whether the peer is a DC that does not name this node among those that it hears."""
        if not beat.content.is_quorate_dc or own in beat.content.hears:
            self.unlisted_ms = None
        elif self.unlisted_ms is None or self.presence not in _HEARD:
            self.unlisted_ms = beat.at_ms

    def read_clock(self, offset_ms: int) -> None:
        """A beat that was delayed makes the clock seem behind, so one such beat must not count."""
        recent = self.wall_offsets_ms[1 - CLOCK_BEATS :]
        if self.wall_offset_ms is not None and self.wall_offset_ms - offset_ms >= CLOCK_STEP_MS:
            recent = tuple(one for one in recent if one - offset_ms < CLOCK_STEP_MS)
        self.wall_offsets_ms = (*recent, offset_ms)
        self.wall_offset_ms = max(self.wall_offsets_ms)


class Membership:
    """The peers as one node sees them. Give it beats and the time; carry out what it returns."""

    def __init__(self, settings: Settings, peers: tuple[NodeId, ...], now: Millis) -> None:
        self._settings = settings
        self._peers = {peer: _Peer(now) for peer in peers}
        self.heard: frozenset[NodeId] = frozenset()
        """The peers that are connected in both directions."""
        self.foreign: frozenset[NodeId] = frozenset()
        """The peers whose daemons run with the store of another cluster. They are neither heard nor lost."""
        self.too_old: frozenset[NodeId] = frozenset()
        """The peers whose newest daemons are too old to work with this one."""
        self.key_addresses: dict[NodeId, str] = {}
        """The peers that reject this node's key, with their addresses."""
        self.links: tuple[Link, ...] = ()
        """Only for the status: presence does not depend on the link over which a peer is heard."""
        self.narrow: frozenset[NodeId] = frozenset()
        """The peers to which all links lose large packets."""
        self.unconnected: tuple[NodeId, ...] = ()
        """See `LinksHeard`."""
        self.is_isolated = False
        """See `NetworksSeen`."""
        self.reconnected_ms: Millis | None = None
        """When the network last came back: a lost peer was heard again, while no other one was."""
        self.silences = Silences(settings)
        self._quorate_dc_ms: Millis | None = None
        self._is_dc = False
        self.has_news = False
        """A beat has said something new since this was last set to False."""

    @property
    def peers(self) -> tuple[NodeId, ...]:
        """Every peer of hashelld.toml."""
        return tuple(self._peers)

    @property
    def known(self) -> frozenset[NodeId]:
        """The nodes that the connected peers hear."""
        contents = (self._peers[name].content for name in self.heard)
        return frozenset(name for content in contents if content is not None for name in content.hears)

    @property
    def near(self) -> frozenset[NodeId]:
        """The connected peers, and those whose hosts answer while their daemons restart."""
        return self.heard | {name for name in self._peers if self.is_restarting(name)}

    @property
    def leaving(self) -> frozenset[NodeId]:
        """The peers that said that they are about to end."""
        return frozenset(name for name, peer in self._peers.items() if _is_leaving(peer))

    def returning(self, now: Millis) -> frozenset[NodeId]:
        """The peers whose new daemon was heard a moment ago, and has not answered yet."""
        fresh_ms = now - self._settings.deadtime_ms
        found = ((name, peer.heard_ms) for name, peer in self._peers.items() if self.is_restarting(name))
        return frozenset(name for name, heard_ms in found if heard_ms is not None and heard_ms > fresh_ms)

    @property
    def quorate_dc_ms(self) -> Millis | None:
        """When a beat of a DC with a quorum was last heard; None: never."""
        return self._quorate_dc_ms

    @property
    def still(self) -> frozenset[NodeId]:
        """The peers that count as lost because no messages arrive."""
        return frozenset(name for name, peer in self._peers.items() if peer.is_still)

    def foreign_keys(self) -> dict[NodeId, str]:
        """The peers that use another cluster key, with their addresses. While keys are replaced, peers are heard."""
        return {peer: address for peer, address in self.key_addresses.items() if peer not in self.heard}

    def is_heard(self, peer: NodeId) -> bool:
        """Is the peer connected, in both directions?"""
        return peer in self.heard

    def is_one_way(self, peer: NodeId) -> bool:
        """Is the peer only lost because it has said that it has lost this node?"""
        found = self._peers[peer]
        return found.misses_beats or (
            found.content is not None and found.content.misses_messages and not found.is_still
        )

    def is_restarting(self, peer: NodeId) -> bool:
        """Is the peer silent, while its daemon may be back in a moment?"""
        return self.presence(peer) is Presence.SILENT and peer not in self.foreign

    def presence(self, peer: NodeId) -> Presence:
        """What is assumed about the peer; an unknown peer was never heard."""
        found = self._peers.get(peer)
        return found.presence if found is not None else Presence.NEVER

    def since_ms(self, peer: NodeId) -> Millis:
        """Since when its presence has been what it is; always, if hashelld.toml does not name the peer."""
        found = self._peers.get(peer)
        return found.since_ms if found is not None else 0

    def heard_ms(self, peer: NodeId) -> Millis | None:
        """When it was last heard."""
        return self._peers[peer].heard_ms

    def has_answered_since(self, peer: NodeId, moment_ms: Millis) -> bool:
        """Has it echoed a beat that was sent after this time? Then it was alive after this time."""
        echoed_ms = self._peers[peer].echoed_ms
        return echoed_ms is not None and echoed_ms > moment_ms

    def wall_offset_ms(self, peer: NodeId) -> int | None:
        """Its clock minus this node's CLOCK_BOOTTIME; None if it is not heard."""
        return self._peers[peer].wall_offset_ms if self.is_heard(peer) else None

    def last_wall_offset_ms(self, peer: NodeId) -> int | None:
        """The same as it was when the peer was heard last; None if it never was."""
        return self._peers[peer].wall_offset_ms

    def grace_ends_ms(self, peer: NodeId) -> Millis:
        """When a silent peer is lost at the latest, unless its daemon comes back."""
        found, settings = self._peers[peer], self._settings
        span_ms = settings.deadtime_ms if found.refused_ms is None else settings.restart_grace_ms
        return (found.since_ms if found.heard_ms is None else found.heard_ms) + span_ms

    def incarnation(self, peer: NodeId) -> Incarnation:
        """The newest incarnation heard."""
        found = self._peers.get(peer)
        return found.incarnation if found is not None else NO_INCARNATION

    def content(self, peer: NodeId) -> BeatContent | None:
        """What its newest beat said; None if it was never heard."""
        found = self._peers.get(peer)
        return found.content if found is not None else None

    def quorate_dc(self) -> NodeId | None:
        """The connected peer that says that it is DC and has a quorum; if there are several, the one with the highest
        epoch.

        A DC that has lost this node does not count, even if its beats arrive: it takes over what runs here.
        """
        found = [
            (peer.content.promised, name)
            for name, peer in self._peers.items()
            if name in self.heard and peer.content is not None and peer.content.is_quorate_dc
            if not self._has_lost_us(peer)
        ]
        return max(found)[1] if found else None

    def _has_lost_us(self, peer: _Peer) -> bool:
        if peer.unlisted_ms is None or peer.heard_ms is None:
            return False
        return peer.heard_ms - peer.unlisted_ms >= self._settings.deadtime_ms

    def on_beat(self, now: Millis, beat: HeardBeat, cluster: str = "") -> list[PresenceChanged]:
        """A beat arrived. If it does not echo a recent beat of ours, the peer lives, but may not hear us.

        `cluster` is the id of this node's cluster, if that is certain.
        """
        peer = self._peers.get(beat.sender)
        if peer is None or beat.incarnation.counter < peer.incarnation.counter:
            return []
        is_new = beat.incarnation != peer.incarnation
        if is_new:
            peer.incarnation, peer.message_ms, peer.misses_beats = beat.incarnation, now, False
            peer.is_still = self.needs_large_pulse(beat.sender)
            peer.expected_ms = now if peer.expected_ms is not None else None
            peer.refused_ms = now  # Its daemon is back: restart_grace applies now, not the silence.
        has_turned_deaf = (is_new or peer.content != beat.content) and self._take_content(peer, beat, is_new=is_new)
        if beat.content.is_foreign_to(cluster):
            return self._on_foreign_beat(now, beat.sender, peer, is_new=is_new)
        if is_new:
            self.foreign -= {beat.sender}
        if beat.missed > MISSED_TOLERATED:
            peer.lossy_ms = now
        is_fresh = now - beat.at_ms < self._settings.deadtime_ms
        is_echo_fresh = beat.echoed_ms is not None and now - beat.echoed_ms < self._settings.deadtime_ms
        if not (is_fresh and is_echo_fresh):
            if not is_new:
                return self._on_old_echo(now, peer, beat) if is_fresh else []
            peer.heard_ms = now  # It lives, whatever happened to its earlier incarnation.
            return self._moved(now, beat.sender, peer, Presence.SILENT, is_new=True)
        if has_turned_deaf:
            peer.deaf_ms = now  # It echoes the beats of this node, so it can only miss its messages.
        self.silences.on_heard(beat, peer.late_since_ms)
        peer.heard_ms, peer.echoed_ms, peer.refused_ms, peer.misses_beats = beat.at_ms, beat.echoed_ms, None, False
        peer.read_clock(beat.wall_ms - beat.at_ms)
        if beat.content.is_quorate_dc:
            self._quorate_dc_ms = beat.at_ms
        peer.read_listing(beat, self._settings.node)
        return self._judge(now, beat.sender, peer, is_new=is_new)

    def _on_old_echo(self, now: Millis, peer: _Peer, beat: HeardBeat) -> list[PresenceChanged]:
        """A peer that has not heard this node for deadtime, and says that it has lost it, is lost at once.

        Its beats have counted until now. If the silence only began here, the node that hears nothing would be a whole
        deadtime ahead, and would fence the other one in spite of any delay. Its daemon runs, so it gets no grace.
        """
        if peer.presence not in _HEARD or beat.echoed_ms is None or self._settings.node in beat.content.hears:
            return []
        peer.misses_beats = True
        return self._moved(now, beat.sender, peer, Presence.LOST)

    def _on_foreign_beat(self, now: Millis, name: NodeId, peer: _Peer, *, is_new: bool) -> list[PresenceChanged]:
        """It only proves that the node is alive (hashelld-safety(7), A node of another cluster gives no quorum)."""
        is_known = name in self.foreign and not is_new
        self.foreign |= {name}
        peer.heard_ms, peer.refused_ms, peer.misses_beats = now, None, False
        return [] if is_known else self._moved(now, name, peer, Presence.SILENT, is_new=is_new)

    def _take_content(self, peer: _Peer, beat: HeardBeat, *, is_new: bool) -> bool:
        """A beat says something new. Returns whether the peer, which is not DC, has just stopped hearing this node."""
        self.has_news = True
        had_heard = not is_new and peer.content is not None and self._settings.node in peer.content.hears
        peer.content = beat.content
        if beat.content.is_too_old:
            self.too_old |= {beat.sender}
        else:
            self.too_old -= {beat.sender}
        hears = self._settings.node in beat.content.hears
        if hears and peer.deaf_ms is not None and self._is_dc and peer.message_ms > peer.since_ms:
            peer.is_still = False
        if hears or is_new:
            peer.deaf_ms = None
        return had_heard and not hears and not beat.content.is_quorate_dc

    def on_refused(self, now: Millis, peer: NodeId, *, has_left: bool = False) -> None:
        """The peer's kernel answered that no daemon is listening: if the peer was about to leave, it has left."""
        found = self._peers.get(peer)
        if found is None:
            return
        found.refused_ms = now
        if found.presence in _HEARD and (has_left or _is_leaving(found)):
            found.heard_ms = now - self._settings.deadtime_ms

    def on_links(self, links: tuple[Link, ...], unconnected: tuple[NodeId, ...] = ()) -> None:
        """The state of a link has changed."""
        self.links, self.narrow, self.unconnected = links, narrow_peers(links), unconnected

    def needs_large_pulse(self, peer: NodeId) -> bool:
        """Do the peer's messages stand still on narrow links, or for the second time?

        Then it stays lost until large ones pass both ways. Each new connection carries small messages, up to the first
        large one. If they counted, the peer would come and go for ever, and be fenced again after each boot.
        """
        found = self._peers.get(peer)
        if found is None or not found.is_still:
            return False
        return peer in self.narrow or found.stalls > 1

    def on_message(self, now: Millis, peer: NodeId, *, answers_large_pulse: bool = False) -> None:
        """A message of the peer was accepted."""
        found = self._peers.get(peer)
        if found is None or (self.needs_large_pulse(peer) and not answers_large_pulse):
            return
        found.message_ms = now
        if answers_large_pulse:
            found.stalls = 0
        if found.is_still and found.deaf_ms is not None:
            if self._is_dc:
                return  # Its beats will say when it hears the DC again. Otherwise each pulse would end the loss.
            found.deaf_ms = now  # The link may work again: it has to hear this node before it can say so.
        found.is_still = False

    def expect_messages(self, now: Millis, peers: frozenset[NodeId], *, is_dc: bool = False) -> None:
        """From now on, these peers are expected to send messages regularly, and no others."""
        self._is_dc = is_dc
        for name, peer in self._peers.items():
            if name not in peers:
                peer.expected_ms = None
            elif peer.expected_ms is None:
                peer.expected_ms = now
                if is_dc and peer.content is not None and self._settings.node not in peer.content.hears:
                    peer.deaf_ms = now  # It may have begun to miss this node's messages under another DC.

    def on_gap(self, now: Millis) -> list[PresenceChanged]:
        """This node was not running for a while: no peer counts as heard until a fresh beat proves it, and none as lost
        yet.
        """
        changes = []
        self._quorate_dc_ms = now if self._quorate_dc_ms is not None else None
        for name, peer in self._peers.items():
            peer.message_ms = now
            if peer.expected_ms is not None:
                peer.expected_ms = now
            if name in self.heard:
                peer.heard_ms = now
                changes += self._moved(now, name, peer, Presence.SILENT)
        return changes

    def on_time(self, now: Millis) -> list[PresenceChanged]:
        """Update the presence of all peers after some time has passed."""
        return [change for name, peer in self._peers.items() for change in self._judge(now, name, peer)]

    def deadline(self) -> Millis | None:
        """When the presence of a peer may change without a beat."""
        return min((m for m in map(self._changes_ms, self._peers.values()) if m is not None), default=None)

    def _changes_ms(self, peer: _Peer) -> Millis | None:
        presence, heard_ms = peer.presence, peer.heard_ms
        if heard_ms is None or presence is Presence.LOST or presence is Presence.NEVER:
            return None
        if presence is Presence.SILENT:
            return self._lost_ms(peer)
        settings = self._settings
        silent_ms = heard_ms + (settings.warntime_ms if presence is Presence.ALIVE else settings.deadtime_ms)
        return silent_ms if peer.expected_ms is None else min(silent_ms, self._still_ms(peer))

    def _still_ms(self, peer: _Peer) -> Millis:
        """When it is lost because messages do not arrive, in either direction."""
        deadtime_ms = self._settings.deadtime_ms
        if peer.deaf_ms is not None:
            return max(peer.deaf_ms, peer.expected_ms or 0) + deadtime_ms
        since_ms = max(peer.message_ms, peer.expected_ms or 0)
        patience_ms = message_patience_ms(deadtime_ms)
        if peer.lossy_ms is None or peer.lossy_ms < since_ms:
            return since_ms + patience_ms
        return min(peer.lossy_ms + patience_ms, since_ms + LOSSY_STILL_FACTOR * deadtime_ms)

    def _lost_ms(self, peer: _Peer) -> Millis:
        """When silence makes it lost; if the host answers for its daemon, it gets restart_grace."""
        assert peer.heard_ms is not None
        settings = self._settings
        if peer.refused_ms is None:
            return peer.heard_ms + settings.deadtime_ms
        refusing = peer.refused_ms + REFUSALS_APART_MS + settings.deadtime_ms
        answering = min(refusing, peer.heard_ms + settings.restart_grace_ms)
        return max(peer.heard_ms + settings.deadtime_ms, answering)

    def _judge(self, now: Millis, name: NodeId, peer: _Peer, *, is_new: bool = False) -> list[PresenceChanged]:
        if peer.heard_ms is None or peer.misses_beats:
            return []
        silence_ms = now - peer.heard_ms
        if silence_ms >= self._settings.deadtime_ms:
            after = Presence.LOST if now >= self._lost_ms(peer) else Presence.SILENT
            if peer.presence is Presence.LOST:
                after = Presence.LOST
        elif name in self.foreign:
            return []
        elif peer.is_still or (peer.expected_ms is not None and now >= self._still_ms(peer)):
            peer.stalls += not peer.is_still
            after, peer.is_still = Presence.LOST, True
        elif (
            peer.content is not None
            and peer.content.misses_messages
            and self._settings.node not in self._settings.remotes
        ):
            after = Presence.LOST
        elif peer.presence is Presence.SILENT and peer.heard_ms <= peer.since_ms and not is_new:
            return []  # Still waiting for the first fresh beat after a gap.
        else:
            after = Presence.ALIVE if silence_ms < self._settings.warntime_ms else Presence.SUSPECT
        if after is peer.presence and not is_new:
            return []
        return self._moved(now, name, peer, after, is_new=is_new)

    def _moved(
        self, now: Millis, name: NodeId, peer: _Peer, after: Presence, *, is_new: bool = False
    ) -> list[PresenceChanged]:
        before, peer.presence = peer.presence, after
        if before is Presence.LOST and after in _HEARD and not (self.heard or is_new):
            self.reconnected_ms = now
        self.heard = self.heard | {name} if after in _HEARD else self.heard - {name}
        if after is Presence.LOST:
            self.foreign -= {name}
        if before is not after or is_new:
            peer.since_ms = now
        return [PresenceChanged(name, before, after, is_new)]


def message_patience_ms(deadtime_ms: Millis) -> Millis:
    """How long a peer whose beats arrive may be without messages."""
    return max(MESSAGES_STILL_FACTOR * deadtime_ms, MESSAGES_STILL_MS_MIN)


def _is_leaving(peer: _Peer) -> bool:
    return peer.content is not None and peer.content.is_leaving
