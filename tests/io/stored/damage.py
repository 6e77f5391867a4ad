"""Damages a file as a bad disk or a careless hand does."""

from __future__ import annotations

import random
from pathlib import Path


KINDS = ("flipped", "truncated", "zeroed", "deleted")
PAGE_BYTES = 4096


def damage(file: Path, kind: str, chance: random.Random) -> None:
    """Most of a database is unused zeros, so the place is chosen among the other bytes."""
    data = bytearray(file.read_bytes())
    at = next(
        place for place in iter(lambda: chance.randrange(len(data)), None) if data[place] or chance.random() < 0.02
    )
    if kind == "deleted":
        file.unlink()
        return
    if kind == "flipped":
        data[at] ^= 1 << chance.randrange(8)
    elif kind == "truncated":
        del data[at:]
    else:
        page = slice(at - at % PAGE_BYTES, at - at % PAGE_BYTES + PAGE_BYTES)
        data[page] = bytes(len(data[page]))
    file.write_bytes(data)
