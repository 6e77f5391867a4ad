"""The configuration for Pacemaker: nodes get corosync's ids, and what only hashelld knows is named."""

from __future__ import annotations

import shlex
from collections.abc import Mapping
from typing import Final

import msgspec

from hashell.editing.new_names import with_old_names
from hashell.migration.export.addresses import with_ipaddr2
from hashell.migration.notices import Messages
from hashelld.cib.document import Cib, Object
from hashelld.cib.holds import OPTION, holding
from hashelld.model.agents.device import FENCING_DEVICE
from hashelld.model.ids import NodeId
from hashelld.model.node import Node
from hashelld.model.resource import Bundle, Clone, Group, Primitive, Template, pairs_of, value_of
from hashelld.model.secrecy.references import referred


PROVIDER: Final = "hashell"
AGENTS: Final = f"resource.d/{PROVIDER}"
"""Where the export has copies of hashell's agents."""


def for_pacemaker(cib: Cib, ids: Mapping[NodeId, int], arbiter: NodeId | None, messages: Messages) -> Cib:
    """The configuration as it is to be loaded there."""
    objects: list[Object] = []
    for found in with_ipaddr2(cib).objects:
        if isinstance(found, Node) and found.id == arbiter:
            continue
        if isinstance(found, Node) and found.id in ids:
            objects.append(msgspec.structs.replace(found, number=str(ids[found.id])))
            continue
        if isinstance(found, Primitive | Template | Group | Clone | Bundle):
            _check(found, messages)
        objects.append(found)
    name_holding_clones(cib, messages)
    return with_old_names(Cib(tuple(objects)))


def name_holding_clones(cib: Cib, messages: Messages) -> None:
    """Name the databases that lose their protection against a former primary."""
    for clone in holding(cib).values():
        loss = "a lost primary can return with old data, so do not start Pacemaker at boot"
        messages.notice(clone, f"{OPTION} has no effect: {loss}")


def own_agents(cib: Cib) -> tuple[str, ...]:
    """The names of hashell's own agents that the configuration still uses there."""
    agents = (found.agent for found in with_ipaddr2(cib).objects if isinstance(found, Primitive | Template))
    return tuple(sorted({agent.type for agent in agents if agent is not None and agent.provider == PROVIDER}))


def _check(resource: Primitive | Template | Group | Clone | Bundle, messages: Messages) -> None:
    """Name what Pacemaker does not know."""
    agent = resource.agent if isinstance(resource, Primitive | Template) else None
    if agent is not None and agent.provider == PROVIDER:
        messages.notice(resource.id, f"{agent}: copy {AGENTS} to /usr/lib/ocf/{AGENTS} on every node")
    if agent is not None and agent.standard == "heartbeat":
        messages.notice(resource.id, f"{agent}: Pacemaker does not run Heartbeat's scripts; use an OCF agent or a unit")
    device = value_of(resource.meta, FENCING_DEVICE)
    if device is not None:
        text = f"{FENCING_DEVICE}={device} has no effect: Pacemaker fences the whole node"
        messages.notice(resource.id, text)
    for pair in pairs_of(resource.params):
        name = referred(pair.value or "")
        if name is not None:
            line = shlex.join(("cibsecret", "set", resource.id, pair.name, "VALUE"))
            text = f"{pair.name}={pair.value}: on one node, run {line}"
            messages.notice(resource.id, f"{text} (hashelld has the value in the file {name} of its secrets)")
