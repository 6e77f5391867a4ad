"""Write the parts of a manual page in Markdown: tables, examples, and text with its special characters escaped."""

from __future__ import annotations

import re
from collections.abc import Iterable
from typing import Final


_CODE: Final = re.compile(r"(`[^`]*`)")
_OPTION: Final = re.compile(r"(?<![\w-])--[a-z][a-z-]*[a-z]")
_LITERAL: Final = re.compile(r"\w+[.:_=]\w")
_MARKUP: Final = re.compile(r"([\\*<]|(?<!\w)_|_(?!\w))")


def page(name: str, section: int, description: str, parts: Iterable[str]) -> str:
    """A whole page; `parts` are headings, paragraphs, tables and examples."""
    head = (f"# {name}({section})", "## NAME", f"{name} \N{EN DASH} {description}")
    return "\n\n".join((*head, *(part for part in parts if part))) + "\n"


def text(words: str) -> str:
    """Convert a help text: paragraphs are separated by empty lines, code is in backquotes, and options become code."""
    paragraphs = (" ".join(part.split()) for part in words.strip().split("\n\n"))
    return "\n\n".join("".join(map(_piece, _CODE.split(paragraph))) for paragraph in paragraphs)


def _piece(piece: str) -> str:
    return piece if piece.startswith("`") else _OPTION.sub(r"`\g<0>`", _MARKUP.sub(r"\\\1", piece))


def sentence(words: str) -> str:
    """A short help text, such as that of an option, as a sentence. A file name or keyword keeps its case."""
    first = words[:1] if _LITERAL.match(words) else words[:1].upper()
    return text(f"{first}{words[1:]}{'' if words.endswith('.') else '.'}") if words else ""


def code(words: str) -> str:
    """Code: words as they are typed."""
    return f"`{words}`" if words else ""


def table(heads: tuple[str, ...], rows: Iterable[tuple[str, ...]]) -> str:
    """A table; empty if it has no rows."""
    lines = [_row(row) for row in rows]
    return "\n".join((_row(heads), f"|{'---|' * len(heads)}", *lines)) if lines else ""


def _row(cells: tuple[str, ...]) -> str:
    return f"| {' | '.join(cell.replace('|', chr(92) + '|') for cell in cells)} |"


def example(lines: Iterable[str], tag: str = "text") -> str:
    """A block of code; empty if there are no lines."""
    typed = "\n".join(lines)
    return f"```{tag}\n{typed}\n```" if typed else ""
