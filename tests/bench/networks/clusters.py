"""The three stacks with the same address, the same patience, and no failback."""

from __future__ import annotations

from pathlib import Path

from hashelld.config.timers import INIT_TIMERS, TIMER_SETS
from tests.bench.networks.faults import ACTIVE, Layout
from tests.bench.pairs import ADDRESS, HTTPD, IPADDR2, Keepalived
from tests.labs.hosts.netns import FLOATING, GATEWAY
from tests.labs.stacks.hashelld import Hashelld
from tests.labs.stacks.pacemaker import Pacemaker
from tests.labs.stacks.stack import Setup, Stack
from tests.labs.waiting import wait_until


DEADTIME_S = TIMER_SETS[INIT_TIMERS].deadtime_ms // 1000
READY_LIMIT_S = 90.0
LOOK_S = 1.0
"""Each look at Pacemaker starts programs."""
SERVICE = f"""\
primitive power stonith:fence_dummy {{delay}}
primitive vip {{agent}} params ip={FLOATING} cidr_netmask=24 nic={{interface}} \
meta resource-stickiness=1000 op monitor interval=10s timeout=20s
location home vip 100: {ACTIVE}
property stonith-enabled=true
"""
DELAY = f'params pcmk_delay_base="{ACTIVE}:5s"'
PING = f"""\
primitive ping ocf:pacemaker:ping params host_list={GATEWAY} attempts=2 timeout=1 dampen=5s \
op monitor interval={DEADTIME_S}s timeout=60s
clone pings ping
location connected vip rule -inf: not_defined pingd or pingd lte 0
"""
VRRP = f"""\
global_defs {{{{
    vrrp_version 3
    vrrp_higher_prio_send_advert true
}}}}
vrrp_instance web {{{{
    state BACKUP
    nopreempt
    interface {{interface}}
    virtual_router_id 51
    priority {{priority}}
    advert_int 1
    virtual_ipaddress {{{{
        {FLOATING}/24
    }}}}
}}}}
"""
PRIORITIES = (150, 100, 50)


class Cluster(Stack):
    """A context manager that gives an idle cluster, in which node1 has the address."""

    def __init__(self, folder: Path, layout: Layout) -> None:
        setup = Setup(
            names=layout.names, wiring=layout.wiring, deadtime_s=DEADTIME_S, timers=INIT_TIMERS, at_boot=HTTPD
        )
        super().__init__(folder, setup)

    def await_idle(self, *names: str, limit_s: float = READY_LIMIT_S) -> None:
        wait_until(lambda: self.is_idle(*names), limit_s, f"{self.name} is idle", LOOK_S)

    def _serve(self, agent: str, more: str = "") -> None:
        delay = DELAY if len(self.names) == 2 else ""
        self.await_idle(*self.names)
        self.configure(SERVICE.format(agent=agent, delay=delay, interface=self.network.world.interface) + more)


class HashelldCluster(Cluster, Hashelld):
    needs = (*Hashelld.needs, "nft", "nginx")

    def _found(self) -> None:
        self._serve(ADDRESS)


class KeepalivedCluster(Cluster, Keepalived):
    needs = (*Keepalived.needs, "nft")

    def _install(self) -> None:
        for host, priority in zip(self.network.hosts.values(), PRIORITIES, strict=False):
            host.write("/srv/keepalived.conf", VRRP.format(priority=priority, interface=self.network.world.interface))


class PacemakerCluster(Cluster, Pacemaker):
    needs = (*Pacemaker.needs, "nft", "nginx", "ping", "heartbeat:IPaddr2", "pacemaker:ping")

    def _install(self) -> None:
        """By default, a third node would lengthen the token's timeout."""
        super()._install()
        for host in self.network.hosts.values():
            file = host.path("/etc/corosync/corosync.conf")
            file.write_text(file.read_text().replace("    token:", "    token_coefficient: 0\n    token:"))

    def _found(self) -> None:
        self._serve(IPADDR2, PING if self.network.wiring.has_gateway else "")


STACKS: dict[str, type[Cluster]] = {one.name: one for one in (HashelldCluster, KeepalivedCluster, PacemakerCluster)}
