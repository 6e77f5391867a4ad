"""What follows from the cluster properties together with the settings of hashelld.toml."""

from __future__ import annotations

from hashelld.cib.document import Cib
from hashelld.cib.properties import properties
from hashelld.core.settings import Settings
from hashelld.model.ids import Millis
from hashelld.takeover.watchdog import fenced_after_ms


def self_fence_ms(cib: Cib, settings: Settings) -> Millis | None:
    """After so long, a lost node counts as fenced by its watchdog; None: it does not."""
    if settings.watchdog is None or settings.ended_ms is None:
        return None
    return fenced_after_ms(cib, settings.watchdog.timeout_ms, settings.ended_ms)


def unsafe_reasons(cib: Cib, *, two_node: bool, settings: Settings) -> tuple[str, ...]:
    """Why this configuration cannot prevent two active copies; empty is good.

    If every node has a watchdog and gets the time that it needs, no resource starts elsewhere while its old node still
    runs it.
    """
    if properties(cib).has_fencing:
        return ()
    is_waited_for = settings.ended_ms is not None and settings.takeover_ms >= settings.ended_ms and not two_node
    reasons = (
        []
        if is_waited_for
        else ["stonith-enabled=false: the resources of a lost node start elsewhere although it is not fenced"]
    )
    if two_node:
        reasons.append("two_node without fencing: after a split both nodes may run the same resources")
    policy = properties(cib).no_quorum_policy
    if policy in ("freeze", "ignore"):
        reasons.append(f"no-quorum-policy={policy} without fencing: a cut-off node keeps its resources running")
    return tuple(reasons)
