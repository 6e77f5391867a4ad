"""Finds the stops of units for which a recovery waits. Only these get less time than systemd gives them.

A resource is in recovery if it has failed, or has lost its node, its ticket or the quorum. So is one that restarts or
moves because of it. The recovery waits for all that comes before its steps in the plan. A failure elsewhere, or a fail
count that moves nothing, does not count.

Once the resource is stopped or its node is fenced, the histories no longer show why it has to start. So each plan tells
the next one which starts and promotions are still owed.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Final

import msgspec

from hashelld.cib.attribute_sets import nested_rules
from hashelld.cib.document import Cib
from hashelld.cib.view import NodeView
from hashelld.model.agents.units import may_be_unit
from hashelld.model.constraint import Location
from hashelld.model.ids import NodeId, ResourceId
from hashelld.model.resource import Primitive, Template
from hashelld.model.rule import AttributeTest
from hashelld.policy.ordering.link_steps import DOWN
from hashelld.policy.ordering.steps import Graph, Step
from hashelld.policy.placing.location_scores import is_threshold_reached
from hashelld.policy.reasons.causes import causes_of
from hashelld.policy.state.items import Item
from hashelld.policy.state.node import Node
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Stage
from hashelld.policy.transition.choose_steps import needed_steps, with_predecessors


_BAD_VALUES: Final = frozenset({"0", "red"})
"""What the agents for connectivity and health report of a node that is of no use."""


class Recoveries(msgspec.Struct, frozen=True, omit_defaults=True):
    """What one plan knows of recoveries. The DC tells all nodes."""

    owed: tuple[tuple[ResourceId, str], ...] = ()
    """Resources, each with the `start` or `promote` that ends its recovery."""
    stops: tuple[tuple[ResourceId, NodeId], ...] = ()
    """The units whose stop is waited for, whether it has begun or not."""

    def for_next_dc(self, lost: Iterable[NodeView]) -> Recoveries:
        """With what ran on the nodes that were lost together with the last DC: no history shows that to the next."""
        gone = ((name, task) for view in lost for name in view.status.started for task in ("start", "promote"))
        return Recoveries(tuple(sorted({*self.owed, *gone})))


def recoveries_in(situation: Situation, graph: Graph) -> Recoveries:
    """The recoveries of a plan. They are not followed on Pacemaker, or in a cluster without units."""
    view = situation.view
    has_units = view.cib.derived(_has_units) or any(may_be_unit(item.agent) for item in situation.items)
    if view.is_of_pacemaker or not has_units:
        return Recoveries()
    troubled = {item for item in situation.primitives() if any(_is_troubled(situation, item, at) for at in item.active)}
    if not troubled and not view.recovering:
        return Recoveries()
    needed = needed_steps(situation, graph)
    steps = [(step.item, step) for step in needed.values() if step.item is not None and step.node is not None]
    owed = {*view.recovering, *_owed_by(troubled)}
    rising = {item for item, step in steps if (item.history_id, step.task) in owed}
    troubled |= _followers(troubled | rising, steps)
    owed.update(_owed_by(troubled))
    ups = [(item, step) for item, step in steps if (item.history_id, step.task) in owed]
    downs = [step for item, step in steps if item in troubled and step.task in DOWN and not step.is_pseudo]
    awaited = with_predecessors(situation, needed, [*downs, *(step for _, step in ups)])
    stops = {
        (ResourceId(item.history_id), situation.node_id(step.node))
        for item, step in steps
        if step.index in awaited and step.task == "stop" and step.node is not None and _runs_unit(item, step.node)
    }
    if view.may_start:  # Otherwise a node has not reported yet, and the plan may lack a start for that reason.
        owed = {*_owed_by(troubled), *((ResourceId(item.history_id), step.task) for item, step in ups)}
    return Recoveries(tuple(sorted(owed)), tuple(sorted(stops)))


def _runs_unit(item: Item, at: int) -> bool:
    return may_be_unit(item.agent) or may_be_unit(item.last_agents.get(at))


def _has_units(cib: Cib) -> bool:
    return any(isinstance(one, Primitive | Template) and may_be_unit(one.agent) for one in cib.resources)


def _is_troubled(situation: Situation, item: Item, at: int) -> bool:
    """Does a fault keep the resource from staying as it is on this node?"""
    node = situation.nodes[at]
    if item.is_failed or node.is_unclean or node.is_standby_on_fail or not situation.view.has_quorum:
        return True
    if item.lacks_ticket or (item.lacks_ticket_for_promotion and item.stage is Stage.PROMOTED):
        return True
    if len(item.active) > 1 and item.migrating_to is None:
        return True
    if item.home == at:
        return False
    if at in item.bans or is_threshold_reached(item, at):
        return True
    return item.home is not None and _is_unfit(situation.cib, item, node, situation.nodes[item.home])


def _is_unfit(cib: Cib, item: Item, node: Node, home: Node) -> bool:
    """Has the node lost its health, or a connectivity that the resource's rules ask for, while its new one has not?"""
    asked = {name for whole in _wholes(item) for name in cib.derived(_rule_attributes).get(whole.base_id, ())}
    reported = {} if home.view is None else home.view.status.attributes
    return any(
        value not in _BAD_VALUES and node.attributes.get(name) in _BAD_VALUES
        for name, value in reported.items()
        if name in asked or name.startswith("#health")
    )


def _rule_attributes(cib: Cib) -> dict[str | None, set[str | None]]:
    """For each resource, the node attributes that its location rules read."""
    found: dict[str | None, set[str | None]] = {}
    for location in (one for one in cib.objects if isinstance(one, Location)):
        for rule in nested_rules(location.rules):
            tested = (one.attribute for one in rule.conditions if isinstance(one, AttributeTest))
            found.setdefault(location.resource, set()).update((rule.score_attribute, *tested))
    return found


def _owed_by(items: set[Item]) -> Iterator[tuple[ResourceId, str]]:
    for item in items:
        yield ResourceId(item.history_id), "start"
        if item.stage is Stage.PROMOTED or item.may_be_promoted:
            yield ResourceId(item.history_id), "promote"


def _followers(leaders: set[Item], steps: list[tuple[Item, Step]]) -> set[Item]:
    """The resources that stop because of these, directly or not. One that the user has stopped is not among them."""
    stopping = {item for item, step in steps if step.task == "stop" and item.target is not Stage.STOPPED}
    caused: dict[Item | None, set[Item]] = {}
    for item, step in steps:
        causes = (one.item for one in causes_of(step) if one.node is not None)
        if item in stopping:
            caused.setdefault(next(causes, None), set()).add(item)
    found: set[Item] = set()
    pending = list(leaders)
    while pending:
        leader = pending.pop()
        new = ({*caused.get(leader, ()), *_drawn_by(leader)} & stopping) - found
        found |= new
        pending += new
    return found


def _drawn_by(leader: Item) -> Iterator[Item]:
    """The colocated resources that leave a node with this one, follow it to another, or make room for it there."""
    is_demoted = leader.stage is Stage.PROMOTED and leader.next is not Stage.PROMOTED
    is_promoted = leader.stage is not Stage.PROMOTED and leader.next is Stage.PROMOTED
    left = {at for at in leader.active if at != leader.home or is_demoted}
    arrives = leader.home is not None and (is_promoted or (leader.clone is None and leader.home not in leader.active))
    for whole in _wholes(leader):
        for tie in (*whole.ties_with, *whole.ties_of):
            partner = tie.primary if tie.dependent is whole else tie.dependent
            for part in (one for one in partner.primitives() if one.home not in one.active):
                if tie.score < 0:
                    is_drawn = arrives and leader.home in part.active
                else:
                    is_drawn = not left.isdisjoint(part.active) or (arrives and leader.home == part.home)
                if is_drawn:
                    yield part


def _wholes(item: Item | None) -> Iterator[Item]:
    """The item, and the group and clone around it."""
    while item is not None:
        yield item
        item = item.parent
