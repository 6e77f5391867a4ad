"""Times as people read them: on the clock of this machine."""

from __future__ import annotations

import re
import time
from typing import TYPE_CHECKING, Final


if TYPE_CHECKING:
    from hashell.views.theme import Theme

TO_THE_SECOND: Final = "%Y-%m-%d %H:%M:%S"
"""The one form of a time. It sorts, and `--since` accepts it. The others are its halves."""
DAY: Final = "%Y-%m-%d"
TIME_OF_DAY: Final = "%H:%M:%S"


def local_time(at_ms: int | None, form: str = TO_THE_SECOND) -> str:
    """A time in one of the forms above, or another one of `strftime`; empty if it is not known (0 or None)."""
    return time.strftime(form, time.localtime(at_ms / 1000)) if at_ms else ""


def since(at_ms: int | None) -> str:
    """`since 2027-01-15 08:00:00`; empty if the time is not known."""
    return f"since {local_time(at_ms)}" if at_ms else ""


def not_current(at_ms: int) -> str:
    """The words before the reason why a screen still shows the state of this time."""
    return f"NOT CURRENT: this is the state of {local_time(at_ms, TIME_OF_DAY)}. " if at_ms else "NOT CURRENT: "


def without_today(text: str, now_ms: int) -> str:
    """Shorten today's times in a text to the time of day."""
    today = local_time(now_ms, DAY)
    return re.sub(r"([\d-]{10}) (\d\d:\d\d:\d\d)", lambda found: found[2] if found[1] == today else found[0], text)


def at_briefly(at_ms: int, now_ms: int) -> str:
    """`at 13:05`, `yesterday at 13:05`, or `on 2027-01-15 at 13:05`."""
    day = local_time(at_ms, DAY)
    days = {local_time(now_ms - 86_400_000, DAY): "yesterday ", local_time(now_ms, DAY): ""}
    return f"{days.get(day, f'on {day} ')}at {local_time(at_ms, '%H:%M')}"


def as_shown(text: str, theme: Theme) -> str:
    """A text with times; at a terminal, without today's date."""
    return without_today(text, time.time_ns() // 1_000_000) if theme.is_terminal else text


def since_briefly(at_ms: int, now_ms: int) -> str:
    """`since 13:05 (4 min)`, with the date only if it is not today's; empty if the time is not known."""
    if not at_ms:
        return ""
    day = "" if local_time(at_ms, DAY) == local_time(now_ms, DAY) else f"{local_time(at_ms, DAY)} "
    minutes = (now_ms - at_ms) // 60_000
    units = ((24 * 60, "d"), (60, "h"), (1, "min"))
    span = next((f" ({minutes // size} {unit})" for size, unit in units if minutes >= 2 * size), "")
    return f"since {day}{local_time(at_ms, '%H:%M' if span else TIME_OF_DAY)}{span}"
