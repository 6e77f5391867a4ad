"""Sums up the absence of nodes: since when, what the takeover waits for, and why a fencing fails."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from msgspec.structs import replace

from hashell.outcomes import Finding, Summary
from hashell.status.findings.cluster import has_stopped
from hashell.status.findings.departures import departures
from hashell.status.findings.facts import Facts, some
from hashell.status.findings.failing import failure_words
from hashell.status.findings.fencing import failed_fencings, is_watchdog_refused
from hashell.status.findings.nodes import lasting_loss, may_confirm, takeover_wait, unclean_state
from hashell.status.findings.past import what_failed
from hashell.views.incident_text import result_of
from hashell.views.times import since_briefly
from hashelld.model.incident import FENCED
from hashelld.model.wording import by_count
from hashelld.wire.client import Fenced
from hashelld.wire.work import awaiting_reset


def of_node(facts: Facts, finding: Finding) -> Summary:
    """For the finding about a node that is not in the cluster."""
    name, status = finding.node, facts.status
    if finding.kind == "unclean":
        return _of_unclean(facts, name)
    lost = lasting_loss(facts, name)
    if finding.label != "LOST" or not finding.command or not lost or lost.outcome != FENCED:
        return finding.brief
    since, advice = since_briefly(lost.at_ms, status.wall_ms), "check its power and network, then"
    text = "it stopped answering, and was fenced"
    words: tuple[str, ...] = ()
    gone = next(one for one in departures(facts.incidents, status) if one.lost == lost)
    if gone.failure is not None:
        text, advice = f"it was fenced, because {what_failed(gone.failure, facts.cib)}", "to bring it back"
        words = (failure_words(facts, lost.node, result_of(gone.failure)),)
    elif gone.was_answering:
        text, advice = f"it was fenced: {gone.first.reason}", "to bring it back"
    return Summary(text, words, advice, finding.command, subject=name, since=since)


def _of_unclean(facts: Facts, name: str) -> Summary:
    there = (one for one in facts.instances if name in one.may_run_on and not one.is_device)
    services = facts.services_of(one.resource for one in there)
    text = f"it {unclean_state(facts, name)}, and may still run {some(services) or 'resources'}"
    errors = _fencing_errors(facts, [name])
    advice = "see: help node fence"
    if may_confirm(facts, name):
        advice = f"make sure that it is powered off, then: node fence {name} --confirm"
    summary = Summary(text, errors, advice, services=services, subject=name, since=_since(facts, [name]))
    if errors and name not in awaiting_reset(facts.status.takeovers):
        outlook = "Until then, its resources do not start elsewhere." if may_confirm(facts, name) else ""
        if is_watchdog_refused(failed_fencings(facts.status)[name]):
            return replace(summary, advice=f"{advice}. Or bring it back", outlook=outlook)
        advice, command = f"{advice}. Or repair the device", f"node power {name} status"
        return replace(summary, advice=advice, command=command, outlook=outlook)
    return replace(summary, text=text + takeover_wait(facts, name))


def of_quorum(facts: Facts, finding: Finding, absent: Sequence[Finding]) -> Summary:
    """For a lost quorum, with the findings about the voters that are missing."""
    unclean = [one.node for one in absent if one.kind == "unclean"]
    since = _since(facts, [one.node for one in absent])
    text = "no quorum, so its services are stopped" if has_stopped(facts) else "no quorum"
    states = [one.text for one in absent if one.kind != "unclean"]
    if unclean:
        states.insert(0, f"{some(unclean)} {by_count(len(unclean), 'is', 'are')} lost, and may still run resources")
    errors = _fencing_errors(facts, unclean)
    wait = takeover_wait(facts, unclean[0]) if unclean and not errors else ""
    return replace(
        finding.brief, text=". ".join((text, *states)) + wait, words=errors, subject=facts.status.node, since=since
    )


def _since(facts: Facts, names: Sequence[str]) -> str:
    at_ms = max((one.unknown_since or 0 for one in facts.nodes if one.node in names), default=0)
    return since_briefly(at_ms, facts.status.wall_ms)


def _fencing_errors(facts: Facts, names: Iterable[str]) -> tuple[str, ...]:
    failed = failed_fencings(facts.status)
    return tuple(_fencing_error(facts, failed[name]) for name in names if name in failed)


def _fencing_error(facts: Facts, done: Fenced) -> str:
    if is_watchdog_refused(done) and (why := facts.status.unpromised.get(done.target)):
        return f"the watchdog does not count: {why}"
    return f"fencing of {done.target} failed: {done.reason or done.device}"
