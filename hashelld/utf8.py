"""Our programs use UTF-8 for text and for the names of files, whatever the locale says.

Otherwise a parameter or a path would be other bytes on each node, and a character that the locale lacks an error.
"""

import io
import os
import sys


def use_utf8() -> None:
    """Call this first: it may start the program again. Other bytes pass through the standard streams as they are."""
    if sys.getfilesystemencoding() != "utf-8":
        os.execv(sys.executable, [sys.executable, "-X", "utf8", *sys.orig_argv[1:]])  # noqa: S606 - this very program
    for stream in (sys.stdin, sys.stdout):
        if isinstance(stream, io.TextIOWrapper):
            stream.reconfigure(errors="surrogateescape")
