"""Heartbeat's timers: their defaults and checks, and their adaptation to hashelld's stricter rules."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final

from hashell.migration.heartbeat.lexer import HA_CF
from hashell.migration.notices import Messages
from hashell.migration.timers import Timers, deadtime_for
from hashelld.model.duration import format_duration
from hashelld.model.wording import listed


KEEPALIVE_DEFAULT_MS: Final = 1_000
DEADTIME_DEFAULT_MS: Final = 30_000
KEEPALIVE_MIN_MS: Final = 10
"""The minimum in hashelld."""
DEADTIME_MIN_MS: Final = 5 * KEEPALIVE_MIN_MS
INITDEAD_ADVISED_MS: Final = 10_000


def timers_of(given: Mapping[str, int | None], messages: Messages) -> Timers:
    """The timers to use. In `given`, a timer is None if it is not in ha.cf."""
    keepalive = _or_default(given["keepalive"], KEEPALIVE_DEFAULT_MS)
    deadtime = _or_default(given["deadtime"], DEADTIME_DEFAULT_MS)
    initdead = _or_default(given["initdead"], _default_initdead(deadtime))
    deadping = given["deadping"]
    _check_limits(keepalive, deadtime, initdead, messages)
    if deadping is not None and deadping <= 2 * keepalive:
        messages.error(HA_CF, f"Ping dead time [{deadping}] is too small compared to keepalive [{keepalive}]")
    if messages.errors:
        return Timers(keepalive_ms=keepalive, warntime_ms=deadtime // 2, deadtime_ms=deadtime, initdead_ms=initdead)
    warntime = _or_default(given["warntime"], deadtime // 2)
    usual = {"keepalive": keepalive, "warntime": warntime, "deadtime": deadtime, "initdead": initdead}
    if missing := [f"{name} {format_duration(span)}" for name, span in usual.items() if given[name] is None]:
        messages.notice(
            HA_CF, f"{listed(missing)}: heartbeat's defaults are used for what the file does not set", warns=False
        )
    keepalive, warntime = _fitted(keepalive, warntime, deadtime, messages)
    longer = deadtime_for(deadtime, keepalive)
    text = f"deadtime {format_duration(deadtime)} becomes {format_duration(longer)}, to tolerate the same pause"
    messages.notice(HA_CF, text, warns=False)
    return Timers(keepalive_ms=keepalive, warntime_ms=warntime, deadtime_ms=longer, initdead_ms=max(initdead, longer))


def _or_default(given: int | None, default_ms: int) -> int:
    return default_ms if given is None else given


def _default_initdead(deadtime_ms: int) -> int:
    if deadtime_ms > 10_000:
        return deadtime_ms
    return 12_000 if deadtime_ms < 6_000 else 2 * deadtime_ms


def _check_limits(keepalive: int, deadtime: int, initdead: int, messages: Messages) -> None:
    if keepalive <= 0:
        messages.error(HA_CF, "keepalive must be more than 0")
    if deadtime <= 2 * keepalive:
        messages.error(
            HA_CF,
            f"Dead time [{deadtime}] is too small compared to keeplive [{keepalive}];"
            " deadtime must be more than twice keepalive (both in ms)",
        )
    elif deadtime < DEADTIME_MIN_MS:
        messages.error(HA_CF, f"deadtime [{deadtime}] is less than the minimum of {DEADTIME_MIN_MS}ms")
    if initdead < deadtime:
        messages.error(HA_CF, f"Initial dead time [{initdead}] is smaller than deadtime [{deadtime}] (both in ms)")
    elif initdead < INITDEAD_ADVISED_MS:
        messages.notice(HA_CF, f"initdead {format_duration(initdead)} is short: a network may need 10s after power-on")


def _fitted(keepalive: int, warntime: int, deadtime: int, messages: Messages) -> tuple[int, int]:
    """Adapt keepalive and warntime so that one lost heartbeat causes no warning, and a warning precedes a loss."""
    if keepalive >= KEEPALIVE_MIN_MS and 2 * keepalive < warntime < deadtime:
        return keepalive, warntime
    slower = max(KEEPALIVE_MIN_MS, keepalive)
    fitted = slower, (2 * slower + deadtime) // 2
    if not 2 * fitted[0] < fitted[1] < deadtime:
        fitted = deadtime // 4, 3 * deadtime // 4
    before = f"keepalive {format_duration(keepalive)}, warntime {format_duration(warntime)}"
    after = f"keepalive {format_duration(fitted[0])}, warntime {format_duration(fitted[1])}"
    messages.notice(
        HA_CF,
        f"{before} become {after}: hashelld needs 2 * keepalive < warntime < deadtime, and keepalive of at least 10ms",
        warns=False,
    )
    return fitted
