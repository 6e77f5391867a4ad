"""Findings about fencing: what is under way, what failed, and what could not be fenced."""

from __future__ import annotations

from collections.abc import Iterator

from hashell.findings.facts import Facts
from hashell.outcomes import CRITICAL, WARNING, Finding
from hashelld.cib.properties import properties
from hashelld.cib.resources import is_device
from hashelld.wire.client import NODE_LEVEL, StatusIs


def attempts(facts: Facts) -> Iterator[Finding]:
    """Fencing that is under way, and nodes whose last fencing failed."""
    advice = "see: help node fence"
    for text in facts.status.fencing:
        yield Finding(WARNING, "fencing", "FENCING", f"fencing is under way: {text}", advice=advice)
    for done in {one.target: one for one in facts.status.fenced if one.level == NODE_LEVEL}.values():
        if not done.ok:
            text = f"fencing {done.target} failed: {done.reason or done.device}"
            command = f"node power {done.target} status"
            yield Finding(CRITICAL, "fencing", "FENCING", text, node=done.target, command=command, advice=advice)


def devices(facts: Facts) -> Iterator[Finding]:
    """Nodes that nothing could fence, and names in host lists that are no nodes."""
    cib = facts.cib
    if not any(is_device(cib, one) for one in cib.resources):
        is_needed = properties(cib).has_fencing and cib.resources and not counts_on_watchdogs(facts.status)
        if is_needed and not (facts.status.watchdog is None and properties(cib).has_watchdog):
            text = "fencing is enabled, but there is no device: resources of a lost node are not started elsewhere"
            advice = "configure a device (ra list stonith), or property stonith-enabled=false"
            yield Finding(WARNING, "device", "NO FENCE", text, resources=facts.within(facts.services), advice=advice)
        return
    from hashelld.takeover.coverage import Coverage

    coverage = Coverage(cib, facts.status)
    for cover in coverage.unfenceable():
        text = f"{cover.text}; if it is lost, its resources do not start elsewhere"
        there = tuple(one.resource for one in facts.instances if cover.node in one.nodes)
        yield Finding(WARNING, "device", "NO FENCE", text, node=cover.node, resources=there, advice=cover.advice)
    for one in coverage.strangers():
        command = f"configure edit {one.device}"
        yield Finding(WARNING, "device", "NO FENCE", f"{one.text}; {one.advice}", one.device, command=command)


def counts_on_watchdogs(status: StatusIs) -> bool:
    """Does a lost node count as fenced by its watchdog?"""
    return status.watchdog is not None and status.watchdog.fenced_after_ms is not None
