"""The checksum of digests, names and stored records: BLAKE2b. It protects nothing against an attacker.

In FIPS mode, the Python of some distributions refuses BLAKE2 even for that. It is then computed here (RFC 7693), slowly
but with the same result: the shell has to work there with files, Pacemaker and other hosts.
"""

from __future__ import annotations

import struct
from math import isqrt
from typing import Final


try:
    from _blake2 import blake2b  # The same as in `hashlib`, whose OpenSSL would cost every `status` 5 % more.

    blake2b(usedforsecurity=False)
    _is_offered = True
except (ImportError, ValueError):
    _is_offered = False

_BLOCK_BYTES: Final = 128
_WORD: Final = (1 << 64) - 1
_START: Final = tuple(isqrt(prime << 128) & _WORD for prime in (2, 3, 5, 7, 11, 13, 17, 19))
_ORDERS: Final = (
    *("0123456789abcdef", "ea489fd61c02b753", "b8c052fdae367194", "7931dcbe265a40f8", "905724afe1bc683d"),
    *("2c6a0b834d75fe19", "c51fed4a0763928b", "db7ec13950f4862a", "6fe9b308c2d714a5", "a2847615fb9e3cd0"),
)
"""The order in which each round takes the words of a block."""
_MIXED: Final = (
    *((0, 4, 8, 12), (1, 5, 9, 13), (2, 6, 10, 14), (3, 7, 11, 15)),
    *((0, 5, 10, 15), (1, 6, 11, 12), (2, 7, 8, 13), (3, 4, 9, 14)),
)


def checksum(data: bytes, size: int, key: bytes = b"") -> bytes:
    """A sum of `size` bytes."""
    if _is_offered:
        return blake2b(data, digest_size=size, key=key, usedforsecurity=False).digest()
    return computed(data, size, key)


def computed(data: bytes, size: int, key: bytes = b"") -> bytes:
    """The same without Python's module."""
    state = [_START[0] ^ 0x01010000 ^ len(key) << 8 ^ size, *_START[1:]]
    data = key.ljust(_BLOCK_BYTES, b"\0") + data if key else data
    for start in range(0, len(data) or 1, _BLOCK_BYTES):
        end = min(start + _BLOCK_BYTES, len(data))
        work = [*state, *_START]
        work[12] ^= end
        work[14] ^= _WORD if end == len(data) else 0
        _mix(work, struct.unpack("<16Q", data[start:end].ljust(_BLOCK_BYTES, b"\0")))
        state = [word ^ work[at] ^ work[at + 8] for at, word in enumerate(state)]
    return struct.pack("<8Q", *state)[:size]


def _mix(work: list[int], block: tuple[int, ...]) -> None:
    for order in (*_ORDERS, *_ORDERS[:2]):
        words = (block[int(digit, 16)] for digit in order)
        for a, b, c, d in _MIXED:
            for first, second in ((32, 24), (16, 63)):
                work[a] = (work[a] + work[b] + next(words)) & _WORD
                work[d] = _rotated(work[d] ^ work[a], first)
                work[c] = (work[c] + work[d]) & _WORD
                work[b] = _rotated(work[b] ^ work[c], second)


def _rotated(word: int, bits: int) -> int:
    return (word >> bits | word << 64 - bits) & _WORD
