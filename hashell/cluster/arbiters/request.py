"""What the user asks for, and what that is in requests to the cluster. Pure."""

from __future__ import annotations

import shlex
from typing import Final

import msgspec

from hashell.errors import Refused
from hashelld.cib.document import Cib
from hashelld.cib.properties import properties
from hashelld.model.ids import NodeId
from hashelld.takeover.coverage import Coverage, Means
from hashelld.takeover.electorate import NO_ARBITER, NotPossible, changed
from hashelld.wire.client import ChangeQuorum, StatusIs
from hashelld.wire.log import Electorate


ARBITER: Final = "arbiter"
DISK: Final = "disk"


class ArbiterRequest(msgspec.Struct, frozen=True, kw_only=True):
    """A third vote for the cluster, or none."""

    kind: str
    """`ARBITER` or `DISK`."""
    name: str = ""
    """The node, or the absolute path; empty to remove what there is of this kind."""
    addresses: tuple[str, ...] = ()
    """Those of the arbiter, if the user has given them."""
    port: int | None = None
    two_node: bool | None = None
    question: str = ""
    """What the user is asked before a removal."""

    @property
    def line(self) -> str:
        """The command that asks for it."""
        line = f"hashell cluster quorum set {self.kind} {self.name or 'off'}"
        return f"{line} two_node on" if self.two_node else line

    @property
    def again(self) -> str:
        """The command that goes on with it, with all that the user has given."""
        named = f"{self.name}={','.join(self.addresses)}" if self.addresses else shlex.quote(self.name or "off")
        if self.port is not None:
            return f"cluster add --arbiter {named} --port {self.port}"
        two_node = "" if self.two_node is None else f" two_node {'on' if self.two_node else 'off'}"
        return f"cluster quorum set {self.kind} {named}{two_node}"

    @property
    def last_change(self) -> ChangeQuorum:
        """What the daemons are asked for last."""
        if self.kind == ARBITER:
            return ChangeQuorum(arbiter=self.name, two_node=self.two_node)
        return ChangeQuorum(disk=self.name, two_node=self.two_node)


def removal(electorate: Electorate) -> ChangeQuorum | None:
    """The request that removes the arbiter or the disk; None if there is neither."""
    if electorate.network_arbiter is not None:
        return ChangeQuorum(arbiter="")
    return None if electorate.arbiter is None else ChangeQuorum(disk="")


def can_bridge(status: StatusIs, cib: Cib, electorate: Electorate) -> bool:
    """May `two_node` stand in while a third vote is replaced? Only devices make it safe, and it ends wait_for_all."""
    is_pair = [votes for name, votes in electorate.votes.items() if name != electorate.network_arbiter] == [1, 1]
    if not is_pair or electorate.wait_for_all or electorate.last_man_standing_ms is not None:
        return False
    coverage, nodes = Coverage(cib, status), electorate.votes.keys() - {electorate.network_arbiter}
    means = {coverage.of(node).means for node in nodes}
    return properties(cib).has_fencing and means <= {Means.DEVICE, Means.ASKED}


def called(electorate: Electorate) -> str:
    """The arbiter or the disk, for messages."""
    return "the quorum disk" if electorate.network_arbiter is None else f"the arbiter {electorate.network_arbiter}"


def refuse_hopeless(status: StatusIs, electorate: Electorate, request: ArbiterRequest) -> None:
    """Raise `Refused` if the DC would refuse the change whatever the files say."""
    nodes = {view.node.casefold() for view in status.nodes}
    if request.kind == ARBITER and request.name.casefold() in nodes:
        raise Refused(f"{request.name} {NO_ARBITER}. Nothing was changed.", code="invalid")
    present = {view.node for view in status.nodes if view.online}
    try:
        if request.name and (first := removal(electorate)) is not None:
            electorate = changed(electorate, first, present)
        changed(electorate, request.last_change, present | ({NodeId(request.name)} if request.name else set()))
    except NotPossible as refusal:
        raise Refused(f"{refusal}; nothing was changed", code="invalid") from None


def is_heard(status: StatusIs, node: str) -> bool:
    """Does the answering daemon hear this one?"""
    return node == status.node or any(link.node == node and link.presence == "alive" for link in status.links)
