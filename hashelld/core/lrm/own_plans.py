"""The plans that a node makes for itself, without a DC. It has to stop its resources whatever the configuration is.

If the configuration cannot be planned, the node plans with those before the newest commits: no DC has started anything
that they do not describe. The last resort has no resources, so that all that is active is stopped like deleted ones.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from itertools import islice
from typing import Final

from hashelld.cib.document import Cib
from hashelld.core.planning import Result
from hashelld.core.state import NodeState
from hashelld.model.unplannable import Unplannable
from hashelld.wire.log import Commit


EARLIER_TRIES_MAX: Final = 4
"""So many earlier configurations are tried. Together they get as much time as the applied one."""
_EMPTY: Final = Cib(())


class OwnPlans:
    """Finds the newest configuration with which this node can plan, and does not try one that has failed again."""

    def __init__(self, state: NodeState) -> None:
        self._state = state
        self._failed: Cib | None = None
        self._earlier: list[Cib] = []

    @property
    def has_failed(self) -> bool:
        """Has a plan with the applied configuration failed?"""
        return self._failed is self._state.log.cib

    @property
    def is_blind(self) -> bool:
        """Is only the last resort left?"""
        return self.has_failed and not self._earlier

    def make(self, work: Callable[[Cib], Result]) -> Result:
        """The result of the work for the newest configuration for which it has one."""
        state = self._state
        cpu_ms = state.blocking_cpu_ms(len(state.log.cib.objects))
        if not self.has_failed:
            try:
                return state.planning.run(work, state.log.cib, cpu_ms)
            except Unplannable as failure:
                state.note("plan.own-failed", reason=str(failure))
                self._failed, self._earlier = state.log.cib, list(islice(self._before_commits(), EARLIER_TRIES_MAX))
        while self._earlier:
            try:
                return state.planning.run(work, self._earlier[0], cpu_ms // EARLIER_TRIES_MAX)
            except Unplannable:
                del self._earlier[0]
        return work(_EMPTY)

    def _before_commits(self) -> Iterator[Cib]:
        """The configuration before the newest commit, then those before the commits of users, the newest first."""
        log = self._state.log
        commits = [(one.version.serial, one.change) for one in reversed(log.past()) if isinstance(one.change, Commit)]
        for at, (serial, commit) in enumerate(commits):
            if not (at and commit.is_by_tool) and (cib := log.cib_at(serial - 1)) is not None:
                yield cib
