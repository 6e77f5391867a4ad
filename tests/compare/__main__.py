"""Run scenarios on hashelld and on a real Pacemaker, and print what differs. Needs root."""

from __future__ import annotations

import argparse
import sys
import tempfile
import time
from pathlib import Path

from tests.compare.comparison import TRIES, comparison, report
from tests.compare.scenario import Scenario, script, script_names
from tests.compare.seeds import scenario_of
from tests.labs.stacks.pacemaker import Pacemaker
from tests.needs import missing


def main(argv: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="python -m tests.compare", description=__doc__)
    parser.add_argument("--seeds", type=int, default=0, metavar="N", help="run so many random scenarios")
    parser.add_argument("--first", type=int, default=1, metavar="S", help="the first of these seeds")
    parser.add_argument("--seed", type=int, action="append", default=[], metavar="S", help="run this seed")
    parser.add_argument("--script", action="append", default=[], metavar="NAME", help="run a script, a path, or `all`")
    parser.add_argument("--tries", type=int, default=TRIES, metavar="N", help="how often Pacemaker may run a scenario")
    parser.add_argument("--traces", type=Path, metavar="DIR", help="keep the traces, and use those of Pacemaker again")
    options = parser.parse_args(argv)
    names = script_names() if options.script == ["all"] else options.script
    seeds = [*options.seed, *range(options.first, options.first + options.seeds)]
    scenarios = [*map(script, names), *map(scenario_of, seeds)]
    if not scenarios:
        parser.error(f"give --seeds, --seed or --script; the scripts are {', '.join(script_names())}")
    for reason in filter(None, map(missing, Pacemaker.needs)):
        parser.error(reason)
    differing = _run(scenarios, options.tries, options.traces)
    print(f"{len(scenarios) - len(differing)} of {len(scenarios)} scenarios agree", *differing, sep="\n  differs: ")
    return 1 if differing else 0


def _run(scenarios: list[Scenario], tries: int, traces: Path | None) -> list[str]:
    differing = []
    with tempfile.TemporaryDirectory(prefix="hashell-compare-") as folder:
        Path(folder).chmod(0o755)
        with comparison(Path(folder), traces) as both:
            for scenario in scenarios:
                began = time.monotonic()
                found = both.of(scenario, tries)
                verdict = f"{len(found)} differences" if found else "agrees"
                print(
                    f"{scenario.name}: {verdict} ({len(scenario.steps)} steps, {time.monotonic() - began:.0f} s)",
                    flush=True,
                )
                if found:
                    differing.append(scenario.name)
                    print(scenario, report(found), "", sep="\n\n", flush=True)
    return differing


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
