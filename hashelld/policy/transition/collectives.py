"""The events of groups, clones and bundles, and the steps that they stand for."""

from __future__ import annotations

from typing import Final

from hashelld.policy.ordering.link_steps import TASK_OF
from hashelld.policy.ordering.steps import OPTIONAL, RUNNABLE, Step
from hashelld.policy.state.items import Item
from hashelld.policy.state.stages import Kind


PLAIN: Final = OPTIONAL | RUNNABLE


class CollectiveEvent:
    """An event of a group, clone or bundle, and the steps of its parts that it stands for."""

    __slots__ = ("event", "has_all", "is_all_or_none", "is_done", "parts", "raw")

    def __init__(self, event: Step, parts: list[Step], *, has_all: bool) -> None:
        self.event = event
        self.parts = parts
        self.has_all = has_all
        """Does every part have such a step?"""
        assert event.item is not None
        self.is_all_or_none = event.item.kind is Kind.GROUP
        self.is_done = event.task in TASK_OF
        self.raw = PLAIN
        """Necessity and possibility according to the parts."""


def summed(item: Item, task: str) -> list[Item]:
    """The parts that an event stands for: of a bundle the containers, or for roles the resource inside."""
    if item.kind is not Kind.BUNDLE:
        return item.children
    if item.bundled is not None and TASK_OF.get(task, task) in {"promote", "demote"}:
        return item.bundled.children
    return item.containers()
