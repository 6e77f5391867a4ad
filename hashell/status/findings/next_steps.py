"""The commands that end an outage without a repair, such as `node online` or `resource start`.

They are found by the search that tells a command its obstacles, so the policy engine has shown that they are enough.
The engine takes every start for a success. It is therefore told to keep a service from the nodes on which it fails.

Only what a user has set for a while is taken back, and only with a command that the other findings advise, too. They
know, for example, that a rolling update holds the standby of a node.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Final

from msgspec.structs import replace

from hashell.outcomes import Finding, Summary
from hashell.outcomes.obstacles import Obstacle
from hashell.status.findings.facts import Facts, some
from hashell.status.findings.failing import Failing
from hashell.views.times import local_time, without_today
from hashelld.cib.edit import Put, apply
from hashelld.cib.properties import STOP_ALL, properties
from hashelld.cib.relations import with_dependents
from hashelld.cib.resources import outermost_of, with_members
from hashelld.cib.restarts import restarting, target_role_of
from hashelld.model.constraint import Location
from hashelld.model.ids import ConstraintId, NodeId, ResourceId, without_number
from hashelld.model.incident import OUTAGE
from hashelld.model.unplannable import Unplannable
from hashelld.wire.client import HistoryEntry


BUDGET_S: Final = 0.5
"""After so much processor time, the search makes no further plan."""
_CLOCKS_MS: Final = 5_000
"""The clocks of the DC and of a node are taken to differ by less than this."""
_ADVISING: Final = ("STANDBY", "OFFLINE", "MOVED", "PAUSED")
"""The labels of what a command can end. A LOST node may need more than that."""
_PAUSES: Final = ("maintenance", "unmanaged")

Steps = tuple[Obstacle, ...]


def next_steps(facts: Facts, found: Sequence[Finding], failing: Mapping[str, Failing]) -> dict[str, Steps]:
    """By the primitives that are down: the obstacles after whose end it runs. None are given if it needs more."""
    is_sure = facts.status.quorum.has_quorum and "UNCLEAN" not in facts.states.values()
    down = [one for one in found if one.label == "DOWN"]
    names = [name for one in down for name in one.resources if name == one.resource or name in failing]
    names = [name for name in names if _is_stuck(facts, name, failing)]
    if not names or not is_sure or facts.status.is_restricted or not facts.wants_steps:
        return {}
    if not (names := _maybe_hindered(facts, found, names)):
        return {}
    from hashell.planning.engine import briefly
    from hashell.planning.obstacles.bystanders import without_bystanders
    from hashell.planning.obstacles.search import Search
    from hashell.session.goals import Goal, Want

    bans = tuple(Put(ban) for one in failing.values() for ban in _bans(facts, one))
    view = without_bystanders(replace(facts.view, cib=apply(facts.cib, bans)), names)

    def search() -> dict[str, Steps]:
        engine = Search(view, facts.status, budget_s=BUDGET_S, may_end=lambda one: _may_end(facts, found, one))
        return {name: engine.obstacles(Goal(Want.RUNNING, name)) for name in names}

    try:
        solved = briefly(view, search)
    except Unplannable:
        return {}
    # The grant of a ticket has a condition, so it is never given as a bare command.
    return {name: steps for name, steps in solved.items() if steps and steps[0].kind != "ticket"}


def with_steps(facts: Facts, finding: Finding, steps: Steps, culprit: Failing | None) -> Finding:
    """The DOWN finding with the first step as its command, and with the reason for it."""
    first, summary = steps[0], finding.brief
    sentences = [f"{one}." for one in steps[1:]]
    if first.kind == "stopped" and facts.cib.find(first.object) is not None:
        service = outermost_of(facts.cib, finding.resource)
        who = finding.resource if outermost_of(facts.cib, first.object) == service else "it"
        need = f"{who} needs {first.object}, which {_stopped(facts, first.object)}"
        summary = replace(summary, advice=need) if culprit else Summary(need, subject=service)
    elif first.kind in _PAUSES:
        sentences.insert(0, f"{first.text}.")
        summary = replace(summary, advice="")
    elif culprit is not None:
        nodes = _worked_on(facts, culprit.name) - _failed_on(facts, culprit)
        where = first.object if first.object in nodes else some(sorted(nodes))
        advice = f"it ran on {where}, but {first.text}" if where else f"it stays down while {first.text}"
        summary = replace(summary, advice=advice)
    summary = replace(summary, command=first.command, outlook=" ".join(sentences) or summary.outlook)
    return replace(finding, command=first.command, summary=summary)


def _is_stuck(facts: Facts, name: str, failing: Mapping[str, Failing]) -> bool:
    """Does a primitive run nowhere, and is the cluster not simply on its way to starting it?"""
    parts = facts.primitives.get(name, ())
    if not parts or any(one.nodes for one in parts):
        return False
    if name in facts.blocked or (name in failing and failing[name].last.operation == "start"):
        return True
    is_busy = bool(facts.status.in_flight or facts.status.pending)
    return not (is_busy and facts.prospects.planned(name))


def _maybe_hindered(facts: Facts, found: Sequence[Finding], names: list[str]) -> list[str]:
    """Those that something concerns which a command could end. Without any, the status needs no plan."""
    advising = [one for one in found if one.label in _ADVISING]
    if properties(facts.cib).stops_everything or any(not one.resource for one in advising):  # That concerns them all.
        return names
    concerned = set(with_dependents(facts.cib, [one.resource for one in facts.instances if one.is_to_stop]))
    if advising:
        from hashell.planning.obstacles.bystanders import connected

        concerned |= connected(facts.cib, (name for one in advising for name in (one.resource, *one.resources)))
    return [name for name in names if name in concerned]


def _may_end(facts: Facts, found: Sequence[Finding], obstacle: Obstacle) -> bool:
    if obstacle.object == STOP_ALL:
        return True
    if obstacle.kind in ("stopped", "demoted"):
        return facts.cib.find(obstacle.object) is not None and not restarting(facts.cib, obstacle.object)
    if obstacle.kind in _PAUSES:
        return all(one.command for one in found if one.label == "PAUSED")
    if obstacle.kind == "standby" and facts.states.get(obstacle.object) == "maintenance":
        return True  # Such a node has no finding about its standby.
    is_advised = any(one.command == obstacle.command for one in found if one.label in _ADVISING)
    return obstacle.kind == "ticket" or (is_advised and obstacle.kind != "failure")


def _bans(facts: Facts, failing: Failing) -> Iterator[Location]:
    """What fails on some nodes is only expected to work where it has worked, or where the cluster is about to try."""
    failed = _failed_on(facts, failing)
    if not failed or facts.cib.find(failing.name) is None:
        return
    hopeful = {*_worked_on(facts, failing.name), *facts.prospects.planned(failing.name)} - failed
    for node in map(NodeId, facts.states):
        if node not in hopeful:
            name = ConstraintId(f"{failing.name} fails on {node}")
            yield Location(id=name, resource=ResourceId(failing.name), node=node, score="-INFINITY")


def _failed_on(facts: Facts, failing: Failing) -> set[str]:
    """The nodes on which it does not start, or has reached its limit. Incidents also tell of nodes that have left."""
    from hashell.planning.failures.starts import failed_starts

    nodes: set[str] = {node for node, one in failing.newest.items() if one.operation == "start"}
    nodes.update(one.node for one in facts.limits if one.resource == failing.name)
    return nodes | {one.node for one in failed_starts(facts.view, facts.incidents) if one.resource == failing.name}


def _worked_on(facts: Facts, name: str) -> set[str]:
    """The nodes on which an outage began, or it was stopped. Only hashelld records outages."""
    outages = (one for one in facts.status.incidents if one.kind == OUTAGE and without_number(one.resource) == name)
    nodes: set[str] = {one.node for one in outages if one.node}
    for view in facts.status.nodes:
        if any(one.operation == "stop" and without_number(one.resource) == name for one in view.status.operations):
            nodes.add(view.node)
    return nodes


def _stopped(facts: Facts, name: str) -> str:
    """`was stopped by root at 12:08:31`, as far as the newest commits tell."""
    entry = _stopping_commit(facts, name)
    if entry is None:
        return "is stopped"
    from hashell.status.entries import author_of

    who = author_of(entry)[0]
    when = without_today(local_time(entry.at_ms), facts.status.wall_ms)
    return f"was stopped by {who} at {when}" if who else f"was stopped at {when}"


def _stopping_commit(facts: Facts, name: str) -> HistoryEntry | None:
    """Later changes of a stopped resource carry its target-role, too. They are known by coming after its stop."""
    first = None
    for entry in facts.past.commits:
        for edit in entry.edits:
            if isinstance(edit, Put) and edit.object.id == name:
                is_stopped = (target_role_of(edit.object) or "").lower() == "stopped"
                first = (first or entry) if is_stopped else None
    parts = with_members(facts.cib, [name])
    results = (one for view in facts.status.nodes for one in view.status.operations if one.operation == "stop")
    stops = [one.ended_ms for one in results if without_number(one.resource) in parts]
    if first is None or (stops and max(stops) < first.at_ms - _CLOCKS_MS):
        return None
    return first
