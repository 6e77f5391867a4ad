"""Fold the status so that it fits a screen. `status` and `mon` both do it with these functions, which are pure.

What is well folds first: the fencing devices to a count, each service to a row, the nodes to a row, and then the
services to a count. The lesser findings and the rows of what is not well follow. The first fault is folded last.

Further faults keep only their cause and command, and at last they are only counted, the lesser ones first. A row `DOWN
also …` then names the services that are down and have no other row. The first line, the first fault with its cause and
command, and the counts of nodes and services stay in sight. At the prompt, what is healthy also makes room for the
completion menu while something is broken.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from enum import IntEnum
from itertools import groupby
from typing import Final

import msgspec
from msgspec.structs import replace

from hashell.outcomes import CRITICAL, NOTE, Finding, StatusReport
from hashell.outcomes.status import NOT_WATCHED, Instance, NodeLine, TicketLine
from hashell.views.faults import Fault, faults_in
from hashell.views.findings import INDENT, by_label, fault_line, fault_lines, render_findings, short_fault_lines
from hashell.views.layout import height_of, width_of, wrap
from hashell.views.theme import Style, Theme
from hashell.views.unknown import role_of
from hashelld.model.ids import NodeId
from hashelld.model.wording import counted, shortened


_NAMED_MAX: Final = 3
_LESSER_PART: Final = 4
"""A first finding that is no breakdown gets only this part of a crowded screen."""
_LESSER_ROWS: Final = 3
"""Further ones get so many rows before the rows of what is not well get any."""


class Folded(msgspec.Struct, frozen=True):
    """A report with fewer rows. A row may stand for a whole group or clone, or for several nodes."""

    report: StatusReport
    rest: str
    """The line that counts the services without a row; empty if all have one."""


class _Health(IntEnum):
    BROKEN = 0
    TROUBLED = 1
    STOPPED_ON_REQUEST = 2
    WELL = 3
    WELL_DEVICE = 4


class _Part(msgspec.Struct, eq=False):
    """What can fold to one row: a service, or the nodes that are in the same state."""

    health: _Health
    rows: int
    instances: tuple[Instance, ...] = ()
    nodes: tuple[NodeLine, ...] = ()
    is_selected: bool = False
    is_open: bool = True
    is_counted: bool = False

    @property
    def is_well(self) -> bool:
        return self.health >= _Health.STOPPED_ON_REQUEST


def least_rows(report: StatusReport) -> int:
    """The rows that nodes, resources and tickets need if only what is well is folded."""
    return _Lists(report).rows_with_troubles()


def first_fault_rows(report: StatusReport, theme: Theme) -> int:
    """The rows below which findings are not folded for anything else: the first fault, and what names the others."""
    faults = faults_in(report.findings)
    if not faults or not faults[0].is_breakdown:
        return min(len(faults), 2)
    return height_of(fault_lines(faults[0], theme), theme) + (len(faults) > 1) + bool(_down_in_others(faults))


def _down_in_others(faults: Sequence[Fault]) -> list[str]:
    return _down_in(finding for one in faults[1:] for finding in (one.finding, *one.folded))


def room_for_findings(report: StatusReport, theme: Theme, room: int) -> int:
    """How many of these rows the findings get. The others are for nodes and resources."""
    faults, lists = faults_in(report.findings), _Lists(report)
    if not faults:
        return 0
    breakdowns = [one for one in faults[1:] if one.is_breakdown]
    first = height_of(fault_lines(faults[0], theme), theme)
    if not faults[0].is_breakdown:
        first = min(first, max(room // _LESSER_PART, 1))
    least = first + (len(faults) > 1)  # One row says that there are more.
    needed = least + sum(height_of(fault_lines(one, theme), theme) for one in breakdowns)
    needed += min(len(faults) - len(breakdowns) - 1, _LESSER_ROWS)
    shared = max(room - lists.rows_with_troubles(), min(needed, room - lists.fewest_rows()))
    shared = min(max(shared, least + bool(_down_in_others(faults))), room)
    lists.fold(room - shared)  # Folding a large group may free more rows than were missing.
    return max(shared, room - lists.rows_with_troubles())


def findings_within(
    findings: Sequence[Finding], theme: Theme, room: int, elsewhere: str, *, is_closed: bool = False
) -> list[str]:
    """The faults in at most `room` rows. If they are folded, or with `is_closed`, a last line ends with `elsewhere`.

    A critical fault loses its row only after all lesser ones. The services that are down are then still named.
    """
    faults = faults_in(findings)
    surplus = {id(one) for _alike, others in by_label(faults) for one in others}
    shown = [one for one in faults if id(one) not in surplus or one.finding.state is CRITICAL]
    lines = render_findings(findings, theme)
    closing = [theme.paint(elsewhere, Style.DIM)] if is_closed else []
    if height_of(lines, theme) + len(closing) <= room and len(shown) + len(surplus) == len(faults):
        return [*lines, *closing]
    blocks = [fault_lines(one, theme) if at < room or id(one) not in surplus else [] for at, one in enumerate(shown)]
    lines = [*(line for block in blocks for line in block), *closing]
    if len(shown) == len(faults) and all(blocks) and height_of(lines, theme) <= room:
        return lines
    last_first = [at for at in range(len(shown) - 1, 0, -1) if blocks[at]]
    grave = [at for at in last_first if shown[at].is_breakdown]
    lesser = [at for at in last_first if at not in grave]
    # Many of one label must not displace the only one of another, such as DOUBLE.
    least_needed = sorted(grave, key=lambda at: (shown[at].finding.state is CRITICAL, id(shown[at]) not in surplus))
    steps = (
        *((at, fault_line) for at in lesser),
        *((at, short_fault_lines) for at in grave),
        *((at, None) for at in lesser),
        *((at, fault_line) for at in grave),
        *((at, None) for at in least_needed),
        (0, short_fault_lines),
        (0, fault_line),
    )
    down = dict.fromkeys(name for one in findings for name in _down_in([one]))
    named = [_down_in((one.finding, *one.folded)) if block else [] for one, block in zip(shown, blocks, strict=True)]

    def unnamed() -> list[str]:
        in_sight = {name for names in named for name in names}
        return [name for name in down if name not in in_sight]

    for at, form in steps:
        closing_rows = 2 if at and unnamed() else 1  # The first fault is not shortened for the names of others.
        if sum(height_of(block, theme) for block in blocks) + closing_rows <= room:
            break
        block = form(shown[at], theme) if form else []
        if len(block) < len(blocks[at]):
            blocks[at], named[at] = block, _down_in([shown[at].finding]) if block else []
    lines = [line for block in blocks for line in block]
    labels_in_sight = [one.finding.label for one, block in zip(shown, blocks, strict=True) if block]
    labels = dict.fromkeys(one.finding.label for one in faults if one.finding.label not in labels_in_sight)
    if unnamed() and height_of(lines, theme) + 1 < room:
        lines.append(_also_down(unnamed(), theme))
    return [*lines, _rest_of_findings(len(faults) - len(labels_in_sight), list(labels), elsewhere, theme)][:room]


def _down_in(findings: Iterable[Finding]) -> list[str]:
    """The services of which these findings say that they are down."""
    down = (one for one in findings if one.label == "DOWN")
    return [name for one in down for name in one.brief.services or [one.brief.subject or one.resource] if name]


def _also_down(names: Sequence[str], theme: Theme) -> str:
    """One row with as many of the names as it can hold."""
    room = theme.width - len(INDENT)
    texts = (f"also {shortened(names, count)}" for count in range(min(len(names), room), 0, -1))
    text = next((one for one in texts if width_of(one) <= room), f"and {len(names)} more")
    return f"{theme.paint('DOWN'.ljust(len(INDENT) - 1), Style.BAD)} {text}"


def counts_line(report: StatusReport, theme: Theme) -> str:
    """Nodes and services in one row, for a screen that has no room for their lists."""
    online = sum(one.state in ("online", "arbiter") for one in report.nodes)
    services = _count(list(_service_parts(report, "")), is_all=True)
    text = "; ".join(filter(None, (f"{online} of {counted(len(report.nodes), 'node')} online", services)))
    gap = theme.spelled("…")
    return text if width_of(text) <= theme.width else wrap(text, max(theme.width - len(gap), 1))[0] + gap


def _rest_of_findings(count: int, labels: Sequence[str], elsewhere: str, theme: Theme) -> str:
    """The longest wording that has room."""
    more = f"and {counted(count, 'more problem')}" if count else "shortened"
    named = f"{more} ({shortened(labels, _NAMED_MAX)})" if labels else more
    lines = (f"{INDENT}{named}; {elsewhere}", f"{INDENT}{more}; {elsewhere}", f"{more}; {elsewhere}")
    return theme.paint(next((line for line in lines if len(line) <= theme.width), elsewhere), Style.WARN)


def folded(report: StatusReport, room: int, selected: str = "") -> Folded:
    """Nodes, resources and tickets in `room` rows, if that is possible.

    The `selected` node or resource keeps its row, and the services next to it are counted last.
    """
    lists = _Lists(report, selected)
    lists.fold(room)
    return lists.result()


class _Lists:
    def __init__(self, report: StatusReport, selected: str = "") -> None:
        self._report = report = replace(report, tickets=_ticket_rows(report.tickets))
        self._nodes = list(_node_parts(report, selected))
        self._services = list(_service_parts(report, selected))
        self._parts = [*self._nodes, *self._services]
        sections = 1 + bool(report.nodes) + bool(report.tickets)
        self._frame = 2 * sections - 1 + len(report.tickets)
        """The rows that fold no further: headings, the empty lines between sections, and tickets."""

    def fewest_rows(self) -> int:
        return self._frame + len(self._nodes) + bool(self._services)

    def rows_with_troubles(self) -> int:
        """The rows if all that is well is folded as far as it can be."""
        rows = sum(one.rows if one.is_open else 1 for one in self._parts if one.is_selected or not one.is_well)
        rows += sum(one.is_well and not one.is_selected for one in self._nodes)
        rows += any(one.is_well and not one.is_selected for one in self._services)
        return self._frame + rows

    def fold(self, room: int) -> None:
        devices = [one for one in self._services if one.health is _Health.WELL_DEVICE and not one.is_selected]
        is_gain = self._rows() > room and len(devices) > 1
        for one in devices:
            one.is_counted = is_gain
        for parts in (self._services, self._nodes):
            if self._rows() > room:
                for one in parts:
                    one.is_open = one.is_selected or not one.is_well
        excess = self.rows_with_troubles() - room
        for one in self._least_needed_first(self._parts):
            if excess > 0 and not one.is_well:
                one.is_open = False
                excess -= one.rows - 1
        if (excess := self._rows() - room) > 0:
            shown = [one for one in self._services if not one.is_counted]
            if len(shown) == len(self._services):
                excess += 1  # The count takes a row.
            for one in self._least_needed_first(shown)[:excess]:
                one.is_counted = True

    def result(self) -> Folded:
        rows = {line.node: line for one in self._nodes if one.is_open for line in one.nodes}
        rows |= {one.nodes[0].node: _node_row(one.nodes) for one in self._nodes if not one.is_open}
        nodes = tuple(rows[one.node] for one in self._report.nodes if one.node in rows)
        shown = [one for one in self._services if not one.is_counted]
        instances = [line for one in shown for line in (one.instances if one.is_open else [_service_row(one)])]
        # The row of the node tells since when; in each row, it would take a second line.
        brief = tuple(replace(one, unknown_since=None) for one in instances)
        rest = _count([one for one in self._services if one.is_counted], is_all=not shown)
        return Folded(replace(self._report, nodes=nodes, instances=brief), rest)

    def _rows(self) -> int:
        rows = sum(one.rows if one.is_open else 1 for one in self._parts if not one.is_counted)
        return self._frame + rows + any(one.is_counted for one in self._services)

    def _least_needed_first(self, parts: Sequence[_Part]) -> list[_Part]:
        middle = next((at for at, one in enumerate(parts) if one.is_selected), 0)
        ranked = sorted(enumerate(parts), key=lambda pair: (pair[1].health, abs(pair[0] - middle)), reverse=True)
        return [one for _at, one in ranked if not one.is_selected]


def _node_parts(report: StatusReport, selected: str) -> Iterator[_Part]:
    named = {one.node for one in report.findings if one.state is not NOTE and one.kind in ("node", "link", "fencing")}
    alike: dict[tuple[_Health, bool, str, bool], list[NodeLine]] = {}
    for node in report.nodes:
        is_well = node.state in ("online", "arbiter") and not node.unknown_since and node.node not in named
        health = _Health.WELL if is_well else _Health.TROUBLED
        alike.setdefault((health, node.node == selected, node.state, node.is_remote), []).append(node)
    for (health, is_selected, _state, _is_remote), nodes in alike.items():
        yield _Part(health, len(nodes), nodes=tuple(nodes), is_selected=is_selected)


def _service_parts(report: StatusReport, selected: str) -> Iterator[_Part]:
    critical = {name for one in report.findings if one.state is CRITICAL for name in (one.resource, *one.resources)}
    for name, members in groupby(report.instances, key=lambda one: one.group or one.resource):
        instances = tuple(members)
        names = {name, *(one.resource for one in instances)}
        health = min(map(_health_of, instances))
        if not names.isdisjoint(critical):
            health = _Health.BROKEN if any(one.failures for one in instances) else min(health, _Health.TROUBLED)
        if all(one.is_device for one in instances):
            health = _Health.WELL_DEVICE if health is _Health.WELL else min(health, _Health.TROUBLED)
        rows = len(instances) + bool(instances[0].group)
        yield _Part(health, rows, instances, is_selected=selected in names)


def _health_of(one: Instance) -> _Health:
    if one.is_given_up or (one.failures and not one.nodes):
        return _Health.BROKEN
    if one.has_failed or one.may_run_on or one.activity or one.is_removed or not one.is_managed:
        return _Health.TROUBLED
    if one.is_to_stop:
        return _Health.TROUBLED if one.nodes else _Health.STOPPED_ON_REQUEST
    return _Health.WELL if one.nodes else _Health.TROUBLED


def _node_row(nodes: Sequence[NodeLine]) -> NodeLine:
    """One row for nodes in the same state. The first line of the status names the DC."""
    if len(nodes) == 1:
        return nodes[0]
    return replace(
        nodes[0],
        node=NodeId(" ".join(_few([one.node for one in nodes]))),
        is_dc=False,
        resources=sum(one.resources for one in nodes),
        unknown_since=min((one.unknown_since for one in nodes if one.unknown_since), default=None),
    )


def _ticket_rows(tickets: tuple[TicketLine, ...]) -> tuple[TicketLine, ...]:
    """One row for the tickets in each state, if they are many."""
    alike: dict[str, list[TicketLine]] = {}
    for one in tickets:
        alike.setdefault(one.state, []).append(one)
    rows: list[TicketLine] = []
    for state, same in alike.items():
        count = TicketLine(ticket=counted(len(same), "ticket"), state=state, is_granted=same[0].is_granted)
        rows += same if len(same) <= _NAMED_MAX else [count]
    return tuple(rows)


def _service_row(part: _Part) -> Instance:
    """One row for a service. It has the state of the member that is worst off, or else of the promoted one."""
    members = part.instances
    lead = _lead_of(members)
    if not lead.group:
        return lead
    nodes = dict.fromkeys(node for one in members if one.role == lead.role for node in one.nodes)
    names = {one.resource for one in members}
    note = lead.note
    if len(names) > 1 and any(_health_of(one) != _health_of(lead) for one in members):
        note = f"{lead.resource}: {note}" if note else f"see {lead.resource}"
        stopped = [one.resource for one in members if not one.nodes]
        if stopped and not lead.activity:
            note = f"{len(names) - len(stopped)} of {len(names)} run; not {shortened(stopped, 2)}"
    kind = f"group of {len(names)}" if lead.container == "group" else lead.container
    is_watched = all(one.is_watched for one in members)
    return replace(lead, resource=lead.group, group="", agent=kind, nodes=_few(nodes), note=note, is_watched=is_watched)


def _lead_of(members: Iterable[Instance]) -> Instance:
    return min(members, key=lambda one: (_health_of(one), one.role != "Promoted"))


def _few(nodes: Iterable[NodeId]) -> tuple[NodeId, ...]:
    """The nodes; if they are many, their number."""
    names = tuple(nodes)
    return names if len(names) <= _NAMED_MAX else (NodeId(counted(len(names), "node")),)


def _count(parts: Sequence[_Part], *, is_all: bool) -> str:
    """`12 more services: 2 stopped, 10 running; 3 fencing devices`."""
    devices = [one for one in parts if one.health is _Health.WELL_DEVICE]
    services = [one for one in parts if one.health is not _Health.WELL_DEVICE]
    if not services:
        return _by_state(devices, "fencing device") if devices else ""
    text = _by_state(services, "service" if is_all else "more service")
    return f"{text}; {counted(len(devices), 'fencing device')}" if devices else text


def _by_state(parts: Sequence[_Part], noun: str) -> str:
    """The worst come first."""
    states = Counter(_state_of(one) for one in sorted(parts, key=lambda one: one.health))
    number = counted(len(parts), noun)
    if len(states) == 1:
        return f"{number}, all {next(iter(states))}"
    return f"{number}: {', '.join(f'{count} {state}' for state, count in states.items())}"


def _state_of(service: _Part) -> str:
    if service.health is _Health.STOPPED_ON_REQUEST:
        return "stopped on request"
    lead = _lead_of(service.instances)
    if not lead.nodes:
        return role_of(lead)[0].lower()
    if not lead.is_managed:
        return "unmanaged"
    if not all(one.is_watched for one in service.instances):
        return NOT_WATCHED if service.is_well else "started with problems"
    return "running" if service.is_well else "running with problems"
