"""Measures whether the memory of daemons and exporter levels off: `python -m tests.bench.soak [--commits N]`.

On three nodes, resources are created under new ids, fail and are deleted; the commits in between change a default.
Meanwhile attributes are set, readers come and go, the exporter is scraped, and one member is restarted again and again.
The DC, the other member and the exporter are measured, and keep running.
"""

from __future__ import annotations

import argparse
import signal
import socket
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from http.client import HTTPConnection
from pathlib import Path

from hashell.client.zmq import ZmqClient
from hashell.language.lower import read_cib
from hashelld.cib.edit import Delete, Edit, Put
from hashelld.wire.client import AgentAsk, CibIs, Committed, GetCib, GetHistory, GetStatus, MakeCommit, SetAttribute
from tests.bench.usage import cpu_seconds, memory_mib
from tests.labs.loopback import LoopbackCluster, environment
from tests.labs.waiting import wait_until


TIMERS = {"deadtime": "15s", "warntime": "5s", "initdead": "60s", "restart_grace": "60s"}
"""The DC has to stay the same on a busy machine."""
LIMIT_S = 120
AT_ONCE = 5
"""The resources of one round."""
CHANGES = 23
"""The further commits of a round."""
ROW_EVERY = 500
"""After so many commits, the memory is printed and the member is restarted."""
GROWTH_MAX_MIB = 2.0
"""In the second half of the run."""


class Soak:
    """The client that changes the cluster."""

    def __init__(self, cluster: LoopbackCluster, dc: str) -> None:
        self._cluster, self._dc = cluster, dc
        self.client = ZmqClient(str(cluster[dc].socket))
        told = self.client.ask(GetCib())
        assert isinstance(told, CibIs), told
        self._version = told.version
        self.commits = 0

    def put(self, text: str) -> None:
        """Commit the objects of a text."""
        self._commit(*map(Put, read_cib(text)[0].objects))

    def round(self) -> None:
        """The whole life of some resources."""
        names = [f"r{self.commits + at}" for at in range(AT_ONCE)]
        self.put("".join(f"primitive {name} ocf:hashell:Dummy op monitor interval=1s\n" for name in names))
        self._fail(names)
        self._read(names[0])
        self._commit(*map(Delete, names))
        for _ in range(CHANGES):
            self.put(f"rsc_defaults resource-stickiness={self.commits}")

    def _commit(self, *edits: Edit) -> None:
        self.commits += 1
        name = f"soak-{self.commits}"
        commit = MakeCommit(id=name, base=self._version, edits=edits, command=name, force=True)
        told = self.client.ask(commit, LIMIT_S * 1000)
        assert isinstance(told, Committed), told
        self._version = told.version

    def _fail(self, names: list[str]) -> None:
        def state_files() -> list[Path]:
            found = [one for one in self._cluster.folder.glob("*/state/*/*.state") if one.stem.endswith(tuple(names))]
            return found if len(found) >= len(names) else []

        for file in wait_until(state_files, LIMIT_S, "the resources run", 0.1):
            file.unlink(missing_ok=True)
        wait_until(state_files, LIMIT_S, "the resources are recovered", 0.1)

    def _read(self, name: str) -> None:
        """Each request has a connection of its own."""
        for request in (
            SetAttribute(node=self._dc, name=name, value="1"),
            GetStatus(),
            GetCib(),
            GetHistory(with_incidents=True),
            AgentAsk(("crm_mon", "-1")),
            SetAttribute(node=self._dc, name=name),
        ):
            with closing(ZmqClient(self.client.socket)) as reader:
                reader.ask(request, LIMIT_S * 1000)


def main(argv: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="python -m tests.bench.soak", description=__doc__)
    parser.add_argument("--commits", type=int, default=10_000)
    options = parser.parse_args(argv)
    with (
        tempfile.TemporaryDirectory(prefix="hashell-bench-") as folder,
        LoopbackCluster(Path(folder), timers=TIMERS) as cluster,
    ):
        cluster.start()
        rows = list(curve(cluster, options.commits))
    growth = max(last - half for half, last in zip(rows[len(rows) // 2], rows[-1], strict=True))
    print(f"In the second half, no process grew by more than {growth:.1f} MiB.")
    return 0 if growth <= GROWTH_MAX_MIB else 1


def curve(cluster: LoopbackCluster, commits: int) -> Iterator[list[float]]:
    """Print and yield the memory of the measured processes, every `ROW_EVERY` commits."""
    dc = cluster["node1"].status()["status"]["dc"]
    member, restarted = (name for name in cluster.daemons if name != dc)
    soak = Soak(cluster, dc)
    with closing(soak.client), exporter(cluster[dc].socket) as (pid, port):
        soak.put("property stonith-enabled=false")
        print("commits   RSS MiB: DC    member  exporter   DC's CPU s")
        for row, goal in enumerate(range(0, commits + 1, ROW_EVERY)):
            while soak.commits < goal:
                soak.round()
                assert scrape(port)
            sizes = [memory_mib(one, "Rss") for one in (cluster[dc].pid, cluster[member].pid, pid)]
            shown = "".join(f"{size:10.1f}" for size in sizes)
            print(f"{goal:7}    {shown}{cpu_seconds(cluster[dc].pid):13.0f}", flush=True)
            yield sizes
            cluster[restarted].end(signal.SIGKILL if row % 2 else signal.SIGTERM, LIMIT_S)
            cluster.start_again(restarted, dc)
            assert cluster[dc].status()["status"]["dc"] == dc


@contextmanager
def exporter(daemon: Path) -> Iterator[tuple[int, int]]:
    """The process and the port of an exporter that answers."""
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    words = [sys.executable, "-m", "hashell", "--socket", str(daemon), "metrics", "--listen", f"127.0.0.1:{port}"]
    with subprocess.Popen(words, env=environment(XDG_CACHE_HOME=str(daemon.parent))) as process:
        try:
            wait_until(lambda: scrape(port), LIMIT_S, "the exporter answers", 0.5)
            yield process.pid, port
        finally:
            process.kill()


def scrape(port: int) -> bytes:
    """The metrics; empty while nothing listens."""
    with suppress(ConnectionRefusedError), closing(HTTPConnection("127.0.0.1", port, timeout=LIMIT_S)) as connection:
        connection.request("GET", "/metrics")
        return connection.getresponse().read()
    return b""


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
