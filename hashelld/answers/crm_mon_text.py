"""The state of a cluster as the text of `crm_mon`: `* Online: [ node1 node2 ]`, `* vip (ocf:…): Started node1`."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Final

from hashelld.agents.ocf import FEATURE_SET
from hashelld.answers.crm_mon_display import Display
from hashelld.answers.crm_mon_history import (
    count_text,
    detailed_failure_line,
    failed_on,
    failure_line,
    operation_lines,
    records_on,
)
from hashelld.answers.crm_mon_resources import bracketed, in_brackets, lines_on, resource_lines
from hashelld.answers.crm_mon_xml import (
    DC_VERSION,
    bans_of,
    disabled_and_blocked,
    full_connectivity,
    health_of,
    shown_attributes,
    tickets_of,
)
from hashelld.answers.fence_history import ended_line, pending_line
from hashelld.answers.times import last_granted, moment
from hashelld.cib.numbers import node_numbers
from hashelld.cib.unsupported import unsupported_diagnostics
from hashelld.model.ids import NodeId
from hashelld.model.score import parse_score
from hashelld.model.wording import counted
from hashelld.policy.state.node import Node
from hashelld.policy.state.situation import Situation


__all__ = ("Display", "as_text")

_QUORUM_POLICIES: Final = {
    "stop": "Stop ALL resources",
    "freeze": "Freeze resources",
    "demote": "Demote promotable resources and stop all other resources",
}


def as_text(situation: Situation, display: Display) -> str:
    """The sections, with an empty line between them."""
    shown = display.nodes_of(situation)
    places = {node.index for node in shown}
    numbers = node_numbers(situation.cib, *(node.id for node in situation.nodes)) if display.has_details else {}
    names = {node.id: f"{node.id} ({numbers[node.id]})" if numbers else node.id for node in situation.nodes}
    fencing = display.fencing.of(display.nodes)
    parts = {
        "nodes": ("Node List:", _node_lines(situation, shown, names, display)),
        "resources": (_title_of_resources(display), resource_lines(situation, places, display)),
        "attributes": ("Node Attributes:", _attributes(situation, shown, names)),
        "operations": ("Operations:", operation_lines(situation, display, names)),
        "failcounts": ("Migration Summary:", _fail_counts(situation, display, names)),
        "failures": ("Failed Resource Actions:", _failures(situation, display)),
        "fencing-failed": ("Failed Fencing Actions:", (f"* {ended_line(one)}" for one in fencing.ended if not one.ok)),
        "tickets": ("Tickets:", _tickets(situation)),
        "bans": ("Negative Location Constraints:", _bans(situation, display, names)),
        "fencing-succeeded": ("Fencing History:", (f"* {ended_line(one)}" for one in fencing.ended if one.ok)),
        "fencing-pending": ("Pending Fencing Actions:", (f"* {pending_line(*one)}" for one in fencing.pending)),
    }
    found = [_section("Cluster Summary:", _summary(situation, display, names))]
    found += [_warning(situation)] if display.has("maint-mode") else []
    found += [_section(title, lines) for name, (title, lines) in parts.items() if display.has(name)]
    found += [_section("Not Supported by hashelld:", _unsupported(situation))] if display.has("resources") else []
    return "\n".join(filter(None, found))


def _section(title: str, lines: Iterable[str]) -> str:
    content = "".join(f"  {line}\n" for line in lines)
    return f"{title}\n{content}" if content else ""


def _warning(situation: Situation) -> str:
    """Programs wait for these words before they change a cluster."""
    warning = "*** Resource management is DISABLED ***\n  The cluster will"
    if situation.settings.is_in_maintenance:
        return f"              {warning} not attempt to start, stop or recover services\n"
    return f"    {warning} keep all resources stopped\n" if situation.settings.stops_everything else ""


def _unsupported(situation: Situation) -> Iterator[str]:
    if not situation.view.is_of_hashelld:
        return
    for found in unsupported_diagnostics(situation.cib):
        yield f"* {found.message}; {found.hint}"


def _title_of_resources(display: Display) -> str:
    if display.is_by_node:
        return "Inactive Resources:"
    return "Full List of Resources:" if display.shows_stopped else "Active Resources:"


def _summary(situation: Situation, display: Display, names: dict[NodeId, str]) -> Iterator[str]:
    view, change, settings = situation.view, display.change, situation.settings
    if display.has("stack"):
        yield "* Stack: hashelld"
    if display.has("dc"):
        quorum = f"partition {'with' if view.has_quorum else 'WITHOUT'} quorum"
        dc = "NONE" if view.dc is None else f"{names.get(view.dc, view.dc)} (version {DC_VERSION}) - {quorum}"
        yield f"* Current DC: {dc}"
    if display.has("times"):
        yield f"* Last updated: {display.updated or moment(view.now_ms)}"
        author = f" by {change.user} via {change.client} on {change.origin}" if change.user else ""
        yield f"* Last change:  {change.time}{author}"
    if display.has("counts"):
        yield _counted(len(situation.nodes), "node")
        disabled, blocked = disabled_and_blocked(situation)
        notes = [f"{count} {word}" for count, word in ((disabled, "DISABLED"), (blocked, "BLOCKED")) if count]
        yield _counted(sum(1 for _ in situation.primitives()), "resource instance") + in_brackets(notes)
    if display.has("options"):
        policy = str(settings.no_quorum_policy)
        yield f"* STONITH of failed nodes {'enabled' if settings.has_fencing else 'disabled'}"
        yield f"* Cluster is {'symmetric' if settings.is_symmetric else 'asymmetric'}"
        yield f"* No quorum policy: {_QUORUM_POLICIES.get(policy, policy.capitalize())}"


def _counted(count: int, what: str) -> str:
    return f"* {counted(count, what)} configured"


def _line_for_each_node(
    situation: Situation, nodes: list[Node], names: dict[NodeId, str], display: Display
) -> Iterator[str]:
    for node in nodes:
        state = _state(situation, node)
        features = f", feature set {FEATURE_SET}" if display.has_details and node.is_online and node.is_full else ""
        line = f"* {_kind(node)}Node {names[node.id]}: {'online' if state == 'Online' else state}{features}"
        if not display.is_by_node:
            yield line
        elif node.is_online or node.is_unclean or not display.is_brief:
            below = [f"    {one}" for one in lines_on(situation, node, display)]
            if below or not display.is_brief:
                yield from (f"{line}:", "  * Resources:", *below)


def _node_lines(situation: Situation, nodes: list[Node], names: dict[NodeId, str], display: Display) -> Iterator[str]:
    """Nodes in another state than usual have a line of their own; by node or with details, all have."""
    if display.is_by_node or display.has_details:
        yield from _line_for_each_node(situation, nodes, names, display)
        return
    usual: dict[str, list[str]] = {"Online": [], "OFFLINE": [], "RemoteOnline": [], "RemoteOFFLINE": []}
    for node in nodes:
        state = _state(situation, node)
        if state in usual:
            usual[_kind(node) + state].append(node.id)
        else:
            yield f"* {_kind(node)}Node {node.id}: {state}"
    for state, found in usual.items():
        if found:
            yield f"* {state}: {bracketed(found)}"


def _kind(node: Node) -> str:
    return "Remote" if node.is_remote_member else ""


def _state(situation: Situation, node: Node) -> str:
    state, health = _presence(situation, node), health_of(situation, node)
    return state if health == "green" else f"{'online' if state == 'Online' else state} (health is {health.upper()})"


def _presence(situation: Situation, node: Node) -> str:
    if node.is_unclean:
        return f"UNCLEAN ({'online' if node.is_online else 'pending' if node.is_pending else 'offline'})"
    if node.is_pending:
        return "pending"
    if node.is_standby and node.is_online:
        is_serving = any(node.index in item.active for item in situation.primitives())
        return "standby (with active resources)" if is_serving else "standby"
    if node.is_maintenance:
        return "maintenance" if node.is_online else "OFFLINE (maintenance)"
    return "Online" if node.is_online else "OFFLINE"


def _attributes(situation: Situation, nodes: list[Node], names: dict[NodeId, str]) -> Iterator[str]:
    for node in nodes:
        values = shown_attributes(node)
        if values:
            yield f"* Node: {names[node.id]}:"
        expected = full_connectivity(situation, node)
        for name, value in values.items():
            yield f"  * {name:<32}\t: {value:<10}{_connectivity(value, expected.get(name.lower()))}"


def _connectivity(value: str, expected: int | None) -> str:
    """Operators watch for these words."""
    if expected is None:
        return ""
    reached = parse_score(value) or 0
    if reached <= 0:
        return "\t: Connectivity is lost"
    return f"\t: Connectivity is degraded (Expected={expected})" if reached < expected else ""


def _fail_counts(situation: Situation, display: Display, names: dict[NodeId, str]) -> Iterator[str]:
    for node in display.nodes_of(situation):
        failed = [record for record in records_on(situation, node, display) if record.fail_count]
        if failed:
            yield f"* Node: {names[node.id]}:"
        yield from (f"  * {record.name}:{count_text(record)}" for record in failed)


def _failures(situation: Situation, display: Display) -> Iterator[str]:
    line = detailed_failure_line if display.has_details else failure_line
    for item, at, failed in failed_on(situation, display):
        yield f"* {line(situation, item, at, failed)}"


def _tickets(situation: Situation) -> Iterator[str]:
    for name, ticket in tickets_of(situation).items():
        since = f' last-granted="{time}"' if (time := last_granted(ticket)) else ""
        state = "granted" if ticket.is_granted else "revoked"
        standby = " [standby]" if ticket.is_standby else ""
        yield f"* {name}: {state}{standby}{since}"


def _bans(situation: Situation, display: Display, names: dict[NodeId, str]) -> Iterator[str]:
    for ban in bans_of(situation, display):
        role = "in Promoted role " if ban.is_of_promoted else ""
        yield f"* {ban.id}\tprevents {ban.resource} from running {role}on {names[ban.node]}"
