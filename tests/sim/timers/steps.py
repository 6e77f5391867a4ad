"""The sets of timers in simulated clusters."""

from __future__ import annotations

from hashelld.config.file import parse, to_settings
from hashelld.core.settings import Settings


TIMERS = ("keepalive_ms", "warntime_ms", "deadtime_ms", "initdead_ms", "restart_grace_ms")


def settings_of(name: str) -> Settings:
    text = f'[cluster]\ntimers = "{name}"\n[[nodes]]\nname = "n1"\naddresses = ["10.0.0.1"]\n[watchdog]\n'
    return to_settings(parse(text, "/etc/hashell/hashelld.toml", "n1"))


def timers_of(name: str) -> dict[str, int]:
    return {timer: getattr(settings_of(name), timer) for timer in TIMERS}
