"""Does the record of incidents agree with what has happened? It is the same on all nodes, and knows what is over."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

from hashelld.model.incident import DOUBLE, LOST, OUTAGE


if TYPE_CHECKING:
    from tests.sim.machines.host import Host

_OVER = (OUTAGE, LOST, DOUBLE)
"""When all nodes are there and every resource is active, these have ended."""


def wrong_record(hosts: list[Host], cannot_run: Callable[[str], bool]) -> str:
    """What is wrong with the record when everything has healed; empty: nothing."""
    records = [host.daemon.node.state.incidents for host in hosts if host.daemon is not None]
    if len({record.digest for record in records}) > 1:
        return "the nodes have different records of incidents"
    lasting = [one for one in records[0].lasting() if one.kind in _OVER]
    lasting = [one for one in lasting if one.kind != OUTAGE or not cannot_run(one.resource)]
    return f"recorded as not over: {lasting}" if lasting else ""
