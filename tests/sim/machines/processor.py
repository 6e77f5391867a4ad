"""A daemon that gets only a part of a processor: each event costs time, so work that piles up makes more work wait.

The costs are those of real daemons with 150 resources on a slow machine. Heartbeats are still sent in time.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable
from typing import Final

from hashelld.core.effects import Effect, RunAgent, Send
from hashelld.core.events import AgentEnded, Event, Woken
from hashelld.model.ids import Millis
from hashelld.wire.peer import Envelope, Join, JoinRequest, Picture, Status
from tests.sim.machines.timeline import Timeline


_EVENT_MS: Final = 0.4
_MESSAGE_MS: Final = 0.8
_WHOLE_STATUS_MS: Final = 2.5
_EFFECT_MS: Final[dict[type, float]] = {Send: 0.2, RunAgent: 0.3}
_AGENT_MS: Final = 4.0
PLAN_MS_PER_OBJECT: Final = 0.6


class Processor:
    """The queues of one loop. As in the daemon, timers and other threads go first, and agents and peers take turns."""

    def __init__(self, timeline: Timeline, percent: Callable[[], int], handle: Callable[[Event | Envelope], None]):
        self._timeline, self._percent, self._handle = timeline, percent, handle
        self._inbox: deque[Event | Envelope] = deque()
        self._agents: deque[Event | Envelope] = deque()
        self._peers: deque[Event | Envelope] = deque()
        self._turns = deque((self._agents, self._peers))
        self._spent_ms = 0.0
        self.is_busy = False

    def put(self, item: Event | Envelope) -> None:
        """Handle an item when its turn has come."""
        if isinstance(item, Envelope):
            self._peers.append(item)
        elif isinstance(item, AgentEnded):
            self._agents.append(item)
        elif not (isinstance(item, Woken) and item in self._inbox):
            self._inbox.append(item)
        if not self.is_busy:
            self._go_on()

    def charge(self, effects: list[Effect]) -> None:
        """The item that is being handled has these effects."""
        if self.is_busy:
            self._spent_ms += sum(_EFFECT_MS.get(type(effect), 0) for effect in effects)

    def _go_on(self) -> None:
        self._turns.rotate()
        queue = self._inbox or self._turns[0] or self._turns[1]
        self.is_busy = bool(queue)
        if queue:
            self._spent_ms = _cost_ms(queue[0])
            self._handle(queue.popleft())
            self._timeline.after(stretched_ms(self._spent_ms, self._percent()), self._go_on)


def stretched_ms(cpu_ms: float, percent: int) -> Millis:
    """How long work takes with this part of a processor; 0 stands for a machine on which it takes no time."""
    return round(cpu_ms * 100 / percent) if percent else 0


def _cost_ms(item: Event | Envelope) -> float:
    if isinstance(item, Envelope):
        return _WHOLE_STATUS_MS if isinstance(item.body, Join | JoinRequest | Status | Picture) else _MESSAGE_MS
    return _AGENT_MS if isinstance(item, AgentEnded) else _EVENT_MS
