"""The registry as a table, for the completion files of other shells."""

from __future__ import annotations

from typing import Final

import msgspec

from hashell.grammar.daily import SYNONYMS
from hashell.grammar.kinds import resource_candidates
from hashell.grammar.registry import EVERYWHERE, LEVELS, Command, all_commands


MANY: Final = 99
"""More words than anybody types."""


class Row(msgspec.Struct, frozen=True, kw_only=True):
    """One command."""

    level: str
    name: str
    resources: int = 0
    """The number of words, from the first on, that are names of resources."""

    @property
    def key(self) -> str:
        """The level and name, as typed."""
        return f"{self.level} {self.name}" if self.level else self.name


def rows() -> list[Row]:
    """All commands for the command line, without synonyms and without those that move between the prompt's levels."""
    return [
        Row(
            level="" if one.level == EVERYWHERE else one.level,
            name=one.name,
            resources=_resources(one),
        )
        for one in all_commands()
        if (one.level != EVERYWHERE or one.name == "help") and one.path not in SYNONYMS
    ]


def _resources(command: Command) -> int:
    kinds = [word.kind.offer is resource_candidates for word in command.positionals]
    count = kinds.index(False) if False in kinds else len(kinds)
    is_endless = count == len(kinds) > 0 and command.positionals[-1].is_repeated
    return MANY if is_endless else count


def words_at_top(table: list[Row]) -> list[str]:
    """The levels and commands of the top, without `constraint` and `stonith`: Tab has to complete `con` and `st`."""
    return [*(name for name in levels() if not LEVELS[name].alone), *sorted(row.name for row in table if not row.level)]


def levels() -> dict[str, str]:
    """All levels, with their help."""
    return {name: known.help for name, known in LEVELS.items() if name not in ("", EVERYWHERE)}
