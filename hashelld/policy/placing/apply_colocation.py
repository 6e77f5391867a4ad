"""Applies one colocation to a dependent while its node or its role is chosen."""

from __future__ import annotations

from hashelld.model.score import INFINITY, Score, add
from hashelld.policy.placing.clone_pairs import home_of, is_blocked, partner_of
from hashelld.policy.placing.colocation_scores import applies_to, keep_on
from hashelld.policy.placing.placement import Placement
from hashelld.policy.state.items import ColocationPair, Item, Replica
from hashelld.policy.state.stages import Kind, Stage


def apply_tie(placement: Placement, dependent: Item, primary: Item, tie: ColocationPair) -> None:
    """Change the dependent's scores, or its promotion priority, according to where the primary runs."""
    if dependent.kind is Kind.GROUP:
        _apply_to_group(placement, dependent, primary, tie)
    elif primary.kind is Kind.PRIMITIVE:
        decides = applies_to(tie, dependent, primary)
        if decides == "role":
            _apply_to_role(placement, dependent, primary, tie)
        elif decides == "location":
            placement.colocations.follow(dependent, tie, primary, primary.home)
    elif primary.kind is Kind.GROUP:
        _apply_with_group(placement, dependent, primary, tie)
    elif primary.kind is Kind.BUNDLE:
        if primary.is_assigned:
            _apply_with_bundle(placement, dependent, primary, tie)
    elif primary.is_assigned:
        _apply_with_instances(placement, dependent, primary, tie)


def _apply_to_group(placement: Placement, group: Item, primary: Item, tie: ColocationPair) -> None:
    if group.is_collocated:
        first = group.children[0]
        before = first.priority
        apply_tie(placement, first, primary, tie)
        group.priority = add(group.priority, first.priority - before) if first.priority != before else group.priority
        if first.priority <= -INFINITY < before:
            group.priority = -INFINITY
        first.priority = before
    elif tie.score < INFINITY:
        for member in group.children:
            apply_tie(placement, member, primary, tie)


def _apply_with_group(placement: Placement, dependent: Item, group: Item, tie: ColocationPair) -> None:
    """A mandatory colocation needs the whole group, so it applies to the last member; an optional one to the first."""
    if not group.is_assigned:
        return
    if group.is_collocated:
        apply_tie(placement, dependent, group.children[-1 if tie.score >= INFINITY else 0], tie)
    elif tie.score < INFINITY:
        for member in group.children:
            apply_tie(placement, dependent, member, tie)


def _apply_to_role(placement: Placement, dependent: Item, primary: Item, tie: ColocationPair) -> None:
    if dependent.home is None:
        return
    value, seat_of = placement.colocations.value, placement.colocations.seat_of
    there = None if primary.home is None else value(seat_of(primary, primary.home), tie)
    if primary.home is None or value(seat_of(dependent, dependent.home), tie) != there:
        if tie.score >= INFINITY and tie.dependent_stage is Stage.PROMOTED:
            dependent.priority = -INFINITY
        return
    if tie.primary_stage is not Stage.UNKNOWN and tie.primary_stage is not primary.next:
        return
    sign = -1 if tie.dependent_stage is Stage.UNPROMOTED else 1
    dependent.priority = add(sign * tie.score, dependent.priority)


def _apply_with_instances(placement: Placement, dependent: Item, primary: Item, tie: ColocationPair) -> None:
    if primary.is_promotable and tie.primary_stage is not Stage.UNKNOWN:
        if not dependent.is_assigned:
            _apply_with_role(placement, dependent, primary, tie)
            return
        if tie.dependent_stage is Stage.PROMOTED:
            _promote_with_role(placement, dependent, primary, tie)
            return
    if _interleaves(tie):
        partner = partner_of(placement.situation, dependent, primary)
        if partner is not None:
            apply_tie(placement, dependent, partner, tie)
        elif tie.score >= INFINITY:
            placement.settle(dependent, None)
            dependent.why_stopped = f"it must run with {primary.id}, which has no instance on a node that allows it"
        return
    if tie.score >= INFINITY:
        if not dependent.is_assigned:
            homes = [
                home for child in _instances(primary) if (home := home_of(child)) is not None and not is_blocked(child)
            ]
            keep_on(dependent.table, homes)
            _note_other_nodes(placement, dependent, primary, homes)
        return
    for child in _instances(primary):
        apply_tie(placement, dependent, child, tie)


def _instances(primary: Item) -> list[Item]:
    """In the order that Pacemaker goes through them: a penalty that would leave no node is ignored."""
    return primary.containers() if primary.kind is Kind.BUNDLE else primary.ranked


def _note_other_nodes(placement: Placement, dependent: Item, primary: Item, homes: list[int]) -> None:
    situation = placement.situation
    if situation.ledger is not None:
        for node in range(len(situation.nodes)):
            if node not in homes:
                situation.tell(dependent, f"must run with {primary.id}", node, -INFINITY)


def _apply_with_bundle(placement: Placement, dependent: Item, bundle: Item, tie: ColocationPair) -> None:
    """Place the dependent with the containers; if a role is required, only with containers whose resource has it."""
    if dependent.is_assigned:
        if tie.dependent_stage is Stage.PROMOTED:
            _promote_with_bundle(placement, dependent, bundle, tie)
        return
    if tie.dependent.kind in {Kind.CLONE, Kind.BUNDLE}:
        _pair_with_container(placement, dependent, bundle, tie)
        return
    homes = [home for replica in bundle.replicas if (home := _home_with_role(replica, tie)) is not None]
    if tie.score >= INFINITY:
        keep_on(dependent.table, [at for home in homes for at in placement.colocations.matching(home, tie)])
        _note_other_nodes(placement, dependent, bundle, homes)
        return
    for home in homes:
        for node in placement.colocations.matching(home, tie):
            dependent.table.shift(node, tie.score)
            placement.situation.tell(dependent, f"colocation {tie.id} with {bundle.id}", node, tie.score)


def _pair_with_container(placement: Placement, dependent: Item, bundle: Item, tie: ColocationPair) -> None:
    partner = partner_of(placement.situation, dependent, bundle)
    if partner is not None:
        apply_tie(placement, dependent, partner, tie)
    elif tie.score >= INFINITY:
        placement.settle(dependent, None)
        dependent.why_stopped = f"it must run with {bundle.id}, which has no container on a node that allows it"


def _home_with_role(replica: Replica, tie: ColocationPair) -> int | None:
    """The node of a container, if the resource inside will have the role that the colocation asks for."""
    child = replica.child
    if is_blocked(replica.container):
        return None
    if tie.primary_stage >= Stage.PROMOTED and (child is None or child.highest_next() < Stage.PROMOTED):
        return None
    return replica.container.home


def _promote_with_bundle(placement: Placement, dependent: Item, bundle: Item, tie: ColocationPair) -> None:
    """Choose the role by the bundle's replicas on the same node. One in another role does not forbid promotion."""
    home = home_of(dependent)
    seat = None if home is None else placement.colocations.seat_of(dependent, home)
    seats = [] if seat is None else placement.colocations.matching(seat, tie)
    near = [replica.child for replica in bundle.replicas if replica.container.home in seats]
    stages = {Stage.UNKNOWN, *(Stage.UNKNOWN if child is None else child.highest_next() for child in near)}
    if near and tie.primary_stage in stages:
        dependent.priority = add(dependent.priority, tie.score)
    elif not near and tie.score >= INFINITY:
        dependent.priority = -INFINITY


def _interleaves(tie: ColocationPair) -> bool:
    """Is each instance of the dependent paired with the primary's instance on the same node (`interleave`)?

    Negative colocations never pair: moving away from one instance could lead to the next, and back again for ever.
    """
    dependent, primary = tie.dependent, tie.primary
    if tie.score < 0 or dependent.kind not in {Kind.CLONE, Kind.BUNDLE} or not dependent.is_interleaved:
        return False
    return dependent.instance_node_max == primary.instance_node_max


def _apply_with_role(placement: Placement, dependent: Item, primary: Item, tie: ColocationPair) -> None:
    """Place the dependent with the instances of a promotable clone that have the required role."""
    homes: dict[int, Score] = {}
    for child in primary.children:
        home = home_of(child)
        if home is None or child.highest_next() is not tie.primary_stage:
            continue
        first = next(child.primitives())
        homes[home] = first.table.score(home) if first.is_managed else 0
        if tie.score < INFINITY:
            for node in placement.colocations.matching(home, tie):
                dependent.table.shift(node, tie.score)
                placement.situation.tell(dependent, f"colocation {tie.id} with {child.id}", node, tie.score)
    are_both_promoted = tie.dependent_stage is Stage.PROMOTED and tie.primary_stage is Stage.PROMOTED
    if tie.score >= INFINITY and not are_both_promoted:
        keep_on(dependent.table, list(homes))
        for node, score in homes.items():
            dependent.table.shift(node, score)
        _note_other_nodes(placement, dependent, primary, list(homes))


def _promote_with_role(placement: Placement, dependent: Item, primary: Item, tie: ColocationPair) -> None:
    home = home_of(dependent)
    homes = [] if home is None else placement.colocations.matching(home, tie)
    promoted = [home_of(child) for child in _instances(primary) if child.highest_next() is tie.primary_stage]
    if any(at in homes for at in promoted):
        dependent.priority = add(dependent.priority, tie.score)
    elif tie.score >= INFINITY:
        dependent.priority = -INFINITY
