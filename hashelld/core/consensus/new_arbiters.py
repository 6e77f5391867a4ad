"""What a new arbiter or quorum disk needs before it gets its vote (hashelld-safety(7), ARBITERS). Without IO.

The entry that gives the vote also ends `two_node` and the tie-breaker. With an arbiter or a disk that does not work,
the cluster would then survive less than before.

An arbiter has to store all that was acknowledged at the request. It and all connected voters have to answer a beat that
the DC sent after that. No node writes to a disk that has no vote yet if it finds a sector of another cluster there.
"""

from __future__ import annotations

from collections.abc import Iterator

from hashelld.core.consensus.quorum_disk import QuorumDiskVote
from hashelld.core.consensus.replication import DcReplication
from hashelld.core.log import members_of
from hashelld.core.state import NodeState
from hashelld.model.ids import Millis, NodeId, Version
from hashelld.takeover.electorate import NO_ARBITER
from hashelld.wire.client import ChangeQuorum, Refused


_EDIT = "on every node, and restart the daemons one by one"


def refusal_before_dc(state: NodeState, request: ChangeQuorum, dc: NodeId | None) -> Refused | None:
    """What only the node that is asked can refuse: the path of a disk is its own."""
    if dc is None:
        return None
    disk = state.settings.disk
    if request.disk and (disk is None or disk.path != request.disk):
        named = "no quorum disk" if disk is None else f"the quorum disk {disk.path}"
        text = f"hashelld on {state.node} was started with {named}; put {request.disk} into [quorum.disk] {_EDIT}"
        return Refused("invalid", f"{text}; nothing was changed")
    return None


def refusal_of_dc(state: NodeState, request: ChangeQuorum) -> Refused | None:
    """Why the DC refuses the request, however long it would wait."""
    if not request.is_about_arbiters:
        return None
    new = NodeId(request.arbiter or "")
    if request.arbiter == "" and state.is_arbiter(state.node):
        text = f"the arbiter {state.node} is DC, because no other node can be at the moment; nothing was changed"
        return Refused("busy", text, ("try again when the nodes hear each other",))
    has_one = state.electorate.network_arbiter or state.electorate.arbiter  # Then `changed` says what to do first.
    flaw = _flaw_of_arbiter(state, new) if new and not has_one else ""
    return Refused("invalid", f"{flaw}; nothing was changed") if flaw else None


def _flaw_of_arbiter(state: NodeState, new: NodeId) -> str:
    """The applied configuration counts, too: a deletion that is not acknowledged has no effect on plans yet."""
    tail = state.log.tail
    assert tail is not None
    if new in state.configured or new in members_of(tail) or tail.cib.node(new) is not None:
        return f"{new} {NO_ARBITER}"
    if new not in state.membership.peers:
        return f"hashelld on {state.node} does not know {new}; add it to [[nodes]] with arbiter = true {_EDIT}"
    return ""


def arbiter_awaits(state: NodeState, replication: DcReplication, new: NodeId, version: Version) -> Iterator[str]:
    """Why a node cannot get the arbiter's vote yet. It has to store the log up to `version`."""
    peers = state.membership
    content = peers.content(new)
    if new in peers.foreign:
        yield f"{new} has the store of another cluster: stop hashelld there, empty its state directory, and start it"
    elif new in peers.foreign_keys():
        yield f"{new} uses another cluster key"
    elif content is None or not peers.is_heard(new):
        yield f"{state.node} does not hear {new}: start hashelld there, and check its addresses and the firewall"
    elif not content.is_arbiter:
        yield f"hashelld.toml on {new} lacks arbiter = true in the [[nodes]] table of {new}"
    elif content.timings != state.settings.timings_digest:
        yield f"hashelld.toml on {new} has other timings than that on {state.node}"
    elif content.is_leaving:
        yield f"hashelld on {new} is ending"
    elif not replication.has_stored(new, version):
        yield f"{new} has not stored the log yet"
    else:
        for node in sorted(peers.heard & state.electorate.votes.keys()):
            told = peers.content(node)
            if told is None or new not in told.hears or node not in content.hears:
                yield f"{node} and {new} do not hear each other: hashelld.toml on both has to name the other one"


def disk_awaits(state: NodeState, disk: QuorumDiskVote, since_ms: Millis, version: Version) -> Iterator[str]:
    """Why the disk of this DC cannot get a vote yet; if nothing else is missing, the disk is asked for `version`.

    Only what happened after `since_ms` counts: a disk that is put back has old sectors of all nodes.
    """
    if not disk.trial:
        yield f"{state.node} cannot use the disk: {disk.why_unused}"
        return
    for node in sorted({*state.members, *state.electorate.votes} - {state.node, *state.remotes}):
        content = state.membership.content(node)
        if content is None or not state.membership.is_heard(node):
            yield f"{node} is not connected, and every node has to write to the disk first"
        elif not content.disk_trial:
            yield f"{node} does not write to the disk: see [quorum.disk] in its hashelld.toml, and its status"
        elif content.disk_trial != disk.trial:
            yield f"[quorum.disk] has another interval or tko on {node} than on {state.node}"
        elif not disk.is_written_by(node, since_ms):
            yield f"{state.node} does not see what {node} writes: the two do not share one disk"
    disk.vouch(version)
    if not (disk.is_held_since(since_ms) and disk.vouches(version.epoch, version.serial)):
        yield "the disk has not confirmed the DC's log; if it has a later history, create it again"
