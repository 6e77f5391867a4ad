"""The options with which ssh runs a command of ours, whatever the user's settings say for a login by hand."""

from __future__ import annotations

from typing import Final


SSH: Final = "ssh"
_ALWAYS: Final = ("RequestTTY=no", "RemoteCommand=none", "ClearAllForwardings=yes")
"""A terminal would change the bytes and never end the input. A forwarded port may be taken by another login."""
_NEWER: Final = ("ForkAfterAuthentication=no", "StdinNull=no", "SessionType=default")
"""OpenSSH knows them since 8.7. IgnoreUnknown is no way out: it would replace the user's own list."""


def ssh_options(*more: str, is_old: bool = False) -> tuple[str, ...]:
    """The words between `ssh` and the destination. `is_old`: for an ssh of which `is_too_old` was true."""
    options = (*_ALWAYS, *(() if is_old else _NEWER), *more)
    return ("-T", *(word for option in options for word in ("-o", option)), "--")


def is_too_old(errors: str) -> bool:
    """Has ssh refused one of the newer options? Then it has not connected, and can be called again without them."""
    return f"line 0: bad configuration option: {_NEWER[0].partition('=')[0].lower()}" in errors.lower()


def age_question() -> tuple[str, ...]:
    """The words after `ssh` that ask for `is_too_old`, without a login."""
    return ("-o", _NEWER[0], "-V")


def key_copying(destination: str) -> tuple[str, ...]:
    """The command that asks for a password on the terminal, and lets this user's key log in from then on."""
    return ("ssh-copy-id", *(word for option in (*_ALWAYS, "ConnectTimeout=5") for word in ("-o", option)), destination)


def hashell_line(option: str) -> str:
    """The line that starts the hashell of a login, to talk to it. It means the same to sh, csh and fish."""
    return f"""sh -c 'PATH="$PATH:/usr/local/bin:$HOME/.local/bin"; exec hashell {option} 2>&1'"""
