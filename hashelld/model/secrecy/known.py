"""Secrets whose values are known, in texts that do not name them, such as the output of an agent.

A password may be `admin`, `online` or `node1`. Stars for each such word would make the status untrue, and would give
the password away, too. So names of the cluster are never masked, and ordinary words only in free text.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from typing import Final

import msgspec

from hashelld.model.pattern import pattern
from hashelld.model.secrecy.names import STARS
from hashelld.model.secrecy.texts import REFERENCE, masked_text


LENGTH_MIN: Final = 3
"""A shorter secret is masked only beside its name: elsewhere it may be anything."""
_CUT_MIN: Final = 300
_PART_MIN: Final = 4
"""So many characters of a secret, where a text was cut, are masked."""
_ORDINARY: Final = pattern(r"(?:.{0,5}|(?=.{0,12}\Z)(?:[A-Za-z][a-z _-]*|[A-Z]{1,8}|[\d.:/ -]+[a-z]{0,3}))\Z")
"""What may also stand in hashell's own texts: something short, a word, or a number."""
_IN_XML: Final = str.maketrans({"&": "&amp;", "<": "&lt;", ">": "&gt;", '"': "&quot;"})


class Known:
    """The values of secrets. `names` are those of nodes and resources, which must stay readable."""

    __slots__ = ("_names", "_ordinary", "rare")

    def __init__(self, secrets: Iterable[str] = (), names: Iterable[str] = ()) -> None:
        forms = {form for secret in secrets for form in _forms(secret) if _is_masked(form)}
        self._names = frozenset(names if forms else ())
        found = sorted(forms - self._names, key=lambda form: (-len(form), form))
        joined = "\n".join(self._names)
        self.rare = tuple(form for form in found if _ORDINARY.match(form) is None and form not in joined)
        """The secrets that stand nowhere by accident."""
        self._ordinary = tuple(form for form in found if form not in self.rare)

    def masked(self, text: str) -> str:
        """Any text, without rare secrets and without those that stand beside their names."""
        return masked_text(self.without_rare(text))

    def masked_free(self, text: str) -> str:
        """What an agent or a user wrote. Ordinary secrets are masked, too, where they are a word of their own."""
        text = self.without_rare(text)
        for secret in self.rare:
            text = _without_part(text, secret)
        for secret in self._ordinary:
            if secret in text:
                text = re.sub(rf"(?:(?<![\w-])|(?<=\s-[A-Za-z])){re.escape(secret)}(?![\w-])", STARS, text)
        return masked_text(text)

    def without_rare(self, text: str) -> str:
        """The text without the secrets that stand nowhere by accident."""
        for secret in self.rare:
            text = text.replace(secret, STARS)
        return text


def _is_masked(form: str) -> bool:
    return len(form) >= LENGTH_MIN and form not in STARS and not form.startswith(REFERENCE)


def _forms(secret: str) -> set[str]:
    """A value as it stands in plain text, in JSON and in XML; and each of its lines."""
    if secret.isalnum():
        return {secret}
    lines = (line.strip() for line in secret.splitlines())
    in_json = msgspec.json.encode(secret.encode(errors="replace").decode()).decode()[1:-1]
    return {secret, in_json, secret.translate(_IN_XML), *lines}


def _without_part(text: str, secret: str) -> str:
    """A long text may have been cut, and then may end with the beginning of a secret."""
    if len(text) < _CUT_MIN:
        return text
    at = text.find(secret[:_PART_MIN], max(0, len(text) - len(secret)))
    while at >= 0 and not secret.startswith(text[at:]):
        at = text.find(secret[:_PART_MIN], at + 1)
    return text if at < 0 else f"{text[:at]}{STARS}"
