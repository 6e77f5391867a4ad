"""A real cluster with all kinds of trouble, and a Prometheus that scrapes its metrics on every node that is left."""

from __future__ import annotations

import threading
from collections.abc import Callable
from contextlib import ExitStack
from functools import partial
from pathlib import Path

from msgspec.structs import replace

from hashell.client.demo_folder import STAND_IN
from hashell.client.zmq import ZmqClient
from hashell.commands.metrics import current
from hashell.demo.cluster import Watcher, configuration
from hashell.demo.nodes import DemoCluster, free_ports
from hashell.session.session import Session
from hashell.status.monitoring.exporter import Exporter
from hashelld.model.ids import NodeId
from hashelld.takeover.votes import modes
from hashelld.wire.client import Done, SetAttribute
from hashelld.wire.log import Electorate
from tests.shell.memory import MemoryClient
from tests.shell.status.monitoring.prometheus import Prometheus


LIMIT_S = 40.0
JOB = "cluster"
OTHER_JOB = "memory"
LOST = "node2"
DISK = "0d1c2b3a"


def troubles(folder: Path) -> str:
    """A fencing device, a resource that may run nowhere, and one that was moved and fails without its file."""
    return f"""\
property stonith-enabled=true
primitive power stonith:fence_dummy params status_file={folder}/power pcmk_host_list={LOST}
location apps-first apps 100: {LOST}
primitive homeless ocf:hashell:Dummy
location not-here homeless -inf: node1
location nor-here homeless -inf: node2
location nor-there homeless -inf: node3
primitive flaky ocf:hashell:Dummy params state={folder}/flaky op monitor interval=500ms timeout=10s
location cli-prefer-flaky flaky inf: node1
"""


class Troubled:
    """One node is lost and was fenced, and Prometheus scrapes the others."""

    def __init__(self, folder: Path, stack: ExitStack) -> None:
        self._cluster = stack.enter_context(DemoCluster())
        self._cluster.start()
        (self._cluster.folder / STAND_IN).write_text('exec "$@"\n')  # The toy switch works only at the demo's prompt.
        self._watcher = stack.enter_context(Watcher(self._cluster, self._cluster.nodes[0]))
        self._watcher.wait_founded()
        self._watcher.configure(configuration(self._cluster.web_port))
        self._watcher.configure(troubles(folder))
        self._watcher.wait_idle()
        (folder / "flaky").unlink()
        self._await("failure")
        self._kill(LOST)
        self._await("fencing")
        self._await("outage")
        self._watcher.configure("property stonith-enabled=false\n")  # That is not safe.
        for name, value in {"colour": "red", "maintenance": "on"}.items():
            self._watcher.session.expect(SetAttribute(node=NodeId("node3"), name=name, value=value), Done)
        self._watcher.wait_idle()
        left = [node for node in self._cluster.nodes if node.name != LOST]
        port, system_port = free_ports(2)
        for at, node in enumerate(left, 1):
            session = Session(ZmqClient(node.socket))
            stack.callback(session.client.close)
            serve(stack, f"127.0.0.{at}", port, partial(current, session))
            # What dashboards need from the exporter for the machine itself.
            serve(stack, f"127.0.0.{at}", system_port, partial(str, f'node_uname_info{{nodename="{node.name}"}} 1\n'))
        serve(stack, "127.0.0.9", port, partial(current, with_disk()))
        targets = [f"127.0.0.{at}:{one}" for at in range(1, len(left) + 1) for one in (port, system_port)]
        jobs = {JOB: targets, OTHER_JOB: [f"127.0.0.9:{port}"]}
        self.prometheus = stack.enter_context(Prometheus(folder, jobs))

    def lose_quorum(self) -> None:
        """Kill another node, for which there is no fencing device."""
        self._watcher.configure("property stonith-enabled=true\n")
        self._kill("node3")

    def _kill(self, name: str) -> None:
        self._cluster.kill(next(node for node in self._cluster.nodes if node.name == name))

    def _await(self, kind: str) -> None:
        """Wait until there was such an incident, and it is over."""
        what = f"There was no {kind}"
        self._watcher.wait_until(
            what, lambda status: any(one.kind == kind and one.is_over for one in status.incidents), LIMIT_S
        )


def with_disk() -> Session:
    """A cluster in memory that has a quorum disk."""
    client = MemoryClient()
    quorum = replace(client.status.quorum, modes=modes(Electorate(votes={}, arbiter=f"disk:{DISK}")))
    client.status = replace(client.status, quorum=quorum)
    return Session(client)


def serve(stack: ExitStack, address: str, port: int, read: Callable[[], str]) -> None:
    """Serve a text until the stack is closed."""
    exporter = stack.enter_context(Exporter((address, port), read))
    thread = threading.Thread(target=exporter.serve_forever)
    thread.start()
    stack.callback(thread.join)
    stack.callback(exporter.shutdown)
