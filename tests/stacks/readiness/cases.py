"""Clusters in which node2 alone lacks something. The service `app` runs on node1, and would go to node2 first."""

from __future__ import annotations

import msgspec

from tests.labs.hosts.netns import GATEWAY, NET


AGENT = "/usr/lib/ocf/resource.d/lab/App"
SCRIPT = "/etc/init.d/legacy"
"""It has another name than the unit: systemd would make that from it."""
UNIT = "/etc/systemd/system/app.service"
SECRET = "/etc/hashell/secrets/word"
ADDRESS = "10.211.56.24"
ON_FRONT = f"params ip={ADDRESS} nic=front cidr_netmask=24"
OCF = "ocf:lab:App"
WITH_SECRET = f"{OCF} params password=secret:word"
LOGIN = "primitive power stonith:fence_dummy params password=secret:word\n"
NO_UNIT = f"rm {UNIT}; systemctl daemon-reload"
NO_INTERFACE = "ip link delete front"


class Case(msgspec.Struct, frozen=True, kw_only=True):
    nodes: int = 2
    arbiter: str = ""
    remote: str = ""
    has_ping: bool = False
    has_quorum_disk: bool = False
    sbd_disks: int = 0
    app: str = OCF
    more: str = ""
    """More configuration."""
    harm: str = ""
    """What is run on node2. Without it, node2 loses its last disk."""
    is_early: bool = False
    """The harm is done before `app` is configured, so that its probe meets it."""
    named: str
    """What readiness and `check` have to say; empty if nothing is to be said."""
    lost: str = "node1"
    """The node or the disk that is then lost."""
    ends_on: str = ""
    """Where `app` runs in the end; empty if nowhere."""


CASES = {
    "agent-never-installed": Case(harm=f"rm {AGENT}", is_early=True, named=f"the agent {OCF}"),
    "agent-removed": Case(harm=f"rm {AGENT}", named=f"the agent {OCF}"),
    "agent-not-executable": Case(harm=f"chmod -x {AGENT}", named=f"the agent {OCF}"),
    "agent-removed-of-three": Case(nodes=3, harm=f"rm {AGENT}", named=f"the agent {OCF}", ends_on="node3"),
    "agent-removed-no-fencing": Case(
        nodes=3, more="property stonith-enabled=false", harm=f"rm {AGENT}", named=OCF, ends_on="node3"
    ),
    "agent-on-remote-node": Case(nodes=3, remote="node2", harm=f"rm {AGENT}", named=OCF, ends_on="node3"),
    "agent-not-needed": Case(
        nodes=3, more="location no app -inf: node2", harm=f"rm {AGENT}", named="", ends_on="node3"
    ),
    "init-script": Case(app="lsb:legacy", harm=f"rm {SCRIPT}", named="the agent lsb:legacy"),
    "unit": Case(app="systemd:app", harm=NO_UNIT, named="the unit app.service"),
    "unit-masked-of-three": Case(
        nodes=3, app="systemd:app", harm=f"rm {UNIT}; systemctl mask app", named="masked", ends_on="node3"
    ),
    "secret": Case(app=WITH_SECRET, harm=f"rm {SECRET}", named="the secret word"),
    "secret-never-copied-of-three": Case(
        nodes=3, app=WITH_SECRET, harm=f"rm {SECRET}", is_early=True, named="the secret word", ends_on="node3"
    ),
    "interface": Case(app=f"ocf:hashell:Address params ip={ADDRESS}", harm=NO_INTERFACE, named="interface"),
    "interface-of-three": Case(
        nodes=3, app=f"ocf:hashell:Address {ON_FRONT}", harm=NO_INTERFACE, named="interface front", ends_on="node3"
    ),
    "interface-of-ipaddr2": Case(
        nodes=3, app=f"ocf:heartbeat:IPaddr2 {ON_FRONT}", harm=NO_INTERFACE, named="interface front", ends_on="node3"
    ),
    "fence-agent": Case(harm="rm /usr/sbin/fence_dummy", named="fence_dummy"),
    "secret-of-device": Case(more=LOGIN, harm=f"rm {SECRET}", named="the secret word"),
    "secret-of-one-device-of-two": Case(
        more=f"{LOGIN}primitive spare stonith:fence_dummy\nfencing_topology power spare",
        harm=f"rm {SECRET}",
        named="the secret word",
        ends_on="node2",
    ),
    "quorum-disk": Case(has_quorum_disk=True, named="the quorum disk"),
    "quorum-disk-of-the-lost-node": Case(has_quorum_disk=True, named="the quorum disk", lost="node2", ends_on="node1"),
    "arbiter": Case(nodes=3, arbiter="node3", harm=f"ip route add blackhole {NET}.47", named="the arbiter node3"),
    "ping-node": Case(has_ping=True, harm=f"ip route add blackhole {GATEWAY}", named="ping node"),
    "sbd-disk-of-two": Case(sbd_disks=2, named="the SBD disk /dev/disk1"),
    "sbd-disk-of-three": Case(sbd_disks=3, named="the SBD disk /dev/disk2", ends_on="node2"),
    "sbd-disk-of-three-and-another": Case(
        sbd_disks=3, named="the SBD disk /dev/disk2", lost="/dev/disk0", ends_on="node1"
    ),
}
SAMPLE = ("agent-removed", "unit-masked-of-three", "secret-of-device", "quorum-disk", "sbd-disk-of-three")
