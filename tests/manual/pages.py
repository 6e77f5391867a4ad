"""Finds the blocks, inline code, typed lines and links in the Markdown of a page."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from tests.tidy.sources import ROOT


README = ROOT / "README.md"
PAGES = (README, *sorted((ROOT / "man").rglob("*.md")))
INLINE = "inline"
"""The tag that stands for code inside a sentence."""
TAB = "<Tab>"
"""Ends a typed line that is completed, not entered."""

_BLOCK = re.compile(r"^( *)```(.*)\n((?s:.*?))^ *```$", flags=re.MULTILINE)
_SPAN = re.compile(r"(`+)(?!`)((?:.|\n(?!\n))+?)\1")
_TYPED = re.compile(
    r"^(?P<prompt>hashell\([\w/.-]+[!?]?\)(?P<level>\w*)\*?#|(?!hashell)[\w@:~-]*[$#]) "
    r"(?P<line>.*<<'?(?P<end>\w+)'?\n(?s:.*?)^(?P=end)|(?:.*\\\n)*.*)\n",
    flags=re.MULTILINE,
)
_PATH = re.compile(r"`((?:hashelld?|tests|man|completions|\.ci)/[\w./-]*)`")


class Wrong(Exception):
    """An example would not work as it is printed."""


class Example(NamedTuple):
    line: int
    tag: str
    text: str


class Typed(NamedTuple):
    """A command of a session, with the output that the page shows."""

    prompt: str
    level: str | None
    """The level in hashell's prompt; None for the prompt of a Unix shell."""
    line: str
    output: str


def prose_of(page: str) -> str:
    """The page with empty lines in place of its blocks."""
    return _BLOCK.sub(lambda block: "\n" * block[0].count("\n"), page)


def examples_of(page: str) -> Iterator[Example]:
    """The blocks in their order, and then the inline code."""
    for block in _BLOCK.finditer(page):
        yield Example(_line_of(block), block[2], re.sub(f"(?m)^{block[1]}", "", block[3]))
    for span in _SPAN.finditer(prose_of(page)):
        yield Example(_line_of(span), INLINE, " ".join(span[2].replace(r"\|", "|").split()))


def _line_of(found: re.Match[str]) -> int:
    return found.string.count("\n", 0, found.start()) + 1


def typed_in(session: str) -> Iterator[Typed]:
    found = list(_TYPED.finditer(session))
    ends = [*(one.start() for one in found[1:]), len(session)]
    for one, end in zip(found, ends, strict=False):
        yield Typed(one["prompt"], one["level"], one["line"], session[one.end() : end])


def anchors_of(page: str) -> set[str]:
    """The anchors that GitHub gives to the headings."""
    headings = re.findall(r"^#+ (.*)", prose_of(page), flags=re.MULTILINE)
    counts = Counter(re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings)
    return {f"{name}-{at}" if at else name for name, count in counts.items() for at in range(count)}


def links_of(page: str) -> list[tuple[str, str]]:
    """The label and the target of each link to a file of the repository."""
    return re.findall(r"\[([^\[\]]*)\]\((?!https?://)([^)]+)\)", _SPAN.sub("code", prose_of(page)))


def broken_links(path: Path) -> Iterator[str]:
    """Links to a missing file or heading, or to another page than their label names; and missing source files."""
    page = path.read_text(encoding="utf-8")
    for label, link in dict.fromkeys(links_of(page)):
        file, _, anchor = link.partition("#")
        target = path.parent / file if file else path
        named = re.fullmatch(r"([\w.-]+)\((\d)\)", label)
        if (
            not target.exists()
            or (anchor and anchor not in anchors_of(target.read_text(encoding="utf-8")))
            or (named and target.name != f"{named[1]}.{named[2]}.md")
        ):
            yield link
    yield from (source for source in _PATH.findall(page) if not (ROOT / source).exists())
