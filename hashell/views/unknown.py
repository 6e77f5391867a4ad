"""Says where a resource may be running without the cluster knowing it."""

from __future__ import annotations

from typing import Final

from hashell.outcomes import UNKNOWN, Instance
from hashell.views.times import since


NAMED_MAX: Final = 3
"""If there are more nodes than this, only their number is shown."""


def doubt_of(instance: Instance) -> str:
    """On which nodes a resource may be running; empty if this is known everywhere."""
    nodes = instance.may_run_on
    if not nodes:
        return ""
    named = " ".join(nodes) if len(nodes) <= NAMED_MAX else f"{len(nodes)} nodes"
    text = f"may run on {named}" if instance.role == UNKNOWN else f"unknown on {named}"
    return f"{text} {since(instance.unknown_since)}".rstrip()
