"""Measures what open pages cost the daemon: `python -m tests.bench.pages [--minutes N] [--pages N]`.

Two equal, idle clusters of three nodes run side by side. `hashell web` shows one of them, and this program reads the
streams of its pages, as browsers do.
"""

from __future__ import annotations

import argparse
import sys
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from itertools import cycle, islice
from threading import Thread

import msgspec

from hashell.demo.cluster import Watcher
from hashell.demo.nodes import DemoCluster
from tests.bench.idle import SETTLE_S
from tests.bench.usage import cpu_seconds, memory_mib
from tests.labs.waiting import let_pass
from tests.web.pages.scene import PAGES
from tests.web.server.site import Stream, hashell_web


CONFIGURATION = """\
property stonith-enabled=false
primitive web ocf:hashell:Dummy
primitive cache ocf:hashell:Dummy
primitive queue ocf:hashell:Dummy
group apps cache queue
"""
"""Nothing is monitored: agents would cost more than all the rest."""


class Measured(msgspec.Struct, frozen=True):
    """A process, and its processor time when the measurement began."""

    name: str
    pid: int
    begun_s: float


def main(argv: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="python -m tests.bench.pages", description=__doc__)
    parser.add_argument("--minutes", type=float, default=60.0)
    parser.add_argument("--pages", type=int, default=20)
    options = parser.parse_args(argv)
    with ExitStack() as stack:
        shown, alone = stack.enter_context(running_cluster()), stack.enter_context(running_cluster())
        web, browser = stack.enter_context(hashell_web("--socket", shown[0]))
        readers = [reader_of(browser.live(address)) for address in islice(cycle(PAGES), options.pages)]
        let_pass(SETTLE_S)
        pids = {"DC with pages": shown[1], "DC without": alone[1], "hashell web": web.pid}
        measured = [Measured(name, pid, cpu_seconds(pid)) for name, pid in pids.items()]
        print(f"{options.pages} open pages, {options.minutes:g} minutes; CPU of one processor since the beginning")
        print("minute".rjust(6) + "process".rjust(16) + "CPU s".rjust(10) + "CPU %".rjust(8) + "RSS MiB".rjust(10))
        report(measured, 0)
        for half in (1, 2):
            let_pass(options.minutes * 30)
            report(measured, options.minutes * half / 2)
        is_open = [reader.is_alive() for reader in readers]
        print(f"{sum(is_open)} of {len(is_open)} pages were open until the end", flush=True)
        return 0 if all(is_open) else 1


def report(measured: list[Measured], minute: float) -> None:
    """A row for each process."""
    for one in measured:
        spent_s = cpu_seconds(one.pid) - one.begun_s
        percent = 100 * spent_s / (60 * minute) if minute else 0.0
        row = f"{minute:6g}{one.name:>16}{spent_s:10.2f}{percent:8.2f}{memory_mib(one.pid, 'Rss'):10.1f}"
        print(row, flush=True)


@contextmanager
def running_cluster() -> Iterator[tuple[str, int]]:
    """A cluster with some resources; the socket and the process of its DC, which has the most to do."""
    with DemoCluster() as cluster:
        cluster.start()
        with Watcher(cluster, cluster.nodes[0]) as watcher:
            watcher.wait_founded()
            watcher.configure(CONFIGURATION)
            dc = watcher.wait_idle().dc
        node = next(node for node in cluster.nodes if node.name == dc)
        assert node.process is not None
        yield node.socket, node.process.pid


def reader_of(stream: Stream) -> Thread:
    """Reads a stream until it ends."""

    def read() -> None:
        for _event in stream:
            pass

    thread = Thread(target=read, daemon=True)
    thread.start()
    return thread


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
