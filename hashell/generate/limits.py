"""The limits that a user can run into, and their page of the manual, hashell-limits(7).

Each limit is a constant beside the code that keeps it, so no command pays for this table. A row names its constant, and
the page takes the amount from there. `tests/limits/` tries every row at its limit and past it.
"""

from __future__ import annotations

from collections.abc import Iterator
from enum import Enum, auto
from importlib import import_module
from typing import Final

import msgspec

from hashell.generate.markdown import page, table


class Unit(Enum):
    """What an amount counts."""

    THINGS = auto()
    BYTES = auto()
    CHARACTERS = auto()
    MILLISECONDS = auto()


class Limit(msgspec.Struct, frozen=True):
    """One row of the table. The texts are Markdown."""

    constant: str
    """The module and the name of the constant that holds the amount."""
    what: str
    past: str
    """What happens past the limit."""
    unit: Unit = Unit.THINGS

    @property
    def amount(self) -> int:
        """The most that is taken."""
        module, _, name = self.constant.rpartition(".")
        return int(getattr(import_module(module), name))

    @property
    def amount_text(self) -> str:
        """The amount with its unit: `32`, `15 MiB`, `4096 characters`."""
        for size, name in _STEPS[self.unit]:
            if self.amount % size == 0:
                return f"{self.amount // size} {name}"
        return str(self.amount)


_STEPS: Final = {
    Unit.THINGS: (),
    Unit.BYTES: ((1 << 20, "MiB"), (1 << 10, "KiB"), (1, "bytes")),
    Unit.CHARACTERS: ((1, "characters"),),
    Unit.MILLISECONDS: ((86_400_000, "days"), (60_000, "min"), (1_000, "s"), (1, "ms")),
}

_KEEPALIVED: Final = "hashell.migration.keepalived"
_NO_IMPORT: Final = "The import is refused."

TOPICS: Final[dict[str, tuple[Limit, ...]]] = {
    "Nodes": (
        Limit("hashelld.config.limits.NODES_MAX", "Nodes of a cluster", "hashelld.toml is refused."),
    ),
    "Configuration": (
        Limit("hashelld.cib.xml.tree.DEPTH_MAX", "Levels of XML elements", "The XML is refused."),
        Limit("hashelld.model.regex.matching.PATTERN_LENGTH_MAX", "A pattern", "The commit is refused.",
              Unit.CHARACTERS),
        Limit("hashelld.model.regex.reading.NESTING_MAX", "Levels of parentheses in a pattern",
              "The commit is refused."),
        Limit("hashelld.model.regex.reading.COPIES_MAX", "Parts of a pattern, with its repetitions written out",
              "The commit is refused."),
        Limit("hashelld.model.regex.matching.STEPS_MAX", "Steps to match a pattern with one name",
              "For a location, planning fails and resources stay as they are. A fencing level is refused."),
        Limit("hashelld.cib.rights.xpath.LENGTH_MAX", "XPath of a role", "The role is refused.", Unit.CHARACTERS),
        Limit("hashelld.cib.rights.xpath.NESTED_MAX", "Parentheses in the XPath of a role", "The role is refused."),
    ),
    "Planning": (
        Limit("hashelld.policy.state.build_items.ITEMS_MAX", "Resources and instances that are planned",
              "Planning fails."),
    ),
    "Agents": (),
    "Connections": (
        Limit("hashell.client.zmtp.MESSAGE_BYTES_MAX", "A message to `hashell`", "The command fails.", Unit.BYTES),
        Limit("hashelld.config.limits.CLIENTS_MAX", "Shells and agents of root, on one node", "The next is refused."),
        Limit("hashelld.config.limits.USER_CLIENTS_MAX", "Shells of any other user", "The next is refused."),
        Limit("hashelld.config.limits.USERS_CLIENTS_MAX", "Shells of all other users together", "The next is refused."),
        Limit("hashelld.core.clients.connections.USER_REQUESTS_MAX", "Waiting requests of a user other than root",
              "The next is refused."),
        Limit("hashell.monitoring.exporter.CONNECTIONS_MAX", "Connections to `metrics --listen`",
              "The address with the most loses its oldest."),
    ),
    "Web service": (
        Limit("hashell.web.server.connections.CONNECTIONS_MAX", "Connections",
              "The address with the most loses its oldest."),
        Limit("hashell.web.server.context.USER_STREAMS_MAX", "Open pages and streams of one user", "Status 503."),
        Limit("hashell.web.server.context.USER_COMMANDS_MAX", "Running commands of one user", "The next is refused."),
    ),
    "Files": (
        Limit("hashelld.config.limits.CONFIG_BYTES_MAX", "hashelld.toml", "The file is refused.", Unit.BYTES),
        Limit("hashelld.config.limits.TOML_DEPTH_MAX", "Levels in hashelld.toml", "The file is refused."),
        Limit("hashelld.config.reading.BYTES_MAX", "Any other file, or standard input", "It is refused.", Unit.BYTES),
        Limit(
            "hashell.client.output.BYTES_MAX", "Output of a program that `hashell` runs, such as ssh",
            "The program is ended, and counts as failed.", Unit.BYTES,
        ),
        Limit(
            "hashelld.model.metadata.METADATA_LENGTH_MAX", "Meta-data of an agent",
            "The agent counts as one without meta-data.", Unit.CHARACTERS,
        ),
        Limit("hashelld.config.limits.PATH_BYTES_MAX", "A path in hashelld.toml", "The file is refused.", Unit.BYTES),
        Limit("hashelld.config.limits.DURATION_MS_MAX", "A time in hashelld.toml", "The file is refused.",
              Unit.MILLISECONDS),
        Limit("hashelld.config.limits.CLUSTER_NAME_BYTES_MAX", "The cluster's name", "hashelld.toml is refused.",
              Unit.BYTES),
        Limit("hashelld.config.limits.ENVIRONMENT_BYTES_MAX", "`[agents] environment`", "hashelld.toml is refused.",
              Unit.BYTES),
    ),
    "Imports": (
        Limit("hashell.migration.account.DEPTH_MAX", "Levels in keepalived.conf or corosync.conf", _NO_IMPORT),
        Limit(f"{_KEEPALIVED}.lines.DEPTH_MAX", "Levels of keepalived's includes, loops and definitions", _NO_IMPORT),
        Limit(f"{_KEEPALIVED}.lines.LINES_MAX", "Lines that these make of keepalived.conf", _NO_IMPORT),
        Limit(f"{_KEEPALIVED}.lines.LENGTH_MAX", "Length of all these lines", _NO_IMPORT, Unit.CHARACTERS),
        Limit(f"{_KEEPALIVED}.files.ALTERNATIVES_MAX", "Alternatives in the braces of one `include`", _NO_IMPORT),
    ),
    "History": (),
}  # fmt: skip
"""The rows, in the order of the page."""

_DESCRIPTION: Final = """\
These limits are fixed. A refusal names the limit and the place, and changes nothing. A duration of more than
1000 years counts as 1000 years."""
_SEE_ALSO: Final = "[hashell(1)](hashell.1.md), [hashelld.toml(5)](hashelld.toml.5.md)"


def limits() -> Iterator[Limit]:
    """All rows."""
    return (limit for rows in TOPICS.values() for limit in rows)


def limits_page() -> str:
    """hashell-limits(7)."""
    rows = (
        ("" if index else topic, limit.what, limit.amount_text, limit.past)
        for topic, of_topic in TOPICS.items()
        for index, limit in enumerate(of_topic)
    )
    heads = ("Topic", "What", "At most", "Past the limit")
    parts = ("## DESCRIPTION", _DESCRIPTION, table(heads, rows), "## SEE ALSO", _SEE_ALSO)
    return page("hashell-limits", 7, "how much a cluster and its programs take, and what happens past that", parts)
