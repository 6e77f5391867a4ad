"""No pattern that a user wrote reaches Python's `re`, which can take years for it."""

from __future__ import annotations

import ast
import re

import pytest

from tests.tidy.sources import is_within, modules, nodes_of


pytestmark = pytest.mark.gate

CALL = re.compile(r"pattern|re\.(compile|search|match|fullmatch|subn?|split|findall|finditer)")
OURS = {
    "hashelld.model.regex": "parts without any choice",
    "hashelld.model.pattern": "its callers are checked",
    "hashelld.model.text": "the table of formats",
    "hashelld.model.typography": "the table of formats",
    "hashelld.cib.rights.shortcuts": "the table of shortcuts",
    "hashelld.model.names": "the table of names",
    "hashell.planning.readiness.causes": "an escaped name",
    "hashell.views.help": "the table of styles",
    "hashell.migration.export.words": "the table of places",
    "hashell.migration.keepalived.vocabulary": "the table of keywords",
}
"""The modules that compute a pattern, and why it is not a user's."""


def is_constant(node: ast.expr) -> bool:
    """Is it made of literals, constants and escaped text alone?"""
    match node:
        case ast.Name(id=name) | ast.Attribute(attr=name):
            return name.isupper()
        case ast.Call(func=ast.Attribute(attr="join"), args=[parts]):
            return is_constant(parts)
        case ast.Call():
            return ast.unparse(node).startswith(("re.escape(", "map(re.escape, "))
        case _:
            return all(is_constant(child) for child in ast.iter_child_nodes(node) if isinstance(child, ast.expr))


def test_only_our_own_patterns_are_given_to_re():
    wrong = [
        module.at(node.lineno, "use hashelld.model.regex.matching for a pattern that a user wrote")
        for module in modules()
        if not any(is_within(module.name, name) for name in OURS)
        for node in nodes_of(module.name)
        if isinstance(node, ast.Call) and CALL.fullmatch(ast.unparse(node.func))
        if not is_constant(node.args[0])
    ]
    assert not wrong, "\n".join(wrong)


def test_a_variable_in_a_pattern_is_found():
    assert is_constant(ast.parse('rf"^{_NAME}:{re.escape(name)}" + "$"', mode="eval").body)
    assert not is_constant(ast.parse('f"^{level.pattern}"', mode="eval").body)
