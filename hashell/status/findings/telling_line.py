"""Chooses from the output of a service what most likely tells why it has failed. Nothing is decided by it."""

from __future__ import annotations

import errno
import os
import re
from collections.abc import Iterable
from typing import Final


LAST_LINES: Final = 3
"""If no line stands out, so many are told."""
_STAMPS: Final = re.compile(
    r"""(?: (?:\d{4}[-/]\d\d[-/]\d\d[ T_]+ | \d+:\w\ \d+\ \w+\ \d{4}\ ) \d+:\d\d:\d\d\S* (?:\ \w{1,4}(?=\ \[))?
          | (?:[\w.-]+:\ )? \[(?i:emerg|alert|crit|error|warn|warning|notice|note|info|\d+)\]:?
          | \(\d+\)\ : | \d+\#\d+: | (?:ERROR|FATAL|CRIT|WARNING|INFO):
        )\s+""",
    re.VERBOSE,
)
"""Times, process ids and levels, with which logs begin their lines."""
_ROUTINE: Final = re.compile(r"\[(?i:warn|warning|notice|note|info)\]|\b(?:WARN|WARNING|NOTICE|INFO|DEBUG)\b")
_SYSTEM_ERRORS: Final = "|".join(re.escape(os.strerror(code)) for code in errno.errorcode)
_EXCEPTION: Final = re.compile(r"[\w.]+(?:Error|Exception): ")
_SIGNS: Final = (
    re.compile(_SYSTEM_ERRORS, re.IGNORECASE),
    re.compile(r"(?<![\w:/])/\S+:\d+|\[(?i:emerg|alert|crit|error)\]|\b(?:FATAL|PANIC|panic):"),
)
"""From the most to the least specific: an error of the system, a place in a file or a grave level."""


def telling_line(output: Iterable[str]) -> str:
    """The last exception, or else the first line with a sign of an error: later ones tend to be its consequences."""
    lines = list(dict.fromkeys(line.strip() for line in output))
    lines = [line for line in lines if not _ROUTINE.search(line)]
    if exceptions := list(filter(_EXCEPTION.match, lines)):
        return exceptions[-1]
    for sign in _SIGNS:
        if found := next(filter(sign.search, lines), ""):
            return without_stamps(found)
    return " / ".join(map(without_stamps, lines[-LAST_LINES:]))


def without_stamps(line: str) -> str:
    """The message of a line of a log."""
    while stamp := _STAMPS.match(line):
        line = line[stamp.end() :]
    return line
