"""Whose turn it is, and what all turns would do. Pure."""

from __future__ import annotations

from collections.abc import Iterator

import msgspec
from msgspec.structs import replace

from hashell.cluster.rolling.record import RollingRecord, Stage
from hashell.cluster.rolling.snapshot import STANDBY, Obstacle, RollingSnapshot, has_lasting_standby
from hashell.outcomes import Change
from hashell.planning import whatif
from hashell.planning.disturbance import unproven
from hashell.planning.readiness.recovery import scored_by_agents, with_scores
from hashelld.cib.resources import copies_of
from hashelld.model.history import Role
from hashelld.model.ids import NodeId
from hashelld.policy.settings import truth


class Turn(msgspec.Struct, frozen=True, kw_only=True):
    """What the cluster would do while one node is patched."""

    node: str
    before: tuple[Change, ...] = ()
    """When its standby begins."""
    after: tuple[Change, ...] = ()
    """When its standby ends."""
    stays_in_standby: bool = False


def next_node(record: RollingRecord, snapshot: RollingSnapshot, own: str) -> str:
    """The node whose turn it is; empty if all are done.

    The node that runs the command comes last, because its reboot ends the shell. Before it come nodes with a promoted
    instance, so that the role goes to a node that is done. Nodes that run little come first: they try the command at
    the least cost, and take the services of the others, which then move only once.
    """
    cloned = copies_of(snapshot.cib)

    def rank(node: str) -> tuple[bool, int, int, bool, bool]:
        moving = sum(name not in cloned for name in snapshot.services_on(node))
        promoted = len(snapshot.services_on(node, Role.PROMOTED.value))
        return node == own, promoted, moving, not snapshot.has_flag(node, STANDBY), node == snapshot.status.dc

    return record.node or min((node for node in record.waiting if node in snapshot.members), key=rank, default="")


def with_turn(record: RollingRecord, snapshot: RollingSnapshot, node: str) -> RollingRecord:
    """The record in which the turn of a node begins, with what has to be the same at its end."""
    failing = unproven(snapshot.view, record.failing)
    return replace(
        record,
        failing=tuple(sorted(failing)),
        node=node,
        keeps_standby=has_lasting_standby(snapshot.cib, node),
        passing_standby=truth(snapshot.transient(node).get(STANDBY), default=False),
        down=snapshot.unsteady(failing),
        instances=snapshot.instances,
    )


def rehearse(
    record: RollingRecord, snapshot: RollingSnapshot, own: str
) -> Iterator[tuple[Turn, tuple[Obstacle, ...], RollingSnapshot]]:
    """Each turn that is left, if every action succeeds; what would speak against it; and the cluster after it."""
    scored = scored_by_agents(snapshot.view)
    while node := next_node(record, snapshot, own):
        record = record if record.node else with_turn(record, snapshot, node)
        before: tuple[Change, ...] = ()
        obstacles: tuple[Obstacle, ...] = ()
        if record.stage in (Stage.COMMAND, Stage.REBOOT):
            leaving = snapshot.with_standby(node, is_on=True)
            before, obstacles = leaving.planned.changes, tuple(snapshot.obstacles_to(node, leaving, record.failing))
            snapshot = RollingSnapshot(snapshot.status, with_scores(leaving.after, (node,), scored))
        snapshot = RollingSnapshot(snapshot.status, whatif.node_up(snapshot.view, NodeId(node)))
        back = snapshot.with_standby(node, is_on=record.keeps_standby)
        snapshot = RollingSnapshot(snapshot.status, with_scores(back.after, (node,), scored))
        stays = snapshot.has_flag(node, STANDBY)
        yield Turn(node=node, before=before, after=back.planned.changes, stays_in_standby=stays), obstacles, snapshot
        record = record.after_turn()
