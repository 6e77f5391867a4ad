"""Check format, lint, types and generated files, and run the short selection of tests, or with --all every test.

All steps run even if one fails; then the exit code is 1.
"""

from __future__ import annotations

import argparse
import os
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import msgspec


ROOT = Path(__file__).resolve().parents[1]
FOLDERS = ("hashelld", "hashell", "tests")
WORKERS = 2
"""So many steps or tests run side by side. Of the slow tests, only one runs at a time (tests/conftest.py)."""
ENVIRONMENT = {name: value for name, value in os.environ.items() if name != "PYTHONDONTWRITEBYTECODE"}
"""Without bytecode, every worker and every program that a test starts would compile the source again."""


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
    tests = ("pytest", "-n", str(WORKERS), *["--short"] * (not options.all), *["-m", "not slow"] * options.quick)
    failed = []
    if options.fix:
        for step in STEPS:
            if step.fix:
                run(f"{step.name}: fix", step.fix)
    say(", ".join(step.name for step in STEPS))
    with ThreadPoolExecutor(WORKERS) as pool:
        results = pool.map(lambda step: run(step.name, step.check), STEPS)
        failed += [step.name for step, is_passed in zip(STEPS, results, strict=True) if not is_passed]
    if options.fix:
        say("tests: rewrite expected outputs")
        failed += ["tests: rewrite expected outputs"] * (watched((*tests, "--rewrite")) != 0)
    if failed:
        say(f"FAILED: {', '.join(failed)}")
    say("all tests" if options.all else "tests: the short selection (--all runs every test)")
    # Nothing is printed after pytest's own last line.
    is_passed = watched(tests) == 0
    return 0 if is_passed and not failed else 1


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


def watched(arguments: tuple[str, ...]) -> int:
    """Run a long step, which shows its own progress, and return its exit code."""
    return module(arguments, output=None).returncode


def module(arguments: tuple[str, ...], output: int | None) -> subprocess.CompletedProcess[str]:
    """Run `python -m ARGUMENTS…` in the project's root, with this interpreter."""
    errors = None if output is None else subprocess.STDOUT
    command = [sys.executable, "-m", *arguments]
    return subprocess.run(command, cwd=ROOT, env=ENVIRONMENT, stdout=output, stderr=errors, text=True, check=False)


def say(text: str) -> None:
    sys.stdout.write(f"== {text}\n")  # In one piece, because steps end side by side.
    sys.stdout.flush()


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
