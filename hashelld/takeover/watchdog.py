"""When a lost node counts as fenced by its own watchdog."""

from __future__ import annotations

from typing import Final

from hashelld.cib.document import Cib
from hashelld.cib.properties import properties
from hashelld.model.ids import Millis, NodeId


OWNED_BY_SBD: Final = 'with [watchdog] mode = "sbd" only sbd uses the watchdog'
AT_ONCE: Final = frozenset({"suicide", "fence"})
"""With these policies, a watchdog and fencing, a node that is cut off resets itself, and does not wait for stops."""
STOPPING: Final = frozenset({"stop", *AT_ONCE})
"""With these policies, nothing keeps running on a node without quorum. Only then does a node tell others that they may
count on its watchdog; with any other policy, they would take over what it still runs.
"""


def fenced_after_ms(cib: Cib, timeout_ms: Millis, ended_ms: Millis) -> Millis | None:
    """After so long, a lost node counts as fenced by a watchdog with this timeout; None: it does not.

    A negative `stonith-watchdog-timeout` means twice the watchdog's timeout, a smaller one is refused. However short
    the property is, a node that may still be stopping its resources, until `ended_ms`, never counts as off.
    """
    given_ms, least_ms = properties(cib).watchdog_timeout_ms, 2 * timeout_ms
    wanted_ms = least_ms if given_ms < 0 else given_ms
    return max(wanted_ms, ended_ms) if properties(cib).has_fencing and wanted_ms >= least_ms else None


def stops_without_quorum(cib: Cib) -> bool:
    """Does a node that has lost its quorum stop everything?"""
    return properties(cib).no_quorum_policy in STOPPING and not properties(cib).is_in_maintenance


def way_out(node: NodeId) -> str:
    """What helps if the watchdog of a lost node does not count."""
    return f"bring {node} back, or switch it off and run: node fence {node} --confirm"


def by_hand(node: NodeId) -> str:
    """What helps if a connected node has to be fenced, and its watchdog does not count."""
    return f"switch {node} off by hand, and run: node fence {node} --confirm"
