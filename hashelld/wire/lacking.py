"""The one way to ask a status what the nodes can do, whichever release has sent it."""

from __future__ import annotations

from typing import Final

from hashelld.model.ids import NodeId
from hashelld.wire import features
from hashelld.wire.client import StatusIs


HIDDEN_NODE: Final = NodeId("another node")
"""Stands for the peers whose names the user may not read."""


def lacking(status: StatusIs, feature: str) -> tuple[NodeId, ...]:
    """The full and remote nodes whose daemons lack a feature of `wire.features`. An arbiter runs nothing.

    A node that is away counts as what it was when it was last heard. One that the answering daemon has not heard since
    its start counts like that daemon, since a cluster nearly always runs one release. So safety must not rest on this.

    A daemon that does not know the feature cannot tell of its peers, and is named alone. So is one up to 0.3.0 whose
    status has no field for the feature.
    """
    nodes = status.lacked_by.get(feature) if status.lacked_by else _from_older_fields(status, feature)
    return (status.node,) if nodes is None else nodes


def can_use(status: StatusIs, feature: str, *peers: NodeId) -> bool:
    """Do the answering daemon and these peers have the feature?"""
    return {status.node, *peers}.isdisjoint(lacking(status, feature))


def _from_older_fields(status: StatusIs, feature: str) -> tuple[NodeId, ...] | None:
    """What a daemon up to 0.3.0 says of the release that brought the feature; None if it says nothing."""
    match feature:
        case features.CHOSEN_FENCING:
            return status.older_agents
        case features.ADDRESS_AND_PROCESS:
            return status.without_address
        case features.RETRIES | features.DEVICE_CALLS:
            if status.is_restricted and status.daemon_version == "0.3.0":  # It may hide the field from this user.
                return status.without_retries or ()
            return status.without_retries
        case features.FORECASTS:
            return () if status.can_forecast else None
        case _:
            return None
