"""Control characters in text that others wrote. A terminal would obey them, so they never reach the output."""

from __future__ import annotations

import re
from typing import Final

from hashelld.model.pattern import pattern


_UNSEEN: Final = "\x7f-\x9f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069"
"""DEL, the C1 controls, separators of lines, and the marks that turn the direction of text. JSON and XML allow them."""
UNSEEN: Final = pattern(f"[{_UNSEEN}]")
_SEQUENCES: Final = pattern(r"\x1b(?:\[[0-?]*[ -/]*[@-~]|[\]PX^_][^\x07\x1b\n]*(?:\x07|\x1b\\)|[ -~])?")
_CONTROLS: Final = pattern(f"[\x00-\x08\x0b-\x1f{_UNSEEN}]")
_PLAIN: Final = bytes((9, 10, *range(32, 127)))
SIGNS: Final = (b"\\", b"\x7f", b"\xc2", b"\xd8", b"\xe2")
"""The JSON of a text with a control character contains one of these. Single bytes are the fastest to find."""


def clean(text: str) -> str:
    """The text without escape sequences, control characters and direction overrides; line breaks and tabs stay."""
    if text.isprintable() or is_plain(text):
        return text
    return _CONTROLS.sub("", _SEQUENCES.sub("", text))


def printable(text: str, mark: str = "?") -> str:
    """The text with a mark for each unprintable character, also for a line break or a byte that is not UTF-8.

    Unlike `clean`, it keeps the length. It is for names that any user can choose, such as those of processes.
    """
    return text if text.isprintable() else "".join(sign if sign.isprintable() else mark for sign in text)


def clean_json(text: str) -> str:
    """JSON with the same meaning, in which all control characters are written as `\\uXXXX`."""
    return text if is_plain(text) else UNSEEN.sub(_as_escape, text)


def is_plain(text: str) -> bool:
    """Is it all ASCII, without control characters but line breaks and tabs? This is much faster than a pattern."""
    return text.isascii() and not text.encode().translate(None, _PLAIN)


def _as_escape(found: re.Match[str]) -> str:
    return f"\\u{ord(found[0]):04x}"
