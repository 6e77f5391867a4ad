"""The results of operations, in the order in which the record of incidents has to read them, and each of them once.

- Results are converted to the DC's clock, and read in the order of their times: a start that is read before the stop
  that preceded it looks like a resource on two nodes.
- A node reports its whole history to every new DC. A bookmark for each node, which the DCs pass on, tells which results
  an earlier DC has read.
- A new DC may have no bookmarks, or old ones. But only a DC orders a start: what ended before the newest start began
  was known to that DC.
"""

from __future__ import annotations

from collections import defaultdict, deque
from collections.abc import Sequence
from enum import Enum

import msgspec

from hashelld.core.dc.services import is_result, new_results
from hashelld.core.state import NodeState
from hashelld.core.statuses.table import StatusTable
from hashelld.model.history import ActionResult
from hashelld.model.ids import NodeId


class Bookmark(msgspec.Struct, frozen=True, array_like=True):
    """The result of a node that was read last."""

    call: int
    ended_ms: int
    highest_call: int | None = None
    """Among all that were read: operations do not end in the order of their calls.

    None in a bookmark that 0.5.0 has passed on from an older DC.
    """

    def is_at(self, result: ActionResult) -> bool:
        """Is this the marked result?"""
        return (result.call, result.ended_ms) == (self.call, self.ended_ms)

    def is_before(self, result: ActionResult) -> bool:
        """Is another result newer? Times mislead after a clock was set back, and calls after a daemon's restart."""
        is_higher = self.highest_call is not None and result.call > self.highest_call
        return is_higher or result.ended_ms > self.ended_ms


class Known(Enum):
    """Whether an earlier DC knew a result."""

    NO = "no"
    ELSEWHERE = "elsewhere"
    """It has recorded the incidents, but this DC has yet to learn from the result where the resource works."""
    WHOLLY = "wholly"


Timed = tuple[int, NodeId, ActionResult]
"""A result, with its end by this node's clock, and its node."""


class Results:
    """What the nodes have reported to one DC."""

    def __init__(self, state: NodeState) -> None:
        self._state = state
        self.statuses: dict[NodeId, StatusTable] = {}
        self.bookmarks: dict[NodeId, Bookmark] = {}
        self._highest_calls: dict[NodeId, int] = {}
        self._waiting: list[Timed] = []
        self._known: list[tuple[NodeId, Sequence[ActionResult]]] = []
        self._early: defaultdict[NodeId, set[ActionResult]] = defaultdict(set)
        """Answers to orders that came before the status that contains them: that one was lost."""
        self._unheard: tuple[int, int] | None = None
        """From when to when this node has heard no DC before it became one; None once the first results are read."""

    def begin(self, bookmarks: dict[NodeId, Bookmark], since_ms: int, now_ms: int) -> None:
        """Continue after an earlier DC, of which this node has heard nothing since that time."""
        self.bookmarks, self._unheard = bookmarks, (since_ms, now_ms)

    def on_status(self, node: NodeId, table: StatusTable, added: Sequence[ActionResult] | None) -> None:
        """The status of a node: the known table, to which these results were added, or a new table."""
        before, self.statuses[node] = self.statuses.get(node), table
        fresh: Sequence[ActionResult]
        if before is table and added is not None:
            fresh = added
            self._highest_calls[node] = max(self._highest_calls[node], _highest_call(added))
        else:
            results = table.status().operations
            self._highest_calls[node] = _highest_call(results)
            if before is None:
                count = _count_read(results, self.bookmarks.get(node))
                self._known += [(node, results[:count])] if count else []
                fresh = results[count:]
            else:
                fresh = new_results(before.status().operations, results)
        early = self._early.pop(node, set())
        self._waiting += self._timed(node, [result for result in fresh if not early or result not in early])

    def on_result(self, node: NodeId, result: ActionResult) -> None:
        """A node has answered an order."""
        table = self.statuses.get(node)
        if table is None or result in (known := table.of(result.resource)) or result in self._early[node]:
            return
        if not any(one.call > result.call for one in known):
            self._early[node].add(result)
            self._waiting += self._timed(node, [result])

    def forget(self, node: NodeId) -> None:
        """All that the node reports from now on is new."""
        self.statuses.pop(node, None)
        self.bookmarks.pop(node, None)

    def take(self, *, with_known: bool) -> list[tuple[Timed, Known]]:
        """The results that were not read yet, in order. Those that an earlier DC knew wholly can be thousands."""
        if not self._waiting and not self._known:
            return []
        known = [timed for some in self._known if with_known for timed in self._timed(*some)]
        waiting, self._known, self._waiting = in_order(self._waiting), [], []
        for node in {node for _, node, _ in waiting} & self.statuses.keys():
            newest = next((one for one in reversed(self.statuses[node].results.items.values()) if is_result(one)), None)
            if newest is not None:
                self.bookmarks[node] = Bookmark(newest.call, newest.ended_ms, self._highest_calls[node])
        until_ms = self._known_until_ms(waiting)
        return [
            *((timed, Known.WHOLLY) for timed in in_order(known)),
            *((timed, Known.ELSEWHERE if timed[0] < until_ms else Known.NO) for timed in waiting),
        ]

    def _known_until_ms(self, waiting: list[Timed]) -> int:
        """When the newest start began that a DC has ordered of which this node has not heard; 0 if there is none."""
        unheard, self._unheard = self._unheard, None
        if unheard is None:
            return 0
        starts = (self._state.own_wall_ms(node, one.started_ms) for _, node, one in waiting if one.operation == "start")
        return max((at_ms for at_ms in starts if unheard[0] < at_ms < unheard[1]), default=0)

    def _timed(self, node: NodeId, results: Sequence[ActionResult]) -> list[Timed]:
        return [(self._state.own_wall_ms(node, one.ended_ms), node, one) for one in results if is_result(one)]


def _highest_call(results: Sequence[ActionResult]) -> int:
    return max((one.call for one in results if is_result(one)), default=0)


def _count_read(results: Sequence[ActionResult], bookmark: Bookmark | None) -> int:
    """How many of a node's results were read. The marked one may be gone: a newer result can replace it."""
    if bookmark is None:
        return 0
    ended = [(at, one) for at, one in enumerate(results) if is_result(one)]
    marked = next((at + 1 for at, one in ended if bookmark.is_at(one)), None)
    if marked is not None:
        return marked
    return next((at for at, one in ended if bookmark.is_before(one)), len(results))


def in_order(results: list[Timed]) -> list[Timed]:
    """Sort results by time. Those of one node keep their order, even if its clock was set back meanwhile."""
    next_ms: dict[NodeId, int] = {}
    adjusted = deque[Timed]()
    for at_ms, node, result in reversed(results):
        next_ms[node] = min(at_ms, next_ms.get(node, at_ms))
        adjusted.appendleft((next_ms[node], node, result))
    return sorted(adjusted, key=lambda timed: timed[0])
