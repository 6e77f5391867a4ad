"""Runs the cells side by side, and prints the table."""

from __future__ import annotations

import argparse
import signal
import sys
import tempfile
from contextlib import ExitStack, closing
from pathlib import Path

import msgspec

from tests.bench import sick
from tests.bench.running import can_run, count_in, print_table, say, some_of
from tests.bench.scale import compiled_trees
from tests.bench.sick.cell import LOOK_S, TIMELINE, Cell
from tests.bench.sick.clusters import STACKS
from tests.bench.sick.faults import FAULTS
from tests.bench.sick.results import FAILURES, Result, shortcomings
from tests.labs.stacks.servers import HashelldLab
from tests.labs.waiting import let_pass


SETUPS_AT_ONCE = 2
"""A setup keeps a processor busy. More of them would lengthen the outages in other cells."""
Row = dict[str, Result | None]
"""The results of one fault, by stack."""


def main() -> int:
    options = _options()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    stacks = [name for name in STACKS if name in options.stacks and can_run(name, *STACKS[name].needs)]
    if options.against and can_run("--against", *HashelldLab.needs):
        compiled_trees(options.against)
        stacks += dict.fromkeys(options.against)
    faults = [name for name in FAULTS if name in options.faults and can_run(name, *FAULTS[name].needs)]
    if not (stacks and faults):
        return 3
    folder = (options.keep or Path(tempfile.mkdtemp(prefix="hashell-sick-results-"))).resolve()
    say(f"results and logs are kept in {folder}")
    rows = _run(faults, stacks, folder, options.jobs)
    if options.json:
        found = [{"fault": name, "text": FAULTS[name].text, **row, "worse": _worse(row)} for name, row in rows.items()]
        print(msgspec.json.format(msgspec.json.encode(found)).decode())
    else:
        _print(rows, stacks)
    if any(FAILURES.intersection(_worse(row)) for row in rows.values()):
        return 1
    return 3 if any(None in row.values() for row in rows.values()) else 0


def _options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="python -m tests.bench.sick",
        description=sick.__doc__,
        epilog="faults:\n" + "\n".join(f"  {name:25}{fault.text}." for name, fault in FAULTS.items()),
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("--faults", type=some_of(FAULTS), default=FAULTS, help="with commas between them; default: all")
    parser.add_argument("--stacks", type=some_of(STACKS), default=STACKS, help=f"default: {','.join(STACKS)}")
    parser.add_argument("--against", action="append", default=[], metavar="COMMIT", help="also run this commit")
    parser.add_argument("--jobs", type=count_in, default=8, help="cells that run side by side; default: %(default)s")
    parser.add_argument("--keep", type=Path, metavar="FOLDER", help="where each cell leaves its result and logs")
    parser.add_argument("--json", action="store_true", help="print JSON instead of the table")
    return parser.parse_args()


def _run(faults: list[str], stacks: list[str], folder: Path, jobs: int) -> dict[str, Row]:
    """The longest cells go first. One that fails before its fault has begun gets a second try."""
    rows: dict[str, Row] = {fault: dict.fromkeys(stacks) for fault in faults}
    waiting = [(fault, stack) for fault in sorted(faults, key=lambda name: -FAULTS[name].limit_s) for stack in stacks]
    second_tries = set(waiting)
    running: list[Cell] = []
    with ExitStack() as exits:
        while waiting or running:
            if waiting and len(running) < jobs and sum(not cell.has_begun() for cell in running) < SETUPS_AT_ONCE:
                running.append(exits.enter_context(closing(Cell(*waiting.pop(0), folder))))
            let_pass(LOOK_S)
            for cell in [cell for cell in running if cell.process.poll() is not None]:
                running.remove(cell)
                rows[cell.fault][cell.stack] = cell.result()
                if not cell.has_begun() and (key := (cell.fault, cell.stack)) in second_tries:
                    second_tries.remove(key)
                    waiting.insert(0, key)
                say(f"{cell.fault} on {cell.stack}: {_summary(cell)}; {len(waiting) + len(running)} to go")
    return rows


def _summary(cell: Cell) -> str:
    result = cell.result()
    if result is None:
        return f"not measured, see {cell.folder / TIMELINE}"
    return f"copies {result.copies}, fencings {result.fencings}, outage {result.outage_text}"


def _worse(row: Row) -> list[str]:
    ours = row.get(HashelldLab.name)
    return shortcomings(ours, *filter(None, row.values())) if ours else []


def _print(rows: dict[str, Row], stacks: list[str]) -> None:
    table = [["fault", *(word for stack in stacks for word in (f"{stack}: copies", "fencings", "outage")), "worse"]]
    for fault, row in rows.items():
        line = [fault]
        for one in row.values():
            line += [str(one.copies), str(one.fencings), one.outage_text] if one else ["", "", "not measured"]
        table.append([*line, ", ".join(_worse(row))])
    print_table(table)


if __name__ == "__main__":
    sys.exit(main())
