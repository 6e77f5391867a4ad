"""The figures of `check`, for graphs and thresholds."""

from __future__ import annotations

from typing import Final

from hashell.outcomes import StatusReport


_PRESENT: Final = frozenset({"online", "standby", "maintenance"})


def figures(report: StatusReport) -> dict[str, tuple[float, float | None]]:
    """Name, value and, where there is one, the greatest possible value."""
    quorum = report.status.quorum
    wanted = [one for one in report.instances if not one.is_to_stop]
    nodes = [one for one in report.nodes if not one.state.startswith("arbiter")]
    return {
        "nodes_online": (sum(one.state in _PRESENT for one in nodes), len(nodes)),
        "resources_running": (
            len({one.resource for one in wanted if one.nodes}),
            len({one.resource for one in wanted}),
        ),
        "failures": (sum(max(len(one.failures), len(one.fail_counts)) for one in report.instances), None),
        "quorum_margin": (quorum.votes - quorum.needed, None),
    }
