"""The list of the codes of problems has those of the source, and `hashell schema` has that list."""

from __future__ import annotations

import ast
from collections.abc import Iterator

import pytest

from hashell import errors
from hashell.views.codes import CODES
from hashell.views.schema import whole_schema
from hashelld.cib.unsupported import UNSUPPORTED
from tests.tidy.sources import is_within, modules, nodes_of


pytestmark = pytest.mark.gate

DIAGNOSTIC = {"Diagnostic", "error", "objection", "_diagnostic", "_report", "refuse", "report", "doubt", "_Unbalanced"}
"""What makes a diagnostic, with the code as its second argument."""
OF_UNKNOWN = {"report_unknown": 2, "refuse_unknown": 2, "check_word": 3, "_read_options": 2, "_read_given": 2}
"""What makes the code `unknown-WHAT`, and the place of WHAT among its arguments."""
CHECKS = (
    "hashell.editing",
    "hashell.language",
    "hashelld.cib",
    "hashell.configuration",
    "hashell.cluster.recipes",
    "hashell.commands.script",
)
OF_LAST_RELEASE = {"older-nodes"}
"""Its daemon sends these, and the shell passes them on."""
LISTED = [code for codes in CODES for code in codes]


def text_at(call: ast.Call, at: int) -> Iterator[str]:
    yield from (one.value for one in call.args[at : at + 1] if isinstance(getattr(one, "value", None), str))


def codes_in(call: ast.Call, module: str) -> Iterator[str]:
    name = getattr(call.func, "attr", getattr(call.func, "id", ""))
    given = (*call.args, *(word.value for word in call.keywords))
    if "Severity.WARNING" in (ast.unparse(one) for one in given if isinstance(one, ast.Attribute)):
        return
    if name == "Refused" and len(call.args) > 1:  # That of the wire.
        yield from text_at(call, 0)
    if name in ("Problem", "Diagnostic", "__init__") or hasattr(errors, name):
        named = (word.value for word in call.keywords if word.arg == "code")
        yield from (one.value for one in named if isinstance(one, ast.Constant) and isinstance(one.value, str))
    if any(is_within(module, package) for package in CHECKS):
        yield from text_at(call, 1) if name in DIAGNOSTIC else text_at(call, 0) if name == "diagnostic" else ()
        if name in OF_UNKNOWN:
            yield from (f"unknown-{what.replace(' ', '-')}" for what in text_at(call, OF_UNKNOWN[name]))


def test_the_list_has_the_codes_of_the_source():
    calls = [(node, one.name) for one in modules() for node in nodes_of(one.name) if isinstance(node, ast.Call)]
    found = {code for call, module in calls for code in codes_in(call, module)}
    kinds = {
        one.kind for one in vars(errors).values() if isinstance(one, type) and issubclass(one, errors.HashellError)
    }
    assert sorted(LISTED) == sorted(found | kinds | {UNSUPPORTED} | OF_LAST_RELEASE)


def test_the_schema_lists_each_code_with_its_meaning():
    code = whole_schema()["$defs"]["Problem"]["properties"]["code"]
    rows = [row.split(": ", 1) for row in code["description"].splitlines()]
    assert {tuple(codes.split(", ")): meaning for codes, meaning in rows} == CODES
    assert code["examples"] == sorted(LISTED)
