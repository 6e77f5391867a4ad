"""What findings are made from."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from functools import cached_property
from typing import Final

from hashell.outcomes import Instance, Readiness, StatusReport
from hashell.planning.failback.at_home import may_be_away, surely_at_home
from hashell.planning.failback.failovers import Past
from hashell.planning.tickets import Waiting, depending, waiting_for
from hashell.status.blocks import blocks_in
from hashelld.model.ids import without_number
from hashelld.model.unplannable import Unplannable
from hashelld.model.wording import shortened
from hashelld.policy.prospects import Prospects
from hashelld.policy.state.situation import Situation


DAY_MS: Final = 86_400_000
"""What is over is shown for so long, unless somebody acknowledges it."""
NAMED_MAX: Final = 4
"""A sentence names at most so many resources."""


class Facts:
    """The state of a cluster. What takes time to work out is worked out once, and only if a source asks for it."""

    def __init__(
        self,
        report: StatusReport,
        situation: Situation,
        past: Past,
        secret_flaw: Callable[[str], str] | None = None,
        has_time: Callable[[], bool] = lambda: True,
    ) -> None:
        self.report = report
        self.status = report.status
        self.nodes = report.nodes
        self.instances = report.instances
        self._situation = situation
        self.view = situation.view
        """The input of the policy engine, with the applied configuration."""
        self.cib = situation.cib
        self.obstacles = situation.obstacles
        """Why hashelld never runs these primitives and bundles."""
        self.blocks = blocks_in(situation)
        """The primitives that the cluster has given up on."""
        self.at_home = surely_at_home(situation)
        """It is read now, because `prospects` changes the scores."""
        self.past = past
        """What the cluster remembers of fail-overs."""
        self.secret_flaw = secret_flaw
        """Tells why the file of a secret cannot be used on this machine; None if this machine does not count."""
        self._has_time = has_time
        self.failure: Unplannable | None = None
        """Why the shell could not plan, if it has tried."""

    @property
    def is_file(self) -> bool:
        """Is this a file or a shadow, for which no daemon answers?"""
        return not self.status.node

    @property
    def has_state(self) -> bool:
        """Is anything known of what runs? Not in a file that has only a configuration."""
        return not self.is_file or self.status.view is not None

    @property
    def may_be_away(self) -> bool:
        """Can anything be away from home? This is told without a placement."""
        return may_be_away(self._situation, self.past, self.at_home)

    @cached_property
    def states(self) -> dict[str, str]:
        """The state of each node."""
        return {one.node: one.state for one in self.nodes}

    @cached_property
    def services(self) -> dict[str, list[Instance]]:
        """The primitives of each outermost group or clone; a primitive outside of them is a service by itself."""
        found: dict[str, list[Instance]] = {}
        for one in self.instances:
            found.setdefault(one.group or one.resource, []).append(one)
        return found

    @cached_property
    def blocked(self) -> dict[str, str]:
        """For each resource, why the DC cannot carry out its next action."""
        reasons: dict[str, str] = {}
        for text in self.status.blocked:
            name, _, reason = text.partition(": ")
            reasons.setdefault(without_number(name), reason or text)
        return reasons

    @cached_property
    def prospects(self) -> Prospects:
        """Where each resource may run, by the scores of the policy engine."""
        return Prospects(self._situation)

    @cached_property
    def waiting(self) -> Waiting:
        """What only tickets hold back; nothing if there is no plan that could tell."""
        tickets = self.report.tickets
        try:
            found = Waiting() if self.status.unplanned else waiting_for(self.view, tickets)
        except Unplannable as failure:
            self.failure, found = failure, Waiting()
        paused = frozenset(one.resource for one in self.instances if not one.is_managed)  # No plan would start them.
        paused = paused and paused & depending(self.view, tickets)
        return Waiting(found.to_start | paused, found.to_be_promoted | paused)

    @cached_property
    def readiness(self) -> Readiness | None:
        """What each loss would do, as far as there is time to plan; None without quorum, a state or plans."""
        if not self.has_state or not self.status.quorum.has_quorum or self.status.unplanned:
            return None
        from hashell.planning.readiness.report import examine

        try:
            return examine(self.view, self.status, go_on=lambda *_: self._has_time(), is_quick=True)
        except Unplannable as failure:
            self.failure = failure
            return None

    def within(self, services: Iterable[str]) -> tuple[str, ...]:
        """These services and their primitives, for `Finding.resources`."""
        parts = ((name, *(one.resource for one in self.services.get(name, ()))) for name in services)
        return tuple(dict.fromkeys(name for names in parts for name in names))


def some(names: Iterable[str]) -> str:
    """`a, b and c`, or of many names the first ones: `a, b, c and 97 more`."""
    return shortened(dict.fromkeys(names), NAMED_MAX)
