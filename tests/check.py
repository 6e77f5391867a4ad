"""Check format, lint, types and generated files, and run the short selection of tests, or with --all every test.

All steps run even if one fails; then the exit code is 1.
"""

from __future__ import annotations

import argparse
import os
import subprocess
import sys
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from xml.etree import ElementTree as ET

import msgspec

from tests.sizes import Part


ROOT = Path(__file__).resolve().parents[1]
FOLDERS = ("hashelld", "hashell", "tests")
WORKERS = 2
"""So many steps or tests run side by side."""
ENVIRONMENT = {name: value for name, value in os.environ.items() if name != "PYTHONDONTWRITEBYTECODE"}
"""Without bytecode, every worker and every program that a test starts would compile the source again."""
REPORTS = ROOT / "build" / "tests"
"""The result and the duration of each test of the last full run."""
RESULTS = {"failure": "failed", "error": "errors", "skipped": "skipped"}
"""The elements of a report, and the words for them."""
NOTHING_TO_RUN = 5
"""An exit code of pytest."""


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
    Step("loading the tests", ("pytest", "--collect-only", "-qqq")),
)
"""The longest comes first. The last one compiles the tests once, which each worker would otherwise do."""


def main(argv: list[str]) -> int:
    options = parsed(argv)
    failed = []
    if options.fix:
        for step in STEPS:
            if step.fix:
                run(f"{step.name}: fix", step.fix)
    say(", ".join(step.name for step in STEPS))
    with ThreadPoolExecutor(WORKERS) as pool:
        results = pool.map(lambda step: run(step.name, step.check), STEPS)
        failed += [step.name for step, is_passed in zip(STEPS, results, strict=True) if not is_passed]
    tests = ("pytest", "-n", str(WORKERS), *["-m", "not slow"] * options.quick)
    run_tests = run_all_tests if options.all else run_short_selection
    if options.fix and not run_tests((*tests, "--rewrite")):
        failed.append("tests: rewrite expected outputs")
    if failed:
        say(f"FAILED: {', '.join(failed)}")
    # Nothing is printed after the line that counts the tests.
    return 0 if run_tests(tests) and not failed else 1


def run_short_selection(tests: tuple[str, ...]) -> bool:
    say("tests: the short selection (--all runs every test)")
    return module((*tests, "--short"), output=None).returncode == 0


def run_all_tests(tests: tuple[str, ...]) -> bool:
    """First the quick tests. Then the slow ones, while those in virtual time use the processor time that is left."""
    began = time.monotonic()
    REPORTS.mkdir(parents=True, exist_ok=True)

    def run_part(part: Part, *options: str, is_beside: bool = False) -> bool:
        report_of(part).unlink(missing_ok=True)
        arguments = (*tests, "--part", part, f"--junitxml={report_of(part)}", *options)
        done = module(arguments, output=subprocess.PIPE if is_beside else None, is_nice=is_beside)
        outputs.append(done.stdout or "")
        return done.returncode == 0 or (done.returncode == NOTHING_TO_RUN and "not slow" in tests)

    outputs: list[str] = []
    say("quick tests")
    results = [run_part(Part.QUICK)]
    say("slow tests, and beside them the tests in virtual time")
    with ThreadPoolExecutor(1) as pool:
        virtual = pool.submit(run_part, Part.VIRTUAL, is_beside=True)
        results.append(run_part(Part.SLOW, "--dist", "loadgroup", "--no-loadscope-reorder"))
        say("waiting for the rest of the tests in virtual time, for some minutes; their output follows")
        results.append(virtual.result())
    sys.stdout.write("".join(outputs))
    say("all tests")
    print(f" {total()} in {time.monotonic() - began:.2f}s ".center(80, "="), flush=True)
    return all(results)


def report_of(part: Part) -> Path:
    return REPORTS / f"{part}.xml"


def total() -> str:
    """The results of all parts, as pytest counts those of one run."""
    counts = Counter[str]()
    for report in filter(Path.exists, map(report_of, Part)):
        for case in ET.parse(report).iter("testcase"):
            counts[next((word for tag, word in RESULTS.items() if case.find(tag) is not None), "passed")] += 1
    return ", ".join(f"{counts[word]} {word}" for word in ("failed", "passed", "skipped", "errors") if counts[word])


def parsed(argv: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m tests.check", description=__doc__)
    parser.add_argument("--all", action="store_true", help="run every test, not only the short selection")
    parser.add_argument("--fix", action="store_true", help="format, generate and rewrite goldens before checking")
    parser.add_argument(
        "--quick", action="store_true", help="leave out the slow tests (daemons, namespaces, terminals)"
    )
    return parser.parse_args(argv)


def run(name: str, arguments: tuple[str, ...]) -> bool:
    """Run one step, and say how long it took; if it fails, also what it printed. True when it succeeded."""
    began = time.monotonic()
    done = module(arguments, output=subprocess.PIPE)
    took = f"{time.monotonic() - began:.1f} s"
    say(f"{name}: FAILED, {took}\n{done.stdout.rstrip()}" if done.returncode else f"{name}: ok, {took}")
    return done.returncode == 0


def module(
    arguments: tuple[str, ...], output: int | None, *, is_nice: bool = False
) -> subprocess.CompletedProcess[str]:
    """Run `python -m ARGUMENTS…` in the project's root, with this interpreter."""
    errors = None if output is None else subprocess.STDOUT
    command = [*["nice", "-n", "15"] * is_nice, sys.executable, "-m", *arguments]
    return subprocess.run(command, cwd=ROOT, env=ENVIRONMENT, stdout=output, stderr=errors, text=True, check=False)


def say(text: str) -> None:
    sys.stdout.write(f"== {text}\n")  # In one piece, because steps end side by side.
    sys.stdout.flush()


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
