"""How the shell calls a fencing device: with the daemon's invocation, so that a check fails where a fencing would."""

from __future__ import annotations

import os
from collections.abc import Mapping
from typing import Final

import msgspec

from hashell.client.port import AgentCall
from hashell.errors import Refused
from hashelld.agents import fence
from hashelld.agents.kinds import AgentRefused, Invocation, Surroundings
from hashelld.agents.outlet import plug_of
from hashelld.config import plugins
from hashelld.model.agents.device import SBD_PLUGIN
from hashelld.model.ids import Millis, NodeId
from hashelld.model.resource import Agent


HARMLESS: Final = frozenset({"monitor", "status", "list", "list-status", "validate-all", "metadata"})
"""The actions of a fencing agent that a check may run: none of them switches power."""
_FOR_DEVICE: Final = frozenset({"monitor", "list", "validate-all"})
"""Operations of the device itself, not of an outlet."""


class SurroundingsByHand(msgspec.Struct, frozen=True):
    """What the daemon's settings say about agents, for agents that are run by hand."""

    ocf_root: str = "/usr/lib/ocf"
    own_ocf_root: str = ""
    external_dir: str = msgspec.field(default_factory=lambda: str(plugins.external_dir()))
    shims_dir: str = ""
    state_dir: str = ""
    environment: dict[str, str] = {}


class DeviceCaller(msgspec.Struct, frozen=True):
    """This machine as the node that calls devices."""

    node: NodeId
    around: Surroundings

    def call(
        self, agent: Agent, parameters: Mapping[str, str], operation: str, target: str, timeout_ms: Millis
    ) -> AgentCall:
        """How to run a device's operation for a node. Raises `Refused` if it cannot be run."""
        if agent.type == SBD_PLUGIN:
            # Its check of stonith-timeout changes that property.
            parameters = {**parameters, "timeout_bypass": "yes"}
        meant = None if operation in _FOR_DEVICE else NodeId(target)
        plug = plug_of(parameters, target)
        try:
            return call_of(fence.fencing(agent, parameters, operation, meant, plug, self.node, self.around, timeout_ms))
        except AgentRefused as refusal:
            raise Refused(f"{agent} is not called: {refusal}.") from None

    def check(
        self, agent: Agent, parameters: Mapping[str, str], operation: str, target: str, timeout_ms: Millis
    ) -> AgentCall:
        """Like `call`, but also raises `Refused` if the parameters could make the device switch a node."""
        verb = fence.verb_of(parameters, operation)
        if verb not in HARMLESS:
            raise Refused(f"pcmk_{operation}_action={verb} might switch a node")
        call = self.call(agent, parameters, operation, target, timeout_ms)
        if call.text and not call.text.startswith(f"action={verb}\n"):
            raise Refused("pcmk_host_argument replaces the action, which might switch a node")
        return call


def hashelld_caller(config: str) -> DeviceCaller:
    """Calls as the daemon with this hashelld.toml does; with the defaults if the file cannot be used."""
    from hashelld.config.file import load, to_settings
    from hashelld.config.problems import ConfigError

    try:
        settings = to_settings(load(config))
    except ConfigError:
        return DeviceCaller(NodeId(os.uname().nodename), SurroundingsByHand())
    return DeviceCaller(settings.node, settings)


def pacemaker_caller(node: NodeId) -> DeviceCaller:
    """Calls as Pacemaker does, under which agents also ignore the timeouts that are configured for them."""
    return DeviceCaller(node, SurroundingsByHand(environment=fence.WITHOUT_TIMEOUTS))


def call_of(called: Invocation) -> AgentCall:
    """An invocation with what the daemon adds when it starts the agent."""
    from hashelld.config.programs import base_variables
    from hashelld.config.sbd_file import told_disks

    environment, text = told_disks(called.disks_parameter, called.environment, called.stdin)
    return AgentCall(
        command=called.argv,
        environment=base_variables() | environment,
        text=text,
        parameters=called.parameters,
        timeout_s=called.timeout_ms / 1000,
    )
