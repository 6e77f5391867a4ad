"""What a daemon understands. It says so in every heartbeat, so every node knows it of each incarnation that it hears.

A name is never reused, and a daemon ignores the names that it does not know.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

from hashelld import __version__
from hashelld.model.cut_off import PING_NODES
from hashelld.model.resource import RETRIES_META
from hashelld.model.wording import listed


OLDEST_VERSION: Final = "0.5.0"
"""The previous release: the oldest one with which this one works. Its heartbeats name all of `FEATURES`."""

ATTRIBUTES: Final = "attributes"
"""It knows the messages of `wire.attributes`."""
CHOSEN_FENCING: Final = "chosen-fencing"
"""It obeys `FenceNode.operation`."""
DIFFERENCES: Final = "differences"
"""It knows `Report`, `ReportMissed`, `PictureChange` and `PictureMissed`."""
ADDRESS_AND_PROCESS: Final = "address-and-process"
"""It has the agents ocf:hashell:Address and ocf:hashell:Process."""
SBD: Final = "sbd"
"""It says whether its node reads poison pills, and counts a pill only for a node that does."""
ARBITER_CHANGES: Final = "arbiter-changes"
"""It follows a log in which an arbiter or a quorum disk is added or removed."""
REMOTE_NODES: Final = "remote-nodes"
"""It knows members that have no vote and are never DC."""
TICKETS: Final = "tickets"
"""It keeps tickets in the log, and plans with them."""
WATCHDOG_PROMISE: Final = "watchdog-promise"
"""It starts nothing before its watchdog is armed, and knows `ExpectMigration`."""
SELF_CHECK: Final = "self-check"
"""It knows `CheckTold` and `CheckHeard`."""
COMMAND_RECORDS: Final = "command-records"
"""It takes a forwarded `RecordCommand`."""
FORECASTS: Final = "forecasts"
"""It takes a forwarded `GetForecast`, and reports pauses in `FailureCount`."""
DEVICE_CALLS: Final = "device-calls"
"""It runs fencing agents for the DC (`wire.fencing`)."""
LARGE_PACKETS: Final = "large-packets"
"""It takes padded beats, and answers a padded `Pulse`."""
RETRIES: Final = RETRIES_META
"""It carries out the meta attribute of this name, and the others that came with 0.3.0."""
ENDS_HOLDS: Final = "ends-holds"
"""It obeys `Action.ends_hold`."""
WATCHDOG_LEVEL: Final = "watchdog-level"
"""As DC, it counts on the watchdog of a node whose devices have failed."""
FAILURE_RECORDS: Final = "failure-records"
"""It knows the records `OUTPUT` and `CLEANUP` of `model.incident`. An older daemon would show them as incidents."""
WATCHES_NETWORKS: Final = PING_NODES
"""It notices that it is cut off from the network of an address, and as DC it moves the address."""
REACTION_NAME: Final = "reaction-name"
"""It knows the new name of the property fence-reaction."""

# These have no name of their own in heartbeats. Each came in the same release as the feature that stands for it.
ACKNOWLEDGEMENTS: Final = ADDRESS_AND_PROCESS
"""It takes `Acknowledge`, and says which outages were planned."""
BOTH_WAYS: Final = WATCHES_NETWORKS
"""It reads messages on the connections that it has made. An older daemon would let them pile up there."""
HEEDS_OWNERS: Final = WATCHDOG_LEVEL
"""As DC, it uses a device with a fixed plug or board only for the node to which that belongs."""
LARGE_COMMITS: Final = ADDRESS_AND_PROCESS
"""It takes more than `OLDER_REQUEST_BYTES`. An older daemon would end the connection."""
TRACKING_AGENTS: Final = CHOSEN_FENCING
"""It has the agents ocf:hashell:Track and ocf:hashell:Vrrp, and all parameters of ocf:hashell:Check."""
UNIT_TIMEOUTS: Final = RETRIES
"""It gives a unit without a timeout the time that systemd gives it."""
URL_AGENT: Final = RETRIES
"""It has the agent ocf:hashell:Url."""

OF_ALL_NODES: Final = {
    SBD: "SBD",
    ARBITER_CHANGES: "changing the arbiter or the quorum disk",
    REMOTE_NODES: "a remote node",
    TICKETS: "a ticket",
}
"""The features that are refused until every node has them, with their names in messages."""
FEATURES: Final = frozenset(
    {
        ADDRESS_AND_PROCESS,
        ATTRIBUTES,
        CHOSEN_FENCING,
        COMMAND_RECORDS,
        DEVICE_CALLS,
        DIFFERENCES,
        ENDS_HOLDS,
        FAILURE_RECORDS,
        FORECASTS,
        LARGE_PACKETS,
        REACTION_NAME,
        RETRIES,
        SELF_CHECK,
        WATCHDOG_LEVEL,
        WATCHDOG_PROMISE,
        WATCHES_NETWORKS,
        *OF_ALL_NODES,
    }
)
"""Those of this release."""
FLAGGED: Final = frozenset({ATTRIBUTES, CHOSEN_FENCING})
"""Heartbeats have a field for each of these, which older daemons read."""


def missing_text(feature: str, older: Sequence[str], unheard: Sequence[str] = ()) -> str:
    """Why a feature of `OF_ALL_NODES` is refused, and what to do; empty if there are no such nodes."""
    steps = [f"upgrade hashelld on {listed(older)}"] if older else []
    if unheard:
        steps.append(f"start hashelld on {listed(unheard)}, whose version is not known")
    return f"{OF_ALL_NODES[feature]} needs hashelld 0.2.0 or later on all nodes: {'; '.join(steps)}" if steps else ""


def refusal_text(node: str, too_old: Sequence[str]) -> str:
    """Why a node does not join a cluster with daemons that are too old, and what to do."""
    return (
        f"{node} cannot join: hashelld {__version__} does not work with that on {listed(too_old)}, which is older than"
        f" {OLDEST_VERSION}; go through {OLDEST_VERSION}: install it on {node} and on all other nodes, arbiters too"
    )
