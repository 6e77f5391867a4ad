"""What replaces the core's methods in runs without a guard."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from msgspec.structs import replace

from hashelld.core.dc.nodes import quorum_changes
from hashelld.core.state import NodeState
from hashelld.takeover import electorate
from hashelld.wire.client import ChangeQuorum
from hashelld.wire.log import Electorate


_with_arbiters: Final = electorate._with_arbiters


def _nothing(*asked: object) -> Iterator[str]:
    del asked
    return iter(())


def _with_any_tie_breaker(before: Electorate, wish: ChangeQuorum) -> Electorate:
    return _with_arbiters(before, replace(wish, tie_order=None))


LOG_FIRST: Final = ((quorum_changes, "arbiter_awaits", _nothing),)
DISK_FIRST: Final = ((quorum_changes, "disk_awaits", _nothing),)
NODES_REMOVE: Final = ((electorate, "_with_arbiters", _with_any_tie_breaker),)
BY_FILE: Final = ((NodeState, "is_marked_arbiter", lambda *_: False),)
