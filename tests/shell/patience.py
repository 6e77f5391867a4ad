"""Waiting for a DC without real time: every pause is one second, in which the next event happens."""

from __future__ import annotations

from collections.abc import Callable, Iterable

from hashell.session.retry import Patience


class Hasty(Patience):
    """Its clock moves only with its pauses."""

    def __init__(self, happenings: Iterable[Callable[[], object]] = ()) -> None:
        super().__init__()
        self.rests = 0
        self.happenings = iter(happenings)

    def now(self) -> float:
        return float(self.rests)

    def rest(self) -> None:
        self.rests += 1
        next(self.happenings, lambda: None)()
