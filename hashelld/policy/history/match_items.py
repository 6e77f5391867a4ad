"""Finds the item that a history belongs to.

The numbers of anonymous instances mean nothing, and some resources are no longer configured.
"""

from __future__ import annotations

from hashelld.model.ids import ResourceId, without_number
from hashelld.model.resource import Agent, Bundle, Primitive
from hashelld.policy.history.observation import Observation
from hashelld.policy.state.items import Item
from hashelld.policy.state.node import Node
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Kind, Needs


def item_of(
    notes: Observation, name: str, node: Node, *, has_results: bool = True, is_idle: bool = False
) -> Item | None:
    """The item for a node's history of `name`. It is created if necessary; None if there is nothing to track.

    `is_idle`: the history only says that the resource is not running, so no instance is created for it.
    """
    known = notes.situation.by_id.get(name)
    if known is not None and known.kind is not Kind.PRIMITIVE:
        return notes.replaced(name, _agent(name, node)) if has_results else None
    if _was_unique(notes.situation, name, node):
        return notes.replaced(name, _agent(name, node))
    if known is not None and known.clone is None and not known.is_removed:
        return known
    found = known
    removed = known if known is not None and known.is_removed else None
    if known is None or removed is not None:
        first = notes.situation.by_id.get(f"{without_number(name)}:0")
        if first is not None and first.is_anonymous:
            found = first
    if found is not None and found.is_anonymous:
        found = _instance_of(notes, found, without_number(name), node, is_idle=is_idle) or removed
    if found is None and has_results:
        found = notes.add_removed(name, _agent(name, node))
    return found


def is_configured(situation: Situation, name: str) -> bool:
    """Does a configured instance have this name in histories? It may be one that rests, and has no item."""
    item = situation.by_id.get(name) or situation.by_id.get(f"{name}:0")
    if item is not None:
        return item.kind is Kind.PRIMITIVE and not item.is_removed and item.history_id == name
    base = without_number(name)
    return situation.named(base) is None and isinstance(situation.cib.find(base), Primitive)


def _was_unique(situation: Situation, name: str, node: Node) -> bool:
    """Was it started with a number, in a clone that is anonymous now? Only that name stops it."""
    if ":" not in name or node.view is None or name not in node.view.status.started:
        return False
    first = situation.by_id.get(f"{without_number(name)}:0")
    return first is not None and first.is_anonymous


def _agent(name: str, node: Node) -> Agent | None:
    return None if node.view is None else node.view.status.agents.get(ResourceId(name))


def _instance_of(notes: Observation, example: Item, base: str, node: Node, *, is_idle: bool) -> Item | None:
    clone = example.clone
    assert clone is not None
    if clone.is_isolated:
        return _in_bundle(clone, node)
    instance, is_repeated = _attached(notes, clone, base, node)
    if instance is None and not is_repeated:
        instance = _free(notes, clone, base, node)
    if instance is not None and _is_void(notes, instance, clone, node):
        instance = None
    if instance is None:
        instance = _part(clone.children[0] if is_idle else notes.builder.add_instance(clone), base)
    return instance


def _in_bundle(clone: Item, node: Node) -> Item | None:
    bundle = clone.parent
    assert bundle is not None
    assert isinstance(bundle.source, Bundle)
    for replica in bundle.replicas:
        if replica.connection is not None and replica.connection.remote_node == node.index:
            return replica.child
    return None


def _attached(notes: Observation, clone: Item, base: str, node: Node) -> tuple[Item | None, bool]:
    """The instance that is active on the node, and whether its part `base` was found there already (then: surplus)."""
    for child in clone.children:
        if notes.located.get(child.index, ())[:1] == [node.index]:
            part = _part(child, base)
            if part is not None:
                return (None, True) if part.active else (part, False)
    return None, False


def _free(notes: Observation, clone: Item, base: str, node: Node) -> Item | None:
    for child in clone.children:
        if child.index in notes.located or child.is_blocked:
            continue
        part = _part(child, base)
        if part is not None and notes.pending.get(part.index, node.index) == node.index:
            return part
    return None


def _part(instance: Item, base: str) -> Item | None:
    return next((part for part in instance.primitives() if part.base_id == base), None)


def _is_void(notes: Observation, instance: Item, clone: Item, node: Node) -> bool:
    """Should an unclean node leave this instance free, because it can start elsewhere without fencing?"""
    if instance.needs >= Needs.FENCING or node.is_guest or (node.is_online and not node.is_unclean):
        return False
    return clone.instance_max != len(notes.situation.nodes)
