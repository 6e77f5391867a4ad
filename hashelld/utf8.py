"""Our programs read and print UTF-8, whatever the locale says.

Names of files and the variables of other programs follow only if Python itself is told so. The services therefore set
PYTHONUTF8=1, and whatever else starts one of our programs gives Python `-X utf8`, which its children do not inherit.
A shell that pip has installed gets neither, so a path that the user types goes through `as_path`.
"""

import io
import sys


def use_utf8() -> None:
    """Set the standard streams to UTF-8. Other bytes pass through input and output as they are."""
    for stream in (sys.stdin, sys.stdout, sys.stderr):
        if isinstance(stream, io.TextIOWrapper):
            stream.reconfigure(encoding="utf-8", errors=stream.errors if stream is sys.stderr else "surrogateescape")


def as_path(word: str) -> str:
    """The path that has the bytes of this word in UTF-8. Python would give the system those of the locale."""
    if sys.getfilesystemencoding() == "utf-8":
        return word
    return word.encode(errors="surrogateescape").decode("ascii", "surrogateescape")
