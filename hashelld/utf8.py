"""Our programs read and print UTF-8, whatever the locale says.

Names of files and the variables of other programs follow only if Python itself is told so. The services therefore set
PYTHONUTF8=1, and whatever else starts one of our programs gives Python `-X utf8`, which its children do not inherit.
"""

import io
import sys


def use_utf8() -> None:
    """Set the standard streams to UTF-8. Other bytes pass through input and output as they are."""
    for stream in (sys.stdin, sys.stdout, sys.stderr):
        if isinstance(stream, io.TextIOWrapper):
            stream.reconfigure(encoding="utf-8", errors=stream.errors if stream is sys.stderr else "surrogateescape")
