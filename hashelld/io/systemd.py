"""The daemon's systemd unit, and its messages to systemd that it is ready or stopping."""

from __future__ import annotations

import os
import socket
from pathlib import Path
from typing import Final

from hashelld.config.reading import text_in


def notify(state: str) -> None:
    """Send `READY=1` or a similar message. Does nothing without $NOTIFY_SOCKET."""
    path = os.environ.get("NOTIFY_SOCKET", "")
    if not path:
        return
    address = "\0" + path[1:] if path.startswith("@") else path
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM | socket.SOCK_CLOEXEC) as sender:
        try:
            sender.connect(address)
            sender.send(state.encode())
        except OSError:
            return  # The daemon also runs if nobody receives the message.


def config_exit_code(usual: int) -> int:
    """The exit code for a mistake in the daemon's files. The unit asks for one after which systemd does not restart."""
    asked = os.environ.get("HASHELL_CONFIG_EXIT_CODE", "")
    return next((code for code in range(1, 256) if str(code) == asked), usual)


UNIT_FILE: Final = Path(__file__).with_name("hashelld.service")
"""The service as packages install it, for a hashelld in one of systemd's usual folders for programs."""
_START: Final = "ExecStart=hashelld run --config /etc/hashell/hashelld.toml"


def unit_text(program: tuple[str, ...], config: str) -> str:
    """The unit for this program and arguments, and this configuration file, all with absolute paths."""
    before, start, after = text_in(UNIT_FILE).partition(_START)
    assert start, "the service has the line that is replaced"
    return f"{before}ExecStart={' '.join(map(_word, program))} run --config {_word(config)}{after}"


def template_text(program: tuple[str, ...]) -> str:
    """The unit hashelld@.service for this program and arguments, with absolute paths."""
    before, start, after = text_in(UNIT_FILE.with_name("hashelld@.service")).partition("ExecStart=hashelld ")
    assert start, "the template has the line that is replaced"
    return f"{before}ExecStart={' '.join(map(_word, program))} {after}"


def _word(text: str) -> str:
    """Quote one word of a command line, see systemd.syntax(7) and systemd.service(5)."""
    kept = text.replace("\\", "\\\\").replace('"', '\\"').replace("%", "%%").replace("$", "$$")
    return f'"{kept}"' if kept != text or " " in text else text
