"""A real cluster of Corosync and Pacemaker on hosts in namespaces, with fencing that cuts their power. Needs root."""

from __future__ import annotations

import json
import os
import subprocess
import tempfile
from collections.abc import Mapping
from pathlib import Path
from shutil import chown
from xml.etree import ElementTree as ET

from tests.labs.hosts.netns import Host, Network
from tests.labs.hosts.rack import Rack
from tests.labs.loopback import Ran, environment
from tests.labs.waiting import TookTooLong, wait_until


OWN = ("/etc/corosync", "/var/lib/corosync", "/var/lib/pacemaker", "/var/log/corosync", "/var/log/pacemaker")
"""What each host has for itself, beside the folders of every host."""
STATE = ("cib", "pengine", "cores", "blackbox")
LOG = "/var/log/pacemaker/pacemaker.log"
COROSYNC = """\
totem {{
    version: 2
    cluster_name: web
    transport: knet
    crypto_cipher: none
    crypto_hash: none
    token: {token_ms}
{more}}}
nodelist {{
{nodes}}}
quorum {{
    provider: corosync_votequorum
    two_node: {two_node}
    wait_for_all: 0
}}
system {{
    move_to_root_cgroup: no
}}
logging {{
    to_syslog: no
    to_logfile: yes
    logfile: /var/log/corosync/corosync.log
}}
"""
IN_TESTS = "    seqno_unchanged_const: 2\n"
"""By default, the token makes 30 idle rounds after each message: half of Corosync's work. Benchmarks keep that."""
NODE = "    node {{\n        name: {name}\n        nodeid: {number}\n{rings}    }}\n"
TOKEN_MS = 3000
"""The default of Corosync."""
PROPERTIES = {"dc-deadtime": "2s", "startup-fencing": "false"}
"""On every disk before the first start: else the first election takes 20 s, and may fence a host that still boots."""
POWER = '<primitive id="power" class="stonith" type="fence_dummy"/>'
OWN_MEMORY = "mount -t tmpfs -o mode=1777 shm /dev/shm"
"""Once for each boot: a second mount would hide the shared memory of servers that run."""
PREPARE = """\
mkdir -p /run/lock/subsys /run/crm
chown hacluster:haclient /run/crm"""
START = f"""\
export PCMK_logfile={LOG} PCMK_logfacility=none
pidof -q corosync || corosync && (setsid pacemakerd -f </dev/null >>/var/log/pacemaker/console 2>&1 &)"""
STOP = """\
for name in pacemakerd corosync; do
    pid=$(pidof $name) && kill $pid && while kill -0 $pid 2>/dev/null; do sleep 0.05; done
done; true"""
READY_LIMIT_S = 90.0
LIMIT_S = 60.0
LOOK_S = 0.5
"""Each look starts programs."""


class PacemakerCluster:
    """The hosts with their cluster software; a context manager. With several hosts, there is fencing."""

    def __init__(self, folder: Path, names: tuple[str, ...] = ("node1",)) -> None:
        self.folder = folder
        self.network = Network(folder / "net", names)
        self.names = names
        self._rack = Rack(folder, self.network)

    def __enter__(self) -> PacemakerCluster:
        self.network.__enter__()
        try:
            self._install()
            self._rack.__enter__()
            for name in self.names:
                self.boot(name)
            self.await_ready()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self._rack.__exit__()
        for name in self.names:  # pytest shows this if the test fails.
            log = self.network[name].path(LOG)
            print(f"--- {name}", *_troubles(log), sep="\n")
        self.network.__exit__()

    def __getitem__(self, name: str) -> Host:
        return self.network[name]

    def run(self, node: str, *words: str, text: str = "") -> Ran:
        """Run a program on a host, for example one of Pacemaker's tools."""
        return self.network[node].run(*words, text=text)

    def shell(self, node: str, *words: str, text: str = "") -> Ran:
        """Run `hashell WORDS…` on a host."""
        return self.network[node].shell(*words, text=text)

    def json(self, node: str, *words: str) -> dict:
        """The answer of `hashell --json WORDS…`."""
        answer: dict = json.loads(self.shell(node, "--json", *words).ok().out)
        return answer

    def begin(self, node: str, *words: str, text: str = "") -> subprocess.Popen[str]:
        """Start a program on a host with `text` as its input, and read its output later."""
        with tempfile.TemporaryFile("w+", dir=self.folder) as given:
            given.write(text)
            given.seek(0)
            return subprocess.Popen(
                self.network[node].inside(*words),
                stdin=given,
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                text=True,
                env=environment(),
            )

    def cib(self, node: str = "") -> ET.Element:
        """The CIB, as `cibadmin` gives it."""
        return ET.fromstring(self.run(node or self.names[0], "cibadmin", "--query").ok().out)

    def monitor(self, node: str = "") -> ET.Element | None:
        """What `crm_mon` says; None while nobody answers."""
        return monitor(self.network[node or self.names[0]])

    def places(self, resource: str, node: str = "") -> list[str]:
        """The nodes on which a resource is active, according to `crm_mon`."""
        seen = self.monitor(node)
        found = [] if seen is None else seen.iterfind(f".//resource[@id='{resource}']")
        return sorted(
            str(one.get("name")) for each in found if each.get("active") == "true" for one in each.iter("node")
        )

    def await_place(self, resource: str, *nodes: str, seen_by: str = "") -> None:
        """Wait until a resource is active on exactly these nodes."""
        wait_until(
            lambda: self.places(resource, seen_by) == sorted(nodes),
            LIMIT_S,
            f"{resource} runs on {nodes or 'no node'}",
            LOOK_S,
        )

    def await_ready(self, *names: str) -> None:
        """Wait until these nodes (by default all) are online, none is unclean, and the DC is idle."""
        try:
            wait_until(
                lambda: is_ready(self.network, names or self.names), READY_LIMIT_S, "the cluster is idle", LOOK_S
            )
        except TookTooLong as failure:
            for name in self.names:
                failure.add_note(f"--- {name}\n{self._describe(name)}")
            raise

    def leader(self, node: str = "") -> str:
        """The DC, according to `crm_mon`."""
        return leader(self.network[node or self.names[0]])

    def boot(self, name: str) -> None:
        """Switch a host on, and start its cluster software."""
        self.network[name].boot()
        self.run(name, "sh", "-ec", f"{OWN_MEMORY}\n{PREPARE}").ok()
        self.start(name)

    def cut_power(self, name: str) -> None:
        """Switch a host off."""
        self._rack.cut_power(name)

    def power_cycle(self, name: str) -> None:
        """Switch a host off, and on again when the others have fenced it. Wait until it has joined."""
        self.cut_power(name)
        self.await_ready(*(other for other in self.names if other != name))
        self.boot(name)
        self.await_ready()

    def stop(self, name: str) -> None:
        """Stop the cluster software of a host."""
        self.run(name, "sh", "-c", STOP).ok()

    def start(self, name: str) -> None:
        """Start the cluster software of a host."""
        self.run(name, "sh", "-c", START).ok()

    def _install(self) -> None:
        install(self.network)

    def _describe(self, name: str) -> str:
        """What a node says about the cluster, with its newest warnings."""
        host = self.network[name]
        seen = host.run("sh", "-c", f"crm_mon -1; crmadmin --timeout 5 --status {name}").out if host.pid else "off"
        return "\n".join([seen, *_troubles(host.path(LOG))[-10:]])


def install(network: Network, token_ms: int = TOKEN_MS, properties: Mapping[str, str] = PROPERTIES) -> None:
    """Write the configuration of Corosync and the first CIB on the disk of every host."""
    hosts = network.hosts.values()
    members = (NODE.format(name=host.name, number=at, rings=_rings(host)) for at, host in enumerate(hosts, start=1))
    more = IN_TESTS if "PYTEST_CURRENT_TEST" in os.environ else ""
    corosync = COROSYNC.format(nodes="".join(members), two_node=int(len(hosts) == 2), token_ms=token_ms, more=more)
    cib = _first_cib(properties, has_fencing=len(hosts) > 1)
    for host in hosts:
        for folder in OWN:
            host.path(folder).mkdir(parents=True)
        for folder in STATE:
            host.path(f"/var/lib/pacemaker/{folder}").mkdir()
            chown(host.path(f"/var/lib/pacemaker/{folder}"), "hacluster", "haclient")
        chown(host.path("/var/log/pacemaker"), "hacluster", "haclient")
        host.write("/etc/corosync/corosync.conf", corosync)
        host.write("/var/lib/pacemaker/cib/cib.xml", cib, 0o600)
        chown(host.path("/var/lib/pacemaker/cib/cib.xml"), "hacluster", "haclient")
        host.own(*OWN)


def monitor(host: Host) -> ET.Element | None:
    """What `crm_mon` says on a host; None while nobody answers."""
    ran = host.run("crm_mon", "--output-as=xml")
    return ET.fromstring(ran.out) if ran.code == 0 else None


def leader(host: Host) -> str:
    """The DC, according to `crm_mon` on a host; empty if there is none."""
    seen = monitor(host)
    dc = None if seen is None else seen.find("summary/current_dc")
    return "" if dc is None else dc.get("name", "")


def is_ready(network: Network, names: tuple[str, ...]) -> bool:
    """Are exactly these nodes online, is none unclean or still joining, and is the DC idle?"""
    seen = monitor(network[names[0]])
    dc = None if seen is None else seen.find("summary/current_dc")
    if seen is None or dc is None or dc.get("present") != "true":
        return False
    if any("true" in (one.get("unclean"), one.get("pending")) for one in seen.iterfind("nodes/node")):
        return False
    online = {one.get("name") for one in seen.iterfind("nodes/node") if one.get("online") == "true"}
    name = str(dc.get("name"))
    if online != set(names) or name not in names:
        return False
    return "S_IDLE" in network[name].run("crmadmin", "--timeout", "5000", "--status", name).out


def _rings(host: Host) -> str:
    return "".join(f"        ring{number}_addr: {address}\n" for number, address in enumerate(host.links))


def _first_cib(properties: Mapping[str, str], *, has_fencing: bool) -> str:
    empty = subprocess.run(["cibadmin", "--empty"], capture_output=True, text=True, check=True, env=environment())
    root = ET.fromstring(empty.stdout)
    root.set("epoch", "1")
    config, resources = root.find(".//crm_config"), root.find(".//resources")
    assert config is not None
    assert resources is not None
    options = ET.SubElement(config, "cluster_property_set", id="cib-bootstrap-options")
    for name, value in {**properties, "stonith-enabled": str(has_fencing).lower()}.items():
        ET.SubElement(options, "nvpair", id=f"cib-bootstrap-options-{name}", name=name, value=value)
    if has_fencing:
        resources.append(ET.fromstring(POWER))
    return ET.tostring(root, encoding="unicode")


def _troubles(log: Path) -> list[str]:
    """The newest warnings and errors of a log."""
    lines = log.read_text(errors="replace").splitlines() if log.exists() else []
    return [line for line in lines if "\terror:" in line or "\twarning:" in line][-40:]
