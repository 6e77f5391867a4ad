"""Says which findings tell the same fault, and which follow from another. `hashell.views.faults` folds them by that.

A finding that shares no fault and has no cause is always shown. That holds for every danger to data, such as
DOUBLE, STRAY, HELD, BEHIND and UNSAFE. A failed stop follows from nothing, and a summary that takes in an unclean node
says that it may still run resources.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import Final

from msgspec.structs import replace

from hashell.outcomes import CRITICAL, Finding, Summary
from hashell.status.findings import absences
from hashell.status.findings.facts import QUORUM, Facts, absence_of, lack_of, rest_of, trouble_of
from hashell.status.findings.failing import Failing, failing_primitives, summary_of, words_of
from hashell.status.findings.next_steps import next_steps, with_steps
from hashell.status.findings.rebuilds import former_primaries, unlocking
from hashell.status.missing_votes import missing_voters
from hashell.views.times import without_today
from hashelld.cib.relations import with_dependents, with_needed
from hashelld.wire.work import EARLIER_ACTION_FAILED, FAIL_COUNTS_CHANGED


TRACED_MAX: Final = 100
"""Constraints are followed for so many findings. Each time takes as long as reading them all."""
_OF_FAILURES: Final = frozenset({"failure", "looping", "limit"})
_OF_ABSENCE: Final = frozenset({"node", "unclean"})
_STANDBY: Final = "standby of all nodes"


def with_causes(facts: Facts, found: Sequence[Finding]) -> tuple[Finding, ...]:
    """The same findings in the same order, with their faults, causes and summaries."""
    faults = _Faults(facts, found)
    named = [faults.named(one) for one in found]
    causes = _Causes(facts, named, faults.culprits)
    return tuple(replace(one, causes=causes.of(one), summary=_finished(facts, one)) for one in named)


def _names(one: Finding) -> tuple[str, ...]:
    return one.resources or tuple(filter(None, [one.resource]))


def _finished(facts: Facts, one: Finding) -> Summary:
    """The summary with the names of the services, and without today's date."""
    brief, now_ms = one.brief, facts.view.now_ms
    text, outlook = without_today(brief.text, now_ms), without_today(brief.outlook, now_ms)
    return replace(brief, text=text, outlook=outlook, services=brief.services or facts.services_of(_names(one)))


def _is_unpromoted(facts: Facts, one: Finding) -> bool:
    """Does it run, although it counts as down?"""
    return one.label == "DOWN" and any(part.nodes for part in facts.primitives.get(one.resource, ()))


def _is_all_in_standby(facts: Facts) -> bool:
    states = [state for node, state in facts.states.items() if node != facts.status.quorum.arbiter]
    return len(states) > 1 and set(states) == {"standby"}


class _Faults:
    """Gives a fault and a summary to the findings under which others can fold."""

    def __init__(self, facts: Facts, found: Sequence[Finding]) -> None:
        self._facts = facts
        self._found = found
        self._failing = failing_primitives(facts)
        self._steps = next_steps(facts, found, self._failing)
        self._locked = list(former_primaries(facts))
        self._summaries: dict[tuple[str, str], Summary] = {}
        """By primitive and kind of finding. With `check --ignore`, any kind may come to lead a fault."""
        self.culprits: dict[str, Failing] = {}
        """By the faults that are failures of a primitive."""

    def named(self, one: Finding) -> Finding:
        facts = self._facts
        if one.fault:
            return one
        if one.kind in _OF_ABSENCE:
            return replace(one, fault=absence_of(one.node), summary=absences.of_node(facts, one))
        if one.kind == "standby" and _is_all_in_standby(facts):
            return replace(
                one, fault=_STANDBY, summary=Summary("all nodes are in standby", command="node online --all")
            )
        if one.kind in ("standby", "maintenance") and one.node:
            return replace(one, fault=rest_of(one.node))
        if one.kind == "quorum" and one.state is CRITICAL and not facts.status.quorum.has_quorum:
            missing = missing_voters(facts.status)
            absent = [other for other in self._found if other.kind in _OF_ABSENCE and other.node in missing]
            return replace(one, fault=QUORUM, summary=absences.of_quorum(facts, one, absent) if absent else None)
        if (culprit := self._culprit(one)) is not None:
            return self._of_failure(one, culprit)
        if one.kind == "stopped":
            return self._of_stopped(one)
        if one.kind == "blocked" and not one.node and (why := facts.prospects.why_stopped(one.resource)):
            return replace(one, fault=f"blocked because {why}")
        if one.kind in ("unknown", "double") and one.state is CRITICAL:
            return replace(one, fault=f"{one.kind} {one.resource}")
        return one

    def _culprit(self, one: Finding) -> Failing | None:
        """The primitive whose failures a finding tells. Of a group that is down, that which failed last."""
        facts = self._facts
        if one.kind in _OF_FAILURES or (one.label == "BLOCKED" and one.state is CRITICAL):
            return self._failing.get(one.resource)
        if one.label != "DOWN":
            return None
        failed = [self._failing[name] for name in one.resources if name in self._failing]
        if not _is_unpromoted(facts, one):
            failed = [each for each in failed if each.name in facts.unrepaired]
        tried = [each for each in failed if any(facts.states.get(node) == "online" for node in each.newest)]
        return max(tried, key=lambda each: each.last.ended_ms, default=None)

    def _of_failure(self, one: Finding, culprit: Failing) -> Finding:
        fault = trouble_of(culprit.name)
        if culprit.lack is not None and culprit.name not in self._facts.blocks:
            fault = lack_of(culprit.lack.lack)
        self.culprits.setdefault(fault, culprit)
        if _is_unpromoted(self._facts, one):
            words = tuple(
                line for line in words_of(self._facts, culprit) if culprit.last.reason and line not in one.text
            )
            return replace(one, fault=fault, summary=replace(one.brief, words=words))
        key = (culprit.name, one.kind)
        command = unlocking(self._facts.cib, self._locked, culprit.name, culprit.newest)
        if key not in self._summaries:
            self._summaries[key] = summary_of(self._facts, culprit, one.kind, command)
        one = replace(one, fault=fault, summary=self._summaries[key])
        steps = self._steps.get(culprit.name) if one.label == "DOWN" and not command else None
        return with_steps(self._facts, one, steps, culprit) if steps else one

    def _of_stopped(self, one: Finding) -> Finding:
        """Services that the same commands would help are one fault. So are those that the same thing holds back."""
        facts, name = self._facts, one.resource
        steps = self._steps.get(name) if one.label == "DOWN" else None
        if not steps:
            is_own = name in self._failing or _is_unpromoted(facts, one)
            why = "" if is_own else facts.blocked.get(name) or facts.prospects.why_stopped(name)
            return replace(one, fault=f"stopped because {why}" if why else f"stopped {name}")
        fault = f"stopped until {', '.join(step.command for step in steps)}"
        return replace(with_steps(facts, one, steps, None), fault=fault)


class _Causes:
    """Finds the faults from which a finding follows."""

    def __init__(self, facts: Facts, named: Sequence[Finding], culprits: dict[str, Failing]) -> None:
        self._facts = facts
        self._culprits = culprits
        self._known = {one.fault for one in named if one.fault}
        self._traces_left = TRACED_MAX
        self._faults: dict[str, list[str]] = {}
        """By `trouble_of` a primitive: all its faults."""
        self._halts: dict[str, list[Finding]] = {}
        """By primitives: the findings that tell that it is down, unknown or blocked."""
        for one in (one for one in named if one.fault and one.kind != "maintenance"):
            for name in _names(one):
                self._faults.setdefault(trouble_of(name), []).append(one.fault)
                if one.kind in ("stopped", "unknown", "blocked", "double"):
                    self._halts.setdefault(name, []).append(one)

    def of(self, one: Finding) -> tuple[str, ...]:
        """Those that its source has named, or else those that the state of the cluster shows; the likeliest first."""
        given = [fault for name in one.causes for fault in self._faults.get(name, [name])]
        found = dict.fromkeys(given or self._traced(one))
        return tuple(fault for fault in found if fault in self._known and fault != one.fault)

    def _traced(self, one: Finding) -> Iterable[str]:
        status = self._facts.status
        if one.kind in _OF_ABSENCE:
            return [QUORUM] if one.node in missing_voters(status) else []
        if one.fault in self._culprits:
            return self._of_failure(self._culprits[one.fault])
        if one.kind == "starting" and self._culprits:
            return [halt.fault for halt in self._halting(self._related(one.resources)) if halt.fault in self._culprits]
        if one.kind == "unknown":
            return self._of_unknown(one)
        if one.label == "DOWN" and one.resource in self._facts.primitives:
            return self._of_stopped(one)
        if one.kind == "blocked" and one.state is not CRITICAL:
            return self._of_blocked(one)
        if one.kind == "replanning" and status.replanning is not None:
            return self._of_replanning("".join(status.replanning.reasons[:1]))
        return []

    def _of_replanning(self, reason: str) -> Iterator[str]:
        """Each failed attempt replaces a plan."""
        for fault, culprit in self._culprits.items():
            is_counted = any(reason == f"{FAIL_COUNTS_CHANGED} {node}" for node in culprit.newest)
            if is_counted or reason == EARLIER_ACTION_FAILED or culprit.last.resource in reason.split():
                yield fault

    def _of_failure(self, culprit: Failing) -> Iterator[str]:
        """A monitor fails when what the resource needs has failed. A start is only tried while that works."""
        if culprit.last.operation == "monitor" and culprit.name not in self._facts.blocks:
            halts = self._halting(self._related([culprit.name]))
            yield from (one.fault for one in halts if one.fault in self._culprits or one.kind == "unknown")

    def _of_unknown(self, one: Finding) -> Iterator[str]:
        yield from map(absence_of, self._hidden_on(one))
        each = [[halt.fault for halt in self._halting([name])] for name in one.resources]
        yield from (fault for fault in each[0] if all(fault in faults for faults in each))
        yield QUORUM

    def _of_stopped(self, one: Finding) -> Iterator[str]:
        """It has not failed itself. A clone without a copy to promote needs a decision, and so follows from nothing."""
        facts, is_unpromoted = self._facts, _is_unpromoted(self._facts, one)
        yield from (QUORUM, _STANDBY)
        is_planned = facts.prospects.planned(one.resource, is_promoted=is_unpromoted)
        if is_unpromoted and not is_planned:
            return
        yield from (halt.fault for halt in self._halting(self._related(one.resources)))
        awaited = facts.prospects.awaited_nodes(one.resource)
        yield from map(absence_of, awaited)
        if one.state is not CRITICAL:
            yield from map(rest_of, awaited)
        if is_planned:
            yield from (absence_of(node) for node, state in facts.states.items() if state == "UNCLEAN")
            if one.resource in facts.outages and one.resource not in facts.blocked:
                yield absence_of(facts.outages[one.resource].node)

    def _of_blocked(self, one: Finding) -> Iterator[str]:
        """A node cannot call an agent that has failed there; or an action waits for a node or another resource."""
        if one.node:
            culprit = self._culprits.get(trouble_of(one.resource))
            if culprit is not None and one.node in culprit.newest:
                yield trouble_of(one.resource)
            return
        yield from map(absence_of, self._hidden_on(one))
        yield from (halt.fault for halt in self._halting(self._related([one.resource], has_dependents=True)))
        yield QUORUM

    def _hidden_on(self, one: Finding) -> list[str]:
        parts = (part for name in _names(one) for part in self._facts.primitives.get(name, ()))
        return [node for part in parts for node in part.may_run_on]

    def _related(self, names: Sequence[str], *, has_dependents: bool = False) -> Sequence[str]:
        """These resources with all that they need."""
        self._traces_left -= 1
        if self._traces_left < 0:
            return names
        dependents = with_dependents(self._facts.cib, names) if has_dependents else ()
        return (*with_needed(self._facts.cib, names), *dependents)

    def _halting(self, names: Iterable[str]) -> list[Finding]:
        """Failures come first. A node that cannot call an agent halts nothing if the resource runs on another."""
        found = [one for name in names for one in self._halts.get(name, ()) if self._is_halted(name)]
        return sorted(found, key=lambda one: one.fault not in self._culprits)

    def _is_halted(self, name: str) -> bool:
        return any(one.state is CRITICAL for one in self._halts[name])
