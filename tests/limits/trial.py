"""How a limit is tried. The modules of `trials/` have one trial for each row of hashell-limits(7)."""

from __future__ import annotations

import pkgutil
from collections.abc import Callable
from functools import cache
from importlib import import_module
from pathlib import Path

import msgspec

from tests.limits import trials


Attempt = Callable[[int, Path], str]
"""Brings so much to the product, with an empty folder for files. Returns "" if all was taken, or else what was said."""


class Trial(msgspec.Struct, frozen=True):
    attempt: Attempt
    place: str
    """What the answer past the limit must contain: the file and line, the object, or what was forgotten."""
    is_refusal: bool
    """A refusal must name the amount, too. Otherwise something is forgotten, cut or delayed."""


_TRIALS: dict[str, Trial] = {}


def trial(constant: str, *, place: str, is_refusal: bool = True) -> Callable[[Attempt], Attempt]:
    """Declare the trial of the row with this constant."""

    def declared(attempt: Attempt) -> Attempt:
        assert constant not in _TRIALS, f"{constant} has two trials"
        _TRIALS[constant] = Trial(attempt, place, is_refusal)
        return attempt

    return declared


@cache
def all_trials() -> dict[str, Trial]:
    for module in pkgutil.iter_modules(trials.__path__):
        import_module(f"{trials.__name__}.{module.name}")
    return _TRIALS
