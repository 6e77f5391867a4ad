"""Says in plain words why a unit has failed, from the properties that the scripts print.

Everybody who sees the status reads these words. So they have nothing from the unit's journal or command lines.
"""

from __future__ import annotations

from typing import Final


EXITED: Final = "exited with"
"""Begins the reasons that say no more than that the program has given up. Shells match the text."""
_RESULTS: Final = {
    "exit-code": f"{EXITED} an error",
    "signal": "killed by a signal",
    "core-dump": "killed by a signal, with a core dump",
    "oom-kill": "killed because it ran out of memory",
    "timeout": "exceeded a timeout of its unit",
    "watchdog": "killed because it did not answer systemd's watchdog",
    "protocol": "did not report that it is ready, or wrote no pid file",
    "resources": "systemd could not set it up",
    "start-limit-hit": "reached systemd's start limit",
    "unit-start-limit-hit": "its service reached systemd's start limit",
    "service-start-limit-hit": "its service reached systemd's start limit",
    "trigger-limit-hit": "reached systemd's trigger limit",
}
_WITH_NUMBER: Final = {
    "exit-code": f"{EXITED} status {{}}",
    "signal": "killed by signal {}",
    "core-dump": "killed by signal {}, with a core dump",
}


def properties_of(stdout: str) -> dict[str, str]:
    """What a script has printed."""
    return dict(line.split("=", 1) for line in stdout.splitlines() if "=" in line)


def result_text(shown: dict[str, str]) -> str:
    """How the unit's last run has failed; empty if it has not."""
    result = shown.get("Result", "")
    if result in ("", "success", "exec-condition"):
        return ""
    if result in _WITH_NUMBER and shown.get("ExitStatus"):
        return _WITH_NUMBER[result].format(shown["ExitStatus"])
    return _RESULTS.get(result, f"ended with systemd's result {result}")


def dependency_text(shown: dict[str, str]) -> str:
    """Which dependency has prevented the start; empty if none has."""
    if "FailedDependency" not in shown:
        return ""
    if failed := shown["FailedDependency"]:
        return f"its dependency {failed} has failed"
    if inactive := shown.get("InactiveDependencies", "").split():
        return f"a dependency is not active: {', '.join(inactive)}"
    return "a dependency has failed"


def is_at_start_limit(shown: dict[str, str]) -> bool:
    """Has systemd refused to run a failed unit again? It then keeps the result of the last run."""
    return "StartRefused" in shown
