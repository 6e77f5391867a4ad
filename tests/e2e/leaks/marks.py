"""Marked secrets and escape sequences. Each has a number of its own, so that a find names its place."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Final


_LETTERS: Final = str.maketrans("0123456789", "bcdfghjklm")
_DIGITS: Final = str.maketrans("bcdfghjklm", "0123456789")
_SECRET: Final = re.compile(r"[zZ]qx[b-m]{3}|ZQX[B-M]{3}")
"""Not in any mix of cases: the base64 of a token can have that by chance."""
_ESCAPE: Final = re.compile(r"(?:\x1b\[|\x9b)7(\d{3})z")
_TAG: Final = re.compile(r"mk(\d{3})")
_COLOUR: Final = re.compile(r"\x1b\[[\d;]*m")


class Marks:
    """Makes marks, and finds them in output."""

    def __init__(self) -> None:
        self.places: list[str] = []

    def _number(self, place: str) -> str:
        if place not in self.places:
            self.places.append(place)
        return f"{self.places.index(place):03}"

    def secret(self, place: str) -> str:
        """It looks like an ordinary word: a search for rare values must not be all that hides it."""
        return f"zqx{self._number(place).translate(_LETTERS)}w"

    def escape(self, place: str) -> str:
        """A visible tag, and a sequence in both forms. XML can carry the second."""
        number = self._number(place)
        return f"mk{number}\x1b[7{number}z\x9b7{number}z"

    def text(self, place: str) -> str:
        """For free text, where only a URL says that something is a password."""
        return f"{self.escape(place)}https://me:{self.secret(place)}@host/"

    def secrets_in(self, output: str) -> set[str]:
        found = _SECRET.findall(_COLOUR.sub("", output))
        return {self.places[int(mark[3:].lower().translate(_DIGITS))] for mark in found}

    def escapes_in(self, output: str) -> set[str]:
        return {self.places[int(number)] for number in _ESCAPE.findall(output)}

    def shown_in(self, output: str) -> set[str]:
        """The places whose text was printed, with or without its sequence."""
        return {self.places[int(number)] for number in _TAG.findall(output)}

    def leaks(self, channel: str, output: str, *, is_clear: bool = False) -> Iterator[str]:
        """What a channel must not have printed, with the text around the first find."""
        secrets = set() if is_clear else self.secrets_in(output)
        for kind, places, pattern in (("secret", secrets, _SECRET), ("escape", self.escapes_in(output), _ESCAPE)):
            if places:
                plain = _COLOUR.sub("", output)
                at = next(pattern.finditer(plain)).start()
                yield f"{channel}: {kind} of {', '.join(sorted(places))}: {plain[max(0, at - 60) : at + 20]!r}"
