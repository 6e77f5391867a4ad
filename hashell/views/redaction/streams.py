"""Write text to standard output and standard error. Only what draws on a terminal has another way."""

from __future__ import annotations

import sys
from typing import TextIO

from hashell.errors import HashellError
from hashelld.model.controls import clean
from hashelld.model.secrecy.texts import masked_text


def safe(text: str) -> str:
    """The text without control characters, and without secrets that stand beside their names."""
    return masked_text(clean(text))


def say(text: str, *, is_clear: bool = False, is_exact: bool = False) -> None:
    """Write to standard output. `is_clear`: with its secrets. `is_exact`: a pipe even gets control characters."""
    if text and not (is_exact and not sys.stdout.isatty()):
        text = clean(text) if is_clear else safe(text)
    sys.stdout.write(text)
    sys.stdout.flush()


def complain(text: str) -> None:
    """Write to standard error."""
    sys.stderr.write(safe(text))
    sys.stderr.flush()


def complain_in_json(error: HashellError, stream: TextIO | None = None) -> None:
    """Write an error as one object of JSON, by default to standard error."""
    import json

    from msgspec.structs import asdict

    error.rewrite(masked_text)
    fields = {"schema": 1, "type": "error", "kind": error.kind, "exit_code": error.exit_code, "text": str(error)}
    problems = [asdict(one) for one in error.problems]
    print(json.dumps({**fields, "problems": problems}), file=stream or sys.stderr, flush=True)
