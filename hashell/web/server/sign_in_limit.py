"""Lets only so many people try to sign in at the same time, so that nobody can try many keys or passwords."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from concurrent.futures import Executor
from typing import Final, TypeVar

from tornado.web import HTTPError


PLACES: Final = 32
"""For one address. All together have twice as many."""
FAILED_S: Final = 1.0
"""A try that failed keeps its place for so long."""
A = TypeVar("A")


class SignInLimit:
    """Runs sign-ins in threads. If there are too many, the next one is refused for now."""

    def __init__(self, threads: Executor) -> None:
        self._threads = threads
        self._taken: list[str] = []
        """The address of each try."""

    async def ask(self, question: Callable[[], A], address: str = "") -> A:
        """The answer; None and errors count as failures."""
        if self._taken.count(address) >= PLACES or len(self._taken) >= 2 * PLACES:
            raise HTTPError(503, reason="Too many people are signing in, try again in a few seconds")
        self._taken.append(address)
        loop = asyncio.get_running_loop()
        answer = None
        try:
            answer = await loop.run_in_executor(self._threads, question)
            return answer
        finally:
            loop.call_later(0 if answer is not None else FAILED_S, self._taken.remove, address)
