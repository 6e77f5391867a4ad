"""Constraints are moved when their resources are put into containers or taken out."""

from __future__ import annotations

import pytest

from hashell.editing import change
from hashell.editing.containing import following
from hashell.language.format import format_cib
from hashell.language.lower import Mode, lower, read_cib
from hashell.language.parse import parse_text
from hashelld.cib.document import Cib
from hashelld.cib.edit import apply


BASE = """\
primitive a Dummy
primitive b Dummy
primitive c Dummy
primitive d Dummy
"""


def cib(text):
    configuration, found = read_cib(BASE + text)
    assert found == []
    return configuration


def constraints(after):
    return format_cib(Cib(after.constraints)).replace(" \\\n\t", " ").splitlines()


@pytest.mark.parametrize(
    ("constraint", "container", "becomes"),
    [
        ("location x a 1: n", "group g a b", ["location x g 1: n"]),
        ("location x { a c b } 1: n", "group g a b", ["location x { g c } 1: n"]),
        ("order x a:stop c", "clone k a", ["order x k:stop c"]),
        ("colocation x inf: a b", "group g a b", []),
        ("colocation x inf: a b c", "group g a b", ["colocation x inf: _rsc_set_ g c"]),
        ("order x a b d c", "group g a b c d", []),
        ("rsc_ticket x t: a", "bundle k docker image=i primitive a", ["rsc_ticket x t: k"]),
        ("location x c 1: n", "group g a b", ["location x c 1: n"]),
    ],
)
def test_constraints_are_moved_to_a_new_container(constraint, container, becomes):
    before = cib(constraint)
    edits, found = lower(parse_text(container)[0], before, Mode.CREATE)
    assert found == []
    assert constraints(apply(before, (*edits, *following(before, edits)))) == becomes


@pytest.mark.parametrize("constraint", ["location x a 1: n", "location x c 1: n", "colocation x 5: c g", "order x g c"])
def test_joining_a_group_changes_no_constraint(constraint):
    before = cib(f"group g a b\n{constraint}")
    assert constraints(apply(before, change.group_add(before, "g", ["c"]))) == [constraint]


@pytest.mark.parametrize(
    ("text", "gone", "left"),
    [
        ("clone k a\nlocation x k 1: n", ["k"], ["location x a 1: n"]),
        ("group g a b\nclone k g\nlocation x k 1: n", ["k"], ["location x g 1: n"]),
        ("group g a b\nclone k g\nlocation x k 1: n", ["g"], ["location x a 1: n"]),
        ("group g a b\nclone k g\nlocation x k 1: n", ["k", "g", "a"], ["location x b 1: n"]),
        ("clone k a\nlocation x k 1: n", ["a"], []),
        ("clone k a\norder x k a", ["k"], []),
        ("group g a b\ncolocation x inf: g c d", ["g"], ["colocation x inf: a c d"]),
    ],
)
def test_constraints_of_a_deleted_container_are_moved_to_its_content(text, gone, left):
    before = cib(text)
    assert constraints(apply(before, change.delete(before, gone, cascade=True))) == left
