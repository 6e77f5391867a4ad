"""Imports go one way, and are written so that mypy and these tests can follow them."""

from __future__ import annotations

import ast
import sys

import pytest

from tests.tidy.layers import LIBRARY, ORDER, TABLES, THIRD_PARTIES
from tests.tidy.sources import OURS, imports_of, is_within, modules, nodes_of


pytestmark = pytest.mark.gate


def is_in_any(name: str, packages: tuple[str, ...]) -> bool:
    return any(is_within(name, package) for package in packages)


def test_libraries_are_imported_only_where_they_belong():
    wrong = [
        module.at(imported.line, f"{module.name} may not import {library}")
        for module in modules()
        for imported in imports_of(module)
        if (library := imported.name.partition(".")[0]) not in {*OURS, *sys.stdlib_module_names}
        and not is_in_any(module.name, THIRD_PARTIES.get(library, ()))
    ]
    assert not wrong, "\n".join(wrong)


def test_every_dependency_is_imported():
    used = {imported.name.partition(".")[0] for module in modules() for imported in imports_of(module)}
    assert THIRD_PARTIES.keys() <= used


def test_the_daemon_never_imports_the_shell():
    wrong = [
        module.at(imported.line, f"{module.name} imports {imported.name}")
        for module in modules("hashelld")
        for imported in imports_of(module)
        if is_within(imported.name, "hashell")
    ]
    assert not wrong, "\n".join(wrong)


def test_the_shell_uses_only_the_library_of_the_daemon():
    wrong = [
        module.at(imported.line, f"{module.name} imports {imported.name}")
        for module in modules("hashell")
        for imported in imports_of(module)
        if imported.name.startswith("hashelld.") and not is_in_any(imported.name, LIBRARY)
    ]
    assert not wrong, "\n".join(wrong)


def test_the_package_is_built_without_the_product_and_its_libraries():
    wrong = [
        module.at(imported.line, f"{module.name} imports {imported.name}")
        for module in modules("hashell")
        if is_within(module.name, "hashell.packaging")
        for imported in imports_of(module)
        if imported.name.partition(".")[0] not in sys.stdlib_module_names
        and imported.name not in OURS
        and not is_within(imported.name, "hashell.packaging")
    ]
    assert not wrong, "\n".join(wrong)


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


@pytest.mark.parametrize("package", ORDER)
def test_imports_in_a_package_go_downwards(package: str):
    """Also imports inside functions and for types: a file can be read without knowing the files above it."""
    rank = {part: at for at, group in enumerate(ORDER[package]) for part in group}
    inside = [module for module in modules() if is_within(module.name, package) and module.name != package]
    assert {part_of(module.name, package) for module in inside} == rank.keys()
    wrong = [
        module.at(imported.line, f"{module.name} may not import {imported.name}, which is not below it")
        for module in inside
        for imported in imports_of(module)
        if imported.name.startswith(f"{package}.") and not is_below(imported.name, module.name, package, rank)
    ]
    assert not wrong, "\n".join(wrong)


def part_of(name: str, package: str) -> str:
    """The file or folder of the package that contains a module."""
    return name.removeprefix(f"{package}.").partition(".")[0]


def is_below(imported: str, importer: str, package: str, rank: dict[str, int]) -> bool:
    """Is it in the importer's own folder, or in a lower group?"""
    lower, upper = part_of(imported, package), part_of(importer, package)
    return lower == upper or rank.get(lower, -1) > rank[upper]


def test_an_import_of_the_same_group_or_a_higher_one_is_found():
    rank = {"top": 0, "left": 1, "right": 1, "bottom": 2}
    assert is_below("p.bottom", "p.top.file", "p", rank)
    assert is_below("p.left.other", "p.left.file", "p", rank)
    assert not is_below("p.right", "p.left.file", "p", rank)
    assert not is_below("p.top.file", "p.bottom", "p", rank)
    assert not is_below("p", "p.bottom", "p", rank)
