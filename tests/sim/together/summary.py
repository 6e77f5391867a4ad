"""What a search has found: its failures by kind, and how often each pair of features has met."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator
from itertools import combinations
from typing import Final

from tests.sim.runs import Verdict
from tests.sim.together.features import Feature, can_meet


KIND_MAX: Final = 110
SEEDS_SHOWN: Final = 8
RARE_SHOWN: Final = 5
_PARTICULARS: Final = (
    (re.compile(r"\[.*\]|\{.*\}"), "…"),
    (re.compile(r"\bn\d+\b"), "NODE"),
    (re.compile(r"\b(alpha|beta|([abc]|group|clone|roles)\d)(_\d+)?\b"), "RESOURCE"),
    (re.compile(r"(?<!invariant )\b\d[\d.]*"), "N"),
)


def kind_of(failure: str) -> str:
    """A failure without the names and numbers of its case; of a crash, the exception."""
    lines = failure.strip().splitlines()
    text = f"crash: {lines[-1]}" if "Traceback" in failure else lines[0].removeprefix("Violation: ")
    for pattern, word in _PARTICULARS:
        text = pattern.sub(word, text)
    return text[:KIND_MAX]


class Summary:
    """Collects the results of runs."""

    def __init__(self) -> None:
        self.failures: dict[str, list[int]] = {}
        """The seeds of each kind."""
        self._met: Counter[frozenset[Feature]] = Counter()

    def add(self, verdict: Verdict) -> None:
        """Count a run."""
        features = [Feature(name) for name in verdict.features]
        self._met.update(frozenset(some) for size in (1, 2) for some in combinations(features, size))
        if verdict.failure:
            self.failures.setdefault(kind_of(verdict.failure), []).append(verdict.seed)

    def met(self, one: Feature, other: Feature) -> int:
        """In how many runs both have occurred."""
        return self._met[frozenset({one, other})]

    def lines(self) -> Iterator[str]:
        """The table of pairs, the pairs that never met, and the failures."""
        yield from self._table()
        pairs = sorted((pair for pair in combinations(Feature, 2) if can_meet(*pair)), key=lambda pair: self.met(*pair))
        met = [pair for pair in pairs if self.met(*pair)]
        rare = ", ".join(f"{one.value} + {other.value} {self.met(one, other)}" for one, other in met[:RARE_SHOWN])
        yield f"{len(met)} of {len(pairs)} possible pairs have met; the rarest: {rare or 'none'}"
        for one in Feature:
            if missed := [other.value for first, other in pairs if first is one and not self.met(one, other)]:
                yield f"never met: {one.value} + {', '.join(missed)}"
        for kind, seeds in sorted(self.failures.items(), key=lambda item: -len(item[1])):
            yield f"{len(seeds):4} failed: {kind} (seeds {' '.join(map(str, seeds[:SEEDS_SHOWN]))})"

    def _table(self) -> Iterator[str]:
        features = list(Feature)
        width = len(str(max((len(features), *self._met.values())))) + 1
        yield "Runs in which two features met. A row ends with all runs of its feature; '-': they cannot meet."
        for at, one in enumerate(features):
            cells = (self.met(one, other) if can_meet(one, other) else "-" for other in features[: at + 1])
            yield f"{at + 1:2} {one.value:16}" + "".join(f"{cell:>{width}}" for cell in cells)
        yield " " * 19 + "".join(f"{at + 1:>{width}}" for at in range(len(features)))
