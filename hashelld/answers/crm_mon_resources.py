"""The resources in the text of `crm_mon`: `* vip (ocf:…): Started node1`, `* Promoted: [ node1 ]`."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator

from msgspec.structs import replace

from hashelld.answers.crm_mon_display import Display
from hashelld.answers.crm_mon_xml import format_agent, is_there
from hashelld.answers.roles import failed_role, is_monitoring, shown_role
from hashelld.model.ids import NodeId
from hashelld.model.resource import Bundle
from hashelld.model.wording import counted
from hashelld.policy.state.items import Item
from hashelld.policy.state.node import Node
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Kind, Stage


def resource_lines(situation: Situation, nodes: set[int], display: Display) -> list[str]:
    """The list of resources; by node, only those that do not run wholly."""
    found = [item for item in situation.top if display.shows(item)]
    lines: list[str] = []
    if display.is_by_node:
        if not display.shows_stopped:
            return []
        found = [item for item in found if not all(part.active for part in item.primitives())]
    elif display.is_brief:
        lines += _counts(situation, found, display, has_totals=display.shows_stopped)
        found = [item for item in found if item.kind is not Kind.PRIMITIVE]
    for item in found:
        if is_there(item, nodes):
            lines += _item_lines(situation, item, nodes, display)
    none = "inactive " if display.is_by_node else "" if display.shows_stopped else "active "
    return lines or [f"* No {none}resources"]


def lines_on(situation: Situation, node: Node, display: Display) -> list[str]:
    """The primitives that are active on a node."""
    running = [item for item in situation.primitives() if node.index in item.active and display.shows(item.top)]
    if display.is_brief:
        agents = Counter(format_agent(item.agent) for item in running)
        return [f"* {agents[agent]}\t({agent}):\tActive " for agent in sorted(agents)]
    return [f"* {primitive_line(situation, item, names_nodes=False)}" for item in running]


def bracketed(names: Iterable[str]) -> str:
    """`[ node1 node2 ]`."""
    return f"[ {' '.join(sorted(names))} ]"


def _counts(situation: Situation, items: list[Item], display: Display, *, has_totals: bool) -> Iterator[str]:
    """How many of these primitives have each agent, and run on each node."""
    primitives = [item for item in items if item.kind is Kind.PRIMITIVE and display.shows(item)]
    for agent in sorted({format_agent(item.agent) for item in primitives}):
        same = [item for item in primitives if format_agent(item.agent) == agent]
        places = Counter(situation.node_id(at) for item in same for at in item.active)
        total = f"/{len(same)}" if has_totals else ""
        shown = (node for node in sorted(places) if display.nodes is None or node in display.nodes)
        yield from (f"* {places[node]}{total}\t({agent}):\tActive {node}" for node in shown)
        if has_totals and not places:
            yield f"* 0{total}\t({agent}):\tActive"


def _item_lines(situation: Situation, item: Item, nodes: set[int], display: Display) -> Iterator[str]:
    shows_stopped = display.shows_stopped
    if item.kind is Kind.PRIMITIVE:
        if nodes.intersection(item.active) or (shows_stopped and not item.active):
            yield f"* {primitive_line(situation, item, names_nodes=display.names_nodes)}"
        return
    parts = [part for part in item.children or [one.container for one in item.replicas] if display.shows(part)]
    if item.kind is Kind.CLONE:
        has_all = display.has_details and any(part.active for part in item.children)
        display = replace(display, resources=None, shows_stopped=shows_stopped or has_all)
    if item.kind is Kind.CLONE and not (item.is_unique or display.has_details):
        lines = list(_instances(situation, item, nodes, display))
    elif item.kind is Kind.GROUP and display.is_brief:
        is_shown = shows_stopped or any(part.active for part in parts)
        lines = list(_counts(situation, parts, display, has_totals=True)) if is_shown else []
    else:
        there = (part for part in parts if is_there(part, nodes))
        lines = [line for part in there for line in _item_lines(situation, part, nodes, display)]
    if lines or shows_stopped:
        yield f"* {_title(item, counts_idle=not shows_stopped)}:"
        yield from (f"  {line}" for line in lines)


def _title(item: Item, *, counts_idle: bool) -> str:
    if item.kind is Kind.GROUP:
        idle = sum(not part.active for part in item.children) if counts_idle else 0
        note = [f"{counted(idle, 'member')} inactive"] if idle else []
        return f"Resource Group: {item.id}{in_brackets(note)}{_flags(item)}"
    if item.kind is Kind.BUNDLE:
        return f"Container bundle set: {item.id}{_flags(item)}"
    words = []
    if item.is_promotable:
        words.append("promotable")
    if item.is_unique:
        words.append("unique")
    child = item.children[0].base_id if item.children else ""
    return f"Clone Set: {item.id} [{child}]{in_brackets(words)}{_flags(item)}"


def _flags(item: Item) -> str:
    words = []
    if item.target is Stage.STOPPED:
        words.append("disabled")
    if not item.is_managed:
        words.append("unmanaged")
    if item.is_failure_ignored:
        words.append("failure ignored")
    return in_brackets(words)


def in_brackets(words: list[str]) -> str:
    """` (disabled, unmanaged)`; empty without words."""
    return f" ({', '.join(words)})" if words else ""


def primitive_line(situation: Situation, item: Item, *, names_nodes: bool = True) -> str:
    """`vip (ocf:heartbeat:IPaddr2): Started node1`, with tabs as Pacemaker writes them."""
    role = failed_role(item) if item.is_failed else shown_role(item)
    nodes = [situation.node_id(at) for at in item.active] if names_nodes else []
    where = f" {nodes[0]}" if len(nodes) == 1 else f" {bracketed(nodes)}" if nodes else ""
    name = item.base_id if item.is_anonymous else item.id
    state = f"{'ORPHANED ' if item.is_removed else ''}{role}{where}{in_brackets(_notes(situation, item, nodes))}"
    agent = "bundle" if isinstance(item.source, Bundle) else format_agent(item.agent)
    return f"{name}\t({agent}):\t {state}"


def _notes(situation: Situation, item: Item, shown_nodes: list[NodeId]) -> list[str]:
    """What stands in brackets behind a primitive."""
    node = situation.nodes[item.active[0]] if len(shown_nodes) == 1 else None
    notes = {
        "UNCLEAN": node is not None and node.is_unclean and not node.is_online,
        "Monitoring": is_monitoring(item),
        "disabled": item.is_disabled,
        "blocked": item.is_shown_blocked,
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
            yield f"* {role}: {bracketed(names)}"
    stopped = [situation.node_id(at) for at in sorted(nodes - busy)] if display.shows_stopped else []
    if stopped and len(busy) < clone.instance_max:
        yield f"* Stopped{' (disabled)' if clone.target is Stage.STOPPED else ''}: {bracketed(stopped)}"


def _is_odd(situation: Situation, part: Item) -> bool:
    """Would it be untrue to list this part of an instance under its role?"""
    is_lost = any(situation.nodes[at].is_unclean and not situation.nodes[at].is_online for at in part.active)
    return part.is_failed or not part.is_managed or is_lost or bool(part.pending) or is_monitoring(part)
