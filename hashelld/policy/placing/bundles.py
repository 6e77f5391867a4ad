"""Places bundles: containers like the instances of a clone, then the address, connection and resource of each."""

from __future__ import annotations

from hashelld.model.score import INFINITY
from hashelld.policy.placing.clone_order import instance_order
from hashelld.policy.placing.clones import assign_instances
from hashelld.policy.placing.location_scores import is_threshold_reached
from hashelld.policy.placing.placement import Placement
from hashelld.policy.state.items import ColocationPair, Item


def assign_bundle(placement: Placement, bundle: Item) -> None:
    """Place the containers, then their addresses and connections, then the resource inside."""
    containers = sorted(bundle.containers(), key=instance_order(placement))
    assign_instances(placement, bundle, containers, len(containers), bundle.instance_node_max)
    for replica in bundle.replicas:
        if replica.address is not None:
            placement.assign(replica.address)
        connection = replica.connection
        if connection is None:
            continue
        host = replica.container.home
        host_connection = None if host is None else placement.situation.nodes[host].connection
        if host_connection is not None:
            tie = ColocationPair(
                "#connection-with-connection-of-host", connection, host_connection, INFINITY, is_explicit=False
            )
            connection.ties_with.append(tie)
            host_connection.ties_of.append(tie)
            placement.colocations.forget(connection, host_connection)
        placement.assign(connection)
    for replica in bundle.replicas:
        if replica.child is not None and replica.connection is not None:
            _bind_child(placement, replica.child, replica.connection.remote_node)
    _assign_child(placement, bundle)


def _bind_child(placement: Placement, child: Item, home: int | None) -> None:
    """Bind the resource inside a container to that container's node."""
    for part in (child, *child.children):
        for node in range(len(placement.situation.nodes)):
            if node != home:
                _forbid(part, node)
            elif not any(is_threshold_reached(each, node) for each in part.primitives()):
                part.table.set(node, INFINITY)


def _forbid(item: Item, node: int) -> None:
    if item.table.allows(node):
        item.table.set(node, -INFINITY)


def _assign_child(placement: Placement, bundle: Item) -> None:
    whole = bundle.bundled
    if whole is None:
        return
    own = {replica.connection.remote_node for replica in bundle.replicas if replica.connection is not None}
    for node in range(len(placement.situation.nodes)):
        if node in own:
            whole.table.set(node, 0)
        else:
            _forbid(whole, node)
    whole.is_assigning = True
    for replica in bundle.replicas:
        if replica.child is not None and replica.connection is not None:
            placement.assign(replica.child, replica.connection.remote_node)
    whole.is_assigning = False
    placement.assign(whole)
