"""The nodes on which the answering daemon does not know what is running."""

from __future__ import annotations

from hashelld.wire.client import StatusIs
from hashelld.wire.unknown import Unknown


def unknown_nodes(status: StatusIs) -> tuple[Unknown, ...]:
    """The nodes that the daemon names. For a file, or under access rights, they follow from the nodes' state."""
    if status.unknown is not None:
        return status.unknown
    silent_ms = {link.node: link.silence_ms for link in status.links}
    is_led = status.dc is not None
    return tuple(
        Unknown(
            node=view.node,
            since_ms=_since(status, silent_ms.get(view.node)),
            has_history=is_led and view.unclean and bool(view.status.operations),
        )
        for view in status.nodes
        if not view.is_remote and (view.unclean or view.pending or not is_led)
    )


def _since(status: StatusIs, silence_ms: int | None) -> int:
    return status.wall_ms - silence_ms if silence_ms is not None and status.wall_ms else 0
