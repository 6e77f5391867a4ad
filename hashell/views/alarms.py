"""The first lines of the status: what is wrong, since when, in the agent's own words, and what to do about it."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from typing import Final

import msgspec

from hashell.outcomes import StatusReport
from hashell.views.layout import one_line, paragraph, width_of
from hashell.views.theme import Style, Theme
from hashell.views.times import WITHOUT_YEAR, local_time, since
from hashelld.model.ids import ResourceId, without_number
from hashelld.model.incident import ASSUMED_OFF, DOUBLE, FAILURE, FENCING, LOST, OUTAGE, Incident
from hashelld.model.wording import counted, listed
from hashelld.policy.incident_text import cause_of, failure_on, lasted


_AWAY: Final = frozenset({"offline", "UNCLEAN", "pending"})
_LIMIT: Final = ": reached its failure limit on "
"""A blocked resource whose failures are shown already."""
_PAST: Final = {FAILURE: "failure", OUTAGE: "outage", FENCING: "fencing", LOST: "lost node"}


class Alarm(msgspec.Struct, frozen=True):
    """A problem: a keyword, the text beside it, and the command that helps."""

    word: str
    text: str
    style: Style = Style.BAD
    hint: str = ""
    about: str = ""
    """The resource or node that has the problem; empty if it is the cluster's."""


def render_alarms(report: StatusReport, theme: Theme) -> list[str]:
    """All problems, the worst first."""
    return [line for alarm in alarms(report) for line in _lines(alarm, theme)]


def alarms(report: StatusReport) -> Iterator[Alarm]:
    """The same as values."""
    status = report.status
    yield from _hidden(report)
    yield from _doubles(report)
    for text in status.fencing:
        yield Alarm("FENCING", text)
    yield from _lost(report)
    yield from _silent(report)
    failures = list(_failures(report))
    yield from failures
    yield from _down(report)
    failed = {alarm.text.partition(":")[0] for alarm in failures}
    for text in status.blocked:
        if _LIMIT not in text or text.partition(":")[0] not in failed:
            yield Alarm("BLOCKED", text, Style.WARN, about=text.partition(":")[0])
    for left in report.leftovers:
        verb = "banned from" if left.is_ban else "bound to"
        yield Alarm(
            "MOVED",
            f"{left.resource} is {verb} {left.node}",
            Style.WARN,
            hint=f"resource clear {left.resource}",
            about=left.resource,
        )
    if report.is_in_maintenance:
        text = "the cluster is in maintenance: it starts, stops and monitors nothing, whatever happens"
        yield Alarm("PAUSED", text, Style.WARN, hint="maintenance off")
    for text in status.quorum.unsafe:
        yield Alarm("UNSAFE", text)
    for text in status.notices:
        yield Alarm("NOTICE", text, Style.WARN)
    yield from _past(report)


def _hidden(report: StatusReport) -> Iterator[Alarm]:
    """On which nodes it is unknown what is running, and what to do."""
    hidden = [node for node in report.nodes if node.unknown_since is not None]
    if hidden and not report.status.dc:
        when = since(min(node.unknown_since or 0 for node in hidden))
        text = (
            f"there has been no DC {when}: {report.status.node} only knows what it runs itself. Start the other nodes"
        )
        yield Alarm("UNKNOWN", text)
        return
    for node in hidden:
        if node.state == "UNCLEAN":
            text = f"{node.node} has been lost {since(node.unknown_since)}, and may still run its resources"
            advice = f"Once you have made sure that it is powered off: node fence {node.node} --confirm"
            yield Alarm("UNKNOWN", text if report.status.fencing else f"{text}. {advice}", about=node.node)


def _doubles(report: StatusReport) -> Iterator[Alarm]:
    """Resources that run on several nodes, or did so in the last day."""
    for one in report.status.incidents:
        if one.kind == DOUBLE:
            verb = "was" if one.is_over else "is"
            began = local_time(one.at_ms, WITHOUT_YEAR)
            span = f"for {lasted(one)}, from {began}" if one.is_over else since(one.at_ms)
            where = listed(one.nodes)
            text = f"{one.resource} {verb} running on {where} at the same time {span}: compare its data there"
            yield Alarm("DOUBLE", text, hint="history splits", about=one.resource)


def _lost(report: StatusReport) -> Iterator[Alarm]:
    """Lost nodes whose resources have been taken over."""
    away = {node.node for node in report.nodes if node.state == "offline"}
    for one in report.status.incidents:
        if one.kind == LOST and not one.is_over and one.node in away:
            state = ". It was not fenced: if it still runs, so do its resources" if one.outcome == ASSUMED_OFF else ""
            text = f"{one.node} has been lost {since(one.at_ms)}{state}"
            yield Alarm("LOST", text, hint=f"cluster start {one.node}", about=one.node)


def _silent(report: StatusReport) -> Iterator[Alarm]:
    """Hosts that answer, but whose daemon does not."""
    silent = {link.node for link in report.status.links if link.presence == "silent"}
    for node in report.nodes:
        if node.node in silent and node.state == "pending":
            text = f"hashelld does not run on {node.node}; its resources are left running"
            yield Alarm("SILENT", text, Style.WARN, hint=f"cluster start {node.node}", about=node.node)


def _failures(report: StatusReport) -> Iterator[Alarm]:
    """Failed operations that nothing has repaired: the same failure on several nodes is one problem."""
    away = {node.node for node in report.nodes if node.state in _AWAY}
    alike: dict[tuple[object, ...], list[Incident]] = {}
    for one in report.status.incidents:
        if one.kind == FAILURE and not one.is_over and one.node not in away:
            alike.setdefault((one.resource, one.operation, one.status, one.rc, one.reason), []).append(one)
    shown = set()
    for found in alike.values():
        first = found[0]
        where = f"{', '.join(sorted({one.node for one in found}))} {since(first.at_ms)}"
        text = f"{first.resource}: {failure_on(first, where)}"
        name = without_number(first.resource)
        yield Alarm("FAILED", text, hint=f"resource cleanup {name}", about=name)
        shown |= {cause_of(one) for one in found}
    for instance in report.instances:
        for failure in instance.failures:
            if failure not in shown:
                name = ResourceId(instance.resource)
                yield Alarm("FAILED", f"{name}: {failure}", hint=f"resource cleanup {name}", about=name)


def _down(report: StatusReport) -> Iterator[Alarm]:
    """Resources that should work and do not."""
    stopped = {instance.resource for instance in report.instances if not instance.nodes}
    for one in report.status.incidents:
        if one.kind == OUTAGE and not one.is_over and one.resource in stopped:
            text = f"{one.resource} has not worked {since(one.at_ms)}: {one.reason}"
            yield Alarm("DOWN", text, hint=f"resource why {one.resource}", about=one.resource)


def _past(report: StatusReport) -> Iterator[Alarm]:
    """How much was repaired in the last day."""
    counts = Counter(_PAST[one.kind] for one in report.status.incidents if one.is_over and one.kind in _PAST)
    if counts:
        text = ", ".join(counted(count, word) for word, count in counts.items())
        yield Alarm("EARLIER", f"over, in the last 24 hours: {text}", Style.DIM, hint="history events --since 24h")


def _lines(alarm: Alarm, theme: Theme) -> list[str]:
    """The keyword, and the wrapped text beside it."""
    label = f"{alarm.word:<8}"
    lines = paragraph(theme, one_line(alarm.text), indent=" " * 9, first=f"{label} ")
    hint = f"{theme.mark('arrow')} {alarm.hint}" if alarm.hint else ""
    if hint and width_of(lines[-1]) + 2 + width_of(hint) > theme.width:
        lines.append(" " * 9 + theme.paint(hint, Style.DIM))
    elif hint:
        lines[-1] += "  " + theme.paint(hint, Style.DIM)
    return [theme.paint(label, alarm.style) + lines[0][len(label) :], *lines[1:]]
