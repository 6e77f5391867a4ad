"""How the program reports an error, and with which exit code it ends."""

from __future__ import annotations

import os
import sys
from collections.abc import Callable
from typing import Final

from hashell.api.cli.options import VALUES
from hashell.errors import HashellError, error_for
from hashell.start import EXIT_INTERRUPTED, EXIT_PIPE
from hashell.views.redaction.streams import complain, complain_in_json, say
from hashell.views.render import tell


EXIT_UNKNOWN: Final = 3
"""The exit code with which `check` tells a monitoring system that the state is unknown."""


def reporting_errors(run: Callable[[list[str]], int], argv: list[str]) -> int:
    """Run the program, and return its exit code. An error becomes a message."""
    try:
        code = run(argv)
        sys.stdout.flush()
    except HashellError as error:
        if _is_check(argv):
            say(f"HASHELL UNKNOWN - {str(error).partition(chr(10))[0]}\n")
            return EXIT_UNKNOWN
        _complain(error, as_json="--json" in argv)
        return error.exit_code
    except BrokenPipeError:
        # The reader has closed the pipe. Discard buffered output, which would fail again at exit.
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        return EXIT_PIPE
    except KeyboardInterrupt:
        return EXIT_INTERRUPTED
    except Exception as bug:  # noqa: BLE001 - users see one line, not a traceback
        if isinstance(bug.__cause__, KeyboardInterrupt):  # Python 3.11 wraps one that comes while it creates a class.
            return EXIT_INTERRUPTED
        _complain(error_for(bug), as_json="--json" in argv)
        return 1
    return code


def _is_check(argv: list[str]) -> bool:
    """Is this the command for monitoring systems? They read standard output, and have exit codes of their own."""
    words = iter(argv)
    for word in words:
        if word in VALUES:
            next(words, None)
        elif not word.startswith("-"):
            return word == "check"
    return False


def _complain(error: HashellError, *, as_json: bool) -> None:
    """Report an error on standard error: standard output is for results only."""
    if as_json:
        complain_in_json(error)
    elif sys.stderr.isatty():
        tell(f"{error.label}: {error}")
    else:
        complain(f"{error.label}: {error}\n")
