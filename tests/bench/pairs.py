"""Two hosts with a floating address and nginx, without fencing, on hashelld, Pacemaker, keepalived or Heartbeat.

node1 serves whenever it can.
"""

from __future__ import annotations

import os
import signal
from abc import abstractmethod
from collections.abc import Mapping
from pathlib import Path
from typing import ClassVar

import msgspec

from tests.labs.hosts.netns import FLOATING, Host
from tests.labs.hosts.pair import AUTHKEYS, HARESOURCES
from tests.labs.loopback import ROOT
from tests.labs.pacemaker import TOKEN_MS
from tests.labs.stacks.hashelld import Hashelld
from tests.labs.stacks.pacemaker import Pacemaker
from tests.labs.stacks.stack import LIMIT_S, Setup, Stack
from tests.labs.waiting import wait_until


NAMES = ("node1", "node2")
HTTPD = "/etc/init.d/httpd start </dev/null >/dev/null 2>&1"
IPADDR2, ADDRESS = "ocf:heartbeat:IPaddr2", "ocf:hashell:Address"
QUICK_TOTEM = """\
    token: 200
    token_coefficient: 0
    consensus: 240
    join: 50
    interface {
        linknumber: 0
        knet_ping_interval: 200
        knet_ping_timeout: 1000
        knet_pong_count: 1
    }
"""
"""With knet's pings as short as this `token` would make them, the link flaps."""
KEEPALIVED = """\
global_defs {{
    vrrp_version 3
    vrrp_higher_prio_send_advert true
    script_user root
}}
vrrp_script httpd {{
    script "/etc/init.d/httpd status"
    interval {monitor_s}
    fall 1
    rise 1
}}
vrrp_instance web {{
    interface eth0
    virtual_router_id 51
    priority {priority}
    advert_int {advert_s}
    virtual_ipaddress {{
        {address}/24 dev eth0
    }}
    track_script {{
        httpd
    }}
}}
"""
"""Without `vrrp_higher_prio_send_advert`, the client would ask the wrong host for 45 s after a split."""
KEEPALIVED_LOG = "/srv/keepalived.log"
HEARTBEAT = "/usr/libexec/heartbeat/heartbeat"
HA_CF = """\
logfile /srv/ha-log
logfacility none
mcast eth0 225.0.12.1 694 1 0
auto_failback on
node node1 node2
"""


class Settings(msgspec.Struct, frozen=True, kw_only=True):
    """How a pair is set up. Each software reads what concerns it."""

    moves_nginx: bool = True
    """Else nginx runs on both hosts, and the address moves alone."""
    monitor_s: int = 1
    agent: str = IPADDR2
    timers: Mapping[str, str] = {}
    """Of hashelld.toml, or of ha.cf."""
    has_quick_token: bool = False
    advert_s: float = 1.0
    root: Path = ROOT
    """The source of hashelld."""


class Pair(Stack):
    """What the scenarios need beyond a `Stack`."""

    own: ClassVar[tuple[str, ...]] = ()
    overlaid: ClassVar[tuple[str, ...]] = ()

    def __init__(self, folder: Path, settings: Settings) -> None:
        at_boot = "" if settings.moves_nginx else HTTPD
        super().__init__(
            folder,
            Setup(names=NAMES, deadtime_s=TOKEN_MS // 1000, at_boot=at_boot, own=self.own, overlaid=self.overlaid),
        )
        self.settings = settings
        self.root = settings.root

    @property
    def watches_nginx(self) -> bool:
        """Does the cluster notice if nginx ends?"""
        return self.settings.moves_nginx

    @abstractmethod
    def set_standby(self, *, is_standby: bool) -> None:
        """Make node1 hand the service over, or take it back."""

    def repair(self) -> None:
        """Do what the cluster does not do by itself after nginx was killed on node1."""

    def _serve(self) -> None:
        """Load the configuration, which is the same for hashelld and Pacemaker."""
        monitor = f"op monitor interval={self.settings.monitor_s}s timeout=20s"
        lines = ["property stonith-enabled=false"]
        lines += [f"primitive vip {self.settings.agent} params ip={FLOATING} cidr_netmask=24 nic=eth0 {monitor}"]
        if self.settings.moves_nginx:
            lines += [f"primitive httpd lsb:httpd {monitor}", "group www vip httpd"]
        lines += [f"location home {'www' if self.settings.moves_nginx else 'vip'} 100: node1"]
        self.await_idle(*NAMES)
        self.configure("\n".join([*lines, ""]))


class HashelldPair(Pair, Hashelld):
    needs = ("root", "ip", "nginx", "fence_dummy")

    def set_standby(self, *, is_standby: bool) -> None:
        self.shell("node2", "node", "standby" if is_standby else "online", "node1").ok()

    def repair(self) -> None:
        """Each run is to measure a first failure. Further ones would bring pauses."""
        self.shell("node2", "--wait", "resource", "cleanup").ok()

    def _timers(self) -> dict[str, str]:
        return dict(self.settings.timers)

    def _found(self) -> None:
        self._serve()


class PacemakerPair(Pair, Pacemaker):
    needs = (*Pacemaker.needs, "nginx")

    def set_standby(self, *, is_standby: bool) -> None:
        value = "on" if is_standby else "off"
        self.run("node2", "crm_attribute", "--node", "node1", "--name", "standby", "--update", value).ok()

    def _install(self) -> None:
        super()._install()
        if not self.settings.has_quick_token:
            return
        for host in self.network.hosts.values():
            file = host.path("/etc/corosync/corosync.conf")
            file.write_text(file.read_text().replace(f"    token: {TOKEN_MS}\n", QUICK_TOTEM))

    def _found(self) -> None:
        self._serve()


class Keepalived(Stack):
    """Hosts that run keepalived. A subclass writes /srv/keepalived.conf."""

    name = "keepalived"
    needs = ("root", "ip", "nginx", "fence_dummy", "keepalived")

    def is_running(self, name: str) -> bool:
        return bool(self[name].pid and self[name].pids_of("keepalived"))

    def kill(self, name: str) -> None:
        for pid in self[name].pids_of("keepalived"):
            os.kill(pid, signal.SIGKILL)

    def dc(self) -> str:
        """VRRP has none."""
        return ""

    def log(self, name: str) -> Path:
        return self[name].path(KEEPALIVED_LOG)

    def _found(self) -> None:
        """keepalived needs only its file."""

    def _start(self, host: Host) -> None:
        line = "keepalived --vrrp --dont-fork --log-console --no-syslog --use-file /srv/keepalived.conf"
        self.run(host.name, "sh", "-c", f"setsid {line} </dev/null >>{KEEPALIVED_LOG} 2>&1 &").ok()
        wait_until(lambda: self.is_running(host.name), LIMIT_S, f"keepalived runs on {host.name}", 0.1)

    def _ask_to_end(self, host: Host) -> None:
        self.run(host.name, "sh", "-c", "kill $(cat /run/keepalived.pid)").ok()

    def _clear_up(self, host: Host) -> None:
        """The parent ends after its child."""

    def _is_idle(self, online: tuple[str, ...]) -> bool:
        return all(map(self.is_running, online)) and len(self.network.holders()) == 1

    def _is_notable(self, line: str) -> bool:
        return bool(line)


class KeepalivedPair(Pair, Keepalived):
    """It hands the address over when it is stopped."""

    @property
    def watches_nginx(self) -> bool:
        return True

    def set_standby(self, *, is_standby: bool) -> None:
        (self.stop if is_standby else self.start)("node1")

    def repair(self) -> None:
        self.run("node1", "sh", "-c", HTTPD).ok()

    def _install(self) -> None:
        for host, priority in zip(self.network.hosts.values(), (150, 100), strict=True):
            values = msgspec.structs.asdict(self.settings)
            host.write("/srv/keepalived.conf", KEEPALIVED.format(priority=priority, address=FLOATING, **values))


class HeartbeatPair(Pair):
    """With haresources, so without a resource manager, and without monitors."""

    name = "heartbeat"
    needs = ("root", "ip", "nginx", "fence_dummy", "cl_status", "ifconfig", "heartbeat:IPaddr")
    own, overlaid = ("/var/lib/heartbeat",), ("/etc/ha.d",)

    @property
    def watches_nginx(self) -> bool:
        return False

    def set_standby(self, *, is_standby: bool) -> None:
        self.await_idle(*NAMES)
        self.run("node1" if is_standby else "node2", "/usr/share/heartbeat/hb_standby", "all").ok()

    def is_running(self, name: str) -> bool:
        return bool(self[name].pid and self[name].pids_of("heartbeat"))

    def kill(self, name: str) -> None:
        for pid in self[name].pids_of("heartbeat"):
            os.kill(pid, signal.SIGKILL)

    def dc(self) -> str:
        """It has none."""
        return ""

    def log(self, name: str) -> Path:
        return self[name].path("/srv/ha-log")

    def _install(self) -> None:
        timers = "".join(f"{name} {span}\n" for name, span in self.settings.timers.items())
        for host in self.network.hosts.values():
            host.write("/etc/ha.d/ha.cf", timers + HA_CF)
            host.write("/etc/ha.d/authkeys", AUTHKEYS, 0o600)
            host.write("/etc/ha.d/haresources", HARESOURCES)

    def _found(self) -> None:
        """Heartbeat needs only its files."""

    def _start(self, host: Host) -> None:
        self.run(host.name, "sh", "-c", f"mkdir -p /run/heartbeat; setsid {HEARTBEAT} </dev/null >/dev/null 2>&1").ok()
        wait_until(lambda: self.is_running(host.name), LIMIT_S, f"heartbeat runs on {host.name}", 0.1)

    def _ask_to_end(self, host: Host) -> None:
        self.run(host.name, "sh", "-c", "kill $(cat /run/heartbeat.pid)").ok()

    def _clear_up(self, host: Host) -> None:
        """The first process ends after the others."""

    def _is_idle(self, online: tuple[str, ...]) -> bool:
        states = (self.run(name, "/usr/bin/cl_status", "rscstatus").out.strip() for name in online)
        return len(self.network.holders()) == 1 and all(one in ("all", "local", "foreign", "none") for one in states)

    def _is_notable(self, line: str) -> bool:
        return bool(line)
