"""What follows from the cluster properties together with the settings of hashelld.toml."""

from __future__ import annotations

from hashelld.cib.document import Cib
from hashelld.cib.properties import properties
from hashelld.core.settings import Settings
from hashelld.model.ids import Millis
from hashelld.takeover.watchdog import STOPPING, fenced_after_ms
from hashelld.wire.log import Electorate


def self_fence_ms(cib: Cib, settings: Settings) -> Millis | None:
    """After so long, a lost node counts as fenced by its watchdog; None: it does not."""
    if settings.watchdog is None or settings.ended_ms is None:
        return None
    return fenced_after_ms(cib, settings.watchdog.timeout_ms, settings.ended_ms)


def counts_on_watchdogs(cib: Cib, settings: Settings, electorate: Electorate) -> bool:
    """Does this cluster count a lost node as fenced by its watchdog?"""
    return self_fence_ms(cib, settings) is not None and not electorate.two_node


def waits_for_watchdogs(cib: Cib, settings: Settings, *, two_node: bool) -> bool:
    """Is fencing off, and are watchdogs and `takeover_delay` all that keeps a resource from running twice?"""
    return not properties(cib).has_fencing and not unsafe_reasons(cib, two_node=two_node, settings=settings)


def unsafe_reasons(cib: Cib, *, two_node: bool, settings: Settings) -> tuple[str, ...]:
    """Why this configuration cannot prevent two active copies; empty is good.

    If every node has a watchdog and gets the time that it needs, no resource starts elsewhere while its old node still
    runs it: the DC then takes over only from a node that has promised to stop.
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
    elif policy not in STOPPING and is_waited_for:
        reasons.append(f"no-quorum-policy={policy} without fencing: a cut-off node keeps some resources running")
    return tuple(reasons)
