"""A probe fails on a node where the resource was not seen running (hashelld-safety(7), A failed probe is no copy).

Rule: that is no reason to interrupt a healthy copy. Only that node gets a stop. Until it succeeds, the resource starts
on no other node, so the healthy copy stays where it is. If it may not, the node is fenced first. Without a healthy
copy, the history counts like any other. If the node is lost, its fencing takes the place of the stop.

The rule does not hold for clones, with another `multiple-active`, or with a written `on-fail`. A member of a group
whose probe and stop have failed does not keep the members before it from starting.

A node that was fenced for the resource repeats a failing probe until it works. Its reboot proves the stop meanwhile,
but not for the probes after a cleanup or a maintenance.
"""

from __future__ import annotations

from collections.abc import Iterator

from hashelld.cib.relations import Relation, With, is_required, with_dependents, with_needed
from hashelld.model.constraint import Colocation
from hashelld.model.history import ActionResult
from hashelld.policy.history.observation import Observation
from hashelld.policy.history.on_fail import can_fence, is_weighed, on_fail_of
from hashelld.policy.state.items import UNAME, Item, is_discovered
from hashelld.policy.state.links import Links
from hashelld.policy.state.node import Node
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Needs


def is_suspected(situation: Situation, item: Item, node: Node, results: list[ActionResult]) -> bool:
    """Has the node only failed to probe the item, and perhaps to stop it? Written reactions keep their meaning."""
    if not has_only_failed_probe(results) or not situation.view.is_of_hashelld:
        return False
    if item.clone is not None or item.is_device or item.is_removed or item.multiple_active != "stop_start":
        return False
    is_present = node.is_online and not (node.is_unclean or node.is_leaving)
    awaits_fencing = node.is_unclean and item.needs >= Needs.FENCING and can_fence(situation, node)
    if node.is_maintenance or not (is_present or awaits_fencing):
        return False
    if on_fail_of(situation, item, "monitor", 0) != "restart":
        return False
    return all(stop.is_under_way or is_weighed(situation, item, stop) for stop in results if stop.operation == "stop")


def has_only_failed_probe(results: list[ActionResult]) -> bool:
    """Does nothing but a failed probe suggest a copy in this history? After a maintenance, it is run again."""
    others = [one for one in results if one.operation != "stop"]
    if len(others) != 1 or not others[0].is_probe or others[0].finds_stopped:
        return False
    return others[0].is_failed or (others[0].is_under_way and has_failed_stop(results))


def may_be_stopped_alone(notes: Observation, item: Item, node: Node) -> bool:
    """Is there one healthy copy, and no partner or other surplus copy on that node, which might have to stop first?"""
    if not item.is_managed or item.is_failed or len(item.active) != 1:
        return False
    if notes.situation.nodes[item.active[0]].is_unclean or _has_partner_on(notes.situation, item, node.index):
        return False
    suspected = [other for other, where, _ in notes.suspected if where is node]
    linked = _linked(notes.situation, item)
    return not any(one in suspected or (node.index in one.active and len(one.active) > 1) for one in linked)


def is_stop_due(situation: Situation, item: Item, at: int) -> bool:
    """The stop is ordered once, when the other probes there have answered. If it fails, the node repeats it."""
    if any(one.operation == "stop" for one in item.results[at]):
        return False
    sought = (one for one in _linked(situation, item) if one.clone is None and is_discovered(one.top, one, at))
    return all(at in one.known or one.obstacle for one in sought)


def failed_stops_of(situation: Situation) -> Iterator[tuple[Item, Node]]:
    """The suspected copies whose stop has failed, on nodes that could be fenced."""
    for item in situation.primitives():
        for at in item.suspected_on:
            if has_failed_stop(item.results[at]) and can_fence(situation, situation.nodes[at]):
                yield item, situation.nodes[at]


def has_failed_stop(results: list[ActionResult]) -> bool:
    """Has the stop of a suspected copy failed?"""
    return any(one.is_failed_stop for one in results)


def _linked(situation: Situation, item: Item) -> list[Item]:
    names = situation.cib.derived(Links).reached([item.base_id])
    return [one for one in situation.primitives() if one.base_id in names and one is not item]


def _has_partner_on(situation: Situation, item: Item, at: int) -> bool:
    """Does the node run a resource that must run together with the item? Clones run everywhere, and do not count."""
    cib, own = situation.cib, [item.base_id]
    names = {*with_needed(cib, own, _is_together), *with_dependents(cib, own, _is_together)} - {item.base_id}
    return any(one.base_id in names and one.clone is None and at in one.active for one in situation.primitives())


def _is_together(relation: Relation) -> bool:
    """Must both have the same node, and not just nodes with the same attribute?"""
    is_same_node = not isinstance(relation.source, Colocation) or relation.source.node_attribute == UNAME
    return isinstance(relation, With) and is_required(relation) and is_same_node
