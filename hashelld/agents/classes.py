"""Passes an action to the module for its class of agents (OCF, systemd and so on)."""

from __future__ import annotations

from hashelld.agents import fence, heartbeat, lsb, ocf, systemd
from hashelld.agents.kinds import AgentRefused, Exists, Invocation, Surroundings, agent_type, exists_nowhere
from hashelld.agents.signs import MarkedSign, Sign, address_sign, pid_files, process_sign
from hashelld.model.action import Action
from hashelld.model.addresses.floating import ADDRESS, address_parameter
from hashelld.model.agents.unsupported import never_run
from hashelld.model.history import OCF_ERR_INSTALLED, OCF_NOT_RUNNING, REFUSALS, ActionResult
from hashelld.model.ids import NodeId, ResourceId
from hashelld.model.resource import Agent


STANDARDS = ("ocf", "systemd", "lsb", "service", "heartbeat", "stonith")
_UNMARKED = frozenset(Agent("ocf", ocf.OWN_PROVIDER, name) for name in ("Process", "Check", "Track", "Vrrp"))
"""These agents name their sign themselves, or only call the user's scripts."""
_LEAVING = frozenset({"start", "promote", "demote", "notify", "migrate_from", "reload", "reload-agent"})
"""Operations that may start a server. Not the monitor: the end of what it leaves would make it run again."""


def invocation(action: Action, node: NodeId, around: Surroundings, exists: Exists = exists_nowhere) -> Invocation:
    """What to execute for an action on this node; raises AgentRefused if it cannot or must not be executed."""
    if (row := never_run(action.agent)) is not None and _standard(action, exists) in STANDARDS:
        raise AgentRefused(row.text, rc=OCF_ERR_INSTALLED)
    match _standard(action, exists):
        case "ocf":
            return ocf.invocation(action, node, around)
        case "systemd":
            return systemd.invocation(action, node, around)
        case "lsb":
            return lsb.invocation(action, node, around)
        case "heartbeat":
            return heartbeat.invocation(action, node, around, exists)
        case "stonith":
            return fence.invocation(action, node, around)
        case unknown:
            raise AgentRefused(
                f"unknown agent class {unknown!r}: use one of {', '.join(STANDARDS)}", rc=OCF_ERR_INSTALLED
            )


def interpret(action: Action, rc: int, stdout: str, stderr: str, exists: Exists = exists_nowhere) -> tuple[int, str]:
    """Translate an agent's result into an OCF code and, if the code is not the expected one, a reason."""
    match _standard(action, exists):
        case "systemd":
            return systemd.interpret(action, rc, stdout, stderr)
        case "lsb":
            return lsb.interpret(action, rc, stdout, stderr)
        case "heartbeat":
            return heartbeat.interpret(action, rc, stdout, stderr)
        case "stonith":
            return fence.interpret(action, rc, stdout, stderr)
        case _:
            return ocf.interpret(action, rc, stdout, stderr)


def last_words(action: Action, stdout: str, stderr: str) -> str:
    """The part of an agent's output that may say why it has failed."""
    if action.agent is not None and action.agent.standard == "stonith":
        return fence.reason_of(action.agent, stdout, stderr)
    return ocf.last_words(stdout, stderr)


def refusal_of(action: Action, rc: int | None, stdout: str, stderr: str, exists: Exists) -> tuple[int, str] | None:
    """The code and the words of a script that has refused to work. systemd always tells the state of a unit."""
    if not rc or _standard(action, exists) in ("systemd", "stonith"):
        return None
    code, _ = interpret(action, rc, stdout, stderr, exists)
    return (code, ocf.last_words(stdout, stderr)) if code in REFUSALS else None


def sign_of(action: Action, result: ActionResult, stdout: str, exists: Exists = exists_nowhere) -> Sign | None:
    """What to watch until the next monitor, after one with this result and output."""
    if result.is_failed or result.rc == OCF_NOT_RUNNING:
        return None
    match _standard(action, exists):
        case "systemd":
            return process_sign(stdout, systemd.PID_PREFIX)
        case "ocf" if action.agent == ADDRESS:
            return address_sign(stdout)
        case "ocf":
            return process_sign(stdout, ocf.PID_PREFIX) or marked_sign(action, exists)
        case _:
            return marked_sign(action, exists)


def marked_sign(action: Action, exists: Exists) -> MarkedSign | None:
    """What to watch of a resource whose monitor names nothing."""
    is_script = _standard(action, exists) in ("ocf", "lsb", "heartbeat")
    if not is_script or action.agent in _UNMARKED:
        return None
    if address_parameter(action.agent) is not None:  # It leaves only a program that announces the address, and ends.
        return None
    return MarkedSign(pid_files(action.parameters))


def is_unit(action: Action, exists: Exists) -> bool:
    """Does systemd carry out this action?"""
    return _standard(action, exists) == "systemd"


def fails_only_when_down(action: Action, exists: Exists) -> bool:
    """Does this monitor only look whether the server is there? It reports a crash as an error."""
    return is_unit(action, exists) or action.agent == ocf.PROCESS


def marked_as(action: Action, exists: Exists) -> ResourceId | None:
    """The resource whose mark the agent of this action gets, if it gets one."""
    return action.resource if action.operation in _LEAVING and marked_sign(action, exists) else None


def _standard(action: Action, exists: Exists) -> str:
    """The agent's class. `service:NAME` means an init script if there is one, otherwise a systemd unit."""
    assert action.agent is not None, action.label
    if action.agent.standard != "service":
        return action.agent.standard
    return "lsb" if exists(f"{lsb.INIT_DIR}/{agent_type(action)}") else "systemd"
