"""What `resource why` answers with. It is a module of its own, so that views need not import the planner."""

from __future__ import annotations

import msgspec

from hashelld.model.ids import NodeId, ResourceId
from hashelld.model.score import Score


class Contribution(msgspec.Struct, frozen=True):
    """One source of a score: `location prefer-node1`, `stickiness`, `3 failures (migration-threshold 3)`."""

    source: str
    score: Score


class NodeScore(msgspec.Struct, frozen=True):
    """A node's total score for a resource, and the parts of that total."""

    node: NodeId
    total: Score
    contributions: tuple[Contribution, ...] = ()
    note: str = ""
    """Failures that have no effect yet: `2 failures (migration-threshold 3)`."""
    why_not: str = ""
    """Why the resource will not run on this node.

    Empty when it will, and when it will run nowhere for a reason that has nothing to do with this node.
    """


class PartExplained(msgspec.Struct, frozen=True, kw_only=True):
    """One primitive of a group, clone or bundle: its present state, its planned state, and why."""

    resource: ResourceId
    """Instances of an anonymous clone all have the resource's id here; `node` tells them apart."""
    now: NodeId | None = None
    now_role: str = "Stopped"
    node: NodeId | None = None
    """The node on which it will run; None for no node."""
    role: str = "Stopped"
    summary: str = ""


class Explanation(msgspec.Struct, frozen=True):
    """`summary` is the main reason in one sentence; `scores` are sorted, highest first."""

    resource: ResourceId
    running_on: tuple[NodeId, ...]
    planned_on: tuple[NodeId, ...]
    summary: str
    scores: tuple[NodeScore, ...]
    parts: tuple[PartExplained, ...] = ()
    """The primitives of a group, clone or bundle."""
    promotion: tuple[NodeScore, ...] = ()
    """For a promotable clone: the promotion score on each node that has an instance."""
