"""Check format, lint, types and generated files, and run the short selection of tests, or with --all every test.

All steps run even if one fails; then the exit code is 1.
"""

from __future__ import annotations

import argparse
import gc
import signal
import sys
import time
from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor

import msgspec

from tests import searches
from tests.check import changes, parts, report
from tests.check.programs import ENVIRONMENT, run, say
from tests.sizes import Part


FOLDERS = ("hashelld", "hashell", "tests")
SHORT_WORKERS = 2


class Step(msgspec.Struct, frozen=True):
    """One step: `check` finds problems, `fix` (run first, with --fix) corrects them."""

    name: str
    check: tuple[str, ...]
    fix: tuple[str, ...] = ()


STEPS = (
    Step("types", ("mypy",)),
    Step("lint", ("ruff", "check", *FOLDERS), ("ruff", "check", "--fix", *FOLDERS)),
    Step("format", ("ruff", "format", "--check", *FOLDERS), ("ruff", "format", *FOLDERS)),
    Step("generated files", ("hashell.generate", "--check"), ("hashell.generate",)),
)
"""The longest comes first."""


def main(argv: list[str]) -> int:
    options = parsed(argv)
    if options.long:
        ENVIRONMENT[searches.VARIABLE] = "1"
    if options.fix:
        for step in STEPS:
            if step.fix:
                is_passed(f"{step.name}: fix", step.fix)
    try:
        reached = None if options.changed is None else reached_since(options.changed or changes.last_landing())
    except changes.Unknown as unknown:
        say(str(unknown))
        return 2
    steps = (*(() if options.only_tests else STEPS), *loading(reached))
    say(", ".join(step.name for step in steps))
    with ThreadPoolExecutor(SHORT_WORKERS) as pool:
        results = pool.map(lambda step: is_passed(step.name, step.check), steps)
        failed = [step.name for step, result in zip(steps, results, strict=True) if not result]
    paths = paths_of(options, reached)
    more = ("-m", "not slow") * options.quick
    if options.fix and not run_tests(paths, (*more, "--rewrite")):
        failed.append("tests: rewrite expected outputs")
    if failed:
        say(f"FAILED: {', '.join(failed)}")
    # Nothing is printed after the line that counts the tests.
    return 0 if run_tests(paths, more) and not failed else 1


def reached_since(commit: str) -> changes.Reached:
    changed = changes.files_since(commit)
    gc.disable()  # With all syntax trees in memory, each search for garbage takes long.
    reached = changes.reached_by(changed)
    say(f"changed since {commit}: {len(changed)} files; they reach {len(reached.files)} files of tests")
    return reached


def loading(reached: changes.Reached | None) -> tuple[Step, ...]:
    """The step that lists the tests. It also compiles them once, which each worker would otherwise do."""
    parts.LISTING.parent.mkdir(exist_ok=True)
    parts.LISTING.unlink(missing_ok=True)
    files = ("tests",) if reached is None else reached.files
    listing = ("pytest", "--collect-only", "-qqq", f"--list-parts={parts.LISTING}", *files)
    return (Step("loading the tests", listing),) if files else ()


def paths_of(options: argparse.Namespace, reached: changes.Reached | None) -> Mapping[Part, parts.Files] | None:
    """The files that each part takes its tests from. None stands for the short selection."""
    if reached is None and not options.all:
        return None
    found = {part: files for part, files in parts.listed().items() if not (options.quick and part.is_in_real_time)}
    for part, files in found.items():
        if reached is not None and part.is_in_real_time:
            found[part] = {file: tests for file, tests in files.items() if file in reached.in_real_time}
    return {part: files for part, files in found.items() if files}


def run_tests(paths: Mapping[Part, parts.Files] | None, options: tuple[str, ...]) -> bool:
    if paths is None:
        say("tests: the short selection (--all runs every test)")
        return run(("pytest", "-n", str(SHORT_WORKERS), "--short", *options), is_shown=True).returncode == 0
    began = time.monotonic()
    ended = parts.run_parts(paths, options)
    print(*report.lines(ended, time.monotonic() - began), sep="\n", flush=True)
    return all(part.is_passed for part in ended)


def parsed(argv: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m tests.check", description=__doc__)
    which = parser.add_mutually_exclusive_group()
    which.add_argument("--all", action="store_true", help="run every test, not only the short selection")
    which.add_argument(
        "--changed",
        nargs="?",
        const="",
        metavar="COMMIT",
        help="run the tests that the changes since COMMIT can reach (default: since the upstream branch, or HEAD)",
    )
    parser.add_argument("--fix", action="store_true", help="format, generate and rewrite goldens before checking")
    parser.add_argument(
        "--quick", action="store_true", help="leave out the slow tests (daemons, namespaces, terminals)"
    )
    parser.add_argument("--long", action="store_true", help="give random searches four times as many seeds")
    parser.add_argument("--only-tests", action="store_true", help="leave out format, lint, types and generated files")
    return parser.parse_args(argv)


def is_passed(name: str, arguments: tuple[str, ...]) -> bool:
    """Run one step, and say how long it took; if it fails, also what it printed."""
    began = time.monotonic()
    done = run(arguments)
    took = f"{time.monotonic() - began:.1f} s"
    say(f"{name}: FAILED, {took}\n{done.stdout.rstrip()}" if done.returncode else f"{name}: ok, {took}")
    return done.returncode == 0


if __name__ == "__main__":
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):  # The tests in the background have to end, too.
        signal.signal(number, signal.default_int_handler)
    try:
        sys.exit(main(sys.argv[1:]))
    except KeyboardInterrupt:
        say("interrupted")
        sys.exit(130)
