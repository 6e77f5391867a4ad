"""The resources, nodes and times that options name. Each is checked before a command changes anything."""

from __future__ import annotations

from hashell.compat.run import NOT_FOUND, USAGE, ToolFailed
from hashelld.agents.shims.options import Options
from hashelld.model.duration import parse_duration
from hashelld.model.ids import NodeId, without_number
from hashelld.policy.state.items import Item
from hashelld.policy.state.situation import Situation


def resource_in(situation: Situation, options: Options) -> Item:
    """The resource of `--resource`. Of the instances of a clone, the first that is active stands for all."""
    name = options.value("resource")
    if not name:
        raise ToolFailed(USAGE, "Must supply a resource id with -r")
    if name in situation.by_id:
        return situation.by_id[name]
    found = [item for item in situation.items if item.base_id in (name, without_number(name))]
    if not found:
        raise ToolFailed(NOT_FOUND, f"Resource '{name}' not found")
    return next((item for item in found if item.active), found[0])


def node_in(situation: Situation, options: Options) -> NodeId | None:
    """The node of `--node`; None without the option. An empty name must not stand for all nodes."""
    name = options.value("node")
    if name is not None and name not in situation.node_by_id:
        raise ToolFailed(NOT_FOUND, f"Node '{name}' not found")
    return None if name is None else NodeId(name)


def time_ms(options: Options, name: str) -> int | None:
    """The duration that an option gives; None without the option."""
    text = options.value(name)
    span_ms = None if text is None else parse_duration(text)
    if text is not None and span_ms is None:
        raise ToolFailed(USAGE, f"Invalid {name} '{text}': use a form such as 90s, 10min, PT1H or P30D")
    return span_ms
