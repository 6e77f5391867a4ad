"""A CIB file in place of a cluster: what `cibadmin -Q` wrote, and scripts change before they send a patch."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

from msgspec.structs import replace

from hashell.client.offline import OfflineClient
from hashell.compat.pacemaker.cluster import LiveCluster
from hashell.compat.pacemaker.documents import parsed, xml_in
from hashell.compat.run import ERROR, INVALID, NOT_CONNECTED, ToolFailed
from hashell.editing.new_names import as_pacemaker_reads
from hashell.files import NotWritten, write_file
from hashell.session.options import Options
from hashell.session.session import Session
from hashelld.answers.times import LastChange
from hashelld.cib.edit import Edit
from hashelld.cib.reasons import heard_nodes
from hashelld.cib.view import ClusterView
from hashelld.cib.xml.document import raise_epoch
from hashelld.cib.xml.status import read_view
from hashelld.cib.xml.tree import Element, XmlRefused, read_tree, text_of
from hashelld.wire.client import Answer, Request


class CibFile:
    """A CIB file as `cibadmin -Q` writes it. It may be a pipe, so it is read only once."""

    def __init__(self, path: str, *, is_shadow: bool = False) -> None:
        self._is_shadow = is_shadow
        self._path = Path(path)
        self._text: str | None = None

    @property
    def is_running(self) -> bool:
        """A file is no cluster."""
        return False

    def view(self) -> ClusterView:
        """The recorded configuration and state."""
        try:
            view = read_view(self._read(), None)
        except XmlRefused as refusal:
            raise ToolFailed(INVALID, f"{self._path}: {refusal}") from None
        return replace(
            view, cib=as_pacemaker_reads(view.cib, view.feature_set), nodes=heard_nodes(view.nodes, view.cib)
        )

    def status(self) -> None:
        """A file has no daemon."""

    def last_change(self) -> LastChange:
        """What the file says of it."""
        names = ("cib-last-written", "update-user", "update-client", "update-origin")
        return LastChange(*(self.document().get(name) or "" for name in names))

    def ask(self, request: Request) -> Answer:
        """A file has no daemon."""
        raise ToolFailed(NOT_CONNECTED, f"{self._path} is a file: {type(request).__name__} needs a cluster")

    def run(self, *words: str) -> None:
        """Run one of hashell's commands on the file."""
        self._as_cluster().run(*words)

    def commit(self, edits: tuple[Edit, ...], command: str = "cibadmin") -> None:
        """Change the file by these edits."""
        self._as_cluster().commit(edits, command)

    def _as_cluster(self) -> LiveCluster:
        self._read()  # To the client, a file that does not exist would be an empty one.
        self.forget()
        client = OfflineClient(str(self._path), is_shadow=self._is_shadow)
        return LiveCluster(Session(client, Options(force=True, yes=True, tells_effects=False)))

    def settle(self, limit_ms: int) -> None:
        """A file never has anything to do."""

    def forget(self) -> None:
        """Read the file again."""
        self._text = None

    def document(self) -> Element:
        """The file's content."""
        try:
            return read_tree(self._read())
        except XmlRefused as refusal:
            raise ToolFailed(INVALID, f"{self._path}: {refusal}") from None

    def change(
        self,
        change: Callable[[Element], None],
        *,
        is_copy: bool = False,
        sets_bans: bool = False,
        is_forced: bool = False,
    ) -> tuple[str, ...]:
        """Change the file, and raise its epoch. A file has no agents."""
        tree = self.document()
        change(tree)
        parsed(tree)
        raise_epoch(tree)
        self._text = text_of(tree)
        try:
            write_file(self._path, self._text)
        except NotWritten as failure:
            raise ToolFailed(ERROR, f"{self._path}: {failure.reason}") from None
        return ()

    def _read(self) -> str:
        if self._text is None:
            try:
                self._text = xml_in(str(self._path))
            except XmlRefused as failure:
                raise ToolFailed(ERROR, f"{self._path}: {failure}") from None
        return self._text
