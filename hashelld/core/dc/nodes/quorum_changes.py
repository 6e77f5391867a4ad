"""Changes of votes and modes that an administrator asks for. Each is one entry of the log.

- A change is refused while the one before it is not acknowledged (hashelld-safety(7), Both electorates agree to a
  change).
- The administrator is told of success only when the entry is acknowledged. If the DC's epoch ends before, the answer is
  that the outcome is unknown.
- A request about an arbiter or a quorum disk waits, for a limited time, until that is ready (`consensus.new_arbiters`).
  It is judged anew each time, because the cluster may change meanwhile.
- `no-quorum-policy=ignore` never replaces a quorum. Setting it in a cluster of two without an arbiter switches
  `two_node` on, by an entry like any other (hashelld-safety(7), No policy replaces a quorum).
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final, NamedTuple

from msgspec.structs import replace

from hashelld.cib.properties import properties
from hashelld.core.clients.connections import Origin
from hashelld.core.consensus.new_arbiters import arbiter_awaits, disk_awaits, refusal_of_dc
from hashelld.core.consensus.quorum_disk import QuorumDiskVote
from hashelld.core.dc.nodes.nodes import ClusterNodes
from hashelld.core.dc.nodes.voters import Voters
from hashelld.core.quorum.electorate import is_pair_without_mode, told_change, told_consequence
from hashelld.core.state import NodeState
from hashelld.model.ids import Millis, Version
from hashelld.takeover.electorate import NotPossible, changed, check_remotes
from hashelld.wire.client import Answer, ChangeQuorum, Done, Refused
from hashelld.wire.log import Author, Electorate, ElectorateChange, Entry


READY_MS: Final = 10_000
"""A request waits so long for a new arbiter, or `warntime` if that is longer, and for a disk `_ROUNDS` of its intervals
more. Then it is refused and can be repeated: the arbiter goes on storing the log.
"""
_ROUNDS: Final = 4
_LOOK_MS: Final = 100
"""How often a waiting request is looked at. It only sets a pace."""
_BUSY: Final = Refused(
    "busy",
    "another change of votes or modes is not complete yet; nothing was changed",
    ("try again; cluster quorum shows which node is missing",),
)


class _PendingChange(NamedTuple):
    """A request for which no entry is ordered yet."""

    author: Author
    request: ChangeQuorum
    origin: Origin
    asked_ms: Millis
    version: Version
    """The newest acknowledged version at that time."""


class QuorumChanges:
    """Orders the changes, and answers those who asked for them."""

    def __init__(self, state: NodeState, disk: QuorumDiskVote, cluster_nodes: ClusterNodes, voters: Voters) -> None:
        self._state = state
        self._disk = disk
        self._wish: _PendingChange | None = None
        self._nodes = cluster_nodes
        self._voters = voters
        self._waiting: dict[int, tuple[Origin, str]] = {}
        """By the serial of an entry: the shell that waits for it, and the text of the answer."""
        self._policy: str | None = None
        """The last no-quorum-policy that this DC has seen; None if it has seen none yet.

        The first value is no change. Otherwise every new DC would switch `two_node` on again after an administrator has
        switched it off.
        """
        self._is_pair_asked = False
        """The policy became `ignore`, and `two_node` waits until all voters are connected with intact stores."""

    def on_request(self, now: Millis, author: Author, request: ChangeQuorum, origin: Origin) -> Answer | None:
        """An answer at once, or None: the answer comes when quorums of both electorates have stored the entry."""
        if not self._nodes.replication.has_barrier:
            return Refused("no-dc", "the DC is not ready yet; nothing was changed, try again")
        if not self._voters.may_change or self._wish is not None:
            return _BUSY
        return self._go_on(now, _PendingChange(author, request, origin, now, self._state.log.acknowledged))

    def on_time(self, now: Millis) -> list[tuple[Origin, Answer]]:
        """Go on with the request that waits; returns its answer if it is refused."""
        wish, self._wish = self._wish, None
        answer = None if wish is None else self._go_on(now, wish)
        return [] if wish is None or answer is None else [(wish.origin, answer)]

    def deadline(self, now: Millis) -> Millis | None:
        """When to look again whether a request still has to wait."""
        return None if self._wish is None else now + _LOOK_MS

    def _go_on(self, now: Millis, wish: _PendingChange) -> Answer | None:
        """Refuse the request, order its entry, or let it wait."""
        state, request = self._state, wish.request
        if not self._voters.may_change:
            return _BUSY
        if refused := refusal_of_dc(state, request):
            return refused
        if request.disk:
            request = replace(request, disk=self._disk.uuid or request.disk)  # Without a uuid, it is not ready.
        before, sound = state.electorate, self._voters.sound
        try:
            check_remotes(request, state.remotes)
            after = changed(before, request, sound, before.votes.keys() & state.membership.heard - sound)
        except NotPossible as refusal:
            return Refused("invalid", f"{refusal}; nothing was changed")
        if not told_change(before, after):
            return Done("the votes and modes have these values already")
        awaited = next(self._awaited(wish, after), "") if request.is_about_arbiters else ""
        if not awaited:
            self._order(now, wish, after)
        elif now < wish.asked_ms + self._patience_ms(request):
            self._wish = wish
        else:
            return Refused("busy", f"{awaited}; nothing was changed")
        return None

    def _patience_ms(self, request: ChangeQuorum) -> Millis:
        settings = self._state.settings
        rounds_ms = _ROUNDS * settings.disk.interval_ms if request.disk and settings.disk is not None else 0
        return max(READY_MS, settings.warntime_ms) + rounds_ms

    def _awaited(self, wish: _PendingChange, after: Electorate) -> Iterator[str]:
        """What is missing. The voters have to be heard anew: a pair cannot complete the change with a dead node."""
        state, before, new = self._state, self._state.electorate, after.network_arbiter
        if new is not None and new != before.network_arbiter:
            yield from arbiter_awaits(state, self._nodes.replication, new, wish.version)
        if after.arbiter is not None and after.arbiter != before.arbiter:
            yield from disk_awaits(state, self._disk, wish.asked_ms, wish.version)
        for node in sorted(state.membership.heard & after.votes.keys()):
            if not state.membership.has_answered_since(node, wish.asked_ms):
                yield f"{node} does not answer"

    def _order(self, now: Millis, wish: _PendingChange, after: Electorate) -> None:
        before, author = self._state.electorate, wish.author
        description = told_change(before, after)
        self._is_pair_asked = False
        change = ElectorateChange(after, description, author=author.signature())
        for node in after.votes.keys() - before.votes.keys():
            self._state.readmitted(node)  # A new arbiter may have the name of an earlier one.
        self._state.note(
            "request.done",
            user=author.user,
            uid=author.uid,
            pid=author.pid,
            at=author.node,
            what=f"quorum: {description}",
        )
        version = self._voters.order(change, now + self._state.wall_offset_ms)
        consequence = told_consequence(before, after)
        self.expect(version.serial, wish.origin, f"{description}; {consequence}" if consequence else description)

    def follow_policy(self, wall_ms: int) -> None:
        """Switch two_node on when no-quorum-policy=ignore is set, so that either of two nodes can continue alone.

        The policy alone does not make a quorum: two_node makes sure that the other node is off, or has left. Only a
        change of the policy has this effect, so that two_node stays off if it is switched off later.
        """
        state, electorate = self._state, self._state.electorate
        if not self._voters.may_change:
            return
        before, self._policy = self._policy, properties(state.log.cib).no_quorum_policy
        if self._policy != before:
            self._is_pair_asked = before is not None and self._policy == "ignore"
        if not self._is_pair_asked or not self._voters.sound >= electorate.votes.keys():
            return
        self._is_pair_asked = False
        if not is_pair_without_mode(electorate):
            return
        after = changed(electorate, ChangeQuorum(two_node=True), self._voters.sound)
        reason = "two_node on, because no-quorum-policy=ignore was set"
        self._voters.order(ElectorateChange(after, reason), wall_ms)

    def expect(self, serial: int, origin: Origin, text: str) -> None:
        """Answer a shell with this text when the entry with this serial is acknowledged."""
        self._waiting[serial] = (origin, text)

    def on_acknowledged(self, entry: Entry) -> list[tuple[Origin, Answer]]:
        """The answer that became possible with an acknowledged entry."""
        waiting = self._waiting.pop(entry.version.serial, None)
        return [] if waiting is None else [(waiting[0], Done(waiting[1]))]

    def end(self) -> list[tuple[Origin, Answer]]:
        """This node is no longer DC: the outcome of what is waiting is unknown."""
        text = "the DC was replaced before the change was complete; it is unknown whether votes and modes were changed"
        answers: list[tuple[Origin, Answer]] = [(origin, Refused("lost", text)) for origin, _ in self._waiting.values()]
        self._waiting.clear()
        if self._wish is not None:
            answers.append((self._wish.origin, Refused("no-dc", "the DC was replaced; nothing was changed, try again")))
        return answers
