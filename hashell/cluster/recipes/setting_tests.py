"""The precondition `setting SERVER FILE NAME TEST [VALUE…] [or NAME TEST [VALUE…]]…`."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from typing import Final

import msgspec

from hashell.cluster.recipes.facts import Facts, Unmet
from hashell.cluster.recipes.server_settings import READERS, setting_name, settings_of
from hashelld.model.wording import listed


_TESTS: Final = {
    "set": "is set",
    "unset": "is not set",
    "is": "is",
    "is-not": "is not",
    "has": "has",
    "covers": "has a wildcard for",
    "awaits": "waits for a number of standbys of at least",
}
_WITHOUT_VALUES: Final = ("set", "unset")
_SAME: Final = dict.fromkeys(("true", "yes", "1"), "on") | dict.fromkeys(("false", "no", "0"), "off")
_STANDBYS: Final = re.compile(r"\s*(?:any\s+|first\s+)?(\d{1,9})\s*\(", re.IGNORECASE)
_SECRET: Final = re.compile(r"pass|auth|conninfo|secret|key|^user")


class Or(str):
    """The word `or` of a recipe. A user's value that reads the same is a plain `str`."""

    __slots__ = ()


class _Test(msgspec.Struct, frozen=True):
    """What is asked of one setting. One of the values is enough."""

    name: str
    how: str
    values: tuple[str, ...]

    def holds(self, server: str, settings: Mapping[str, str]) -> bool:
        value = settings.get(setting_name(self.name), "")
        if self.how in _WITHOUT_VALUES:
            return bool(value) == (self.how == "set")
        if self.how == "covers":
            return any(part in _wildcards(server, ip) for ip in self.values for part in re.split(r"[ \t,]+", value))
        if self.how == "awaits":
            return any(one.isdecimal() and _standbys(value) >= float(one) for one in self.values)
        if self.how == "has":
            parts = re.split(r"[ \t,]+", re.sub(r"[ \t]*=[ \t]*", "=", value).replace("'", ""))
            parts += [piece for part in parts for piece in part.split(";")]
            names = (part[: part.index("=") + 1] for part in parts if "=" in part)
            return not set(self.values).isdisjoint((*parts, *names))
        return (_plain(value) in map(_plain, self.values)) == (self.how == "is")

    def __str__(self) -> str:
        return f"{self.name} {_TESTS[self.how]} {listed(self.values, 'or')}".rstrip()


def is_valid(words: Sequence[str]) -> bool:
    """Are these the words of a `setting`?"""
    return len(words) > 2 and words[0] in READERS and bool(_tests(words[2:]))


def sentence(words: Sequence[str]) -> str:
    """What is asked for."""
    return f"in {words[1]}, {', or '.join(map(str, _tests(words[2:])))}"


def check(facts: Facts, server: str, path: str, *words: str) -> None:
    """Raise `Unmet` unless one of the tests holds. A value that may hold a password is not shown."""
    settings, tests = settings_of(facts, server, path), _tests(words)
    if any(test.holds(server, settings) for test in tests):
        return
    test = next((one for one in tests if one.how != "unset"), tests[0])
    value = settings.get(setting_name(test.name), "")
    if not value:
        found = "is not set"
    elif not _SECRET.search(test.name.lower()):
        found = f"is '{value}'"
    else:
        found = f"lacks {listed(test.values, 'or')}" if test.how == "has" else "has another value"
    raise Unmet(f"{test.name} {found} in {path}")


def _tests(words: Sequence[str]) -> list[_Test]:
    """Empty if the words are no tests."""
    parts: list[list[str]] = [[]]
    for word in words:
        if isinstance(word, Or):
            parts.append([])
        else:
            parts[-1].append(word)
    if not all(len(one) > 1 and one[1] in _TESTS and (len(one) == 2) == (one[1] in _WITHOUT_VALUES) for one in parts):
        return []
    return [_Test(name, how, tuple(values)) for name, how, *values in parts]


def _wildcards(server: str, ip: str) -> tuple[str, ...]:
    """The words with which a server listens on all addresses of this one's IP version."""
    if server != "redis":
        return ("*", "::" if ":" in ip else "0.0.0.0")  # noqa: S104 - nothing is bound here
    words = ("::*", "::") if ":" in ip else ("*", "0.0.0.0")  # noqa: S104 - nothing is bound here
    return (*words, *(f"-{word}" for word in words))


def _standbys(names: str) -> int:
    """For how many standbys PostgreSQL waits with this synchronous_standby_names. A plain list means one."""
    if found := _STANDBYS.match(names):
        return int(found[1])
    return 1 if names.strip() else 0


def _plain(value: str) -> str:
    return _SAME.get(value.lower(), value.lower())
