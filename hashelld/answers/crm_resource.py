"""`crm_resource`: where resources run, and what was done with them."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final

from hashelld.agents.shims.options import Options
from hashelld.agents.shims.requests import NOT_FOUND
from hashelld.answers.crm_mon_text import Display, as_text
from hashelld.answers.crm_mon_xml import as_xml, format_agent
from hashelld.answers.resource_values import not_found
from hashelld.answers.results import Reply, item_list
from hashelld.answers.roles import failed_role, shown_role
from hashelld.answers.times import moment
from hashelld.cib.xml.tree import Element
from hashelld.cib.xml.write_status import written_rc
from hashelld.model.history import STARTS, ActionResult, OpStatus
from hashelld.model.ids import NodeId, without_number
from hashelld.policy.state.items import Item
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Stage


QUERIES: Final = ("", "list", "raw", "locate", "operations", "all-operations")
"""The commands that need nothing but the state of the cluster."""


def query(situation: Situation, options: Options) -> Reply:
    """Answer `--locate`, or one of the lists."""
    name, node = options.value("resource"), options.value("node")
    if name is not None and not named(situation, name):
        return Reply(err=not_found(name).err, code=NOT_FOUND)
    if node is not None and node not in situation.node_by_id:
        return Reply(err=f"crm_resource: Node '{node}' not found\n", code=NOT_FOUND)
    if "locate" in options:
        return _located(situation, name or "", is_quiet="quiet" in options)
    if "operations" in options or "all-operations" in options:
        found = list(_operations(situation, options))
        operations = Element("operations", {}, children=[_element(*one) for one in found])
        return Reply("".join(_line(*one) for one in found), (operations,))
    if "raw" in options:
        names = [("resource", item.id) for item in situation.primitives()]
        return Reply("".join(f"{name}\n" for _, name in names), (item_list("resource names", names),))
    display = Display(shows_stopped=True, names_nodes=False)
    return Reply(as_text(situation, display), tuple(as_xml(situation, display)) if "format" in options else ())


def _located(situation: Situation, name: str, *, is_quiet: bool) -> Reply:
    """`resource db is running on: node1 Promoted`, a line for each node; only the names of the nodes if quiet."""
    items = named(situation, name)
    if not items:
        return Reply(err="crm_resource: Must supply a resource id with -r\n", code=NOT_FOUND)
    suffixes: dict[NodeId, str] = {}
    for item in items:
        for at in item.active:
            is_promoted = item.stages[at] is Stage.PROMOTED and (item.pending, item.pending_node) != ("promote", at)
            suffixes[situation.node_id(at)] = " Promoted" if is_promoted else suffixes.get(situation.node_id(at), "")
    nodes = [Element("node", {"state": "promoted"} if role else {}, text=node) for node, role in suffixes.items()]
    elements = (Element("nodes", {"resource": name}, children=nodes),)
    if is_quiet:
        return Reply("".join(f"{node}\n" for node in suffixes), elements)
    lines = "".join(f"resource {name} is running on: {node}{suffix}\n" for node, suffix in suffixes.items())
    return Reply(lines, elements, "" if lines else f"resource {name} is NOT running\n")


def named(situation: Situation, name: str) -> list[Item]:
    """The primitives that a name means: an instance, all instances of a clone, the members of a group."""
    found = situation.by_id.get(name)
    if found is not None:
        return list(found.primitives())
    names = (name, without_number(name))
    return [part for item in situation.items if item.base_id in names for part in item.primitives()]


def _operations(situation: Situation, options: Options) -> Iterator[tuple[Item, NodeId, ActionResult]]:
    """The operations of active resources, and those that are under way, node by node."""
    resource, only = options.value("resource"), options.value("node")
    items = list(situation.primitives()) if not resource else named(situation, resource)
    for node in situation.nodes:
        if only and node.id != only:
            continue
        for item in items:
            results = item.results.get(node.index, ())
            since = 0 if "all-operations" in options else _last_start(results)
            for result in results:
                is_shown = node.index in item.active or "all-operations" in options
                if (is_shown and result.call >= since) or result.status is OpStatus.PENDING:
                    yield item, node.id, result


def _last_start(results: Sequence[ActionResult]) -> int:
    """The call that started the resource last: what came before is not part of its present run."""
    return max((one.call for one in results if one.operation in STARTS), default=0)


def _line(item: Item, node: NodeId, result: ActionResult) -> str:
    role = failed_role(item) if item.is_failed else shown_role(item)
    key = f"{result.resource}_{result.operation}_{result.interval_ms}"
    facts = f"node={node}, call={result.call}, rc={written_rc(result)}"
    when = f"last-rc-change='{moment(result.ended_ms or result.started_ms)}', exec={result.duration_ms}ms"
    return (
        f"{result.resource}\t({format_agent(item.agent)}):\t {role}: {key} ({facts}, {when}): {result.status.value}\n"
    )


def _element(item: Item, node: NodeId, result: ActionResult) -> Element:
    facts = {"op": f"{result.resource}_{result.operation}_{result.interval_ms}", "node": node, "call": str(result.call)}
    facts |= {"rc": str(written_rc(result)), "status": result.status.value, "rsc": result.resource}
    facts |= {"agent": format_agent(item.agent), "last-rc-change": moment(result.ended_ms or result.started_ms)}
    return Element("operation", facts | {"exec-time": str(result.duration_ms)})
