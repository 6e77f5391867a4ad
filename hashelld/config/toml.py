"""Parses TOML. The libraries recurse for each level and convert numbers of any length, so both are checked first."""

from __future__ import annotations

import re
import tomllib
from typing import Any, Final

from hashelld.config.limits import TOML_DEPTH_MAX
from hashelld.model.text import TextRefused


_DIGITS_MAX: Final = 100
_PIECE: Final = re.compile(
    r'''#.*|"""(?:\\[\s\S]|[^\\])*?(?:"{3,5}|\\?\Z)|"(?:\\.|[^"\\\n])*"?'''
    r"""|'''[\s\S]*?(?:'{3,5}|\Z)|'[^'\n]*'?|\w+|[\[\]{}.,=\n]"""
)
"""Comments, strings, words, and the signs that give the structure."""


def read_toml(text: str) -> dict[str, Any]:
    """The tables of a text; raises `TextRefused`."""
    _check(text)
    try:
        return tomllib.loads(text)
    except tomllib.TOMLDecodeError as failure:
        found = re.fullmatch(r"(.*) \(at line (\d+), column (\d+)\)", str(failure), re.DOTALL)
        if found is None:
            raise TextRefused(f"not TOML: {failure}", text.count("\n") + 1, 1) from None
        raise TextRefused(f"not TOML: {found[1]}", int(found[2]), int(found[3])) from None


def _check(text: str) -> None:
    """Each open bracket is a level, and so is each dot of a key."""
    opened: list[int] = []
    depth = 0
    for piece in _PIECE.finditer(text):
        sign = piece[0]
        if sign in ("[", "{", "."):
            depth += 1
            opened += [depth] if sign != "." else []
        elif sign in ("]", "}") and opened:
            depth = opened.pop() - 1
        elif sign in (",", "\n"):
            depth = opened[-1] if opened else 0
        if depth > TOML_DEPTH_MAX:
            raise TextRefused.at(text, piece.start(), f"this is nested more than {TOML_DEPTH_MAX} levels deep")
        if sign[0].isdecimal() and len(sign) > _DIGITS_MAX:
            raise TextRefused.at(text, piece.start(), f"this number has more than {_DIGITS_MAX} digits")
