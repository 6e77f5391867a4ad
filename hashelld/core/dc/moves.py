"""Recognises the orders that bring a service to another node, so that the logs can say when it begins and ends.

This only serves the logs: no decision depends on it.
"""

from __future__ import annotations

from collections.abc import Callable

from msgspec.structs import replace

from hashelld.cib.resources import stopped_by
from hashelld.core.dc.services import nature_of
from hashelld.core.state import NodeState
from hashelld.model.action import Action, ActionKind, Move
from hashelld.model.history import ARRIVALS
from hashelld.model.ids import NodeId, without_number
from hashelld.model.resource import Group


class Moves:
    """The moves that this node has ordered, in any epoch: when one of two nodes leaves, a new epoch begins midway.

    `last_node` tells where a primitive works, or worked before it stopped.
    """

    def __init__(self, state: NodeState, last_node: Callable[[str], NodeId | None]) -> None:
        self._state = state
        self._last_node = last_node
        self._newest: dict[str, tuple[NodeId, Move]] = {}
        """For each service, where it was sent last, and by which move."""

    def marked(self, action: Action) -> Action:
        """The action, with `move` set if it is part of one. A clone does not move, but its promoted role does."""
        if action.kind is not ActionKind.RESOURCE or action.operation not in ARRIVALS:
            return action
        assert action.resource is not None
        assert action.node is not None
        cib, name = self._state.log.cib, without_number(action.resource)
        group = cib.parent_of(name)
        service, members = (group.id, group.members) if isinstance(group, Group) else (name, (name,))
        source = self._last_node(name) or self._unfinished_source(service, action.node)
        if source is None or source == action.node:
            return action
        nature = nature_of(cib, name)
        if not nature.is_single or nature.is_device or nature.is_promotable != (action.operation == "promote"):
            return action
        wanted = [member for member in members if stopped_by(cib, member) is None]
        move = Move(
            service=f"the promoted role of {service}" if nature.is_promotable else service,
            source=source,
            is_back=self._is_back(service, action.node),
            is_first=wanted[:1] == [name],
            is_last=wanted[-1:] == [name],
        )
        if len(self._newest) > len(cib.objects):
            self._newest = {one: sent for one, sent in self._newest.items() if cib.find(one) is not None}
        self._newest[service] = (action.node, move)
        return replace(action, move=move)

    def _unfinished_source(self, service: str, target: NodeId) -> NodeId | None:
        """The later members of a group belong to the move that its first member began."""
        if service not in self._newest:
            return None
        node, move = self._newest[service]
        return move.source if node == target and not move.is_last else None

    def _is_back(self, service: str, target: NodeId) -> bool:
        """Does the service return to the node from which it was taken over?"""
        if service not in self._newest:
            return False
        node, move = self._newest[service]
        return move.is_back if node == target else move.source == target and not move.is_back
