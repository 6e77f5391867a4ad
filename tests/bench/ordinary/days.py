"""The days, in the order in which they are played. Those that strain the network are more than a minute apart."""

from __future__ import annotations

import msgspec

from tests.bench.ordinary import chores, loads
from tests.bench.sick.steps import Step


class Day(msgspec.Struct, frozen=True):
    """What happens while nothing is broken."""

    text: str
    play: Step
    """Returns when it is over. The scene's `sick` host is the active one."""


DAYS = {
    "uploads": Day(
        "300 clients upload for a minute through ports of 2 Mbit/s with a queue of 50 packets", loads.uploads
    ),
    "processor": Day("16 busy programs share the active node's processor with its services", loads.processor),
    "backup": Day(
        "pg_dump, a save of Redis, tar of the shared disk, and rsync to another node, again and again", loads.backup
    ),
    "no-icmp": Day("A rule that drops all ICMP reaches one node at a time, the active one first", chores.no_icmp),
    "memory": Day(
        "A job takes most of the active node's free memory, and reads a file that is larger than the rest", loads.memory
    ),
    "log-rotation": Day("Logs and journals are rotated and packed, and the servers reload", chores.log_rotation),
    "downloads": Day(
        "30 clients download through ports of 10 Mbit/s with a queue of more than a second", loads.downloads
    ),
    "disk-writes": Day("Writers queue up at the shared disk and at the active node's root disk", loads.disk_writes),
    "snapshot": Day(
        "The shared disk is frozen for 12 s, and meanwhile the active node pauses for 2 s", chores.snapshot
    ),
    "ping-limit": Day(
        "The gateway answers each host one ping a second, and somebody runs ping on the active node", chores.ping_limit
    ),
    "upgrade": Day(
        "Node by node, agents and servers' programs are missing for 2 s and replaced, and systemd starts anew",
        chores.upgrade,
    ),
    "containers": Day(
        "Containers with their own mounts, and a veth on a new bridge, come and go on the active node",
        chores.containers,
    ),
    "firewall": Day(
        "Strict sysctls, and a stateful firewall with the ports of cluster and services, reach node after node",
        chores.firewall,
    ),
    "connections": Day(
        "Clients hold 3,000 connections and nearly all that PostgreSQL allows, and open 100 more a second",
        loads.connections,
    ),
    "cluster-upgrade": Day(
        "The cluster's own daemons are restarted node by node, during a maintenance", chores.cluster_upgrade
    ),
}
