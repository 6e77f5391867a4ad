"""Counts in messages: `1 node`, `3 nodes`, `once`, `3 times`."""

from __future__ import annotations


def counted(count: int, thing: str) -> str:
    """How many things; `thing` is one of them, and its plural ends in s."""
    return f"{count} {thing}{'' if count == 1 else 's'}"


def times(count: int) -> str:
    """How often."""
    return "once" if count == 1 else f"{count} times"
