"""The days, in the order in which they are played."""

DAYS = {
    "uploads": "30 clients upload for a minute through ports of 10 Mbit/s with a queue of 50 packets",
    "processor": "16 busy programs share the active node's processor with its services",
    "backup": "pg_dump, a save of Redis, tar of the shared disk, and rsync to another node, again and again",
    "no-icmp": "A rule that drops all ICMP reaches one node at a time, the active one first",
    "memory": "A job takes most of the active node's free memory, and reads a file that is larger than the rest",
    "log-rotation": "Logs and journals are rotated and packed, and the servers reload",
    "downloads": "30 clients download through ports of 10 Mbit/s with a queue of more than a second",
    "disk-writes": "Writers queue up at the shared disk and at the active node's root disk",
    "snapshot": "The shared disk is frozen for 12 s, and meanwhile the active node pauses for 2 s",
    "ping-limit": "The gateway answers each host one ping a second, and somebody runs ping on the active node",
    "upgrade": "Node by node, agents and servers' programs are missing for 2 s and replaced, and systemd starts anew",
    "containers": "Containers with their own mounts, and a veth on a new bridge, come and go on the active node",
    "firewall": "Strict sysctls, and a stateful firewall with the ports of cluster and services, reach node after node",
    "connections": "Clients hold 3,000 connections and nearly all that PostgreSQL allows, and open 100 more a second",
    "cluster-upgrade": "The cluster's own daemons are restarted node by node, during a maintenance",
}
