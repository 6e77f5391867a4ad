"""Check format, lint, imports, types and generated files, and run the default tier of tests, or with --all every test.

All steps run even if one fails; then the exit code is 1.
"""

from __future__ import annotations

import argparse
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import PurePath

import msgspec

from tests.check.programs import ROOT, run, say
from tests.check.release import RECORD, ReleaseRun, files_and_stories
from tests.tiers import PROCESSORS


FOLDERS = ("hashelld", "hashell", "tests")


class Step(msgspec.Struct, frozen=True):
    """One step: `check` finds problems, `fix` (run first, with --fix) corrects them."""

    name: str
    check: tuple[str, ...]
    fix: tuple[str, ...] = ()


STEPS = (
    Step("types", ("mypy",)),
    Step("lint", ("ruff", "check", *FOLDERS), ("ruff", "check", "--fix", *FOLDERS)),
    Step("imports", ("tests.check.imports",)),
    Step("format", ("ruff", "format", "--check", *FOLDERS), ("ruff", "format", *FOLDERS)),
    Step("generated files", ("hashell.generate", "--check"), ("hashell.generate",)),
    # This also compiles the tests once, which each worker would otherwise do.
    Step("loading the tests", ("pytest", "--collect-only", "-qqq")),
)
"""The longest comes first."""


def main(argv: list[str]) -> int:
    options, began = parsed(argv), time.monotonic()
    if options.fix:
        fix()
    say(", ".join(step.name for step in STEPS))
    with ThreadPoolExecutor(PROCESSORS) as pool:
        results = pool.map(lambda step: is_passed(step.name, step.check), STEPS)
        failed = [step.name for step, result in zip(STEPS, results, strict=True) if not result]
    if options.all is None:
        say("tests: the default tier")
        have_passed = run("pytest", is_shown=True).returncode == 0
    else:
        have_passed = run_all(options.all or files_and_stories(ROOT), options.minutes, began)
    if failed:
        say(f"FAILED: {', '.join(failed)}")
    return 0 if have_passed and not failed else 1


def fix() -> None:
    for step in STEPS:
        if step.fix:
            is_passed(f"{step.name}: fix", step.fix)
    say("tests: rewriting expected outputs")
    run("pytest", "--rewrite", is_shown=True)


def run_all(names: list[str], minutes: float | None, began: float) -> bool:
    say(f"tests: {len(names)} files and stories")
    release = ReleaseRun(ROOT, lambda: minutes is None or time.monotonic() < began + 60 * minutes)
    if minutes is None:
        release.run(names)
    else:
        release.resume(names)
    return release.report(names)


def parsed(argv: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m tests.check", description=__doc__)
    parser.add_argument(
        "--all",
        nargs="*",
        type=names_in,
        metavar="NAME",
        help=f"run every test and story, or these files, directories and stories; record the results in {RECORD}",
    )
    parser.add_argument(
        "--minutes",
        type=float,
        metavar="N",
        help="with --all: leave out what has passed by the record, and begin nothing after N minutes",
    )
    parser.add_argument("--fix", action="store_true", help="format, generate and rewrite goldens before checking")
    options = parser.parse_args(argv)
    if options.all is not None:
        options.all = list(dict.fromkeys(name for names in options.all for name in names))
    elif options.minutes is not None:
        parser.error("--minutes needs --all")
    return options


def names_in(path: str) -> list[str]:
    if names := [name for name in files_and_stories(ROOT) if PurePath(name).is_relative_to(path)]:
        return names
    raise argparse.ArgumentTypeError(f"'{path}' has no tests; give a path such as tests/sim, or a story such as pair")


def is_passed(name: str, arguments: tuple[str, ...]) -> bool:
    """Run one step, and say how long it took; if it fails, also what it printed."""
    began = time.monotonic()
    done = run(*arguments)
    took = f"{time.monotonic() - began:.1f} s"
    say(f"{name}: FAILED, {took}\n{done.stdout.rstrip()}" if done.returncode else f"{name}: ok, {took}")
    return done.returncode == 0


if __name__ == "__main__":
    try:
        sys.exit(main(sys.argv[1:]))
    except KeyboardInterrupt:
        say("interrupted")
        sys.exit(130)
