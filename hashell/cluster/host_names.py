"""Looks up host names, without waiting long for a name server that does not answer."""

from __future__ import annotations

import socket
import threading
from typing import Final

from hashelld.model.addresses.hosts import is_address


LIMIT_S: Final = 3.0
"""The system itself waits for ten seconds or more, for each name."""


def address_of(name: str, limit_s: float = LIMIT_S) -> str:
    """The address that this machine knows for a name; empty if it knows none."""
    if name.replace(".", "").isdecimal() and not is_address(name):
        return ""  # The resolver would read 104 as 0.0.0.104.
    found: list[str] = []
    lookup = threading.Thread(target=_look_up, args=(name, found), name="hashell-lookup", daemon=True)
    lookup.start()
    lookup.join(limit_s)
    return found[0] if found else ""


def reachable_address_of(name: str, limit_s: float = LIMIT_S) -> str:
    """The same, unless only the host itself can reach that address (127.0.1.1 in Debian's /etc/hosts)."""
    found = address_of(name, limit_s)
    return "" if found.startswith("127.") or found == "::1" else found


def address_towards(peer: str) -> str:
    """The address of this machine from which it reaches another; empty if it has no route. Nothing is sent."""
    try:
        with socket.socket(socket.AF_INET6 if ":" in peer else socket.AF_INET, socket.SOCK_DGRAM) as unused:
            unused.connect((peer, 9))
            return str(unused.getsockname()[0])
    except OSError:
        return ""


def _look_up(name: str, addresses: list[str]) -> None:
    try:
        addresses.append(str(socket.getaddrinfo(name, None, type=socket.SOCK_STREAM)[0][4][0]))
    except (OSError, UnicodeError):
        return
