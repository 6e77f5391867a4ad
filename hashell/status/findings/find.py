"""Makes the list of findings.

To add a finding, write a function from `Facts` to findings, put it in one of the two tables below, and describe its
label and kind in `labels.py`. Whatever shows findings then shows it. It stands alone, unless it names a `fault` or
`causes`, or `causes.py` does that for it.

Every `status` loads and asks the first table. So a function tests its cheap condition first, and only then imports
what takes time to load. One that has no such condition gets the decorator `once_for_a_state`.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final

from hashell.outcomes import CRITICAL, NOTE, Finding
from hashell.status.findings import (
    alerts,
    away,
    cluster,
    copies,
    fencing,
    nodes,
    past,
    protection,
    rebuilds,
    resources,
    self_checks,
    tickets,
    unasked,
)
from hashell.status.findings.facts import Facts, Source
from hashell.status.findings.labels import IN_SHORT, LABELS
from hashelld.model.resource import Clone
from hashelld.model.unplannable import Unplannable


def _keys(facts: Facts) -> Iterable[Finding]:
    checks = facts.status.checks.values()
    if not any(len(check.keys) > 1 or check.is_key_file_refused for check in checks):
        return ()
    from hashell.status.findings import keys

    return keys.replacement(facts)


def _holds(facts: Facts) -> Iterable[Finding]:
    has_clones = any(isinstance(one, Clone) or one.id.startswith("hashell-") for one in facts.cib.objects)
    if not has_clones or not facts.view.is_of_hashelld:
        return ()
    from hashell.status.findings import holds

    return (*holds.running(facts), *holds.held(facts), *holds.without_hold(facts))


def _loops(facts: Facts) -> Iterable[Finding]:
    quick = tuple(resources.crash_loops(facts))
    failures = past.recent_crashes(facts.status, facts.incidents)
    if len(failures) < past.CRASHES_TO_WARN:
        return quick
    from hashell.status.findings import crashes

    return (*quick, *crashes.repeated(facts, failures, quick))


def _earlier(facts: Facts) -> Iterable[Finding]:
    if not any(past.is_open_to_acknowledge(one) and not one.is_planned for one in facts.incidents):
        return ()
    from hashell.status.findings import earlier

    return earlier.earlier(facts)


_SOURCES: Final[tuple[Source, ...]] = (
    cluster.quorum,
    cluster.unplanned,
    cluster.replanning,
    cluster.settings,
    cluster.versions,
    _keys,
    nodes.links,
    nodes.absent,
    nodes.resting,
    fencing.attempts,
    fencing.devices,
    resources.doubles,
    resources.failures,
    _loops,
    unasked.unasked,
    resources.ignored_failures,
    resources.blocked_by_failure,
    resources.not_running,
    resources.unfinished_restarts,
    resources.idle_bundles,
    resources.half_supported,
    resources.unpromoted,
    resources.held_back,
    resources.unwatched,
    tickets.tickets,
    rebuilds.unfinished,
    _holds,
    copies.stale,
    self_checks.lacks,
    self_checks.units,
    self_checks.duplicates,
    self_checks.arbiters,
    self_checks.cut_off,
    self_checks.network_symptoms,
    self_checks.links,
    self_checks.closed_ports,
    self_checks.narrow_links,
    self_checks.sbd_disks,
    self_checks.full_disks,
    alerts.undelivered,
    protection.used_up,
    protection.unprotected,
    away.away,
    away.unfinished,
    _earlier,
)
"""These are asked after every change of the cluster, so they plan as little as they can."""
_PLANNING: Final = frozenset({self_checks.lacks, protection.unprotected, away.away, away.unfinished})
"""These may plan. They are not asked while the DC has no plan: they would wait for theirs in vain."""
_OF_NODES: Final = (cluster.quorum, cluster.unplanned, cluster.settings, nodes.links, nodes.absent, fencing.attempts)
"""These need to know nothing of the resources."""


def _thorough_sources() -> tuple[Source, ...]:
    """These take longer, or tell what is not urgent. The status neither asks nor loads them."""
    from hashell.status.findings import readiness, risks

    return (risks.secrets, risks.risks, readiness.losses, readiness.relied_on, readiness.unexamined)


def find(facts: Facts, *, is_thorough: bool = False) -> tuple[Finding, ...]:
    """Everything that is wrong, the worst first. A thorough search finds the same, and perhaps more."""
    sources = (*_SOURCES, *(_thorough_sources() if is_thorough else ()))
    found: list[Finding] = []
    for source in sources:
        try:
            has_plans = facts.status.unplanned is None and facts.failure is None
            found += source(facts) if has_plans or source not in _PLANNING else ()
        except Unplannable as failure:
            facts.failure = failure
    found = rebuilds.with_locked(facts, copies.without_settling(facts, found))
    found = [*self_checks.without_repeats(facts, found), *cluster.unexamined(facts)]
    found = list(tickets.without_fencing_steps(facts, found))
    return _with_causes(facts, in_order(_with_procedures(facts, found)))


def _with_causes(facts: Facts, found: tuple[Finding, ...]) -> tuple[Finding, ...]:
    """This may place the resources. Neither notes nor findings about the configuration have consequences."""
    if facts.failure is not None or facts.status.unplanned is not None:
        return found
    if all(one.state is NOTE or one.kind in ("unsafe", "pinned") for one in found):
        return found
    from hashell.status.findings.causes import with_causes

    try:
        return with_causes(facts, found)
    except Unplannable:
        return found


def find_without_resources(facts: Facts) -> tuple[Finding, ...]:
    """What can be told although the policy engine fails at the configuration."""
    found = (one for source in (*_OF_NODES, cluster.unexamined) for one in source(facts))
    return in_order(_with_procedures(facts, found))


def _with_procedures(facts: Facts, found: Iterable[Finding]) -> Iterable[Finding]:
    """The id of every procedure's record begins like this."""
    if not any(one.id.startswith("hashell-") for one in facts.cib.objects):
        return found
    from hashell.status.findings.procedures import with_procedures

    return with_procedures(facts, found)


def in_order(findings: Iterable[Finding]) -> tuple[Finding, ...]:
    """Each finding once: by severity, then by label."""
    order = {label: at for at, label in enumerate(LABELS)}
    return tuple(sorted(dict.fromkeys(findings), key=lambda one: (-one.state.exit_code, order[one.label])))


def critical_fault(findings: Iterable[Finding]) -> str:
    """The first critical finding in a few words, for the verdict of readiness; empty if there is none."""
    worst = next((one for one in findings if one.state is CRITICAL), None)
    if worst is None:
        return ""
    return IN_SHORT[worst.kind].format(worst.resource or worst.node) if worst.kind in IN_SHORT else worst.text
