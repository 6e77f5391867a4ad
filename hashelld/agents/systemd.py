"""systemd units (`systemd:UNIT`), controlled through systemctl.

While the cluster runs a unit, drop-ins tell systemd not to restart it, and to stop it after hashelld when the machine
shuts down: only the cluster knows the order in which resources move away.

The exit code of systemctl only says that a job is done. A start is done when the program was forked, or when a
condition was not met; a stop is done when systemd has given up. So the state of the unit afterwards decides.

A start fails if the unit is masked, has reached its start limit, or has an unmet condition or dependency. A stop fails
if a mount is busy or a process remains, but not for a failed `ExecStop=` alone. With `KillMode=process` or `none`, only
the main process counts.

The stop of a socket, timer or path also stops the service that it has activated, unless that is a resource itself. A
probe that finds this service running without its trigger reports a failure. The stop of a target stops only its
`PartOf=` units.
"""

from __future__ import annotations

import re
from typing import Final

from hashelld.agents import systemd_scripts
from hashelld.agents.kinds import (
    AgentRefused,
    Invocation,
    Surroundings,
    agent_type,
    base_environment,
    checked_environment,
    file_name,
    tail,
)
from hashelld.agents.systemd_results import dependency_text, is_at_start_limit, properties_of, result_text
from hashelld.model.action import Action
from hashelld.model.agents.units import FOLLOWS_UNIT, unit_name
from hashelld.model.history import (
    OCF_ERR_GENERIC,
    OCF_ERR_INSTALLED,
    OCF_ERR_UNIMPLEMENTED,
    OCF_NOT_RUNNING,
    OCF_OK,
)
from hashelld.model.ids import NodeId


SYSTEMCTL: Final = "/usr/bin/systemctl"
PID_PREFIX: Final = "MainPID="
STOPPING_PREFIX: Final = "StoppingPID="
"""A stop names the main process before it acts, because systemd forgets one that it has given up on."""
_NO_SUCH_UNIT: Final = 5
_SHELL: Final = "/bin/sh"
_ALIVE: Final = frozenset({"active", "reloading", "refreshing"})
_MONITORS: Final = ("monitor", "status")
_STATES: Final = {"failed": "the unit has failed", "inactive": "the unit has stopped"}
_FAILED_JOB: Final = re.compile(r"Job for \S+ failed|Job failed")


def invocation(action: Action, node: NodeId, around: Surroundings) -> Invocation:
    """A script for start, stop and monitor, and `systemctl reload UNIT`."""
    unit = unit_name(file_name(agent_type(action), "unit"))
    argv: tuple[str, ...]
    if action.operation == "reload":
        argv = (SYSTEMCTL, action.operation, unit)
    else:
        argv = (_SHELL, "-c", _script(action), action.operation, unit, str(action.timeout_ms))
        argv += ("continue",) if FOLLOWS_UNIT in action.meta else ()
    return Invocation(
        argv=argv, environment=checked_environment(base_environment(node, around)), timeout_ms=action.timeout_ms
    )


def is_at_work(action: Action, stdout: str) -> bool:
    """Has the script ended while systemd goes on with a start or stop for which the user has set no timeout?"""
    return FOLLOWS_UNIT in action.meta and stdout.rstrip().endswith(systemd_scripts.WORKING)


def interpret(action: Action, rc: int, stdout: str, stderr: str) -> tuple[int, str]:
    """Translate the unit's state into an OCF code. Stopping a unit that does not exist succeeds."""
    unit = unit_name(agent_type(action))
    shown = properties_of(stdout)
    if action.operation in _MONITORS:
        if rc != 0 or not shown.get("ActiveState"):
            return OCF_ERR_GENERIC, tail(stderr) or "systemctl did not report the unit's state"
        return _interpret_state(action, unit, shown)
    if rc == 0:
        return OCF_OK, ""
    if action.operation == "start" and shown.get("ActiveState"):
        return _failed_start(unit, shown, _complaint(stderr))
    if action.operation == "stop" and (remains := _remains(shown)):
        cause = ": target is busy" if "Busy" in shown else f". {_complaint(stderr)}"
        return OCF_ERR_GENERIC, tail(f"{remains} after the stop{cause}")
    reason = _complaint(stderr) or f"systemd could not {action.operation} {unit}"
    return (OCF_ERR_INSTALLED if rc == _NO_SUCH_UNIT else OCF_ERR_GENERIC), reason


def _script(action: Action) -> str:
    if action.operation == "start":
        return systemd_scripts.START
    if action.operation == "stop":
        return systemd_scripts.STOP
    if action.operation not in _MONITORS:
        raise AgentRefused(f"systemd units do not support the operation {action.operation!r}", rc=OCF_ERR_UNIMPLEMENTED)
    is_run_by_cluster = action.interval_ms > 0 and action.expected_rc == OCF_OK
    return systemd_scripts.MONITOR if is_run_by_cluster else systemd_scripts.PROBE


def _failed_start(unit: str, shown: dict[str, str], complaint: str) -> tuple[int, str]:
    if shown.get("LoadState") == "not-found":
        return OCF_ERR_INSTALLED, f"unit {unit} does not exist"
    if shown.get("LoadState") == "masked":
        return OCF_ERR_INSTALLED, f"unit {unit} is masked: run systemctl unmask {unit}"
    if is_at_start_limit(shown) or shown.get("Result") == "start-limit-hit":
        return OCF_ERR_GENERIC, f"reached systemd's start limit: wait, or run systemctl reset-failed {unit}"
    if reason := dependency_text(shown) or complaint or result_text(shown):
        return OCF_ERR_GENERIC, tail(reason)
    if shown.get("Type") == "oneshot":
        what = "is not active after its start: it needs RemainAfterExit=yes, and its conditions must be met"
    elif unit.endswith(".service"):
        what = "is not active: its program has ended or forks without Type=forking, or a condition is not met"
    else:
        what = "is not active after its start: a condition may not be met"
    return OCF_ERR_GENERIC, f"{unit} {what}"


def _interpret_state(action: Action, unit: str, shown: dict[str, str]) -> tuple[int, str]:
    active, sub = shown["ActiveState"], shown.get("SubState", "")
    if active in _ALIVE:
        return OCF_OK, ""  # Also if its file has been removed.
    is_probe = action.interval_ms == 0
    state = _STATES.get(active, f"{active} ({sub})")
    if "Restarting" in shown or (active == "activating" and not sub.startswith("auto-restart")):
        return OCF_OK, state
    if not is_probe:
        state = result_text(shown) or state
    if active in ("activating", "deactivating"):
        # It still runs, or systemd is about to start it again: a probe must not call this stopped. For a recurring
        # monitor it is a failure.
        return (OCF_OK if is_probe else OCF_ERR_GENERIC), state
    if is_probe and shown.get("Job", "") not in ("", "0"):
        return OCF_OK, f"{state}, but systemd is about to start it"
    if remains := _remains(shown):
        return OCF_ERR_GENERIC, tail(f"{state}, but {remains}")
    if shown.get("LoadState") == "not-found":
        return OCF_ERR_INSTALLED, f"unit {unit} does not exist"
    if action.expected_rc == OCF_NOT_RUNNING:
        return OCF_NOT_RUNNING, ""
    return (OCF_ERR_GENERIC if active == "failed" and not is_probe else OCF_NOT_RUNNING), state


def _remains(shown: dict[str, str]) -> str:
    """What still runs of a unit that should not; empty if nothing does."""
    if running := shown.get("Running", "").split():
        return f"systemd still runs {', '.join(running)}"
    if left := shown.get("Left", "").split():
        return f"processes of {', '.join(left)} still run"
    return ""


def _complaint(stderr: str) -> str:
    """What systemctl says about a failure. Its further lines only tell where to read more.

    Empty if it only says that the job has failed: the result of the unit says more.
    """
    lines = (tail(line) for line in stderr.splitlines() if not line.startswith("Warning: "))
    first = next(filter(None, lines), "")
    return "" if _FAILED_JOB.match(first) else first
