"""Alerts that reach nobody.

The finding ends when a call for that recipient succeeds on that node, the alert is changed or deleted, or the node's
daemon restarts. Pacemaker only logs such failures.
"""

from __future__ import annotations

from collections.abc import Iterator

from hashell.outcomes import WARNING, Finding
from hashell.status.findings.facts import Facts
from hashelld.model.wording import listed


def undelivered(facts: Facts) -> Iterator[Finding]:
    """One finding for each alert whose last call has failed on some node."""
    by_alert: dict[str, dict[str, str]] = {}
    for node, check in facts.status.checks.items():
        for failed in check.failed_alerts:
            by_alert.setdefault(failed.alert, {})[node] = failed.reason
    for alert, by_node in by_alert.items():
        alike: dict[str, list[str]] = {}
        for name, reason in by_node.items():
            alike.setdefault(reason, []).append(name)
        where = "; ".join(f"on {listed(nodes)}: {reason}" for reason, nodes in alike.items())
        yield Finding(
            WARNING,
            "notice",
            "NOTICE",
            f"the alert {alert} was not delivered {where}",
            node=next(iter(by_node)) if len(by_node) == 1 else "",
            command=f"configure show {alert}",
            advice="install or repair its program; this ends when a call succeeds there, or the alert is changed",
        )
