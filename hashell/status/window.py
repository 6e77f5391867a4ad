"""Which part of the history is shown: times as people write them, and filters. Pure."""

from __future__ import annotations

import re
import time
from collections.abc import Sequence
from typing import Final, TypeVar

from hashell.errors import Usage
from hashell.session.options import Window
from hashell.views.events import Event
from hashelld.model.duration import parse_duration
from hashelld.model.regex.matching import TooManySteps, first_match, matches_whole, regex
from hashelld.model.regex.program import BadPattern


T = TypeVar("T")

_FORMS: Final = ("%Y-%m-%d %H:%M:%S", "%Y-%m-%d %H:%M", "%Y-%m-%dT%H:%M:%S", "%Y-%m-%dT%H:%M", "%Y-%m-%d")
_OF_TODAY: Final = ("%H:%M:%S", "%H:%M")
_AGO: Final = re.compile(r"(sec|min|h|d)(?:ond|ute|our|ay)?s? ago$")
"""The end of `2 hours ago`, as for journalctl and git. The group is the unit of a duration."""
_DAYS_BACK: Final = {"today": 0, "yesterday": 1}


def is_shown(event: Event, window: Window) -> bool:
    """Is an event in the window, and not hidden?"""
    is_inside = window.since_ms <= event.at_ms and not 0 < window.until_ms < event.at_ms
    text = f"{event.what} {event.text}\n{event.kind} {event.told}"
    return is_inside and not any(matches(pattern, text) for pattern in window.hidden)


def matches(pattern: str, text: str, *, is_whole: bool = False) -> bool:
    """Does a user's regular expression match in a text, or all of it? Raises `Usage` if it cannot be used."""
    try:
        return matches_whole(regex(pattern), text) if is_whole else first_match(regex(pattern), text) is not None
    except BadPattern as error:
        raise Usage(f"'{pattern}' is not a regular expression: {error}") from None
    except TooManySteps as error:
        raise Usage(f"{error}; write a simpler one") from None


def moment_of(text: str, now_ms: int) -> int:
    """A moment as people write it: a time ago (`2h`), a time of today (`12:30`), or a date with or without a time."""
    ago_ms = parse_duration(_AGO.sub(r"\1", text))
    if ago_ms is not None:
        return now_ms - ago_ms
    today = time.localtime(now_ms / 1000)
    if text in _DAYS_BACK:
        day = (today.tm_year, today.tm_mon, today.tm_mday - _DAYS_BACK[text])
        return int(time.mktime((*day, 0, 0, 0, 0, 0, -1)) * 1000)
    for form in _FORMS:
        try:
            return int(time.mktime(time.strptime(text, form)) * 1000)
        except (ValueError, OverflowError):
            continue
    for form in _OF_TODAY:
        try:
            parsed = time.strptime(text, form)
        except ValueError:
            continue
        clock = (parsed.tm_hour, parsed.tm_min, parsed.tm_sec)
        return int(time.mktime((today.tm_year, today.tm_mon, today.tm_mday, *clock, 0, 0, -1)) * 1000)
    raise Usage(f"'{text}' is not a time. Use 2h (ago), 12:30, 2026-07-01 or '2026-07-01 12:30'")


def newest(found: Sequence[T], limit: int, command: str) -> tuple[Sequence[T], str]:
    """The last entries of a list and, if it has more, a note that names the command which shows them."""
    if limit < 1:
        raise Usage("--limit needs a number of at least 1")
    if len(found) <= limit:
        return found, ""
    return found[-limit:], f"Only the newest {limit} of {len(found)}. For all, use {command} with --limit {len(found)}."
