"""The entry point of `hashell`. It imports almost nothing, because imports are much of what a `check` costs."""

import errno
import os
import sys
import time


_NICENESS = 15
_TURN_S = 8
"""A check's default timeout. One that takes longer is stuck or gets no answer, and all others then begin at once."""
_TURNS = 50
"""After so many others, a check begins in any case."""
_LISTEN_S = 0.02
"""The time in which the check that won a turn begins to listen. It only sets a pace."""


def entry() -> None:
    """Run the program."""
    words = [word for word in sys.argv[1:] if word != "--json"]
    socket, words = (words[1:2], words[2:]) if words[:1] == ["--socket"] else ([], words)
    if words[:1] == ["check"] and sys.platform == "linux":
        _give_way("".join(socket))
    from hashell.start import run_program

    run_program(_load_and_run)


def _load_and_run() -> int:
    from hashell.main import main

    return main()


def _give_way(daemon: str) -> None:
    """Let checks take turns: a monitoring system starts many just when a node has failed.

    A low priority alone does not help where they share a processor quota with the daemon. The check whose turn it is
    listens on an abstract socket. The others connect, and their connections break when it ends.
    """
    from _socket import AF_UNIX, SO_PEERCRED, SOL_SOCKET, socket  # `socket` would double the cost of a waiting check.

    name, niceness = b"\0hashell-check-" + os.fsencode(daemon)[-80:], _NICENESS
    for _ in range(_TURNS):
        try:
            own = socket(AF_UNIX)
            own.settimeout(_TURN_S)
            if own.connect_ex(name):
                own.bind(name)
                own.listen()
                own.detach()
                return
            if memoryview(own.getsockopt(SOL_SOCKET, SO_PEERCRED, 12)).cast("I")[1] not in (0, os.geteuid()):
                return  # Another user must not be able to hold up the monitoring.
            os.nice(niceness)
            niceness = 0
            own.recv(1)
        except ConnectionResetError:
            continue
        except OSError as failure:
            if failure.errno != errno.EADDRINUSE:
                return
            time.sleep(_LISTEN_S)
