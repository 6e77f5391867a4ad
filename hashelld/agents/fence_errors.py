"""Finds the cause of a failure in the output of a fencing agent, which also has usage, warnings and log lines."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Final


_LOGGED: Final = re.compile(r"\d{4}-\d\d-\d\d \d\d:\d\d:\d\d,\d+ (?:([A-Z]+): )?|([A-Z]+):root:")
_HARMLESS_LEVELS: Final = frozenset({"DEBUG", "INFO", "WARNING"})
_NO_CAUSE: Final = re.compile(
    r"(?i:usage:|options:\s*\Z|(please )?use '?-h'? for usage)"
    r"|(\S+:\d+: )?\w+Warning: "  # Of Python; the line of the source follows.
    r"|\s+(\S+ {2,}\S|--?[a-zA-Z])"  # A row in a table of options; fence_xvm prints one without a heading.
)
"""Begins a passage that goes on as long as the lines are indented."""
_VAGUE: Final = re.compile(r"(Operation|validate-all) failed\s*\Z|Parse error: Ignoring ")


def cause_in(stdout: str, stderr: str) -> str:
    """The last line that tells an error, by preference on standard error. Without one, the last remark, or nothing."""
    lines = [*_lines(stdout), *_lines(stderr)]
    errors = [text for text, is_error in lines if is_error]
    return errors[-1] if errors else lines[-1][0] if lines else ""


def _lines(output: str) -> Iterator[tuple[str, bool]]:
    """The lines that may be the cause, without time stamps, each with whether it tells an error."""
    is_skipped = False
    for line in filter(str.strip, output.splitlines()):
        logged = _LOGGED.match(line)
        text, level = (line[logged.end() :], logged[1] or logged[2]) if logged else (line, "")
        is_skipped = bool(_NO_CAUSE.match(text)) or (is_skipped and line[0].isspace())
        if text.strip() and not is_skipped:
            yield text.strip(), level not in _HARMLESS_LEVELS and not _VAGUE.match(text)
