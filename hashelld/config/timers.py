"""The named sets of timers: `timers` in [cluster] of hashelld.toml, and `cluster init --timers`."""

from __future__ import annotations

from typing import Final

import msgspec


class TimerSet(msgspec.Struct, frozen=True, kw_only=True):
    """Defaults for the keys of [cluster] with the same names."""

    purpose: str
    keepalive: str
    warntime: str
    deadtime: str
    initdead: str = "10s"


DEFAULT_TIMERS: Final = "default"
TIMER_SETS: Final = {
    DEFAULT_TIMERS: TimerSet(purpose="most networks", keepalive="100ms", warntime="300ms", deadtime="600ms"),
    "fast": TimerSet(purpose="real machines on a quiet LAN", keepalive="20ms", warntime="60ms", deadtime="120ms"),
}
"""The values of a released set never change: an upgraded node would have other timers than its peers, and not join."""
