"""How an electorate grows and is told, and where a node's hashelld.toml differs. Without IO."""

from __future__ import annotations

from collections.abc import Iterator

import msgspec

from hashelld.cib.document import Cib
from hashelld.core.log import members_of
from hashelld.model.duration import format_duration
from hashelld.model.ids import NodeId
from hashelld.model.wording import counted
from hashelld.wire.client import told_outside
from hashelld.wire.log import DISK, Checkpoint, Electorate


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
    found = list(_told_arbiters(before, after))
    moved = {before.network_arbiter} ^ {after.network_arbiter}
    votes = {name: count for name, count in after.votes.items() if name not in moved}
    found += [
        f"{name} has {counted(count, 'vote')}" for name, count in votes.items() if before.votes.get(name) != count
    ]
    found += [f"{name} has no vote any more" for name in before.votes if name not in votes and name not in moved]
    found += [f"{name} {_said(new)}" for name, old, new in _modes(before, after) if old != new]
    return ", ".join(found)


def _told_arbiters(before: Electorate, after: Electorate) -> Iterator[str]:
    old, new = before.network_arbiter, after.network_arbiter
    if old != new:
        yield f"{new} is the arbiter" if new else f"{old} is not the arbiter any more"
    if before.arbiter != after.arbiter:
        uuid = (after.arbiter or before.arbiter or "").removeprefix(DISK)
        yield f"the quorum disk {uuid} is {'added' if after.arbiter else 'removed'}"


def told_consequence(before: Electorate, after: Electorate) -> str:
    """What an administrator may not expect of adding or removing an arbiter or a disk; empty if there is nothing."""
    if not any(_told_arbiters(before, after)):
        return ""
    if is_pair_without_mode(after):
        return "warning: neither node can continue without the other now; for that, run: cluster quorum set two_node on"
    has_one = after.arbiter is not None or after.network_arbiter is not None
    is_odd = sum(count for name, count in after.votes.items() if name != after.network_arbiter) % 2
    return "it has no vote while the nodes' votes are odd" if has_one and is_odd else ""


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
    arbiters = {file.network_arbiter, state.electorate.network_arbiter}
    yield from _other_arbiter(file, state)
    for node in sorted((members.keys() | configured) - arbiters):
        if node not in file.votes and node not in remotes:
            yield f"hashelld.toml on this node does not name {node}, so this node cannot reach it"
    for name, votes in sorted(file.votes.items()):
        if name in arbiters or name in state.remotes or (name not in members and state.cib.node(name) is not None):
            continue  # `_other_arbiter`, `told_of_remotes` and `awaited` tell of these.
        if name not in members:
            yield f"{told_outside(name)} (to add it: configure node {name}; if it is gone: cluster remove {name})"
        elif members.get(name, votes) != votes:
            given = counted(votes, "vote")
            yield _outdated(f"gives {name} {given}, but in the cluster it has {members[name]}")
    for mode, said, counts in _modes(file, state.electorate):
        if said != counts:
            yield _outdated(f"says {mode} {_said(said)}, but in the cluster it is {_said(counts)}")


def _outdated(difference: str) -> str:
    return f"hashelld.toml on this node {difference} (correct a copy of the file, and run: cluster reconfigure FILE)"


def _other_arbiter(file: Electorate, state: Checkpoint) -> Iterator[str]:
    named, known = file.network_arbiter, state.electorate.network_arbiter
    if named == known:
        return
    if known is not None:
        lack = "lacks arbiter = true for it" if known in file.votes else "does not name it"
        yield (
            f"{known} is the arbiter, but hashelld.toml on this node {lack}: correct the file, or run: "
            "cluster quorum set arbiter off"
        )
    if named is None:
        return
    marked = f"hashelld.toml on this node names {named} as arbiter"
    if state.cib.node(named) is not None:
        yield f"{marked}, but it is a node of the cluster: remove arbiter = true"
    else:
        yield f"{marked}, but it has no vote: remove it from the file, or run: cluster quorum set arbiter {named}"


def awaited(state: Checkpoint, remotes: tuple[NodeId, ...] = ()) -> Iterator[str]:
    """Configured full nodes that were not added yet, unless the file has them among its `remotes`."""
    members = members_of(state)
    for name in sorted(_names(state.cib)):
        if name not in members and name not in remotes:
            yield f"{name} is configured, and is added once its daemon is heard and has stored the log"


def _names(cib: Cib) -> frozenset[NodeId]:
    return frozenset(node.id for node in cib.nodes if node.kind in (None, "member"))
