"""Who votes now, and what a side of the cluster may do without the others."""

from __future__ import annotations

from collections.abc import Set as AbstractSet

from hashelld.model.ids import NodeId
from hashelld.takeover.votes import NOBODY, Decision, Verdict, arbiter_of, holds_most, judge, needed
from hashelld.wire.client import StatusIs
from hashelld.wire.log import DISK, Electorate
from hashelld.wire.setup import Setup


class Voters:
    """The electorate of a cluster, with its arbiter and ping nodes."""

    def __init__(self, status: StatusIs, members: AbstractSet[NodeId] | None = None) -> None:
        """`members`: the nodes that are online; by default, as the status says."""
        members = {view.node for view in status.nodes if view.online} if members is None else members
        self._status = status
        setup = status.setup
        self.electorate = electorate_of(status)
        self.disk = NodeId(self.electorate.arbiter) if self.electorate.arbiter is not None else None
        self.arbiter = self.electorate.network_arbiter or self.disk
        """The voter that runs nothing."""
        self.arbiter_called = "the quorum disk" if self.arbiter == self.disk else f"the arbiter {self.arbiter}"
        self._checks = status.checks
        self._candidates = frozenset(members).difference(status.quorum.remotes, [self.arbiter])
        self._with_arbiter = frozenset(filter(self._reaches_arbiter, self._candidates if self.arbiter else ()))
        self.is_arbiter_heard = bool(self._with_arbiter)
        """Some node reaches it."""
        self.present = frozenset({*members, *([self.arbiter] if self.arbiter and self.is_arbiter_heard else [])})
        self.pings = frozenset(name for node in self._candidates for name in self._pings_of(node))
        """The ping nodes that answer some node."""
        self._pings_required = min(1, len(status.quorum.pings)) if setup is None else setup.pings_required

    def verdict(self, side: AbstractSet[NodeId]) -> Verdict:
        """What these voters may do. The arbiter votes only if one of them reaches it."""
        return judge(self.electorate, side - {self.arbiter} if self._with_arbiter.isdisjoint(side) else side)

    def without_arbiter(self, side: AbstractSet[NodeId]) -> list[NodeId]:
        """The nodes among these that do not reach the arbiter, although others do."""
        return sorted((self._candidates & side) - self._with_arbiter) if self.is_arbiter_heard else []

    def possible_dcs(self, side: AbstractSet[NodeId], silent_ping: str = "") -> list[NodeId]:
        """The nodes of which one is DC if only these voters are left. Only elections and claims ask the ping nodes."""
        is_enough = self.has_quorum(side - {self.arbiter})
        able = sorted((self._candidates if is_enough else self._with_arbiter) & side)
        dc = self._status.dc
        if dc is not None and dc in able and self.verdict(side).decision is Decision.QUORUM:
            return [dc]
        required = 0 if holds_most(self.electorate, side) else self._pings_required
        return [node for node in able if len(self._pings_of(node) - {silent_ping}) >= required]

    def calling_devices(self, side: AbstractSet[NodeId]) -> list[NodeId]:
        """The full nodes among these that call fencing devices for each other. Only those of hashelld do."""
        status = self._status
        has_daemon = bool(status.node) and (status.view is None or status.view.is_of_hashelld)
        return sorted(self._candidates & side) if has_daemon else []

    def has_quorum(self, side: AbstractSet[NodeId]) -> bool:
        """Can these voters go on? One of a `two_node` pair can, once its peer is off."""
        return self.verdict(side).decision is not Decision.NONE

    def goes_on_without(self, lost: AbstractSet[NodeId]) -> bool:
        """Do the voters that are present keep their quorum if these nodes are lost?"""
        side = self.present - lost
        return self.has_quorum(side) and not self.lacks_pings(side)

    def needs_disk(self, side: AbstractSet[NodeId]) -> bool:
        """Are these voters a quorum only with the quorum disk?"""
        return arbiter_of(self.electorate) in side and not self.has_quorum(side - {self.disk})

    def lacks_pings(self, side: AbstractSet[NodeId], silent: str = "") -> bool:
        """Do too few ping nodes answer each node that could be DC, if one more is `silent`?"""
        return bool(self._pings_required) and not self.possible_dcs(side, silent)

    def _reaches_arbiter(self, node: NodeId) -> bool:
        """A node that does not tell is taken to be like the answering one; so it is with ping nodes."""
        check = self._checks.get(node)
        return _is_arbiter_heard(self._status, self._status.setup) if check is None else check.is_arbiter_heard

    def _pings_of(self, node: NodeId) -> set[str]:
        check, pings = self._checks.get(node), self._status.quorum.pings
        if check is None:
            return {name for name, answers in pings.items() if answers}
        return pings.keys() - set(check.unreached_pings)


def votes_needed(status: StatusIs) -> int:
    """The votes with which a side can go on. One of a `two_node` pair can; a file tells no number, so a majority."""
    return 1 if status.quorum.two_node else status.quorum.needed or needed(electorate_of(status), NOBODY)


def _is_arbiter_heard(status: StatusIs, setup: Setup | None) -> bool:
    if setup is not None:
        return setup.is_arbiter_heard
    arbiter = status.quorum.arbiter
    if arbiter is None:
        return not status.quorum.disk
    return arbiter == status.node or any(link.node == arbiter and link.presence == "alive" for link in status.links)


def electorate_of(status: StatusIs) -> Electorate:
    """The voters and modes. Access rights may leave the modes only in words, and a file has none."""
    if status.setup is not None:
        return status.setup.electorate
    quorum = status.quorum
    if not quorum.voters:
        votes = {node.node: 1 for node in status.nodes if not node.is_remote}
        return Electorate(votes=votes, two_node=len(votes) == 2)
    named = (mode.split()[1] for mode in quorum.modes if mode.startswith("auto_tie_breaker "))
    return Electorate(
        votes=quorum.voters,
        two_node=quorum.two_node,
        tie_breaker=next(map(NodeId, named), None),
        arbiter=DISK if any(mode.startswith("quorum disk") for mode in quorum.modes) else None,
        network_arbiter=quorum.arbiter,
    )
