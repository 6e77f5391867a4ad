"""The first entries of a new DC that does not continue with the electorate as it is.

- hashelld.toml says who votes only when the cluster is created. From then on the log does, so that nodes with different
  files cannot count different quorums.
- A DC that was elected without a quorum, by a force-start or a `two_node` claim, begins with the electorate of those
  that elected it: by the old one, it could acknowledge nothing. The confirmations that the others are off follow, so
  that a later DC knows of them, too.

A file that names other voters later is reported, and not followed.
"""

from __future__ import annotations

import msgspec

from hashelld.cib.document import Cib
from hashelld.core.consensus.force_start import Forced
from hashelld.core.consensus.quorum_disk import QuorumDiskVote
from hashelld.core.consensus.two_node import Confirmed
from hashelld.core.log import LOST_STORES, MAINTENANCE
from hashelld.core.state import NodeState
from hashelld.model.node import REMOTE
from hashelld.model.node import Node as ConfiguredNode
from hashelld.wire.log import DISK, ElectorateChange, Founding


def founding_by(state: NodeState, disk: QuorumDiskVote) -> Founding:
    """The entry that creates the cluster: the electorate of the file, with the quorum disk that is there now.

    The cluster's id contains the random token of this incarnation, so that two clusters of the same name refuse each
    other's messages. The arbiter runs nothing, and so is not a node of the configuration. Remote nodes are members
    at once, heard or not: like any node, they may run what another cluster manager has left there.
    """
    settings = state.settings
    founding = settings.founding
    nodes = tuple(ConfiguredNode(id=name) for name in founding.votes if name != founding.network_arbiter)
    nodes += tuple(ConfiguredNode(id=name, kind=REMOTE) for name in settings.remotes)
    cluster = f"{settings.cluster_name}-{state.incarnation.token}"
    if settings.disk is not None:
        founding = msgspec.structs.replace(founding, arbiter=DISK + disk.uuid)
    return Founding(cluster, founding, Cib(nodes))


def first_entries(
    state: NodeState, forced: Forced | None, alone: Confirmed | None
) -> tuple[ElectorateChange | None, tuple[Confirmed, ...]]:
    """The first electorate after a force-start, or when a node continues without its peer; and who is off then."""
    if forced is not None:
        return forced.change, forced.confirmed
    if alone is None:
        return None, ()
    votes = {state.node: state.electorate.votes[state.node]}
    electorate = msgspec.structs.replace(state.electorate, votes=votes)
    reason = "has ended in maintenance" if alone.by == MAINTENANCE else f"is off ({alone.by})"
    if alone.by in LOST_STORES:
        reason = "has lost its stored data"
    return ElectorateChange(electorate, f"{alone.peer} {reason}"), (alone,)
