"""Reads the tickets of a booth.conf."""

from __future__ import annotations

import re
from typing import Final

import msgspec


_DEFAULTS: Final = "__defaults__"
_SETTING: Final = re.compile(r"""\s*(ticket|mode|acquire-after)\s*=\s*["']?([^\s"'#]+)""")


class BoothTicket(msgspec.Struct):
    """What the file says about one ticket."""

    is_manual: bool = False
    has_delay: bool = False
    """After it has expired, the other site waits (`acquire-after`). booth does not take this from `__defaults__`."""


def tickets_in(text: str) -> dict[str, BoothTicket]:
    """The tickets by their names."""
    ticket = defaults = BoothTicket()
    tickets: dict[str, BoothTicket] = {}
    for key, value in (found.groups() for line in text.split("\n") if (found := _SETTING.match(line))):
        if key == "mode":
            ticket.is_manual = value.lower() == "manual"
        elif key == "acquire-after":
            ticket.has_delay = value.rstrip("ms").strip("0") != ""
        elif value == _DEFAULTS:
            ticket = defaults
        else:
            ticket = tickets[value] = BoothTicket(is_manual=defaults.is_manual)
    return tickets
