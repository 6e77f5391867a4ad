"""The timers of a new cluster, and what `cluster init` says of them."""

from __future__ import annotations

from hashell.cluster.config_files import Tables
from hashelld.config.timers import INIT_TIMERS, OFFERED_TIMERS, TIMER_SETS, TimerSet


def timer_settings(name: str | None) -> Tables:
    """The keys for hashelld.toml: the name of a chosen set, or the values of the usual one."""
    return {"cluster": TIMER_SETS[INIT_TIMERS].written_out if name is None else {"timers": name}}


def timers_text(timers: TimerSet) -> str:
    """The name of the set, the pause that is tolerated, the time of a failover, and the other sets."""
    sets = [(one.deadtime_ms, name) for name, one in OFFERED_TIMERS.items()]
    same = (f"'{name}'" for name, one in OFFERED_TIMERS.items() if one.written_out == timers.written_out)
    others = {
        "Quicker": [f"{name} ({span_ms / 1000:g} s)" for span_ms, name in sets if span_ms < timers.deadtime_ms],
        "Slower": [f"{name} ({span_ms / 1000:g} s)" for span_ms, name in sets if span_ms > timers.deadtime_ms],
    }
    named = " ".join(f"{kind} timers: {', '.join(names)}." for kind, names in others.items() if names)
    return (
        f"The cluster has the timers {next(same, 'of its hashelld.toml')}.\n"
        f"A pause of a machine or the network is tolerated for {timers.pause_ms / 1000:g} s.\n"
        f"A failover takes {timers.deadtime_ms / 1000:g} s (deadtime), plus the time to fence and to start services.\n"
        f"{named}\nTo change them: hashell cluster reconfigure --timers NAME"
    )
