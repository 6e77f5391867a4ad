"""`crm_resource`: where resources run, and what was done with them."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final

from hashelld.agents.shims.options import Options
from hashelld.agents.shims.requests import FixedAnswer
from hashelld.answers.crm_mon_text import Display, as_text
from hashelld.answers.crm_mon_xml import format_agent
from hashelld.answers.resource_values import not_found
from hashelld.answers.roles import failed_role, shown_role
from hashelld.answers.times import moment
from hashelld.cib.xml.write_status import written_rc
from hashelld.model.history import ActionResult, OpStatus
from hashelld.model.ids import NodeId, without_number
from hashelld.policy.state.items import Item
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Stage


CHANGES: Final = ("cleanup", "refresh", "fail", "move", "clear", "wait", "restart")
"""The options that are no query. The shell carries them out."""


def query(situation: Situation, options: Options) -> FixedAnswer:
    """Answer `--locate`, or one of the lists."""
    if "locate" in options:
        return _located(situation, options.value("resource") or "", is_quiet="quiet" in options)
    if "operations" in options or "all-operations" in options:
        return FixedAnswer(out="".join(_operations(situation, options)))
    if "raw" in options:
        return FixedAnswer(out="".join(f"{item.id}\n" for item in situation.primitives()))
    return FixedAnswer(out=as_text(situation, Display(shows_stopped=True, names_nodes=False)))


def _located(situation: Situation, name: str, *, is_quiet: bool) -> FixedAnswer:
    """`resource db is running on: node1 Promoted`, a line for each node; only the names of the nodes if quiet."""
    items = named(situation, name)
    if not items:
        return not_found(name)
    suffixes: dict[NodeId, str] = {}
    for item in items:
        for at in item.active:
            is_promoted = item.stages[at] is Stage.PROMOTED and (item.pending, item.pending_node) != ("promote", at)
            suffixes[situation.node_id(at)] = " Promoted" if is_promoted else suffixes.get(situation.node_id(at), "")
    if is_quiet:
        return FixedAnswer(out="".join(f"{node}\n" for node in suffixes))
    lines = "".join(f"resource {name} is running on: {node}{suffix}\n" for node, suffix in suffixes.items())
    return FixedAnswer(out=lines) if lines else FixedAnswer(err=f"resource {name} is NOT running\n")


def named(situation: Situation, name: str) -> list[Item]:
    """The primitives that a name means: an instance, all instances of a clone, the members of a group."""
    found = situation.by_id.get(name)
    if found is not None:
        return list(found.primitives())
    names = (name, without_number(name))
    return [part for item in situation.items if item.base_id in names for part in item.primitives()]


def _operations(situation: Situation, options: Options) -> Iterator[str]:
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
                    yield _line(item, node.id, result)


def _last_start(results: Sequence[ActionResult]) -> int:
    """The call that started the resource last: what came before is not part of its present run."""
    return max((one.call for one in results if one.operation in ("start", "migrate_from")), default=0)


def _line(item: Item, node: NodeId, result: ActionResult) -> str:
    role = failed_role(item) if item.is_failed else shown_role(item)
    key = f"{result.resource}_{result.operation}_{result.interval_ms}"
    facts = f"node={node}, call={result.call}, rc={written_rc(result)}"
    when = f"last-rc-change='{moment(result.ended_ms or result.started_ms)}', exec={result.duration_ms}ms"
    return (
        f"{result.resource}\t({format_agent(item.agent)}):\t {role}: {key} ({facts}, {when}): {result.status.value}\n"
    )
