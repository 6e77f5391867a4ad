"""Real daemons for the tests of limits. Their timers bear with large commits on a busy machine."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from hashell.client.zmq import ZmqClient
from hashelld.wire.client import Answer
from tests.labs.loopback import Daemon, LoopbackCluster, Ran


LIMIT_S = 240.0
SLOW_TIMERS = {"warntime": "2s", "deadtime": "4s", "initdead": "4s", "restart_grace": "4s"}


@contextmanager
def one_node(folder: Path) -> Iterator[LoopbackCluster]:
    with LoopbackCluster(folder, ("node1",), timers=SLOW_TIMERS) as cluster:
        cluster.start()
        load(cluster["node1"], "property stonith-enabled=false").ok()
        yield cluster


def load(daemon: Daemon, text: str) -> Ran:
    return daemon.shell("--force", "configure", "load", "update", "-", text=text)


def ask(daemon: Daemon, request: object) -> Answer:
    client = ZmqClient(str(daemon.socket))
    try:
        return client.ask(request, int(LIMIT_S * 1000))
    finally:
        client.close()
