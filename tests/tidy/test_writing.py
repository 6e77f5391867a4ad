"""The shell writes files in one module, so that all commands treat links, modes and failures alike."""

from __future__ import annotations

import ast
import re

import pytest

from tests.tidy.sources import is_within, modules, nodes_of


pytestmark = pytest.mark.gate

BY_HAND = {
    "hashell.files": "the one place",
    "hashell.packaging": "fills an empty folder, and imports nothing of the shell",
    "hashell.commands.cluster.qdisk": "writes the blocks of a quorum disk in a fixed order",
    "hashell.demo.nodes": "gives each daemon a log to append to",
    "hashell.demo.stand_in": "links the fence agents of the machine into the folder of the demo",
}
"""The modules that may write files themselves, and why."""
_WRITING = re.compile(
    r"(.*\.)?(write_text|write_bytes|touch|symlink_to|hardlink_to|mkstemp|NamedTemporaryFile)"
    r"|os\.(replace|renames?|link|symlink|truncate)|shutil\.(copy\w*|move)"
)
_FLAGS = {"O_CREAT", "O_TRUNC", "O_APPEND"}


def writes(node: ast.AST) -> bool:
    """Does this create, fill or rename a file?"""
    if isinstance(node, ast.Attribute):
        return node.attr in _FLAGS
    if not isinstance(node, ast.Call) or not isinstance(node.func, ast.Attribute | ast.Name):
        return False
    name = node.func.attr if isinstance(node.func, ast.Attribute) else node.func.id
    if name == "open":
        given = [*node.args, *(keyword.value for keyword in node.keywords if keyword.arg == "mode")]
        return any(re.fullmatch(r"'([wax][bt+]*|r[bt]?\+b?)'", ast.unparse(argument)) for argument in given)
    if isinstance(node.func, ast.Attribute) and name in ("replace", "rename") and len(node.args) == 1:
        return not node.keywords  # Of a path: that of a text has two arguments, that of a struct has keywords.
    return _WRITING.fullmatch(ast.unparse(node.func)) is not None


def test_only_one_module_writes_files():
    places = [(module, node) for module in modules("hashell") for node in nodes_of(module.name) if writes(node)]
    wrong = [
        module.at(node.lineno, "writes a file by hand; use hashell.files")
        for module, node in places
        if isinstance(node, ast.expr) and not any(is_within(module.name, name) for name in BY_HAND)
    ]
    assert not wrong, "\n".join(wrong)
    assert {name for name in BY_HAND for module, _ in places if is_within(module.name, name)} == BY_HAND.keys()


@pytest.mark.parametrize(
    "code", ["p.write_text(t)", "os.replace(a, b)", "new.replace(p)", "open(p, 'x')", "p.open(mode='ab')", "os.O_CREAT"]
)
def test_writing_is_found(code: str):
    assert writes(ast.parse(code, mode="eval").body)


@pytest.mark.parametrize("code", ["text.replace(a, b)", "structs.replace(s, a=1)", "open(p, 'rb')", "p.open()"])
def test_other_calls_are_not_taken_for_writing(code: str):
    assert not writes(ast.parse(code, mode="eval").body)
