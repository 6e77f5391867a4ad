"""The units of a simulated machine, as the daemon's scripts see them. They never fail, but may be slow to stop."""

from __future__ import annotations

from collections.abc import Callable

from hashelld.agents.systemd_scripts import PROBE, START, STOP, WORKING
from hashelld.core.effects import RunAgent
from hashelld.core.events import AgentEnded
from hashelld.model.ids import Millis
from tests.sim.machines.timeline import Timeline


class Systemd:
    """Of a unit that is not in `stop_ms`, only the probe is simulated."""

    def __init__(self, timeline: Timeline) -> None:
        self._timeline = timeline
        self.stop_ms: dict[str, Millis] = {}
        """How long each unit takes to stop."""
        self.active: set[str] = set()
        self.stopping: dict[str, Millis] = {}
        """When the stops under way end."""

    def takes(self, effect: RunAgent, report: Callable[[AgentEnded], None]) -> bool:
        """Run the script, if it is one for a unit."""
        unit = next((word for word in effect.argv if word in self.stop_ms), "")
        if not unit and PROBE not in effect.argv:
            return False
        if START in effect.argv:
            self.active.add(unit)
        state = "active" if unit in self.active else "inactive"
        span_ms, ended = 1, AgentEnded(run=effect.run, rc=0, stdout=f"ActiveState={state}")
        if STOP in effect.argv and unit in self.active:
            span_ms, ended = self._stop(unit, effect)
        self._timeline.after(span_ms, lambda: report(ended))
        return True

    def _stop(self, unit: str, effect: RunAgent) -> tuple[Millis, AgentEnded]:
        now = self._timeline.now
        left_ms = max(1, self.stopping.setdefault(unit, now + self.stop_ms[unit]) - now)
        if effect.argv[-1] == "continue" and (turn_ms := int(effect.argv[-2]) // 3 + 700) < min(
            left_ms, effect.timeout_ms
        ):
            return turn_ms, AgentEnded(run=effect.run, rc=1, stdout=WORKING)
        if effect.timeout_ms <= left_ms:
            return effect.timeout_ms, AgentEnded(run=effect.run, rc=None)
        self.active.remove(unit)
        del self.stopping[unit]
        return left_ms, AgentEnded(run=effect.run, rc=0)

    def power_off(self) -> None:
        """Nothing runs any more."""
        self.active.clear()
        self.stopping.clear()
