"""Whose turn it is, and what all turns would do. Pure."""

from __future__ import annotations

from collections.abc import Iterator

import msgspec
from msgspec.structs import replace

from hashell.cluster.rolling.record import RollingRecord, Stage
from hashell.cluster.rolling.snapshot import STANDBY, Objection, Snapshot, has_lasting_standby
from hashell.outcomes import Change
from hashell.planning.failback.homes import PROMOTION_SCORE
from hashell.planning.readiness.recovery import scored_by_agents
from hashelld.cib.resources import copies_of
from hashelld.model.history import Role
from hashelld.model.ids import NodeId
from hashelld.policy import whatif
from hashelld.policy.settings import truth


class Turn(msgspec.Struct, frozen=True, kw_only=True):
    """What the cluster would do while one node is patched."""

    node: str
    before: tuple[Change, ...] = ()
    """When its standby begins."""
    after: tuple[Change, ...] = ()
    """When its standby ends."""
    stays_in_standby: bool = False


def next_node(record: RollingRecord, scene: Snapshot, own: str) -> str:
    """The node whose turn it is; empty if all are done.

    The node that runs the command comes last, because its reboot ends the shell. Before it come nodes with a promoted
    instance, so that the role goes to a node that is done. Nodes that run little come first: they try the command at
    the least cost, and take the services of the others, which then move only once.
    """
    cloned = copies_of(scene.cib)

    def rank(node: str) -> tuple[bool, int, int, bool, bool]:
        moving = sum(name not in cloned for name in scene.services_on(node))
        promoted = len(scene.services_on(node, Role.PROMOTED.value))
        return node == own, promoted, moving, not scene.has_flag(node, STANDBY), node == scene.status.dc

    return record.node or min((node for node in record.waiting if node in scene.members), key=rank, default="")


def with_turn(record: RollingRecord, scene: Snapshot, node: str) -> RollingRecord:
    """The record in which the turn of a node begins, with what has to be the same at its end."""
    return replace(
        record,
        node=node,
        keeps_standby=has_lasting_standby(scene.cib, node),
        passing_standby=truth(scene.transient(node).get(STANDBY), default=False),
        down=scene.down,
        instances=scene.instances,
    )


def rehearse(record: RollingRecord, scene: Snapshot, own: str) -> Iterator[tuple[Turn, tuple[Objection, ...]]]:
    """Each turn that is left, if every action succeeds, and what would speak against it."""
    scored = scored_by_agents(scene.view)
    while node := next_node(record, scene, own):
        record = record if record.node else with_turn(record, scene, node)
        before: tuple[Change, ...] = ()
        objections: tuple[Objection, ...] = ()
        if record.stage in (Stage.COMMAND, Stage.REBOOT):
            leaving = scene.with_standby(node, is_on=True)
            before, objections = leaving.planned.changes, tuple(scene.objections_to(node, leaving))
            scene = _with_scores(Snapshot(scene.status, leaving.after), node, scored)
        scene = Snapshot(scene.status, whatif.node_up(scene.view, NodeId(node)))
        back = scene.with_standby(node, is_on=record.keeps_standby)
        scene = _with_scores(Snapshot(scene.status, back.after), node, scored)
        stays = scene.has_flag(node, STANDBY)
        yield Turn(node=node, before=before, after=back.planned.changes, stays_in_standby=stays), objections
        record = record.after_turn()


def _with_scores(scene: Snapshot, node: str, scored: frozenset[str]) -> Snapshot:
    """What the agents of `scored` do on a node: a stop deletes the promotion score, and a start gives the lowest."""
    active = {one.resource for found in scene.running.services.values() for one in found if one.node == node}
    attributes = dict(scene.transient(node))
    for name in scored:
        score = attributes.pop(f"{PROMOTION_SCORE}{name}", "1")
        attributes |= {f"{PROMOTION_SCORE}{name}": score} if name in active else {}
    views = (
        replace(view, status=replace(view.status, attributes=attributes)) if view.node == node else view
        for view in scene.view.nodes
    )
    return Snapshot(scene.status, replace(scene.view, nodes=tuple(views)))
