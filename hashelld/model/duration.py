"""Converts durations as users write them (`10s`, `300ms`, `2min`, `PT5M`) to milliseconds and back."""

from __future__ import annotations

from collections.abc import Collection
from functools import lru_cache
from typing import Final

from hashelld.model.pattern import pattern


_UNITS_MS: Final = {
    "ms": 1,
    "msec": 1,
    "s": 1000,
    "sec": 1000,
    "": 1000,
    "m": 60_000,
    "min": 60_000,
    "h": 3_600_000,
    "hr": 3_600_000,
    "d": 86_400_000,
}
_PLAIN: Final = pattern(r"(\d+(?:\.\d+)?)\s*([a-z]*)\Z")
_ISO: Final = pattern(r"(?!P[^T]*M)P(?:(\d+)W)?(?:(\d+)D)?T?(?:(\d+)H)?(?:(\d+)M)?(?:(\d+(?:\.\d+)?)S)?\Z")
"""The T may be missing, as in Pacemaker (`P10S`), except before minutes, which would otherwise mean months."""
_DIGITS_MAX: Final = 64
_FOR_EVER_MS: Final = 1000 * 365 * 86_400_000
"""A longer time counts as this one: so far ahead there is still a date, and it fits into a message."""
_MICROSECONDS: Final = frozenset({"us", "usec"})


def parse_duration(text: str) -> int | None:
    """Convert `10s`, `250ms`, `1.5min`, `PT1H30M` to milliseconds; a bare number means seconds. None if invalid."""
    body = text.strip()
    span_ms = _parse(body) if len(body) <= _DIGITS_MAX else None
    return span_ms and min(span_ms, _FOR_EVER_MS)


@lru_cache(maxsize=512)
def _parse(body: str) -> int | None:
    unit = body.lstrip("0123456789")
    if unit in _UNITS_MS and unit != body:  # The common spelling needs no pattern.
        return int(body.removesuffix(unit)) * _UNITS_MS[unit]
    iso = _ISO.match(body.upper()) if body[:1] in "pP" and len(body) > 1 else None
    if iso is not None:
        weeks, days, hours, minutes, seconds = (float(g or 0) for g in iso.groups())
        return int(((weeks * 7 + days) * 86_400 + hours * 3600 + minutes * 60 + seconds) * 1000)
    plain = _PLAIN.match(body.lower())
    if plain is None:
        return None
    number, unit = float(plain[1]), plain[2]
    if unit in _MICROSECONDS:
        return int(number / 1000)
    factor = _UNITS_MS.get(unit)
    return None if factor is None else int(number * factor)


def format_duration(span_ms: int) -> str:
    """The shortest exact spelling: `10s`, `300ms`, `2min`, `1h`."""
    for unit, factor in (("h", 3_600_000), ("min", 60_000), ("s", 1000)):
        if span_ms and span_ms % factor == 0:
            return f"{span_ms // factor}{unit}"
    return f"{span_ms}ms" if span_ms else "0s"


def free_interval(interval: str, used: Collection[int]) -> str:
    """The interval, or the next full second whose milliseconds are not in `used`."""
    span_ms = parse_duration(interval)
    if not span_ms or span_ms not in used:
        return interval
    while span_ms in used:
        span_ms += 1000
    return f"{span_ms // 1000}s"
