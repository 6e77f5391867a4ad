"""What the scripted stories have in common."""

from __future__ import annotations

from typing import Final

from hashelld.model.ids import NodeId
from tests.sim.lasting.cluster import Cluster
from tests.sim.lasting.services import Part


WEB: Final = Part("web")


def roles(cluster: Cluster) -> list[NodeId]:
    """The node that runs web, and then the others."""
    return sorted(cluster.world.names, key=lambda node: node not in cluster.serving(WEB))


def rebooted(cluster: Cluster) -> list[NodeId]:
    """The nodes that have booted again, each as often as it has."""
    return [name for name, host in cluster.world.hosts.items() for _ in range(host.boots - 1)]
