"""The checksum is BLAKE2b: stores and other nodes depend on each bit of it."""

from __future__ import annotations

from hashlib import blake2b

import pytest

from hashelld.model.checksum import checksum


@pytest.mark.parametrize(("size", "key"), [(4, b""), (16, b""), (16, b"name"), (64, b"k" * 64)])
def test_it_is_the_sum_of_hashlib(size: int, key: bytes) -> None:
    assert checksum(b"abc", size, key) == blake2b(b"abc", digest_size=size, key=key).digest()
