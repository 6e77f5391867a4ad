"""Which faults happen, and how often."""

from __future__ import annotations

import msgspec

from hashelld.model.ids import Millis


class Faults(msgspec.Struct, frozen=True, kw_only=True):
    """Probabilities of faults, and the mean time between disturbances; all off by default."""

    loss: float = 0.0
    """Of a datagram, or of a segment of a stream (which then arrives later)."""
    message_loss: float = 0.0
    duplicate: float = 0.0
    reorder: float = 0.0
    late_for_next_incarnation: float = 0.0
    """A message to a daemon that is down reaches the next one."""
    latency_min_ms: Millis = 0
    """For every datagram and message; 0: nine of ten take a millisecond."""
    latency_max_ms: Millis = 5
    disk_latency_max_ms: Millis = 4
    work_max_ms: Millis = 0
    """For a plan of the DC. Other work takes a tenth of it. 0: all work is done in the loop."""
    agent_fails: float = 0.0
    agent_hangs: float = 0.0
    stop_fails: float = 0.0
    fence_fails: float = 0.0
    lying_disk: float = 0.0
    """A power cut loses writes that were reported as done."""
    has_calamities: bool = False
    """The nemesis also chooses combined disturbances."""
    has_slow_ways: bool = False
    """Sometimes all messages from one node to another take seconds."""
    has_sick_agents: bool = False
    """Sometimes a monitor keeps failing, or a resource is not installed on a machine."""
    disturbed_every_ms: Millis | None = None
    """Mean time between two disturbances of the nemesis; None: there are none."""


NO_FAULTS = Faults()
WORK_MAX_MS = (0, 0, 0, 50, 1_000)
"""Each seed has one of these."""


def random_faults(draw: float) -> Faults:
    """The faults of a seeded run: mostly mild; rough (draw below 0.3), combined (0.6 to 0.9) or slow (from 0.9).

    Half of the mild runs (0.45 to 0.6) have sick agents.
    """
    rough, has_calamities, has_slow_ways = draw < 0.3, 0.6 <= draw < 0.9, draw >= 0.9
    return Faults(
        loss=0.05 if rough else 0.005,
        message_loss=0.01 if rough else 0.001,
        duplicate=0.02 if rough else 0.002,
        reorder=0.02 if rough else 0.002,
        late_for_next_incarnation=0.3,
        latency_max_ms=60 if rough else 10,
        disk_latency_max_ms=40 if rough else 8,
        work_max_ms=WORK_MAX_MS[round(draw * 1_000) % len(WORK_MAX_MS)],
        agent_fails=0.02 if rough else 0.005,
        agent_hangs=0.004 if rough else 0.001,
        stop_fails=0.01 if rough else 0.002,
        fence_fails=0.2 if rough else 0.05,
        has_calamities=has_calamities,
        has_slow_ways=has_slow_ways,
        has_sick_agents=0.45 <= draw < 0.6,
        disturbed_every_ms=3_000 if rough or has_calamities or has_slow_ways else 6_000,
    )
