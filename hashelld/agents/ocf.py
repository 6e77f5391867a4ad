"""OCF resource agents (`ocf:PROVIDER:TYPE`), version 1.1: environment, arguments and return codes."""

from __future__ import annotations

import sys
from collections.abc import Iterable
from typing import Final

from hashelld.agents.kinds import (
    AgentRefused,
    Invocation,
    Surroundings,
    base_environment,
    checked_environment,
    file_name,
    shim_environment,
    tail,
)
from hashelld.model.action import Action
from hashelld.model.agents.databases import PAF
from hashelld.model.agents.telling_line import error_before
from hashelld.model.history import OCF_ERR_GENERIC, OCF_OK, OCF_RUNNING_PROMOTED
from hashelld.model.ids import NodeId
from hashelld.model.names import OPERATION
from hashelld.model.pattern import pattern
from hashelld.model.resource import Agent
from hashelld.model.secrecy.references import Parameters


OWN_PROVIDER: Final = "hashell"
PROCESS: Final = Agent("ocf", OWN_PROVIDER, "Process")
URL: Final = Agent("ocf", OWN_PROVIDER, "Url")
FEATURE_SET: Final = "3.16.2"
"""Agents check this version to learn which role names to use (Promoted and Unpromoted came with 3.10)."""

OCF_DEGRADED: Final = 190
OCF_DEGRADED_PROMOTED: Final = 191
_DEGRADED: Final = {OCF_DEGRADED: OCF_OK, OCF_DEGRADED_PROMOTED: OCF_RUNNING_PROMOTED}
_RC_HIGHEST: Final = 255
_SEARCHED_LINES: Final = 100
REASON_PREFIX: Final = "ocf-exit-reason:"
PID_PREFIX: Final = "hashell-watch-pid:"
"""With this line, a monitor names the process whose end is to make it run again at once."""
_RELOADS: Final = pattern(r"<action\s[^>]*name=[\"']reload(?:-agent)?[\"']")
_PARAMETER: Final = pattern(r"<parameter\s[^>]*>")
_IS_RELOADABLE: Final = pattern(r"\sreloadable=[\"'](?:1|true|yes)[\"']")
_NAME_OF: Final = pattern(r"\sname=[\"']([\w.-]+)[\"']")


def invocation(action: Action, node: NodeId, around: Surroundings) -> Invocation:
    """`TYPE OPERATION` with the OCF environment.

    The agents of this package are started through /bin/sh, so that they run even if an installer removed their execute
    permission. HASHELL_PYTHON tells them which Python interpreter to use. OCF_ROOT is the same as for other agents.
    """
    if flaw := OPERATION.flaw(action.operation):
        raise AgentRefused(flaw)
    path = agent_path(action, around)
    environment = base_environment(node, around) | shim_environment(around) | _environment(action, node, around)
    argv: tuple[str, ...] = (path, action.operation)
    if action.agent is not None and action.agent.provider == OWN_PROVIDER:
        argv = ("/bin/sh", *argv)
        environment["HASHELL_PYTHON"] = sys.executable
    return Invocation(
        argv=argv,
        environment=checked_environment(environment),
        parameters=as_variables(action.parameters),
        timeout_ms=action.timeout_ms,
    )


def home_of(agent: Agent) -> dict[str, str]:
    """PAF changes the user, but not HOME. If that is empty, PostgreSQL looks for .pgpass in its own user's home.

    That is no rule for all agents: with an empty HOME, Python and shells expand `~` to the root directory.
    """
    return {"HOME": ""} if agent.type == PAF else {}


def as_variables(names: Iterable[str]) -> Parameters:
    """Where an agent finds the parameters with these names."""
    return Parameters(variables=frozenset(f"OCF_RESKEY_{name}" for name in names))


def agent_path(action: Action, around: Surroundings) -> str:
    """The path of the action's agent; raises AgentRefused if a name contains a path."""
    assert action.agent is not None, action.label
    provider = file_name(action.agent.provider, "provider")
    kind = file_name(action.agent.type, "agent")
    if provider != OWN_PROVIDER:
        return f"{around.ocf_root}/resource.d/{provider}/{kind}"
    if not around.own_ocf_root:
        raise AgentRefused("the directory of the ocf:hashell agents is unknown: set own_ocf_root", rc=5)
    return f"{around.own_ocf_root}/{provider}/{kind}"


def _environment(action: Action, node: NodeId, around: Surroundings) -> dict[str, str]:
    assert action.agent is not None, action.label
    meta = dict(action.meta) | {
        "name": action.operation,
        "timeout": str(action.timeout_ms),
        "interval": str(action.interval_ms),
        "on_node": node,
        "on_node_uuid": node,
        "op_target_rc": str(action.expected_rc),
    }
    return {
        **home_of(action.agent),
        "OCF_ROOT": around.ocf_root,
        "OCF_RA_VERSION_MAJOR": "1",
        "OCF_RA_VERSION_MINOR": "1",
        "OCF_RESOURCE_INSTANCE": action.resource or "",
        "OCF_RESOURCE_TYPE": action.agent.type,
        "OCF_RESOURCE_PROVIDER": action.agent.provider,
        "OCF_EXIT_REASON_PREFIX": REASON_PREFIX,
        "OCF_OUTPUT_FORMAT": "text",
        "OCF_CHECK_LEVEL": action.parameters.get("OCF_CHECK_LEVEL", action.meta.get("OCF_CHECK_LEVEL", "0")),
        "OCF_RESKEY_crm_feature_set": FEATURE_SET,
        **{f"OCF_RESKEY_CRM_meta_{name.replace('-', '_')}": value for name, value in meta.items()},
        **{f"OCF_RESKEY_{name}": value for name, value in action.parameters.items()},
    }


def interpret(action: Action, rc: int, stdout: str, stderr: str) -> tuple[int, str]:
    """The return code and, if it is not the expected one, the reason.

    A degraded instance counts as running; the reason says that it is degraded.
    """
    if rc in _DEGRADED:
        return _DEGRADED[rc], last_words(stdout, stderr) or "degraded"
    if rc < 0 or rc > _RC_HIGHEST:
        return OCF_ERR_GENERIC, f"ended by signal {-rc}" if rc < 0 else f"invalid return code {rc}"
    return rc, "" if rc in (OCF_OK, action.expected_rc) else last_words(stdout, stderr)


def last_words(stdout: str, stderr: str) -> str:
    """The agent's `ocf-exit-reason` or, if there is none, the last line of its output.

    It becomes the reason, which every user who may read the status sees. Other lines may have secrets: they are output.
    """
    given = [line for line in stderr.splitlines() if line.startswith(REASON_PREFIX)]
    if given:
        return tail(given[-1].removeprefix(REASON_PREFIX))
    return tail(stderr) or tail(stdout)


def error_before_last_words(stdout: str, stderr: str) -> str:
    """The error that routine lines have followed; empty if there is none, or the agent has given an exit reason."""
    if any(line.startswith(REASON_PREFIX) for line in stderr.splitlines()):
        return ""
    lines = filter(None, map(tail, f"{stdout}\n{stderr}".splitlines()[-_SEARCHED_LINES:]))
    last = last_words(stdout, stderr)
    return error_before([line for line in lines if line != last], [last])


def reloadable(text: str) -> str:
    """The parameters that an agent with this text can change while the resource runs, separated by spaces.

    Agents contain their meta-data. It marks these parameters, and names the action that reloads them.
    """
    if _RELOADS.search(text) is None:
        return ""
    tags = [found[0] for found in _PARAMETER.finditer(text)]
    names = [_NAME_OF.search(tag) for tag in tags if _IS_RELOADABLE.search(tag)]
    return " ".join(sorted({found[1] for found in names if found is not None}))
