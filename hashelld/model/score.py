"""Scores: integers with an infinity, added by Pacemaker's rules (hashelld-policy(7), Scores)."""

from __future__ import annotations

from typing import Final


Score = int
"""A preference. INFINITY means "must", -INFINITY means "must not"."""

INFINITY: Final = 1_000_000
PROMOTION_SCORE: Final = "master-"
"""Begins the name of the node attribute with a promotion score. The name of the resource follows."""

_WORDS: Final = {
    "inf": INFINITY,
    "infinity": INFINITY,
    "mandatory": INFINITY,
    "advisory": 0,
    "red": -INFINITY,
    "yellow": 0,
    "green": 0,
}
_DIGITS_MAX: Final = len(str(INFINITY)) + 1


def add(left: Score, right: Score) -> Score:
    """Add two scores: -INFINITY wins over everything, then INFINITY; other sums are clamped."""
    if left <= -INFINITY or right <= -INFINITY:
        return -INFINITY
    if left >= INFINITY or right >= INFINITY:
        return INFINITY
    return clamp(left + right)


def clamp(value: int) -> Score:
    """Limit an integer to the range of scores."""
    return max(-INFINITY, min(INFINITY, value))


def parse_score(text: str) -> Score | None:
    """Read a score such as `100`, `-inf`, `+INFINITY` or `mandatory`; None if it is not a score."""
    sign, body = 1, text.strip()
    if body[:1] in "+-" and body:
        sign, body = (-1 if body[0] == "-" else 1), body[1:]
    word = _WORDS.get(body.lower())
    if word is not None:
        return sign * word
    if body.isascii() and body.isdigit():
        return clamp(sign * int(body.lstrip("0")[:_DIGITS_MAX] or "0"))
    return None


def format_score(score: Score) -> str:
    """The score as the configure language writes it: `inf`, `-inf` or the number."""
    if score >= INFINITY:
        return "inf"
    return "-inf" if score <= -INFINITY else str(score)
