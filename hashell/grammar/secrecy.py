"""Secrets such as passwords: recognize them by the names of their parameters, and replace them by stars."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from fnmatch import fnmatchcase
from typing import Final

from msgspec.structs import replace

from hashell.grammar.words import split
from hashelld.cib.document import Cib, Object, Properties, key_of
from hashelld.model.administration import Alert
from hashelld.model.node import Node
from hashelld.model.pattern import pattern
from hashelld.model.resource import AttributeSet, Bundle, Clone, Group, NvPair, Operation, Primitive, Template
from hashelld.model.secret import referred


STARS: Final = "******"
OTHER_STARS: Final = "****** (another one)"
"""In a difference: a secret that has changed."""
_SECRET: Final = re.compile(r"passw|passphrase|secret|token\Z|api_?key|private_?key", re.IGNORECASE)
_HARMLESS: Final = pattern(r"_script\Z|_file\Z", re.IGNORECASE)
"""Names such as `passwd_script` say where a secret comes from; their values are not secret."""


def is_secret(name: str) -> bool:
    """Is the value of a parameter with this name a secret?"""
    return _SECRET.search(name) is not None and _HARMLESS.search(name) is None


def repeated(name: str, value: str) -> str:
    """A value for messages to the user: stars for a secret, because others may see the screen."""
    return STARS if is_secret(name) and referred(value) is None else value


def without_secrets(line: str) -> str:
    """A typed line with its secrets replaced by stars, in `NAME=VALUE` and in `set … NAME VALUE`."""
    parts: list[str] = []
    end = 0
    words = split(line)
    for at, word in enumerate(words):
        name, equals, value = word.text.partition("=")
        if equals and value and is_secret(name) and referred(value) is None:
            parts += [line[end : word.start], f"{name}={STARS}"]
        elif at >= 2 and words[at - 2].text == "set" and _is_value_of_secret(words[at - 1].text, word.text):
            parts += [line[end : word.start], STARS]
        else:
            continue
        end = word.end
    return "".join((*parts, line[end:]))


def _is_value_of_secret(path: str, value: str) -> bool:
    """Is this the value of a secret, and not a reference to its file?"""
    return is_secret(path.rpartition(".")[2]) and referred(value) is None


def obscured(cib: Cib, patterns: tuple[str, ...]) -> Cib:
    """The configuration with stars for all values whose names match one of the patterns (passw*)."""

    def hides(name: str) -> bool:
        return any(fnmatchcase(name, pattern) for pattern in patterns)

    return Cib(tuple(masked_object(o, hides=hides) for o in cib.objects)) if patterns else cib


def masked(cib: Cib, before: Cib | None = None) -> Cib:
    """The configuration with stars for secrets; those that differ from `before` are marked."""
    old = {} if before is None else {key_of(o): secrets_of(o) for o in before.objects}
    return Cib(tuple(masked_object(o, old.get(key_of(o), {})) for o in cib.objects))


def masked_object(
    item: Object, before: Mapping[str, str] | None = None, hides: Callable[[str], bool] = is_secret
) -> Object:
    """An object with stars for its secrets: the values for whose names `hides` is true."""
    known = before or {}

    def pair(one: NvPair) -> NvPair:
        if one.value is None or not hides(one.name) or referred(one.value) is not None:
            return one  # A reference to a secret's file is not secret.
        is_other = one.name in known and known[one.name] != one.value
        return replace(one, value=OTHER_STARS if is_other else STARS)

    return _with_pairs(item, pair) if secrets_of(item, hides) else item


def unmasked(item: Object, before: Object) -> Object:
    """The object with the secrets that it had before where it has stars: who sees only stars can change the rest."""
    known = secrets_of(before, lambda _name: True)

    def pair(one: NvPair) -> NvPair:
        return replace(one, value=known[one.name]) if one.value == STARS and one.name in known else one

    return _with_pairs(item, pair)


def _with_pairs(item: Object, pair: Callable[[NvPair], NvPair]) -> Object:
    """The object with each of its parameters changed by a function."""

    def sets(given: tuple[AttributeSet, ...]) -> tuple[AttributeSet, ...]:
        return tuple(replace(one, pairs=tuple(map(pair, one.pairs))) for one in given)

    def operation(one: Operation) -> Operation:
        return replace(one, params=sets(one.params)) if one.params else one

    match item:
        case Primitive() | Template():
            return replace(item, params=sets(item.params), operations=tuple(map(operation, item.operations)))
        case Group() | Clone() | Bundle() | Alert():
            return replace(item, params=sets(item.params))
        case Node():
            return replace(item, attributes=sets(item.attributes))
        case Properties():
            return replace(item, set=sets((item.set,))[0])
        case _:
            return item


def secrets_of(item: Object, hides: Callable[[str], bool] = is_secret) -> dict[str, str]:
    """The secrets of an object, by name."""
    match item:
        case Primitive() | Template():
            sets = (*item.params, *(one for operation in item.operations for one in operation.params))
        case Group() | Clone() | Bundle() | Alert():
            sets = item.params
        case Node():
            sets = item.attributes
        case Properties():
            sets = (item.set,)
        case _:
            return {}
    return {p.name: p.value for one in sets for p in one.pairs if p.value is not None and hides(p.name)}
