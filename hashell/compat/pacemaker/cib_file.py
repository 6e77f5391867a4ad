"""A CIB file in place of a cluster: what `cibadmin -Q` wrote, and scripts change before they send a patch."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

from hashell.compat.pacemaker.documents import parsed
from hashell.compat.run import ERROR, INVALID, NOT_CONNECTED, ToolFailed
from hashell.files import NotWritten, write_file
from hashelld.answers.times import LastChange
from hashelld.cib.view import ClusterView
from hashelld.cib.xml.status import read_view
from hashelld.cib.xml.tree import Element, XmlRefused, read_tree, text_of
from hashelld.wire.client import Answer, Request


class CibFile:
    """A CIB file as `cibadmin -Q` writes it. It may be a pipe, so it is read only once."""

    def __init__(self, path: str) -> None:
        self._path = Path(path)
        self._text: str | None = None

    def view(self) -> ClusterView:
        """The recorded configuration and state."""
        try:
            return read_view(self._read(), None)
        except XmlRefused as refusal:
            raise ToolFailed(INVALID, f"{self._path}: {refusal}") from None

    def status(self) -> None:
        """A file has no daemon."""

    def last_change(self) -> LastChange:
        """What the file says of it."""
        names = ("cib-last-written", "update-user", "update-client", "update-origin")
        return LastChange(*(self.document().get(name) or "" for name in names))

    def ask(self, request: Request) -> Answer:
        """A file has no daemon."""
        raise ToolFailed(NOT_CONNECTED, f"{self._path} is a file: {type(request).__name__} needs a cluster")

    def run(self, line: str) -> None:
        """A file is changed with hashell itself."""
        raise ToolFailed(NOT_CONNECTED, f"{self._path} is a file: use hashell --cib {self._path} {line}")

    def settle(self) -> None:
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

    def change(self, change: Callable[[Element], None]) -> None:
        """Change the file, and raise its epoch."""
        tree = self.document()
        change(tree)
        parsed(tree)
        tree.attributes |= {"epoch": str(int(tree.attributes.get("epoch") or 0) + 1), "num_updates": "0"}
        self._text = text_of(tree)
        try:
            write_file(self._path, self._text)
        except NotWritten as failure:
            raise ToolFailed(ERROR, f"{self._path}: {failure.reason}") from None

    def _read(self) -> str:
        if self._text is None:
            try:
                self._text = self._path.read_text(encoding="utf-8")
            except (OSError, UnicodeDecodeError) as failure:
                raise ToolFailed(ERROR, f"{self._path}: {failure}") from None
        return self._text
