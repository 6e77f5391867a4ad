"""What this node has started or found running, and has not seen stopped since."""

from __future__ import annotations

from hashelld.model.action import Action
from hashelld.model.ids import ResourceId


class Started:
    """One record for each instance that is active on this node, or may be."""

    def __init__(self) -> None:
        self.actions: dict[ResourceId, Action] = {}
        """The start (or probe) of each."""

    def has(self, resource: ResourceId) -> bool:
        """Was it started or seen running here, and not seen stopped since?"""
        return resource in self.actions
