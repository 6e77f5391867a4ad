"""Measures one case on one stack, in a process with its own mounts, so that no namespace outlives it."""

from __future__ import annotations

import ctypes
import itertools
import multiprocessing
import os
import random
import shutil
import signal
import sys
import tempfile
import time
from contextlib import ExitStack
from datetime import UTC, datetime
from pathlib import Path

import msgspec

from tests.bench.networks.clusters import LOOK_S, READY_LIMIT_S, STACKS, Cluster, HashelldCluster
from tests.bench.networks.faults import ACTIVE, LAYOUTS, Case
from tests.bench.networks.results import PERIOD_S, Result, outage_of
from tests.labs.hosts.client import Probe, Watch
from tests.labs.hosts.frameswitch import NAMESPACES
from tests.labs.hosts.netns import command
from tests.labs.waiting import let_pass, wait_until


TIMELINE, RESULT = "timeline.txt", "result.json"
READY = "the cluster is ready"
STEADY_S = 2.0
PHASE_S = 3.0
"""The fault begins after a random part of this time, to avoid a fixed phase to any timer."""
CLONE_NEWNS = 0x20000


class Cell:
    """The process that measures. Its folder gets a timeline, the hosts' logs, and the result.

    It is forked, because hundreds of new interpreters would take minutes.
    """

    def __init__(self, case: Case, stack: str, root: Path | None, window_s: float, parent: Path) -> None:
        """With a `root`, the stack is hashelld from that source."""
        self.case, self.stack = case, stack
        self._root, self._window_s = root, window_s
        self.folder = folder_of(case, stack, parent)
        shutil.rmtree(self.folder, ignore_errors=True)
        self.folder.mkdir(parents=True)
        (self.folder / TIMELINE).touch()
        self.process = multiprocessing.get_context("fork").Process(target=self._run)
        self.process.start()

    def is_ready(self) -> bool:
        """Has the cluster been set up?"""
        return READY in (self.folder / TIMELINE).read_text(errors="replace")

    def result(self) -> Result | None:
        """Wait for its end. None if it could not measure."""
        self.process.join()
        self.process.close()
        return result_in(self.folder)

    def _run(self) -> None:
        os.setsid()  # Ctrl-C and then the parent's SIGTERM would interrupt the removal of the hosts.
        with (self.folder / TIMELINE).open("a") as timeline:
            for stream in (sys.stdout, sys.stderr):
                os.dup2(timeline.fileno(), stream.fileno())
        if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNS):
            raise OSError(ctypes.get_errno(), "unshare")
        command("mount", "--make-rprivate", "/")
        _note("the hosts boot")
        with tempfile.TemporaryDirectory(prefix="hashell-networks-") as folder, ExitStack() as exits:
            for path in (folder, str(NAMESPACES)):
                command("mount", "--mkdir", "-t", "tmpfs", "-o", "mode=755", "cell", path)
                exits.callback(command, "umount", "--lazy", path)
            cluster = (HashelldCluster if self._root else STACKS[self.stack])(Path(folder), LAYOUTS[self.case.layout])
            if self._root:
                cluster.root = self._root
            exits.callback(self._keep_logs, cluster)
            with cluster:
                (self.folder / RESULT).write_bytes(msgspec.json.encode(self._measure(cluster)))
                signal.signal(signal.SIGTERM, signal.SIG_IGN)

    def _measure(self, cluster: Cluster) -> Result:
        network = cluster.network
        with Probe(network, PERIOD_S) as probe, Watch(network) as watch:
            wait_until(lambda: probe.node == ACTIVE, READY_LIMIT_S, f"{ACTIVE} serves the client", LOOK_S)
            _note(READY)
            let_pass(STEADY_S + random.SystemRandom().uniform(0, PHASE_S))
            assert (watch.held, cluster.fenced) == ({ACTIVE}, []), "the cluster has not stayed as it was"
            _note("the fault begins")
            self.case.begin(network)
            began = time.monotonic()
            let_pass(self._window_s)
            for at, held in watch.changes:
                print(f"{at - began:6.1f} s: the address is on {', '.join(sorted(held)) or 'no host'}")
            for at, node in probe.answers[1:]:
                print(f"{at - began:6.1f} s: {node} answers")
            answers = [gap.ended for gap in probe.gaps]  # At this period, the probe takes each pause for a gap.
            places = [frozenset({ACTIVE}), *(held for at, held in watch.changes if at > began)]
            return Result(
                outage_s=outage_of(answers, began, began + self._window_s),
                copies=max(1, watch.most_at_once()),
                fenced=tuple(dict.fromkeys(cluster.fenced)),
                holders=tuple(sorted(watch.held)),
                moves=sum(len(after - before) for before, after in itertools.pairwise(places)),
            )

    def _keep_logs(self, cluster: Cluster) -> None:
        for name in cluster.names:
            for log in (cluster.log(name), cluster[name].path("/var/log/corosync/corosync.log")):
                if log.exists():
                    shutil.copyfile(log, self.folder / f"{name}-{log.name}")


def folder_of(case: Case, stack: str, parent: Path) -> Path:
    """Where a cell leaves its result and logs."""
    return parent / f"{case}.{stack.replace('/', '-')}"


def result_in(folder: Path) -> Result | None:
    """What a cell has measured; None if it has not."""
    file = folder / RESULT
    return msgspec.json.decode(file.read_bytes(), type=Result) if file.exists() else None


def _note(text: str) -> None:
    print(f"{datetime.now(UTC):%T.%f}"[:-3], text, flush=True)
