"""Findings about fencing: what is under way, what failed, and what could not be fenced."""

from __future__ import annotations

from collections.abc import Iterator

from hashell.outcomes import CRITICAL, WARNING, Finding
from hashell.status.findings.facts import DAY_MS, Facts, absence_of, once_for_a_state
from hashelld.cib.properties import properties
from hashelld.cib.resources import effective_agent, fencing_devices, is_device
from hashelld.model.agents.device import NULL
from hashelld.model.incident import FAILED, FENCING, Incident
from hashelld.model.resource import Agent
from hashelld.wire.client import NODE_LEVEL, Fenced, StatusIs
from hashelld.wire.fencing import GIVEN_UP
from hashelld.wire.work import awaiting_reset, read_fencing


def attempts(facts: Facts) -> Iterator[Finding]:
    """Fencing that is under way, and nodes whose last fencing failed."""
    for text in facts.status.fencing:
        causes = _unclean(facts, read_fencing(text)[0])
        yield Finding(
            WARNING, "fencing", "FENCING", f"fencing is under way: {text}", advice="see: help node fence", causes=causes
        )
    for name, done in failed_fencings(facts.status).items():
        is_refused = is_watchdog_refused(done)
        if is_refused and facts.states.get(name) != "UNCLEAN":
            continue  # The DC would not count on its watchdog. No device has failed, so nothing is left to repair.
        if is_refused and (why := facts.status.unpromised.get(done.target)):
            text = f"the watchdog of {name} does not count, so its resources are not started elsewhere: {why}"
            advice = f"bring {name} back, or confirm that it is off"
            yield Finding(CRITICAL, "fencing", "FENCING", text, node=name, advice=advice, causes=_unclean(facts, name))
            continue
        text = f"fencing of {name} failed: {done.reason or done.device}"
        if facts.states.get(name) == "UNCLEAN":
            is_deciding = facts.status.dc is not None or facts.status.quorum.two_node  # Otherwise others may be.
            if is_deciding and name not in awaiting_reset(facts.status.takeovers):
                text += "; its resources are not started elsewhere"
        elif not facts.is_file and facts.view.is_of_hashelld:
            tries = [one for one in facts.status.incidents if _is_failure(one, name)]
            is_old = 0 < done.ended_ms < facts.status.wall_ms - DAY_MS
            if is_old or (tries and all(one.acknowledged_by for one in tries)):
                continue
            text += f". Once you know the cause, dismiss this with: acknowledge fencing {name}"
        yield Finding(
            CRITICAL,
            "fencing",
            "FENCING",
            text,
            node=name,
            command=f"node power {name} status",
            causes=_unclean(facts, name),
        )


def is_watchdog_refused(done: Fenced) -> bool:
    """Has no device failed, but the DC would not count on the watchdog?"""
    from hashelld.takeover.watchdog import way_out

    return done.reason.endswith(way_out(done.target))


def _unclean(facts: Facts, node: str) -> tuple[str, ...]:
    """The summary of an unclean node tells how its fencing goes."""
    return (absence_of(node),) if facts.states.get(node) == "UNCLEAN" else ()


def failed_fencings(status: StatusIs) -> dict[str, Fenced]:
    """The nodes whose last fencing failed, each with that attempt. One that was given up does not count.

    If the node was heard after that, and is lost now, the attempt belongs to an earlier absence.
    """
    last = {str(one.target): one for one in status.fenced if one.level == NODE_LEVEL and one.reason not in GIVEN_UP}
    lost = (link for link in status.links if link.presence == "lost")
    heard_ms = {str(link.node): status.wall_ms - link.silence_ms for link in lost if link.silence_ms is not None}
    return {name: one for name, one in last.items() if not one.ok and heard_ms.get(name, 0) <= one.ended_ms}


def _is_failure(one: Incident, node: str) -> bool:
    return one.kind == FENCING and one.node == node and one.outcome == FAILED


@once_for_a_state
def devices(facts: Facts) -> Iterator[Finding]:
    """Nodes that nothing could fence, devices that only pretend to, and names in host lists that are no nodes."""
    cib = facts.cib
    if not any(is_device(cib, one) for one in cib.resources):
        is_needed = properties(cib).has_fencing and cib.resources and not counts_on_watchdogs(facts.status)
        if is_needed and not (facts.status.watchdog is None and properties(cib).has_watchdog):
            text = "fencing is enabled, but there is no device: resources of a lost node are not started elsewhere"
            if facts.status.is_restricted:
                text = "no fencing device is visible with your access rights: a lost node may not be fenced"
            advice = "to configure one, see: help fencing"
            yield Finding(WARNING, "device", "NO FENCE", text, resources=facts.within(facts.services), advice=advice)
        return
    for name in fencing_devices(cib):
        if effective_agent(cib, cib.find(name)) == Agent("stonith", "", NULL):
            text = f"{name} is stonith:null, which reports success and fences nothing"
            yield Finding(WARNING, "unsafe", "UNSAFE", text, advice="replace it with a real device: stonith list")
    from hashelld.takeover.coverage import RUNS_ON, Coverage

    coverage = Coverage(cib, facts.status)
    told = set(coverage.unsafe()) & set(facts.status.quorum.unsafe)
    for cover in (one for one in coverage.unfenceable() if not (one.is_unread and told) and not one.is_distrusted):
        text = f"{cover.text}. If it is lost, its resources do not start elsewhere; {cover.advice}"
        there = tuple(one.resource for one in facts.instances if cover.node in one.nodes)
        advice, fault = "see: help node power", f"unfenceable: {cover.why}; {cover.advice}"
        yield Finding(WARNING, "device", "NO FENCE", text, node=cover.node, resources=there, advice=advice, fault=fault)
    for shared in coverage.shared:
        there = tuple(one.resource for one in facts.instances if not set(shared.nodes).isdisjoint(one.nodes))
        text = f"{shared.text}; {RUNS_ON}"
        yield Finding(WARNING, "device", "NO FENCE", text, shared.devices[0], resources=there, advice=shared.advice)
    for unused in coverage.unclear:
        yield Finding(WARNING, "device", "NO FENCE", unused.text, unused.devices[0], advice=unused.advice)
    for one in coverage.strangers():
        command = f"configure edit {one.device}"
        yield Finding(WARNING, "device", "NO FENCE", f"{one.text}; {one.advice}", one.device, command=command)


def counts_on_watchdogs(status: StatusIs) -> bool:
    """Does a lost node count as fenced by its watchdog?"""
    return status.watchdog is not None and status.watchdog.fenced_after_ms is not None
