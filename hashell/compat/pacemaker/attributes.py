"""`crm_attribute`, `crm_master`, `attrd_updater` and values of `crm_resource`, in a file or a shadow.

In a running cluster the daemon answers these, except for a change that might get a node fenced.
"""

from __future__ import annotations

import os

from hashell.compat.pacemaker.cluster import Cluster
from hashell.compat.run import NOT_FOUND, USAGE, Answer, ToolFailed
from hashelld.agents.shims.requests import FixedAnswer, Get, Place, Set, Slot, ToolRequest
from hashelld.answers.crm_attribute import OF_NODES, configured_value, edits_of, no_owner, printed
from hashelld.cib.view import ClusterView
from hashelld.model.ids import NodeId


def answer(cluster: Cluster, program: str, request: ToolRequest) -> Answer:
    """Carry out what a command line asks for."""
    match request:
        case FixedAnswer():
            found = request
        case Get():
            found = _get(cluster.view(), program, request)
        case Set(slot=slot) if slot.place is not Place.STATUS:
            found = _set(cluster, program, request)
        case _:
            raise ToolFailed(USAGE, "this needs a running cluster: unset CIB_file and CIB_shadow")
    return Answer(found.out, found.err, found.code)


def _get(view: ClusterView, program: str, request: Get) -> FixedAnswer:
    slot = request.slot
    if slot.place is not Place.STATUS:
        own = _node(view, slot)
        return printed(program, request, configured_value(view.cib, slot, own), own)
    values = {one.node: one.status.attributes.get(slot.name) for one in view.nodes}
    lines = [request.line(name, value) for name, value in values.items() if value is not None]
    if request.is_everywhere and lines:
        return FixedAnswer(out="".join(lines))
    own = _node(view, slot)
    return printed(program, request, values.get(own), own)


def _set(cluster: Cluster, program: str, request: Set) -> FixedAnswer:
    view, status = cluster.view(), cluster.status() if cluster.is_running else None
    edits = edits_of(view.cib, request, _node(view, request.slot) if status is None else status.node)
    if edits is None:
        return no_owner(program, request.slot)
    if edits:
        cluster.commit(edits, program)
    return FixedAnswer()


def _node(view: ClusterView, slot: Slot) -> NodeId:
    """The node whose attribute is meant. Without a daemon, this node has the name of the machine."""
    name = NodeId(slot.owner or os.uname().nodename)
    if slot.place in OF_NODES and view.cib.node(name) is None and view.node(name) is None:
        raise ToolFailed(NOT_FOUND, f"Could not map name={name} to a UUID")
    return name
