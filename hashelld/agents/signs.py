"""Signs of life: what the daemon can watch between two monitors, to learn at once that a resource may have failed."""

from __future__ import annotations

from typing import Final, TypeAlias

import msgspec

from hashelld.model.pattern import pattern


_PID: Final = pattern(r"[1-9][0-9]{0,6}\Z")


class ProcessSign(msgspec.Struct, frozen=True):
    """This process lives."""

    pid: int


Sign: TypeAlias = ProcessSign


def process_sign(output: str, prefix: str) -> ProcessSign | None:
    """The process that an agent names in a line of its output, behind the prefix."""
    named = (line.removeprefix(prefix) for line in output.splitlines() if line.startswith(prefix))
    return next((ProcessSign(int(text)) for text in named if _PID.match(text)), None)
