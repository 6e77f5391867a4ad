"""What `crm_ticket` and `crm_simulate` do differently when booth calls them."""

from __future__ import annotations

import syslog
from contextlib import suppress
from pathlib import Path
from typing import Final

from hashell.configuration.booth_conf import tickets_in
from hashelld.config.reading import content_of
from hashelld.model.number import is_number


FOLDER: Final = Path("/etc/booth")
OWNER, EXPIRES, TERM = "owner", "expires", "term"
"""The attributes that boothd writes with every grant and revocation."""
HANDLER_VARIABLE: Final = "BOOTH_TICKET"
"""boothd sets it for a `before-acquire-handler`."""
_ROUNDING_S: Final = 2


def is_without_end(ticket: str, expires: str, now_s: int, folder: Path = FOLDER) -> bool:
    """Is this a grant of a ticket with `mode = manual`, which never expires?

    boothd writes an `expires` for it all the same, with a time that is over. So does the call for an ordinary ticket
    that comes too late, and that one must not count. Only booth's configuration tells the two apart.
    """
    if not is_number(expires) or int(expires) > now_s + _ROUNDING_S:
        return False
    definitions = []
    for path in filter(Path.is_file, folder.glob("*.conf")):
        with suppress(OSError):
            definitions.append(tickets_in(content_of(path).decode(errors="replace")).get(ticket))
    return {one.is_manual for one in definitions if one} == {True}


def log_failure(text: str) -> None:
    """Write to the system's log: boothd discards what `crm_ticket` prints, and reports success to its own user."""
    syslog.openlog("crm_ticket", facility=syslog.LOG_DAEMON)
    syslog.syslog(syslog.LOG_ERR, ascii(text)[1:-1])
