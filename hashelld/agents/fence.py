"""Fencing agents: those of fence-agents (`stonith:fence_X`), and the plug-ins of cluster-glue.

Scripts (`stonith:external/X`) are called directly, compiled plug-ins (`stonith:apcmaster`) by the program `stonith`.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final

import msgspec

from hashelld.agents.fence_errors import device_cause
from hashelld.agents.kinds import (
    SYSTEM_PATH,
    AgentRefused,
    Invocation,
    Surroundings,
    base_environment,
    checked_environment,
    file_name,
    shim_environment,
    tail,
)
from hashelld.agents.outlet import target_lines, with_target
from hashelld.agents.shims import CLUSTER_MAP
from hashelld.model.action import Action
from hashelld.model.agents.abilities import Abilities
from hashelld.model.agents.device import (
    ASKS_CLUSTER,
    HEURISTICS,
    SBD_AGENT,
    SBD_PLUGIN,
    USELESS_PLUGINS,
    disks_in,
    disks_parameter,
    told_to_device,
)
from hashelld.model.duration import parse_duration
from hashelld.model.history import OCF_ERR_CONFIGURED, OCF_ERR_GENERIC, OCF_ERR_INSTALLED, OCF_OK
from hashelld.model.ids import Millis, NodeId
from hashelld.model.names import DEVICE_PARAMETER
from hashelld.model.resource import Agent
from hashelld.model.secrecy.references import Parameters


FENCE_DIR: Final = "/usr/sbin"
EXTERNAL: Final = "external/"
PLUG: Final = "plug"
"""Key in the meta of an `on` action: the device's name for the node."""
GLUE_PATH: Final = f"/usr/share/cluster-glue:{SYSTEM_PATH}"

STONITH: Final = "/usr/sbin/stonith"
_COMPILED_VERBS: Final = {
    "off": ("-T", "off"),
    "on": ("-T", "on"),
    "reboot": ("-T", "reset"),
    "monitor": ("-S",),
    "status": ("-S",),
    "list": ("-l",),
}
_EXTERNAL_VERBS: Final = {"off": "off", "on": "on", "reboot": "reset", "monitor": "status", "list": "gethosts"}

_STATUS_OF_DEVICE: Final = frozenset({"fence_legacy"})
"""Agents whose `status` is that of the device, not of the target's power."""
STATUS_ON: Final = 0
STATUS_OFF: Final = 2

WITHOUT_TIMEOUTS: Final = {"PCMK_service": "pacemaker-fenced"}
"""With this variable, the library of fence-agents drops all `_OWN_TIMEOUTS`, unless `disable_timeout` is false."""
_OWN_TIMEOUTS: Final = ("login_timeout", "shell_timeout", "power_timeout")
_MAP_PATH: Final = "corosync_cmap_path"


def invocation(action: Action, node: NodeId, around: Surroundings) -> Invocation:
    """Check that the device works: this is what start and monitor of a fencing resource do. Stop runs nothing.

    `on` restores this node's access if the device has cut it off. PLUG in its meta is the device's name for the node.
    """
    assert action.agent is not None, action.label
    if action.operation == "on":
        plug = action.meta.get(PLUG, node)
        return fencing(action.agent, action.parameters, "on", node, plug, node, around, action.timeout_ms)
    assert action.operation in ("start", "monitor"), action.label
    return fencing(action.agent, action.parameters, "monitor", None, "", node, around, action.timeout_ms)


def listing(
    agent: Agent, parameters: Mapping[str, str], node: NodeId, around: Surroundings, timeout_ms: Millis
) -> Invocation:
    """Ask the device which nodes it can fence. `listed_in` reads the answer."""
    return fencing(agent, parameters, "list", None, "", node, around, timeout_ms)


def describing(agent: Agent, node: NodeId, around: Surroundings, timeout_ms: Millis) -> Invocation:
    """Ask an agent for its metadata."""
    called = fencing(agent, {}, "metadata", None, "", node, around, timeout_ms)
    # Some agents read only their standard input, and some only their arguments.
    return msgspec.structs.replace(called, argv=(*called.argv, "-o", "metadata"))


def completed(abilities: Abilities, parameters: dict[str, str]) -> dict[str, str]:
    """A device's parameters with the defaults that follow from its agent's metadata."""
    if abilities.argument == "port":  # An old agent, which does not know the name `plug`.
        parameters = {"pcmk_host_argument": "port", **parameters}
    if _MAP_PATH in abilities.parameters:
        parameters = {ASKS_CLUSTER: _MAP_PATH, **parameters}
    return parameters


def timeout_of(parameters: Mapping[str, str], operation: str, default_ms: Millis) -> Millis:
    """The timeout of one attempt at an operation."""
    return parse_duration(parameters.get(f"pcmk_{operation}_timeout", "")) or default_ms


def can_do(abilities: Abilities, parameters: Mapping[str, str], operation: str) -> bool:
    """Can the device do this to its target? The configuration may name another action in its place."""
    return operation in abilities.actions or f"pcmk_{operation}_action" in parameters


def does_fence(agent: Agent) -> bool:
    """Does the agent really fence its target?"""
    return agent.type not in HEURISTICS


def tells_status(agent: Agent, abilities: Abilities, parameters: Mapping[str, str]) -> bool:
    """Does the agent's `status` tell whether its target has power? `pcmk_status_action=none` means that it does not."""
    is_known = can_do(abilities, parameters, "status") and agent.type not in _STATUS_OF_DEVICE
    return is_known and parameters.get("pcmk_status_action", "").lower() != "none"


def does_switch_off(parameters: Mapping[str, str], operation: str) -> bool:
    """Does the target stay off after this operation has succeeded?"""
    return verb_of(parameters, operation) == "off"


def does_cut_power(parameters: Mapping[str, str], operation: str) -> bool:
    """Does the device report its target as off at some time of this operation? A reset leaves it on."""
    verb = verb_of(parameters, operation)
    return verb == "off" or (verb == "reboot" and parameters.get("method", "").lower() != "cycle")


def pauses_ms(parameters: Mapping[str, str]) -> Millis:
    """How long the agent sleeps in a reboot: before it, and after each of its two commands."""
    return sum(parse_duration(parameters.get(name, "")) or 0 for name in ("delay", "power_wait", "power_wait"))


def has_not_waited(agent: Agent, output: str) -> bool:
    """Has fence_sbd reported an `off` although it has not delivered a pill and waited for msgwait?

    It only looks whether the slot has a pill. That may be from an attempt that was killed a moment ago.
    """
    return agent.type == SBD_AGENT and ("Already OFF" in output or "failed with return code" in output)


def verb_of(parameters: Mapping[str, str], operation: str) -> str:
    """The action that the agent is asked for."""
    return parameters.get(f"pcmk_{operation}_action", operation)


def interpret(action: Action, rc: int, stdout: str, stderr: str) -> tuple[int, str]:
    """0 means success; standard error is then ignored."""
    assert action.agent is not None, action.label
    if rc == 0:
        return OCF_OK, ""
    return OCF_ERR_GENERIC, reason_of(action.agent, stdout, stderr) or f"{action.agent} returned {rc}"


def reason_of(agent: Agent, stdout: str, stderr: str) -> str:
    """The line with the cause, fit to be shown."""
    return tail(device_cause(agent.type, stdout, stderr))


def fencing(
    agent: Agent,
    parameters: Mapping[str, str],
    operation: str,
    target: NodeId | None,
    plug: str,
    node: NodeId,
    around: Surroundings,
    timeout_ms: Millis,
) -> Invocation:
    """Every call of a device, by the daemon or the shell. `plug` is the device's name for the target, if any."""
    verb, options = verb_of(parameters, operation), _options(agent, parameters, target, around)
    environment = base_environment(node, around) | shim_environment(around)
    glue = {"PATH": f"{around.shims_dir}:{GLUE_PATH}" if around.shims_dir else GLUE_PATH}
    lacking = disks_parameter(agent.type, parameters)
    lacking = "" if disks_in(options.get(lacking, "")) else lacking
    if agent.type.startswith(EXTERNAL):
        name = file_name(agent.type.removeprefix(EXTERNAL), "fencing plug-in")
        word = _EXTERNAL_VERBS.get(verb, verb)
        return Invocation(
            argv=(f"{around.external_dir}/{name}", word, *((plug or target,) if target else ())),
            environment=checked_environment(environment | options | glue | {"HA_LOGTAG": f"{EXTERNAL}{name}"}),
            parameters=Parameters(variables=frozenset(options)),
            timeout_ms=timeout_ms,
            disks_parameter=lacking,
        )
    if not agent.type.startswith("fence_"):
        words = _COMPILED_VERBS.get(verb)
        if words is None or agent.type in USELESS_PLUGINS or not DEVICE_PARAMETER.accepts(agent.type):
            raise AgentRefused(
                f"{agent} does not fence: use stonith:fence_* or stonith:external/*", rc=OCF_ERR_INSTALLED
            )
        return Invocation(
            argv=(STONITH, "-t", agent.type, "-E", *words, *((_plug_argument(plug or target),) if target else ())),
            environment=checked_environment(environment | options | glue),
            parameters=Parameters(variables=frozenset(options)),
            timeout_ms=timeout_ms,
            disks_parameter=lacking,
        )
    if _keeps_timeouts(agent, parameters):
        options |= {name: "0" for name in _OWN_TIMEOUTS if not _is_set(name, parameters)}
    else:
        environment |= WITHOUT_TIMEOUTS
    meant = target_lines(agent.type, parameters, target, plug) if target else {}
    stdin, referring = _input_of(agent.type, verb, options, meant)
    return Invocation(
        argv=(f"{FENCE_DIR}/{file_name(agent.type, 'fencing agent')}",),
        environment=checked_environment(environment),
        stdin=stdin,
        parameters=referring,
        timeout_ms=timeout_ms,
        disks_parameter=lacking,
    )


def _options(
    agent: Agent, parameters: Mapping[str, str], target: NodeId | None, around: Surroundings
) -> dict[str, str]:
    options = told_to_device(parameters)
    asking = parameters.get(ASKS_CLUSTER)
    if asking and around.shims_dir:
        options.setdefault(asking, f"{around.shims_dir}/{CLUSTER_MAP}")
    if agent.type == SBD_AGENT and "method" in options:
        # With `onoff`, it succeeds at once if an earlier pill is still there, whether msgwait has passed or not.
        options["method"] = "cycle"
    if agent.type == SBD_PLUGIN and target:
        # Its check of stonith-timeout is for its start. Now it could only prevent the fencing.
        options.setdefault("timeout_bypass", "yes")
    return options


def _keeps_timeouts(agent: Agent, parameters: Mapping[str, str]) -> bool:
    """Are some of the agent's own timeouts configured, so that only the others may be lifted?

    Their defaults are a few seconds, and an API is slow just when one of its hosts has failed. A poison pill always
    takes msgwait, so that a shorter timeout could only prevent the fencing.
    """
    if _is_set("disable_timeout", parameters) or disks_parameter(agent.type, parameters):
        return False
    return any(_is_set(name, parameters) for name in _OWN_TIMEOUTS)


def _is_set(name: str, parameters: Mapping[str, str]) -> bool:
    return name in parameters or name.replace("_", "-") in parameters


def _plug_argument(plug: str) -> str:
    """The plug as an argument of the program `stonith`; raises AgentRefused if that would take it for an option."""
    if plug.startswith("-"):
        raise AgentRefused(f"the plug {plug!r} looks like an option: give it another name in pcmk_host_map")
    return plug


def _input_of(
    agent_type: str, verb: str, options: Mapping[str, str], target: Mapping[str, str]
) -> tuple[str, Parameters]:
    """The input of a fencing agent, and which of its lines are parameters.

    Raises AgentRefused for a name or value that would begin another line, which could be another action.
    """
    lines = {"action": verb, **with_target(agent_type, options, target)}
    for name, value in lines.items():
        if not DEVICE_PARAMETER.accepts(name) or "\n" in value or "\r" in value or "\0" in value:
            raise AgentRefused(
                f"parameter {name!r} cannot be passed to a fencing agent: a name may contain only letters, digits, '_' "
                "and '-', and a value must be a single line",
                rc=OCF_ERR_CONFIGURED,
            )
    text = "".join(f"{name}={value}\n" for name, value in lines.items())
    return text, Parameters(lines=frozenset((options.keys() & lines.keys()) - target.keys()))
