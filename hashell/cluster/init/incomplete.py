"""Says why a new cluster is not complete, and where to look."""

from __future__ import annotations

from collections.abc import Set as AbstractSet

from hashelld.model.wording import stated
from hashelld.wire.client import StatusIs


def why_incomplete(status: StatusIs, wanted: AbstractSet[str], port: int) -> str:
    """Whole sentences; empty if all wanted nodes are online and there is a DC."""
    away = wanted - {view.node for view in status.nodes if view.online}
    if not away and status.dc is not None and status.quorum.has_quorum:
        return ""
    heard = {status.node, *(link.node for link in status.links if link.presence in ("alive", "suspect"))}
    if unheard := sorted(away - heard):
        what = stated(unheard, "is not heard")
        return f"{what}. Does hashelld run there? Does a firewall block port {port}, TCP and UDP?"
    if status.dc is not None:
        what = stated(sorted(away), "has not joined") if away else "they have no quorum"
        return f"the daemons hear each other, but {what} yet. A slow disk or a busy machine delays that."
    if status.epoch.number:
        return (
            "the daemons hear each other and vote, but have not elected a DC yet. They keep trying. If disks or "
            "machines are slow, choose longer timers with --timers."
        )
    return (
        "the daemons hear each other's heartbeats, but have not begun to elect a DC. For that, they need equal files, "
        f"and connections to TCP port {port}."
    )
