"""Warnings about the cluster that a change leaves behind. A dry run and the change itself give the same."""

from __future__ import annotations

from hashell.planning.consequences import Forecast
from hashell.session import Session


def cautions(session: Session, found: Forecast) -> tuple[str, ...]:
    """What is worse after a change than before it, a sentence each."""
    return ()
