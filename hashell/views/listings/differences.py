"""A unified diff in colours. Where a line was changed, the words that differ stand out."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from difflib import SequenceMatcher
from itertools import groupby
from typing import Final

from rich.text import Text

from hashell.views.rich_text import drawn_line, styled
from hashell.views.theme import Style, Theme


ALIKE_MIN: Final = 0.4
"""Lines that have a smaller share of their words in common are different lines, not one that was changed."""
PAIRS_MAX: Final = 400
"""In a change with more pairs of a removed and an added line, each line is only compared with the one in its place."""
WORDS_MAX: Final = 500
"""Longer lines are not compared."""
_WORDS: Final = re.compile(r"[\w.:/@-]+|\S")


def painted_diff(lines: Sequence[str], theme: Theme) -> list[str]:
    """The lines of a diff. Only colours are added: without them it is the same diff."""
    texts = [styled(theme, line, _style(line)) for line in lines]
    for is_change, run in groupby(texts, key=lambda text: _style(text.plain) in (Style.ADDED, Style.REMOVED)):
        if is_change:
            changed = list(run)
            removed, added = ([text for text in changed if text.plain[0] == sign] for sign in "-+")
            for old, new in _pairs(removed, added):
                _mark(old, new)
    return [drawn_line(theme, text) for text in texts]


def _style(line: str) -> Style:
    if line.startswith(("---", "+++")):
        return Style.HEADING
    if line.startswith("@@"):
        return Style.KEYWORD
    return {"+": Style.ADDED, "-": Style.REMOVED}.get(line[:1], Style.PLAIN)


def _pairs(removed: list[Text], added: list[Text]) -> Iterator[tuple[Text, Text]]:
    """Removed lines, each with the added line that it has become."""
    if len(removed) * len(added) > PAIRS_MAX:
        yield from (pair for pair in zip(removed, added, strict=False) if _likeness(*pair) >= ALIKE_MIN)
        return
    ranked = sorted((-_likeness(old, new), at, to) for at, old in enumerate(removed) for to, new in enumerate(added))
    olds, news = dict(enumerate(removed)), dict(enumerate(added))
    for likeness, at, to in ranked:
        if -likeness >= ALIKE_MIN and at in olds and to in news:
            yield olds.pop(at), news.pop(to)


def _words(line: Text) -> list[re.Match[str]]:
    """The words after the sign of the line."""
    return list(_WORDS.finditer(line.plain, 1))


def _matcher(old: Text, new: Text) -> SequenceMatcher[str]:
    before, after = ([word[0] for word in _words(line)] for line in (old, new))
    return SequenceMatcher(None, before, after, autojunk=False)


def _likeness(old: Text, new: Text) -> float:
    matcher = _matcher(old, new)
    return matcher.ratio() if max(len(_words(old)), len(_words(new))) <= WORDS_MAX else 0.0


def _mark(old: Text, new: Text) -> None:
    for kind, old_from, old_to, new_from, new_to in _matcher(old, new).get_opcodes():
        for line, words in ((old, _words(old)[old_from:old_to]), (new, _words(new)[new_from:new_to])):
            if kind != "equal" and words:
                line.stylize("reverse", words[0].start(), words[-1].end())
