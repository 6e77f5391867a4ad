"""`resource status`, `locate`, `why`, `scores`, `constraints` and `operations`: what a resource does, and why."""

from __future__ import annotations

from typing import Annotated

from hashell.configuration.objects import resource_of
from hashell.errors import Failed
from hashell.grammar.kinds import NodeRef, ResourceRef, flag
from hashell.grammar.registry import command
from hashell.outcomes import Message, Outcome, Table, Why
from hashell.outcomes.status import Instance
from hashell.planning.tickets import tickets_of
from hashell.session.session import Session
from hashell.status.agent_words import agent_words
from hashell.status.overview import instances
from hashell.status.results import answer_told, interval_of, interval_told
from hashell.views.incident_text import span_text
from hashelld.cib.resources import members_of
from hashelld.model.ids import without_number
from hashelld.model.wording import listed, stated


OnlyNodes = Annotated[bool, flag("print only the names of the nodes")]


@command("resource", "status", aliases=("show", "list"), examples=("resource status", "resource status web"))
def resource_status(session: Session, *resources: ResourceRef) -> Outcome:
    """Show the role, nodes and failures of resources.

    By default, all resources are shown.
    """
    wanted = {name for given in resources for name in (given, *members_of(session.cib(), given))}
    rows = tuple(
        (i.resource, i.role, " ".join(i.nodes), i.group, i.agent, _remarks(i))
        for i in instances(session)
        if not wanted or i.resource in wanted
    )
    return Table(columns=("resource", "role", "nodes", "in", "agent", "remarks"), rows=rows)


def _remarks(one: Instance) -> str:
    return "; ".join(filter(None, (*one.failures, *(f"{text} (ignored)" for text in one.ignored_failures), one.note)))


@command("resource", "locate", examples=("resource locate web", "resource locate web --nodes"))
def resource_locate(session: Session, *resources: ResourceRef, nodes: OnlyNodes = False) -> Outcome:
    """Print where resources run.

    For scripts, --nodes prints one node name per line. It prints nothing and fails if the resources are not running, or
    if a lost node may still be running one of them.
    """
    wanted = {name for given in resources for name in (given, *members_of(session.cib(), given))}
    if nodes:
        for name in resources:
            resource_of(session.cib(), name)
        return _node_names([i for i in instances(session) if not wanted or i.resource in wanted], resources)
    rows = tuple(
        (i.resource, " ".join(i.nodes) or ("unknown" if i.may_run_on else "nowhere"), i.role)
        for i in instances(session)
        if not wanted or i.resource in wanted
    )
    return Table(columns=("resource", "nodes", "role"), rows=rows)


def _node_names(found: list[Instance], asked: tuple[str, ...]) -> Message:
    for one in found:
        if one.may_run_on:
            raise Failed(f"It is not known whether {one.resource} runs on {listed(one.may_run_on)}. See: status")
    names = sorted({node for one in found for node in one.nodes})
    if not names:
        raise Failed(f"{stated(asked, 'is not running')}. See: resource why {asked[0]}" if asked else "Nothing runs.")
    return Message(text="\n".join(names), data={"nodes": names})


@command("resource", "why", examples=("resource why web", "resource why web node2"))
def resource_why(session: Session, resource: ResourceRef, node: NodeRef | None = None) -> Outcome:
    """Explain why a resource runs where it does.

    With a node, it explains why the resource does not run there. It shows all scores. If the resource is down or
    fails, it begins with what `status` says about that.

    It also shows what the agents logged in their latest operations on each node, and the reasons that they gave.
    """
    from hashell.planning.forecast.preview import explain_placement
    from hashell.planning.hindrances import with_hindrances
    from hashell.status.outages import with_findings

    resource_of(session.cib(), resource)
    found = explain_placement(session, resource, node).explanation
    why = Why(found, agent_words(session, resource, node), tickets_of(session.view(), resource))
    return with_findings(session, with_hindrances(session, why))


@command("resource", "constraints", examples=("resource constraints web",))
def resource_constraints(session: Session, resource: ResourceRef | None = None) -> Outcome:
    """List the constraints that concern a resource.

    Those of its groups and clones are included, and those that name it by a set, tag, template or pattern.
    Without a resource, it is the same as `constraint list`.
    """
    from hashell.configuration.concerning import constraint_rows
    from hashell.configuration.constraint_words import constraint_table

    cib, now_ms = session.cib(), session.view().now_ms
    if resource is None:
        return constraint_table(cib, now_ms)
    resource_of(cib, resource)
    rows = tuple(constraint_rows(cib, resource, now_ms))
    note = "" if rows else f"No constraints concern {resource}."
    return Table(columns=("id", "kind", "strength", "what"), rows=rows, note=note)


@command("resource", "operations", examples=("resource operations web", "resource operations web node1"))
def resource_operations(session: Session, resource: ResourceRef | None = None, node: NodeRef | None = None) -> Outcome:
    """Show the newest result of each operation of a resource."""
    cib = session.cib()
    wanted = {resource, *members_of(cib, resource)} if resource else {one.id for one in cib.resources}
    rows, words = [], []
    for view in session.status().nodes:
        for result in sorted(view.status.operations, key=lambda r: r.call):
            if without_number(result.resource) not in wanted or node not in (None, view.node):
                continue
            answer = f"rc {result.rc}" + (" FAILED" if result.is_failed else "")
            took, status = f"{result.duration_ms} ms", result.status.value
            name, told = result.operation + interval_of(result), result.operation + interval_told(result)
            rows.append((result.resource, view.node, name, status, answer, took))
            words.append((result.resource, view.node, told, status, answer_told(result), span_text(result.duration_ms)))
    columns = ("resource", "node", "operation", "status", "answer", "took")
    return Table(columns=columns, rows=tuple(rows), told=tuple(words))


@command("resource", "scores", examples=("resource scores", "resource scores web"))
def resource_scores(session: Session, *resources: ResourceRef) -> Outcome:
    """Show each node's score for each resource.

    `resource why` explains how a score is made up.
    """
    from hashell.planning.scores import score_table

    return score_table(session, resources)
