"""What each fault may cost on hashelld. The rows follow from the promises, not from what a version does.

The promises are, in this order: at most one copy; then at least one; then no useless harm.
"""

from __future__ import annotations

import math

import msgspec

from tests.bench.sick.results import Result


class Expected(msgspec.Struct, frozen=True):
    """The limits for one fault."""

    fencings: set[int]
    """Each number that is right."""
    outage_max_s: float | None = math.inf
    """None if the service need not come back."""
    copies: int = 1

    def breaches(self, result: Result) -> list[str]:
        """Say in what a result is outside these limits."""
        found = []
        if result.copies > self.copies:
            found.append(f"{result.copies} copies")
        if self.outage_max_s is not None and (result.outage_s is None or result.outage_s > self.outage_max_s):
            found.append(f"outage: {result.outage_text}")
        if result.fencings not in self.fencings:
            found.append(f"fencings: {result.fencings}")
        return found


UNDISTURBED = Expected({0}, outage_max_s=0)
RECOVERED = Expected({0})
FENCED = Expected({1})
FENCED_SOON = Expected({1}, outage_max_s=75)
"""A dead disk gets no time for saving, which would be 100 s."""
FENCED_IF_NEEDED = Expected({0, 1})

EXPECTED = {
    "typo-after-maintenance": UNDISTURBED,
    "root-disk-dies": FENCED,
    "root-disk-stutters": UNDISTURBED,
    "no-fork": FENCED,
    "agent-unreadable": FENCED,
    "secret-unusable": FENCED,
    "check-binary": FENCED,
    "redis-disk-dies": FENCED_SOON,
    "postgresql-disk-dies": FENCED_SOON,
    "storage-stutters": RECOVERED,
    "log-disk-dies": RECOVERED,
    "state-d": FENCED,
    "stop-in-state-d": FENCED,
    "slow-stop": UNDISTURBED,
    "new-container": UNDISTURBED,
    "setting-lowered": Expected({0}, outage_max_s=None),  # No node can run it.
    "superusers": FENCED_IF_NEEDED,  # The clients may leave before the stop, or after it.
    "wal-disk-full": FENCED,
    "out-of-memory": FENCED_IF_NEEDED,  # The kernel chooses what it kills.
    "root-disk-full": RECOVERED,
    "root-disk-read-only": FENCED_IF_NEEDED,  # A restart may work before the node gives up its disk.
    "run-full": RECOVERED,
    "data-read-only": FENCED,  # The device works, so the stop keeps its time. Redis does not end while it cannot save.
    "data-full": UNDISTURBED,
    "data-hangs": FENCED,
    "systemd-hangs": UNDISTURBED,
    "systemd-hangs-unit-dies": FENCED,
    "unit-masked": RECOVERED,
    "executor-hangs": FENCED,
    "nginx-hangs": Expected({0}, copies=2),  # A stop that succeeds is believed. The worker that it leaves is suspended.
    "port-taken": RECOVERED,
    "bad-setting-on-one": RECOVERED,
    "bad-setting-on-all": RECOVERED,
    "typo-primary-dies": FENCED,
    "neighbour-hangs": RECOVERED,
    "stop-forgets-unit": FENCED,
    "stop-forgets-pid-file": FENCED,
    "move-forgets-pid-file": FENCED,
    "stop-fails-once": RECOVERED,
    "server-outlives-start": RECOVERED,
    "instance-cannot-stop": FENCED,
    "stuck-after-a-fencing": Expected({2}),  # Each of the two failed stops keeps the service down.
    "stuck-after-a-probe": FENCED,
    "moved-by-hand": FENCED_IF_NEEDED,  # The old node refuses to say whether it has a copy.
    "pair-root-disk-dies": FENCED,
    "pair-no-fork": FENCED,
    "sbd-root-disk-dies": FENCED,
    "sbd-data-hangs": FENCED,
}
