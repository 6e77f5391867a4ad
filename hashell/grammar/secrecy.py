"""Stars in a configuration: in differences, for `obscure:`, and when a text with stars comes back."""

from __future__ import annotations

from fnmatch import fnmatchcase

from hashelld.cib.document import Cib, Object, key_of
from hashelld.model.secrecy.names import OTHER_STARS, STARS, is_secret
from hashelld.model.secrecy.texts import REFERENCE, masked_value, secrets_of_value
from hashelld.model.secrecy.values import SIGNS, masked, rewritten, texts_in


STARRED = (STARS.encode(),)
_STAND_IN = "x0x"
"""Takes the place of stars, to find out whether a secret belongs there."""


def obscured(cib: Cib, patterns: tuple[str, ...]) -> Cib:
    """The configuration with stars for all values whose names match one of the patterns (passw*)."""

    def shown(name: str, value: str) -> str:
        is_named = bool(name) and any(fnmatchcase(name, pattern) for pattern in patterns)
        return STARS if is_named and not value.startswith(REFERENCE) else value

    return rewritten(cib, shown) if patterns else cib


def masked_pair(old: Cib, new: Cib) -> tuple[Cib, Cib]:
    """Both sides of a difference with stars for secrets; those that have changed are marked."""
    before = {key_of(found): found for found in old.objects}
    return masked(old), Cib(tuple(masked_beside(found, before.get(key_of(found))) for found in new.objects))


def masked_beside(item: Object, other: Object | None) -> Object:
    """An object with stars for its secrets; those that differ from another version of it are marked."""
    if other is None or other == item:
        return masked(item)
    known = set(texts_in(other, SIGNS))
    alike = {(name, masked_value(name, value)) for name, value in known}

    def shown(name: str, value: str) -> str:
        hidden = masked_value(name, value)
        is_other = (name, value) not in known and (name, hidden) in alike
        return masked_value(name, value, lambda _secret: OTHER_STARS) if is_other else hidden

    return rewritten(item, shown, SIGNS)


def unmasked(item: Object, before: Object) -> Object:
    """The object with the secrets that it had before where it has stars: who sees only stars can change the rest.

    Stars that could stand for several values stay, and are refused.
    """
    known = texts_in(before)

    def meant(name: str, value: str) -> str:
        if STARS not in value:
            return value
        fitting = {old for own, old in known if own == name and value in (masked_value(name, old), name and STARS)}
        return fitting.pop() if len(fitting) == 1 else value

    return rewritten(item, meant, STARRED)


def starred(item: Object, before: Object | None) -> list[str]:
    """The names of the values in which stars stand for a secret. What the object had before does not count."""
    found = [(name, value) for name, value in texts_in(item, STARRED) if STARS in value]
    known = texts_in(before) if found else []
    return [
        name or value
        for name, value in found
        if (name, value) not in known and _is_masked(name, value, [old for own, old in known if own == name])
    ]


def _is_masked(name: str, value: str, earlier: list[str]) -> bool:
    """Stars alone, stars where a secret would be masked, or stars in a value that had a secret or other text there."""
    if value.lstrip().startswith("#"):
        return False  # A comment.
    value = value.replace(OTHER_STARS, STARS)
    if (name and value == STARS) or _STAND_IN in secrets_of_value(name, value.replace(STARS, _STAND_IN)):
        return True
    if name and not is_secret(name) and any(secrets_of_value(name, old) for old in earlier):
        return True
    head, tail = value.partition(STARS)[0], value.rpartition(STARS)[2]
    return bool(head or tail) and any(old.startswith(head) and old.endswith(tail) for old in earlier)
