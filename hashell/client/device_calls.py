"""How the shell calls a fencing device: only to check it or its parameters, never to switch power."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import Final

from hashell.client.port import AgentCall
from hashelld.agents.fence import STONITH, input_of
from hashelld.agents.kinds import AgentRefused, checked_environment
from hashelld.model.device import SBD_PLUGIN, disks_parameter, disks_text, told_to_device
from hashelld.model.resource import Agent
from hashelld.model.secret import Parameters


EXTERNAL: Final = "external/"
COMPILED: Final = ".so"
PATH: Final = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
GLUE_PATH: Final = f"/usr/share/cluster-glue:{PATH}"
HARMLESS: Final = frozenset({"monitor", "status", "list", "list-status", "validate-all", "metadata"})
"""The actions of a fencing agent that the shell may run: none of them switches power."""


def device_call(
    path: Path, agent: Agent, operation: str, parameters: Mapping[str, str], environment: dict[str, str]
) -> AgentCall | None:
    """Check a device or its parameters; None for every other operation, above all those that switch power."""
    if operation == "validate-all":
        verb = operation
    elif operation in ("start", "monitor"):
        verb = parameters.get("pcmk_monitor_action", "monitor")
    else:
        return None
    passed = passed_to(agent, parameters)
    if any(set(value) & set("\n\r") for value in passed.values()):
        return None  # The agent, or a program that a plug-in calls, would read a second line as another option.
    try:
        return _call(path, agent, verb, passed, environment)
    except AgentRefused:
        return None


def passed_to(agent: Agent, parameters: Mapping[str, str]) -> dict[str, str]:
    """The parameters for a device's agent. A pill device without disks gets those of sbd's file, as from hashelld.

    external/sbd is told to leave out its check of stonith-timeout, which needs crm_attribute and changes the property.
    """
    passed, name = told_to_device(parameters), disks_parameter(agent.type, parameters)
    if name and not passed.get(name):
        from hashelld.config.sbd_file import default_disks

        passed |= {name: disks_text(name, disks)} if (disks := default_disks()) else {}
    return passed | ({"timeout_bypass": "yes"} if agent.type == SBD_PLUGIN else {})


def _call(path: Path, agent: Agent, verb: str, passed: dict[str, str], environment: dict[str, str]) -> AgentCall | None:
    if path.suffix == COMPILED:
        return (
            None
            if verb == "validate-all"
            else plugin_call((STONITH, "-t", agent.type, "-E", "-S"), passed, environment)
        )
    if agent.type.startswith(EXTERNAL):
        word = {"monitor": "status", "status": "status"}.get(verb)
        if word is None:
            return None
        return plugin_call((str(path), word), passed, environment)
    if verb not in HARMLESS:
        return None
    text, referring = input_of(agent.type, verb, passed, {})
    return AgentCall(command=(str(path),), environment=environment, text=text, parameters=referring)


def plugin_call(command: tuple[str, ...], passed: dict[str, str], environment: dict[str, str]) -> AgentCall:
    """The call of a plug-in of cluster-glue, which gets its parameters as variables. Raises `AgentRefused`."""
    variables = checked_environment({**environment, **passed, "PATH": GLUE_PATH})
    return AgentCall(command=command, environment=variables, parameters=Parameters(variables=frozenset(passed)))
