"""The events that hit both sides, and what is seen after each."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from functools import partial

import msgspec

from tests.vrrp.side import Condition, Side


SECOND_LOSS = "two lost"


class Seen(msgspec.Struct, frozen=True, kw_only=True):
    """What a side shows once it has settled after an event."""

    holders: dict[str, tuple[str, ...]]
    """The nodes that have each address or route."""
    notifies: dict[str, list[str]]
    """The scripts that each node has called since the last event, with their users and arguments."""
    checks: dict[str, list[str]]
    """The same for checks, each kind of call once. Only the start has them: later, it is chance whether one has run."""


def live(side: Side) -> Iterator[tuple[str, Seen]]:
    """Let all events happen on hosts that have just started."""
    for event, happen in _events(side):
        happen()
        side.settle()
        notifies = {name: calls for name in side.names if (calls := side.take_calls(name, "notifies"))}
        checks = {name: sorted(set(side.take_calls(name, "checks"))) for name in side.names if event == "start"}
        yield event, Seen(holders=side.holders(), notifies=notifies, checks=checks)


def _events(side: Side) -> Iterator[tuple[str, Callable[[], None]]]:
    first, *others = side.habit.order

    def make(names: list[str], condition: Condition) -> None:
        for name in names[:-1]:  # One after the other: else chance decides which scripts are called.
            side.make(name, condition)
            side.settle()
        side.make(names[-1], condition)

    yield "start", lambda: None
    yield "fails", partial(make, [first], Condition.FAILING)
    yield "all fail", partial(make, others, Condition.FAILING)
    yield "one recovers", partial(make, [first], Condition.HEALTHY)
    yield "all recover", partial(make, others, Condition.HEALTHY)
    yield "hangs", partial(make, [first], Condition.HANGING)
    yield "recovers", partial(make, [first], Condition.HEALTHY)
    lost = _holder(side)
    yield "holder lost", partial(side.cut_power, lost)
    yield "returns", partial(side.boot, lost)
    stopped = _holder(side)
    yield "holder stops", partial(side.stop, stopped)
    if len(side.names) > 2:
        yield SECOND_LOSS, partial(side.cut_power, _holder(side))


def _holder(side: Side) -> str:
    """The node with the first address. Without addresses, the node that is preferred."""
    holders = side.holders()
    return holders[min(holders)][0] if holders else side.habit.order[0]
