"""Which agents really run in a demo, and what the shell says of the others."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from hashelld.cib.document import Cib
from hashelld.cib.resources import effective_agent
from hashelld.cib.unsupported import obstacles
from hashelld.model.addresses.floating import ADDRESS
from hashelld.model.administration import Alert
from hashelld.model.agents.metadata import Metadata, Parameter
from hashelld.model.resource import Agent, Primitive


SWITCH: Final = "fence_demo"
"""The fence agent of the demo's power switch."""
ALERTS: Final = "alerts.log"
HARMLESS: Final = ("heartbeat:Delay", "heartbeat:Dummy", "heartbeat:Stateful", "pacemaker:Dummy", "pacemaker:Stateful")
"""The OCF agents of others that really run: they only keep a state file in the node's folder."""


def stand_in_for(agent: Agent) -> str:
    """What the demo runs in place of an agent, as a sentence; empty if the agent itself runs."""
    if agent.standard == "stonith":
        return "" if agent.type == SWITCH else f"the demo does not call {agent}, but its own toy power switch"
    is_own = agent.provider == "hashell" and agent.type not in (ADDRESS.type, "Url")
    if agent.standard == "ocf" and (is_own or f"{agent.provider}:{agent.type}" in HARMLESS):
        return ""
    return f"the demo leaves this machine alone: it runs a stand-in for {agent}, which does nothing"


def pretended_metadata(agent: Agent) -> Metadata | None:
    """The demo's nodes have every unit and fence_ipmilan, even if the machine has not: recipes need them."""
    if str(agent) == "stonith:fence_ipmilan":
        names = ("ip", "username", "password", "lanplus")
        return Metadata(agent=agent.type, parameters=tuple(Parameter(name=name) for name in names))
    return Metadata(agent=agent.type) if agent.standard == "systemd" else None


def stand_ins(cib: Cib, demo: str) -> Iterator[tuple[str, str]]:
    """The objects that the demo does not carry out as they are written, each with a sentence."""
    never_run = obstacles(cib)
    for found in cib.objects:
        if isinstance(found, Alert):
            yield found.id, f"the demo calls no alert agent: it writes the alerts into {demo}/{ALERTS}"
        elif found.id in never_run:
            continue
        elif isinstance(found, Primitive) and (agent := effective_agent(cib, found)) and (told := stand_in_for(agent)):
            yield found.id, told
