"""What stops only after a resource, as a node notes it."""

import pytest

from hashelld.cib.stop_order import stopped_after
from tests.build import configuration


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("group g a b d", "b a"),
        ("group g a d meta ordered=false", ""),
        ("group g a b\ngroup h c d\nclone gs g\norder o gs:promote h:start", "c b a"),
        ("order o Optional: ( a b ) d c", "a b"),
        ("tag t a b\norder o t d", "a b"),
        ("order o a d symmetrical=false", ""),
        ("order o Serialize: a d", ""),
        ("order o d:stop a:stop symmetrical=false", "a"),
        ("order o a d\norder p d:promote a:promote", "a"),
    ],
)
def test_groups_and_orders_count(text: str, expected: str) -> None:
    cib = configuration("".join(f"primitive {name} Dummy\n" for name in "abcd") + text)
    assert " ".join(stopped_after(cib, "d")) == expected
