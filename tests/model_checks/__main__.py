"""Search the model of the watchdog's promise with other bounds, or show how it fails without a condition."""

from __future__ import annotations

import argparse
import sys
import tempfile
from pathlib import Path

from tests.model_checks.searches import CONDITIONS, TAKEOVERS, Bounds
from tests.model_checks.verifier import NEEDS, Verdict, Verifier
from tests.needs import missing


def main() -> int:
    """Run one search. The exit code is 1 if it finds an unsafe state."""
    cases = {**CONDITIONS, **TAKEOVERS}
    parser = argparse.ArgumentParser(
        prog="python -m tests.model_checks",
        description=__doc__,
        epilog="\n".join(f"{name:24}{case.text}" for name, case in cases.items()),
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    choice = parser.add_mutually_exclusive_group()
    choice.add_argument("--commits", type=int, default=2, help="how often maintenance is switched; the default is 2")
    choice.add_argument("--without", choices=CONDITIONS, metavar="CONDITION", help="take this out")
    choice.add_argument("--takeover", choices=TAKEOVERS, metavar="TAKEOVER", help="show this one")
    parser.add_argument("--device", action="store_true", help="with --commits: the watchdog follows a fencing device")
    arguments = parser.parse_args()
    if lacking := "; ".join(filter(None, map(missing, NEEDS))):
        parser.error(lacking)
    case = cases.get(arguments.without or arguments.takeover)
    bounds = Bounds(arguments.commits, has_migration=True, has_device=arguments.device) if case is None else case.bounds
    with tempfile.TemporaryDirectory() as folder:
        verifier = Verifier(Path(folder), is_shortest=case is not None)
        result = verifier.search(bounds, without=arguments.without or "", takeover=arguments.takeover or "")
        if result.verdict is not Verdict.SAFE:
            print(verifier.steps())
    print(f"{result.verdict.value} ({result.states:,} states)")
    return int(result.verdict is Verdict.UNSAFE)


if __name__ == "__main__":
    sys.exit(main())
