"""What the status says about a resource that is down or fails, for `resource why`."""

from __future__ import annotations

from typing import Final

from msgspec.structs import replace

from hashell.outcomes import CRITICAL, Finding, Why
from hashell.session.session import Session
from hashell.status.overview import report
from hashell.views.faults import faults_in
from hashelld.cib.resources import with_members


_OUTAGES: Final = ("stopped", "unknown", "blocked")
_FAILURES: Final = ("failure", "looping", "limit")


def with_findings(session: Session, why: Why) -> Why:
    """Add the finding of each fault that is about the resource, and then the failure of another that causes it.

    What nodes have to do with it is told by the placement, except why a device fails. A draft has no findings.
    """
    if session.is_dirty or not session.client.has_cluster:
        return why
    names = with_members(session.applied().cib, [why.explanation.resource])
    found: list[Finding] = []
    for fault in faults_in(report(session).findings):
        own = [one for one in (fault.finding, *fault.folded) if one.is_about(names) and _is_trouble(one)]
        found += own[:1]
        if own and own[0].fault != fault.finding.fault and fault.finding.resource and fault.summary.words:
            found.append(fault.finding)
        if own:
            failed = (one for one in fault.folded if one.kind == "fencing" and one.state is CRITICAL)
            found += (one for one in failed if one.node not in session.status().unpromised)
    return replace(why, findings=tuple(_without_detour(one) for one in found))


def _without_detour(one: Finding) -> Finding:
    """The reader is at the command that tells more already."""
    summary = one.brief
    if not summary.command.startswith("resource why "):
        return one
    return replace(one, summary=replace(summary, command=""))


def _is_trouble(one: Finding) -> bool:
    if one.kind == "away":
        return bool(one.brief.words)  # Its last start at home failed.
    return one.kind in _FAILURES or (one.kind in _OUTAGES and one.state is CRITICAL)
