"""Counts what serves its clients when a plan has been carried out. `gains` compares plans by that."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from typing import Final

from hashelld.cib.document import Cib
from hashelld.model.action import ActionKind
from hashelld.model.constraint import Location
from hashelld.model.ids import NodeId
from hashelld.model.rule import attributes_in
from hashelld.policy.graph import Transition
from hashelld.policy.placing.colocation_scores import Colocations
from hashelld.policy.placing.location_scores import source_of
from hashelld.policy.state.items import UNAME, ColocationPair, Item
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Stage


Served = Counter[tuple[str, bool]]
"""How many instances of a resource serve: all, and the promoted ones."""
_Stages = dict[tuple[str, NodeId | None], Stage]
_AFTER: Final = {
    "start": Stage.STARTED,
    "migrate_from": Stage.STARTED,
    "demote": Stage.STARTED,
    "promote": Stage.PROMOTED,
    "stop": Stage.STOPPED,
    "migrate_to": Stage.STOPPED,
}


def served(situation: Situation, transition: Transition) -> Served:
    """The instances that run, have not failed, and are neither kept on a bad node nor left behind on hold."""
    stages: _Stages = {}
    for item in situation.primitives():
        if item.is_failed or is_kept_on_bad_node(situation, item):
            continue
        for at, stage in item.stages.items():
            if not situation.nodes[at].is_unclean:
                stages[item.history_id, situation.node_id(at)] = stage
    for action in transition.actions:
        if action.kind is ActionKind.RESOURCE and action.resource and action.operation in _AFTER:
            stages[action.resource, action.node] = _AFTER[action.operation]
    for item in (one for one in situation.primitives() if one.why_unasked):
        for at in item.active:
            node = situation.node_id(at)
            if at not in item.held_on or _is_left_behind(situation, item, node, stages):  # Or a copy was found.
                stages.pop((item.history_id, node), None)
    found: Served = Counter((name, False) for (name, _), stage in stages.items() if stage > Stage.STOPPED)
    found.update((name, True) for (name, _), stage in stages.items() if stage is Stage.PROMOTED)
    return found


def is_kept_on_bad_node(situation: Situation, item: Item) -> bool:
    """Does a fault drive it from its node, while a stuck resource keeps it there?

    A user's standby or ban is no fault: the resource serves where it is. A rule about node attributes counts as one,
    because that is how a lost network shows.
    """
    if not item.why_held:
        return False
    wishes = situation.cib.derived(_wishes)
    for at in item.active:
        is_pushed = any(node == at and source not in wishes for source, node in item.against)
        if is_pushed or situation.nodes[at].is_standby_on_fail or _lacks_primary(situation, item, at):
            return True
    return False


def _is_left_behind(situation: Situation, held: Item, node: NodeId, stages: _Stages) -> bool:
    """Does one that it must run with run only on other nodes after the plan? Its restart in place does no harm."""
    for tie, near in _wanted_beside(situation, held, situation.node_by_id[node]):
        least = Stage.PROMOTED if tie.primary_stage is Stage.PROMOTED else Stage.STARTED
        names = {one.history_id for one in tie.primary.primitives()}
        homes = {at for (name, at), stage in stages.items() if name in names and stage >= least}
        if tie.is_mandatory and homes and homes.isdisjoint(map(situation.node_id, near)):
            return True
    return False


def _lacks_primary(situation: Situation, item: Item, at: int) -> bool:
    """Has one that it should run with failed beside it? Is one that it must run with missing there, before the plan?"""
    for tie, near in _wanted_beside(situation, item, at):
        there = [(one, one.stages[node]) for one in tie.primary.primitives() for node in one.active if node in near]
        is_missing = tie.is_mandatory and not any(stage >= tie.primary_stage for _, stage in there)
        if is_missing or any(one.is_failed for one, _ in there):
            return True
    return False


def _wanted_beside(situation: Situation, item: Item, at: int) -> Iterator[tuple[ColocationPair, list[int]]]:
    """The colocations that draw it to another resource in its present role, each with the nodes that count as `at`."""
    colocations = Colocations(situation)
    for tie in colocations.this_with(item):
        if tie.score > 0 and tie.dependent_stage <= item.stage:
            yield tie, colocations.matching(at, tie)


def _wishes(cib: Cib) -> frozenset[str]:
    """The sources of scores that depend only on the names of nodes, and on dates."""
    locations = (one for one in cib.constraints if isinstance(one, Location))
    return frozenset(source_of(one.id) for one in locations if set(attributes_in(one.rules)) <= {UNAME})
