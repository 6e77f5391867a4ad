"""Tells the user how to go on after Ctrl-C."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager, suppress

from hashell.session.session import Session


@contextmanager
def repeatable(session: Session) -> Iterator[None]:
    """Around a command that does only what is missing when it is given again."""
    try:
        yield
    except KeyboardInterrupt:
        with suppress(OSError):
            session.progress.warn(
                "Interrupted. To continue, run the same command again: it does what is still missing."
            )
        raise
