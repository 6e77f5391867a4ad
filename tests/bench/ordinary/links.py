"""The cluster's second network. Without one, a full port costs Corosync its token, and excuses any harm by hashelld."""

from __future__ import annotations

from tests.labs.hosts.faulty import ADMIN
from tests.labs.hosts.netns import NET, Host, ip, ip_lines
from tests.labs.stacks.servers import HashelldLab, Lab


_PRIVATE = ADMIN.network.rpartition(".")[0]
_HASHELLD = rf"""sed -Ei 's/"{NET}(\.[0-9]+)"/"{_PRIVATE}\1", &/' /etc/hashell/hashelld.toml"""
_COROSYNC = rf"sed -Ei 's/(ring0_addr:) {NET}(.*)/\1 {_PRIVATE}\2\nring1_addr: {NET}\2/' /etc/corosync/corosync.conf"


def add_private_link(lab: Lab) -> None:
    """Put eth1 of each host in a network without clients, and restart the cluster with that as its first link."""
    switch = lab.network.switch
    lab.stop(*lab.names)
    ip(switch, "link add br1 up type bridge forward_delay 0 mcast_snooping 0")
    for host in lab.network.hosts.values():
        ip(switch, f"link add {private_port(host)} up master br1 type veth peer eth1 netns {host.namespace}")
        ip_lines(host.namespace, "link set eth1 up", ADMIN.adding(host.address.replace(NET, _PRIVATE), "eth1"))
        host.run("sh", "-c", _HASHELLD if isinstance(lab, HashelldLab) else _COROSYNC).ok()
    lab.start(*lab.names)
    lab.await_idle(*lab.names)


def private_port(host: Host) -> str:
    """The switch's port for eth1 of the host."""
    return f"private-{host.name}"
