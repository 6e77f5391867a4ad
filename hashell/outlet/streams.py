"""Write text to standard output and standard error. Only what draws on a terminal has another way."""

from __future__ import annotations

import sys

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


def complain_in_json(fields: dict[str, str | int]) -> None:
    """Write an object of JSON to standard error."""
    import json

    shown = {name: masked_text(value) if isinstance(value, str) else value for name, value in fields.items()}
    sys.stderr.write(f"{json.dumps(shown)}\n")
