"""A cluster on hosts with power controllers, and the service that it runs."""

from __future__ import annotations

import json
import os
import signal
import time
from collections.abc import Mapping

from tests.labs.hosts.bmc import Bmcs
from tests.labs.hosts.netns import FLOATING, Network, file_of
from tests.labs.hosts.pair import Pair
from tests.labs.loopback import TIMERS
from tests.labs.waiting import wait_until


FENCING_LIMIT_S = 40.0
SERVICE = f"""\
primitive address ocf:heartbeat:IPaddr2 params ip={FLOATING} cidr_netmask=24 op monitor interval=10s
primitive httpd lsb:httpd op monitor interval=10s
group web address httpd
location first web 100: node1
property stonith-enabled=true stonith-timeout=30s
"""


class Fenced(Pair):
    """A cluster on hosts with power controllers. The service runs on node1."""

    __slots__ = ("bmcs",)

    def __init__(self, network: Network, bmcs: Bmcs) -> None:
        super().__init__(network)
        self.bmcs = bmcs

    def found(self, quorum: str = "", timers: Mapping[str, str] = TIMERS) -> None:
        """Write the files of every host. Does not start the daemons."""
        hosts = self.network.hosts
        for host in hosts.values():
            host.write("/etc/hashell/hashelld.toml", file_of(host, hosts, quorum, timers))
            host.boot()
        self.network.share_key()

    def is_steady(self) -> bool:
        return (
            self.network.holders() == ["node1"]
            and self.place("node2", "httpd") == ["node1"]
            and self.online(self.network["node2"]) == set(self.network.hosts)
        )

    def freeze(self, name: str) -> int:
        """Suspend the daemon of a host while the service keeps running. Returns the daemon's pid."""
        pid = self.daemon_pid(name)
        os.kill(pid, signal.SIGSTOP)
        return pid

    def await_dead(self, name: str) -> float:
        """Wait until the host is off, remove what is left of it, and return the time."""
        wait_until(lambda: self.bmcs.is_dead(name), FENCING_LIMIT_S, f"{name} is switched off")
        at = time.monotonic()
        self.network[name].kill()
        return at

    def is_off(self, name: str, seer: str) -> bool:
        """Does `seer` report that the node is off, needs no fencing, and that nothing is left to do?"""
        report = self.network[seer].status().get("status", {})
        views = [view for view in report.get("nodes", ()) if view["node"] == name]
        is_gone = not any(view.get(state) for view in views for state in ("online", "pending", "unclean"))
        return report.get("phase") == "idle" and is_gone

    def fencings(self, seer: str) -> list[tuple[str, str, str]]:
        """The finished fencing operations according to a node: target, result and device."""
        table = json.loads(self.network[seer].shell("--json", "node", "fence-history").ok().out)
        return [(row["node"], row["result"], row["device"]) for row in table["rows"]]


THREE = ("node1", "node2", "node3")
