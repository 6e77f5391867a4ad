"""Findings from the plans for each loss. They add only what the quick findings about protection have not told.

Beside a critical finding, `check`, `cluster health` and the web UI say "Not ready" even if each loss would be survived.
"""

from __future__ import annotations

from collections.abc import Iterator

from hashell.outcomes import NOTE, WARNING, Finding, Summary
from hashell.outcomes.readiness import Loss, LossKind, Survival
from hashell.status.findings.facts import Facts, lack_of, some
from hashell.status.findings.protection import absent_voters, unprotected
from hashelld.model.wording import listed


def losses(facts: Facts) -> Iterator[Finding]:
    """Services that a single loss would leave down. Those with the same reason are one finding."""
    readiness = facts.readiness
    failing = [] if readiness is None else [loss for loss in readiness.losses if loss.fails]
    if not failing:
        return
    told = {name for one in unprotected(facts) for name in one.resources}
    stopping = facts.services_of(one.resource for one in facts.instances if one.is_to_stop and one.activity)
    bare = _unfenceable(facts) if any(loss.cause == "fencing" for loss in failing) else set()
    alike: dict[tuple[str, str], tuple[list[Loss], list[str]]] = {}
    for loss in failing:
        if loss.cause == "fencing" and loss.name in bare:
            continue
        down = [fate for fate in loss.services if fate.kind.is_down and fate.is_managed]
        if loss.cause == "only-disk" or (not down and loss.cause in ("fencing", "split", "reset", "lack")):
            kind, command = "disk" if loss.cause == "only-disk" else "unprotected", f"cluster readiness {loss.name}"
            text = f"the cluster would not survive the loss of {loss.called}: {loss.text}"
            resources = facts.within(fate.service for fate in down)
            yield Finding(WARNING, kind, "EXPOSED", text, resources=resources, command=command, advice=loss.advice)
            continue
        for fate in (one for one in down if one.service not in stopping):
            if fate.service not in told or loss.kind is not LossKind.NODE:
                lost, services = alike.setdefault((fate.why, loss.advice or fate.advice), ([], []))
                lost += [] if lost and lost[-1] is loss else [loss]
                services.append(fate.service)
    for (why, advice), (lost, services) in alike.items():
        yield Finding(
            WARNING,
            "unprotected",
            "EXPOSED",
            f"{some(services)} would not survive the loss of {listed((loss.called for loss in lost), 'or')}: {why}",
            services[0],
            resources=facts.within(services),
            command=f"cluster readiness {lost[0].name}",
            advice=advice,
            causes=_causes(facts, lost, services),
        )


def relied_on(facts: Facts) -> Iterator[Finding]:
    """Services that a loss would move to a node on which their last start failed."""
    if facts.readiness is None or not any(one.operation == "start" for one in facts.past.incidents or ()):
        return
    from hashell.planning.failures.starts import failed_starts, losses_needing

    for start in failed_starts(facts.view, facts.past.incidents or ()):
        if lost := losses_needing(start, facts.readiness.losses):
            names = listed((loss.called for loss in lost), "or")
            text = f"{start.service} may not survive the loss of {names}: {start.text}"
            yield Finding(
                WARNING,
                "unprotected",
                "EXPOSED",
                f"{text}: {start.words}",
                start.service,
                start.node,
                facts.within([start.service]),
                command=start.command,
                advice="repair the cause first",
                summary=Summary(text, (start.words,), "after the repair", start.command),
            )


def _causes(facts: Facts, lost: list[Loss], services: list[str]) -> tuple[str, ...]:
    """Missing votes, or what other nodes lack for these services."""
    causes = {loss.cause for loss in lost}
    if causes != {""}:
        return absent_voters(facts) if causes == {"quorum"} else ()
    names = set(facts.within(services))
    lacks = (lack for check in facts.status.online_checks.values() for lack in check.lacks)
    return tuple(lack_of(lack) for lack in lacks if not names.isdisjoint(lack.resources))


def _unfenceable(facts: Facts) -> set[str]:
    from hashelld.takeover.coverage import Coverage

    coverage = Coverage(facts.cib, facts.status)
    return {str(cover.node) for cover in coverage.unfenceable()}.union(*(one.nodes for one in coverage.shared))


def unexamined(facts: Facts) -> Iterator[Finding]:
    """The losses for which there was no time, and the nodes whose checks of themselves are not complete."""
    for node, text in facts.lacks.gaps.items():
        yield Finding(NOTE, "unexamined", "RISK", text, node=node, advice=f"see the log of hashelld on {node}")
    found = () if facts.readiness is None else facts.readiness.losses
    if names := [loss.called for loss in found if loss.survival is Survival.UNEXAMINED]:
        text = f"there was no time to plan for the loss of {some(names)}"
        advice = "check --timeout gives it more time"
        yield Finding(NOTE, "unexamined", "RISK", text, command="cluster readiness", advice=advice)
