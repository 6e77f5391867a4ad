"""Force-start: the administrator declares all nodes off that are not connected, and the connected ones vote alone.

This is for a cluster that has lost its quorum for good (hashelld-arbitration(7), FORCE-START). Nothing checks that the
other nodes are off, and changes that only they had stored are lost. These rules limit the damage:

- It is refused while a DC with a quorum is heard.
- Every connected voter with an intact store has to vote, by the usual rules. So none of them has a newer log than the
  new DC.
- The request ends if a DC is heard, a voter goes, the daemon is blocked, or initdead has passed. The administrator's
  word is for the situation of that moment, and must not take effect in a later one.
- The log records who forced the start, and the newest version that each missing node was known to have.
"""

from __future__ import annotations

from typing import Final

import msgspec

from hashelld.core.clients.connections import Clients, Origin
from hashelld.core.consensus.election import Election, Stage
from hashelld.core.consensus.two_node import Confirmed
from hashelld.core.log import members_of
from hashelld.core.state import NodeState
from hashelld.model.ids import NO_VERSION, Millis, NodeId, Version
from hashelld.wire.client import Answer, Done, ForceStart, Refused
from hashelld.wire.log import Author, ElectorateChange


NUMBER_STEP: Final = 1_000
"""A forced epoch is so far above all known ones. The missing nodes may have held elections that nobody here knows of;
if their epoch were the higher one, their log could replace the forced one when they return.
"""


class _Attempt:
    """A force-start under way."""

    __slots__ = ("author", "end_ms", "has_stood", "origin", "voters")

    def __init__(self, author: Author, origin: Origin, voters: frozenset[NodeId], end_ms: Millis) -> None:
        self.author = author
        self.origin = origin
        self.voters = voters
        self.end_ms = end_ms
        self.has_stood = False
        """The number has been raised by `NUMBER_STEP` already: further attempts raise it by one."""


class Forced(msgspec.Struct, frozen=True):
    """What the new DC begins with."""

    change: ElectorateChange
    confirmed: tuple[Confirmed, ...]
    """The nodes that are declared off. The new DC takes their resources over without fencing them."""
    origin: Origin
    told: str
    """What the user is told once the change is acknowledged."""


class ForcedStart:
    """The force-start of one node: begun by a shell, over when this node is DC or when it takes too long."""

    def __init__(self, state: NodeState, election: Election, clients: Clients) -> None:
        self._state = state
        self._election = election
        self._clients = clients
        self._wish: _Attempt | None = None

    def on_request(
        self, now: Millis, author: Author, request: ForceStart, origin: Origin, dc: NodeId | None
    ) -> Answer | None:
        """Begin a force-start, refuse it, or tell what it would lose. `dc` is the DC that this node hears.

        None: it has begun, and the shell gets its answer later.
        """
        voters = self._present()
        refused = self._refusal(voters, dc)
        if refused is not None:
            return refused
        if request.is_question:
            return Done(self._question(voters))
        state = self._state
        self._wish = _Attempt(author, origin, voters, now + state.settings.initdead_ms)
        state.note("force.begun", user=author.user, uid=author.uid, voters=" ".join(sorted(voters)))
        return None

    def go_on(self, now: Millis) -> bool:
        """Ask for the votes of the connected nodes, again if some were missing. False: no force-start is under way."""
        wish, election = self._wish, self._election
        if wish is None:
            return False
        if now >= wish.end_ms or not wish.voters <= self._present():
            election.rest()
            text = f"not all of {' '.join(sorted(wish.voters))} voted: one of them has a newer log, or is gone"
            self._end(Refused("no-quorum", text, ("try again, or on another node",)))
            return False
        if election.stage is not Stage.CANDIDATE or not election.is_waiting(now):
            election.stand_forced(now, wish.voters, step=1 if wish.has_stood else NUMBER_STEP)
            wish.has_stood = True
        return True

    def rest(self, why: str) -> None:
        """Give the force-start up, because a DC with a quorum is heard or this daemon was blocked."""
        if self._wish is not None:
            self._end(Refused("invalid", f"{why}; nothing was changed"))

    def take(self) -> Forced | None:
        """This node is elected: what it begins with as DC; None if it was not a force-start.

        Call this before `Election.end`, which forgets that the candidacy was forced.
        """
        wish, state = self._wish, self._state
        if wish is None or not self._election.is_forced:
            return None
        tail = state.log.tail
        assert tail is not None
        known = members_of(tail)
        votes = {name: known.get(name, 1) for name in sorted(wish.voters)}
        if not sum(votes.values()):  # An electorate without any vote could never have a quorum.
            votes[state.node] = 1
        absent = [name for name in self._absent() if not state.off_nodes.is_off(name)]
        by = f"admin {wish.author.user}, force-start"
        reason = f"force-start, declared off: {', '.join(self._told(name) for name in absent) or 'nobody'}"
        change = ElectorateChange(
            tail.electorate.with_votes(votes), reason, author=wish.author.signature(), is_forced=True
        )
        state.note("force.done", voters=" ".join(votes), absent=" ".join(absent))
        self._wish = None
        confirmed = tuple(Confirmed(name, state.incarnation_of(name), by) for name in absent)
        text = f"{' '.join(votes)} {'continues' if len(votes) == 1 else 'continue'} alone; {reason}"
        return Forced(change, confirmed, wish.origin, text)

    def _end(self, answer: Answer) -> None:
        wish, self._wish = self._wish, None
        if wish is not None:
            self._clients.answer(wish.origin, answer)

    def _present(self) -> frozenset[NodeId]:
        """Which nodes would vote: this one, and the connected voters that have lost no stored data."""
        state = self._state
        heard = state.membership.heard & state.electorate.votes.keys()
        return frozenset({state.node, *(name for name in heard if not state.is_forgetful(name))})

    def _absent(self) -> list[NodeId]:
        """The other nodes that may run something and are not connected. One that was off may have started since."""
        state = self._state
        return sorted({*state.members, *state.electorate.votes} - {state.node, *state.membership.heard})

    def _refusal(self, voters: frozenset[NodeId], dc: NodeId | None) -> Refused | None:
        state = self._state
        others = sorted(voters - {state.node})
        if dc is not None:
            return Refused("invalid", f"the DC {dc} has a quorum: force-start is not needed")
        if state.is_remote(state.node):
            text = f"{state.node} is a remote node, which is never DC"
            return Refused("invalid", text, (f"run this on a full node: {' '.join(sorted(state.electorate.votes))}",))
        if state.log.is_empty:
            text = "this node's store is empty: it has no configuration to continue with"
            advice = (
                "run this on a node that has one; to create a new cluster, start the nodes that hashelld.toml names"
            )
            after_damage = "run this on a node that has one, or see hashell-troubleshooting(7), The store is damaged"
            return Refused("invalid", text, (after_damage if state.was_set_aside else advice,))
        if state.is_spare_arbiter(state.node):
            return Refused("invalid", f"{state.node} is an arbiter without a vote: run this on a node of the cluster")
        if self._wish is not None:
            return Refused("busy", "a force-start is already under way on this node")
        if state.is_leaving:
            return Refused("invalid", "this node is leaving the cluster")
        newer = [name for name in others if self._newest(name) > state.log.version]
        is_outside = state.node not in state.electorate.votes or not state.may_vote
        if newer or (others and is_outside):
            better = newer[0] if newer else others[0]
            why = "has a newer configuration" if newer else "votes, and this node does not"
            return Refused("invalid", f"{better} is connected and {why}: run this there")
        return None

    def _question(self, voters: frozenset[NodeId]) -> str:
        """Which nodes are declared off, and what may be lost."""
        state = self._state
        names = " ".join(sorted(voters))
        lines = [f"{names} would vote alone, with version {state.log.version}."]
        if state.damaged_file and not state.may_vote:
            lines.append("This node's store was damaged: changes after that version are lost.")
        ahead = (name for name in sorted(state.membership.heard - voters) if self._newest(name) > state.log.version)
        lines += [f"Connected, but without a vote; its newer changes are lost: {self._told(name)}" for name in ahead]
        lines += [f"Taken to be off: {self._told(name)}" for name in self._absent()]
        return "\n".join(lines)

    def _told(self, name: NodeId) -> str:
        """A missing node and its version, for people: `n2 (newest known 3.n2:41, 2 more than here)`."""
        newest, own = self._newest(name), self._state.log.version
        if newest == NO_VERSION:
            return f"{name} (version unknown)"
        more = newest.serial - own.serial
        lead = (
            f", {more} more than here"
            if newest > own and more > 0
            else ", different from this node's"
            if newest > own
            else ""
        )
        return f"{name} (newest known {newest}{lead})"

    def _newest(self, name: NodeId) -> Version:
        """The newest version that this node knows a peer to have stored."""
        state = self._state
        content, known = state.membership.content(name), state.remembered.get(name)
        versions = [report.stored for report in (content, known) if report is not None]
        return max(versions, default=NO_VERSION)
