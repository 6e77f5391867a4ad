"""Which standbys may succeed a primary with `sync-standbys` (hashelld-safety(7), A successor has every write).

Any standby may have confirmed the last write. PAF compares only those that run, by the position that each has received,
and a restart sets that back to the start of a WAL segment. So its choice is safe only if too few standbys to confirm a
write are absent or restarted. The DC gives a standby the permanent score -1 when it starts or its primary is replaced.
The next monitor of a primary rates it again.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable
from typing import Final

from hashelld.cib.document import Cib
from hashelld.cib.edit import Put, apply
from hashelld.cib.holds import held_nodes, holding, last_primaries, primitives_with
from hashelld.cib.moves import is_move
from hashelld.cib.resources import copies_of, effective_agent, inherited_meta, sync_standbys_of
from hashelld.cib.values import with_values
from hashelld.model.action import Action, ActionKind
from hashelld.model.agents.databases import PAF
from hashelld.model.ids import NodeId, without_number
from hashelld.model.resource import Primitive, value_of
from hashelld.model.score import INFINITY, PROMOTION_SCORE, Score, parse_score
from hashelld.model.wording import listed
from hashelld.policy.placing.location_scores import location_of
from hashelld.policy.state.items import Item
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Stage


MAY_LACK: Final = "it may lack writes"
"""How each reason begins."""
_UNRATED: Final = -1
_OUTDONE: Final = 1
"""The score that PAF gives itself when another standby has received more."""


def why_no_successor(situation: Situation, clone: Item, home: int) -> str:
    """Why the instance on this node must not be promoted, whatever constraints prefer; empty if it may be."""
    cib, node = situation.cib, situation.node_id(home)
    needed = _confirming(cib, clone.id)
    if not needed or not situation.view.is_of_hashelld:
        return ""
    scores, running = _scores(cib, clone.id), _running(situation, clone)
    newest = _newest(cib, clone.id)
    if running.get(node) is Stage.PROMOTED or node not in scores or scores[node] >= INFINITY:
        return ""  # Only a person gives such a score, to accept a loss.
    if elected := _elected(situation, clone.id, scores):
        return "" if node in elected else f"{MAY_LACK} that {elected[0]} has"
    if node in newest:
        return ""
    of_primary = f" of the primary {listed(newest)}" if newest else ""
    if scores[node] < 0 or (node not in running and len(scores) > 2):
        return f"{MAY_LACK}{of_primary}"
    if not last_primaries(cib, clone.id) or any(one in running for one in newest):
        return ""  # A clean demotion sends all writes to the standbys that are connected.
    is_full = len({*running, *newest, *held_nodes(cib, clone.id)}) >= copies_of(cib)[clone.id][0]

    def is_unknown(other: NodeId) -> bool:
        if other in running or scores[other] >= _UNRATED:
            return other not in running or scores[other] == _UNRATED
        return not is_full and not _is_excluded(situation, clone, other)

    unknown = [other for other in scores if other not in (node, *newest) and is_unknown(other)]
    if len(unknown) < needed:
        return ""
    return f"{MAY_LACK} that only {listed(unknown)} confirmed, so it waits for the last primary, {listed(newest)}"


def after_starts(cib: Cib, name: str, actions: Iterable[Action]) -> Cib:
    """The configuration in which the standbys that these actions start are unrated. A single one is never compared."""
    starts = (one for one in actions if one.kind is ActionKind.RESOURCE and one.operation == "start")
    nodes = {one.node for one in starts if one.node and without_number(one.resource or "") == name}
    return with_unrated(cib, name, nodes) if nodes and len(_scores(cib, name)) > 2 else cib


def with_unrated(cib: Cib, name: str, nodes: Collection[NodeId]) -> Cib:
    """The configuration in which no standby of a primitive on these nodes has a score that allows its promotion."""
    if not _confirming(cib, holding(cib).get(name, "")):
        return cib
    rated = {node for node, score in _scores(cib, name).items() if score >= 0 and node in nodes} - {*_newest(cib, name)}
    values = {("attributes", PROMOTION_SCORE + name): str(_UNRATED)}
    return (
        apply(cib, tuple(Put(with_values(one, {**values})) for one in cib.nodes if one.id in rated)) if rated else cib
    )


def is_paf(cib: Cib, primitive: str) -> bool:
    """Does it have the agent of PAF?"""
    agent = effective_agent(cib, cib.find(primitive))
    return agent is not None and agent.type == PAF


def _confirming(cib: Cib, clone: str) -> int:
    """How many standbys confirm a write. PAF's recipe of 0.2.0 advised one, and had no option that says so."""
    first = next((cib.find(name) for name, one in holding(cib).items() if one == clone), None)
    if not isinstance(first, Primitive):
        return 0
    is_implied = is_paf(cib, first.id) and "sync-standbys" not in inherited_meta(cib, first)
    return 1 if is_implied else sync_standbys_of(cib, clone)


def _elected(situation: Situation, clone: str, scores: dict[NodeId, Score]) -> list[NodeId]:
    """The best standbys, in whose favour another has just failed its promotion, and lowered its own score.

    If a plan demoted that other one and promoted it again, PAF would take that for a recovery, and compare nothing.
    """
    cib = situation.cib
    for view in situation.view.nodes:
        if view.node in last_primaries(cib, clone) and scores.get(view.node) == _OUTDONE < max(scores.values()):
            results = (one for one in view.status.operations if one.resource in primitives_with(cib, clone))
            last = max((one for one in results if one.operation == "promote"), key=lambda one: one.call, default=None)
            if last is not None and last.is_failed:
                return [node for node in scores if scores[node] == max(scores.values())]
    return []


def _scores(cib: Cib, clone: str) -> dict[NodeId, Score]:
    """The permanent promotion scores of the nodes that are not held."""
    name, held = PROMOTION_SCORE + primitives_with(cib, clone)[0], held_nodes(cib, clone)
    found = ((node.id, parse_score(value_of(node.attributes, name) or "")) for node in cib.nodes if node.id not in held)
    return {node: score for node, score in found if score is not None}


def _newest(cib: Cib, clone: str) -> tuple[NodeId, ...]:
    """The last primary. After a clean demotion, it is known by its score."""
    scores = _scores(cib, clone)
    return last_primaries(cib, clone) or tuple(node for node in scores if scores[node] == max(0, *scores.values()))


def _running(situation: Situation, clone: Item) -> dict[NodeId, Stage]:
    """The instances that work. A standby that is about to stop takes no part in the comparison."""
    return {
        situation.node_id(at): part.stage
        for part in clone.primitives()
        for at in part.active
        if not part.is_failed and situation.nodes[at].is_online and not situation.nodes[at].is_unclean
        if part.home == at or part.stage is Stage.PROMOTED
    }


def _is_excluded(situation: Situation, clone: Item, node: NodeId) -> bool:
    """Does the configuration keep the clone off this node for good? PAF also rates such nodes."""
    at = situation.node_by_id[node]
    sources = (source for (source, where), score in clone.against.items() if where == at and score <= -INFINITY)
    is_banned = any(location and not is_move(location) for location in map(location_of, sources))
    return is_banned or not clone.table.allows(at)
