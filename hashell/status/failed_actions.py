"""What the `cluster rolling` of earlier releases imports at its end, when it may have installed this release.

That shell has its own modules loaded, so this file must import none of ours. Today's code is in `unmet_changes.py`.
"""

from __future__ import annotations


def awaited_tickets(_session: object) -> tuple[str, ...]:
    """The tickets that hold back the resources which the command has changed. A rolling run changes no resource."""
    return ()
