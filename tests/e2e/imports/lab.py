"""Two servers on which Heartbeat or keepalived serves a page, and which have hashell but no cluster of it."""

from __future__ import annotations

import shlex
import sys
from pathlib import Path
from typing import ClassVar, Self

from tests.labs.hosts import sudo_user
from tests.labs.hosts.client import Probe
from tests.labs.hosts.netns import FLOATING, GATEWAY, NET, Host
from tests.labs.hosts.pair import AUTHKEYS, HARESOURCES
from tests.labs.hosts.sudo_user import as_user, hand_over
from tests.labs.loopback import Ran
from tests.labs.stacks.stack import LIMIT_S, LOOK_S, Setup
from tests.labs.waiting import wait_until
from tests.stacks.sbd.lab import NewMachines


NAMES = ("node1", "node2")
SECOND = f"{NET}.25"
HA_CF = f"""\
logfile /var/log/ha-log
keepalive 500ms
warntime 2
deadtime 4
initdead 10
udpport 694
mcast eth0 225.0.12.1 694 1 0
ping {GATEWAY}
compression bz2
auto_failback on
node node1 node2
"""
KEEPALIVED = f"""\
global_defs {{
    script_user root
}}
vrrp_script httpd {{
    script "/etc/init.d/httpd status"
    interval 1
}}
vrrp_instance web {{
    interface eth0
    virtual_router_id 51
    include /etc/keepalived.d/*.conf
    advert_int 1
    virtual_ipaddress {{
        {FLOATING}/24
    }}
    track_script {{
        httpd
    }}
}}
"""
PRIORITIES = {"node1": 150, "node2": 100}


class OldPair(NewMachines):
    """node1 serves. Root cannot log in, and each host knows its own name as 127.0.1.1, as Debian's installer has it."""

    needs = (*NewMachines.needs, *sudo_user.NEEDS, "nginx")
    program: ClassVar[str]
    service: ClassVar[str]
    """What the import calls it."""

    def __init__(self, folder: Path, at_boot: str = "") -> None:
        super().__init__(folder, Setup(names=NAMES, prepare=self._prepare, at_boot=at_boot))

    def __enter__(self) -> Self:
        super().__enter__()
        try:
            for name in NAMES:
                self.sh(name, f"sed -i 's/^.* {name}$/127.0.1.1 {name}/' /etc/hosts")
                hand_over(self[name])
            self.start_old()
        except BaseException:
            self.__exit__(*sys.exc_info())
            raise
        return self

    @property
    def words(self) -> tuple[str, ...]:
        """The one command."""
        raise NotImplementedError

    def move(self, *more: str, on: str = "node1") -> Ran:
        return self.give(*self.words, *more, on=on)

    def give(self, *words: str, on: str = "node1") -> Ran:
        return as_user(self[on], shlex.join(("sudo", "hashell", *words)))

    def sh(self, name: str, line: str) -> str:
        return self.run(name, "sh", "-ec", line).ok().out.strip()

    def start_old(self) -> None:
        for name in NAMES:
            self.sh(name, f"systemctl enable --now {self.program}")
        self.await_old()

    def await_old(self, node: str = "node1") -> None:
        """Wait until the old cluster is at rest, and serves from this node."""
        wait_until(lambda: self.serving() == [node] and self._is_old_idle(), LIMIT_S, f"{self.program} serves", LOOK_S)

    def await_serving(self, node: str) -> None:
        wait_until(lambda: self.serving() == [node], LIMIT_S, f"{node} serves", LOOK_S)

    def serving(self) -> list[str]:
        """The hosts that have the address and the web server."""
        return [name for name in self.network.holders() if self[name].pids_of("nginx")]

    def states(self, unit: str) -> set[str]:
        """Whether a unit is active and enabled, on all nodes."""
        line = f"systemctl is-active {unit}; systemctl is-enabled {unit} || true"
        return {word for name in NAMES for word in self.run(name, "sh", "-c", line).out.split()}

    def managers(self) -> list[str]:
        """The clusters that may start and stop something now."""
        found = []
        if any(self[name].pids_of(self.program) for name in NAMES):
            found.append(self.program)
        if self.status("node1") is not None:
            shown = self.shell("node1", "configure", "show").out
            if "primitive" in shown and "maintenance-mode=true" not in shown:
                found.append("hashelld")
        return found

    def assert_old_alone(self, node: str = "node1") -> None:
        self.await_old(node)
        assert self.states(self.program) == {"active", "enabled"}
        assert self.states("hashelld").isdisjoint({"active", "enabled"})
        assert self.fenced == []

    def assert_moved(self, node: str = "node1") -> None:
        assert (self.serving(), self.managers(), self.fenced) == ([node], ["hashelld"], [])
        assert self.states(self.program) == {"inactive", "disabled"}
        assert self.states("hashelld") == {"active", "enabled"}
        shown = self.shell("node2", "configure", "show").ok().out
        assert [word for word in ("import-", "stop-all-resources") if word in shown] == []
        assert not self["node1"].path("/etc/hashell/import.json").exists()

    def await_answer(self, probe: Probe, node: str) -> None:
        wait_until(lambda: probe.node == node, LIMIT_S, f"the client hears from {node}")

    def _prepare(self, host: Host) -> None:
        raise NotImplementedError

    def _is_old_idle(self) -> bool:
        return all(self[name].pids_of(self.program) for name in NAMES)


class HeartbeatPair(OldPair):
    needs = (*OldPair.needs, "cl_status", "ifconfig", "ping", "heartbeat:IPaddr")
    program, service = "heartbeat", "group1"

    @property
    def words(self) -> tuple[str, ...]:
        return ("cluster", "import", "heartbeat", "/etc/ha.d", "--ssh")

    def _prepare(self, host: Host) -> None:
        host.write("/etc/ha.d/ha.cf", HA_CF)
        host.write("/etc/ha.d/authkeys", AUTHKEYS, 0o600)
        host.write("/etc/ha.d/haresources", HARESOURCES)

    def _is_old_idle(self) -> bool:
        states = (self.run(name, "/usr/bin/cl_status", "rscstatus").out.strip() for name in NAMES)
        return all(state in ("all", "local", "foreign", "none") for state in states)


class KeepalivedPair(OldPair):
    """The web server runs on both nodes. Each has its priority in a file outside /etc/keepalived."""

    needs = (*OldPair.needs, "keepalived")
    program, service = "keepalived", f"ip-{FLOATING}"

    def __init__(self, folder: Path) -> None:
        super().__init__(folder, "/etc/init.d/httpd start")

    @property
    def words(self) -> tuple[str, ...]:
        return ("cluster", "import", "keepalived", "/etc/keepalived", f"node2={self['node2'].address}", "--ssh")

    def _prepare(self, host: Host) -> None:
        host.write("/etc/keepalived/keepalived.conf", KEEPALIVED)
        host.write("/etc/keepalived.d/own.conf", f"priority {PRIORITIES[host.name]}\n")
