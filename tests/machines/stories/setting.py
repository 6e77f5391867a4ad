"""What a file of stories declares."""

from __future__ import annotations

from collections.abc import Callable

import msgspec

from tests.machines.images import Kind
from tests.machines.lab import Lab


Story = Callable[[Lab], None]


class Setting(msgspec.Struct, frozen=True):
    """A cluster, and its stories. Each story can run alone, and all but the last leave the cluster whole."""

    name: str
    image: Kind
    size: int
    prepare: Story | None
    stories: tuple[Story, ...]
    processors: int = 1
    """Of each machine."""


def name_of(setting: Setting, story: Story) -> str:
    return f"{setting.name}/{story.__name__.replace('_', '-')}"
