"""An event, and its line of text. Pure."""

from __future__ import annotations

from typing import Final

import msgspec

from hashell.views.layout import one_line
from hashell.views.theme import Style, Theme
from hashell.views.times import TIME_OF_DAY, local_time


KIND_WIDTH: Final = 9


class Event(msgspec.Struct, frozen=True, kw_only=True):
    """Something that happened. `what` and `text` are for programs; people read `kind` and `told`."""

    at_ms: int
    """Wall clock."""
    what: str
    """The kind of a log entry (commit…) or an incident (outage…), operation, or of a change: quorum, dc, node,
    takeover, resource, action, blocked, notice.
    """
    about: str = ""
    """A node's or resource's name, a version, an action's label."""
    text: str
    is_bad: bool = False
    kind: str
    """`what` in a word or two."""
    told: str
    """What happened, as a sentence."""
    names: tuple[str, ...] = ()
    """The resources, nodes and other objects that it concerns."""
    is_routine: bool = False
    """A probe, monitor or notification that went well. People see it only if they ask for it."""


def line_of(event: Event, theme: Theme) -> str:
    """`12:31:07  node      node2 is offline`."""
    moment = local_time(event.at_ms, TIME_OF_DAY) or "--:--:--"
    told = theme.paint(one_line(event.told), Style.BAD if event.is_bad else Style.PLAIN)
    return f"{theme.paint(moment, Style.DIM)}  {event.kind:<{KIND_WIDTH}} {told}"
