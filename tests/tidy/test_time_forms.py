"""People read times in one form, and measured durations in one. No module of the shell makes its own."""

from __future__ import annotations

import ast
import re
from itertools import pairwise

import pytest

from tests.tidy.sources import modules, nodes_of


pytestmark = pytest.mark.gate

IMITATIONS = ("hashell.compat", "hashell.migration")
OWN_TIMES = {
    "hashell.views.times": "the one place",
    "hashell.status.window": "reads what users type",
    "hashell.grammar.administration": "an example of a format",
    "hashell.cluster.report.journal": "an argument of journalctl",
    "hashell.planning.simulation": "the same form, in UTC",
}
OWN_DURATIONS = {
    "hashell.api.by_ssh": "an argument of a command",
    "hashell.commands.cluster.status": "a cell of the JSON",
    "hashell.commands.node.fence": "a cell of the JSON",
    "hashell.commands.resource.show": "a cell of the JSON",
    "hashell.status.results": "a cell of the JSON",
    "hashell.demo.imported": "measurements that are compared in one unit",
    "hashell.demo.script": "measurements that are compared in one unit",
    "hashell.views.progress": "a running clock",
    "hashell.views.steps": "a running clock",
    "hashell.views.readiness": "estimates, which are rounded more",
}


def is_time(node: ast.AST) -> bool:
    """Is it a format of strftime for people? Those with a T, or without colons, are for rules and file names."""
    text = node.value if isinstance(node, ast.Constant) else None
    return isinstance(text, str) and re.search(r"%[bB] %|(?<!T)%H:", text) is not None


def is_duration(node: ast.AST) -> bool:
    """Is it an f-string with milliseconds, or with seconds that have decimals?"""
    for value, unit in pairwise(node.values if isinstance(node, ast.JoinedStr) else ()):
        if isinstance(value, ast.FormattedValue) and isinstance(unit, ast.Constant):
            has_decimals = value.format_spec is not None and re.search(r"\.[1-9]f", ast.unparse(value.format_spec))
            if re.match(r" ?m?s\b" if has_decimals else r" ?ms\b", str(unit.value)):
                return True
    return False


def names() -> list[str]:
    return [module.name for module in modules("hashell") if not module.name.startswith(IMITATIONS)]


def test_times_are_written_by_local_time() -> None:
    assert {name for name in names() if any(map(is_time, nodes_of(name)))} == set(OWN_TIMES)


def test_measured_durations_are_written_by_span_text() -> None:
    assert {name for name in names() if any(map(is_duration, nodes_of(name)))} == set(OWN_DURATIONS)
