"""The classic pair: Heartbeat's configuration for two web servers, imported and run on two hosts."""

from __future__ import annotations

from contextlib import suppress

from hashell.migration.heartbeat.translate import HeartbeatFiles, read
from tests.labs.hosts.client import Probe
from tests.labs.hosts.netns import Host, Network
from tests.labs.loopback import places_of
from tests.labs.waiting import wait_until


HA_CF = """\
logfile /var/lib/hashell/ha-log
mcast eth0 225.0.12.1 694 1 0
ping 10.211.55.1
node node1 node2
auto_failback on
{timers}
"""
FAST = "keepalive 100ms\nwarntime 300ms\ndeadtime 400ms\ninitdead 10\n"
AUTHKEYS = "auth 2\n1 crc\n2 sha1 HI!@@@\n3 md5 Hello!\n"
HARESOURCES = "node1 10.211.55.24/24/eth0/10.211.55.255 httpd\n"
START_LIMIT_S = 40.0
MOVE_LIMIT_S = 30.0
VIP = "ip-10.211.55.24"


class Pair:
    """Two hosts with the imported cluster."""

    __slots__ = ("network",)

    def __init__(self, network: Network) -> None:
        self.network = network

    def install(self, timers: str = FAST, monitor: str = "10s") -> str:
        """Import Heartbeat's files and write those of every host. Returns the configuration to load."""
        files = HeartbeatFiles(ha_cf=HA_CF.format(timers=timers), authkeys=AUTHKEYS, haresources=HARESOURCES)
        hosts = self.network.hosts
        addresses = {name: host.address for name, host in hosts.items()}
        imported = {name: read(files, name, addresses) for name in hosts}
        first = next(iter(hosts.values()))
        for name, host in hosts.items():
            assert imported[name].errors == ()
            host.write("/etc/hashell/hashelld.toml", imported[name].toml)
            host.boot()
        self.network.share_key()
        return imported[first.name].configuration.replace("interval=10s", f"interval={monitor}")

    def start(self, configuration: str) -> None:
        """Start both daemons, load the configuration, and wait until node1 runs the service."""
        for host in self.network.hosts.values():
            host.start_daemon()
        first = self.network["node1"]
        wait_until(lambda: self.online(first) == set(self.network.hosts), START_LIMIT_S, "both nodes online", 0.1)
        first.shell("configure", "load", "update", "-", text=configuration).ok()
        wait_until(self.is_steady, START_LIMIT_S, "node1 serves", 0.1)

    def online(self, seer: Host) -> set[str]:
        report = seer.status()
        return {node["node"] for node in report.get("nodes", []) if node["state"] in ("online", "standby")}

    def place(self, seer: str, resource: str = VIP) -> list[str]:
        return places_of(self.network[seer].status(), resource)

    def is_steady(self) -> bool:
        """Does only node1 have the address, and does it run everything?"""
        return (
            self.network.holders() == ["node1"]
            and self.place("node2") == ["node1"]
            and self.place("node1", "httpd") == ["node1"]
            and self.online(self.network["node2"]) == set(self.network.hosts)
        )

    def await_steady(self) -> None:
        wait_until(self.is_steady, START_LIMIT_S, "node1 alone serves, both are online", 0.1)

    def return_of(self, name: str) -> None:
        """Switch the host on and start its daemon, as a boot would."""
        self.network[name].boot()
        self.network[name].start_daemon()

    def await_answer(self, probe: Probe, node: str, since: float = 0.0) -> None:
        """Wait until the client gets answers from this node."""
        wait_until(
            lambda: probe.node == node and probe.answers[-1][0] > since, MOVE_LIMIT_S, f"the client hears from {node}"
        )

    def daemon_pid(self, name: str) -> int:
        """The real pid of hashelld on a host. Its children have the same command line until they run an agent."""
        parents = {}
        for folder in self.network[name].processes():
            with suppress(OSError):
                words = (folder / "cmdline").read_bytes().split(b"\0")
                is_daemon = b"run" in words and any(word.rpartition(b"/")[2] == b"hashelld" for word in words)
                if is_daemon:
                    parents[int(folder.name)] = int((folder / "stat").read_text().rpartition(")")[2].split()[1])
        for pid, parent in parents.items():
            if parent not in parents:
                return pid
        raise AssertionError(f"no hashelld runs on {name}")
