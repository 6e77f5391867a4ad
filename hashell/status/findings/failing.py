"""Sums up the failures of a primitive: what does not work, since when, why, and what happens next."""

from __future__ import annotations

from math import ceil
from typing import Final, NamedTuple

from hashell.outcomes import Summary
from hashell.planning.failures.causes import causes_of, common_lack
from hashell.planning.failures.reported import failures_of
from hashell.planning.failures.words import words_for
from hashell.planning.lacks import Missing
from hashell.status.findings.facts import Facts, some
from hashell.status.findings.resources import while_blocked
from hashell.views.incident_text import result_of
from hashell.views.times import local_time, since_briefly
from hashelld.cib.resources import fencing_devices, outermost_of
from hashelld.model.history import PROVEN_MS, ActionResult
from hashelld.model.ids import NodeId, without_number
from hashelld.model.incident import FAILURE, IGNORED, OUTAGE
from hashelld.model.wording import capitalized, times


_VERBS: Final = {
    "start": "does not start",
    "stop": "does not stop",
    "promote": "cannot be promoted",
    "demote": "cannot be demoted",
}


class Failing(NamedTuple):
    """A primitive with failures that still count."""

    name: str
    newest: dict[NodeId, ActionResult]
    """The newest failure on each node, beginning with the newest of all. A stop that blocks counts as the newest."""
    lack: Missing | None
    """What all these nodes lack for it."""

    @property
    def last(self) -> ActionResult:
        """The newest failure."""
        return next(iter(self.newest.values()))


def failing_primitives(facts: Facts) -> dict[str, Failing]:
    """By their names. Only the nodes in the cluster count."""
    status = facts.status
    online = {view.node for view in status.nodes if view.online}
    counted = {(one.resource, node) for one in facts.instances for node, _ in one.fail_counts}
    found = [(node, one, True) for node, one in failures_of(status)]
    found += [(view.node, one, False) for view in status.nodes for one in view.status.past_failures]
    incidents = (one for one in status.incidents if one.kind == FAILURE and one.outcome != IGNORED)
    found += [(one.node, result_of(one), not one.is_over) for one in incidents]
    newest: dict[str, dict[NodeId, ActionResult]] = {}
    for node, result, is_lasting in sorted(found, key=lambda row: (not _blocks(facts, row[1]), -row[1].ended_ms)):
        name = without_number(result.resource)
        if node in online and (is_lasting or (name, node) in counted):
            newest.setdefault(name, {}).setdefault(node, result)
    return {name: Failing(name, last, common_lack(facts.lacks, name, last)) for name, last in newest.items()}


def _blocks(facts: Facts, result: ActionResult) -> bool:
    return result.operation == "stop" and without_number(result.resource) in facts.blocks


def summary_of(facts: Facts, failing: Failing, kind: str, command: str) -> Summary:
    """For findings of a kind about these failures. `command` is what helps after the repair, if a cleanup does not."""
    name, service = failing.name, outermost_of(facts.cib, failing.name)
    since = since_briefly(_began_ms(facts, failing, kind), facts.status.wall_ms)
    text = f"{'it' if name == service else name} {_trouble(facts, failing)}"
    outlook = capitalized(_outlook(facts, failing, kind))
    step = "a cleanup does not help" if command else _repair(facts, failing)
    command = command or f"resource cleanup {service}"
    return Summary(text, words_of(facts, failing), step, command, (service,), service, since, outlook and f"{outlook}.")


def _repair(facts: Facts, failing: Failing) -> str:
    """What to do before the cleanup. Many fence agents blame the plug when they cannot log in."""
    if failing.lack is not None:
        return f"{failing.lack.remedy}; then"
    if failing.name in fencing_devices(facts.cib):
        return "check the device and its settings, such as the password; then"
    return "after the repair"


def _began_ms(facts: Facts, failing: Failing, kind: str) -> int:
    """The beginning of its outage. A short run between two crashes ends that only after a cleanup."""
    own = [one for one in facts.status.incidents if without_number(one.resource) == failing.name]
    outages = [one for one in own if one.kind == OUTAGE]
    if not outages or (outages[-1].is_over and kind != "looping"):
        return _first_failure_ms(facts, failing)
    began_ms, cleaned_ms = outages[-1].at_ms, max((one.at_ms for one in own if one.is_cleaned_up), default=0)
    for one in reversed(outages):
        if not one.is_planned and one.at_ms > cleaned_ms and began_ms - one.ended_ms < PROVEN_MS:
            began_ms = one.at_ms
    return began_ms


def _first_failure_ms(facts: Facts, failing: Failing) -> int:
    """An earlier failure counts if the next one followed soon, or if an incident says that it was never repaired."""
    first_ms = failing.last.ended_ms
    for one in failing.newest.values():
        if 0 < first_ms - one.ended_ms < PROVEN_MS:
            first_ms = one.ended_ms
    return min(
        [first_ms, *(one.at_ms for one in facts.lasting_failures if without_number(one.resource) == failing.name)]
    )


def _trouble(facts: Facts, failing: Failing) -> str:
    operation = failing.last.operation
    nodes = sorted(node for node, one in failing.newest.items() if one.operation == operation)
    workers = [node for node, state in facts.states.items() if not state.startswith("arbiter")]
    is_running = any(one.nodes for one in facts.primitives.get(failing.name, ()))
    if operation == "start" and len(workers) == len(nodes) > 1 and not is_running:
        return "does not start on any node"
    if operation in _VERBS and set(nodes).isdisjoint(_working_on(facts, failing)):
        return f"{_VERBS[operation]} on {some(nodes)}"
    counts = (one for view in facts.status.nodes for one in view.status.failures)
    row = max((one.in_a_row for one in counts if without_number(one.resource) == failing.name), default=0)
    what = "has failed" if operation == "monitor" else f"has failed to {operation.partition('_')[0]}"
    if row:  # A failure after a long run is not among these.
        return f"{what} {times(row)} in a row on {some(nodes)} soon after its start"
    return f"{what} on {some(nodes)}"


def _working_on(facts: Facts, failing: Failing) -> list[str]:
    """An instance that has failed counts as active until it is stopped, but does not work."""
    parts = facts.primitives.get(failing.name, ())
    return [node for one in parts for node in one.nodes if not (one.failures and node in failing.newest)]


def words_of(facts: Facts, failing: Failing) -> tuple[str, ...]:
    """Why it fails: one line, or one for each cause if the nodes differ."""
    failures = {node: one for node, one in failing.newest.items() if one.operation == failing.last.operation}
    return causes_of(facts.cib, failures, failing.lack, facts.said)


def failure_words(facts: Facts, node: NodeId, result: ActionResult) -> str:
    """Why one operation has failed, in the words of the service. Those of an incident: `result_of(incident)`."""
    return words_for(facts.cib, result, facts.said(node, result))


def _outlook(facts: Facts, failing: Failing, kind: str) -> str:
    """What the cluster does about it."""
    name = failing.name
    parts = facts.primitives.get(name, ())
    if name in facts.blocks:
        return while_blocked(facts, name)
    if busy := next((one for one in parts if one.activity), None):
        return f"now {busy.activity.lower()} on {some(busy.busy_on)}"
    if any(one.nodes for one in parts) and kind != "stopped":
        working = _working_on(facts, failing)
        return f"it runs on {some(working)}{_limits(facts, name)}" if working else ""
    if any(one.may_run_on or one.is_to_stop or one.is_removed or not one.is_managed for one in parts):
        return ""
    if not facts.prospects.planned(name) and not facts.prospects.is_retried(name):
        return f"no further attempt: {facts.blocked[name]}" if name in facts.blocked else ""
    if left_ms := _pause_left_ms(facts, name):
        return f"next attempt within {ceil(left_ms / 1000)} s"
    return f"it waits: {facts.blocked[name]}" if name in facts.blocked else "the cluster keeps trying"


def _limits(facts: Facts, name: str) -> str:
    limits = [one for one in facts.limits if one.resource == name]
    if not limits:
        return ""
    until = f" until {local_time(max(one.until_ms for one in limits))}" if all(one.until_ms for one in limits) else ""
    return f", and may not run on {some(one.node for one in limits)}{until}"


def _pause_left_ms(facts: Facts, name: str) -> int:
    """The longest rest of a pause; 0 without one. The clock of its node may differ from that of the status."""
    counts = (one for view in facts.status.nodes if view.online for one in view.status.failures)
    paused = (one for one in counts if one.pause_ms and without_number(one.resource) == name)
    rests = (min(max(one.last_ms + one.pause_ms - facts.status.wall_ms, 1), one.pause_ms) for one in paused)
    return max(rests, default=0)
