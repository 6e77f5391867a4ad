"""Makes a failing seed shorter: removes faults one by one, as long as it still fails in the same way.

A few disturbances are left, and a trace that people can read. Without a disturbance, a run differs from there on,
because everything uses one random generator: this is a search, not a proof that no shorter run fails.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import msgspec
from msgspec.structs import replace

from tests.sim.faults.settings import Faults


if TYPE_CHECKING:
    from collections.abc import Callable, Iterable

    from tests.sim.runs import Verdict

RUNS_MAX: Final = 150
"""The most runs of one search."""
RATES: Final = (
    "loss",
    "message_loss",
    "duplicate",
    "reorder",
    "late_for_next_incarnation",
    "agent_fails",
    "agent_hangs",
    "stop_fails",
    "fence_fails",
)
"""Faults that are removed before the disturbances."""


class Diet(msgspec.Struct, frozen=True, kw_only=True):
    """The faults that a run leaves out."""

    rates: frozenset[str] = frozenset()
    """Names of `Faults` that never happen, or of features that are off."""
    deeds: frozenset[int] = frozenset()
    """Numbers of the nemesis's disturbances that are skipped."""

    def eaten_by(self, faults: Faults) -> Faults:
        """The faults that are left."""
        return replace(faults, **dict.fromkeys(self.rates, 0.0))


class Shrunk(msgspec.Struct, frozen=True, kw_only=True):
    """A shorter failure."""

    diet: Diet
    verdict: Verdict
    runs: int


def shrink(
    run: Callable[[Diet], Verdict], rates: Iterable[str] = RATES, kind: Callable[[Verdict], str] | None = None
) -> Shrunk | None:
    """The shortest failure that was found; None if the run does not fail."""
    search = _Search(run, kind or kind_of)
    first = search.try_out(Diet())
    if first is None:
        return None
    search.kind = search.kind_of(first)
    best, diet = first, Diet()
    for name in rates:
        best, diet = search.prefer(replace(diet, rates=diet.rates | {name}), best, diet)
    step = max(1, len(best.deeds) // 2)
    while search.runs < RUNS_MAX:
        left = [number for number, _, _ in best.deeds if number not in diet.deeds]
        before = diet
        for at in range(0, len(left), step):
            leaves_out = frozenset(left[at : at + step])
            best, diet = search.prefer(replace(diet, deeds=diet.deeds | leaves_out), best, diet)
        if step == 1 and diet == before:
            break
        step = max(1, step // 2)
    return Shrunk(diet=diet, verdict=best, runs=search.runs)


def kind_of(verdict: Verdict) -> str:
    """The kind of a failure: which invariant, without the names and numbers of the case."""
    return verdict.failure.partition("\n")[0].split(":")[1].strip() if ":" in verdict.failure else verdict.failure


class _Search:
    def __init__(self, run: Callable[[Diet], Verdict], kind: Callable[[Verdict], str]) -> None:
        self._run = run
        self.kind_of = kind
        self.kind = ""
        self.runs = 0

    def try_out(self, diet: Diet) -> Verdict | None:
        """The result of a run, if it fails in the same way."""
        self.runs += 1
        verdict = self._run(diet)
        fails = verdict.failure and self.kind in ("", self.kind_of(verdict))
        return verdict if fails else None

    def prefer(self, diet: Diet, best: Verdict, before: Diet) -> tuple[Verdict, Diet]:
        """Use this diet if the run still fails, and the search may go on."""
        if self.runs >= RUNS_MAX:
            return best, before
        found = self.try_out(diet)
        return (found, diet) if found is not None else (best, before)


def told(shrunk: Shrunk) -> str:
    """The remaining faults and the failure as text."""
    verdict, lines = shrunk.verdict, []
    for number, moment, name in verdict.deeds:
        if number not in shrunk.diet.deeds:
            lines.append(f"{moment / 1000:9.3f} {name.strip('_').replace('_', ' ')}")
    never = ", ".join(sorted(shrunk.diet.rates)) or "nothing"
    head = f"after {shrunk.runs} runs: fails without {len(shrunk.diet.deeds)} of its disturbances; never: {never}"
    return "\n".join([head, *lines, verdict.trace, verdict.failure])
