"""What follows from the cluster properties together with the settings of hashelld.toml."""

from __future__ import annotations

from hashelld.cib.document import Cib
from hashelld.cib.properties import properties
from hashelld.core.settings import Settings
from hashelld.model.ids import Millis


def self_fence_ms(cib: Cib, settings: Settings) -> Millis | None:
    """After so long, a lost node counts as fenced by its watchdog; None: it does not. `stonith-watchdog-timeout`:

    a negative value means twice the watchdog's timeout, a smaller one is refused. However short the property is, a node
    that may still be stopping its resources never counts as off.
    """
    given_ms = properties(cib).watchdog_timeout_ms
    if settings.watchdog is None or settings.ended_ms is None or not properties(cib).has_fencing:
        return None
    least_ms = 2 * settings.watchdog.timeout_ms
    wanted_ms = least_ms if given_ms < 0 else given_ms
    return max(wanted_ms, settings.ended_ms) if wanted_ms >= least_ms else None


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
