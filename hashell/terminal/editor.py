"""Edit a text in the user's editor. A refused text opens again, with the reasons as comments."""

from __future__ import annotations

import os
import shlex
from collections.abc import Callable
from pathlib import Path
from typing import Final

from hashell.errors import HashellError, Refused
from hashell.files import create_temporary, read_bytes
from hashelld.model.text import TextRefused, form_of, text_of


MARK = "#! "
"""Starts the lines with reasons; these lines are removed when the text is read."""
OPEN_AT_A_LINE: Final = frozenset(
    {
        "vi",
        "vim",
        "nvim",
        "view",
        "nano",
        "pico",
        "emacs",
        "emacsclient",
        "joe",
        "jed",
        "mcedit",
        "micro",
        "kak",
        "mg",
        "ne",
    }
)
"""Editors that take `+LINE` before the file."""


def edit_text(text: str, accept: Callable[[str], None], *, editor: str, suffix: str = ".crm") -> bool:
    """Let the user edit the text until `accept` accepts it; False if the user did not change it.

    `accept` raises a `HashellError` to refuse the text. The reasons are inserted above the line that a `Refused`
    names, and the editor opens there if it can. If the user gives up, the error names a file with the text.
    """
    current, refused, line = text, "", 0
    while True:
        commented, shown_at = _commented(current, refused, line)
        try:
            edited = _strip(_round_trip(commented, shown_at, editor, suffix))
        except Refused as failed:
            if not refused:
                raise
            raise _given_up(str(failed), current, suffix) from failed
        if edited.strip() == text.strip():
            return False
        if refused and edited == current:
            raise _given_up(
                f"The refused text was not changed: {refused}\nThe configuration is unchanged.", edited, suffix
            )
        try:
            accept(edited)
        except HashellError as error:
            current, refused, line = edited, str(error), getattr(error, "line", 0)
            continue
        return True


def _commented(text: str, refused: str, line: int) -> tuple[str, int]:
    """The text with the reasons above a line (0: the first), and the new number of this line; 0 without reasons."""
    if not refused:
        return text, 0
    advice = "Correct the text and save it. To cancel, close the editor without a change."
    reasons = [f"{MARK}{one}\n" for one in (*refused.splitlines(), advice)]
    lines = text.splitlines(keepends=True)
    above = min(max(line - 1, 0), len(lines))
    return "".join((*lines[:above], *reasons, *lines[above:])), above + len(reasons) + 1


def _given_up(reason: str, text: str, suffix: str) -> Refused:
    return Refused(f"{reason} Your text is in {_keep(text.encode(), suffix)}.")


def _strip(text: str) -> str:
    return "".join(line for line in text.splitlines(keepends=True) if not line.startswith(MARK))


def _command(editor: str, line: int, name: str) -> list[str]:
    """The editor's command line; with `+LINE` for editors that support it."""
    words = shlex.split(editor)
    knows_lines = bool(words) and words[0].rpartition("/")[2] in OPEN_AT_A_LINE
    return [*words, *([f"+{line}"] if line and knows_lines else []), name]


def _round_trip(text: str, line: int, editor: str, suffix: str) -> str:
    name = create_temporary(text, prefix="hashell-", suffix=suffix)
    path = Path(name)
    try:
        try:
            command = _command(editor, line, name)
            code = os.waitstatus_to_exitcode(os.waitpid(os.posix_spawnp(command[0], command, os.environ), 0)[1])
        except (OSError, ValueError) as error:
            raise Refused(f"The editor {editor} cannot be started: {error}") from None
        if code:
            raise Refused(f"The editor {editor} failed with exit code {code}; nothing was changed.")
        saved = read_bytes(str(path))
    finally:
        path.unlink(missing_ok=True)
    try:
        return text_of(saved, form_of(saved))
    except TextRefused as refused:
        copy = _keep(saved, suffix)
        raise Refused(f"{refused}. Nothing was changed; your text is in {copy}.") from None


def _keep(text: bytes, suffix: str) -> str:
    return create_temporary(text, prefix="hashell-kept-", suffix=suffix)
