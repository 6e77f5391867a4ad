"""What a command of crmsh declares, and the check of a line against that.

A line reaches its command only with what the command carries out. All else is refused, here or by hashell's own
command, which takes nothing that its signature does not name.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

import msgspec

from hashell.compat.run import Answer
from hashell.errors import Refused
from hashell.grammar.bind import WAIT, is_time
from hashell.session.session import Session


ANY: Final = 1_000
"""A number of arguments that sets no limit."""
Words = list[str]


class Call(msgspec.Struct, frozen=True):
    """The words behind a command."""

    names: Words
    """The arguments."""
    keywords: frozenset[str] = frozenset()
    """Those words of the row's `reads` that were given."""


Reply = Answer | Words | None
"""The answer; or hashell's command that does the work; or None: hashell's command of this name takes the line."""


class Row(msgspec.Struct, frozen=True):
    """A command of crmsh that differs from hashell's. A key of `refused` may name several words."""

    function: Callable[[Session, Call], Reply] | None = None
    most: int = ANY
    """So many arguments the function reads."""
    reads: str = ""
    """The keywords that the function carries out."""
    refused: dict[str, str] = {}
    """Words that hashell's command would take for something else, with what to do instead."""
    takes_options: bool = False
    """The function is also given words such as `--json`. Otherwise they go to the command that it returns."""
    answers: bool = False
    """The function prints by itself. A line with options of hashell goes to hashell's command instead."""
    is_for_scripts: bool = False
    """At the prompt, hashell's command takes the line: it asks, and a shadow keeps what others commit meanwhile."""


def divided(row: Row, path: str, words: Words) -> tuple[Call, Words]:
    """What the row's function is given, and the options that are hashell's own. Raises `Refused`."""
    for refused, advice in row.refused.items():
        for word in words:
            if (word.partition("=")[0] if word.startswith("--") else word) in refused.split():
                raise Refused(f"{path}: {word} is not offered: {advice}.")
    keywords = frozenset(row.reads.split()).intersection(words)
    names: Words = []
    options: Words = []
    for before, word in zip(["", *words], words, strict=False):
        is_option = word.startswith("--") or word in ("-h", "-y", "-w", "-F") or (before == WAIT and is_time(word))
        if word not in keywords:
            (options if is_option and not row.takes_options else names).append(word)
    if len(names) > row.most:
        raise Refused(f"{path}: too many arguments: '{names[row.most]}'")
    return Call(names, keywords), options
