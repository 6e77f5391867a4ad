"""How an electorate grows and is told, and where a node's hashelld.toml differs. Without IO."""

from __future__ import annotations

from collections.abc import Iterator

import msgspec

from hashelld.cib.document import Cib
from hashelld.core.log import members_of
from hashelld.model.duration import format_duration
from hashelld.model.ids import NodeId
from hashelld.model.wording import counted
from hashelld.wire.log import Checkpoint, Electorate


def with_joined(electorate: Electorate, node: NodeId, votes: int) -> Electorate:
    """The electorate with one more voter. `two_node` ends in the same step in which a third one is added."""
    after = electorate.with_votes({**electorate.votes, node: votes})
    is_pair = len(after.votes) <= 2 and all(count == 1 for count in after.votes.values())
    return after if is_pair else msgspec.structs.replace(after, two_node=False)


def is_pair_without_mode(electorate: Electorate) -> bool:
    """Two nodes with one vote each, and nothing that decides between them: neither can continue without the other."""
    has_arbiter = electorate.arbiter is not None or electorate.network_arbiter is not None
    has_mode = electorate.two_node or bool(electorate.tie_order) or electorate.last_man_standing_ms is not None
    return sorted(electorate.votes.values()) == [1, 1] and not has_arbiter and not has_mode


def told_change(before: Electorate, after: Electorate) -> str:
    """What is different, in the words of hashelld.toml."""
    found = [
        f"{name} has {counted(votes, 'vote')}" for name, votes in after.votes.items() if before.votes.get(name) != votes
    ]
    found += [f"{name} has no vote any more" for name in before.votes if name not in after.votes]
    found += [f"{name} {_said(new)}" for name, old, new in _modes(before, after) if old != new]
    return ", ".join(found)


def _modes(one: Electorate, other: Electorate) -> tuple[tuple[str, object, object], ...]:
    return (
        ("two_node", one.two_node, other.two_node),
        ("wait_for_all", one.wait_for_all, other.wait_for_all),
        ("auto_tie_breaker", one.tie_order, other.tie_order),
        ("last_man_standing", one.last_man_standing_ms, other.last_man_standing_ms),
    )


def _said(value: object) -> str:
    match value:
        case True:
            return "on"
        case False | None | ():
            return "off"
        case int():
            return f"on, after {format_duration(value)}"
        case tuple():
            return " ".join(map(str, value))
        case _:
            return str(value)


def disagreements(file: Electorate, state: Checkpoint, remotes: tuple[NodeId, ...] = ()) -> Iterator[str]:
    """Where the hashelld.toml of this node differs from the log, which counts.

    A node that lost its vote for a while gets it back: this is not a difference to the file. `remotes` are the file's
    remote nodes.
    """
    configured = _names(state.cib)
    members = members_of(state)
    for node in sorted(members.keys() | configured):
        if node not in file.votes and node not in remotes:
            yield f"hashelld.toml on this node does not name {node}, so this node cannot reach it"
    for name, votes in sorted(file.votes.items()):
        if name in state.remotes or (name not in members and state.cib.node(name) is not None):
            continue  # `told_of_remotes` and `awaited` tell of these.
        if name not in members:
            yield (
                f"hashelld.toml on this node names {name}, which is not in the cluster (to add it: "
                f"configure node {name})"
            )
        elif members.get(name, votes) != votes and name != state.electorate.network_arbiter:
            given = counted(votes, "vote")
            yield f"hashelld.toml on this node gives {name} {given}, but in the cluster it has {members[name]}"
    for mode, said, counts in _modes(file, state.electorate):
        if said != counts:
            yield f"hashelld.toml on this node says {mode} {_said(said)}, but in the cluster it is {_said(counts)}"


def awaited(state: Checkpoint, remotes: tuple[NodeId, ...] = ()) -> Iterator[str]:
    """Configured full nodes that were not added yet, unless the file has them among its `remotes`."""
    members = members_of(state)
    for name in sorted(_names(state.cib)):
        if name not in members and name not in remotes:
            yield f"{name} is configured, and is added once its daemon is heard and has stored the log"


def _names(cib: Cib) -> frozenset[NodeId]:
    return frozenset(node.id for node in cib.nodes if node.kind in (None, "member"))
