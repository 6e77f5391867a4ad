"""What `crm_mon` shows of a cluster, and how: the same for text and XML."""

from __future__ import annotations

from typing import Final

import msgspec

from hashelld.answers.fence_history import FenceHistory
from hashelld.answers.times import LastChange
from hashelld.policy.state.items import Item
from hashelld.policy.state.node import Node
from hashelld.policy.state.situation import Situation


SUMMARY: Final = frozenset({"stack", "dc", "times", "counts", "maint-mode"})
FENCING: Final = frozenset({"fencing-failed", "fencing-pending", "fencing-succeeded"})
"""The sections `summary` and `fencing` consist of these."""


class Display(msgspec.Struct, frozen=True, kw_only=True):
    """The sections, and the part of the cluster that they are about."""

    sections: frozenset[str] = frozenset({"resources"})
    nodes: frozenset[str] | None = None
    """Only what belongs to these nodes."""
    resources: frozenset[str] | None = None
    """Only these resources, with what they contain and what contains them."""
    shows_stopped: bool = False
    is_by_node: bool = False
    """Resources stand below the nodes that run them."""
    is_brief: bool = False
    """Primitives are counted by their agents."""
    has_details: bool = False
    """Nodes have their numbers, each instance of a clone has a line, and failures have all their fields."""
    has_times: bool = False
    """Operations have their times and results."""
    names_nodes: bool = True
    """Does each resource say where it runs?"""
    ban_prefix: str = ""
    """Only the bans whose ids begin like this."""
    change: LastChange = LastChange()
    fencing: FenceHistory = FenceHistory()
    updated: str = ""
    """The time of the last update; if empty, that of the situation."""

    def has(self, section: str) -> bool:
        """Is this section shown?"""
        return section in self.sections or (section in SUMMARY and "summary" in self.sections)

    def nodes_of(self, situation: Situation) -> list[Node]:
        """The nodes that are shown."""
        return [node for node in situation.nodes if self.nodes is None or node.id in self.nodes]

    def shows(self, item: Item) -> bool:
        """Is this resource named, or one inside of it, or one around it?"""
        return self.resources is None or self._has_named(item) or self._is_in_named(item)

    def _is_named(self, item: Item) -> bool:
        return not (self.resources or frozenset()).isdisjoint((item.id, item.base_id))

    def _has_named(self, item: Item) -> bool:
        return self._is_named(item) or any(map(self._has_named, item.children))

    def _is_in_named(self, item: Item) -> bool:
        return item.parent is not None and (self._is_named(item.parent) or self._is_in_named(item.parent))
