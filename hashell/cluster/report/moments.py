"""What matters in the journal of one node, as sentences for somebody who does not know hashelld or sbd. Pure."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterator
from typing import Final

import msgspec
from msgspec.structs import replace

from hashell.cluster.report.journal import Boot, Journal, Line
from hashelld.model.ids import without_number
from hashelld.model.incident import FAILURE, FENCING, LOST, OUTAGE
from hashelld.model.pattern import pattern
from hashelld.model.wording import listed


BOOT: Final = "boot"
CHANGE: Final = "change"
COMMAND: Final = "command"
_ERROR: Final = 3
_EVENTS: Final = {
    "node.started": ("", "", "hashelld started on {here}"),
    "node.left": ("departure", "{here}", "{here} left the cluster cleanly"),
    "node.gap": ("", "", "hashelld on {here} was blocked for {gap_ms} ms"),
    "node.store-failed": ("", "", "hashelld on {here} could not write to its disk, and left the cluster"),
    "io.self-fence": ("", "", "hashelld had the watchdog stop {here}"),
    "fence.reaction": ("", "", "{here} learned that it was fenced, although it still ran"),
    "peer.lost": (LOST, "{peer}", "{peer} was lost: its heartbeats stopped"),
    "peer.silent": ("", "", "hashelld on {peer} stopped answering, while its machine still did"),
    "quorum.lost": ("", "", "{here} had no quorum, and applied no-quorum-policy={policy}"),
    "disk.problem": ("", "", "{here} could not use the quorum disk"),
    "sbd.unread": ("", "", "No sbd read poison pills on {here}"),
    "fence.requested": (FENCING, "{target}", "{here} began to fence {target}"),
    "fence.done": (FENCING, "{target}", "{target} was confirmed off by {by}"),
    "fence.failed": (FENCING, "{target}", "{target} could not be fenced"),
    "claim.failed": (FENCING, "{peer}", "{peer} could not be fenced"),
    "agent.failed": (FAILURE, "{resource}", "The {operation} of {resource} failed on {here} with exit code {rc}"),
    "plan.failed": ("", "", "{here} could not plan, so resources stayed as they were"),
    "takeover.done": (OUTAGE, "{service}", "{service} moved from {source} to {node}"),
    "failback.done": (OUTAGE, "{service}", "{service} moved back from {source} to {node}"),
    "commit.acknowledged": (CHANGE, "{version}", "{user} on {at} changed the configuration: {what}"),
    "request.done": (COMMAND, "{what}", "{user} on {at} gave a command: {what}"),
}
"""Event of hashelld -> the kind and the subject under which the cluster may have recorded it, and its sentence."""
_PILL: Final = pattern(r"Received command (reset|off|crashdump) from (\S+) on disk")
_DISK_LOST: Final = pattern(r"Servant (/\S+) is outdated|Failed to (?:open|read header from) (/\S+)\. Trying")
_NOT_LIVE: Final = "No liveness for"
_RESET: Final = "Rebooting system"
_SBD_PREFIX: Final = pattern(r"(?:(/\S+): +)?(?:[a-z]+: +(\w+): +)?")
"""The disk of the process, the level, and the function."""
_READING: Final = pattern(r"sector_io|header_get|valid_header|open_device|valid header|read failed")
"""Without a disk before them, these come from commands such as `sbd dump`, or sbd names the disk in a later line."""
_CAUSE_US: Final = 300_000_000
"""A fault of which sbd has said nothing for so long is over."""
_KILLED: Final = pattern(r"[Oo]ut of memory: Kill(?:ed)? process \d+ \(([^)]*)\)")
_ENDED: Final = pattern(r"([\w@-]+)\.service: Main process exited, code=(\w+), status=(\S+)")


class Moment(msgspec.Struct, frozen=True, kw_only=True):
    """Something that happened."""

    at_ms: int
    text: str
    """A sentence without its full stop."""
    kind: str = ""
    about: str = ""
    """With `kind`, it finds the same event in the cluster's record."""
    node: str = ""
    """Whose journal has it."""
    recurs: bool = False
    """A program says it again and again while a fault lasts, perhaps with other numbers."""


def moments_of(journal: Journal) -> Iterator[Moment]:
    """The moments of a node in the order of its journal. Their secrets are not masked yet."""
    node = journal.node
    for boot in journal.boots:
        if boot.began_ms:
            yield Moment(at_ms=boot.began_ms, text=f"{node} booted", kind=BOOT, node=node)
        yield from _in_boot(node, boot)
        if boot.ended_ms:
            yield Moment(at_ms=boot.ended_ms, text=_end(node, boot), kind=BOOT, node=node)


def _in_boot(node: str, boot: Boot) -> Iterator[Moment]:
    sbd, has_left = _Sbd(node), True
    for line in boot.lines:
        if found := sbd.moment(line) if line.program == "sbd" else _moment(node, line):
            event = line.fields.get("event")
            # A daemon that crashes starts again and again. A start after a boot or a clean end is news.
            yield replace(found, recurs=not has_left) if event == "node.started" else found
            has_left = event == "node.left" or (has_left and event != "node.started")


def _end(node: str, boot: Boot) -> str:
    if boot.was_shut_down:
        return f"{node} was shut down cleanly"
    return f"The journal of {node} ends without a shutdown: the node was reset, crashed or lost its power"


def _moment(node: str, line: Line) -> Moment | None:
    if "event" in line.fields:
        return _of_event(node, line)
    if line.program == "kernel" and (killed := _KILLED.search(line.text)):
        return _at(line, node, f"{node} ran out of memory, and its kernel killed {killed[1]}", recurs=True)
    if line.program == "kernel" and line.priority <= _ERROR:
        return _at(line, node, f"The kernel of {node} reported: {line.text}", recurs=True)
    if line.program == "systemd" and (ended := _ENDED.match(line.text)):
        how = f"ended with exit code {ended[3]}" if ended[2] == "exited" else f"was killed by signal {ended[3]}"
        return _at(line, node, f"{ended[1]} on {node} {how}", recurs=True)
    return None


def _of_event(node: str, line: Line) -> Moment | None:
    event = line.fields["event"]
    if event not in _EVENTS or line.fields.get("is_off", "").lower() == "true":
        return None
    fields = defaultdict(lambda: "?", line.fields, here=node)
    kind, about, text = (part.format_map(fields) for part in _EVENTS[event])
    reason = line.fields.get("reason")
    return Moment(
        at_ms=line.at_us // 1000,
        text=f"{text}: {reason}" if reason else text,
        kind=kind,
        about=without_number(about) if kind in (FAILURE, OUTAGE) else about,
        node=node,
        recurs=event.endswith("failed") or event in ("node.gap", "disk.problem"),
    )


def _at(line: Line, node: str, text: str, *, recurs: bool = False) -> Moment:
    return Moment(at_ms=line.at_us // 1000, text=text, node=node, recurs=recurs)


class _Sbd:
    """The lines of sbd in one boot. The one with which it resets a node has no reason; those before it have."""

    def __init__(self, node: str) -> None:
        self._node = node
        self._lost: dict[str, int] = {}
        """The disks that fail, and when they last did."""
        self._pill_of = ""
        self._starved_us = 0

    def moment(self, line: Line) -> Moment | None:
        self._lost = {disk: at_us for disk, at_us in self._lost.items() if line.at_us - at_us < _CAUSE_US}
        text = self._sentence(line)
        return _at(line, self._node, text, recurs=True) if text else None

    def _sentence(self, line: Line) -> str:
        node = self._node
        if pill := _PILL.search(line.text):
            self._pill_of = pill[2]
            return f"sbd on {node} read a poison pill ({pill[1]}) that {pill[2]} had written to the shared disk"
        if _NOT_LIVE in line.text:
            self._starved_us = line.at_us
            return f"sbd on {node} was not feeding the watchdog, which resets the node if that lasts"
        if _RESET not in line.text:
            return self._of_fault(line)
        if self._pill_of:
            return f"sbd reset {node}, because {self._pill_of} had fenced it"
        if self._lost:
            return f"sbd reset {node}, because it could not read {listed(self._lost)} for too long"
        if line.at_us - self._starved_us < _CAUSE_US:
            return f"sbd reset {node}, because its checks had failed for too long"
        return f"sbd reset {node}"

    def _of_fault(self, line: Line) -> str:
        prefix, lost = _SBD_PREFIX.match(line.text), _DISK_LOST.search(line.text)
        assert prefix is not None, "it also matches nothing"
        said = line.text[prefix.end() :]
        if lost is None and (line.priority > _ERROR or (prefix[2] or "").startswith("sysrq")):
            return ""
        if lost is None and _READING.search(line.text) is None:
            return f"sbd on {self._node} reported: {said}"
        disk = (lost[1] or lost[2]) if lost else prefix[1]
        if not disk:
            return ""
        is_new, self._lost[disk] = disk not in self._lost, line.at_us
        return f"sbd on {self._node} could not read the disk {disk}: {said}" if is_new else ""


def without_numbers(text: str) -> str:
    """What stays the same when a program repeats itself. Digits in names count."""
    return re.sub(r"(?<![\w/.-])\d+", "", text)
