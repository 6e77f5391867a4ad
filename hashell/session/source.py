"""A shadow or a file never looks like the cluster: the prompt, the status and each answer name it."""

from __future__ import annotations

from typing import Final

from msgspec.structs import replace

from hashell.grammar.registry import EVERYWHERE, Command
from hashell.outcomes import Message, Outcome, StatusReport
from hashell.session.session import Session
from hashell.views.render import tell


_UNRELATED: Final = frozenset(
    {EVERYWHERE, "ra", "options", "tools", "script list", "script show", "schema", "completion", "version", "demo"}
)
"""The levels and commands that say nothing about a configuration."""


def source_of(session: Session) -> str:
    """`shadow test` or `file web.crm`; empty for the cluster."""
    client = session.client
    return "" if client.has_cluster else f"{'shadow' if session.shadow or client.software else 'file'} {client.name}"


def with_source(session: Session, command: Command, outcome: Outcome | None) -> Outcome | None:
    """Name the shadow or file in the message of a change, and otherwise on standard error.

    Data on standard output stays as it is, because scripts read it.
    """
    source = source_of(session)
    if not source or not _needs_source(session, command, outcome):
        return outcome
    if session.options.json:
        return replace(outcome, data={**outcome.data, "source": source}) if isinstance(outcome, Message) else outcome
    note = f"this works on the {source}, not on the cluster."
    has_committed = session.running.committed is not None
    if isinstance(outcome, Message):
        if outcome.text and (has_committed or "changed" in outcome.data):
            warnings = (*outcome.warnings, note) if session.options.wait else outcome.warnings
            return replace(outcome, text=f"In the {source}: {outcome.text}", warnings=warnings)
        if not outcome.text and not has_committed:
            return outcome
    tell(f"note: {note}")
    return outcome


def _needs_source(session: Session, command: Command, outcome: Outcome | None) -> bool:
    if isinstance(outcome, StatusReport):
        return "noheaders" in outcome.words
    if command.level == "cib":  # These name their shadow themselves, and `cib commit` does change the cluster.
        return not session.live_client.has_cluster and not session.shadow
    if command.path == "pcs":  # Programs that call pcs read its standard error, too.
        return session.is_interactive
    return _UNRELATED.isdisjoint((command.level, command.path))
