"""The failure to work out what follows from a configuration."""

from __future__ import annotations


class Unplannable(Exception):
    """A plan, or other work on a configuration, has failed or was ended. The text says why: `it took more than 60s`."""
