"""Plays the stacks side by side, and prints the table."""

from __future__ import annotations

import argparse
import signal
import sys
import tempfile
from contextlib import ExitStack, closing
from pathlib import Path

import msgspec

from tests.bench import ordinary
from tests.bench.ordinary.cell import CLUSTER, LOOK_S, Cell, folder_of, result_in
from tests.bench.ordinary.days import DAYS
from tests.bench.ordinary.results import Row, is_worse
from tests.bench.running import can_run, count_in, print_table, say, some_of
from tests.bench.scale import compiled_trees
from tests.bench.sick.clusters import STACKS
from tests.labs.stacks.servers import HashelldLab
from tests.labs.waiting import let_pass


def main() -> int:
    options = _options()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    stacks = [name for name in STACKS if name in options.stacks and can_run(name, *STACKS[name].needs)]
    compiled_trees(options.against)
    if options.against and can_run("--against", *HashelldLab.needs):
        stacks += dict.fromkeys(options.against)
    if not (stacks and can_run("the service", *CLUSTER.needs)):
        return 3
    days = [day for day in DAYS if day in options.days]
    folder = (options.keep or Path(tempfile.mkdtemp(prefix="hashell-ordinary-results-"))).resolve()
    say(f"results and logs are kept in {folder}")
    _run(days, stacks, folder, options)
    rows = {day: {stack: result_in(folder_of(stack, folder), day) for stack in stacks} for day in days}
    if options.json:
        found = [{"day": day, "text": DAYS[day].text, **row, "worse": is_worse(row)} for day, row in rows.items()]
        print(msgspec.json.format(msgspec.json.encode(found)).decode())
    else:
        print("Moves / restarts / fencings / seconds of outage\n")
        print_table([["day", *stacks, "worse"], *([day, *_words(row)] for day, row in rows.items())])
    if any(map(is_worse, rows.values())):
        return 1
    return 3 if any(None in row.values() for row in rows.values()) else 0


def _options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="python -m tests.bench.ordinary",
        description=ordinary.__doc__,
        epilog="days:\n" + "\n".join(f"  {name:17}{day.text}." for name, day in DAYS.items()),
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    add = parser.add_argument
    add("--days", type=some_of(DAYS), default=DAYS, help="with commas between them; default: all")
    add("--stacks", type=some_of(STACKS), default=STACKS, help=f"default: {','.join(STACKS)}")
    add("--against", action="append", default=[], metavar="COMMIT", help="also run the daemons of this commit")
    add("--jobs", type=count_in, default=2, help="the most stacks that run side by side; default: %(default)s")
    add("--keep", type=Path, metavar="FOLDER", help="where each stack leaves its results and logs")
    add("--reuse", type=some_of(STACKS), default=(), metavar="STACKS", help="take the results that --keep has of them")
    add("--json", action="store_true", help="print JSON instead of the table")
    return parser.parse_args()


def _run(days: list[str], stacks: list[str], folder: Path, options: argparse.Namespace) -> None:
    left = {
        stack: [day for day in days if not (stack in options.reuse and result_in(folder_of(stack, folder), day))]
        for stack in stacks
    }
    waiting = [stack for stack in stacks if left[stack]]
    running: list[Cell] = []
    with ExitStack() as exits:
        while waiting or running:
            if waiting and len(running) < options.jobs:
                stack = waiting.pop(0)
                running.append(exits.enter_context(closing(Cell(stack, left[stack], folder))))
            let_pass(LOOK_S)
            for cell in tuple(running):
                if cell.process.poll() is not None:
                    running.remove(cell)
                for day in tuple(left[cell.stack]):
                    if result := result_in(cell.folder, day):
                        left[cell.stack].remove(day)
                        say(f"{day} on {cell.stack}: {result}; {sum(map(len, left.values()))} to go")


def _words(row: Row) -> list[str]:
    return [*(str(result or "not measured") for result in row.values()), "DISTURBED" if is_worse(row) else ""]


if __name__ == "__main__":
    sys.exit(main())
