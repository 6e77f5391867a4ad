"""What the cluster is doing and has just done, in words: `starting slow on node3 (12 of 60 s)`. Pure."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping
from typing import Final

from msgspec.structs import replace

from hashell.views.steps import Step, StepState
from hashelld.cib.document import Cib
from hashelld.model.history import ActionResult, OpStatus
from hashelld.model.ids import NodeId, without_number
from hashelld.wire.client import StatusIs, view_of
from hashelld.wire.work import UnderWay


_VERBS: Final = {
    "start": ("starting", "started"),
    "stop": ("stopping", "stopped"),
    "promote": ("promoting", "promoted"),
    "demote": ("demoting", "demoted"),
    "reload": ("reloading", "reloaded"),
    "reload-agent": ("reloading", "reloaded"),
    "migrate_to": ("handing over", "handed over"),
    "migrate_from": ("taking over", "took over"),
}
"""The operations that change a resource, while they run and afterwards."""
_OPERATION: Final = re.compile(rf"([^:]+(?::\d+)?)(?<!_notify)_({'|'.join(_VERBS)}|monitor)_(\d+)@(.+)")
_LABELS: Final = (
    (re.compile(r"stonith-.+-on@(.+)"), r"unfencing \1"),
    (re.compile(r"stonith-.+@(.+)"), r"fencing \1"),
    (re.compile(r"do_shutdown-.+@(.+)"), r"letting \1 leave"),
    (re.compile(r"cancel:(.+)_monitor_\d+@(.+)"), r"ending the monitor of \1 on \2"),
    (re.compile(r"lrm_delete:(.+)_lrm_delete_\d+@(.+)"), r"forgetting \1 on \2"),
    (re.compile(r"(.+?)(?::\d+)?(?:_(?:pre|post))?_notify_.+@(.+)"), r"notifying \1 on \2"),
)
"""The labels of the other actions, with their words."""


def under_way(status: StatusIs, seen_ms: Mapping[str, int] | None = None) -> tuple[Step, ...]:
    """The actions that have not ended.

    Some, such as a fencing, have only a label. Their time counts from `seen_ms`, which has a time for each text.
    """
    steps = {step.text: step for step in (_running(one, status.wall_ms) for one in status.under_way)}
    for text in map(in_words, status.in_flight):
        began_ms = (seen_ms or {}).get(text)
        steps.setdefault(text, Step(text, elapsed_ms=None if began_ms is None else status.wall_ms - began_ms))
    return tuple(steps.values())


def with_inherited(status: StatusIs, cib: Cib) -> StatusIs:
    """Add labels for what an earlier DC of hashelld has ordered: the new one has none."""
    known = set(map(operation_of, status.in_flight))
    labels = tuple(
        f"{one.resource}_{one.operation}_0@{view.node}"
        for view in status.nodes
        for one in view.status.operations
        if view.online and one.is_under_way and one.operation in _VERBS
    )
    inherited = tuple(label for label in labels if operation_of(label) not in known)
    if not inherited or not view_of(status, cib).is_of_hashelld:
        return status
    return replace(status, in_flight=(*status.in_flight, *inherited))


def ended(before: StatusIs, status: StatusIs, ignored: Collection[str] = ()) -> tuple[Step, ...]:
    """The operations and fencings that have ended since `before`, the newest last. Probes and monitors are left out."""
    results = results_since(before, status)
    found = [(one.ended_ms, _ended(node, one)) for node, one in results if without_number(one.resource) not in ignored]
    found += [
        (one.ended_ms, Step(f"{'unfenced' if one.operation == 'on' else 'fenced'} {one.target}", StepState.DONE))
        for one in status.fenced
        if one.ok and one not in before.fenced
    ]
    return tuple(dict.fromkeys(step for _at_ms, step in sorted(found, key=lambda pair: pair[0])))


def operation_of(label: str) -> tuple[str, str, str] | None:
    """The primitive, node and operation in the label of an action; None for other kinds of actions."""
    found = _OPERATION.fullmatch(label)
    return None if found is None else (without_number(found[1]), found[4], found[2])


def results_since(before: StatusIs, status: StatusIs) -> list[tuple[NodeId, ActionResult]]:
    """The operations that have changed a resource in between, or have failed to. The newest comes last."""
    known = set(_results(before))
    return sorted((one for one in _results(status) if one not in known), key=lambda one: one[1].ended_ms)


def _results(status: StatusIs) -> Iterator[tuple[NodeId, ActionResult]]:
    for view in status.nodes:
        for one in view.status.operations:
            if one.operation in _VERBS and one.status is not OpStatus.PENDING:
                yield view.node, one


def _running(one: UnderWay, now_ms: int) -> Step:
    text = _doing(one.resource, one.operation, one.interval_ms, one.node)
    return Step(text, elapsed_ms=now_ms - one.began_ms if one.began_ms else None, limit_ms=one.timeout_ms)


def _ended(node: NodeId, result: ActionResult) -> Step:
    if result.is_failed:
        text = f"{_doing(result.resource, result.operation, 0, node)} failed"
        return Step(text, StepState.FAILED, elapsed_ms=result.duration_ms)
    text = f"{_VERBS[result.operation][1]} {without_number(result.resource)} on {node}"
    return Step(text, StepState.DONE, elapsed_ms=result.duration_ms)


def _doing(resource: str, operation: str, interval_ms: int, node: str) -> str:
    others = {"monitor": "checking" if interval_ms else "probing", "notify": "notifying"}
    verb = _VERBS[operation][0] if operation in _VERBS else others.get(operation, f"running {operation} of")
    return f"{verb} {without_number(resource)} on {node}"


def in_words(label: str) -> str:
    """The words for the label of an action; an unknown label stays as it is."""
    if found := _OPERATION.fullmatch(label):
        return _doing(found[1], found[2], int(found[3]), found[4])
    return next((found.expand(words) for pattern, words in _LABELS if (found := pattern.fullmatch(label))), label)
