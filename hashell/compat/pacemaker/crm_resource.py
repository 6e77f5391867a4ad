"""`crm_resource`: moves, restarts and cleans up resources, and answers queries about them."""

from __future__ import annotations

import os

from hashell.client.refresh import refresh
from hashell.compat.pacemaker.cluster import Cluster
from hashell.compat.run import EXISTS, NOT_FOUND, USAGE, Answer, ToolFailed
from hashelld.agents.shims.declared import RESOURCE
from hashelld.agents.shims.options import Options
from hashelld.agents.shims.parse import resource_request
from hashelld.agents.shims.requests import FixedAnswer, ForShell, Get
from hashelld.answers.crm_resource import CHANGES, named, query
from hashelld.answers.resource_values import value_answer
from hashelld.model.ids import NodeId, ResourceId
from hashelld.policy.active import observed
from hashelld.policy.state.situation import Situation
from hashelld.wire.client import Cleanup


OPTIONS = RESOURCE


def answer(cluster: Cluster, options: Options) -> Answer:
    """Carry out a command, or answer a query that the daemon leaves to the shell."""
    # What is said to have failed is looked at again, and recovered if that is true.
    if "cleanup" in options or "refresh" in options or "fail" in options:
        resource = ResourceId(options.value("resource") or "") or None
        node = NodeId(options.value("node") or "") or None
        if "refresh" in options:
            refresh(cluster.ask, lambda: cluster.view().cib, resource, node)
        else:
            cluster.ask(Cleanup(resource, node))
        return Answer()
    if "wait" in options:
        cluster.settle()
        return Answer()
    if any(name in options for name in CHANGES):
        return _relocated(cluster, observed(cluster.view()), options)
    match resource_request(options, os.environ.get("OCF_RESOURCE_INSTANCE", "")):
        case ForShell():
            found = query(observed(cluster.view()), options)
        case Get(slot=slot):
            view = cluster.view()
            found = value_answer(view.cib, view.now_ms, slot, lambda: observed(view))
        case FixedAnswer() as fixed:
            found = fixed
        case _:
            raise ToolFailed(USAGE, "hashell makes this change only in a running cluster")
    return Answer(found.out, found.err, found.code)


def _relocated(cluster: Cluster, situation: Situation, options: Options) -> Answer:
    """`--move` leaves a constraint that lasts until `--clear`: scripts count on both."""
    name, node = options.value("resource") or "", options.value("node")
    items = named(situation, name)
    if not items:
        raise ToolFailed(NOT_FOUND, f"Resource '{name}' not found")
    if node is not None and node not in situation.node_by_id:
        raise ToolFailed(NOT_FOUND, f"Node '{node}' not found")
    if "restart" in options:
        cluster.run(f"resource restart {name}")
    elif "clear" in options:
        cluster.run(f"resource clear {name}{f' {node}' if node else ''}")
    elif node is None:
        cluster.run(f"resource ban {name}")
    elif {situation.node_id(at) for item in items for at in item.active} == {node}:
        raise ToolFailed(EXISTS, "Error performing operation: Requested item already exists")
    else:
        cluster.run(f"resource move {name} {node} --keep")
    return Answer()
