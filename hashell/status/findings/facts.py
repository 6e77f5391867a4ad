"""What findings are made from."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from functools import cached_property, wraps
from typing import TYPE_CHECKING, Final

import msgspec

from hashell.outcomes import Finding, Readiness, StatusReport
from hashell.outcomes.status import Instance
from hashell.planning.failback.failovers import Past
from hashell.planning.failures.output import Output
from hashell.planning.tickets import Unentitled, Waiting, depending, running_without, waiting_for
from hashell.status.derived import Derived
from hashelld.cib.resources import outermost_of
from hashelld.cib.unsupported import obstacles
from hashelld.cib.view import ClusterView
from hashelld.io.plans.effort import bounded
from hashelld.model.history import ActionResult
from hashelld.model.ids import NodeId, without_number
from hashelld.model.incident import FAILURE, IGNORED, OUTAGE, Incident
from hashelld.model.unplannable import Unplannable
from hashelld.model.wording import shortened
from hashelld.wire.self_check import Lack
from hashelld.wire.work import read_blocked


if TYPE_CHECKING:
    from hashell.planning.lacks import Lacks
    from hashell.planning.prospects import Limit, Prospects
    from hashelld.policy.state.resting import Resting
    from hashelld.policy.state.situation import Situation


DAY_MS: Final = 86_400_000
"""What is over is shown for so long, unless somebody acknowledges it."""
NAMED_MAX: Final = 4
"""A sentence names at most so many resources."""
QUORUM: Final = "quorum"
"""The fault of a node without quorum. The functions below name the others, for `Finding.fault`."""


def absence_of(node: str) -> str:
    """The fault that a node is not in the cluster."""
    return f"absent {node}"


def rest_of(node: str) -> str:
    """The fault that a node is in standby or maintenance."""
    return f"resting {node}"


def trouble_of(resource: str) -> str:
    """The fault that a primitive fails. As a cause, it stands for any fault of that primitive."""
    return f"resource {resource}"


def lack_of(lack: Lack) -> str:
    """The fault that nodes lack the same thing."""
    return f"{lack.kind} {lack.name}"


class Facts:
    """The state of a cluster. What takes time to work out is worked out once, and only if a source asks for it."""

    def __init__(
        self,
        report: StatusReport,
        view: ClusterView,
        derived: Derived,
        situation: Situation | None,
        past: Past,
        secret_flaw: Callable[[str], str] | None = None,
        has_time: Callable[[], bool] = lambda: True,
        said: Output | None = None,
        *,
        wants_steps: bool = True,
    ) -> None:
        """`situation` is what `located` makes of the view, if that was needed already."""
        self.derived = derived
        self.report = report
        self.status = report.status
        self.nodes = report.nodes
        self.instances = report.instances
        self._situation = situation
        self.view = view
        """The input of the policy engine, with the applied configuration."""
        self.cib = view.cib
        self.obstacles = obstacles(view.cib) if view.is_of_hashelld else {}
        """Why hashelld never runs these primitives and bundles."""
        self.blocks = derived.blocks
        """The primitives that the cluster has given up on."""
        self.past = past
        """What the cluster remembers of failovers."""
        self.secret_flaw = secret_flaw
        """Tells why the file of a secret cannot be used on this machine; None if this machine does not count."""
        self.wants_steps = wants_steps
        """Is it worth plans to find the commands that end an outage?"""
        self._has_time = has_time
        self._ask_output: Output = said or (lambda _node, _result: ())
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

    @cached_property
    def _located(self) -> tuple[Situation, dict[str, Resting]]:
        """What is at home is read at once, because `prospects` changes the scores."""
        from hashell.planning.failback.at_home import surely_at_home
        from hashell.planning.prospects import located

        situation = self._situation or bounded(lambda: located(self.view))
        return situation, surely_at_home(situation)

    @property
    def at_home(self) -> dict[str, Resting]:
        """The services that are at home beyond doubt."""
        return self._located[1]

    @property
    def may_be_away(self) -> bool:
        """Can anything be away from home? This is told without a placement."""
        from hashell.planning.failback.at_home import may_be_away

        return may_be_away(self._located[0], self.past, self.at_home)

    @cached_property
    def states(self) -> dict[str, str]:
        """The state of each node."""
        return {one.node: one.state for one in self.nodes}

    @cached_property
    def services(self) -> dict[str, list[Instance]]:
        """The primitives of each outermost group or clone; a primitive outside of them is a service by itself.

        Fencing devices come last, so that a fault of many begins with a service.
        """
        found: dict[str, list[Instance]] = {}
        for one in sorted(self.instances, key=lambda one: one.is_device and not one.group):
            found.setdefault(one.group or one.resource, []).append(one)
        return found

    @cached_property
    def primitives(self) -> dict[str, list[Instance]]:
        """Each primitive, once for each role that it has."""
        found: dict[str, list[Instance]] = {}
        for one in self.instances:
            found.setdefault(one.resource, []).append(one)
        return found

    def services_of(self, names: Iterable[str]) -> tuple[str, ...]:
        """The outermost resources around these, each once."""
        return tuple(dict.fromkeys(outermost_of(self.cib, name) for name in names))

    @cached_property
    def lacks(self) -> Lacks:
        """What the nodes say that they lack."""
        from hashell.planning.lacks import Lacks

        return Lacks(self.status)

    @cached_property
    def incidents(self) -> list[Incident]:
        """Those that last or have ended in the last day, oldest first. The status alone has only the newest of many."""
        since_ms = self.status.wall_ms - DAY_MS
        found = {one.id: one for one in self.past.incidents or () if one.ended_ms >= since_ms}
        found |= {one.id: one for one in self.status.incidents}
        return sorted(found.values(), key=lambda one: one.at_ms)

    def said(self, node: NodeId, result: ActionResult) -> tuple[str, ...]:
        """The lines that the agent or service wrote in a failed operation. A node forgets them; incidents do not."""
        recorded = self._outputs.get((node, result.resource, result.operation, result.ended_ms))
        return recorded or (self._ask_output(node, result) if self.states.get(node) != "offline" else ())

    @cached_property
    def _outputs(self) -> dict[tuple[str, str, str, int], tuple[str, ...]]:
        return {(one.node, one.resource, one.operation, one.at_ms): one.output for one in self.incidents if one.output}

    @cached_property
    def lasting_failures(self) -> list[Incident]:
        """The failures on online nodes that the cluster has neither repaired nor ignored."""
        lasting = (one for one in self.status.incidents if one.kind == FAILURE and not one.is_over)
        return [one for one in lasting if one.outcome != IGNORED and self.states.get(one.node) == "online"]

    @cached_property
    def unrepaired(self) -> set[str]:
        """The primitives that have failed. A further attempt removes that from the history, but ends no incident."""
        failed = {one.resource for one in self.instances if one.failures}
        return failed | {without_number(one.resource) for one in self.lasting_failures}

    @cached_property
    def outages(self) -> dict[str, Incident]:
        """The outages that last and that nobody asked for, by resource."""
        lasting = (one for one in self.status.incidents if one.kind == OUTAGE and not one.is_over)
        return {without_number(one.resource): one for one in lasting if not one.is_planned}

    @cached_property
    def limits(self) -> tuple[Limit, ...]:
        """The nodes from which failures ban a resource."""
        return tuple(self.prospects.limits())

    @cached_property
    def blocked(self) -> dict[str, str]:
        """For each resource, why the DC cannot carry out its next action."""
        reasons: dict[str, str] = {}
        for text in self.status.blocked:
            name, reason = read_blocked(text)
            reasons.setdefault(name, reason or text)
        return reasons

    @cached_property
    def prospects(self) -> Prospects:
        """Where each resource may run, by the scores of the policy engine."""
        from hashell.planning.prospects import Prospects

        return Prospects(self._located[0])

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
    def unentitled(self) -> dict[str, list[Unentitled]]:
        """For each ticket, what runs without it."""
        tickets = () if self.is_file else self.report.tickets
        return {one.ticket: running_without(self.report, self.cib, one) for one in tickets}

    @cached_property
    def readiness(self) -> Readiness | None:
        """What each loss would do, as far as there is time to plan; None without quorum, a state or plans."""
        if not self.has_state or not self.status.quorum.has_quorum or self.status.unplanned:
            return None
        from hashell.outcomes.readiness import QuickReadiness, Survival

        if self.derived.readiness:
            kept = msgspec.msgpack.decode(self.derived.readiness, type=QuickReadiness)
            return Readiness(**msgspec.structs.asdict(kept))
        from hashell.planning.readiness.report import examine

        try:
            found = examine(
                self.view, self.status, go_on=lambda *_: self._has_time(), is_quick=True, incidents=self.past.incidents
            )
        except Unplannable as failure:
            self.failure = failure
            return None
        if all(loss.survival is not Survival.UNEXAMINED for loss in found.losses):
            self.derived.readiness = msgspec.msgpack.encode(found)
        return found

    def within(self, services: Iterable[str]) -> tuple[str, ...]:
        """These services and their primitives, for `Finding.resources`."""
        parts = ((name, *(one.resource for one in self.services.get(name, ()))) for name in services)
        return tuple(dict.fromkeys(name for names in parts for name in names))


Source = Callable[[Facts], Iterable[Finding]]


def once_for_a_state(source: Source) -> Source:
    """For a source that needs the policy engine even when all is well: later commands reuse its findings.

    So it may read no clock, no counter of messages, and nothing of this machine, such as its time zone.
    """
    name = f"{source.__module__}.{source.__name__}"

    @wraps(source)
    def kept(facts: Facts) -> Iterable[Finding]:
        if name not in facts.derived.findings:
            facts.derived.findings[name] = tuple(source(facts))
        return facts.derived.findings[name]

    return kept


def some(names: Iterable[str]) -> str:
    """`a, b and c`, or of many names the first ones: `a, b, c and 97 more`."""
    return shortened(dict.fromkeys(names), NAMED_MAX)
