"""What would fence each node, and when it was last fenced. No device is asked."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final

from msgspec.structs import replace

from hashell.cluster.fence_check.last import last_fenced
from hashell.outcomes import CRITICAL, FencingHealth, Table
from hashell.outcomes.status import Instance
from hashell.views.times import local_time, without_today
from hashelld.cib.document import Cib
from hashelld.cib.properties import properties
from hashelld.model.duration import format_duration
from hashelld.model.incident import Incident
from hashelld.model.wording import capitalized, listed
from hashelld.takeover.coverage import RUNS_ON, Cover, Coverage, Means
from hashelld.takeover.devices import configured_devices
from hashelld.wire.client import StatusIs


_SWITCH_ON: Final = "Fencing is switched off, so no node is fenced → configure property stonith-enabled=true"
_EMPTY: Final = "There are no nodes and no fencing devices → stonith create"
_HIDDEN: Final = "no fencing device is visible with your access rights"


def fencing_table(
    cib: Cib, status: StatusIs, incidents: Sequence[Incident] | None, found: Sequence[Instance], names: Sequence[str]
) -> Table:
    """A row for each node; with `names`, for these nodes and for those that these devices fence."""
    coverage = Coverage(cib, status)
    covers = [coverage.of(node) for node in coverage.nodes]
    is_on, configured = properties(cib).has_fencing, {device.id for device in configured_devices(cib)}
    devices = [one for one in found if one.resource in configured]
    used = {name for cover in covers for name in (*_devices_of(cover), *coverage.cutting(cover.node))}
    rows = []
    for cover in covers:
        if names and {cover.node, *_devices_of(cover)}.isdisjoint(names):
            continue
        last = local_time(last_fenced(cover.node, status, incidents).at_ms)
        is_hidden = status.is_restricted and cover.means is Means.NONE
        text = _HIDDEN if is_hidden else _means(cover, has_devices=bool(devices), is_on=is_on)
        if (default := coverage.default_delay) and default.winner == cover.node:
            text += f"; if it is lost, {default.waiting} first waits {format_duration(default.ms)} (default delay)"
        rows.append((cover.node, cover.means.value, " ".join(_devices_of(cover)), last, text))
    notes = list(
        _of_devices([one for one in devices if not names or one.resource in names], used, has_nodes=bool(covers))
    )
    notes += (f"{capitalized(one.text)}; {RUNS_ON}. {capitalized(one.advice)}." for one in coverage.shared)
    if not is_on and any(cover.means is not Means.NONE for cover in covers):
        notes.append(_SWITCH_ON)
    empty = f"{capitalized(_HIDDEN)}." if status.is_restricted else _EMPTY
    return Table(
        columns=("node", "means", "devices", "last_fenced", "what"),
        headings=("node", "fenced by"),
        rows=tuple(rows),
        told=tuple((node, _with_last(text, without_today(last, status.wall_ms))) for node, _, _, last, text in rows),
        note="\n".join(notes) or ("" if rows else empty),
    )


def concerning(health: FencingHealth, names: Sequence[str]) -> FencingHealth:
    """The part of a check that is about these nodes and devices, or about the whole cluster; without names, all."""
    if not names:
        return health
    answers = tuple(one for one in health.answers if one.node in names or one.device in names)
    nodes = {"", *names, *(one.node for one in answers)}
    findings = tuple(
        one
        for one in health.findings
        if one.resource in names or (not one.resource and one.node in nodes) or one.node in names
    )
    return replace(
        health,
        is_working=not any(one.state is CRITICAL for one in findings),
        answers=answers,
        last_fenced=tuple(one for one in health.last_fenced if one.node in nodes),
        findings=findings,
    )


def _with_last(text: str, last: str) -> str:
    return f"{text}; last fenced at {last}" if last else text


def _devices_of(cover: Cover) -> list[str]:
    return list(dict.fromkeys(device.id for level in cover.levels for device in level))


def _means(cover: Cover, *, has_devices: bool, is_on: bool) -> str:
    if cover.means is Means.NONE:
        return f"nothing would fence it{f': {cover.why}; {cover.advice}' if has_devices else '  → stonith create …'}"
    levels = [listed(f"{one.id} ({one.agent.type})" for one in level) for level in cover.levels]
    if cover.means is Means.ASKED:
        levels[-1] += " if it knows the node"
    text = ", then ".join((*levels, *(["its watchdog"] if cover.watchdog_ms else [])))
    return text if is_on else f"nothing now; with fencing on, {text}"


def _of_devices(devices: Sequence[Instance], used: set[str], *, has_nodes: bool) -> Iterator[str]:
    """The devices that the rows do not show, or that do not work."""
    for one in devices:
        if one.is_to_stop and one.resource not in used:
            yield f"{one.resource} is disabled → stonith enable {one.resource}"
        elif one.failures:
            yield f"{one.resource}: {one.failures[-1]} → stonith test"
        elif one.resource not in used:
            yield f"{one.resource} ({one.agent}) {'fences no node' if has_nodes else 'is configured, but no node is'}."
