"""Promotable clones: which instances are promoted (hashelld-policy(7), Promotion)."""

from __future__ import annotations

from hashelld.cib.properties import NoQuorum, occurrences
from hashelld.model.agents.databases import REDIS
from hashelld.model.score import INFINITY, PROMOTION_SCORE, Score, add
from hashelld.policy.placing.apply_colocation import apply_tie
from hashelld.policy.placing.clone_order import instance_order
from hashelld.policy.placing.clone_pairs import home_of
from hashelld.policy.placing.colocation_scores import has_influence
from hashelld.policy.placing.location_scores import role_source_of
from hashelld.policy.placing.placement import Placement
from hashelld.policy.placing.succession import why_no_successor
from hashelld.policy.placing.tickets import ban_promotion_without_ticket
from hashelld.policy.primaries import to_recover
from hashelld.policy.settings import score_of
from hashelld.policy.state.items import Item
from hashelld.policy.state.node import Node
from hashelld.policy.state.stages import Kind, Stage
from hashelld.policy.state.table import Table


_NO_SCORE = "no promotion score set by the agent"
_LAST_PRIMARY_SCORE = 10
"""More than the few clients that the agent of Redis adds to the equal scores of servers that have just started."""


def add_promotion_scores(placement: Placement, clone: Item) -> None:
    """Add positive promotion scores to the node scores of instances, and place instances that have one first."""
    for instance in clone.children:
        for node in instance.table.allowed(len(placement.situation.nodes)):
            state = placement.situation.nodes[node]
            if not state.is_usable:
                continue
            score = _promotion_score(placement, clone, instance, state)[0]
            if score > 0:
                instance.table.prefer(node, score)
                placement.situation.note(instance, "promotion score", node, score)
            instance.priority = max(instance.priority, score)


def _promotion_score(placement: Placement, clone: Item, instance: Item, node: Node) -> tuple[Score, str]:
    """The promotion score of an instance on a node, and the node attribute that sets it (empty: none)."""
    if instance.children:
        found = [_promotion_score(placement, clone, child, node) for child in instance.children]
        return sum(score for score, _ in found), " and ".join(name for _, name in found if name)
    if not _counts(clone, instance, node.index):
        return 0, ""
    attributes = _attributes(placement, instance, node)
    for name in _names(instance):
        value = attributes.get(PROMOTION_SCORE + name)
        if value is not None:
            return score_of(value, 0), PROMOTION_SCORE + name
    return 0, ""


def _attributes(placement: Placement, instance: Item, node: Node) -> dict[str, str]:
    """The node's attributes; for a guest, those of its host if the resource asks for them.

    Until the instance has a node, that is the present host; afterwards, the host that the container will run on.
    """
    container = None if node.connection is None else node.connection.container
    if container is None or instance.meta.get("container-attribute-target", "").strip().lower() != "host":
        return node.attributes
    host = container.home if instance.is_assigned else next(iter(container.active), None)
    return {} if host is None else placement.situation.nodes[host].attributes


def _names(instance: Item) -> list[str]:
    """The resource names under which the agent may have set the score: as in the history, then without a number."""
    recorded = [str(results[-1].resource) for results in instance.results.values() if results]
    return list(dict.fromkeys((recorded[-1] if recorded else instance.id, instance.base_id)))


def _counts(clone: Item, instance: Item, node: int) -> bool:
    """Is the state of the instance known on the node, so that its promotion score counts?"""
    is_known = False
    if not clone.is_unique:
        twins = [part for part in clone.primitives() if part.base_id == instance.base_id]
        active = next((twin for twin in twins if node in twin.active), None)
        is_known = active is instance or (active is None and any(node in twin.known for twin in twins))
    if not is_known:
        is_known = not instance.active and not instance.known
    if not is_known:
        is_known = node in instance.known or node in instance.active
    return is_known and instance.table.allows(node) and instance.table.score(node) >= 0


def choose_roles(placement: Placement, clone: Item, instances: list[Item]) -> None:
    """Promote the instances with the highest promotion scores; the others become unpromoted."""
    own = [(instance, instance.priority) for instance in instances]
    for instance in instances:
        _rate(placement, clone, instance)
    _merge(placement, clone, instances)
    order = instance_order(placement)
    ranked = sorted(instances, key=order)
    ranked.sort(key=lambda instance: (-instance.sort_index, -instance.highest_stage()))
    if (crashed := to_recover(placement.situation.view, clone.id)) is not None:
        home = placement.situation.node_by_id[crashed]
        ranked.sort(key=lambda instance: home_of(instance) != home or instance.sort_index < 0)
    clone.ranked = ranked
    clone.counts = {}
    is_own = not placement.situation.view.is_of_pacemaker
    promoted = {instance.index for instance in instances if is_own and _stays_promoted(instance)}
    for instance in ranked:
        chosen = None
        has_room = len(promoted) < clone.promoted_max or instance.index in promoted
        if instance.sort_index >= 0 and (has_room or not clone.is_managed):
            chosen = _place_to_be_promoted(placement, clone, instance)
        is_new = instance.highest_stage() < Stage.PROMOTED
        settings = placement.situation.settings
        if is_new and not placement.situation.view.has_quorum and settings.no_quorum is NoQuorum.FREEZE:
            chosen = None
        if chosen is None:
            _set_unpromoted(instance)
            continue
        clone.counts[chosen] = clone.counts.get(chosen, 0) + 1
        promoted.add(instance.index)
        _set_promoted(instance)
    for instance, priority in own:
        instance.promotion_priority = instance.sort_index
        instance.priority = clone.priority if priority != clone.priority else priority


def lacks_only_score(instance: Item) -> bool:
    """Could a placed instance be promoted as soon as its agent sets a score?"""
    return instance.promotion_priority > -INFINITY and any(source == _NO_SCORE for source, _ in instance.role_scores)


def _rate(placement: Placement, clone: Item, instance: Item) -> None:
    """Calculate the promotion priority of one instance, without the clone's own scores."""
    _raise_started(instance)
    instance.sort_index = 0
    home = home_of(instance)
    if home is None:
        instance.sort_index = instance.priority
        return
    after = instance.highest_next()
    if after in {Stage.STARTED, Stage.UNKNOWN}:
        node = placement.situation.nodes[home]
        score, given = _promotion_score(placement, clone, instance, node)
        instance.priority = score if given else -1
        source = f"node attribute {given}" if given else _NO_SCORE
        instance.role_scores.append((source, instance.priority))
        if given and score > 0 and _was_last_primary(placement, clone, instance, node):
            instance.priority = add(score, _LAST_PRIMARY_SCORE)
            instance.role_scores.append(("it was the last primary", _LAST_PRIMARY_SCORE))
        if why := why_no_successor(placement.situation, clone, home):
            instance.priority = -INFINITY
            instance.role_scores.append((why, -INFINITY))
    elif after in {Stage.UNPROMOTED, Stage.STOPPED}:
        instance.priority = -INFINITY
        instance.role_scores.append((f"target-role is {after.role.value}", -INFINITY))
    for name, table in (*_locations(instance), *clone.promotion_scores):
        if home in table.scores:
            instance.priority = add(instance.priority, table.scores[home])
            instance.role_scores.append((role_source_of(name), table.scores[home]))
    for tie in placement.colocations.for_role(instance):
        before = instance.priority
        apply_tie(placement, instance, tie.primary, tie)
        if instance.priority != before:
            change = -INFINITY if instance.priority <= -INFINITY else instance.priority - before
            instance.role_scores.append((f"colocation {tie.id} with {tie.primary.id}", change))
    instance.sort_index = INFINITY if after is Stage.PROMOTED else instance.priority


def _was_last_primary(placement: Placement, clone: Item, instance: Item, node: Node) -> bool:
    """Do all servers of Redis start anew, and has the agent noted this one as the primary? It has the newest data."""
    view = placement.situation.view
    if view.is_of_pacemaker or instance.agent is None or instance.agent.type != REDIS:
        return False
    results = (one for part in clone.primitives() for found in part.results.values() for one in found)
    if clone.highest_stage() is Stage.PROMOTED or any(one.is_failed or one.operation == "demote" for one in results):
        return False
    return any(pair.value == node.id for _, pair in occurrences(view.cib, f"{instance.base_id}_REPL_INFO"))


def _locations(instance: Item) -> list[tuple[str, Table]]:
    """The instance's own locations for the promoted role, without those that the clone passes on."""
    return instance.promotion_scores if instance.parent is None else _own(instance, instance.parent)


def _own(instance: Item, clone: Item) -> list[tuple[str, Table]]:
    shared = {name for name, _ in clone.promotion_scores}
    return [(name, table) for name, table in instance.promotion_scores if name not in shared]


def _raise_started(item: Item) -> None:
    if item.stage is Stage.STARTED:
        item.stage = Stage.UNPROMOTED
    for child in item.children:
        _raise_started(child)


def _merge(placement: Placement, clone: Item, instances: list[Item]) -> None:
    """Merge promotion priorities (unless negative) and colocations with the role into the clone's node scores."""
    for instance in instances:
        home = home_of(instance)
        if instance.sort_index >= 0 and home is not None and clone.table.allows(home):
            clone.table.set(home, add(instance.sort_index, clone.table.score(home)))
    _apply_role_colocations(placement, clone)
    ban_promotion_without_ticket(placement.situation, clone)
    for instance in instances:
        home = home_of(instance)
        if not _is_managed(instance) and instance.highest_next() is Stage.PROMOTED:
            instance.sort_index = INFINITY
        elif home is not None and instance.sort_index >= 0 and clone.table.allows(home):
            before, instance.sort_index = instance.sort_index, clone.table.score(home)
            if instance.sort_index != before:
                source = "node score of the clone, and colocations with its promoted role"
                instance.role_scores.append((source, instance.sort_index - before))


def _apply_role_colocations(placement: Placement, clone: Item) -> None:
    """Add the scores of colocations with the promoted role. Inside a bundle, the containers' hosts count."""
    whole = clone.parent if clone.parent is not None else clone
    seats = {node: placement.colocations.seat_of(clone, node) for node in clone.table.scores}
    table = clone.table
    if clone.parent is not None:
        table = Table(None, {seat: table.score(node) for node, seat in seats.items() if seat != node})
    with_preferences = placement.colocations.with_preferences
    clone.is_merging = whole.is_merging = True
    for tie in whole.ties_with:
        if tie.dependent_stage is Stage.PROMOTED and tie.score >= INFINITY:
            table = with_preferences(table, tie.primary, tie, 1.0, is_optional=False)
    for tie in whole.ties_of:
        if tie.primary_stage is Stage.PROMOTED and has_influence(tie, whole):
            table = with_preferences(
                table, tie.dependent, tie, tie.score / INFINITY, is_optional=True, only_positive=True
            )
    clone.is_merging = whole.is_merging = False
    if clone.parent is None:
        clone.table = table
        return
    for node, seat in seats.items():
        if seat != node:
            clone.table.set(node, table.score(seat))


def _is_managed(instance: Item) -> bool:
    return all(part.is_managed for part in instance.primitives())


def _stays_promoted(instance: Item) -> bool:
    """An unmanaged instance is never demoted, so it counts for `promoted-max` even if constraints leave it no node."""
    return any(part.active and part.stage is Stage.PROMOTED and not part.is_managed for part in instance.primitives())


def _place_to_be_promoted(placement: Placement, clone: Item, instance: Item) -> int | None:
    """The node on which the instance can be promoted; None if it cannot."""
    for child in instance.children:
        if _place_to_be_promoted(placement, clone, child) is None:
            return None
    home = home_of(instance)
    if home is None:
        return None
    is_managed = instance.is_managed if instance.kind is Kind.PRIMITIVE else _is_managed(instance)
    if not is_managed:
        if instance.highest_stage() is not Stage.PROMOTED:
            return None
    elif instance.priority < 0 or not _will_be_up(placement.situation.nodes[home]):
        return None
    if not clone.table.allows(home):
        return None
    if is_managed and clone.counts.get(home, 0) >= clone.promoted_node_max:
        return None
    return home


def _will_be_up(node: Node) -> bool:
    """Can the node run resources? A guest also needs a node for its container."""
    container = None if node.connection is None else node.connection.container
    return node.is_usable and (container is None or container.home is not None)


def _set_unpromoted(item: Item) -> None:
    for part in item.primitives():
        part.next = Stage.STOPPED if part.home is None else Stage.UNPROMOTED
    if item.is_collective:
        item.next = Stage.STOPPED if home_of(item) is None else Stage.UNPROMOTED


def _set_promoted(item: Item) -> None:
    for part in (item, *item.primitives()):
        if part.next in {Stage.UNKNOWN, Stage.STARTED}:
            part.next = Stage.PROMOTED
