"""hashelld in which SIGUSR2 raises an exception, as a bug would."""

from __future__ import annotations

import signal
import sys

from hashelld.cli import main


def _crash(*_: object) -> None:
    raise RuntimeError("a bug")


if __name__ == "__main__":
    signal.signal(signal.SIGUSR2, _crash)
    sys.exit(main(sys.argv[1:]))
