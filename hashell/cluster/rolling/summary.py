"""What a rolling run says when it has ended or stopped. Pure."""

from __future__ import annotations

from typing import Final

import msgspec

from hashell.cluster.rolling.outages import Outage
from hashell.cluster.rolling.record import RollingRecord, Stage
from hashell.outcomes import Message
from hashell.status.findings.facts import some
from hashell.views.incident_text import span_text
from hashell.views.times import local_time
from hashelld.model.wording import listed, stated, times


BY_INCIDENTS: Final = "incidents"
BY_OPERATIONS: Final = "operations"
_MEASURED: Final = {
    BY_INCIDENTS: "Measured from stop or demotion to start or promotion, as in history outages.",
    BY_OPERATIONS: "Measured to about 1s, from stop to start, or from standby to promotion.",
}
_NEXT: Final = {
    Stage.COMMAND: "the command has not succeeded there yet",
    Stage.REBOOT: "the command has succeeded there, and its reboot is not complete",
    Stage.JOIN: "it is patched, and has to come online",
    Stage.SETTLE: "it is patched, and its instances have to come back",
}


class Summary(msgspec.Struct, frozen=True, kw_only=True):
    """A run that has ended. Its fields are the `data` of the answer."""

    began_ms: int
    ended_ms: int
    done: tuple[str, ...]
    rebooted: bool
    left_out: tuple[str, ...] = ()
    """Nodes that were offline, or whose turn did not come because the run was given up."""
    in_standby: tuple[str, ...] = ()
    fenced: tuple[str, ...] = ()
    outages: tuple[Outage, ...] = ()
    measured_by: str = BY_INCIDENTS
    failback: str = ""
    """What the failback said."""
    is_home: bool | None = None
    """Has it brought everything home? None without a failback."""
    state: str = "finished"
    """Or `aborted`."""


def message_of(summary: Summary) -> Message:
    """The summary for people and programs."""
    deed = "patched and rebooted" if summary.rebooted else "patched"
    span = span_text(summary.ended_ms - summary.began_ms)
    ended = "is complete" if summary.state == "finished" else "was given up"
    lines = [f"The rolling run of {local_time(summary.began_ms)} {ended} after {span}."]
    for names, told in (
        (summary.done, f"was {deed}."),
        (summary.left_out, "was left out."),
        (summary.in_standby, "is in standby."),
        (summary.fenced, "was fenced meanwhile: see history fencings."),
    ):
        if names:
            lines.append(stated(names, told))
    if summary.failback:
        lines.append(summary.failback)
    data = {**msgspec.structs.asdict(summary), "changed": True}
    return Message(text="\n".join((*lines, *_outages(summary))), data=data, is_bad=summary.is_home is False)


def _outages(summary: Summary) -> list[str]:
    hit = [one for one in summary.outages if one.count]
    spared = [one.service for one in summary.outages if not one.count]
    if not hit:
        return ["No service was interrupted."] if spared else []
    width = max(len(one.service) for one in hit)
    lines = ["", "Outages"]
    for one in hit:
        longest = f", at most {span_text(one.longest_ms)}" if one.count > 1 else ""
        lines.append(f"  {one.service:<{width}}  {span_text(one.outage_ms)} ({times(one.count)}{longest})")
    if spared:
        lines.append(f"Not interrupted: {some(spared)}.")
    return [*lines, _MEASURED[summary.measured_by]]


def position_of(record: RollingRecord) -> str:
    """How far a run has come, in sentences."""
    parts = []
    if record.done:
        parts.append(stated(record.done, "is done."))
    if record.node:
        parts.append(f"It is the turn of {record.node}: {_NEXT[record.stage]}.")
    if record.waiting:
        parts.append(f"Remaining: {listed(record.waiting)}.")
    return " ".join(parts)


def advice_of(record: RollingRecord, *, is_in_standby: bool) -> str:
    """How to go on with a run that has stopped."""
    again = (
        "run the command again, on any node; you may correct it" if record.unpatched else "cluster rolling --continue"
    )
    lines = []
    if position := position_of(record):
        lines.append(position)
    if is_in_standby and record.node and record.stage is not Stage.SETTLE:
        lines.append(f"{record.node} stays in standby.")
    lines += [f"To continue: {again}", "To abort: cluster rolling --abort"]
    return "\n".join(lines)
