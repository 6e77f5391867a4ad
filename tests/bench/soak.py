"""Measures whether the memory of daemons and exporter levels off: `python -m tests.bench.soak [--commits N]`.

On three nodes, resources are created under new ids, fail and are deleted; the commits in between change a default.
Meanwhile attributes are set, readers come and go, the exporter is scraped, and one member is restarted again and again.
The DC, the other member and the exporter are measured, and keep running.

With `--failures N`, services print lines that never repeat, and are killed. Half of them stay, and half are replaced by
new ids in each round. No daemon is restarted.
"""

from __future__ import annotations

import argparse
import os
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
from hashelld.model.history import fail_count_name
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
SERVICES = 10
"""With `--failures`, so many services stay, and so many are replaced."""
READ_EVERY = 100
"""After so many failures, readers come and the exporter is scraped."""
PROGRAM = """#!/bin/sh
for line in 1 2 3 4 5 6 7 8 9 10 11 12; do
    echo "ERROR: request $line of process $$ has failed: Connection refused"
done
echo $$ >"${0%/*}/$OCF_RESOURCE_INSTANCE.pid"
exec sleep 100000
"""
AGENT = """#!/bin/sh
state=$HA_RSCTMP/$OCF_RESOURCE_INSTANCE
case $1 in
start) setsid "${0%/*}/program" >"$state.log" 2>&1 & echo $! >"$state" ;;
stop) read -r pid <"$state" && kill "$pid"; rm -f "$state" ;;
monitor)
    read -r pid <"$state" || exit 7
    test -e "/proc/$pid/cwd" && echo "hashell-watch-pid:$pid" && exit 0
    cat "$state.log" >&2; echo "ocf-exit-reason:process $pid has ended" >&2; exit 1 ;;
*) exit 3 ;;
esac
"""


class Soak:
    """The client that changes the cluster."""

    def __init__(self, cluster: LoopbackCluster, dc: str) -> None:
        self._cluster, self._dc = cluster, dc
        self.client = ZmqClient(str(cluster[dc].socket))
        told = self.client.ask(GetCib())
        assert isinstance(told, CibIs), told
        self._version = told.version
        self.commits = self.failures = 0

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

    def add_services(self, prefix: str) -> list[str]:
        """Configure services that run `PROGRAM`, and return their ids. One is a `Process`; `AGENT` starts faster."""
        names, text = [f"{prefix}-{at}" for at in range(SERVICES)], ""
        process = f"ocf:hashell:Process params command={agents_of(self._cluster)}/program start_wait=0"
        for at, name in enumerate(names):
            agent = "ocf:soak:Service" if at else process
            text += f"primitive {name} {agent} op monitor interval=10s meta migration-threshold=INFINITY\n"
        self.put(text)
        return names

    def round_of_failures(self, lasting: list[str]) -> None:
        """The lasting services and as many new ones fail once, and are recovered."""
        new = self.add_services(f"new{self.failures}")
        files = [agents_of(self._cluster) / f"{name}.pid" for name in (*lasting, *new)]

        def all_run() -> bool:
            return all(file.exists() and file.stat().st_size for file in files)

        wait_until(all_run, LIMIT_S, "the services run", 0.1)
        for file in files:
            pid = int(file.read_text())
            file.unlink()
            os.kill(pid, signal.SIGTERM)
        wait_until(all_run, LIMIT_S, "the services are recovered", 0.1)
        self.failures += len(files)
        if self.failures % READ_EVERY == 0:
            self._read(new[0])
        self._commit(*map(Delete, new))
        for name in lasting:  # Otherwise they are in a crash loop, and each start waits for 30 s.
            for node in self._cluster.daemons:
                count = fail_count_name(name, "monitor", 10_000)
                self.client.ask(SetAttribute(node=node, name=count), LIMIT_S * 1000)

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
    parser.add_argument("--failures", type=int, help="let so many services fail, instead of counting commits")
    options = parser.parse_args(argv)
    with (
        tempfile.TemporaryDirectory(prefix="hashell-bench-") as folder,
        LoopbackCluster(Path(folder), timers=TIMERS) as cluster,
    ):
        install_agent(cluster)
        cluster.start()
        rows = list(
            curve_of_failures(cluster, options.failures) if options.failures else curve(cluster, options.commits)
        )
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
            yield measure(goal, cluster[dc].pid, cluster[member].pid, pid)
            cluster[restarted].end(signal.SIGKILL if row % 2 else signal.SIGTERM, LIMIT_S)
            cluster.start_again(restarted, dc)
            assert cluster[dc].status()["status"]["dc"] == dc


def curve_of_failures(cluster: LoopbackCluster, failures: int) -> Iterator[list[float]]:
    """Print and yield the memory of the measured processes, every `ROW_EVERY` failures."""
    dc = cluster["node1"].status()["status"]["dc"]
    member = next(name for name in cluster.daemons if name != dc)
    soak = Soak(cluster, dc)
    with closing(soak.client), exporter(cluster[dc].socket) as (pid, port):
        soak.put("property stonith-enabled=false start-failure-is-fatal=false\nrsc_defaults resource-stickiness=100")
        lasting = soak.add_services("lasting")
        print("failures  RSS MiB: DC    member  exporter   DC's CPU s")
        for goal in range(0, failures + 1, ROW_EVERY):
            while soak.failures < goal:
                soak.round_of_failures(lasting)
                assert soak.failures % READ_EVERY or scrape(port)
            yield measure(goal, cluster[dc].pid, cluster[member].pid, pid)
        assert cluster[dc].status()["status"]["dc"] == dc


def measure(count: int, dc: int, *others: int) -> list[float]:
    """Print a row, and return the memory of these processes."""
    sizes = [memory_mib(pid, "Rss") for pid in (dc, *others)]
    shown = "".join(f"{size:10.1f}" for size in sizes)
    print(f"{count:7}    {shown}{cpu_seconds(dc):13.0f}", flush=True)
    return sizes


def agents_of(cluster: LoopbackCluster) -> Path:
    """The folder with the agent, its program, and the pid files that this writes."""
    return cluster.folder / "ocf/resource.d/soak"


def install_agent(cluster: LoopbackCluster) -> None:
    """Give all nodes the agent `ocf:soak:Service`."""
    agents_of(cluster).mkdir(parents=True)
    for name, text in (("Service", AGENT), ("program", PROGRAM)):
        (agents_of(cluster) / name).write_text(text)
        (agents_of(cluster) / name).chmod(0o755)
    for daemon in cluster.daemons.values():
        daemon.config.write_text(f'{daemon.config.read_text()}[agents]\nocf_root = "{cluster.folder}/ocf"\n')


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
