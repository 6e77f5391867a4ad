"""Every constant time in the daemon has a name, and its reason beside it (hashelld-safety(7), No fixed time decides).

A time is known by its name, which ends with its unit, or by the call that waits for it.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator

import pytest

from tests.tidy.sources import modules, nodes_of


pytestmark = pytest.mark.gate

TIME = re.compile(r"(^|_)(ms|s)(_(min|max|highest|per_\w+))?$|^(now|timeout|deadline|linger)$", re.IGNORECASE)
UNIT = re.compile(r"_?(SECOND|MINUTE|HOUR|DAY|UNITS)_M?S|\w+_PER_S_MAX")
"""Units and rates are no waits."""
WAITS = {"sleep", "wait", "join", "poll", "select", "settimeout", "setitimer", "alarm"}
TIMERS = "hashelld.core.settings"
"""The fields of its classes are the timers of hashelld.toml."""


def name_of(node: ast.AST | None) -> str:
    match node:
        case ast.Name(id=name) | ast.Attribute(attr=name) | ast.arg(arg=name):
            return name
        case ast.Call(func=called):
            return name_of(called)
        case _:
            return ""


def is_time(node: ast.AST) -> bool:
    if isinstance(node, ast.BinOp):
        return is_time(node.left) or (not isinstance(node.op, ast.Div | ast.FloorDiv) and is_time(node.right))
    return TIME.search(name_of(node)) is not None


def is_literal(node: ast.AST | None) -> bool:
    """Is it a number, or a choice or a product of numbers? 0 is no time, and 1 ms is the clock's next tick."""
    match node:
        case ast.Constant(value=float() | int() as value):
            return value != 0 and (value != 1 or isinstance(value, float))
        case ast.UnaryOp(operand=operand):
            return is_literal(operand)
        case ast.BinOp(left=left, right=right):
            return is_literal(left) and is_literal(right)
        case ast.IfExp(body=body, orelse=orelse):
            return is_literal(body) or is_literal(orelse)
        case _:
            return False


def used_as_times(node: ast.AST) -> list[ast.expr | None]:  # noqa: C901 - a case for each kind of node
    """The parts of one node that stand for times."""
    match node:
        case ast.BinOp(op=ast.Add() | ast.Sub(), left=left, right=right):
            together = [left, right]
        case ast.Compare(left=left, comparators=others):
            together = [left, *others]
        case ast.BoolOp(values=together):
            pass
        case ast.Assign(targets=[target], value=value) | ast.AugAssign(target=target, value=value, op=ast.Add()):
            together = [target, value]
        case ast.AnnAssign(target=target, value=ast.expr() as value):
            together = [target, value]
        case ast.Call(args=together) if name_of(node) in ("min", "max"):
            pass
        case ast.Call(func=ast.Attribute(attr="get", value=table), args=[_, default]):
            together = [table, default]
        case ast.Call(args=given):
            return list(given) if name_of(node) in WAITS else []
        case ast.keyword(arg=str() as name, value=value):
            return [value] if TIME.search(name) else []
        case ast.arguments():
            named = zip([*node.args, *node.kwonlyargs][::-1], [*node.defaults, *node.kw_defaults][::-1], strict=False)
            return [default for argument, default in named if is_time(argument)]
        case _:
            return []
    return list(together) if any(map(is_time, together)) else []


def definitions(tree: ast.Module) -> Iterator[tuple[ast.stmt, ast.expr, str, bool]]:
    """Each constant and each field with a default: statement, value, docstring, and whether it is a field."""
    for owner in (tree, *(one for one in tree.body if isinstance(one, ast.ClassDef))):
        for statement, following in zip(owner.body, [*owner.body[1:], None], strict=True):
            if isinstance(statement, ast.Assign | ast.AnnAssign) and statement.value is not None:
                is_told = isinstance(following, ast.Expr) and isinstance(following.value, ast.Constant)
                yield (
                    statement,
                    statement.value,
                    ast.unparse(following) if following and is_told else "",
                    owner is not tree,
                )


def flaws(tree: ast.Module, nodes: tuple[ast.AST, ...], *, has_timers: bool = False) -> Iterator[tuple[int, str]]:
    named = set()
    for statement, value, reason, is_field in definitions(tree):
        named.add(statement)
        names = [one.id for one in ast.walk(statement) if isinstance(one, ast.Name) and isinstance(one.ctx, ast.Store)]
        times = [name for name in names if TIME.search(name) and not UNIT.fullmatch(name)]
        is_exempt = is_field and (has_timers or not is_literal(value))
        if times and not is_exempt and not reason:
            yield statement.lineno, f"{times[0]} needs a docstring that says why this time may be constant"
    for node in nodes:
        for part in () if node in named else used_as_times(node):
            if part is not None and is_literal(part):
                yield part.lineno, f"the time {ast.unparse(part)} needs a named constant, or has to follow the timers"


def test_each_constant_time_of_the_daemon_has_a_name_and_a_reason() -> None:
    found = [
        module.at(line, flaw)
        for module in modules("hashelld")
        for line, flaw in flaws(module.tree, nodes_of(module.name), has_timers=module.name == TIMERS)
    ]
    assert not found, "\n".join(found)


@pytest.mark.parametrize(
    ("text", "count"),
    [
        ("WAIT_MS = 600", 1),
        ("TRIES, WAIT_S = 3, 0.5", 1),
        ("class Order:\n    timeout_ms: int = 20_000", 1),
        ("def f(wait_ms=5_000): ...", 1),
        ("def f(): due_ms = now + 600", 1),
        ("def f(): return now - began_ms > 2 * 300", 1),
        ("def f(): return min(settings.deadtime_ms, 600)", 1),
        ("def f(): self._wait_ms = 600 if is_late else 0", 1),
        ("def f(): probe.settimeout(1.0)", 1),
        ("def f(): run(timeout=5)", 1),
        ('WAIT_MS = 600\n"""It only repeats a message that was lost."""', 0),
        ("def f(): return max(now + 1, began_ms + 2 * settings.deadtime_ms) // 1000", 0),
    ],
)
def test_each_way_to_write_a_time_is_noticed(text: str, count: int) -> None:
    tree = ast.parse(text)
    assert len(list(flaws(tree, tuple(ast.walk(tree))))) == count
