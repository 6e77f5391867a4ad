"""The text of a VRRP instance in keepalived.conf."""

from __future__ import annotations


BOTH = ("n1=10.0.0.1", "n2=10.0.0.2")
INSTANCE = """
! a comment
$NIC=eth0
vrrp_script up {
    script "pidof haproxy"   # quoted words stay together
    interval 2
    fall 3
}
vrrp_instance one {
    state %s
    interface $NIC
    priority %s
    %s
    authentication { auth_pass hush }
    virtual_ipaddress
    {
        192.0.2.10/24 dev eth1 label eth1:www
        192.0.2.11
    }
    track_script { up }
}
"""


def instance(state: str = "MASTER", priority: int = 150, more: str = "") -> str:
    return INSTANCE % (state, priority, more)
