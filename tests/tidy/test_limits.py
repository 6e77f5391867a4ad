"""Every constant with MAX in its name is in hashell-limits(7), or its name says that no user runs into it."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator

import pytest

from hashell.generate.limits import limits
from tests.tidy.sources import Module, is_within, modules, statements_of


pytestmark = pytest.mark.gate

HARMLESS = {
    "shortens what is shown": {"SHOWN", "NAMED", "TOLD"},
    "sizes a cache": {"CACHED", "REMEMBERED"},
    "sets a pace": {"TURN", "ONCE", "QUEUE"},
    "ends a search or a repetition": {"TRIES", "TRIED", "ATTEMPTS", "ROUNDS", "LOOKS"},
    "bounds the text of a number": {"DIGITS"},
}
"""Words in names. `…_MAX_MS` is harmless, too: it caps a timer."""
DISPLAYS = ("hashell.views", "hashell.terminal", "hashell.views.graphs", "hashell.web.pages")
_NAME = re.compile(r"[A-Z_0-9]+")


def constants(module: Module) -> Iterator[tuple[int, str, set[str]]]:
    """The line and name of each such constant, and the names from which it is computed."""
    for statement in statements_of(module.tree):
        if isinstance(statement, ast.Assign | ast.AnnAssign) and statement.value is not None:
            targets = statement.targets if isinstance(statement, ast.Assign) else [statement.target]
            for name in (name for target in targets for name in names_in(target) if is_maximum(name)):
                yield statement.lineno, name, names_in(statement.value)


def names_in(node: ast.AST) -> set[str]:
    return {one.id for one in ast.walk(node) if isinstance(one, ast.Name)}


def is_maximum(name: str) -> bool:
    return _NAME.fullmatch(name) is not None and "MAX" in name.split("_")


def is_harmless(name: str) -> bool:
    return name.endswith("_MAX_MS") or any(words & set(name.split("_")) for words in HARMLESS.values())


def test_each_limit_is_in_the_manual():
    """One that is computed from another is the same limit."""
    stated = {limit.constant for limit in limits()}
    missing = [
        module.at(line, f"{name}: add it to hashell/generate/limits.py, or name it as harmless ({__name__})")
        for module in modules()
        if not any(is_within(module.name, package) for package in DISPLAYS)
        for line, name, sources in constants(module)
        if f"{module.name}.{name}" not in stated
        and not is_harmless(name)
        and all(is_harmless(one) for one in sources if is_maximum(one))
    ]
    assert not missing, "\n".join(missing)


@pytest.mark.parametrize("name", ["NODES_MAX", "ENTRIES_MAX", "MAX_NODES", "_DEPTH_MAX", "VALID_MS_MAX"])
def test_a_plain_name_is_not_harmless(name: str):
    assert is_maximum(name)
    assert not is_harmless(name)
