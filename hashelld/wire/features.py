"""The names of features that a daemon sends in every heartbeat.

Every daemon since 0.5.0 has all of `FEATURES`, and nothing is done differently for a peer that lacks one. They are sent
because 0.5.0 would take a daemon without them for an old one, and because they tell a daemon before 0.5.0 apart.

A name is never reused, and a daemon ignores the names that it does not know.

An older node or arbiter that returns to an upgraded cluster takes no part and gives no vote. It takes twice `initdead`
to stop.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

from hashelld import __version__
from hashelld.model.wording import listed


OLDEST_VERSION: Final = "0.5.0"
"""The previous release: the oldest one with which this one works. Its heartbeats name all of `FEATURES`."""

ATTRIBUTES: Final = "attributes"
CHOSEN_FENCING: Final = "chosen-fencing"
FLAGGED: Final = frozenset({ATTRIBUTES, CHOSEN_FENCING})
"""Heartbeats have a field for each of these, in place of its name."""
FORECASTS: Final = "forecasts"
"""The status leaves it out for users who may not ask for forecasts, so that the shell of 0.5.0 does not ask."""
OF_ALL_NODES: Final = ("sbd", "arbiter-changes", "remote-nodes", "tickets")
"""The features that the shell of 0.5.0 looks up in `StatusIs.refusals`."""
FEATURES: Final = frozenset(
    {
        "address-and-process",
        "command-records",
        "device-calls",
        "differences",
        "ends-holds",
        "failure-records",
        "large-packets",
        "monitor-retries",
        "ping-nodes",
        "reaction-name",
        "self-check",
        "watchdog-level",
        "watchdog-promise",
        FORECASTS,
        *FLAGGED,
        *OF_ALL_NODES,
    }
)
"""Those of 0.5.0, and of this release."""
DEFAULT_DELAY: Final = "default-delay"
"""New since 0.5.0: in a pair without a written fencing delay, one node waits."""
SERVICE_LOGS: Final = "service-logs"


def refusal_text(node: str, too_old: Sequence[str]) -> str:
    """Why a node does not join a cluster with daemons that are too old, and what to do."""
    return (
        f"{node} cannot join: hashelld {__version__} does not work with that on {listed(too_old)}, which is older than"
        f" {OLDEST_VERSION}; go through {OLDEST_VERSION}: install it on {node} and on all other nodes, arbiters too"
    )
