"""The operations of a resource of rgmanager: its checks, and timeouts, of which rgmanager enforced none."""

from __future__ import annotations

from typing import Final

from hashell.migration.objects import operation
from hashell.migration.tags import Tag
from hashelld.model.duration import parse_duration
from hashelld.model.resource import Agent, Operation


_INTERVAL_S: Final = 10
_USUAL_S: Final = 120
_TIMEOUTS_S: Final = {
    "Address": 20,
    "Filesystem": 60,
    "drbd": 240,
    "SAPInstance": 240,
    "SAPDatabase": 1_800,
    **dict.fromkeys(("oracle", "db2", "VirtualDomain", "Xen"), 300),
}
"""For start and stop; not less than the agents advise. A stop that takes longer gets the node fenced."""
_WAITS: Final = {"start": "startup_wait", "stop": "shutdown_wait"}


def operations_of(
    tag: Tag | None, agent: Agent, *, stays_stopped: bool, migrates: bool = False
) -> tuple[Operation, ...]:
    """Start, stop and monitor. `stays_stopped`: it is not recovered after a failure. `tag` is None for an addition."""
    usual_s = _TIMEOUTS_S.get(agent.type, _USUAL_S) if agent.standard == "ocf" else _USUAL_S
    start_s, stop_s = (_timeout_s(tag, name, usual_s) if tag else usual_s for name in ("start", "stop"))
    fences = {"on_fail": "fence"} if tag and tag.take_switch("self_fence") else {}
    check = _check(tag) if tag else None
    interval_s = (_seconds(check, "interval") if check else 0) or _INTERVAL_S
    options = {
        "timeout": f"{_longer_s(check, 'timeout', 20 if agent.type == 'Address' else 90)}s",
        **({"on_fail": "stop"} if stays_stopped else {}),
        **(_depth(tag, check) if tag and check else {}),
    }
    more = ("promote", "demote") if agent.type == "drbd" else ("migrate_to", "migrate_from") if migrates else ()
    monitors = [operation("monitor", interval=f"{interval_s}s", **options)]
    if agent.type == "drbd":  # Each role needs a monitor with an interval of its own.
        monitors.append(operation("monitor", interval=f"{interval_s + 1}s", role="Promoted", **options))
    return (
        operation("start", interval="0", timeout=f"{start_s}s"),
        operation("stop", interval="0", timeout=f"{stop_s}s", **fences),
        *(operation(name, interval="0", timeout=f"{usual_s}s") for name in more),
        *monitors,
    )


def _timeout_s(tag: Tag, name: str, usual_s: int) -> int:
    timeout_s = _longer_s(tag, _WAITS[name], usual_s)
    for action in (action for action in tag.all("action") if action.get("name") == name):
        longer_s = _longer_s(action, "timeout", timeout_s)
        if longer_s > timeout_s:
            action.take("name")
        action.ignore("the operation gets more time than this", "name")
        timeout_s = longer_s
    return timeout_s


def _longer_s(tag: Tag | None, key: str, usual_s: int) -> int:
    """A time of the file counts only if it is longer than the usual one."""
    if tag is None or parse_duration(tag.get(key)) is None:
        return usual_s
    tag.ignore("the operation gets more time than this", key)
    return _seconds(tag, key) if (parse_duration(tag.get(key)) or 0) > usual_s * 1000 else usual_s


def _check(tag: Tag) -> Tag | None:
    """The action of the simple check. Today's agents have deeper checks of their own."""
    checks = [action for action in tag.all("action") if action.get("name") in ("status", "monitor")]
    chosen = next((one for one in reversed(checks) if one.get("depth") in ("", "0", "*")), None)
    chosen = chosen or next(iter(checks), None)
    for one in checks:
        if one is not chosen:
            one.entry.notice("the resource gets one monitor; this further check is left out", whole=True)
        elif parse_duration(one.get("interval")) == 0:
            one.entry.notice(
                f"the check was switched off; the resource gets a monitor every {_INTERVAL_S}s", whole=True
            )
        else:
            one.take("name")
    return chosen


def _depth(tag: Tag, check: Tag) -> dict[str, str]:
    """Filesystem also reads at level 10 and writes at 20. The latter would fail on a share or a read-only mount."""
    if check.get("depth") in ("10", "20") and tag.name == "fs" and "ro" not in tag.get("options").split(","):
        return {"OCF_CHECK_LEVEL": check.take("depth")}
    if check.get("depth") not in ("0", "*"):
        check.notice("depth", "the monitor is the agent's simple check; for a deeper one, see its OCF_CHECK_LEVEL")
    check.ignore("the monitor is the agent's simple check", "depth")
    return {}


def _seconds(tag: Tag, key: str) -> int:
    span_ms = parse_duration(tag.get(key))
    if span_ms:
        tag.take(key)
    return (span_ms or 0) // 1000
