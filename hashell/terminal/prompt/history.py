"""The history of typed lines: a file that only its owner can read, without lines that seem to contain a secret."""

from __future__ import annotations

import re
from pathlib import Path

from prompt_toolkit.history import FileHistory, History, InMemoryHistory

from hashell.files import NotWritten, make_folder, prepare_log
from hashelld.model.secrecy.texts import masked_command


_SECRET = re.compile(r"passw|secret|token|key=", re.IGNORECASE)


def is_secret(line: str) -> bool:
    """Does the line seem to contain a secret?"""
    return _SECRET.search(line) is not None or masked_command(line) != line


class HistoryWithoutSecrets(FileHistory):
    """A history file; lines with secrets are kept in memory only."""

    def store_string(self, string: str) -> None:
        """Append a line to the file, unless it seems to contain a secret."""
        if not is_secret(string):
            super().store_string(string)


def open_history(path: Path | None) -> History:
    """The history file, created with mode 0600; if it cannot be written, a history in memory."""
    if path is None:
        return InMemoryHistory()
    try:
        make_folder(path.parent, 0o700)
        prepare_log(path)
    except NotWritten:
        return InMemoryHistory()
    return HistoryWithoutSecrets(str(path))
