"""What a preview promises and what agents did, in one form: the operations of each resource on each node, in order."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from typing import Any, NamedTuple

import msgspec

from hashell.cluster.rolling.order import Turn
from hashell.outcomes import Change, Listing, Message, Outcome, Planned
from hashelld.model.action import ActionKind
from hashelld.model.ids import without_number


OPERATIONS = frozenset({"start", "stop", "promote", "demote", "migrate_to", "migrate_from", "reload", "reload-agent"})
_OF_VERB = {
    "restart": ("stop", "start"),
    "start and stop": ("start", "stop"),
    "re-promote": ("demote", "promote"),
    "move": ("stop",),
    "migrate": ("migrate_to", "stop"),
}
_SENTENCE = re.compile(r"(?P<verb>\S+) (?P<resource>\S+) (?:on|from) (?P<nodes>.+?)(?: to (?P<to>\S+))?")


class Deed(NamedTuple):
    """A fencing has no resource."""

    operation: str
    resource: str
    node: str


def broken(told: Iterable[Deed], done: Iterable[Deed]) -> list[str]:
    """The differences, such as "web on n1: stop instead of stop start"."""
    promise, truth = _by_place(told), _by_place(done)
    return [
        f"{place}: {truth.get(place, 'nothing')} instead of {promise.get(place, 'nothing')}"
        for place in sorted(promise | truth)
        if promise.get(place) != truth.get(place)
    ]


def _by_place(deeds: Iterable[Deed]) -> dict[str, str]:
    """A stop includes its demotion."""
    found: dict[str, list[str]] = {}
    for deed in deeds:
        found.setdefault(f"{without_number(deed.resource)} on {deed.node}".strip(), []).append(deed.operation)
    return {place: " ".join(operations).replace("demote stop", "stop") for place, operations in found.items()}


def promised(preview: Outcome | None) -> list[Deed]:
    """A preview without a plan promises that the agents do nothing."""
    if isinstance(preview, Planned):
        return list(_of_plan(preview))
    data = preview.data if isinstance(preview, Message) else {}
    if isinstance(preview, Listing) and preview.told:
        data = {"actions": preview.told.removeprefix("The cluster would: ").partition(".")[0].split("; ")}
    return [deed for change in _changes_in(data) for deed in _of_change(change)]


def _of_plan(plan: Planned) -> Iterator[Deed]:
    """People read the summary, so that has to name each of them."""
    told = {(one.resource, node) for one in plan.changes for node in (*one.nodes, one.to)}
    for action in plan.transition.actions:
        is_fencing = action.kind is ActionKind.FENCE
        if is_fencing or (action.kind is ActionKind.RESOURCE and action.operation in OPERATIONS):
            deed = Deed("fence" if is_fencing else action.operation, action.resource or "", action.node)
            assert (deed.resource, deed.node) in told, f"the summary leaves out {deed}"
            yield deed


def _changes_in(data: dict[str, Any]) -> Iterator[Change]:
    for turn in msgspec.convert(msgspec.to_builtins(data.get("turns", ())), list[Turn]):
        yield from (*turn.before, *turn.after)
    yield from msgspec.convert(msgspec.to_builtins(data.get("back_home", ())), list[Change])
    for sentence in data.get("actions", ()):
        parts = _SENTENCE.fullmatch(sentence).groupdict()
        yield Change(**{**parts, "nodes": tuple(parts["nodes"].split(", "))})


def _of_change(change: Change) -> Iterator[Deed]:
    for node in change.nodes:
        yield from (Deed(one, change.resource, node) for one in _OF_VERB.get(change.verb, (change.verb,)))
    if change.to is not None:
        yield Deed("migrate_from" if change.verb == "migrate" else "start", change.resource, change.to)
    if change.detail == "Promoted":
        yield from (Deed("promote", change.resource, node) for node in ((change.to,) if change.to else change.nodes))
