"""The state of a cluster as the text of `crm_mon`: `* Online: [ node1 node2 ]`, `* vip (ocf:…): Started node1`."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

import msgspec

from hashelld.answers.crm_mon_history import count_text, failed_on, failure_line, operation_lines, records_on
from hashelld.answers.crm_mon_xml import DC_VERSION, disabled_and_blocked, format_agent, health_of, shown_attributes
from hashelld.answers.roles import failed_role, is_monitoring, shown_role
from hashelld.answers.times import LastChange, moment
from hashelld.model.ids import NodeId
from hashelld.model.wording import counted
from hashelld.policy.state.items import Item
from hashelld.policy.state.node import Node
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Kind, Stage


class Display(msgspec.Struct, frozen=True, kw_only=True):
    """What is shown, and how."""

    sections: frozenset[str] = frozenset({"resources"})
    nodes: frozenset[str] | None = None
    """Only what belongs to these nodes."""
    shows_stopped: bool = False
    is_by_node: bool = False
    """Resources stand below the nodes that run them."""
    has_times: bool = False
    """Operations have their times and results."""
    names_nodes: bool = True
    """Does each resource say where it runs?"""
    change: LastChange = LastChange()
    updated: str = ""
    """The time of the last update; if empty, that of the situation."""


def as_text(situation: Situation, display: Display) -> str:
    """The sections, with an empty line between them."""
    shown = [node for node in situation.nodes if display.nodes is None or node.id in display.nodes]
    places = {node.index for node in shown}
    parts = {
        "summary": ("Cluster Summary:", _summary(situation, display)),
        "nodes": ("Node List:", _node_lines(situation, shown, is_by_node=display.is_by_node)),
        "resources": (_title_of_resources(display), _resources(situation, places, display)),
        "attributes": ("Node Attributes:", _attributes(shown)),
        "operations": ("Operations:", operation_lines(situation, shown, has_times=display.has_times)),
        "failcounts": ("Migration Summary:", _fail_counts(situation, shown)),
        "failures": ("Failed Resource Actions:", _failures(situation, places)),
    }
    found = []
    for name, (title, lines) in parts.items():
        content = [f"  {line}" for line in lines] if name in display.sections else []
        if content:
            found.append("\n".join([title, *content, ""]))
    return "\n".join(found)


def _title_of_resources(display: Display) -> str:
    if display.is_by_node:
        return "Inactive Resources:"
    return "Full List of Resources:" if display.shows_stopped else "Active Resources:"


def _summary(situation: Situation, display: Display) -> Iterator[str]:
    view, change = situation.view, display.change
    yield "* Stack: hashelld"
    if view.dc is None:
        yield "* Current DC: NONE"
    else:
        quorum = f"partition {'with' if view.has_quorum else 'WITHOUT'} quorum"
        yield f"* Current DC: {view.dc} (version {DC_VERSION}) - {quorum}"
    yield f"* Last updated: {display.updated or moment(view.now_ms)}"
    author = f" by {change.user} via {change.client} on {change.origin}" if change.user else ""
    yield f"* Last change:  {change.time}{author}"
    yield _counted(len(situation.nodes), "node")
    disabled, blocked = disabled_and_blocked(situation)
    notes = [f"{count} {word}" for count, word in ((disabled, "DISABLED"), (blocked, "BLOCKED")) if count]
    text = _counted(sum(1 for _ in situation.primitives()), "resource instance")
    yield f"{text}{_in_brackets(notes)}"


def _counted(count: int, what: str) -> str:
    return f"* {counted(count, what)} configured"


def _node_lines(situation: Situation, nodes: list[Node], *, is_by_node: bool) -> Iterator[str]:
    """Nodes in another state than usual have a line of their own; by node, all with their resources."""
    if is_by_node:
        for node in nodes:
            state = _state(situation, node)
            yield f"* Node {node.id}: {'online' if state == 'Online' else state}:"
            yield "  * Resources:"
            running = [item for item in situation.primitives() if node.index in item.active]
            yield from (f"    * {_primitive(situation, item, names_nodes=False)}" for item in running)
        return
    usual: dict[str, list[str]] = {"Online": [], "OFFLINE": []}
    for node in nodes:
        state = _state(situation, node)
        if state in usual:
            usual[state].append(node.id)
        else:
            yield f"* Node {node.id}: {state}"
    for state, names in usual.items():
        if names:
            yield f"* {state}: {_listed(names)}"


def _listed(names: Iterable[str]) -> str:
    return f"[ {' '.join(sorted(names))} ]"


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


def _resources(situation: Situation, nodes: set[int], display: Display) -> Iterator[str]:
    found = situation.top
    if display.is_by_node:
        found = [item for item in found if not all(part.active for part in item.primitives())]
        if not display.shows_stopped:
            return
        if not found:
            yield "* No inactive resources"
    for item in found:
        yield from _item_lines(situation, item, nodes, display)


def _item_lines(situation: Situation, item: Item, nodes: set[int], display: Display) -> Iterator[str]:
    shows_stopped = display.shows_stopped
    if item.kind is Kind.PRIMITIVE:
        if shows_stopped or nodes.intersection(item.active):
            yield f"* {_primitive(situation, item, names_nodes=display.names_nodes)}"
        return
    if item.kind is Kind.CLONE and not item.is_unique:
        lines = list(_instances(situation, item, nodes, display))
    else:
        parts = item.children or [replica.container for replica in item.replicas]
        lines = [line for part in parts for line in _item_lines(situation, part, nodes, display)]
    if lines or shows_stopped:
        yield f"* {_title(item, counts_idle=not shows_stopped)}:"
        yield from (f"  {line}" for line in lines)


def _title(item: Item, *, counts_idle: bool) -> str:
    if item.kind is Kind.GROUP:
        idle = sum(not part.active for part in item.children) if counts_idle else 0
        note = [f"{counted(idle, 'member')} inactive"] if idle else []
        return f"Resource Group: {item.id}{_in_brackets(note)}{_flags(item)}"
    if item.kind is Kind.BUNDLE:
        return f"Container bundle set: {item.id}{_flags(item)}"
    words = [*(["promotable"] if item.is_promotable else []), *(["unique"] if item.is_unique else [])]
    child = item.children[0].base_id if item.children else ""
    return f"Clone Set: {item.id} [{child}]{_in_brackets(words)}{_flags(item)}"


def _flags(item: Item) -> str:
    words = [*(["disabled"] if item.target is Stage.STOPPED else []), *([] if item.is_managed else ["unmanaged"])]
    return _in_brackets([*words, "failure ignored"] if item.is_failure_ignored else words)


def _in_brackets(words: list[str]) -> str:
    return f" ({', '.join(words)})" if words else ""


def _primitive(situation: Situation, item: Item, *, names_nodes: bool) -> str:
    """`vip (ocf:heartbeat:IPaddr2): Started node1`, with tabs as Pacemaker writes them."""
    role = failed_role(item) if item.is_failed else shown_role(item)
    nodes = [situation.node_id(at) for at in item.active] if names_nodes else []
    where = f" {nodes[0]}" if len(nodes) == 1 else f" {_listed(nodes)}" if nodes else ""
    name = item.base_id if item.is_anonymous else item.id
    state = f"{'ORPHANED ' if item.is_removed else ''}{role}{where}{_in_brackets(_notes(situation, item, nodes))}"
    return f"{name}\t({format_agent(item.agent)}):\t {state}"


def _notes(situation: Situation, item: Item, shown_nodes: list[NodeId]) -> list[str]:
    """What stands in brackets behind a primitive."""
    node = situation.nodes[item.active[0]] if len(shown_nodes) == 1 else None
    notes = {
        "UNCLEAN": node is not None and node.is_unclean and not node.is_online,
        "Monitoring": is_monitoring(item),
        "disabled": item.target is Stage.STOPPED,
        "blocked": item.is_blocked,
        "unmanaged": not item.is_managed and not item.is_blocked,
        "failure ignored": item.is_failure_ignored,
    }
    return [word for word, is_so in notes.items() if is_so]


def _instances(situation: Situation, clone: Item, nodes: set[int], display: Display) -> Iterator[str]:
    """The instances of an anonymous clone: busy and failed ones by themselves, the others as lists of nodes."""
    lists: dict[str, list[str]] = {"Promoted": [], "Unpromoted": [], "Started": []}
    busy: set[int] = set()
    for child in clone.children:
        parts = [child] if child.kind is Kind.PRIMITIVE else child.children
        places = {at for part in parts for at in part.active}
        busy |= places
        is_whole = all(part.active == parts[0].active for part in parts)
        is_odd = len(places) > 1 or not is_whole or any(_is_odd(situation, part) for part in parts)
        if is_odd and places & nodes:
            yield from _item_lines(situation, child, nodes, display)
        elif places & nodes:
            role = parts[0].stage.role.value
            lists["Unpromoted" if clone.is_promotable and role == "Started" else role] += map(situation.node_id, places)
    for role, names in lists.items():
        if names:
            yield f"* {role}: {_listed(names)}"
    stopped = [situation.node_id(at) for at in sorted(nodes - busy)] if display.shows_stopped else []
    if stopped and len(busy) < clone.instance_max:
        yield f"* Stopped{' (disabled)' if clone.target is Stage.STOPPED else ''}: {_listed(stopped)}"


def _is_odd(situation: Situation, part: Item) -> bool:
    """Would it be untrue to list this part of an instance under its role?"""
    is_lost = any(situation.nodes[at].is_unclean and not situation.nodes[at].is_online for at in part.active)
    return part.is_failed or not part.is_managed or is_lost or bool(part.pending) or is_monitoring(part)


def _attributes(nodes: list[Node]) -> Iterator[str]:
    for node in nodes:
        values = shown_attributes(node)
        if values:
            yield f"* Node: {node.id}:"
            yield from (f"  * {name:<32}\t: {value:<10}" for name, value in values.items())


def _fail_counts(situation: Situation, nodes: list[Node]) -> Iterator[str]:
    for node in nodes:
        failed = [record for record in records_on(situation, node) if record.fail_count]
        if failed:
            yield f"* Node: {node.id}:"
        yield from (f"  * {record.name}:{count_text(record)}" for record in failed)


def _failures(situation: Situation, nodes: set[int]) -> Iterator[str]:
    for item, at, failed in failed_on(situation, nodes):
        yield f"* {failure_line(situation, item, at, failed)}"
