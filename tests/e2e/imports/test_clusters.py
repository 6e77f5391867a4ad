"""Imported clusters behave as the old software did: who is preferred, who takes over, and whether the service returns.

Their own agents are replaced by small daemons, and fencing is left out: these daemons are processes of one machine.
tests/vrrp/ does the same for keepalived, with real agents and beside the original.
"""

from __future__ import annotations

import signal
from collections.abc import Callable
from pathlib import Path

import msgspec
import pytest

from hashell.language.format import format_cib
from hashell.language.lower import read_cib
from hashelld.cib.document import Cib
from hashelld.model.administration import Topology
from hashelld.model.constraint import Location
from hashelld.model.node import Node
from hashelld.model.resource import Agent, Primitive
from tests.labs.loopback import LoopbackCluster, end_agents
from tests.shell.migration.convert import convert
from tests.shell.migration.heartbeat.clusters import SHARED_FOLDER, UNICAST, imported


pytestmark = pytest.mark.slow
DAEMON = Agent("ocf", "hashell", "Tick")
"""It ends with its node, unlike a state file."""
BOTH = ("node1=10.0.0.1", "node2=10.0.0.2")
NODES = '<clusternodes><clusternode name="node1" nodeid="1"/><clusternode name="node2" nodeid="2"/></clusternodes>'
SERVICE = """<rm><failoverdomains><failoverdomain name="d" ordered="1" nofailback="{}">
<failoverdomainnode name="node2" priority="1"/><failoverdomainnode name="node1" priority="2"/>
</failoverdomain></failoverdomains><service name="web" domain="d" recovery="relocate">
<ip address="10.0.0.50"/><script name="httpd" file="/etc/init.d/httpd"/></service></rm>"""


def cman(folder: Path, nofailback: str) -> Cib:
    head = '<cluster name="shop"><cman two_node="1" expected_votes="1"/>'
    return convert(folder, "cman", f"{head}{NODES}{SERVICE.format(nofailback)}</cluster>", *BOTH, own="node1").cib


def heartbeat(files: object) -> Cib:
    return read_cib(imported(files).configuration)[0]


CLUSTERS: dict[str, tuple[Callable[[Path], Cib], str, bool]] = {
    "heartbeat-auto-failback": (lambda _: heartbeat(SHARED_FOLDER), "node1", True),
    "heartbeat-without-failback": (lambda _: heartbeat(UNICAST), "node1", False),
    "rgmanager-failback": (lambda folder: cman(folder, "0"), "node2", True),
    "rgmanager-nofailback": (lambda folder: cman(folder, "1"), "node2", False),
}
"""How each is imported, which node is preferred, and whether the service returns to it."""


def with_daemons(cib: Cib) -> str:
    """The configuration for processes of this machine, which have neither devices nor addresses."""
    kept = []
    for found in cib.objects:
        if isinstance(found, Primitive) and found.agent is not None:
            if found.agent.standard == "stonith":
                continue
            kept.append(msgspec.structs.replace(found, agent=DAEMON, params=(), operations=()))
        elif not isinstance(found, Node | Topology):
            kept.append(found)
    devices = {found.id for found in cib.objects} - {found.id for found in kept}
    kept = [one for one in kept if not (isinstance(one, Location) and one.resource in devices)]
    return f"{format_cib(Cib(tuple(kept)))}\nproperty stonith-enabled=false\n"


@pytest.mark.release
@pytest.mark.parametrize("name", CLUSTERS)
def test_an_imported_cluster_fails_over_as_it_did(tmp_path: Path, name: str) -> None:
    convert_it, preferred, returns = CLUSTERS[name]
    (tmp_path / "old").mkdir()
    cib = convert_it(tmp_path / "old")
    service = next(found.id for found in cib.objects if isinstance(found, Primitive) and found.agent is not None)
    other = {"node1": "node2", "node2": "node1"}[preferred]
    with LoopbackCluster(tmp_path, ("node1", "node2"), "two_node = true") as cluster:
        cluster.start()
        cluster[other].shell("--force", "configure", "load", "update", "-", text=with_daemons(cib)).ok()
        cluster.await_place(service, preferred, other)
        cluster[preferred].end(signal.SIGKILL)
        end_agents(cluster[preferred].folder)  # Like a power failure.
        cluster.await_place(service, other)
        cluster.start_again(preferred, other)
        cluster[other].shell("--wait", "resource", "cleanup").ok()
        cluster.await_place(service, preferred if returns else other, other)
