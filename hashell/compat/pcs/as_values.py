"""hashell's `--json` before a command that pcs has only as text: the values come from hashell's own command."""

from __future__ import annotations

from typing import Final

from hashell.compat.pcs.job import Job, Own, own


_OWN: Final = {
    "reading.status:cluster": "cluster status",
    "reading.status:nodes": "node show",
    "reading.status:xml": "status",
    "reading.membership:quorum_status": "cluster quorum",
    "reading.membership:quorum_config": "cluster quorum",
    "reading.membership:corosync_status": "cluster quorum",
    "reading.agents:fence_agents": "ra list stonith",
    "reading.agents:resource_agents": "ra list ocf",
    "reading.agents:types": "ra list ocf",
    "reading.failcounts:shown": "status failcounts",
}
"""For the function of a row, the command that has the same as values."""
_CLASSES: Final = ("ocf", "stonith", "systemd", "lsb", "service", "heartbeat")


def as_values(function: str, job: Job) -> Own | None:
    """hashell's own command for a line; None if there is none, or if it could not carry out the words."""
    if function not in _OWN:
        return None
    if not job.words:
        return own(*_OWN[function].split())
    first, *rest = job.words
    if _OWN[function] == "ra list ocf" and first.partition(":")[0] in _CLASSES and first.count(":") <= 1:
        return own("ra", "list", *first.split(":"))
    nodes = [word.removeprefix("node=") for word in rest]
    if function == "reading.failcounts:shown" and not any("=" in word for word in (first, *nodes)):
        return own("resource", "failcount", first, "show", *nodes)
    return None
