"""The plans that a node makes for itself, without a DC. It has to stop its resources whatever the configuration is.

If the configuration cannot be planned, the node plans with those before the newest commits: no DC has started anything
that they do not describe. The last resort has no resources, so that all that is active is stopped like deleted ones.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from itertools import islice
from typing import Any, Final, NamedTuple

from hashelld.cib.document import Cib
from hashelld.core.planning import Finished, Job, Result
from hashelld.core.state import NodeState
from hashelld.model.unplannable import Unplannable
from hashelld.wire.log import Commit


EARLIER_TRIES_MAX: Final = 4
"""So many earlier configurations are tried. Together they get as much time as the applied one."""
OUTDATED_TRIES_MAX: Final = 2
"""After so many results in a row that were outdated at once, the loop waits for the next: stops must not be put off."""
_EMPTY: Final = Cib(())


class _Asked(NamedTuple):
    cib: Cib
    key: object
    job: Job[Any]
    outdated: int | None
    """How many results before this one were not used; None if this one was."""


class OwnPlans:
    """Finds the newest configuration with which this node can plan, and does not try one that has failed again."""

    def __init__(self, state: NodeState) -> None:
        self._state = state
        self._failed: Cib | None = None
        self._earlier: list[Cib] = []
        self._asked: dict[str, _Asked] = {}

    @property
    def has_failed(self) -> bool:
        """Has a plan with the applied configuration failed?"""
        return self._failed is self._state.log.cib

    @property
    def is_blind(self) -> bool:
        """Is only the last resort left?"""
        return self.has_failed and not self._earlier

    def is_busy(self, topic: str) -> bool:
        """Is the applied configuration still being planned for this topic?"""
        asked = self._asked.get(topic)
        return asked is not None and asked.cib is self._state.log.cib and not asked.job.has_ended

    def make(self, work: Callable[[Cib], Result]) -> Result:
        """The result of the work for the newest configuration for which it has one. The loop waits for it."""
        result = self.ask("once", object(), work, at_once=True)
        assert result is not None
        return result

    def ask(self, topic: str, key: object, work: Callable[[Cib], Result], *, at_once: bool = False) -> Result | None:
        """The same, but None while long work goes on beside the loop: ask again then.

        `key` stands for all that the work reads besides the configuration. The newest result of each topic is kept.
        """
        while not self.is_blind:
            cib = self._earlier[0] if self.has_failed else self._state.log.cib
            try:
                job = self._job(topic, cib, key, work, at_once=at_once)
                return job.result() if job.has_ended else None
            except Unplannable as failure:
                self._asked.pop(topic, None)
                self._on_failed(failure)
        return work(_EMPTY)

    def end(self) -> None:
        """Give up the work that goes on beside the loop."""
        for topic in [topic for topic, asked in self._asked.items() if not asked.job.has_ended]:
            self._asked.pop(topic).job.cancel()

    def _job(self, topic: str, cib: Cib, key: object, work: Callable[[Cib], Result], *, at_once: bool) -> Job[Result]:
        state, last, outdated = self._state, self._asked.get(topic), 0
        if last is not None:
            is_current = last.cib is cib and last.key == key
            if is_current and last.job.has_ended:
                self._asked[topic] = last._replace(outdated=None)
                return last.job
            if last.cib is cib and not (last.job.has_ended or at_once):
                return last.job
            last.job.cancel()
            outdated = 0 if last.outdated is None else last.outdated + 1
        cpu_ms = state.work_cpu_ms(len(state.log.cib.objects)) // (EARLIER_TRIES_MAX if self.has_failed else 1)
        if at_once or outdated >= OUTDATED_TRIES_MAX:
            job: Job[Result] = Finished(state.planning.run(work, cib, cpu_ms))
        else:
            job = state.planning.begin(work, cib, cpu_ms)
        self._asked[topic] = _Asked(cib, key, job, None if job.has_ended else outdated)
        return job

    def _on_failed(self, failure: Unplannable) -> None:
        if self.has_failed:
            del self._earlier[0]
            return
        self._state.note("plan.own-failed", reason=str(failure))
        self._failed, self._earlier = self._state.log.cib, list(islice(self._before_commits(), EARLIER_TRIES_MAX))

    def _before_commits(self) -> Iterator[Cib]:
        """The configuration before the newest commit, then those before the commits of users, the newest first."""
        log = self._state.log
        commits = [(one.version.serial, one.change) for one in reversed(log.past()) if isinstance(one.change, Commit)]
        for at, (serial, commit) in enumerate(commits):
            if not (at and commit.is_by_tool) and (cib := log.cib_at(serial - 1)) is not None:
                yield cib
