"""Keeps a stream of cleanups from starving the DC.

A plan waits for the answers to a cleanup, and then has to probe before it starts anything. So cleanups that keep coming
would put off every recovery and every fencing for ever. Only repeats can keep coming. A few go to the nodes at once. If
the DC has not come to rest after these, further ones wait, and then go together.

One that waits would be lost with this DC, so the shell is told that it is only queued. Any other cleanup never waits.
"""

from __future__ import annotations

from collections.abc import Collection
from typing import Final, TypeAlias

from hashelld.core.dc.controller import Controller
from hashelld.core.dc.plans.pace import CLEANUP_WAIT_MS
from hashelld.core.dc.summary import Phase
from hashelld.core.state import NodeState
from hashelld.model.ids import Millis, NodeId, ResourceId


_Cleanup: TypeAlias = tuple[ResourceId | None, tuple[NodeId, ...], str]
"""Resource, nodes and kind."""

FEW: Final = 5
"""So many repeats never wait. Nor do further ones while plans would still wait for the first."""
PAUSE_MS: Final[Millis] = 5_000
"""The DC gets this time between two rounds of cleanups, and more until it has planned and probed. It sets a pace."""
HELD_MAX_MS: Final[Millis] = 60_000
"""No cleanup waits longer: it may be the cure for what keeps the DC busy. It is a time for people."""


class Cleanups:
    """The cleanups that shells have asked of one DC."""

    def __init__(self, state: NodeState, controller: Controller) -> None:
        self._state, self._controller = state, controller
        self._held: dict[_Cleanup, None] = {}
        self._asked_ms: dict[_Cleanup, Millis] = {}
        """When each was last asked for, within `HELD_MAX_MS`."""
        self._rounds = 0
        """How often repeats were ordered since the DC was last at rest."""
        self._first_ms: Millis = 0
        self._last_ms: Millis = 0

    def on_request(
        self, now: Millis, resources: Collection[ResourceId | None], nodes: tuple[NodeId, ...], kind: str
    ) -> bool:
        """Order these cleanups, now or as soon as they may go; see `Controller.clean_up`. Does one have to wait?"""
        self._asked_ms = {one: at_ms for one, at_ms in self._asked_ms.items() if now < at_ms + HELD_MAX_MS}
        for resource in resources:
            if (resource, nodes, kind) in self._asked_ms:
                self._held[resource, nodes, kind] = None
            else:
                self._controller.clean_up(now, resource, nodes, kind)
            self._asked_ms[resource, nodes, kind] = now
        self.on_time(now)
        return any((resource, nodes, kind) in self._held for resource in resources)

    def on_time(self, now: Millis) -> None:
        """Order those that wait, if their time has come. A node that has gone meanwhile is left out."""
        state, controller = self._state, self._controller
        if self._rounds and (controller.phase(now) is Phase.IDLE or now >= self._last_ms + HELD_MAX_MS):
            self._rounds = 0
        if not self._held or now < self._due_ms(now):
            return
        if not self._rounds:
            self._first_ms = now
        held, self._held = self._held, {}
        self._rounds, self._last_ms = self._rounds + 1, now
        for resource, nodes, kind in held:
            joined = tuple(node for node in nodes if node == state.node or controller.nodes.is_joined(node))
            controller.clean_up(now, resource, joined, kind)

    def deadline(self, now: Millis) -> Millis | None:
        """When those that wait may go."""
        return max(self._due_ms(now), now) if self._held else None

    def _due_ms(self, now: Millis) -> Millis:
        if self._rounds < FEW or now < self._first_ms + self._state.settings.patience_ms(CLEANUP_WAIT_MS):
            return now
        is_deciding = self._controller.nodes.needs_plan or self._controller.orders.has_probes
        return self._last_ms + (HELD_MAX_MS if is_deciding else PAUSE_MS)
