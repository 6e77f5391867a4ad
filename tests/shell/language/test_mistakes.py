"""Slips in typed statements: refused unless forced, and kept when a file is loaded."""

from __future__ import annotations

import pytest

from hashell.language.format import format_object
from hashell.language.lower import Mode, lower, read_cib
from hashell.language.parse import parse_text


BASE, _ = read_cib("""\
node n1
primitive a ocf:pacemaker:Dummy
primitive b ocf:pacemaker:Dummy
location place a rule 5: #uname ne n1
""")


def codes(text, mode=Mode.CREATE, *, is_forced=False):
    """The severities and codes of the diagnostics, and whether something is changed."""
    statements, found = parse_text(text)
    edits, more = lower(statements, BASE, mode, is_forced=is_forced)
    return [(one.severity.value, one.code) for one in (*found, *more)], bool(edits)


@pytest.mark.parametrize(
    ("text", "code", "is_told"),
    [
        ("rsc_defaults stickiness", "missing-value", False),
        ("node n1 attributes fast", "missing-value", False),
        ("primitive c Dummy params meta priority=1", "empty-section", False),
        ("clone k a meta", "empty-section", False),
        ("primitive c Dummy op start timeout=9s op_params", "empty-section", False),
        ("order o -1: a b", "bad-score", True),
        ("acl_target eve", "missing-role", False),
    ],
)
def test_a_slip_is_refused_only_if_it_is_typed(text, code, is_told):
    assert ("objection", code) in codes(text)[0]
    assert codes(text, is_forced=True) == ([("warning", code)], True)
    assert codes(text, Mode.UPDATE) == ([("warning", code)] if is_told else [], True)


def test_a_property_that_nobody_knows_is_refused_unless_forced():
    statements, _ = parse_text("property stonith-enabeld=true")
    (found,) = lower(statements, BASE, Mode.CREATE)[1]
    assert (found.code, found.is_objection, found.hint) == ("unknown-option", True, "did you mean 'stonith-enabled'?")
    assert codes("op_defaults colour=red")[0] == [("objection", "unknown-option")]
    assert codes("op_defaults colour=red", is_forced=True) == ([], True)
    assert codes("property own-set: colour=red") == ([], True)


def test_a_backslash_before_the_next_statement_is_named_as_the_cause():
    text = "clone k a \\\n meta notify=true \\\nprimitive c Dummy\n"
    (found,) = parse_text(text)[1]
    assert (found.code, found.line) == ("joined-lines", 3)
    assert found.message == "line 2 ends with a backslash, so 'primitive' became part of its statement"
    assert parse_text("clone k a \\\n meta notify=true \\\ncommit")[1][0].code == "joined-lines"
    assert parse_text("bundle k docker image=i \\\n primitive a")[1] == []


def test_a_rule_can_be_named_by_the_constraint_that_has_it():
    edits, found = lower(parse_text("location more b rule $id-ref=place")[0], BASE, Mode.CREATE)
    assert found == []
    assert format_object(edits[0].object) == "location more b \\\n\trule $id-ref=place-rule"


def test_an_element_and_an_id_are_two_rights_as_in_crmsh():
    statements, found = parse_text("role r read tag:primitive ref:a")
    assert found == []
    assert [one.code for one in statements[0].doubts] == ["two-rights"]
    assert format_object(statements[0].item).replace(" \\\n\t", " ") == "role r read ref:a read type:primitive"
