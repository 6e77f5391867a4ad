"""What keeps a command from its effect."""

from __future__ import annotations

import msgspec


class Obstacle(msgspec.Struct, frozen=True):
    """One thing that is in the way, and the command that ends it or, if no command safely does, tells more."""

    kind: str
    object: str
    """The resource, node, constraint, ticket or property; empty for the cluster."""
    text: str
    command: str

    def __str__(self) -> str:
        return f"{self.text}: {self.command}"
