"""Compares the shell's processor time with crmsh on a running Pacemaker: `python -m tests.bench.pacemaker [--runs N]`.

Both work on the same cluster of three nodes with 25 resources, in turns, so that a busy machine affects both. The
figures are medians of processor milliseconds, with child processes. At the end, it measures how long `mon` takes to
show a change that was made on another node. The exit code is 1 if a limit is exceeded. Needs root, and the packages
pacemaker, corosync and crmsh.
"""

from __future__ import annotations

import argparse
import statistics
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import redirect_stdout
from itertools import count
from pathlib import Path

from tests.bench.shell import OURS, THIRD, Pairing, cpu_s, measured
from tests.labs.pacemaker import LIMIT_S, PacemakerCluster
from tests.labs.waiting import let_pass, wait_until
from tests.shell.terminal.screen import Terminal


NODES = ("node1", "node2", "node3")
DUMMY = "ocf:pacemaker:Dummy"
GROUPS = 8
RESOURCES = "".join(
    f"primitive {name}{at} {DUMMY} op monitor interval=30s\n" for at in range(GROUPS) for name in ("fs", "ip", "web")
) + "".join(f"group apps{at} fs{at} ip{at} web{at}\n" for at in range(GROUPS))
SPARE = f"primitive spare {DUMMY} meta target-role=Stopped\n"
LAST = f"web{GROUPS - 1}"
LINE = "resource start we"
SCREEN_MS_MAX = 200
REST_S = 2.5
"""Between two changes, until everything that follows from the first one is on the screen."""
SIZE = (100, 100)


def pairings(cluster: PacemakerCluster) -> Iterator[Pairing]:
    """The commands that people use most."""

    def on(program: tuple[str, ...], *words: str) -> Callable[[], float]:
        return lambda: cpu_s((*cluster["node1"].inside(), *program, *words), {})

    values = count(10)

    def committing(program: tuple[str, ...]) -> Callable[[], float]:
        return lambda: on(program, "configure", "property", f"batch-limit={next(values)}")()

    crm, typed = ("crm",), f"crm {LINE}"
    yield Pairing("status", on(OURS, "status"), on(crm, "status"), THIRD)
    yield Pairing("configure show", on(OURS, "configure", "show"), on(crm, "configure", "show"), THIRD)
    yield Pairing("one-shot commit", committing(OURS), committing(crm), THIRD)
    yield Pairing("bash TAB", on(OURS, "--names", LINE), on(crm, "--compgen", str(len(typed)), typed), THIRD)


def screen_ms(cluster: PacemakerCluster, runs: int, folder: Path) -> list[float]:
    """The times from the end of a change on another node until `mon`, which was at rest, shows it."""
    screen = Terminal(None, SIZE, "xterm-256color")
    screen.run(cluster["node1"].inside(*OURS, "mon"), folder)
    screen.await_text("q quit")
    let_pass(REST_S)
    spans = []
    for number in range(runs):
        created = f'<primitive id="new{number}" class="ocf" provider="pacemaker" type="Dummy"/>'
        cluster.run("node2", "cibadmin", "--create", "--scope", "resources", "--xml-text", created).ok()
        began = time.perf_counter()
        screen.await_text(f"new{number}")
        spans.append((time.perf_counter() - began) * 1000)
        cluster.await_ready()
        let_pass(REST_S)
    screen.close()
    return spans


def main(argv: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="python -m tests.bench.pacemaker", description=__doc__)
    parser.add_argument("--runs", type=int, default=10)
    options = parser.parse_args(argv)
    is_met = []
    print(f"{'ms':<22}{'hashell':>9}{'crmsh':>9}{'ratio':>9}{'at most':>9}", flush=True)
    with (
        tempfile.TemporaryDirectory(prefix="hashell-bench-") as folder,
        redirect_stdout(sys.stderr),
        PacemakerCluster(Path(folder) / "hosts", NODES) as cluster,
    ):
        cluster.shell("node1", "configure", "load", "update", "-", text=RESOURCES + SPARE).ok()
        wait_until(lambda: cluster.places(LAST), LIMIT_S, f"{LAST} is running", 0.5)
        cluster.await_ready()
        for pairing in pairings(cluster):
            line, is_kept = measured(pairing, options.runs)
            print(line, file=sys.__stdout__, flush=True)
            is_met.append(is_kept)
        shown = statistics.median(screen_ms(cluster, options.runs, Path(folder)))
        is_met.append(shown <= SCREEN_MS_MAX)
        print(f"\nmon shows a change after {shown:.0f} ms, at most {SCREEN_MS_MAX}", file=sys.__stdout__)
    return 0 if all(is_met) else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
