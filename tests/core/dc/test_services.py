"""On how many nodes may a resource work at the same time?"""

from __future__ import annotations

import pytest

from hashell.language.lower import read_cib
from hashelld.core.dc.services import keeps_apart, nature_of


@pytest.mark.parametrize(
    ("clone", "is_single"),
    [
        ("", True),
        ("clone c a", False),
        ("clone c a meta promotable=true", True),
        ("clone c a meta promotable=true promoted-max=2", False),
        ("ms c a meta master-max=2", False),
    ],
)
def test_instances_that_are_wanted_are_not_a_double_activity(clone: str, is_single: bool):
    cib, _ = read_cib(f"primitive a ocf:heartbeat:Stateful\n{clone}\n")
    assert nature_of(cib, "a").is_single is is_single


@pytest.mark.parametrize(
    ("constraint", "is_apart"),
    [("", False), ("inf: a b", False), ("-inf: a b", True), ("-5: a b", True), ("-inf: a b c", True)],
)
def test_a_negative_colocation_keeps_resources_apart(constraint: str, is_apart: bool):
    primitives = "".join(f"primitive {name} ocf:heartbeat:Dummy\n" for name in "abc")
    cib, _ = read_cib(primitives + (constraint and f"colocation x {constraint}\n"))
    assert keeps_apart(cib) is is_apart
