"""The project's own modules: path, text, syntax tree and imports."""

from __future__ import annotations

import ast
from collections.abc import Iterator
from functools import cache
from pathlib import Path

import msgspec


ROOT = Path(__file__).resolve().parents[2]
OURS = ("hashelld", "hashell")
_BODIES = ("body", "handlers", "orelse", "finalbody", "cases")
"""The fields of a node that hold statements."""


class Import(msgspec.Struct, frozen=True):
    """One imported module, by its full name."""

    name: str
    line: int
    is_for_types: bool
    """Under `if TYPE_CHECKING`: never happens at run time."""


class Module(msgspec.Struct, frozen=True):
    """One file of ours."""

    name: str
    path: Path
    text: str

    @property
    def tree(self) -> ast.Module:
        """It is parsed at the first use: many tests need only names and texts."""
        return _tree_of(self)

    @property
    def file(self) -> str:
        return str(self.path.relative_to(ROOT))

    def at(self, line: int, rule: str) -> str:
        """`file:line rule`, as the tests report it."""
        return f"{self.file}:{line} {rule}"


def modules(*packages: str) -> tuple[Module, ...]:
    """All modules of these top-level packages (the product's two by default)."""
    return tuple(module for package in packages or OURS for module in _read(package))


@cache
def _read(package: str) -> tuple[Module, ...]:
    found = []
    for path in sorted((ROOT / package).rglob("*.py")):
        parts = path.relative_to(ROOT).with_suffix("").parts
        name = ".".join(parts[:-1] if parts[-1] == "__init__" else parts)
        text = path.read_text(encoding="utf-8")
        found.append(Module(name, path, text))
    return tuple(found)


@cache
def _tree_of(module: Module) -> ast.Module:
    return ast.parse(module.text, filename=str(module.path))


@cache
def _names() -> frozenset[str]:
    return frozenset(module.name for module in modules())


@cache
def nodes_of(name: str) -> tuple[ast.AST, ...]:
    """Every node of the module's syntax tree, cached, since many tests need all modules and a walk takes a second."""
    package = name.partition(".")[0]
    return walked(next(module.tree for module in _read(package) if module.name == name))


def walked(tree: ast.AST) -> tuple[ast.AST, ...]:
    """Like `ast.walk`, but faster, and without the nodes `Load`, `Store` and `Del`, which are a third of all."""
    nodes = [tree]
    for node in nodes:
        for name in node._fields:
            value = getattr(node, name)
            if isinstance(value, list):
                nodes += [one for one in value if isinstance(one, ast.AST)]
            elif name != "ctx" and isinstance(value, ast.AST):
                nodes.append(value)
    return tuple(nodes)


def statements_of(node: ast.AST) -> Iterator[ast.stmt]:
    """Every statement below a node. Expressions are left out: they are most of a tree."""
    for name in _BODIES:
        for child in getattr(node, name, ()):
            if isinstance(child, ast.stmt):
                yield child
            yield from statements_of(child)


@cache
def imports_of(module: Module) -> list[Import]:
    """Every import of the module, also those inside functions."""
    found: list[Import] = []
    _collect(module, module.tree, found, is_for_types=False)
    return found


def _collect(module: Module, node: ast.AST, found: list[Import], *, is_for_types: bool) -> None:
    for child in (child for name in _BODIES for child in getattr(node, name, ())):
        for_types = is_for_types or (isinstance(child, ast.If) and "TYPE_CHECKING" in ast.dump(child.test))
        for name in _imported(module, child):
            assert isinstance(child, ast.Import | ast.ImportFrom)
            found.append(Import(name, child.lineno, for_types))
        _collect(module, child, found, is_for_types=for_types)


def _imported(module: Module, node: ast.AST) -> list[str]:
    if isinstance(node, ast.Import):
        return [alias.name for alias in node.names]
    if isinstance(node, ast.ImportFrom):
        base = _absolute(module, node)
        inner = [f"{base}.{alias.name}" for alias in node.names]
        return [name if name in _names() else base for name in inner]
    return []


def _absolute(module: Module, node: ast.ImportFrom) -> str:
    if not node.level:
        return node.module or ""
    package = module.name.split(".")
    if module.path.name != "__init__.py":
        package = package[:-1]
    package = package[: len(package) - node.level + 1]
    return ".".join([*package, node.module] if node.module else package)


def is_ours(name: str) -> bool:
    """Is this a module of the product?"""
    return name.partition(".")[0] in OURS


def is_within(name: str, package: str) -> bool:
    """Is this the package itself or a part of it?"""
    return name == package or name.startswith(f"{package}.")
