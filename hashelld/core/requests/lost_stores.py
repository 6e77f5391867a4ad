"""What `status` says about nodes that have lost stored data, and how the cluster can go on."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from hashelld.core.state import NodeState
from hashelld.model.ids import NO_VERSION, NodeId, Version
from hashelld.model.wording import stated


if TYPE_CHECKING:
    from hashelld.core.machines import Machines


_FORCE: Final = "'hashell cluster quorum force-start'"
_MANUAL: Final = "see hashell-troubleshooting(7), The store is damaged"


def without_vote(state: NodeState) -> frozenset[NodeId]:
    """The connected voters, this node too, that have lost stored data. None while a cluster is created."""
    if state.is_store_broken or (max(_versions(state).values()) == NO_VERSION and not state.was_set_aside):
        return frozenset()
    return frozenset(_versions(state).keys() & state.electorate.votes.keys()) - _sound(state) - state.membership.leaving


def notices_of_stores(machines: Machines) -> Iterator[str]:
    """That this node's store was damaged, until it votes again; and the way out, if lost data prevents a DC."""
    state = machines.state
    if state.damaged_file and not state.may_vote and not state.is_store_broken and not state.is_remote(state.node):
        yield (
            f"the store of {state.node} was damaged and is kept as {state.damaged_file}: this node does not vote until "
            "it has the log of a DC"
        )
    lost, sound = {node for node in without_vote(state) if not state.needs_upgrade(node)}, _sound(state)
    is_blocked = machines.role.heard is None and not machines.claim.is_wanted()
    if lost and is_blocked and not state.has_quorum(sound | machines.disk.likely):
        missing = " ".join(sorted(state.unheard))
        first = f"start {missing}, or make sure that it is off and " if missing else ""
        yield (
            f"{stated(sorted(lost), 'has lost stored data')}, perhaps changes that no connected node has, so no DC is "
            f"elected: {first}{_way_out(state, sound)}"
        )


def _way_out(state: NodeState, sound: frozenset[NodeId]) -> str:
    """How to go on with the newest log. A node that lost data can be forced only while no sound voter is connected."""
    versions = {name: version for name, version in _versions(state).items() if not state.is_remote(name)}
    best = max(sorted(versions), key=lambda name: (versions[name], name in sound), default=None)
    if best is None or versions[best] == NO_VERSION:
        return _MANUAL
    force = f"run {_FORCE} on {best}, which continues with version {versions[best]}"
    others = " ".join(sorted(sound & versions.keys()))
    if best in sound or not others:
        return force
    return f"stop hashelld on {others}, {force}, and start hashelld on {others} again"


def _sound(state: NodeState) -> frozenset[NodeId]:
    """The connected nodes, this one too, that have lost nothing."""
    contents = ((peer, state.membership.content(peer)) for peer in state.membership.heard)
    peers = {peer for peer, told in contents if told is not None and told.is_voter and not state.is_forgetful(peer)}
    return frozenset({*peers, state.node} if state.is_voter else peers)


def _versions(state: NodeState) -> dict[NodeId, Version]:
    """What this node and the connected ones have stored."""
    contents = ((peer, state.membership.content(peer)) for peer in state.membership.heard)
    return {state.node: state.log.version, **{peer: told.stored for peer, told in contents if told is not None}}
