"""`pcs -f FILE` with a file that does not exist: it begins as an empty configuration."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Final

from hashell.files import PRIVATE, Writing, read_file, write_file
from hashelld.cib.document import Cib
from hashelld.cib.xml.tree import Element, read_tree, text_of
from hashelld.cib.xml.write import write_xml


_MARK: Final = {"update-client": "pcs -f"}
"""In the root of such a file. It stays there when the file is changed."""


@contextmanager
def existing(path: str) -> Iterator[None]:
    """Create the file if it is missing. A line that is refused leaves none behind."""
    file = Path(path)
    if os.path.lexists(path):
        read_file(path)  # A link to nothing would count as an empty file.
        yield
        return
    root = read_tree(write_xml(Cib()))
    root.attributes |= _MARK
    empty = "" if path.endswith(".crm") else text_of(root)
    write_file(path, empty, Writing.REPLACE, mode=PRIVATE)
    try:
        yield
    except BaseException:
        if file.is_file() and read_file(path) == empty:
            file.unlink()
        raise


def began_empty(root: Element) -> bool:
    """Was this file created by `-f`, so that it has nothing of the cluster's configuration?"""
    return _MARK.items() <= root.attributes.items()
