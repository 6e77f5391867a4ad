"""Undoes what word processors and web pages do to a statement: curly quotes, dashes, odd and invisible blanks."""

from __future__ import annotations

import re
import unicodedata
from functools import cache
from typing import Final


_BLANKS: Final = "\v\f\u00a0\u1680\u2000-\u200a\u202f\u205f\u3000"
_INVISIBLE: Final = "\u00ad\u200b\u200e\u200f\u202a-\u202e\u2060\u2066-\u2069\ufeff"
"""Soft hyphens, direction marks and blanks of no width. Joiners stay: letters and pictures are made with them."""
_DOUBLE: Final = "\u201c-\u201f"
_SINGLE: Final = "\u2018-\u201b"
_HYPHENS: Final = "\u2010\u2011\u2212"
_DASHES: Final = "\u2012-\u2015"
"""Typographic signs, as ranges of a character class."""
_BEGINS, _ENDS = r"(?:^|(?<=[\s=:,(\[{]))", r"(?=[\s:,)\]}/>]|$)"


class UnclearSign(ValueError):
    """A sign that could be part of a value or of the language. `place` is its index in the text."""

    def __init__(self, sign: str, place: int) -> None:
        typed = "a hyphen (-)" if unicodedata.category(sign) == "Pd" else "a straight quote (\" or ')"
        super().__init__(
            f"{sign} (U+{ord(sign):04X}, {unicodedata.name(sign).lower()}) is not {typed}. "
            "Type one, or put the whole value in straight quotes to keep the sign"
        )
        self.place = place


def with_plain_blanks(text: str) -> str:
    """The text with ordinary blanks and line ends, and without invisible characters, also inside quotes."""
    return re.sub(f"[{_INVISIBLE}]", "", re.sub(f"[{_BLANKS}]", " ", re.sub("[\u2028\u2029]", "\n", text)))


def with_plain_signs(text: str, kept: str) -> str:
    """The text with straight quotes and hyphens, except where the pattern `kept` matches. Raises `UnclearSign`."""
    return _signs(kept).sub(_typed, text)


@cache
def _signs(kept: str) -> re.Pattern[str]:
    """Matches what stays, and then the typographic signs outside of it, each kind in a group of its own."""
    kinds = {
        "kept": kept,
        "blank": f"[{_BLANKS}]",
        "double": rf"{_BEGINS}[{_DOUBLE}][^{_DOUBLE}\"\n]*[{_DOUBLE}]{_ENDS}",
        "single": rf"{_BEGINS}[{_SINGLE}][^{_SINGLE}'\n]*[{_SINGLE}]{_ENDS}",
        "hyphen": rf"[{_HYPHENS}]|{_BEGINS}[{_DASHES}](?=\d|inf|INF|[A-Za-z]?(?:\s|$))",
        "option": rf"(?:^|(?<=\s))[{_DASHES}](?=[A-Za-z])",
        "unclear": f"[{_DOUBLE}{_SINGLE}{_DASHES}]",
    }
    return re.compile("|".join(f"(?P<{name}>{kind})" for name, kind in kinds.items()), re.MULTILINE)


def _typed(match: re.Match[str]) -> str:
    """What the author typed for this sign."""
    text = match[0]
    match match.lastgroup:
        case "double":
            return f'"{text[1:-1]}"'
        case "single":
            return f"'{text[1:-1]}'"
        case "blank":
            return " "
        case "hyphen":
            return "-"
        case "option":
            return "--"
        case "unclear":
            raise UnclearSign(text, match.start())
        case _:
            return text
