"""Users' text in files that have no way to quote it. What such a file would read as something else is refused."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Final

import msgspec

from hashell.migration.notices import Messages


class Place(msgspec.Struct, frozen=True):
    """A place in a file. `special` matches what is not taken literally there; nor is a character that is invisible."""

    file: str
    special: str

    def obstacle(self, text: str) -> str:
        """The first part of a text that cannot stand here; empty if all of it can."""
        found = re.search(self.special, text)
        return found[0] if found else next((sign for sign in text if not sign.isprintable()), "")

    def takes(self, owner: str, values: Mapping[str, str], messages: Messages) -> bool:
        """Can all these values stand here? Each other one is an error, which does not repeat it: it may be secret."""
        obstacles = {name: found for name, value in values.items() if (found := self.obstacle(value))}
        for name, found in obstacles.items():
            messages.error(owner, f"{name} contains {found!r}, which {self.file} cannot quote: change the value")
        return not obstacles


KEEPALIVED_WORD: Final = Place("keepalived.conf", r"""[ {}"'#!\\$]|\A[@~]""")
KEEPALIVED_STRING: Final = Place("keepalived.conf", r'["\\]|\$\{?_|(?<!\S)[{}](?!\S)')
"""Between double quotes. keepalived reads a single brace, and its own variables such as `$_PWD`, also there."""
HARESOURCES_WORD: Final = Place("haresources", r"""[ #;&|<>$`'"\\*?\[\]{}()!~]|::|\A:|:\Z""")
"""Heartbeat's scripts pass these words through a shell without quotes, and divide them at `::`."""
FILE_NAME: Final = Place("haresources", rf"{HARESOURCES_WORD.special}|/|\A\.\.?\Z")
"""A word of haresources that also names a file."""
VARIABLE: Final = Place("the name of a shell variable", r"[^A-Za-z0-9_]")
HA_CF_WORD: Final = Place("ha.cf", r"[ #,]")
HA_CF_ARGUMENT: Final = Place("ha.cf", r"[ #]")
HA_CF_REST: Final = Place("ha.cf", r"#")
"""The last argument of a fencing device takes the rest of its line."""
COROSYNC_VALUE: Final = Place("corosync.conf", r"[{}]|\A | \Z")


def check_lines(file: str, text: str, bytes_max: int, messages: Messages) -> None:
    """Refuse a line that its reader would cut: the rest of it would be read as another line."""
    for line in text.split("\n"):
        if len(line.encode()) > bytes_max:
            messages.error(
                file, f"the line '{line.split()[0][:20]} …' has more than {bytes_max} bytes: shorten its values"
            )
