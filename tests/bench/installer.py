"""Loads a disk as the installation of packages does, until its parent ends. Run as `-m tests.bench.installer FOLDER`.

Each package replaces an earlier one, so the folder never holds more than about 150 MiB.
"""

from __future__ import annotations

import itertools
import os
import sys
from pathlib import Path

from hashelld.io.privileges import end_with_parent


PACKAGES = 3
SIZES = (*[8 << 10] * 200, *[1 << 20] * 8, 24 << 20)
"""The bytes of each file of a package."""


def install(folder: Path, content: memoryview) -> None:
    """As dpkg does: unpack all files under other names, then wait for the disk and rename each."""
    folder.mkdir(parents=True, exist_ok=True)
    files = [folder / f"{number}.new" for number in range(len(SIZES))]
    for file, size in zip(files, SIZES, strict=True):
        file.write_bytes(content[:size])
    for file in files:
        _sync(file)
        file.replace(file.with_suffix(""))
    _sync(folder)


def _sync(path: Path) -> None:
    handle = os.open(path, os.O_RDONLY)
    try:
        os.fsync(handle)
    finally:
        os.close(handle)


def main(folder: Path) -> None:
    end_with_parent()
    content = memoryview(os.urandom(max(SIZES)))
    for package in itertools.cycle(range(PACKAGES)):
        install(folder / str(package), content)


if __name__ == "__main__":
    main(Path(sys.argv[1]))
