"""A shadow or a file never looks like the cluster: the prompt, the status and each answer name it."""

from __future__ import annotations

from typing import Final

from msgspec.structs import replace

from hashell.grammar.registry import EVERYWHERE, Command
from hashell.outcomes import Message, Outcome, StatusReport
from hashell.session.session import Session
from hashell.views.render import tell


_NOTE: Final = "this works on the {}, not on the cluster."
_UNRELATED: Final = frozenset(
    {EVERYWHERE, "ra", "options", "tools", "script list", "script show", "schema", "completion", "version", "demo"}
)
"""The levels and commands that say nothing about a configuration."""


def source_of(session: Session) -> str:
    """`shadow test` or `file web.crm`; empty for the cluster."""
    client = session.client
    return "" if client.has_cluster else f"{'shadow' if session.shadow or client.software else 'file'} {client.name}"


def with_source(session: Session, command: Command, outcome: Outcome | None) -> Outcome | None:
    """Name the shadow or file in the message of a change, and otherwise on standard error unless the user has.

    Data on standard output stays as it is, because scripts read it.
    """
    source = source_of(session)
    if not source or not _needs_source(session, command, outcome):
        return outcome
    if session.options.json:
        return replace(outcome, data={**outcome.data, "source": source}) if isinstance(outcome, Message) else outcome
    has_committed = session.running.committed is not None
    if isinstance(outcome, Message):
        if outcome.text and (has_committed or "changed" in outcome.data):
            is_warned = session.options.wait and session.options.notes_source
            warnings = (*outcome.warnings, _NOTE.format(source)) if is_warned else outcome.warnings
            return replace(outcome, text=f"In the {source}: {outcome.text}", warnings=warnings)
        if not outcome.text and not has_committed:
            return outcome
    if source != session.options.given_source:
        _note(session)
    return outcome


def note_shadow_of_error(session: Session) -> None:
    """An error such as "no resource 'web'" need not be true of the cluster."""
    is_json = session.options.json or "--json" in session.command_line
    is_exempt = not {"cib", "pcs"}.isdisjoint((session.level, *session.command_line.split()[:2]))  # As for answers.
    if session.shadow and session.options.names_source and not (is_json or is_exempt):
        _note(session)


def _note(session: Session) -> None:
    if session.options.notes_source:
        tell(f"note: {_NOTE.format(source_of(session))}")


def _needs_source(session: Session, command: Command, outcome: Outcome | None) -> bool:
    if isinstance(outcome, StatusReport):
        return "noheaders" in outcome.words
    if command.level == "cib":  # These name their shadow themselves, and `cib commit` does change the cluster.
        return not session.live_client.has_cluster and not session.shadow
    if command.path == "pcs":  # Programs that call pcs read its standard error, too.
        return session.is_interactive
    return _UNRELATED.isdisjoint((command.level, command.path))
