"""The checksum of digests, names and stored records: BLAKE2b. It protects nothing against an attacker."""

from __future__ import annotations


def checksum(data: bytes, size: int, key: bytes = b"") -> bytes:
    """A sum of `size` bytes."""
    # This is `hashlib.blake2b` without the loading of OpenSSL, which would cost every `status` 5 % more. In FIPS mode
    # the import may fail: it stands here so that hashelld gets far enough to say so.
    from _blake2 import blake2b

    return blake2b(data, digest_size=size, key=key, usedforsecurity=False).digest()
