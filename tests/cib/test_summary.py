"""What a commit has changed, in one line."""

from __future__ import annotations

import pytest

from hashelld.cib.diff import difference
from hashelld.cib.summary import Summaries
from tests.build import configuration


WEB, DB = "primitive web Dummy\n", "primitive db Dummy\n"


@pytest.mark.parametrize(
    ("before", "after", "told"),
    [
        ("", WEB + DB, "added db and web"),
        (WEB + DB, "primitive web Dummy params a=b\nprimitive vip Dummy", "added vip; changed web; deleted db"),
        ("property a=1 b=2 c=3", "property a=1 b=5 d=4", "set b=5 and d=4; unset c"),
        ("", "rsc_defaults resource-stickiness=100", "set resource-stickiness=100"),
        ("node web\n" + WEB, WEB, "deleted web"),
        (WEB + DB + "primitive x Dummy", "primitive x Dummy\n" + WEB + DB, "reordered x"),
        (
            "",
            "".join(f"primitive r{at} Dummy\n" for at in range(10)),
            "added r0, r1, r2, r3, r4, r5, r6, r7 and 2 more",
        ),
    ],
)
def test_a_commit_is_told_by_what_it_has_changed(before: str, after: str, told: str) -> None:
    old, new = configuration(before), configuration(after)
    assert Summaries(old).of(difference(old, new)) == told
