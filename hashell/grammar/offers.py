"""What a place in a line can offer besides plain words: hints, file names, and words that are built from parts.

No place is blind. It offers words, or files, or it takes free text and says with a `Hint` what is expected.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import Final

from hashell.outcomes import Candidate


Offers = Iterable[Candidate]


class Hint(Candidate, frozen=True):
    """Free text is expected. `text` stands for it as in a usage (`ID`), and is never inserted."""

    def __str__(self) -> str:
        return ": ".join(part for part in (self.text, self.description) if part)


class Files(Candidate, frozen=True):
    """The names of files and directories. `text` is the directory that is listed before anything is typed."""


class Stem(Candidate, frozen=True, kw_only=True):
    """The beginning of a word, such as `ip=`. Once it is typed, `rest` offers what can follow it in the same word."""

    rest: Callable[[], Offers]
    is_listed: bool = True
    """False for what is understood, but would only lengthen the menu."""


class Past(Stem, frozen=True, kw_only=True):
    """A stem that may follow any text: `rest` offers what comes after the first `text` in the word."""


class OfNode(Candidate, frozen=True):
    """The name of a node. The menu shows its state."""


class OfResource(Candidate, frozen=True):
    """The id of a resource. The menu shows its state before the description."""


class OfAgent(Candidate, frozen=True, kw_only=True):
    """The name of an agent, or its last part. The menu shows the agent's title instead of the description."""

    full_name: str


FILES: Final = Files("")
ABSOLUTE_FILES: Final = Files("/")
"""For paths that a node reads later, in another working directory."""
END: Final = Hint("", "the statement is complete")


def words(*texts: str) -> tuple[Candidate, ...]:
    """Literal words. A description can follow a word after two colons and a blank (`"inf:: always"`)."""
    return tuple(Candidate(*text.rsplit(":: ", 1)) for text in texts)


def pair(name: str, description: str, values: Offers) -> Stem:
    """`name=`, followed by one of these values."""
    kept = tuple(values)
    return Stem(f"{name}=", description, rest=lambda: kept)


def unused(offers: Offers, typed: Iterable[str]) -> list[Candidate]:
    """The offers, but `name=` is not listed if one of the typed words gives it a value already."""
    given = {f"{word.partition('=')[0]}=" for word in typed if "=" in word}
    return [
        Stem(one.text, one.description, rest=one.rest, is_listed=False)
        if isinstance(one, Stem) and one.text in given
        else one
        for one in offers
    ]


def several(items: Offers, separators: str) -> list[Candidate]:
    """A list of these items in one word, with any of the separators between them. No item is offered twice."""
    kept = tuple(items)

    def after(item: Candidate, separator: str) -> Stem:
        others = (one for one in kept if one is not item)
        return Stem(item.text + separator, rest=lambda: several(others, separators), is_listed=False)

    return [*kept, *(after(one, separator) for one in kept for separator in separators)]
