"""A condition is written with `if`. It does not hide in what a loop runs over, or in a product."""

from __future__ import annotations

import ast
import re

import pytest

from tests.tidy.sources import modules, nodes_of


pytestmark = pytest.mark.gate


def is_boolean(node: ast.expr) -> bool:
    """Does its form or name show it? A flag with another name, such as `force`, is left to the reviewer."""
    if isinstance(node, ast.BoolOp):
        return all(is_boolean(value) for value in node.values)
    if isinstance(node, ast.Compare | ast.UnaryOp):
        return isinstance(node, ast.Compare) or isinstance(node.op, ast.Not)
    named = node.func if isinstance(node, ast.Call) else node
    name = getattr(named, "attr", getattr(named, "id", ""))
    return re.fullmatch(r"bool|any|all|startswith|endswith|_?(is|has|can)_\w+", name) is not None


def hides_a_condition(node: ast.AST) -> bool:
    if isinstance(node, ast.For | ast.comprehension) and isinstance(node.iter, ast.IfExp):
        return any(ast.unparse(branch) in ("()", "[]", "{}") for branch in (node.iter.body, node.iter.orelse))
    is_product = isinstance(node, ast.BinOp) and isinstance(node.op, ast.Mult)
    return is_product and (is_boolean(node.left) or is_boolean(node.right))


def test_no_loop_or_product_hides_a_condition():
    wrong = [
        module.at(getattr(node, "iter", node).lineno, "hides a condition in a loop or a product; use an `if`")
        for module in modules()
        for node in nodes_of(module.name)
        if hides_a_condition(node)
    ]
    assert not wrong, "\n".join(wrong)


@pytest.mark.parametrize(
    "code", ["for x in xs if c else (): pass", "[x for x in ([] if c else xs)]", "'s' * (n > 1)", "[a] * b.is_c"]
)
def test_a_hidden_condition_is_found(code: str):
    assert any(hides_a_condition(node) for node in ast.walk(ast.parse(code)))


@pytest.mark.parametrize("code", ["for x in xs if c else ys: pass", "' ' * width", "' ' * (width or 1)", "a * -b"])
def test_a_choice_or_a_repetition_is_allowed(code: str):
    assert not any(hides_a_condition(node) for node in ast.walk(ast.parse(code)))
