"""Listings: the configure language, XML, diffs and plain text, highlighted line by line."""

from __future__ import annotations

import re
from typing import Final

from msgspec.structs import replace

from hashell.outcomes import Listing
from hashell.views.listings.folding import folded_prose, folded_statement
from hashell.views.theme import Style, Theme
from hashelld.model.pattern import pattern


_STATEMENT: Final = pattern(
    r"(?:node|primitive|group|clone|ms|master|bundle|rsc_template|location|coll?ocation|order|rsc_ticket|monitor|property|"
    r"rsc_defaults|op_defaults|fencing_topology|tag|alert|role|acl_target|acl_group|user|xml)\Z"
)
_SECTION: Final = pattern(r"(?:params|meta|op|operations|utilization|attributes|rule|description)\Z")
_WORDS: Final = pattern(r'"(?:[^"\\]|\\.)*"|\S+|\s+')
_TAGS: Final = pattern(r"(</?[\w.-]+|/?>|[\w:.-]+(?==))")


def render_listing(listing: Listing, theme: Theme) -> list[str]:
    """The listing's lines. They are coloured only for a terminal."""
    text = listing.text.removesuffix("\n")
    if not theme.has_colour:
        return text.split("\n") if text else []
    if listing.language == "diff" and text:
        from hashell.views.listings.differences import painted_diff

        return painted_diff(text.split("\n"), theme)
    paint = {"crm": _crm, "xml": _xml}.get(listing.language, _plain)
    return [paint(line, theme) for line in text.split("\n")] if text else []


def folded(listing: Listing, columns: int) -> Listing:
    """The listing for a terminal of this width. Comments and the texts of files stay as they are."""
    if listing.language != "crm" and not listing.has_prose:
        return listing
    lines: list[str] = []
    is_continued = False
    for line in listing.text.split("\n"):
        if is_continued or _STATEMENT.match(line.partition(" ")[0]):
            lines += folded_statement(line, columns)
            is_continued = line.endswith("\\")
        else:
            lines += folded_prose(line, columns) if listing.has_prose else [line]
    return replace(listing, text="\n".join(lines))


def render_diff(diff: str, theme: Theme) -> list[str]:
    """Only the statements that a unified diff changes. `@@` stays before one whose beginning the diff does not have."""
    statements = re.split(r"\n(?=[-+ ][^\t]|@@)", diff.rstrip("\n"))
    changed = [one for one in statements if re.search(r"^[-+](?![-+]{2} )", one, re.MULTILINE)]
    lines = "\n".join(changed).split("\n")
    parts = (line[:1] + part for line in lines for part in folded_statement(line[1:], theme.width - 1))
    return render_listing(Listing(text="\n".join(parts), language="diff"), theme)


def _plain(line: str, theme: Theme) -> str:
    return theme.paint(line, Style.PLAIN)


def _xml(line: str, theme: Theme) -> str:
    def colour(match: re.Match[str]) -> str:
        is_tag = match[0][0] in "</>"
        return theme.paint(match[0], Style.KEYWORD if is_tag else Style.NAME)

    return _TAGS.sub(colour, line)


def _crm(line: str, theme: Theme) -> str:
    if line.lstrip().startswith("#"):
        return theme.paint(line, Style.DIM)
    words = _WORDS.findall(line)
    is_statement = bool(words) and _STATEMENT.match(words[0]) is not None
    painted = []
    for at, word in enumerate(words):
        style = _style(word, is_first=at == 0, is_id=is_statement and at == 2)
        if style is None:
            name, _, value = word.partition("=")
            painted.append(f"{name}={theme.paint(value, Style.VALUE)}")
        else:
            painted.append(theme.paint(word, style))
    return "".join(painted)


def _style(word: str, *, is_first: bool, is_id: bool) -> Style | None:
    """The style of a word; None for `name=value`, whose value alone is coloured."""
    if word.isspace() or word == "\\":
        return Style.DIM
    if (is_first and _STATEMENT.match(word)) or _SECTION.match(word):
        return Style.KEYWORD
    if is_id and "=" not in word:
        return Style.NAME
    if "=" in word and not word.startswith('"'):
        return None
    return Style.PLAIN
