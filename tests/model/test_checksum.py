"""The checksum is BLAKE2b, also where it is computed without Python's module."""

from __future__ import annotations

from hashlib import blake2b

import pytest

from hashelld.model.checksum import checksum, computed


@pytest.mark.parametrize("length", [0, 1, 127, 128, 129, 256, 1000])
@pytest.mark.parametrize(("size", "key"), [(4, b""), (16, b""), (16, b"name"), (64, b"k" * 64)])
def test_both_ways_give_the_same(length: int, size: int, key: bytes) -> None:
    data = (bytes(range(251)) * 4)[:length]
    assert checksum(data, size, key) == computed(data, size, key) == blake2b(data, digest_size=size, key=key).digest()
