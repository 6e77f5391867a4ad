"""`resource cleanup`, `refresh` and `failcount`: failures of resources."""

from __future__ import annotations

from typing import Annotated

from hashell.configuration.objects import resource_of, settle
from hashell.errors import Failed, Incomplete, Refused, Usage
from hashell.grammar.kinds import Kind, NodeRef, ResourceRef, Wait, choice, node_candidates, resource_candidates
from hashell.grammar.offers import Offers
from hashell.grammar.registry import command
from hashell.grammar.scope import Scope
from hashell.grammar.value_kinds import intervals, operations
from hashell.outcomes import Candidate, Message, Outcome, Table
from hashell.session.goals import Goal, Want
from hashell.session.session import Session
from hashelld.cib.document import Cib
from hashelld.cib.resources import members_of, template_of
from hashelld.model.agents.unasked import UNANSWERED
from hashelld.model.duration import parse_duration
from hashelld.model.history import fail_count_name
from hashelld.model.ids import NodeId, ResourceId, without_number
from hashelld.model.resource import Primitive, Resource
from hashelld.model.score import INFINITY, format_score, parse_score
from hashelld.model.wording import listed, times
from hashelld.wire.client import Cleanup, Done, SetAttribute


USAGE = "RESOURCE set NODE COUNT [OPERATION [INTERVAL]] | delete [NODE [OPERATION [INTERVAL]]]"


def set_count(
    session: Session, resource: ResourceId, node: NodeId | None, verb: str, words: tuple[str, ...]
) -> Outcome:
    """`set NODE COUNT [OPERATION [INTERVAL]]`, or `delete NODE OPERATION [INTERVAL]`."""
    count, more = (words[0], words[1:]) if verb == "set" and words else ("0", words)
    if node is None or len(more) > 2 or (verb == "set" and not words):
        needed = "a node and a count" if verb == "set" else "a node"
        raise Incomplete("resource failcount", f"{needed}, then at most an operation and its interval", USAGE)
    failures = parse_score(count)
    if failures is None or failures < 0:
        raise Usage(f"'{count}' is not a count: a number from 0, or INFINITY")
    operation, interval_ms = _operation(session.applied().cib, resource, more)
    name = fail_count_name(resource, operation, interval_ms)
    session.expect(SetAttribute(node=node, name=name, value=format_score(failures) if failures else None), Done)
    what = f"{operation} of {resource}"
    often = times(failures) if failures < INFINITY else f"{format_score(failures)} times"
    told = f"{what} counts as failed {often} on {node}."
    return Message(
        text=told if failures else f"Cleared the fail count of {what} on {node}.",
        data={
            "resource": resource,
            "node": node,
            "operation": operation,
            "interval_ms": interval_ms,
            "count": failures,
        },
    )


def _operation(cib: Cib, resource: ResourceId, words: tuple[str, ...]) -> tuple[str, int]:
    """Which operation is meant: a monitor where nothing is said, with the interval that is configured for it."""
    found = resource_of(cib, resource)
    if not isinstance(found, Primitive):
        raise Refused(f"{resource} is not a primitive: name one of the primitives that it contains.")
    operation = words[0] if words else "monitor"
    if len(words) == 2:
        interval_ms = parse_duration(words[1])
        if interval_ms is None:
            raise Usage(f"'{words[1]}' is not an interval: such as 10s")
        return operation, interval_ms
    template = template_of(cib, found)
    inherited = template.operations if template is not None else ()
    intervals = (one.interval_ms for one in (*found.operations, *inherited) if one.name == operation)
    return operation, next((span for span in intervals if span), 0)


def _count_words(scope: Scope, before: tuple[str, ...]) -> Offers:
    given = before[4:] if before[1] == "set" else before[3:]
    if before[1] == "set" and len(before) == 3:
        return Candidate("0", "no failures"), Candidate("1"), Candidate("INFINITY", "it may not run there")
    return intervals(scope, before) if given else operations(scope, before)


CountVerb = Annotated[str, choice("show:show the fail counts", "set:set a fail count", "delete:clear the failures")]
CountWord = Annotated[
    str, Kind(name="word", help="the count (for set), then an operation and its interval", offer=_count_words)
]


def _resources_and_nodes(scope: Scope, before: tuple[str, ...]) -> Offers:
    return (*resource_candidates(scope, before), *node_candidates(scope, before))


def _is_left_running(scope: Scope, name: str, _before: tuple[str, ...]) -> bool:
    """Is it deleted, and does a node still run it?"""
    if scope.cib().find(name) is not None or name in scope.node_names():
        return False
    return any(without_number(one) == name for view in scope.status().nodes for one in view.status.started)


ResourceOrNode = Annotated[
    str,
    Kind(
        name="resource",
        help="a resource's id, or a node's name",
        offer=_resources_and_nodes,
        is_known_only=True,
        accepts=_is_left_running,
    ),
]


def _meant(session: Session, first: str | None, node: NodeId | None) -> tuple[ResourceId | None, NodeId | None]:
    """The resource and the node; a single word that is no resource may name the node."""
    if (
        first is not None
        and node is None
        and first in session.node_names()
        and not isinstance(session.applied().cib.find(first), Resource)
    ):
        return None, NodeId(first)
    return (None if first is None else ResourceId(first)), node


def _failed(session: Session, node: NodeId | None) -> tuple[ResourceId, ...]:
    """The resources with a fail count on this node, or on any."""
    views = (view for view in session.status().nodes if node in (None, view.node))
    return tuple(dict.fromkeys(without_number(one.resource) for view in views for one in view.status.failures))


def _stuck(session: Session, resource: ResourceId | None, node: NodeId | None) -> set[ResourceId]:
    """The primitives of a resource, or the deleted ones, that this node holds or has failed to stop."""
    status = next((view.status for view in session.status().nodes if view.node == node), None)
    if status is None:
        return set()
    results = (one for one in status.operations if one.operation == UNANSWERED or one.is_failed_stop)
    names = {without_number(one.resource) for one in results if one.resource in status.started}
    cib = session.applied().cib
    if resource is None:
        return {name for name in names if cib.find(name) is None}
    return names.intersection((resource, *members_of(cib, resource)))


@command(
    "resource",
    "cleanup",
    examples=("resource cleanup", "resource cleanup web node1"),
    in_web=True,
)
def resource_cleanup(
    session: Session, resource: ResourceOrNode | None = None, node: NodeRef | None = None, *, wait: Wait = False
) -> Outcome:
    """Clear the failures of resources.

    The cluster then probes the resources to find out where they are running. By default, the command applies to all
    resources that have failed, on all nodes. You can also give just a node.

    If you name a deleted resource that was left running, as in maintenance, the cluster forgets it and never stops it.

    If you have stopped or removed a service by hand because its agent no longer works, name its node and add `--force`.
    It then counts as stopped there, unless the node still sees its process. Without a resource, this applies to deleted
    resources. If the service is still running, it may then run twice.
    """
    meant, node = _meant(session, resource, node)
    names = (meant,) if meant else _failed(session, node)
    session.running.goals = tuple(Goal(Want.RUNNING, name, is_implied=True, is_cleaned=True) for name in names)
    if session.options.wait and session.client.has_cluster:
        session.running.before = session.status()
    options = session.options
    is_forced = options.force and options.is_force_given is None and not options.is_crm  # Not that of pcs or crmsh.
    stuck = _stuck(session, meant, node) if is_forced else set()
    done = session.expect(Cleanup(meant, node, is_confirmed=is_forced and node is not None), Done)
    if wait or options.wait or stuck:
        settle(session)
    if stuck and (kept := sorted(stuck & _stuck(session, meant, node))):
        why = "the node still sees a process, or the probe has failed again"
        advice = "End the process or repair the agent, and repeat the command."
        raise Failed("\n".join((*(f"{name} does not count as stopped on {node}: {why}." for name in kept), advice)))
    where = f" on {node}" if node else ""
    return Message(text=done.text or f"Cleared the failures of {meant or 'all resources'}{where}.")


@command(
    "resource",
    "refresh",
    aliases=("reprobe",),
    examples=("resource refresh", "resource refresh node1", "resource refresh web node1"),
    in_web=True,
)
def resource_refresh(
    session: Session, resource: ResourceOrNode | None = None, node: NodeRef | None = None, *, wait: Wait = False
) -> Outcome:
    """Probe where resources run, and clear their failures.

    Without a resource, all resources are probed, which finds any that were started manually. You can also give just a
    node. Healthy resources are not interrupted. For a node that is shut down, the command releases the `shutdown-lock`
    of its resources.
    """
    meant, node = _meant(session, resource, node)
    done = session.expect(Cleanup(meant, node, is_refresh=True), Done)
    if wait or session.options.wait:
        settle(session)
    if done.released:
        return Message(text=f"Released the shutdown lock of {listed(done.released)} on {node}.")
    if done.is_queued:
        return Message(text=done.text)
    verb = "Probed" if session.running.has_waited else "Probing"
    return Message(text=f"{verb} {meant or 'all resources'} on {node or 'all nodes'} again.")


@command(
    "resource",
    "failcount",
    examples=(
        "resource failcount web show",
        "resource failcount web set node1 3",
        "resource failcount web set node1 INFINITY start",
        "resource failcount web delete node1",
        "resource failcount web delete node1 monitor 10s",
    ),
    in_web=True,
)
def resource_failcount(
    session: Session, resource: ResourceRef, action: CountVerb, node: NodeRef | None = None, *words: CountWord
) -> Outcome:
    """Show, set or clear the fail counts of a resource.

    Each node has its own count.

    set NODE COUNT [OPERATION [INTERVAL]]: set the count of an operation, by default of the recurring monitor. The
    count is compared with migration-threshold.

    delete [NODE [OPERATION [INTERVAL]]]: clear one count; without an operation, clear all failures and check where the
    resource runs.
    """
    if action == "delete" and not words:
        return resource_cleanup(session, resource, node)
    if action != "show":
        return set_count(session, resource, node, action, words)
    wanted = {resource, *members_of(session.cib(), resource)}
    rows = tuple(
        (count.resource, view.node, count.operation, format_score(count.count))
        for view in session.status().nodes
        for count in view.status.failures
        if without_number(count.resource) in wanted and node in (None, view.node)
    )
    return Table(columns=("resource", "node", "operation", "failures"), rows=rows, note="" if rows else "No failures.")
