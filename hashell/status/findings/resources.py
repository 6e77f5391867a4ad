"""Findings about resources that do not run as they should. A group or clone counts once."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final

from msgspec.structs import replace

from hashell.outcomes import CRITICAL, NOTE, WARNING, CheckState, Finding, Summary
from hashell.outcomes.status import UNKNOWN, Instance
from hashell.status.findings.facts import Facts, some
from hashell.status.findings.past import counts_of, service_of
from hashell.views.incident_text import cause_of, failure_on, lasted
from hashell.views.times import local_time, since
from hashelld.cib.maintenance import is_in_maintenance
from hashelld.cib.resources import kept_unpromoted, promoted_max_of, stopped_by
from hashelld.cib.restarts import restarting
from hashelld.cib.unsupported import unsupported
from hashelld.model.action import NOT_FENCED
from hashelld.model.agents.unasked import UNANSWERED
from hashelld.model.duration import format_duration
from hashelld.model.history import OCF_RUNNING_PROMOTED
from hashelld.model.ids import NodeId, without_number
from hashelld.model.incident import DONE, DOUBLE, FAILURE, IGNORED, Incident
from hashelld.model.option import parse_boolean
from hashelld.model.resource import Bundle, Resource, value_of
from hashelld.model.score import INFINITY, PROMOTION_SCORE
from hashelld.model.wording import by_count, listed, times
from hashelld.wire.work import PLANNING_FAILED, UNPLANNED, read_blocked, read_fencing


_AWAY: Final = frozenset({"offline", "UNCLEAN", "pending"})
_LIMIT: Final = "reached its failure limit on "
"""Begins the reason of a blocked resource that other findings tell."""
_END_DOUBLE: Final = "if this lasts, stop the wrong copy by hand, then: resource cleanup "
_WORKING: Final = ("planning", "executing")
_IDLE_RESTART_MS: Final = 15_000
_BUSY_RESTART_MS: Final = 600_000
"""A restart is overdue so long after its last stop. While the cluster is busy, its shell may still be waiting."""


def _is_down(facts: Facts, one: Instance) -> bool:
    """Does it run nowhere although it should?"""
    is_idle = one.role == "Stopped" and not one.nodes
    is_down = is_idle and not (one.is_to_stop or one.is_removed) and facts.prospects.is_wanted(one.resource)
    return is_down and one.resource not in facts.waiting.to_start


def doubles(facts: Facts) -> Iterator[Finding]:
    """Services that run on several nodes, or did so in the last day while nobody has acknowledged it."""
    alike: dict[tuple[str, bool], list[Incident]] = {}
    for one in facts.status.incidents:
        if one.kind == DOUBLE and not one.acknowledged_by and not _is_told_as_held(facts, one):
            alike.setdefault((service_of(one, facts.cib), one.is_over), []).append(one)
    told: set[str] = set()
    for (name, is_over), incidents in alike.items():
        names = tuple(dict.fromkeys(without_number(one.resource) for one in incidents))
        told.update(() if is_over else names)
        yield _double(facts, name if len(names) > 1 else names[0], names, incidents)
    for found in facts.instances:
        if len(found.nodes) > 1 and found.resource not in told and len(found.nodes) > _most(facts, found):
            state = "promoted" if found.role == "Promoted" else "running"
            text = f"{found.resource} is {state} on {listed(found.nodes)} at the same time: compare its data there"
            command, advice = f"resource why {found.resource}", _END_DOUBLE + found.resource
            yield Finding(CRITICAL, "double", "DOUBLE", text, found.resource, command=command, advice=advice)


def _is_told_as_held(facts: Facts, one: Incident) -> bool:
    """Does the former primary that it is about run now? Then `holds.running` tells that."""
    check = facts.status.online_checks.get(one.node)
    return check is not None and any(found.resource == one.resource for found in check.held_primaries)


def _double(facts: Facts, service: str, names: tuple[str, ...], incidents: Sequence[Incident]) -> Finding:
    first, last = incidents[0], incidents[-1]
    where = f"running on {listed(sorted({node for one in incidents for node in one.nodes}))} at the same time"
    if not first.is_over:
        began = f", found at {local_time(first.at_ms)}" if first.is_found else f" {since(first.at_ms)}"
        text = f"{service} is {where}{began}: compare its data there"
        return Finding(CRITICAL, "double", "DOUBLE", text, names[0], "", names, "history splits", _END_DOUBLE + service)
    often = counts_of(incidents, facts.cib).total()
    span = f"for {lasted(last)}, from {local_time(last.at_ms)}"
    if last.is_found:
        span = f"for an unknown time, found at {local_time(last.at_ms)}"
        if last.outcome == DONE:
            span += f" and then stopped on {last.node}"
    text = f"{service} was {where} {span if often == 1 else f'{times(often)}, last {span}'}: compare its data there"
    command = f"acknowledge double {service}"
    return Finding(WARNING, "double", "DOUBLE", text, names[0], resources=names, command=command)


def _most(facts: Facts, one: Instance) -> int:
    """On how many nodes a primitive may have its role. A fencing device that runs twice does no harm."""
    if one.role == "Promoted" and one.is_promotable:
        return promoted_max_of(facts.cib, one.group)
    is_free = one.clone or one.container == "bundle" or one.is_removed or one.is_device
    return len(one.nodes) if is_free else 1


def failures(facts: Facts) -> Iterator[Finding]:
    """Failed operations that nothing has repaired: the same failure on several nodes is one finding."""
    alike: dict[tuple[object, ...], list[Incident]] = {}
    ignored = {(one.resource, text) for one in facts.instances for text in one.ignored_failures}
    uncleaned = {one.resource for one in facts.instances if one.has_failed}
    stops = (one for one in facts.status.incidents if one.operation == "stop" and not one.is_over)
    unstopped = {(one.resource, one.node) for one in stops}
    for one in facts.status.incidents:
        if one.kind != FAILURE or one.is_over or one.outcome == IGNORED or facts.states.get(one.node) in _AWAY:
            continue
        if (one.resource, one.node) in unstopped and without_number(one.resource) not in uncleaned:
            continue  # A cleanup has found it running. The incidents last until it stops.
        if (without_number(one.resource), cause_of(one)) not in ignored:  # on-fail may have changed since.
            alike.setdefault((one.resource, one.operation, one.status, one.rc, one.reason), []).append(one)
    shown = set()
    for found in alike.values():
        first, name = found[0], without_number(found[0].resource)
        where = f"{', '.join(sorted({one.node for one in found}))} {since(first.at_ms)}"
        yield _failed(name, failure_on(first, where))
        shown |= {(name, cause_of(one)) for one in found}
    for instance in facts.instances:
        for text in instance.failures:
            if (instance.resource, text) not in shown:
                yield _failed(instance.resource, text)


def _failed(name: str, text: str) -> Finding:
    return Finding(WARNING, "failure", "FAILED", f"{name}: {text}", name, command=f"resource cleanup {name}")


def crash_loops(facts: Facts) -> Iterator[Finding]:
    """Resources that fail again soon after each start. This lasts through the moments in which they run."""
    loops = [(view.node, one) for view in facts.status.nodes for one in view.status.failures if one.in_a_row]
    if not loops:
        return
    limits = {(one.resource, one.node) for one in facts.limits}
    last = {(without_number(one.resource), one.node): one for one in facts.status.incidents if one.kind == FAILURE}
    for node, count in loops:
        name = without_number(count.resource)
        parts = [one for one in facts.instances if one.resource == name and not (one.is_to_stop or one.is_removed)]
        is_tried_there = any(one.clone or not one.nodes or node in one.nodes for one in parts)
        if is_tried_there and (name, node) not in limits and facts.states.get(node) == "online":
            text = f"{name} has failed {times(count.in_a_row)} in a row on {node}, each time soon after its start"
            if count.pause_ms:
                text += f"; the next attempt is delayed by {format_duration(count.pause_ms)}"
            text += f". Last time, {cause_of(last[name, node]).removesuffix('.')}" if (name, node) in last else ""
            text += f". Fix the cause and run resource cleanup {name}"
            if not facts.prospects.has_failure_limit(name):
                text += ", or set migration-threshold to let it move"
            yield Finding(WARNING, "looping", "LOOPING", text, name, node, command=f"resource why {name}")


def ignored_failures(facts: Facts) -> Iterator[Finding]:
    """Failures that last, and that the cluster does nothing about."""
    for one in facts.instances:
        for failure in one.ignored_failures:
            name = one.resource
            text = f"{name}: {failure}; the cluster ignores this (on-fail=ignore)"
            yield Finding(WARNING, "ignored", "IGNORED", text, name, command=f"resource cleanup {name}")


def _has_given_up(facts: Facts, name: str) -> bool:
    return name in facts.blocks and facts.blocks[name].has_failed


def blocked_by_failure(facts: Facts) -> Iterator[Finding]:
    """Primitives that nothing will recover. That is critical even if a monitor finds what a failed stop has left."""
    for name, block in facts.blocks.items():
        parts = [one for one in facts.instances if one.resource == name]
        if parts and block.has_failed:
            is_missed = any(_is_down(facts, one) or _is_in_doubt(facts, one) for one in parts)
            text = f"{name} is blocked: {block.reason}. {while_blocked(facts, name)}"
            text += f". Fix the cause, then run resource cleanup {name}"
            yield _about(name, parts, CRITICAL, "stopped" if is_missed else "blocked", "BLOCKED", text)


def while_blocked(facts: Facts, name: str) -> str:
    """What the cluster does about a primitive that a failure blocks."""
    nodes = facts.blocks[name].spared
    if not nodes:
        return "The cluster does not stop, restart or move it"
    targets = {node for node, operation in map(read_fencing, facts.status.fencing) if operation != "on"}
    if fenced := [node for node in nodes if node in targets]:
        return f"The cluster fences {listed(fenced)} for that"
    notices = map(read_blocked, facts.status.blocked)
    reasons = [reason for resource, reason in notices if resource == name and NOT_FENCED in reason]
    return "; ".join(["The stop is tried again", *reasons])


def not_running(facts: Facts) -> Iterator[Finding]:
    """Services that should run, and do not or may not."""
    if not facts.has_state:
        return
    outages = facts.outages
    hidden: dict[tuple[str, ...], list[tuple[str, list[Instance]]]] = {}
    for name, parts in facts.services.items():
        missing = [one for one in parts if _is_down(facts, one) or _is_in_doubt(facts, one)]
        missing = [one for one in missing if not _has_given_up(facts, one.resource)]
        if not missing:
            continue
        outage = next((outages[one.resource] for one in missing if one.resource in outages), None)
        nodes = tuple(sorted({str(node) for one in missing for node in one.may_run_on if node not in one.busy_on}))
        if outage is None and _is_coming(facts, missing):
            yield _about(name, missing, WARNING, "starting", "STARTING", _coming(facts, name, missing))
        elif nodes:
            hidden.setdefault(nodes, []).append((name, missing))
        else:
            state = WARNING if _is_displaced_device(facts, missing) else CRITICAL
            label = "BLOCKED" if missing[0].resource in facts.obstacles else "DOWN"
            yield _about(name, missing, state, "stopped", label, _down(facts, name, missing, outage))
    for nodes, services in hidden.items():
        names = tuple(one.resource for _, missing in services for one in missing)
        whether = f"{some(name for name, _ in services)} {by_count(len(services), 'runs', 'run')}"
        text = f"it is not known whether {whether} on {listed(nodes, 'or')}"
        yield Finding(
            CRITICAL, "unknown", "UNKNOWN", text, names[0], resources=names, command=f"resource why {names[0]}"
        )


def unfinished_restarts(facts: Facts) -> Iterator[Finding]:
    """What stays stopped because the shell of its restart was killed. Pacemaker does not end that stop."""
    stopped: dict[str, list[Instance]] = {}
    for one in facts.instances:
        if one.is_to_stop and (name := restarting(facts.cib, one.resource)):
            stopped.setdefault(name, []).append(one)
    if not stopped or facts.is_file:
        return
    names = {one.resource for parts in stopped.values() for one in parts}
    results = (one for view in facts.status.nodes for one in view.status.operations if not one.interval_ms)
    last_ms = max((one.ended_ms for one in results if without_number(one.resource) in names), default=0)
    if facts.view.now_ms - last_ms < (_BUSY_RESTART_MS if _is_working(facts) else _IDLE_RESTART_MS):
        return
    for name, parts in stopped.items():
        if idle := [one for one in parts if not (one.nodes or one.may_run_on)]:
            text = f"{name} is stopped by a restart that has not ended"
            found = _about(name, idle, CRITICAL, "stopped", "DOWN", text)
            yield replace(found, command=f"resource start {name}", fault=f"restart {name}")


def _is_displaced_device(facts: Facts, missing: Sequence[Instance]) -> bool:
    """Is it a fencing device that has not failed, while a node is away? In a pair, each has only one node to run on."""
    is_node_away = any(state in ("offline", "standby") for state in facts.states.values())
    return is_node_away and all(one.is_device and not one.failures for one in missing)


def idle_bundles(facts: Facts) -> Iterator[Finding]:
    """Bundles that should run and do not. Only those without a primitive inside: the others are services as usual."""
    if not facts.has_state:
        return
    for one in facts.cib.resources:
        name = one.id
        is_meant = isinstance(one, Bundle) and one.child is None and stopped_by(facts.cib, name) is None
        if (
            is_meant
            and name not in facts.obstacles
            and facts.prospects.is_wanted(name)
            and not facts.prospects.is_active(name)
        ):
            yield Finding(CRITICAL, "stopped", "DOWN", f"{name} is not running", name, command=f"resource why {name}")


def half_supported(facts: Facts) -> Iterator[Finding]:
    """Resources and nodes for which hashelld does only a part of what Pacemaker would."""
    if not facts.view.is_of_hashelld:
        return
    for key, row in unsupported(facts.cib).items():
        found = facts.cib.find(key)
        if found is not None and not row.is_never_run:
            resource = found.id if isinstance(found, Resource) else ""
            yield Finding(WARNING, "unsupported", "NOTICE", f"{found.id}: {row.reason}", resource, advice=row.advice)


def _is_in_doubt(facts: Facts, one: Instance) -> bool:
    """Is it unknown whether it runs? A stop that was asked for, or the first probe of what is to stop, does no harm."""
    is_unwanted = one.is_to_stop or one.is_removed
    return one.role == UNKNOWN and not (is_unwanted and _is_calm(facts, [one]))


def _awaits_score(facts: Facts, name: str) -> bool:
    from hashell.planning.waiting.promotions import is_score_awaited

    return is_score_awaited(facts.status, facts.cib, name)


def _is_calm(facts: Facts, parts: Sequence[Instance]) -> bool:
    """Has none of them failed, and are the nodes that may run them in the cluster?"""
    nodes = (facts.states.get(node) for one in parts for node in one.may_run_on)
    is_idle = not any(one.nodes for one in parts)
    has_failed = any(one.failures or (is_idle and one.resource in facts.unrepaired) for one in parts)
    return facts.status.dc is not None and _AWAY.isdisjoint(nodes) and not has_failed


def _is_working(facts: Facts) -> bool:
    status = facts.status
    return bool(status.in_flight or status.pending) or status.phase in _WORKING


def _is_coming(facts: Facts, missing: Sequence[Instance]) -> bool:
    """Is the cluster at work to start all of them, and did nothing go wrong?"""
    if not _is_working(facts) or not _is_calm(facts, missing) or not facts.status.quorum.has_quorum:
        return False
    is_whole = all(state not in ("UNCLEAN", "pending") for state in facts.states.values())
    return all((is_whole or one.activity) and facts.prospects.planned(one.resource) for one in missing)


def _coming(facts: Facts, name: str, missing: Sequence[Instance]) -> str:
    busy = next((one for one in missing if one.activity), None)
    goal = facts.prospects.planned(missing[0].resource)
    if busy is None:
        return f"{name} is about to start on {listed(goal)}"
    if busy.activity == "Starting":
        return f"{name} is starting on {listed(busy.busy_on)}"
    return f"{name} is {busy.activity.lower()} on {listed(busy.busy_on)}, and then starts on {listed(goal)}"


def _down(facts: Facts, name: str, missing: Sequence[Instance], outage: Incident | None) -> str:
    first = missing[0]
    is_whole = len(missing) == len(facts.services[name])
    subject = name if is_whole else f"{some(one.resource for one in missing)} in {name}"
    many = 1 if is_whole else len(missing)
    state = f"{by_count(many, 'is', 'are')} not running"
    if outage is not None:
        state = f"{by_count(many, 'has', 'have')} not worked {since(outage.at_ms)}"
    why = facts.blocked.get(first.resource) or (outage and outage.reason) or "; ".join(first.failures) or first.note
    why = facts.obstacles.get(first.resource) or why or facts.prospects.why_stopped(first.resource)
    why = why or _awaited_fencing(facts)
    busy = next((f"; {one.activity.lower()} on {listed(one.busy_on)}" for one in missing if one.activity), "")
    if not busy and first.fail_counts and not _is_paused(facts, first) and facts.prospects.is_retried(first.resource):
        busy = "; the cluster keeps trying"
    return f"{subject} {state}{f': {why}' if why else ''}{busy}"


def _is_paused(facts: Facts, one: Instance) -> bool:
    """Does the DC tell that it waits for its next attempt?"""
    paused = (count.resource for view in facts.status.nodes for count in view.status.failures if count.pause_ms)
    return one.resource in facts.blocked and any(without_number(name) == one.resource for name in paused)


def _awaited_fencing(facts: Facts) -> str:
    unclean = [node for node, state in facts.states.items() if state == "UNCLEAN"]
    return f"{listed(unclean)} {by_count(len(unclean), 'has', 'have')} to be fenced first" if unclean else ""


def _about(name: str, parts: Sequence[Instance], state: CheckState, kind: str, label: str, text: str) -> Finding:
    names = tuple(dict.fromkeys(one.resource for one in parts))
    command = f"resource why {names[0] if state is CRITICAL else name}"
    return Finding(state, kind, label, text, names[0], resources=names, command=command)


def unpromoted(facts: Facts) -> Iterator[Finding]:
    """Promotable clones that run, but have no promoted instance."""
    if not any(one.is_promotable for one in facts.instances):
        return
    kept, outages = kept_unpromoted(facts.cib), facts.outages
    for name, parts in facts.services.items():
        running = [one for one in parts if one.is_promotable and one.nodes]
        if name in kept or not running or any(one.role == "Promoted" for one in parts):
            continue
        first = running[0].resource
        if first in facts.waiting.to_be_promoted:
            continue  # The finding of the ticket tells it.
        if nodes := _held_primaries(facts, first):
            text = f"it is not known whether {name} is still promoted on {listed(nodes)}"
            yield _about(name, running, CRITICAL, "unknown", "UNKNOWN", text)
            continue
        goal = facts.prospects.planned(first, is_promoted=True)
        is_meant = first not in outages and name not in outages and _is_calm(facts, parts)
        if goal and is_meant and _is_working(facts):
            yield _about(name, running, WARNING, "starting", "STARTING", f"{name} is being promoted on {listed(goal)}")
            continue
        if is_meant and not goal and _awaits_score(facts, name):
            text = f"{name} has no promoted instance: it is waiting for its agent to set a promotion score"
            yield _about(name, running, WARNING, "starting", "WAITING", text)
            continue
        why = facts.blocked.get(first) or facts.prospects.why_unpromoted(first) or _awaited_fencing(facts)
        text = f"{name} has no promoted instance{f': {why}' if why else ''}{_last_words(facts, running, why)}"
        down = _about(name, running, CRITICAL, "stopped", "DOWN", text)
        if resting := _awaited_standbys(facts, first):
            yield replace(down, command=f"node online {' '.join(resting)}")
        else:
            yield replace(down, advice=_last_resort(first, why))


def _held_primaries(facts: Facts, primitive: str) -> list[str]:
    """The nodes on which it was promoted when its agent last answered."""
    marks = (
        (view, one) for view in facts.status.nodes for one in view.status.operations if one.operation == UNANSWERED
    )
    return [
        view.node
        for view, mark in marks
        if view.online and mark.rc == OCF_RUNNING_PROMOTED and without_number(mark.resource) == primitive
    ]


def _awaited_standbys(facts: Facts, primitive: str) -> list[NodeId]:
    """The nodes in standby, if the end of that is enough to get an instance promoted."""
    resting = [NodeId(node) for node, state in facts.states.items() if state == "standby"]
    if not resting or facts.status.is_restricted:
        return []
    from hashell.planning.obstacles.successors import is_promoted_with

    return resting if is_promoted_with(facts.view, primitive, resting) else []


def _last_resort(primitive: str, why: str) -> str:
    """How to get a copy promoted that may be behind. That can lose writes, so it is never the finding's command."""
    from hashelld.policy.placing.succession import MAY_LACK

    changes = {
        MAY_LACK: f"set {PROMOTION_SCORE}{primitive} {INFINITY}",
        f"{primitive}-only-current": f"delete {primitive}-data-status",
    }
    advice = "if the newest data is gone for good, choose a node (man hashell-databases) and accept the loss"
    return next((f"{advice}: node attribute NODE {change}" for sign, change in changes.items() if sign in why), "")


def _last_words(facts: Facts, parts: Sequence[Instance], told: str) -> str:
    """What the agent said last about one of these primitives, or how it failed last; unless that is told already."""
    names = {one.resource for one in parts}
    said = [
        (result.ended_ms, result.reason.strip(), f"Its agent said on {view.node}: {result.reason.strip()}")
        for view in facts.status.nodes
        for result in view.status.operations
        if result.reason.strip() and without_number(result.resource) in names
        if not result.is_probe  # A probe only tells that it did not run yet.
    ]
    said += [
        (one.at_ms, one.reason.strip() or cause_of(one), f"At {local_time(one.at_ms)}, {cause_of(one)}")
        for one in facts.status.incidents
        if one.kind == FAILURE and without_number(one.resource) in names
    ]
    _, words, sentence = max(said, default=(0, "", ""))
    return "" if words in told else f". {sentence}"


def held_back(facts: Facts) -> Iterator[Finding]:
    """What the cluster cannot do, or was told not to do."""
    told = {one.resource for one in facts.instances if facts.has_state and _is_down(facts, one)}
    told |= facts.waiting.to_start - {one.resource for one in facts.instances if one.nodes}
    failed = {(one.resource, text) for one in facts.instances for text in one.failures}
    for text in facts.status.blocked:
        if text.startswith(UNPLANNED + ("" if facts.status.unplanned else PLANNING_FAILED)):
            continue  # It has a finding of its own.
        name, reason = read_blocked(text)
        if name in facts.obstacles and facts.obstacles[name] == reason:
            continue  # `not_running` tells it, for a bundle under the name of its primitive.
        if _has_given_up(facts, name):
            continue  # `blocked_by_failure` tells it.
        if name not in told and not reason.startswith(_LIMIT) and (name, reason) not in failed:
            yield Finding(WARNING, "blocked", "BLOCKED", text, name, command=f"resource why {name}")
    yield from _moved(facts)
    if not facts.report.is_in_maintenance:
        yield from _unmanaged(facts)


def _moved(facts: Facts) -> Iterator[Finding]:
    """The constraints of `move` and `ban`. Those of a failback have a finding of their own."""
    if not facts.report.leftovers:
        return
    from hashell.planning.failback.away import BAN, PREFER

    for left in (one for one in facts.report.leftovers if not one.constraint.startswith((PREFER, BAN))):
        name = left.resource
        text = f"{name} is {'banned from' if left.is_ban else 'bound to'} {left.node}"
        yield Finding(WARNING, "leftover", "MOVED", text, name, left.node, command=f"resource clear {name}")


def _unmanaged(facts: Facts) -> Iterator[Finding]:
    for name, parts in facts.services.items():
        loose = [one for one in parts if not one.is_managed]
        loose = [one for one in loose if not one.is_blocked or facts.blocks[one.resource].is_paused]
        if not loose or any(facts.states.get(node) == "maintenance" for one in loose for node in one.nodes):
            continue  # The finding of the node tells it.
        if any(is_in_maintenance(facts.cib, node) for one in loose for node in one.may_run_on):
            continue  # The daemon of that node is away, which has its own findings.
        names = tuple(dict.fromkeys(one.resource for one in loose))
        subjects = (name,) if len(loose) == len(parts) else names
        text = f"{some(subjects)} {by_count(len(subjects), 'is', 'are')} not managed"
        command = f"resource manage {' '.join(subjects)}"
        if loose[0].is_removed:
            text, command = f"{name} is deleted, but still runs; a cleanup forgets it", f"resource cleanup {name}"
        elif any(one.failures for one in loose):
            command = f"resource cleanup {name}"
        elif kept := next((one for one in (name, *names) if _is_in_maintenance(facts, one)), ""):
            command = f"maintenance off {kept}"
        found = Finding(WARNING, "maintenance", "PAUSED", text, names[0], resources=names, command=command)
        yield _with_default(facts, found) if command.startswith("resource manage") else found


def _with_default(facts: Facts, found: Finding) -> Finding:
    """What a default takes out of the cluster's hands is one fault."""
    from hashell.planning.obstacles.suspects import why_unmanaged

    if (default := why_unmanaged(facts.cib, "")) is None:
        return found
    return replace(found, fault=default.text, summary=Summary(f"{found.text}. {default.text}", command=default.command))


def _is_in_maintenance(facts: Facts, name: str) -> bool:
    found = facts.cib.find(name)
    return isinstance(found, Resource) and parse_boolean(value_of(found.meta, "maintenance") or "") is True


def unwatched(facts: Facts) -> Iterator[Finding]:
    """One note for all services that count as started even after they have failed, unless they decline a monitor."""
    found = [one for one in facts.instances if one.monitor_command]
    if not found:
        return
    names = tuple(dict.fromkeys(one.resource for one in found))
    lack = "a monitor for the promoted role" if all(one.role == "Promoted" for one in found) else "a monitor"
    text = f"{some(names)} {by_count(len(names), 'is', 'are')} not watched: without {lack}, a failure goes unnoticed"
    yield Finding(NOTE, "risk", "RISK", text, names[0], resources=names, command=found[0].monitor_command)
