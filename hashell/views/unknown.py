"""Says where a resource may be running without the cluster knowing it."""

from __future__ import annotations

from typing import Final

from hashell.outcomes.status import UNKNOWN, Instance
from hashell.views.times import since


NAMED_MAX: Final = 3
"""If there are more nodes than this, only their number is shown."""


def role_of(instance: Instance) -> tuple[str, tuple[str, ...]]:
    """The role and its nodes; for a resource that runs nowhere for sure, what an agent is doing with it, and where."""
    if instance.activity and not instance.nodes:
        return instance.activity, instance.busy_on
    return instance.role, instance.nodes


def doubt_of(instance: Instance) -> str:
    """On which nodes a resource may be running; empty if this is known everywhere."""
    nodes = [node for node in instance.may_run_on if node not in instance.busy_on]
    if not nodes:
        return ""
    named = " ".join(nodes) if len(nodes) <= NAMED_MAX else f"{len(nodes)} nodes"
    text = f"may run on {named}" if instance.role == UNKNOWN or not instance.clone else f"unknown on {named}"
    return f"{text} {since(instance.unknown_since)}".rstrip()
