"""The rules of style that ruff and import-linter cannot check; failures name the file and line."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator
from importlib import import_module
from operator import attrgetter

import pytest

from tests.needs import is_known, package_of
from tests.tidy.sources import ROOT, Module, modules, nodes_of, statements_of


pytestmark = pytest.mark.gate

FUNCTION_LINES_MAX = 60
VAGUE_NAMES = {"utils", "util", "helpers", "helper", "common", "misc"}


def everything() -> tuple[Module, ...]:
    return modules("hashelld", "hashell", "tests")


def functions_of(module: Module) -> list[ast.FunctionDef | ast.AsyncFunctionDef]:
    return [n for n in statements_of(module.tree) if isinstance(n, ast.FunctionDef | ast.AsyncFunctionDef)]


def length_of(function: ast.FunctionDef | ast.AsyncFunctionDef) -> int:
    """Lines without the docstring."""
    assert function.end_lineno is not None
    lines = function.end_lineno - function.lineno + 1
    first = function.body[0]
    if isinstance(first, ast.Expr) and isinstance(first.value, ast.Constant) and isinstance(first.value.value, str):
        assert first.end_lineno is not None
        lines -= first.end_lineno - first.lineno + 1
    return lines


def test_functions_are_short():
    long = [
        module.at(function.lineno, f"{function.name} is longer than {FUNCTION_LINES_MAX} lines")
        for module in everything()
        for function in functions_of(module)
        if length_of(function) > FUNCTION_LINES_MAX
    ]
    assert not long, "\n".join(long)


def test_modules_are_named_after_their_subject():
    named = [m.at(1, "is not named after its subject") for m in everything() if VAGUE_NAMES & set(m.name.split("."))]
    assert not named, "\n".join(named)


def test_no_test_takes_monkeypatch():
    wrong = [
        module.at(function.lineno, "takes monkeypatch; write a fake that implements the port")
        for module in modules("tests")
        for function in functions_of(module)
        if any(argument.arg == "monkeypatch" for argument in function.args.args)
    ]
    assert not wrong, "\n".join(wrong)


def needs() -> list[tuple[str, str]]:
    """The place of each `needs` mark in the tests, and the things that it names."""
    return [
        (f"{module.name}:{node.lineno}", thing)
        for module in modules("tests")
        for node in nodes_of(module.name)
        if isinstance(node, ast.Call) and ast.unparse(node.func) == "pytest.mark.needs"
        for argument in node.args
        for thing in _things(module.name, argument)
    ]


def _things(module: str, argument: ast.expr) -> tuple[str, ...]:
    """A text, or `*Name.attribute`: a tuple that the module has imported."""
    if not isinstance(argument, ast.Starred):
        return (ast.literal_eval(argument),)
    return tuple(attrgetter(ast.unparse(argument.value))(import_module(module)))


def test_everything_that_tests_need_has_a_package():
    """A skipped test names the command that installs what is missing."""
    wrong = [f"{at}: needs {thing}, which tests/needs.py does not know" for at, thing in needs() if not is_known(thing)]
    assert not wrong, "\n".join(wrong)


def test_ci_installs_everything_that_tests_need():
    installed = re.split(r"[\s();]+", (ROOT / ".ci" / "run").read_text())
    assert {package_of(thing) for _, thing in needs()} - {"", *installed} == set()


@pytest.mark.parametrize("name", ["README.md", "CHANGELOG.md", "LICENSE", "pyproject.toml", ".ci/run"])
def test_common_files_exist(name):
    assert (ROOT / name).is_file()


def _run_at_import(node: ast.AST) -> Iterator[ast.AST]:
    """All below a node but the bodies of functions. Their default arguments are evaluated at once."""
    is_function = isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef | ast.Lambda)
    for child in [node.args] if is_function else ast.iter_child_nodes(node):
        yield child
        yield from _run_at_import(child)


def test_no_module_keeps_a_standard_stream_from_the_time_of_its_import():
    """The prompt and `mon` replace the streams for a while, and import modules meanwhile."""
    streams = {"sys.stdin", "sys.stdout", "sys.stderr"}
    wrong = [
        module.at(node.lineno, "takes a standard stream when it is imported; take it where it is used")
        for module in modules()
        if "std" in module.text
        for node in _run_at_import(module.tree)
        if (isinstance(node, ast.Attribute) and ast.unparse(node) in streams)
        or (isinstance(node, ast.ImportFrom) and any(f"{node.module}.{one.name}" in streams for one in node.names))
    ]
    assert not wrong, "\n".join(wrong)
