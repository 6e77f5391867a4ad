"""From the end of an agent to the result that is recorded and answered."""

from __future__ import annotations

from typing import Final

import msgspec

from hashelld.agents.classes import interpret, last_words
from hashelld.agents.kinds import Exists, Read, Surroundings
from hashelld.agents.ocf import agent_path, reloadable
from hashelld.cib.digest import restart_digest
from hashelld.core.events import AgentEnded
from hashelld.model.action import FINAL_STOP, Action
from hashelld.model.agents.unsupported import never_run
from hashelld.model.duration import format_duration
from hashelld.model.history import (
    LAST_WORDS,
    OCF_ERR_GENERIC,
    OCF_ERR_INSTALLED,
    OCF_FAILED_PROMOTED,
    OCF_NOT_RUNNING,
    OCF_OK,
    OCF_RUNNING_PROMOTED,
    ActionResult,
    OpStatus,
)
from hashelld.model.ids import NodeId


MERELY_TOLD: Final = frozenset({"notify", "meta-data", "validate-all"})
"""Operations that say nothing about the resource, and whose failures do not count."""
UNRECORDED: Final = MERELY_TOLD | {"on"}
"""These are not kept in the history: an `on` says nothing about the device, but the DC gets the result."""
RELOADS: Final = frozenset({"reload", "reload-agent"})

_BEGINS: Final = frozenset({"start", "migrate_from", "monitor"})
_ALIVE: Final = frozenset({OCF_OK, OCF_RUNNING_PROMOTED, OCF_FAILED_PROMOTED})
_PROBE_FOUND: Final = frozenset({OCF_OK, OCF_NOT_RUNNING, OCF_RUNNING_PROMOTED})


class Began(msgspec.Struct, frozen=True):
    """The beginning of a run: its action, its number among all runs, and its time."""

    action: Action
    call: int
    wall_ms: int


def result_of(began: Began, ended_wall_ms: int, status: OpStatus, rc: int, reason: str = "") -> ActionResult:
    """How a run ended."""
    action = began.action
    result = msgspec.structs.replace(
        local_result(action, began.wall_ms),
        call=began.call,
        status=status,
        rc=rc,
        expected_rc=action.expected_rc,
        reason=reason,
        ended_ms=ended_wall_ms,
        digest=action.digest,
        timeout_ms=action.timeout_ms if status is OpStatus.PENDING else 0,
    )
    return _as_found(action, result)


def result_of_agent(began: Began, ended_wall_ms: int, event: AgentEnded, exists: Exists) -> ActionResult:
    """The result of a run whose agent was started, or should have been."""
    action = began.action
    if event.error:
        result = result_of(began, ended_wall_ms, OpStatus.ERROR, OCF_ERR_INSTALLED, event.error)
    elif event.rc is None:
        words = last_words(action, "", event.stderr)
        reason = f"timed out after {format_duration(action.timeout_ms)}{LAST_WORDS + words if words else ''}"
        result = result_of(began, ended_wall_ms, OpStatus.TIMED_OUT, OCF_ERR_GENERIC, reason)
    else:
        rc, reason = interpret(action, event.rc, event.stdout, event.stderr, exists)
        result = result_of(began, ended_wall_ms, OpStatus.COMPLETE, rc, reason)
    return msgspec.structs.replace(result, duration_ms=event.duration_ms)


def with_reloadable(result: ActionResult, action: Action, around: Surroundings, read: Read) -> ActionResult:
    """Add which parameters the agent can reload, to a result that tells with which parameters the resource runs."""
    is_ocf = action.agent is not None and action.agent.standard == "ocf"
    is_beginning = action.operation in _BEGINS and not action.interval_ms
    if not is_ocf or not is_beginning or result.is_failed or result.rc not in _ALIVE:
        return result
    names = reloadable(read(agent_path(action, around)) or "")
    if not names:
        return result
    kept = restart_digest(action.agent, action.parameters, names)
    return msgspec.structs.replace(result, restart_digest=kept, restart_params=names)


def local_result(action: Action, wall_ms: int) -> ActionResult:
    """The answer to an action that needs no agent."""
    assert action.resource is not None, action.label
    source, target = action.meta.get("migrate_source"), action.meta.get("migrate_target")
    return ActionResult(
        resource=action.resource,
        operation=action.operation,
        interval_ms=action.interval_ms,
        started_ms=wall_ms,
        ended_ms=wall_ms,
        is_final=FINAL_STOP in action.meta,
        migrate_source=None if source is None else NodeId(source),
        migrate_target=None if target is None else NodeId(target),
    )


def rc_without_agent(action: Action, *, is_running: bool) -> int | None:
    """Without an agent: a fencing device is stopped by not using it, and probed in memory. None: an agent has to run.

    A removed resource of which nothing is remembered does not run here either. An agent that hashelld never runs has
    nothing to stop, and a failure would have this node fenced.
    """
    if action.agent is None:
        return OCF_OK if action.operation == "stop" else OCF_NOT_RUNNING
    if action.operation == "stop" and never_run(action.agent) is not None:
        return OCF_OK
    if action.agent.standard != "stonith":
        return None
    if action.operation == "stop":
        return OCF_OK
    if action.is_probe:
        return OCF_OK if is_running else OCF_NOT_RUNNING
    return None


def _as_found(action: Action, result: ActionResult) -> ActionResult:
    """A probe that finds the resource running has not failed, whatever was expected."""
    if action.is_probe and result.status is OpStatus.COMPLETE and result.rc in _ALIVE:
        return msgspec.structs.replace(result, expected_rc=result.rc)
    return result


def as_heard(result: ActionResult) -> ActionResult:
    """The answer to a notification: it was delivered. What the agent made of it is in the log."""
    return msgspec.structs.replace(result, status=OpStatus.COMPLETE, expected_rc=result.rc)


def is_same_outcome(one: ActionResult, other: ActionResult) -> bool:
    """Did two runs of a monitor end alike? The words of a failure may differ; a success has words if it is degraded."""
    is_alike = (one.status, one.rc, one.expected_rc) == (other.status, other.rc, other.expected_rc)
    return is_alike and (one.is_failed or bool(one.reason) == bool(other.reason))


def is_probe_answer(result: ActionResult) -> bool:
    """Did a probe find the resource running or stopped? Whatever the plan assumed, that is no failure."""
    return result.is_probe and result.status is OpStatus.COMPLETE and result.rc in _PROBE_FOUND


def fields_of(result: ActionResult) -> dict[str, object]:
    """What the log says about a result."""
    fields: dict[str, object] = {"rc": result.rc, "duration_ms": result.duration_ms}
    return fields | ({"reason": result.reason} if result.reason else {})
