"""Finds the conditions in a module's functions, and drops one of them from the loaded code. No file changes."""

from __future__ import annotations

import ast
import gc
from collections.abc import Iterator
from pathlib import Path
from types import CodeType, FunctionType

import msgspec


class Mutant(msgspec.Struct, frozen=True):
    """A module in which one condition always has this value."""

    path: Path
    module: ast.Module
    function: ast.FunctionDef
    condition: ast.expr
    value: bool

    def __str__(self) -> str:
        return f"{self.path}:{self.condition.lineno}: always {self.value}: {ast.unparse(self.condition)}"

    @property
    def lines(self) -> range:
        return range(self.condition.lineno, (self.condition.end_lineno or 0) + 1)

    def plant(self) -> None:
        """Change the loaded function. This cannot be undone."""
        _Dropping(self).visit(self.function)
        compiled = compile(ast.fix_missing_locations(self.module), self.path.resolve(), "exec", dont_inherit=True)
        first_line = min(node.lineno for node in (self.function, *self.function.decorator_list))
        place = (compiled.co_filename, self.function.name, first_line)
        (code,) = (code for code in _codes(compiled) if _place(code) == place)
        gc.unfreeze()
        loaded = [one for one in gc.get_objects() if type(one) is FunctionType and _place(one.__code__) == place]
        assert loaded, f"{self.function.name} of {self.path} is not loaded"
        for function in loaded:
            function.__code__ = code


def mutants_of(path: Path) -> Iterator[Mutant]:
    """Each operand of `and` and `or` is left out. Each other condition of an `if` is made true, and then false."""
    module = ast.parse(path.read_bytes())
    for statement in module.body:
        for function in statement.body if isinstance(statement, ast.ClassDef) else [statement]:
            if isinstance(function, ast.FunctionDef):
                yield from (Mutant(path, module, function, *dropped) for dropped in _conditions(function))


def _conditions(node: ast.AST) -> Iterator[tuple[ast.expr, bool]]:
    tests: list[ast.expr] = []
    match node:
        case ast.Assert():
            return
        case ast.BoolOp():
            operands = (one for one in node.values if not isinstance(one, ast.Constant))  # `or 0` is no condition.
            yield from ((operand, isinstance(node.op, ast.And)) for operand in operands)
        case ast.If(test=test) | ast.IfExp(test=test) | ast.match_case(guard=ast.expr() as test):
            tests = [test]
        case ast.comprehension():
            tests = node.ifs
    yield from ((test, value) for test in tests if not isinstance(test, ast.BoolOp) for value in (True, False))
    for child in ast.iter_child_nodes(node):
        yield from _conditions(child)


class _Dropping(ast.NodeTransformer):
    def __init__(self, mutant: Mutant) -> None:
        self._mutant = mutant

    def visit(self, node: ast.AST) -> ast.AST:
        condition, value = self._mutant.condition, self._mutant.value
        if node is not condition:
            return self.generic_visit(node)
        if any(isinstance(part, ast.NamedExpr) for part in ast.walk(condition)):  # Later lines need the name.
            return ast.BoolOp(ast.Or() if value else ast.And(), [condition, ast.Constant(value)])
        return ast.Constant(value)


def _codes(code: CodeType) -> Iterator[CodeType]:
    yield code
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from _codes(constant)


def _place(code: CodeType) -> tuple[str, str, int]:
    return code.co_filename, code.co_name, code.co_firstlineno
