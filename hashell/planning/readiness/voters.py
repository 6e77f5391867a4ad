"""Who votes now, and what a side of the cluster may do without the others."""

from __future__ import annotations

from collections.abc import Set as AbstractSet

from hashelld.model.ids import NodeId
from hashelld.takeover.votes import Decision, Verdict, arbiter_of, holds_most, judge
from hashelld.wire.client import QuorumStatus, StatusIs
from hashelld.wire.log import DISK, Electorate
from hashelld.wire.setup import Setup


class Voters:
    """The electorate of a cluster, with its arbiter and ping nodes."""

    def __init__(self, status: StatusIs, members: AbstractSet[NodeId]) -> None:
        """`members`: the nodes that are online."""
        self._status = status
        setup = status.setup
        self.electorate = _electorate(status) if setup is None else setup.electorate
        self.disk = NodeId(self.electorate.arbiter) if self.electorate.arbiter is not None else None
        self.arbiter = self.electorate.network_arbiter or self.disk
        """The voter that runs nothing."""
        self.is_arbiter_heard = _is_arbiter_heard(status, setup) if self.arbiter is not None else False
        self.present = frozenset({*members, *([self.arbiter] if self.arbiter and self.is_arbiter_heard else [])})
        self.pings = frozenset(name for name, answers in status.quorum.pings.items() if answers)
        """The ping nodes that answer."""
        self._pings_required = min(1, len(status.quorum.pings)) if setup is None else setup.pings_required

    def verdict(self, side: AbstractSet[NodeId]) -> Verdict:
        """What these voters may do."""
        return judge(self.electorate, side)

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
        """Do too few ping nodes answer, if one more is `silent`? Only elections and claims ask them."""
        has_dc = self._status.dc in side and self.verdict(side).decision is Decision.QUORUM
        is_asked = not has_dc and not holds_most(self.electorate, side)
        return is_asked and len(self.pings - {silent}) < self._pings_required


def votes_needed(quorum: QuorumStatus) -> int:
    """The votes with which a side can go on. One of a `two_node` pair can; a file tells no number, so a majority."""
    return 1 if quorum.two_node else quorum.needed or quorum.total // 2 + 1


def _is_arbiter_heard(status: StatusIs, setup: Setup | None) -> bool:
    if setup is not None:
        return setup.is_arbiter_heard
    arbiter = status.quorum.arbiter
    if arbiter is None:
        return not status.quorum.disk
    return arbiter == status.node or any(link.node == arbiter and link.presence == "alive" for link in status.links)


def _electorate(status: StatusIs) -> Electorate:
    """The electorate of an older daemon, which names its modes only in words; or of a file, which has none."""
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
