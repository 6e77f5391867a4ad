"""The table in tests/cases/arbitration: which partitions keep running under each scheme."""

from __future__ import annotations

import csv
from pathlib import Path


MATRIX = Path(__file__).parents[1] / "cases" / "arbitration" / "matrix.tsv"
UNFENCED, FENCED, TIE_BREAKER = "two_node(no fencing)", "two_node+fencing", "auto_tie_breaker lowest"
PING = "hashell ping"
DISK_SCHEME = "hashell disk"
Row = dict[str, str]


def rows() -> list[Row]:
    lines = [line for line in MATRIX.read_text().splitlines() if not line.startswith("#")]
    return list(csv.DictReader(lines, delimiter="\t"))
