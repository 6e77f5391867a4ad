"""The timers of an imported cluster.

One rule holds for every kind: hashelld tolerates a pause as long as the silence after which the old cluster gave a node
up. With less, it would fence a node, or take its services over, for a pause that used to be harmless.

`deadtime` is that pause plus twice `keepalive`.
"""

from __future__ import annotations

from typing import Final

import msgspec

from hashell.cluster.config_files import timer_set_in
from hashelld.config.timers import DEFAULT_TIMERS, INIT_TIMERS, TIMER_KEYS, TIMER_SETS
from hashelld.model.duration import format_duration


_KEEPALIVE_MS: Final = 200
"""As `cluster init` writes it."""
_INITDEAD_MS: Final = 10_000
_QUICKER: Final = (INIT_TIMERS, "lan", "fast")


class Timers(msgspec.Struct, frozen=True, kw_only=True):
    """The timers in milliseconds."""

    keepalive_ms: int
    warntime_ms: int
    deadtime_ms: int
    initdead_ms: int

    @property
    def settings(self) -> dict[str, str]:
        """The keys of [cluster] in hashelld.toml."""
        return {key: format_duration(getattr(self, f"{key}_ms")) for key in TIMER_KEYS}


def deadtime_for(pause_ms: int, keepalive_ms: int) -> int:
    """The shortest deadtime that tolerates this pause; the inverse of `TimerSet.pause_ms`."""
    return pause_ms + 2 * keepalive_ms


def tolerating(pause_ms: int, initdead_ms: int = 0) -> Timers:
    """Timers for a cluster whose own have no counterparts. They are never quicker than those of a file without any."""
    pause_ms = max(pause_ms, TIMER_SETS[DEFAULT_TIMERS].pause_ms)
    keepalive_ms = min(_KEEPALIVE_MS, pause_ms // 4)
    deadtime_ms = deadtime_for(pause_ms, keepalive_ms)
    return Timers(
        keepalive_ms=keepalive_ms,
        warntime_ms=deadtime_ms // 2,
        deadtime_ms=deadtime_ms,
        initdead_ms=max(_INITDEAD_MS, 2 * deadtime_ms, initdead_ms),
    )


def timers_line(toml: str) -> str:
    """What the timers of this hashelld.toml mean, and the command for quicker ones."""
    timers = timer_set_in(toml)
    text = (
        f"A pause of {timers.pause_ms / 1000:g} s is tolerated; a node is lost after {timers.deadtime_ms / 1000:g} s."
    )
    for name in _QUICKER:
        if (quicker_ms := TIMER_SETS[name].deadtime_ms) < timers.deadtime_ms:
            return f"{text} For {quicker_ms / 1000:g} s: hashell cluster reconfigure --timers {name}"
    return text
