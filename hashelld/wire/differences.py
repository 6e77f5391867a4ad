"""What has changed in the status of a node."""

from __future__ import annotations

import msgspec

from hashelld.model.history import ActionResult, FailureCount, StopTerms
from hashelld.model.ids import ResourceId
from hashelld.model.resource import Agent


Operation = tuple[ResourceId, str, int]
"""Resource, operation and interval in milliseconds: for each, the newest result is kept."""


class StatusChange(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """Turns the `NodeStatus` with the serial `base`, and no other, into the one with `serial`.

    Each of `results`, `failures` and `past_failures` replaces the older one of its kind, and goes to the end.
    """

    base: int
    serial: int
    results: tuple[ActionResult, ...] = ()
    rewritten: tuple[ActionResult, ...] = ()
    """Results that have changed, but keep their places."""
    gone: tuple[Operation, ...] = ()
    failures: tuple[FailureCount, ...] = ()
    failures_gone: tuple[Operation, ...] = ()
    past_failures: tuple[ActionResult, ...] = ()
    past_failures_gone: tuple[ResourceId, ...] = ()
    agents: dict[ResourceId, Agent | None] = {}
    """None: it is gone. The same holds for `attributes` and `started`."""
    attributes: dict[str, str | None] = {}
    started: dict[ResourceId, StopTerms | None] = {}
