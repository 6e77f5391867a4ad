"""Signs a user in by name and password: asks the program that may check them (`passwords.py`)."""

from __future__ import annotations

from socket import AF_UNIX, SHUT_WR, SOCK_STREAM, socket
from typing import Final

import msgspec

from hashell.errors import Refused
from hashell.web.access.values import BYTES_MAX, SOCKET, SignedIn, SignIn
from hashelld.config.reading import all_of
from hashelld.wire.undecodable import UNDECODABLE


LIMIT_S: Final = 60.0
"""PAM may ask a directory elsewhere."""


def token_for(user: str, password: str, address: str, path: str = SOCKET) -> str:
    """An access token of this user; `Refused` says why there is none. This may take some seconds."""
    asked = msgspec.json.encode(SignIn(user=user, password=password, address=address))
    if len(asked) > BYTES_MAX:
        raise Refused(f"The name or the password is too long: a sign-in has at most {BYTES_MAX} bytes.")
    with socket(AF_UNIX, SOCK_STREAM) as connection:
        connection.settimeout(LIMIT_S)
        try:
            connection.connect(path)
            connection.sendall(asked)
            connection.shutdown(SHUT_WR)
            found = msgspec.json.decode(all_of(connection.recv), type=SignedIn)
        except (OSError, *UNDECODABLE):
            raise Refused(
                "Passwords cannot be checked on this node (systemctl status hashell-sign-in.socket). "
                "Sign in with a link: run hashell web link."
            ) from None
    if not found.token:
        raise Refused(found.refusal)
    return found.token
