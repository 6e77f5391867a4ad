"""Finds the commands that can reach ssh, by following the names that the shell's functions and classes use."""

from __future__ import annotations

import ast
from collections.abc import Iterator
from typing import TypeAlias

from hashell.grammar.registry import all_commands
from tests.labs.loopback import ROOT


Name: TypeAlias = "tuple[str, str]"
"""A module, and a name at its top level."""
SSH: Name = ("hashell.cluster.ssh.options", "ssh_options")
"""Every call of ssh has these options."""
MACHINES = "hashell.cluster.machines"
"""Many commands only ask its classes for a folder. So each of their methods counts by itself, as `.NAME`."""


def commands_with_ssh() -> set[str]:
    """The paths of the commands, such as `cluster run`."""
    users: dict[Name, set[Name]] = {}
    for file in (ROOT / "hashell").rglob("*.py"):
        module = ".".join(file.relative_to(ROOT).with_suffix("").parts).removesuffix(".__init__")
        for user, used in _uses(module, ast.parse(file.read_text())):
            users.setdefault(used, set()).add(user)
    reaching, new = set[Name](), {SSH}
    while new:
        reaching |= new
        new = {user for used in new for user in users.get(used, ())} - reaching
    return {one.path for one in all_commands() if (one.function.__module__, one.function.__name__) in reaching}


def _uses(module: str, tree: ast.Module) -> Iterator[tuple[Name, Name]]:
    """Each definition of a module, with each name that it uses."""
    imported = {
        (alias.asname or alias.name, (node.module or "", alias.name))
        for node in ast.walk(tree)
        if isinstance(node, ast.ImportFrom)
        for alias in node.names
    }
    yield from (((module, name), origin) for name, origin in imported)
    modules = {name: ".".join(origin) for name, origin in imported}
    has_machines = module == MACHINES or any(origin[0] == MACHINES for _, origin in imported)
    for name, definition in _definitions(module, tree):
        for node in ast.walk(definition):
            match node:
                case ast.Name(id=used):
                    yield (module, name), (module, used)
                case ast.Attribute(value=ast.Name(id=owner), attr=used) if owner in modules:
                    yield (module, name), (modules[owner], used)
                case ast.Call(func=ast.Attribute(attr=method)) if has_machines:
                    yield (module, name), (MACHINES, f".{method}")


def _definitions(module: str, tree: ast.Module) -> Iterator[tuple[str, ast.AST]]:
    for node in tree.body:
        match node:
            case ast.ClassDef(body=body) if module == MACHINES:
                yield from ((f".{one.name}", one) for one in body if isinstance(one, ast.FunctionDef))
            case (
                ast.FunctionDef(name=name)
                | ast.ClassDef(name=name)
                | ast.Assign(targets=[ast.Name(id=name)])
                | ast.AnnAssign(target=ast.Name(id=name))
            ):
                yield name, node
