"""Runs the cells side by side, and prints the table."""

from __future__ import annotations

import argparse
import itertools
import os
import signal
import sys
import tempfile
from collections.abc import Mapping
from pathlib import Path

import msgspec

from tests.bench import networks
from tests.bench.networks.cell import TIMELINE, Cell, folder_of, result_in
from tests.bench.networks.clusters import STACKS, HashelldCluster
from tests.bench.networks.faults import FAULTS, LAYOUTS, SIDES, Case, cases
from tests.bench.networks.results import DOWN_S, FAILURES, Row, shortcomings
from tests.bench.running import can_run, count_in, print_table, say, some_of
from tests.bench.scale import compiled_trees
from tests.labs.waiting import let_pass


LOOK_S = 0.5
SPARE_MIN = 0.4
"""Another cluster is set up only while this many processors are idle. Else it would lengthen the outages of others."""


def main() -> int:
    options = _options()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    stacks: dict[str, Path | None] = {
        name: None for name in STACKS if name in options.stacks and can_run(name, *STACKS[name].needs)
    }
    trees = compiled_trees(options.against)
    if options.against and can_run("--against", *HashelldCluster.needs):
        stacks |= {commit: trees[commit] for commit in options.against}
    chosen = cases(options.layouts, options.faults, options.sides)
    if not (stacks and chosen):
        say("nothing is left to measure")
        return 3
    folder = (options.keep or Path(tempfile.mkdtemp(prefix="hashell-networks-results-"))).resolve()
    say(f"results and logs are kept in {folder}")
    rows = _run(chosen, stacks, folder, options)
    if options.json:
        found = [{**msgspec.to_builtins(case), **row, "worse": shortcomings(row)} for case, row in rows.items()]
        print(msgspec.json.format(msgspec.json.encode(found)).decode())
    else:
        _print(rows, options.window)
    if any(FAILURES.intersection(shortcomings(row)) for row in rows.values()):
        return 1
    return 3 if any(None in row.values() for row in rows.values()) else 0


def _options() -> argparse.Namespace:
    lists = (
        f"{title}:\n" + "\n".join(f"  {name:15}{one.text}." for name, one in table.items())
        for title, table in (("layouts", LAYOUTS), ("faults", FAULTS))
    )
    parser = argparse.ArgumentParser(
        prog="python -m tests.bench.networks",
        description=networks.__doc__,
        epilog="\n\n".join(lists),
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    add = parser.add_argument
    add("--stacks", type=some_of(STACKS), default=STACKS, help=f"default: {','.join(STACKS)}")
    add("--layouts", type=some_of(LAYOUTS), default=LAYOUTS, help="with commas between them; default: all")
    add("--faults", type=some_of(FAULTS), default=FAULTS, help="with commas between them; default: all")
    add("--sides", type=some_of(SIDES), default=SIDES, help=f"the nodes that get a fault; default: {','.join(SIDES)}")
    add("--against", action="append", default=[], metavar="COMMIT", help="also run the daemons of this commit")
    add("--window", type=count_in, default=30, metavar="SECONDS", help="the time after the fault; default: %(default)s")
    add("--jobs", type=count_in, default=32, help="the most cells that run side by side; default: %(default)s")
    add("--keep", type=Path, metavar="FOLDER", help="where each cell leaves its result and logs")
    add(
        "--reuse",
        type=some_of(STACKS),
        default=(),
        metavar="STACKS",
        help="take their results from --keep if it has any",
    )
    add("--json", action="store_true", help="print JSON instead of the table")
    options = parser.parse_args()
    if options.window <= DOWN_S:
        parser.error(f"--window must be longer than {DOWN_S:g} s")
    return options


def _run(
    chosen: list[Case], stacks: Mapping[str, Path | None], folder: Path, options: argparse.Namespace
) -> dict[Case, Row]:
    """A cell that could not be measured gets a second try."""
    rows = {
        case: {stack: result_in(folder_of(case, stack, folder)) if stack in options.reuse else None for stack in stacks}
        for case in chosen
    }
    waiting = [(case, stack) for case in chosen for stack in stacks if rows[case][stack] is None]
    second_tries = set(waiting)
    running: list[Cell] = []
    try:
        while waiting or running:
            has_time = _idle_processors() >= SPARE_MIN or all(cell.is_ready() for cell in running)
            if waiting and len(running) < options.jobs and has_time:
                case, stack = waiting.pop(0)
                running.append(Cell(case, stack, stacks[stack], options.window, folder))
            for cell in [cell for cell in running if not cell.process.is_alive()]:
                running.remove(cell)
                result = rows[cell.case][cell.stack] = cell.result()
                if result is None and (key := (cell.case, cell.stack)) in second_tries:
                    second_tries.remove(key)
                    waiting.insert(0, key)
                    cell.folder = cell.folder.replace(tempfile.mkdtemp(prefix=f"{cell.folder.name}.", dir=folder))
                summary = result or f"not measured, see {cell.folder / TIMELINE}"
                say(f"{cell.case} on {cell.stack}: {summary}; {len(waiting) + len(running)} to go")
    finally:
        for cell in running:
            cell.process.terminate()
        for cell in running:
            cell.process.join()
    return dict(rows)


def _idle_processors() -> float:
    """Wait for a moment, and say how many processors were idle in it."""

    def idle_s() -> float:
        return int(Path("/proc/stat").read_text().split()[4]) / os.sysconf("SC_CLK_TCK")

    before = idle_s()
    let_pass(LOOK_S)
    return (idle_s() - before) / LOOK_S


def _print(rows: Mapping[Case, Row], window_s: int) -> None:
    print(f"Seconds without an answer in {window_s} s / most copies / fencings / moves")
    for layout, group in itertools.groupby(rows.items(), lambda item: item[0].layout):
        lines = [
            [f"{case.fault} {case.side}", *(str(one or "not measured") for one in row.values()), _worse(row)]
            for case, row in group
        ]
        print()
        print_table([[layout, *next(iter(rows.values())), "worse"], *lines])


def _worse(row: Row) -> str:
    return ", ".join(shortcomings(row))


if __name__ == "__main__":
    sys.exit(main())
