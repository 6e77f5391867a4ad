"""`crm_resource`: finds the module for each command, and has those that only pass on to the cluster."""

from __future__ import annotations

import os
from typing import Final

from hashell.compat.pacemaker import attributes
from hashell.compat.pacemaker.arguments import node_in, resource_in, time_ms
from hashell.compat.pacemaker.cluster import Cluster
from hashell.compat.pacemaker.output import delivered
from hashell.compat.pacemaker.resources.failures import clean_up
from hashell.compat.pacemaker.resources.moves import relocate
from hashell.compat.pacemaker.resources.queries import describe
from hashell.compat.run import USAGE, Answer, ToolFailed
from hashelld.agents.shims.declared_resource import BY_HAND, RESOURCE
from hashelld.agents.shims.options import Options
from hashelld.agents.shims.parse import resource_value
from hashelld.agents.shims.requests import FixedAnswer, Get
from hashelld.answers.crm_resource import QUERIES, query
from hashelld.answers.resource_values import value_answer
from hashelld.answers.results import Reply, item_list
from hashelld.model.ids import ResourceId
from hashelld.policy.active import observed
from hashelld.wire.client import Cleanup


OPTIONS: Final = RESOURCE
WAIT_MS: Final = 3_600_000
"""The limit of `--wait` without `--timeout`, as in Pacemaker."""


def answer(cluster: Cluster, options: Options) -> Answer:
    """Carry out a command, or answer a query that the daemon leaves to the shell."""
    return delivered("crm_resource", options, lambda: _reply(cluster, options))


def _reply(cluster: Cluster, options: Options) -> Reply:
    command = options.command
    if command in QUERIES:
        return query(observed(cluster.view()), options)
    if command in ("move", "ban", "clear"):
        return relocate(cluster, options)
    if command in ("xml", "raw-xml", "why", "constraints", "stack"):
        return describe(cluster, options)
    if command in BY_HAND:
        from hashell.compat.pacemaker.resources.agents import call_by_hand

        return call_by_hand(cluster, options)
    if command in _HERE:
        return _HERE[command](cluster, options) or Reply()
    from hashell.compat.pacemaker.resources.agents import installed

    return installed(options)


def _value(cluster: Cluster, options: Options) -> Reply:
    request = resource_value(options, os.environ.get("OCF_RESOURCE_INSTANCE", ""))
    if isinstance(request, FixedAnswer):
        return Reply(err=request.err, code=request.code)
    if isinstance(request, Get):
        view = cluster.view()
        found = value_answer(view.cib, view.now_ms, request.slot, lambda: observed(view))
        values = item_list("attributes", [(request.slot.name, value) for value in found.out.splitlines()])
        return Reply(found.out, (values,), found.err, found.code)
    done = attributes.answer(cluster, "crm_resource", request)
    return Reply(err=done.err, code=done.code)


def _clean_up(cluster: Cluster, options: Options) -> None:
    situation = observed(cluster.view())
    node = node_in(situation, options)
    resource = None if "resource" not in options else ResourceId(options.value("resource") or "")
    if resource == "":
        raise ToolFailed(USAGE, "Must supply a resource id with -r")
    if "refresh" in options:
        cluster.ask(Cleanup(resource, node, is_refresh=True))
    else:
        clean_up(cluster, resource, node, options)


def _fail(cluster: Cluster, options: Options) -> None:
    """An agent that has lost its service has it probed again, and recovered if that is true."""
    resource, status = options.value("resource"), cluster.status()
    is_own = bool(resource) and resource == os.environ.get("OCF_RESOURCE_INSTANCE")
    if status is None or not resource or not is_own or options.value("node") not in (None, status.node):
        raise ToolFailed(
            USAGE, "--fail is not offered: only an agent's answer is a failure. Use --restart or --refresh"
        )
    cluster.ask(Cleanup(ResourceId(resource), status.node))


def _restart(cluster: Cluster, options: Options) -> None:
    situation = observed(cluster.view())
    item, node, limit_ms = resource_in(situation, options), node_in(situation, options), time_ms(options, "timeout")
    if options.value("resource") != item.base_id:
        raise ToolFailed(USAGE, f"Cannot operate on a clone resource instance: use -r {item.base_id} -N NODE")
    limit = ("--wait", f"{limit_ms}ms") if limit_ms else ()
    cluster.run("resource", "restart", item.base_id, *([node] if node else []), *limit)


def _wait(cluster: Cluster, options: Options) -> None:
    cluster.settle(time_ms(options, "timeout") or WAIT_MS)


_HERE: Final = {
    **dict.fromkeys(("get", "set", "delete"), _value),
    **dict.fromkeys(("cleanup", "refresh"), _clean_up),
    "fail": _fail,
    "restart": _restart,
    "wait": _wait,
}
