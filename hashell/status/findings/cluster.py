"""Findings about the cluster as a whole: quorum, the DC, maintenance, and what the daemon warns of."""

from __future__ import annotations

from collections.abc import Iterator

from hashell.outcomes import CRITICAL, NOTE, WARNING, Finding
from hashell.status.findings.facts import Facts
from hashell.status.findings.self_checks import names_silent_pings
from hashell.status.missing_votes import way_to_quorum
from hashell.views.times import since
from hashelld.cib.properties import NoQuorum, properties
from hashelld.model.number import version_numbers
from hashelld.model.wording import listed, times
from hashelld.wire.features import OLDEST_VERSION
from hashelld.wire.work import MEND_PLANNING, PLANNING_FAILED, UNPLANNED


def quorum(facts: Facts) -> Iterator[Finding]:
    """Whether the node that answers may act."""
    status, votes = facts.status, facts.status.quorum
    hidden = [node.unknown_since for node in facts.nodes if node.unknown_since is not None]
    blind = ""
    if hidden and status.dc is None:
        blind = f". There has been no DC {since(min(hidden))}: {status.node} only knows what it runs itself"
    if not votes.has_quorum:
        stopped = ", so its services are stopped" if has_stopped(facts) else ""
        text = f"{status.node or 'the cluster'} has no quorum ({votes.reason}){stopped}{blind}"
        yield Finding(CRITICAL, "quorum", "QUORUM", text, command="cluster quorum", advice=way_to_quorum(status))
    elif status.dc is None and not facts.is_file:
        text = f"there is no DC: nothing is started or moved{blind}"
        yield Finding(CRITICAL, "quorum", "QUORUM", text, command="cluster quorum")
    if votes.rule == "joint":
        text = f"the voters are being changed: {votes.verdict}"
        yield Finding(WARNING, "quorum", "QUORUM", text, advice="if this persists, bring back the previous voters")
    if status.watchdog is not None and status.watchdog.ended:
        text = f"{status.node} is being ended by its watchdog: {status.watchdog.ended}"
        yield Finding(CRITICAL, "fencing", "FENCING", text, node=status.node, advice="see the log of hashelld")


def has_stopped(facts: Facts) -> bool:
    """Does no-quorum-policy stop the services of the answering node, and is that done?"""
    here, values = facts.status.node, properties(facts.cib)
    places = [(*one.nodes, *one.may_run_on) for one in facts.instances if not one.is_device]
    is_due = values.no_quorum in (NoQuorum.STOP, NoQuorum.DEMOTE) and not values.is_in_maintenance
    return is_due and facts.states.get(here) == "online" and bool(places) and not any(here in one for one in places)


def unplanned(facts: Facts) -> Iterator[Finding]:
    """A DC without a plan. That concerns every resource."""
    found, everything = facts.status.unplanned, facts.within(facts.services)
    if found is not None:
        state, advice = (CRITICAL, MEND_PLANNING) if found.failure else (WARNING, "wait, or roll back the last change")
        text = f"there has been no plan {since(found.since_ms)}, because {found.text}. {advice.capitalize()}"
        yield Finding(state, "unplanned", "NO PLAN", text, resources=everything, command="history log")
    elif told := next((text for text in facts.status.blocked if text.startswith(UNPLANNED + PLANNING_FAILED)), ""):
        text = f"{told.removeprefix(UNPLANNED)}. {MEND_PLANNING.capitalize()}"
        yield Finding(CRITICAL, "unplanned", "NO PLAN", text, resources=everything, command="history log")


def unexamined(facts: Facts) -> Iterator[Finding]:
    """The shell's own planning has failed."""
    if facts.failure is not None:
        text = f"findings may be missing, because the shell cannot plan with this configuration: {facts.failure}"
        yield Finding(WARNING, "unplanned", "NO PLAN", text, advice=MEND_PLANNING)


def replanning(facts: Facts) -> Iterator[Finding]:
    """Plans that are replaced before they are carried out."""
    found = facts.status.replanning
    if found is not None:
        why = f": {'; '.join(found.reasons)}" if found.reasons else ""
        text = f"the plan was replaced {times(found.times)} {since(found.since_ms)} before it was carried out{why}"
        advice = "find what keeps changing, such as an agent or script that sets attributes, and slow it down"
        yield Finding(WARNING, "replanning", "UNSTABLE", text, command="history events --since 5m", advice=advice)


def settings(facts: Facts) -> Iterator[Finding]:
    """Maintenance, what is unsafe, and the daemon's warnings."""
    if facts.report.is_in_maintenance:
        text = "the cluster is in maintenance: it starts, stops and monitors nothing, whatever happens"
        everything = facts.within(facts.services)
        yield Finding(WARNING, "maintenance", "PAUSED", text, resources=everything, command="maintenance off")
    for text in _by_cause(facts.status.quorum.unsafe):
        advice = "to configure fencing, see: help fencing"
        if any(why and why in text for why in facts.status.pills.values()):
            advice = "until then, the resources of that node do not start elsewhere if it is lost"
        yield Finding(WARNING, "unsafe", "UNSAFE", text, advice=advice)
    # Some notices repeat what has a finding of its own here.
    unclean = [name for name, state in facts.states.items() if state == "UNCLEAN"]
    told = tuple(text for name in unclean for text in (f"fencing of {name} failed (", f"{name} is lost and may still "))
    told += tuple(f"nothing starts while {one.node} is lost, " for one in facts.status.takeovers)
    told += tuple(f"{name} is lost, and ping nodes do not answer" for name in unclean if names_silent_pings(facts))
    for text in facts.status.notices:
        if not text.startswith(told) and "without it there is no quorum" not in text:
            advice = "" if facts.is_file else "see the log of the cluster's daemon"
            yield Finding(WARNING, "notice", "NOTICE", text, advice=advice)


def versions(facts: Facts) -> Iterator[Finding]:
    """A daemon that is too old for this shell, or different versions. Every upgrade has those, so they are a note."""
    status = facts.status
    if facts.is_file or not facts.view.is_of_hashelld:
        return
    running = {status.node: status.daemon_version} | {link.node: link.daemon_version for link in status.links}
    nodes: dict[str, list[str]] = {}
    for node, version in sorted(running.items()):
        nodes.setdefault(version, []).append(node)
    unknown = nodes.pop("", [])
    if () < version_numbers(status.daemon_version) < version_numbers(OLDEST_VERSION):
        text = f"this shell does not work with hashelld {status.daemon_version} on {status.node}"
        advice = f"go through {OLDEST_VERSION}: install it on all nodes, and restart their daemons"
        yield Finding(WARNING, "version", "VERSION", text, advice=advice)
    elif len(nodes) > 1:
        each = "; ".join(f"{version} on {listed(names)}" for version, names in sorted(nodes.items()))
        text = f"the nodes run different versions of hashelld: {each}"
        text += f"; not known for {listed(unknown)}" if unknown else ""
        yield Finding(NOTE, "version", "VERSION", text, advice="finish the upgrade: see hashell-upgrading(7)")


def _by_cause(unsafe: tuple[str, ...]) -> list[str]:
    """The daemon of a pair gives two reasons when fencing is disabled, one after the other. They are one finding."""
    texts: list[str] = []
    for text in unsafe:
        cause, _, effect = text.partition(": ")
        if cause == "two_node without fencing" and texts and texts[-1].startswith("stonith-enabled=false"):
            texts[-1] += f"; with two_node, {effect}"
        else:
            texts.append(text)
    return texts
