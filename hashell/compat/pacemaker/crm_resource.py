"""`crm_resource`: where resources run, and what was done with them."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from datetime import UTC, datetime

from hashell.compat.pacemaker.cluster import Cluster
from hashell.compat.pacemaker.crm_mon_text import Display, as_text
from hashell.compat.pacemaker.crm_mon_xml import format_agent
from hashell.compat.run import EXISTS, NOT_FOUND, USAGE, Answer, ToolFailed
from hashelld.agents.shims.options import Options
from hashelld.agents.shims.parse import RESOURCE
from hashelld.model.history import ActionResult, OpStatus
from hashelld.model.ids import NodeId, ResourceId, without_number
from hashelld.policy.active import observed
from hashelld.policy.state.items import Item
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Kind, Stage
from hashelld.wire.client import Cleanup


OPTIONS = RESOURCE
_NO_RESULT_YET = 193


def answer(cluster: Cluster, options: Options) -> Answer:
    """Answer what the daemon leaves to the shell (`words.Shown`)."""
    # What is said to have failed is looked at again, and recovered if that is true.
    if "cleanup" in options or "refresh" in options or "fail" in options:
        resource, node = options.value("resource"), options.value("node")
        cluster.ask(Cleanup(None if not resource else ResourceId(resource), None if not node else NodeId(node)))
        return Answer()
    if "wait" in options:
        cluster.settle()
        return Answer()
    situation = observed(cluster.view())
    if any(name in options for name in ("move", "clear", "restart")):
        return _relocated(cluster, situation, options)
    if "locate" in options:
        return _located(situation, options.value("resource") or "")
    if "operations" in options or "all-operations" in options:
        return Answer("".join(_operations(situation, options)))
    if "raw" in options:
        return Answer("".join(f"{item.id}\n" for item in situation.primitives()))
    if "list" in options:
        return Answer(as_text(situation, Display(shows_stopped=True, names_nodes=False)))
    raise ToolFailed(USAGE, "hashell does not support this query")


def _relocated(cluster: Cluster, situation: Situation, options: Options) -> Answer:
    """`--move` leaves a constraint that lasts until `--clear`: scripts count on both."""
    name, node = options.value("resource") or "", options.value("node")
    items = _named(situation, name)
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


def _located(situation: Situation, name: str) -> Answer:
    """`resource db is running on: node1 Promoted`, a line for each instance."""
    items = _named(situation, name)
    if not items:
        raise ToolFailed(NOT_FOUND, f"Resource '{name}' not found")
    lines = [
        f"resource {name} is running on: {situation.node_id(at)}"
        f"{' Promoted' if item.stages[at] is Stage.PROMOTED else ''}\n"
        for item in items
        for at in item.active
    ]
    return Answer("".join(lines)) if lines else Answer(err=f"resource {name} is NOT running\n")


def _named(situation: Situation, name: str) -> list[Item]:
    """The primitives that a name means: an instance, all instances of a clone, the members of a group."""
    found = situation.by_id.get(name)
    if found is None:
        base = without_number(name)
        return [item for item in situation.primitives() if item.base_id in (name, base)]
    return list(_primitives(found))


def _primitives(item: Item) -> Iterator[Item]:
    if item.kind is Kind.PRIMITIVE:
        yield item
    for child in item.children:
        yield from _primitives(child)


def _operations(situation: Situation, options: Options) -> Iterator[str]:
    """The operations of active resources, and those that are under way, node by node."""
    resource, only = options.value("resource"), options.value("node")
    items = list(situation.primitives()) if not resource else _named(situation, resource)
    for node in situation.nodes:
        if only and node.id != only:
            continue
        for item in items:
            results = item.results.get(node.index, ())
            since = 0 if "all-operations" in options else _last_start(results)
            for result in results:
                is_shown = node.index in item.active or "all-operations" in options
                if (is_shown and result.call >= since) or result.status is OpStatus.PENDING:
                    yield _line(item, node.id, result)


def _last_start(results: Sequence[ActionResult]) -> int:
    """The call that started the resource last: what came before is not part of its present run."""
    return max((one.call for one in results if one.operation in ("start", "migrate_from")), default=0)


def _line(item: Item, node: NodeId, result: ActionResult) -> str:
    is_pending = result.status is OpStatus.PENDING
    at = datetime.fromtimestamp((result.ended_ms or result.started_ms) / 1000, UTC).astimezone()
    role = item.stage.role.value
    if item.is_failed:
        role = f"FAILED {role}" if item.stage is Stage.PROMOTED else "FAILED"
    key = f"{result.resource}_{result.operation}_{result.interval_ms}"
    facts = f"node={node}, call={result.call}, rc={_NO_RESULT_YET if is_pending else result.rc}"
    when = f"last-rc-change='{at:%a %b %e %H:%M:%S %Y}', exec={result.duration_ms}ms"
    return (
        f"{result.resource}\t({format_agent(item.agent)}):\t {role}: {key} ({facts}, {when}): {result.status.value}\n"
    )
