"""Where the tools get their answers: from the cluster, or from the CIB file that the variable CIB_file names."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Final, Protocol, TypeVar

from msgspec.structs import replace

from hashell.compat.run import ERROR, NOT_CONNECTED, TIMED_OUT, ToolFailed
from hashell.errors import HashellError, TimedOut, Unreachable
from hashell.grammar.words import join
from hashell.session.intent import Intent
from hashell.session.session import Session
from hashelld.answers.roles import with_first_monitors
from hashelld.answers.times import LastChange, last_change
from hashelld.cib.edit import Edit
from hashelld.cib.view import ClusterView
from hashelld.wire.client import Answer, GetHistory, HistoryIs, Request, StatusIs


if TYPE_CHECKING:
    from hashelld.cib.xml.tree import Element


_T = TypeVar("_T")
_ENTRIES: Final = 100
"""Among so many entries of the log, the last change is looked for."""


class Cluster(Protocol):
    """A cluster, or a file in place of one. The methods raise `ToolFailed`."""

    @property
    def is_running(self) -> bool:
        """Is this the cluster itself, and not a file or a shadow?"""

    def view(self) -> ClusterView:
        """The configuration and the state."""

    def document(self) -> Element:
        """The same as a `<cib>`."""

    def change(
        self,
        change: Callable[[Element], None],
        *,
        is_copy: bool = False,
        sets_bans: bool = False,
        is_forced: bool = False,
    ) -> tuple[str, ...]:
        """Change the configuration as this function changes the `<cib>`. Returns notes for the user.

        With `is_copy`, the change comes from an earlier copy: what agents have written stays as it is.
        With `sets_bans`, it may add and change DRBD's bans all the same.
        With `is_forced`, it may bring in what hashelld refuses to run, and get a node fenced.
        """

    def commit(self, edits: tuple[Edit, ...], command: str = "cibadmin") -> None:
        """Change the configuration by these edits. The history names the command."""

    def status(self) -> StatusIs | None:
        """What the daemon reports; None for a file."""

    def last_change(self) -> LastChange:
        """When the configuration was changed last, and by whom."""

    def ask(self, request: Request) -> Answer:
        """Send another request to the daemon."""

    def run(self, *words: str) -> None:
        """Run one of hashell's commands."""

    def settle(self, limit_ms: int) -> None:
        """Wait until the cluster has nothing to do."""

    def forget(self) -> None:
        """Ask again for everything that was answered."""


class LiveCluster:
    """The cluster that the local daemon belongs to."""

    def __init__(self, session: Session) -> None:
        self.session = session

    @property
    def is_running(self) -> bool:
        """Is this the cluster itself, and not a shadow?"""
        return self.session.client.has_cluster

    def view(self) -> ClusterView:
        """The configuration and the state."""
        view = _answered(self.session.view)
        return replace(view, nodes=with_first_monitors(view.nodes, self.status().under_way))

    def status(self) -> StatusIs:
        """What the daemon reports."""
        return _answered(self.session.status)

    def last_change(self) -> LastChange:
        """The newest commit. A user who may not read the history does not see it."""
        try:
            answer = self.ask(GetHistory(_ENTRIES, with_agents=True))
        except ToolFailed:
            return LastChange()
        entries = answer.entries if isinstance(answer, HistoryIs) else ()
        return last_change((entry.at_ms, entry.author) for entry in reversed(entries))

    def ask(self, request: Request) -> Answer:
        """Send another request to the daemon."""
        return _answered(lambda: self.session.ask(request))

    def run(self, *words: str) -> None:
        """Run one of hashell's commands."""
        from hashell.run import run_line

        _answered(lambda: run_line(self.session, join(list(words))), late=TIMED_OUT)

    def settle(self, limit_ms: int) -> None:
        """Wait until the cluster has nothing to do."""
        from hashell.planning.waiting.wait import settle_all

        if self.session.client.has_cluster:
            _answered(lambda: settle_all(self.session, timeout_ms=limit_ms), late=TIMED_OUT)

    def forget(self) -> None:
        """Ask the daemon again from now on."""
        self.session.forget()

    def document(self) -> Element:
        """The configuration and the state as Pacemaker would write them."""
        from hashell.compat.pacemaker.documents import document_of  # XML is slow to import; most tools do without.

        view = self.view()
        shown = replace(view, cib=self.session.as_tools_show(view.cib))
        return document_of(shown, self.session.applied().version.serial)

    def change(
        self,
        change: Callable[[Element], None],
        *,
        is_copy: bool = False,
        sets_bans: bool = False,
        is_forced: bool = False,
    ) -> tuple[str, ...]:
        """Commit what the function changes in the `<cib>`."""
        from hashell.compat.pacemaker.documents import as_stored, parsed
        from hashell.configuration.changes import with_agents_values, with_left_behind, with_members
        from hashell.configuration.checks import check_supported
        from hashelld.cib.diff import difference

        tree, session = self.document(), self.session
        change(tree)
        before, after = session.applied().cib, _answered(lambda: as_stored(session, parsed(tree)))
        notes: tuple[str, ...] = ()
        if is_copy:
            after, notes = _answered(
                lambda: with_agents_values(session, before, with_members(session, before, after), sets_bans=sets_bans)
            )
        if session.client.software:
            after, held = with_left_behind(session, before, after)
            notes += held
        notes += _answered(lambda: check_supported(session, before, after, is_forced=is_forced))
        self.commit(difference(before, after), is_forced=is_forced)
        return notes

    def commit(self, edits: tuple[Edit, ...], command: str = "cibadmin", *, is_forced: bool = False) -> None:
        """Change the configuration by these edits. The history names the command."""
        from hashell.configuration.gate.fencing import to_confirm

        if not is_forced and (warning := _answered(lambda: to_confirm(self.session, Intent(edits=edits)))):
            _answered(lambda: self.session.confirm(f"{warning} Do it anyway?"))
        self.session.command_line = self.session.command_line or command
        _answered(lambda: self.session.commit(edits))


def _answered(ask: Callable[[], _T], late: int | None = None) -> _T:
    """`late` is the exit code for a wait that takes too long; without it, the daemon counts as not connected."""
    try:
        return ask()
    except (Unreachable, TimedOut) as silence:
        if late is not None and isinstance(silence, TimedOut):
            raise ToolFailed(late, str(silence)) from None
        raise ToolFailed(NOT_CONNECTED, f"Transport endpoint is not connected: {silence}") from None
    except HashellError as refusal:
        raise ToolFailed(ERROR, str(refusal)) from None
