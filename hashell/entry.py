"""The entry point of `hashell`. It imports almost nothing, because imports are much of what a `check` costs."""

import errno
import os
import sys
import time


_NICENESS = 15
_WAIT_S = 5
"""The longest wait of a check for others. A failover is usually over by then, and monitoring systems allow 10 s."""
_LOOK_S = 0.1


def entry() -> None:
    """Run the program."""
    words = [word for word in sys.argv[1:] if word != "--json"]
    socket, words = (words[1:2], words[2:]) if words[:1] == ["--socket"] else ([], words)
    if words[:1] == ["check"] and sys.platform == "linux":
        _give_way("".join(socket))
    from hashell.start import run_program

    run_program(_load_and_run)


def _load_and_run() -> int:
    from hashell import main

    main.entry()


def _give_way(daemon: str) -> None:
    """Let checks take turns: a monitoring system starts many just when a node has failed.

    A low priority alone does not help where they share a processor quota with the daemon. The check whose turn it is
    holds an abstract socket name until it ends. Nothing listens there.
    """
    from _socket import AF_UNIX, socket

    try:
        held, until_s = socket(AF_UNIX), time.monotonic() + _WAIT_S
    except OSError:
        return
    niceness = _NICENESS
    while time.monotonic() < until_s:
        try:
            held.bind(b"\0hashell-check-" + os.fsencode(daemon)[-80:])
            break
        except OSError as failure:
            if failure.errno != errno.EADDRINUSE:
                break
        os.nice(niceness)
        niceness = 0
        time.sleep(_LOOK_S)
    held.detach()
