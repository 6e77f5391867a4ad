"""A pytest plug-in that tries each mutant in a child process, on the tests that reach its condition."""

from __future__ import annotations

import multiprocessing
import os
import sys
import threading
from collections import defaultdict
from collections.abc import Callable, Sequence
from itertools import zip_longest
from types import FrameType
from typing import Final, TypeVar

import pytest

from tests.check.mutants.conditions import Mutant


ENDLESS_S: Final = 60
"""A mutant whose tests take longer has an endless loop, and counts as caught."""

_Result = TypeVar("_Result")
Reach = defaultdict[tuple[str, int], set[int]]
"""For each file and line, the numbers of the tests that run it."""


class Trial:
    def __init__(self, mutants: Sequence[Mutant]) -> None:
        self.mutants = mutants
        self.survivors: list[Mutant] = []

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtestloop(self, session: pytest.Session) -> bool:
        reach = None if session.testsfailed else _in_child(lambda: self._reach(session.items), None)
        if reach is None:
            pytest.exit("The tests fail without any mutant. Run them with pytest first.", pytest.ExitCode.TESTS_FAILED)
        for done, mutant in enumerate(self.mutants):
            if sys.stdout.isatty():
                print(f"{done} of {len(self.mutants)}", end="\r", flush=True)
            numbers = sorted({number for line in mutant.lines for number in reach[str(mutant.path.resolve()), line]})
            if not numbers or _survives(mutant, [session.items[number] for number in numbers]):
                self.survivors.append(mutant)
                print(mutant if numbers else f"{mutant} (no test reaches it)", flush=True)
        return True

    def _reach(self, items: Sequence[pytest.Item]) -> Reach | None:
        """None if a test fails."""
        files = {str(mutant.path.resolve()) for mutant in self.mutants}
        reach: Reach = defaultdict(set)

        def trace(frame: FrameType, _event: str, _argument: object) -> object:
            if frame.f_code.co_filename not in files:
                return None
            reach[frame.f_code.co_filename, frame.f_lineno].add(number)
            return trace

        for number in range(len(items)):
            sys.settrace(trace)
            threading.settrace(trace)
            if not _pass(items[number : number + 1]):
                return None
        return reach


def _survives(mutant: Mutant, items: Sequence[pytest.Item]) -> bool:
    def attempt() -> bool:
        mutant.plant()
        return _pass(sorted(items, key=lambda item: mutant.path.stem not in item.path.stem))

    return bool(_in_child(attempt, ENDLESS_S))


def _pass(items: Sequence[pytest.Item]) -> bool:
    for item, following in zip_longest(items, items[1:]):
        item.ihook.pytest_runtest_protocol(item=item, nextitem=following)
        if item.session.testsfailed:
            return False
    return True


def _in_child(work: Callable[[], _Result], limit_s: float | None) -> _Result | None:
    """The result of the work; None if it takes too long. If the child crashes, this raises EOFError."""
    receiver, sender = multiprocessing.Pipe(duplex=False)

    def quietly() -> None:
        os.dup2(os.open(os.devnull, os.O_WRONLY), 1)
        sender.send(work())

    child = multiprocessing.get_context("fork").Process(target=quietly)
    with sender:
        child.start()
    try:
        return receiver.recv() if receiver.poll(limit_s) else None
    finally:
        child.kill()
        child.join()
