"""What the contracts of import-linter in pyproject.toml cannot see."""

from __future__ import annotations

import ast
import sys
import tomllib

import pytest

from tests.tidy.layers import TABLES
from tests.tidy.sources import OURS, ROOT, imports_of, is_within, modules, nodes_of


pytestmark = pytest.mark.gate


def contract(name: str) -> dict:
    """The contract with this `id`."""
    contracts = tomllib.loads((ROOT / "pyproject.toml").read_text())["tool"]["importlinter"]["contracts"]
    return next(one for one in contracts if one.get("id") == name)


def test_the_pure_packages_call_no_builtin_that_does_io():
    pure = contract("pure")["source_modules"]
    wrong = [
        module.at(node.lineno, f"calls {node.func.id}")
        for module in modules("hashelld")
        if any(is_within(module.name, package) for package in pure)
        for node in nodes_of(module.name)
        if isinstance(node, ast.Call) and isinstance(node.func, ast.Name) and node.func.id in ("open", "input", "print")
    ]
    assert not wrong, "\n".join(wrong)


def test_the_contract_for_libraries_names_exactly_those_that_are_imported():
    used = {imported.name.partition(".")[0] for module in modules() for imported in imports_of(module)}
    assert used - {*OURS, *sys.stdlib_module_names} == {"msgspec", *contract("libraries")["forbidden_modules"]}


def test_a_package_and_its_own_parts_do_not_import_each_other():
    """The contract against cycles looks only at the parts of a package, and not at its `__init__.py`."""
    imports = {(module.name, imported.name) for module in modules() for imported in imports_of(module)}
    importing_parts = {importer for importer, imported in imports if imported.startswith(f"{importer}.")}
    imported_by_parts = {imported for importer, imported in imports if importer.startswith(f"{imported}.")}
    assert importing_parts & imported_by_parts <= {"hashell"}  # It loads its parts only when a name is used.


def test_only_tables_of_commands_and_views_import_by_name():
    """Nothing checks the result of `import_module`. What is slow to load is imported inside the function instead."""
    by_name = {
        module.name
        for module in modules()
        if any(is_within(imported.name, "importlib") for imported in imports_of(module)) or "__import__" in module.text
        for node in nodes_of(module.name)
        if isinstance(node, ast.Call) and ast.unparse(node.func).endswith(("import_module", "__import__"))
    }
    assert by_name == set(TABLES)
