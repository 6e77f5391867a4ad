"""Search for texts that a parser neither accepts nor refuses: `python -m tests.parsers --seeds 5000`."""

from __future__ import annotations

import argparse
import os
import re
import sys
import time
from collections import Counter
from pathlib import Path
from tempfile import TemporaryDirectory

from tests.parsers.search import Fault, confine, damaged, tried
from tests.parsers.table import PARSERS


def main() -> int:
    """Print each kind of fault once, and the counts of each parser. The exit code is 1 if there is a fault."""
    options = argparse.ArgumentParser(prog="python -m tests.parsers", description=__doc__)
    options.add_argument("names", nargs="*", metavar="PARSER", help=f"of {', '.join(PARSERS)}; by default all")
    options.add_argument("--seeds", type=int, help="how many for each parser; by default as many as in the tests")
    options.add_argument("--first", type=int, default=0, help="the first seed")
    options.add_argument("--cpu-s", type=float, default=3, help="the processor time that one text may take")
    given = options.parse_args()
    with TemporaryDirectory(prefix="hashell-parsers-") as folder:
        confine(Path(folder).resolve())
        faults = [_search(name, given.first, given.seeds, given.cpu_s) for name in given.names or PARSERS]
    return int(any(faults))


def _search(name: str, first: int, seeds: int | None, cpu_s: float) -> int:
    parser, counts, kinds, began = PARSERS[name], Counter[object](), set[str](), time.process_time()
    samples = parser.samples()
    for seed in range(first, first + (seeds or parser.seeds)):
        data, sample = damaged(samples, seed)
        result = tried(parser, data, sample, cpu_s)
        counts[Fault if isinstance(result, Fault) else result] += 1
        if isinstance(result, Fault) and result.kind not in kinds:
            kinds.add(result.kind)
            _say(f"{name}, seed {seed}: {result.kind}\n{result.details}\n  {_difference(data, sample.text)}\n")
    took = f"{time.process_time() - began:.1f} s"
    _say(f"{name}: {counts[True]} accepted, {counts[False]} refused, {counts[Fault]} faults, {took}")
    return counts[Fault]


def _difference(data: bytes, sample: str) -> str:
    """The input from shortly before its first change, with long runs cut short."""
    pairs = zip(data, sample.encode(errors="surrogateescape"), strict=False)
    same = next((at for at, (one, other) in enumerate(pairs) if one != other), len(data))
    return repr(re.sub(rb"(?s)(.{1,20}?)\1{20,}", rb"\1\1\1...", data[max(same - 80, 0) :])[:240])


def _say(text: str) -> None:
    sys.stdout.write(f"{text}\n")
    sys.stdout.flush()


if __name__ == "__main__":
    os._exit(main())  # The thread of the web service never ends.
