"""The status of one node as the DC holds it: the node's last report, and the answers to orders that came since.

The next report replaces the answers. It contains them, or whatever has become of them.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable
from typing import NamedTuple

from msgspec.structs import replace

from hashelld.core.statuses.comparison import change_between
from hashelld.core.statuses.table import StatusTable, operation_of
from hashelld.model.history import ActionResult, NodeStatus
from hashelld.model.ids import ResourceId
from hashelld.wire.differences import Operation, StatusChange


class Changed(NamedTuple):
    """A status before and after a report. Resources and attributes that are the same in both may be left out."""

    before: NodeStatus
    after: NodeStatus
    fresh: tuple[ActionResult, ...] | None = None
    """The results that the node has not reported before, in order. None if the table was replaced."""


class HeldStatus:
    """A difference or an answer costs the same, however many resources there are."""

    def __init__(self, status: NodeStatus) -> None:
        self._node = status.node
        self.table = StatusTable(status)
        """What the node has reported."""
        self._answers: dict[ResourceId, dict[Operation, ActionResult | None]] = {}
        """None: the node has cancelled this monitor."""
        self._merged: NodeStatus | None = None

    @property
    def serial(self) -> int:
        """The serial of the last report."""
        return self.table.serial

    @property
    def status(self) -> NodeStatus:
        """The whole status. It is the same object until something changes; without answers, that of the table."""
        reported = self.table.status()
        if not self._answers:
            return reported
        if self._merged is None:
            answers = {key: one for answers in self._answers.values() for key, one in answers.items()}
            self._merged = replace(reported, operations=_with_answers(reported.operations, answers))
        return self._merged

    def of(self, resource: ResourceId) -> tuple[ActionResult, ...]:
        """The results of one resource."""
        reported, answers = self.table.of(resource), self._answers.get(resource)
        return reported if answers is None else _with_answers(reported, answers)

    def take(self, status: NodeStatus) -> Changed:
        """The node has reported its whole status."""
        change = change_between(self.table.status(), status)
        if change is not None:
            return self.apply(change)
        before = self.status
        self.table, self._answers, self._merged = StatusTable(status), {}, None
        return Changed(before, status)

    def apply(self, change: StatusChange) -> Changed:
        """The node has reported what has changed since `serial`."""
        resources = dict.fromkeys(self._answers)
        resources |= {one.resource: None for one in (*change.results, *change.rewritten)}
        resources |= {failure.resource: None for failure in change.failures}
        resources |= {key[0]: None for key in (*change.gone, *change.failures_gone)}
        before = self._part(resources, change.attributes)
        known = self.table.results.items
        fresh = tuple([one for one in change.results if not _is_same_run(one, known.get(operation_of(one)))])
        self.table.apply(change)
        self._answers, self._merged = {}, None
        return Changed(before, self._part(resources, change.attributes), fresh)

    def _part(self, resources: Collection[ResourceId], names: Iterable[str]) -> NodeStatus:
        attributes = self.table.attributes.items
        return NodeStatus(
            node=self._node,
            operations=tuple([result for resource in resources for result in self.of(resource)]),
            failures=tuple([failure for resource in resources for failure in self.table.failures.of(resource)]),
            attributes={name: attributes[name] for name in names if name in attributes},
        )

    def merge(self, result: ActionResult) -> None:
        """Add the result of an order, because the report that contains it may come later.

        The result is ignored if the resource has a later one. It is a repeated answer then, and would bring back what
        the node has removed from its history.
        """
        known = self.of(result.resource)
        if result not in known and not any(one.call > result.call for one in known):
            self._note(operation_of(result), result)

    def drop(self, cancelled: ActionResult) -> None:
        """Remove a monitor that the node has cancelled, because its report may come later."""
        if operation_of(cancelled) in map(operation_of, self.of(cancelled.resource)):
            self._note(operation_of(cancelled), None)

    def _note(self, operation: Operation, answer: ActionResult | None) -> None:
        answers = self._answers.setdefault(operation[0], {})
        answers.pop(operation, None)
        answers[operation], self._merged = answer, None


def _is_same_run(result: ActionResult, known: ActionResult | None) -> bool:
    """A reload gives results a new digest, which does not make them new."""
    return known is not None and (known.call, known.status, known.ended_ms) == (
        result.call,
        result.status,
        result.ended_ms,
    )


def _with_answers(
    reported: tuple[ActionResult, ...], answers: dict[Operation, ActionResult | None]
) -> tuple[ActionResult, ...]:
    kept = (result for result in reported if operation_of(result) not in answers)
    return (*kept, *(answer for answer in answers.values() if answer is not None))
