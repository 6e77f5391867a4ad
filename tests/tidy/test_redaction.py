"""Nothing prints around `hashell/views/redaction/`, and its table names commands that exist."""

from __future__ import annotations

import ast

import pytest

from hashell.compat.crmsh.table import ROWS
from hashell.compat.pcs.table import rows
from hashell.compat.programs import PROGRAMS
from hashell.grammar.registry import all_commands
from hashell.views.redaction.clear_text import ALWAYS, IN_PIPE
from tests.tidy.sources import Module, is_within, modules, nodes_of


pytestmark = pytest.mark.gate

DRAWING = {
    "hashell.views.redaction.streams": "it is the way out",
    "hashell.views.progress": "it masks and cleans each text, then paints it",
    "hashell.terminal.follow": "it masks and cleans each event, then paints it",
    "hashell.terminal.repeat": "it draws outcomes with `written`, and masks and cleans each error",
    "hashell.terminal.mon.screen": "it prints the panes that it has drawn",
    "hashell.terminal.prompt.prompt": "it paints explanations and questions",
    "hashell.web.server.serve": "it prints the link with which its own user signs in",
    "hashell.web.access.passwords": "it logs an address, quoted",
    "hashell.api.host.server": "it gives the command its streams",
    "hashell.demo.switch": "it is a fence agent",
    "hashell.cluster.firewall.trial": "it runs on machines without hashell, and answers the shell",
    "hashell.generate": "it is for developers",
    "hashell.packaging": "it is for developers",
}
"""What may use the standard streams itself, and why."""
ASKING = frozenset({"isatty", "fileno", "flush", "encoding"})
TAKERS = frozenset({"show", "theme_of", "screen_of", "_terminal_size", "follow_events"})
"""Functions that take a stream, and write to it only what has passed the redaction."""


def ways_around(module: Module, nodes: tuple[ast.AST, ...]) -> list[str]:
    """The places that call `print`, write to a standard descriptor, or use a standard stream to write."""
    calls = [node for node in nodes if isinstance(node, ast.Call)]
    harmless = {id(node.value) for node in nodes if isinstance(node, ast.Attribute) and node.attr in ASKING}
    harmless |= {id(one) for call in calls if getattr(call.func, "id", "") in TAKERS for one in call.args}
    found: list[ast.expr] = [
        node
        for node in nodes
        if isinstance(node, ast.Attribute) and node.attr in ("stdout", "stderr") and id(node) not in harmless
        if getattr(node.value, "id", "") == "sys"
    ]
    found += [call for call in calls if getattr(call.func, "id", "") == "print" or _writes_descriptor(call)]
    return [module.at(node.lineno, "prints around hashell.views.redaction.streams") for node in found]


def _writes_descriptor(call: ast.Call) -> bool:
    return getattr(call.func, "attr", "") == "write" and bool(call.args) and getattr(call.args[0], "value", 0) in (1, 2)


def test_nothing_prints_around_the_redaction() -> None:
    checked = [one for one in modules("hashell") if not any(is_within(one.name, name) for name in DRAWING)]
    assert [place for module in checked for place in ways_around(module, nodes_of(module.name))] == []


def test_ways_around_it_are_found() -> None:
    tree = ast.parse("print(1)\nsys.stderr.write(a)\nos.write(1, a)\nout = sys.stdout\nsys.stdout.isatty()")
    assert len(ways_around(modules("hashell")[0], tuple(ast.walk(tree)))) == 4


def test_the_commands_that_print_secrets_exist() -> None:
    known = {one.path for one in all_commands()} | {f"pcs {row.path}" for row in rows()} | set(ROWS)
    known |= {one.name for one in PROGRAMS} | {"crm_master"}
    assert {name.partition(" --")[0] for name in ALWAYS | IN_PIPE} - known == set()
