"""The entry point of `hashell`. It imports almost nothing, because imports are much of what a `check` costs."""

import os
import sys


_NICENESS = (0, 10, 15)
"""For the first checks that run on a machine at the same time. A single one must answer in time on a busy machine."""
_LOWEST = 19


def entry() -> None:
    """Run the program."""
    words = [word for word in sys.argv[1:] if word != "--json"]
    socket, words = (words[1:2], words[2:]) if words[:1] == ["--socket"] else ([], words)
    if words[:1] == ["check"] and sys.platform == "linux":
        _give_way("".join(socket))
    from hashell import main

    main.entry()


def _give_way(daemon: str) -> None:
    """Lower the priority if other checks are running: a monitoring system starts many just when a node has failed.

    Each holds an abstract socket name until it ends. Nothing listens there, and no check waits for another.
    """
    from _socket import AF_UNIX, socket

    niceness = _LOWEST
    for place in _NICENESS:
        try:
            held = socket(AF_UNIX)
            held.bind(b"\0hashell-check-%d-%s" % (place, os.fsencode(daemon)[-80:]))
        except OSError:
            continue
        held.detach()
        niceness = place
        break
    os.nice(niceness)
