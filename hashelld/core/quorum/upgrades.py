"""Features that need every node (hashelld-safety(7), A feature needs every node).

Any node may become DC, and an older daemon would drop what it does not know. So such a feature is refused until all
nodes have it. Once the log uses it, a daemon that lacks it takes no part in the cluster.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Final

from hashelld.wire.features import REMOTE_NODES, TICKETS
from hashelld.wire.log import Checkpoint


USED_BY: Final[Mapping[str, Callable[[Checkpoint], bool]]] = {
    REMOTE_NODES: lambda state: bool(state.remotes),
    TICKETS: lambda state: state.tickets is not None,
}
"""For each feature that leaves something in the log: whether the log has it, so that an older daemon would go wrong."""


def in_use(state: Checkpoint | None) -> frozenset[str]:
    """The features that a daemon needs to follow this log."""
    return frozenset() if state is None else frozenset(name for name, is_used in USED_BY.items() if is_used(state))
