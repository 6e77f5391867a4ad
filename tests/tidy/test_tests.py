"""The rules for the tests' own files."""

from __future__ import annotations

import ast
from collections.abc import Iterator

from tests.tidy.sources import Module, modules, statements_of


def imported_test_files(module: Module) -> Iterator[tuple[int, str]]:
    """The line and the name of every test file that the module imports."""
    for statement in statements_of(module.tree):
        if isinstance(statement, ast.Import | ast.ImportFrom):
            names = [getattr(statement, "module", None) or "", *(alias.name for alias in statement.names)]
            yield from ((statement.lineno, name) for name in names if name.rpartition(".")[2].startswith("test_"))


def test_no_file_imports_a_test_file():
    """Shared steps and data stand in modules beside the tests, so that a test file can change or go by itself."""
    imports = [
        module.at(line, f"imports {name}") for module in modules("tests") for line, name in imported_test_files(module)
    ]
    assert not imports, "\n".join(imports)
