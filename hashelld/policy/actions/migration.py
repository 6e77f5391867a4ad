"""Live migration: which moves need no stop, and the steps of such a move."""

from __future__ import annotations

from typing import Final

from hashelld.policy.ordering.make_steps import Maker, under_way
from hashelld.policy.ordering.steps import MIGRATABLE, PSEUDO, Edge, Graph
from hashelld.policy.state.items import Item
from hashelld.policy.state.situation import Situation


_MIGRATING: Final = frozenset({"migrate_to", "migrate_from", "monitor"})
_THEN: Final = Edge.SEQUENCE | Edge.UNMIGRATABLE_BLOCKS


def can_migrate(maker: Maker, item: Item, source: int) -> bool:
    """Can the item move live to its new node? Whether it will also depends on the resources that it needs."""
    if not (item.allows_migration and item.is_managed) or item.is_failed or item.is_start_pending:
        return False
    if item.home is None or not _is_free(maker, item):
        return False
    return not (maker.nodes[source].is_unclean or maker.nodes[item.home].is_unclean)


def _is_free(maker: Maker, item: Item) -> bool:
    """Is the item only migrated, or cleaned up after an earlier migration?"""
    begun = under_way(maker.situation, item)
    return all(operation in _MIGRATING or node in item.dangling for node, operation in begun.items())


def broken_migrations(situation: Situation, graph: Graph) -> frozenset[str]:
    """Resources whose migration has begun, but cannot go on, because something that they need restarts.

    The copy that has arrived has to stop first. (Pacemaker starts the resource there as if there were none.)
    """
    if situation.view.is_of_pacemaker:
        return frozenset()
    begun = [(item, item.home) for item in situation.primitives() if item.migrating_to is not None]
    starts = ((item, graph.find_on(item, "start", home)) for item, home in begun)
    return frozenset(item.id for item, start in starts if start is not None and not start.flags & PSEUDO)


def add_migration(maker: Maker, item: Item, source: int) -> None:
    """migrate_to on the source, migrate_from on the target, then the stop on the source; the start is an event.

    A migration that has begun continues with migrate_from. All steps are optional until the stop and the start are
    required.
    """
    home = item.home
    assert home is not None
    graph = maker.graph
    start = maker.step(item, "start", home, is_required=False)
    stop = maker.step(item, "stop", source, is_required=False)
    begun = item.migrating_to is not None
    meta = {"migrate_source": maker.nodes[source].id, "migrate_target": maker.nodes[home].id}
    received = maker.step(item, "migrate_from", home, is_required=False)
    received.flags |= MIGRATABLE
    received.meta.update(meta)
    start.flags |= MIGRATABLE | PSEUDO
    stop.flags |= MIGRATABLE
    first = received
    if not begun:
        first = maker.step(item, "migrate_to", source, is_required=False)
        first.flags |= MIGRATABLE
        first.meta.update(meta, record_pending="true")
        graph.link(first, received, _THEN)
    graph.link_all(graph.probes(item), [first], Edge.SEQUENCE)
    graph.link_all([received], graph.find(item, "stop"), _THEN)
    graph.link_all([received], graph.find(item, "start"), _THEN | Edge.FIRST_ELSE_THEN)
