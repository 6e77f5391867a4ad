"""Configure the demo's cluster and wait for it, through the same client as every shell."""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

from hashell.client.zmq import ZmqClient
from hashell.demo.nodes import ADDRESS, DemoCluster, DemoNode
from hashell.errors import TimedOut, Unreachable
from hashell.language.lower import read_cib
from hashell.planning.waiting.wait import settle_all
from hashell.session.retry import Clock, NotYet, wait_until
from hashell.session.session import Session
from hashell.views.progress import Progress
from hashelld.cib.edit import Put
from hashelld.wire.client import StatusIs


POLL_S: Final = 0.02
START_S: Final = 20.0
SETTLE_S: Final = 20.0


def configuration(web_port: int, stickiness: int = 10) -> str:
    """The configuration of the demo's cluster. With a stickiness above 100, web does not return to node1 by itself."""
    return (
        "property stonith-enabled=false\n"
        f"rsc_defaults resource-stickiness={stickiness}\n"
        f"primitive web ocf:hashell:WebServer params address={ADDRESS} port={web_port} "
        "op monitor interval=2s timeout=20s\n"
        "primitive cache ocf:hashell:Dummy op monitor interval=10s timeout=20s\n"
        "primitive queue ocf:hashell:Dummy op monitor interval=10s timeout=20s\n"
        "group apps cache queue\n"
        "location web-prefers-node1 web 100: node1\n"
    )


class Watcher:
    """A connection to the demo's cluster through the daemon of one node."""

    def __init__(self, cluster: DemoCluster, node: DemoNode, progress: Progress | None = None) -> None:
        self._cluster = cluster
        self._node = node
        self.session = Session(ZmqClient(node.socket))
        self.session.command_line = "hashell demo"
        self.session.marking.is_automatic = True
        if progress is not None:
            self.session.progress = progress

    def __enter__(self) -> Watcher:
        return self

    def __exit__(self, *_failure: object) -> None:
        self.session.client.close()

    def wait_until(self, what: str, is_so: Callable[[StatusIs], bool], timeout_s: float) -> StatusIs:
        """Wait until `is_so` is true of the status, and return it; `TimedOut` says what did not happen."""

        def look() -> StatusIs | NotYet:
            status = self._status()
            if status is not None and is_so(status):
                return status
            self._cluster.check_alive([self._node])
            return NotYet()

        status = wait_until(look, timeout_s, Clock(POLL_S))
        if isinstance(status, NotYet):
            raise TimedOut(f"{what} within {timeout_s:g} s.")
        return status

    def wait_founded(self) -> StatusIs:
        """Wait until the cluster has a quorum and a DC, and all nodes have joined."""

        def is_founded(status: StatusIs) -> bool:
            online = [view for view in status.nodes if view.online]
            return status.quorum.has_quorum and status.dc is not None and len(online) == len(self._cluster.nodes)

        with self.session.progress.waiting("waiting until the nodes form a cluster"):
            return self.wait_until("The nodes did not form a cluster", is_founded, START_S)

    def wait_idle(self) -> StatusIs:
        """Wait until the cluster is idle."""
        return settle_all(self.session, timeout_ms=int(SETTLE_S * 1000))

    def configure(self, text: str) -> None:
        """Commit a configuration, and keep the nodes that the cluster knows."""
        cib, diagnostics = read_cib(text)
        assert not diagnostics, "the demo's own configuration is sound"
        self.session.commit(tuple(Put(found) for found in cib.objects))

    def _status(self) -> StatusIs | None:
        """The status; None while the daemon does not answer."""
        self.session.forget()
        try:
            return self.session.status()
        except Unreachable:
            self.session.client.close()
            return None
