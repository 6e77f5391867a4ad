"""The events between two reports of the status, for those who follow the cluster. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from typing import Final

from msgspec.structs import replace

from hashell.outcomes import StatusReport
from hashell.planning.waiting.activity import in_words
from hashell.status.events import done_text, fenced, happened, is_change
from hashell.views.events import Event
from hashell.views.incident_text import grouped, merged, span_text
from hashelld.model.ids import without_number
from hashelld.model.incident import FAILURE, FENCING, OUTAGE, Incident
from hashelld.policy.reasons.blocked import is_waiting


Places = dict[str, dict[str, str]]
"""Active resources: resource -> node -> role."""

_LATE_MS: Final = 60_000
"""An incident that ended longer ago when it becomes known keeps its own time."""
_KEPT_MS: Final = 24 * 3_600_000
"""An incident that has not been in the status for so long does not return."""
_RUNS: Final = frozenset({"Started", "Promoted", "Unpromoted"})
_STATES: Final = {
    "standby": "is in standby",
    "maintenance": "is in maintenance",
    "UNCLEAN": "is lost, and not fenced yet",
    "pending": "has not joined",
    "arbiter": "is there as the arbiter",
    "arbiter lost": "is lost as the arbiter",
}
"""The states of nodes that do not fit after `is`."""


class Changes:
    """Give it each new report; it returns what has happened since the one before."""

    def __init__(self, report: StatusReport, *, has_record: bool) -> None:
        self._before = report
        self._places = _places(report, {})
        self._has_record = has_record
        """The cluster keeps a record of incidents, which tells failures and fencings better than the status does."""
        self._told: dict[tuple[object, ...], int] = {}
        """The states of incidents that are no news, each with the time when a status had it last."""
        self._incidents(report, busy=())

    def since_last(self, report: StatusReport) -> list[Event]:
        """The differences: first of the cluster, then of nodes, then of resources; then the incidents."""
        before, after, old = self._before, _with_last_places(self._before, report), self._places
        self._before, self._places = after, _places(after, old)
        found = [*_cluster(before, after), *_nodes(before, after), *_resources(old, self._places, before, after)]
        found += (*_tickets(before, after), *_lists(before, after))
        found += () if self._has_record else _troubles(before, after)
        found = [replace(one, at_ms=after.status.wall_ms) for one in found]
        return [*found, *self._incidents(after, _busy_groups(after))] if self._has_record else found

    def _incidents(self, report: StatusReport, busy: Collection[str]) -> list[Event]:
        """The incidents that have begun, ended or happened again. The outage of a `busy` group is told later.

        The status has only some of the incidents. One that leaves it and returns is no news, nor is the rest of a
        group's outage when its first member has left.
        """
        now_ms, found = report.status.wall_ms, []
        for together in grouped(report.status.incidents):
            whole = merged(together)
            state, parts = ("whole", *_state_of(whole)), [_state_of(one) for one in together]
            if state not in self._told and any(part not in self._told for part in parts):
                if whole.kind == OUTAGE and whole.service in busy:
                    continue
                is_late = whole.is_over and now_ms - whole.ended_ms > _LATE_MS
                found.append(replace(happened(*together), at_ms=whole.at_ms if is_late else now_ms))
            self._told |= dict.fromkeys((state, *parts), now_ms)
        self._told = {state: seen_ms for state, seen_ms in self._told.items() if now_ms - seen_ms < _KEPT_MS}
        return found


def _busy_groups(report: StatusReport) -> set[str]:
    """The groups of which a member is being started or stopped."""
    changing = {without_number(one.resource) for one in report.status.under_way if is_change(one.operation)}
    return {one.member_of for one in report.instances if one.member_of and one.resource in changing}


def _state_of(one: Incident) -> tuple[object, ...]:
    """An incident is told again when this changes. The end of a failure is that of its outage."""
    end = one.ended_ms if one.kind == OUTAGE else one.is_over and one.kind not in (FAILURE, FENCING)
    return one.id, one.times, end


def _with_last_places(before: StatusReport, after: StatusReport) -> StatusReport:
    """Keep the last known places of resources while there is no DC to report them.

    Otherwise each election would list all resources twice: as unknown, and as started again.
    """
    return after if after.status.dc else replace(after, instances=before.instances)


def _event(what: str, about: str, text: str, told: str = "", *, is_bad: bool = False) -> Event:
    names = (about,) if about else ()
    return Event(at_ms=0, what=what, about=about, text=text, is_bad=is_bad, kind=what, told=told or text, names=names)


def _cluster(before: StatusReport, after: StatusReport) -> Iterator[Event]:
    old, new = before.status, after.status
    if old.quorum.has_quorum != new.quorum.has_quorum:
        verdict = "quorum" if new.quorum.has_quorum else "NO QUORUM"
        text = f"{verdict}: {new.quorum.reason}"
        yield _event(
            "quorum", "", text, f"there is {text}" if new.quorum.has_quorum else text, is_bad=not new.quorum.has_quorum
        )
    for text in _more(old.quorum.unsafe, new.quorum.unsafe):
        yield _event("quorum", "", f"UNSAFE: {text}", is_bad=True)
    if old.dc != new.dc:
        text = f"{new.dc} is the DC" if new.dc else "there is no DC"
        yield _event("dc", new.dc or "", text, is_bad=not new.dc)


def _nodes(before: StatusReport, after: StatusReport) -> Iterator[Event]:
    old = {node.node: node.state for node in before.nodes}
    new = {node.node: node.state for node in after.nodes}
    unheard = {link.node for link in after.status.links if link.presence in ("silent", "lost")}
    departed = {link.node for link in after.status.links if link.presence in ("left", "alive")}
    for name, state in new.items():
        if old.get(name) != state:
            told = "does not answer" if state == "pending" and name in unheard else _STATES.get(state, f"is {state}")
            has_left = name in departed and old.get(name) != "UNCLEAN"  # Pacemaker says "left" after a fencing.
            is_bad = state == "UNCLEAN" or (state == "offline" and not has_left)
            yield _event("node", name, f"{name} is {state}", f"{name} {told}", is_bad=is_bad)
    for name in old:
        if name not in new:
            yield _event("node", name, f"{name} is no longer a node of the cluster")
    known = {(one.node, one.waits_for) for one in before.status.takeovers}
    for one in after.status.takeovers:
        if (one.node, one.waits_for) not in known and one.due_ms > after.status.wall_ms:
            left = span_text(one.due_ms - after.status.wall_ms)
            yield _event("takeover", one.node, f"the takeover from {one.node} waits {left} for {one.awaited}")


def _tickets(before: StatusReport, after: StatusReport) -> Iterator[Event]:
    """Grants, revocations and standbys. A renewal is no event."""
    old = {one.ticket: (one.is_granted, one.is_standby, one.lapse) for one in before.tickets}
    for one in after.tickets:
        if old.get(one.ticket, (False, False, "")) != (one.is_granted, one.is_standby, one.lapse):
            yield _event("ticket", one.ticket, f"the ticket {one.ticket} {one.told}", is_bad=bool(one.lapse))


def _resources(old: Places, new: Places, before: StatusReport, after: StatusReport) -> Iterator[Event]:
    unseen = {(one.resource, node) for one in before.instances for node in one.may_run_on if node not in one.busy_on}
    doubts = {(one.resource, node) for one in after.instances for node in one.may_run_on}
    there = {view.node for view in after.status.nodes if view.online}
    for name in {**old, **new}:
        was, now = old.get(name, {}), new.get(name, {})
        for node, role in was.items():
            if node not in now and (name, node) in doubts:
                yield _event("resource", name, f"it is not known whether {name} runs on {node}")
            elif node not in now:
                told = done_text(name, "stop", node) if node in there else f"{name} no longer runs on {node}"
                yield _event("resource", name, f"{name} is no longer {role.lower()} on {node}", told)
        for node, role in now.items():
            if was.get(node) != role:
                operation = "promote" if role == "Promoted" else "demote" if was.get(node) == "Promoted" else "start"
                told = done_text(name, operation, node)
                if (name, node) in unseen:  # It may have run there all the time.
                    told = f"{name} {'is promoted' if role == 'Promoted' else 'runs'} on {node}"
                yield _event("resource", name, f"{name} is {role.lower()} on {node}", told)


def _troubles(before: StatusReport, after: StatusReport) -> Iterator[Event]:
    """Failures and fencings of a cluster that keeps no record of them."""
    known = {failure for one in before.instances for failure in (*one.failures, *one.ignored_failures)}
    for one in after.instances:
        for failure in (*one.failures, *one.ignored_failures):
            if failure not in known:
                yield _event(FAILURE, one.resource, f"{one.resource}: {failure}", is_bad=True)
    yield from (fenced(one) for one in after.status.fenced if one not in before.status.fenced)


def _places(report: StatusReport, before: Places) -> Places:
    """Where resources are active. One whose agent is at work keeps its place until the agent has answered."""
    places: Places = {}
    for one in report.instances:
        was = before.get(one.resource, {})
        if one.role in _RUNS:
            for node in one.nodes:
                places.setdefault(one.resource, {})[node] = one.role
        for busy in was.keys() & set(one.busy_on):
            places.setdefault(one.resource, {}).setdefault(busy, was[busy])
    return places


def _lists(before: StatusReport, after: StatusReport) -> Iterator[Event]:
    old, new = before.status, after.status
    changing = {f"{one.resource}_{one.operation}_0@{one.node}" for one in new.under_way if is_change(one.operation)}
    for label in _more(old.in_flight, new.in_flight):
        event = _event("action", label, f"{label} is under way", in_words(label))
        yield replace(event, names=(), is_routine=label not in changing)
    for text in _more(old.fencing, new.fencing):
        yield _event(FENCING, "", text, f"fencing has begun: {text}", is_bad=True)
    for text in _more(old.blocked, new.blocked):
        yield _event("blocked", "", text, is_bad=not is_waiting(text))
    for text in _more(old.notices, new.notices):
        yield _event("notice", "", text)


def _more(old: tuple[str, ...], new: tuple[str, ...]) -> list[str]:
    return [text for text in new if text not in old]
