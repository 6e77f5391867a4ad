"""Switching and asking a single fencing device by hand, for one node."""

from __future__ import annotations

from typing import Final

import msgspec

from hashell.client.device_calls import passed_to, plugin_call
from hashell.client.port import AgentCall, Ended
from hashell.configuration.agents import cause_of, made_of
from hashell.errors import Refused
from hashell.session.session import Session
from hashelld.agents.fence import input_of, plug_argument
from hashelld.agents.kinds import AgentRefused, file_name
from hashelld.agents.outlet import host_map, listed_in, plug_of, target_lines
from hashelld.cib.document import Cib
from hashelld.cib.resources import fencing_devices
from hashelld.model.resource import Agent


_PATH: Final = "/usr/share/cluster-glue:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
_SCRIPT_VERBS: Final = {"monitor": "status", "list": "gethosts"}
_COMPILED_VERBS: Final = {"on": ("-T", "on"), "off": ("-T", "off"), "monitor": ("-S",), "list": ("-l",)}
_FOR_ALL: Final = frozenset({"monitor", "list"})
"""Actions of the device itself, not of an outlet."""
_STATES: Final = {0: "on", 2: "off"}
EXTERNAL: Final = "external/"


class Answered(msgspec.Struct, frozen=True):
    """What a device said: the state of its outlet after the action, or why it failed."""

    device: str
    state: str = ""
    reason: str = ""


def devices_for(session: Session, cib: Cib, node: str) -> tuple[tuple[str, ...], tuple[str, ...]]:
    """The devices that are for a node, and those that may be for another one: nothing tells which nodes they know."""
    known = {name: _known(session, *made_of(cib, name)) for name in fencing_devices(cib)}
    unsure = tuple(name for name, nodes in known.items() if nodes is None)
    return tuple(name for name, nodes in known.items() if nodes and node.lower() in nodes), unsure


def _known(session: Session, agent: Agent, parameters: dict[str, str]) -> frozenset[str] | None:
    """The nodes that a device is for, in lower case: by its lists, or as it says itself; None if nothing tells."""
    listed = parameters.get("pcmk_host_list", "").replace(",", " ").replace(";", " ").lower().split()
    configured = frozenset((*listed, *host_map(parameters.get("pcmk_host_map", ""))))
    if configured:
        return configured
    ended = session.probes.run_agent(call_of(agent, parameters, "list", ""))
    return listed_in(ended.out) if ended.code == 0 else None


def switch(session: Session, cib: Cib, device: str, action: str, node: str) -> Answered:
    """Run a device's action for a node on this machine: `on`, `off`, `status` or `monitor`."""
    agent, parameters = made_of(cib, device)
    if agent.standard != "stonith":
        raise Refused(f"{device} is not a fencing device.")
    ended = session.programs.run_agent(call_of(agent, parameters, action, node))
    return Answered(device, *_read(action, ended))


def _read(action: str, ended: Ended) -> tuple[str, str]:
    if action == "status" and ended.code in _STATES:
        return _STATES[ended.code], ""
    if ended.code == 0:
        return ("working" if action == "monitor" else action), ""
    return "", cause_of(ended) or f"the agent ended with {ended.code}"


def call_of(agent: Agent, parameters: dict[str, str], action: str, node: str) -> AgentCall:
    """How to run a device's action for a node. Raises `Refused` if it cannot be run."""
    try:
        return _checked_call(agent, parameters, action, node)
    except AgentRefused as refusal:
        raise Refused(f"{agent} is not called: {refusal}.") from None


def _checked_call(agent: Agent, parameters: dict[str, str], action: str, node: str) -> AgentCall:
    name = file_name(agent.type.removeprefix(EXTERNAL), "fencing agent")
    passed, plug = passed_to(agent, parameters), plug_of(parameters, node)
    verb = parameters.get(f"pcmk_{action}_action", action)
    environment = {"PATH": _PATH, "LC_ALL": "C"}
    if agent.type.startswith("fence_"):
        target = {} if action in _FOR_ALL else target_lines(agent.type, parameters, node, plug)
        text, referring = input_of(agent.type, verb, passed, target)
        return AgentCall(command=(f"/usr/sbin/{name}",), environment=environment, text=text, parameters=referring)
    if action == "status":
        raise Refused(f"{agent} cannot report the state of a node: use monitor to check the device itself.")
    target_word = () if action in _FOR_ALL else (plug,)
    if agent.type.startswith(EXTERNAL):
        program = f"/usr/lib/stonith/plugins/{agent.type}"
        return plugin_call((program, _SCRIPT_VERBS.get(verb, verb), *target_word), passed, environment)
    words = ("/usr/sbin/stonith", "-t", name, "-E", *_COMPILED_VERBS[action], *map(plug_argument, target_word))
    return plugin_call(words, passed, environment)
