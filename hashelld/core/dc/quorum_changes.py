"""Changes of votes and modes that an administrator asks for. Each is one entry of the log.

- A change is refused while the one before it is not acknowledged (hashelld-safety(7), Both electorates agree to a
  change).
- The administrator is told of success only when the entry is acknowledged. If the DC's epoch ends before, the answer is
  that the outcome is unknown.
- `no-quorum-policy=ignore` never replaces a quorum. Setting it in a cluster of two without an arbiter switches
  `two_node` on, by an entry like any other (hashelld-safety(7), No policy replaces a quorum).
"""

from __future__ import annotations

from hashelld.cib.properties import properties
from hashelld.core.clients.connections import Origin
from hashelld.core.dc.nodes import ClusterNodes
from hashelld.core.dc.voters import Voters
from hashelld.core.quorum.electorate import is_pair_without_mode, told_change
from hashelld.core.state import NodeState
from hashelld.takeover.electorate import NotPossible, changed, check_remotes
from hashelld.wire.client import Answer, ChangeQuorum, Done, Refused
from hashelld.wire.log import Author, ElectorateChange, Entry


class QuorumChanges:
    """Orders the changes, and answers those who asked for them."""

    def __init__(self, state: NodeState, cluster_nodes: ClusterNodes, voters: Voters) -> None:
        self._state = state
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

    def on_request(self, wall_ms: int, author: Author, request: ChangeQuorum, origin: Origin) -> Answer | None:
        """An answer at once, or None: the answer comes when quorums of both electorates have stored the entry."""
        if not self._nodes.replication.has_barrier:
            return Refused("no-dc", "the DC is not ready yet; nothing was changed, try again")
        if not self._voters.may_change:
            text = "another change of votes or modes is not complete yet; nothing was changed"
            return Refused("busy", text, ("try again; cluster quorum shows which node is missing",))
        before, sound = self._state.electorate, self._voters.sound
        try:
            check_remotes(request, self._state.remotes)
            after = changed(before, request, sound, before.votes.keys() & self._state.membership.heard - sound)
        except NotPossible as refusal:
            return Refused("invalid", f"{refusal}; nothing was changed")
        description = told_change(before, after)
        if not description:
            return Done("the votes and modes have these values already")
        self._is_pair_asked = False
        change = ElectorateChange(after, description, author=author.signature())
        self._state.note(
            "request.done",
            user=author.user,
            uid=author.uid,
            pid=author.pid,
            at=author.node,
            what=f"quorum: {description}",
        )
        version = self._voters.order(change, wall_ms)
        self.expect(version.serial, origin, description)
        return None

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
        return answers
