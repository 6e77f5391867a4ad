"""systemd units (`systemd:UNIT`), controlled through systemctl.

While the cluster runs a unit, a drop-in tells systemd not to restart it, and to stop it after hashelld when the machine
shuts down: only the cluster knows the order in which resources move away.
"""

from __future__ import annotations

from typing import Final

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
from hashelld.model.action import Action
from hashelld.model.history import (
    OCF_ERR_GENERIC,
    OCF_ERR_INSTALLED,
    OCF_ERR_UNIMPLEMENTED,
    OCF_NOT_RUNNING,
    OCF_OK,
)
from hashelld.model.ids import NodeId


SYSTEMCTL: Final = "/usr/bin/systemctl"
UNIT_SUFFIXES: Final = (".service", ".socket", ".target", ".mount", ".timer", ".path", ".device", ".slice")
PID_PREFIX: Final = "MainPID="
_NO_SUCH_UNIT: Final = 5
_SHELL: Final = "/bin/sh"
_START: Final = """\
folder=/run/systemd/system/$1.d
dropin=$folder/50-hashelld.conf
if [ ! -e "$dropin" ]; then
	mkdir -p "$folder" && printf '%s' "$2" >"$dropin" && systemctl daemon-reload
fi
systemctl start "$1"
rc=$?
if [ $rc -ne 0 ]; then
	rm -f "$dropin" && systemctl daemon-reload
fi
exit $rc
"""
_STOP: Final = """\
dropin=/run/systemd/system/$1.d/50-hashelld.conf
# With the drop-in, systemd would stop the unit only after hashelld, which waits for it.
if [ -e "$dropin" ]; then
	rm -f "$dropin" && systemctl daemon-reload
fi
exec systemctl stop "$1"
"""
_DROPIN: Final = "# Written by hashelld while the cluster runs this unit.\n[Unit]\nBefore=hashelld.service\n"
_DROPIN_OF_SERVICE: Final = f"{_DROPIN}[Service]\nRestart=no\n"
_ALIVE: Final = frozenset({"active", "reloading", "refreshing"})


def invocation(action: Action, node: NodeId, around: Surroundings) -> Invocation:
    """`systemctl start|stop|reload UNIT`, with a drop-in from start to stop, and `systemctl show` for monitor."""
    unit = unit_name(file_name(agent_type(action), "unit"))
    argv: tuple[str, ...]
    if action.operation == "start":
        dropin = _DROPIN_OF_SERVICE if unit.endswith(".service") else _DROPIN
        argv = (_SHELL, "-c", _START, "start", unit, dropin)
    elif action.operation == "stop":
        argv = (_SHELL, "-c", _STOP, "stop", unit)
    elif action.operation == "reload":
        argv = (SYSTEMCTL, action.operation, unit)
    elif action.operation in ("monitor", "status"):
        argv = (SYSTEMCTL, "show", "-p", "ActiveState,SubState,LoadState,MainPID", unit)
    else:
        raise AgentRefused(f"systemd units do not support the operation {action.operation!r}", rc=OCF_ERR_UNIMPLEMENTED)
    return Invocation(
        argv=argv, environment=checked_environment(base_environment(node, around)), timeout_ms=action.timeout_ms
    )


def unit_name(name: str) -> str:
    """The unit's full name: `nginx` becomes `nginx.service`."""
    return name if name.endswith(UNIT_SUFFIXES) else f"{name}.service"


def interpret(action: Action, rc: int, stdout: str, stderr: str) -> tuple[int, str]:
    """Translate the unit's state into an OCF code. Stopping a unit that does not exist succeeds."""
    if action.operation in ("monitor", "status"):
        return _interpret_state(action, rc, stdout, stderr)
    if rc == 0 or (action.operation == "stop" and rc == _NO_SUCH_UNIT):
        return OCF_OK, ""
    return (OCF_ERR_INSTALLED if rc == _NO_SUCH_UNIT else OCF_ERR_GENERIC), tail(stderr) or tail(stdout)


def _interpret_state(action: Action, rc: int, stdout: str, stderr: str) -> tuple[int, str]:
    properties = dict(line.split("=", 1) for line in stdout.splitlines() if "=" in line)
    active, sub, load = (properties.get(name, "") for name in ("ActiveState", "SubState", "LoadState"))
    if rc != 0 or not active:
        return OCF_ERR_GENERIC, tail(stderr) or "systemctl did not report the unit's state"
    if load == "not-found":
        return OCF_ERR_INSTALLED, f"unit {unit_name(agent_type(action))} does not exist"
    if active in _ALIVE:
        return OCF_OK, ""
    is_probe = action.interval_ms == 0
    state = f"{active} ({sub})"
    if active == "activating" and sub != "auto-restart":
        return OCF_OK, state
    if active in ("activating", "deactivating"):
        # It still runs, or systemd is about to start it again: a probe must not call this stopped. For a recurring
        # monitor it is a failure.
        return (OCF_OK if is_probe else OCF_ERR_GENERIC), state
    if active == "failed" and not is_probe:
        return OCF_ERR_GENERIC, state
    return OCF_NOT_RUNNING, state if action.expected_rc != OCF_NOT_RUNNING else ""
