"""The named sets of timers: `timers` in [cluster] of hashelld.toml, and --timers of the shell."""

from __future__ import annotations

from typing import Final

import msgspec

from hashelld.model.duration import parse_duration


class TimerSet(msgspec.Struct, frozen=True, kw_only=True):
    """Defaults for the keys of [cluster] with the same names, and for `timeout` of [watchdog]."""

    purpose: str
    keepalive: str
    warntime: str
    deadtime: str
    initdead: str = "10s"
    watchdog_timeout: str = "5s"

    @property
    def deadtime_ms(self) -> int:
        """A silent node is lost after this time."""
        return parse_duration(self.deadtime) or 0

    @property
    def pause_ms(self) -> int:
        """A pause or a gap of this length never loses a node: a beat and its echo each take up to `keepalive`."""
        return self.deadtime_ms - 2 * (parse_duration(self.keepalive) or 0)

    @property
    def written_out(self) -> dict[str, str]:
        """The keys of [cluster] that say the same to a daemon that does not know the name of the set."""
        return {key: getattr(self, key) for key in TIMER_KEYS}


RESTART_GRACE_MS: Final = 3_000
"""The default of `restart_grace`, unless `deadtime` is longer."""
DEFAULT_TIMERS: Final = "default"
"""For a file that names no timers. The word is accepted but not offered, because `cluster init` chooses other ones."""
INIT_TIMERS: Final = "standard"
"""What `cluster init` writes."""
TIMER_KEYS: Final = ("keepalive", "warntime", "deadtime", "initdead")
OFFERED_TIMERS: Final = {
    "fast": TimerSet(purpose="real machines on a quiet LAN", keepalive="20ms", warntime="60ms", deadtime="120ms"),
    "lan": TimerSet(purpose="a LAN", keepalive="100ms", warntime="300ms", deadtime="600ms"),
    INIT_TIMERS: TimerSet(
        purpose="machines and networks that pause for up to 2 s",
        keepalive="200ms",
        warntime="1s",
        deadtime="3s",
        initdead="30s",
        watchdog_timeout="6s",
    ),
    "vm": TimerSet(
        purpose="virtual machines that pause for up to 5 s",
        keepalive="250ms",
        warntime="2s",
        deadtime="6s",
        initdead="30s",
        watchdog_timeout="12s",
    ),
    "cloud": TimerSet(
        purpose="clouds that pause machines for up to 30 s",
        keepalive="1s",
        warntime="10s",
        deadtime="35s",
        initdead="2min",
        watchdog_timeout="70s",
    ),
}
"""The sets that help and messages name, the quickest first."""
TIMER_SETS: Final = {DEFAULT_TIMERS: OFFERED_TIMERS["lan"], **OFFERED_TIMERS}
"""The values of a released set never change: an upgraded node would have other timers than its peers, and not join."""
