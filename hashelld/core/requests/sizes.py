"""Refuses a commit for its size or depth at the node that receives it, before anything else looks into it."""

from __future__ import annotations

from typing import Final

import msgspec

from hashelld.cib.edit import Put
from hashelld.cib.verify.nesting import too_deep
from hashelld.core.state import NodeState
from hashelld.model.duration import format_duration
from hashelld.model.ids import ID_LENGTH_MAX
from hashelld.wire.client import MakeCommit, Refused
from hashelld.wire.codec import FRAME_BYTES


COMMIT_BYTES_PER_S_MAX: Final = 2560 << 10
"""Each node reads and applies a commit in one turn of its loop. If that took `deadtime`, it would count as lost."""


def oversize(state: NodeState, request: MakeCommit) -> Refused | None:
    """Why this commit is not passed on to the DC; None if it is."""
    if len(request.id) > ID_LENGTH_MAX:
        return Refused("invalid", f"the id of a commit has at most {ID_LENGTH_MAX} characters")
    objects = (edit.object for edit in request.edits if isinstance(edit, Put))
    if deep := next(too_deep(state.log.cib, objects), None):
        return Refused("invalid", deep.message)
    size, deadtime_ms = len(msgspec.msgpack.encode(request.edits)), state.settings.deadtime_ms
    if size <= max(FRAME_BYTES, COMMIT_BYTES_PER_S_MAX * deadtime_ms // 1000):
        return None
    return Refused(
        "invalid",
        f"the commit has {size} bytes; the limit is {COMMIT_BYTES_PER_S_MAX >> 10} KiB for each second of deadtime, "
        f"which is {format_duration(deadtime_ms)}",
        (f"commit it in parts, or set deadtime to {size // COMMIT_BYTES_PER_S_MAX + 1}s in hashelld.toml",),
    )
