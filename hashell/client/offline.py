"""A CIB file in place of a cluster: read on request, replaced atomically by a commit.

The status comes from the file's status section. Without one, all nodes count as online and all resources as stopped.
"""

from __future__ import annotations

import os
import time
from collections.abc import Callable, Iterator
from typing import Final

import msgspec

from hashell.client.offline_commit import Known, locked
from hashell.errors import Refused
from hashell.files import PRIVATE, Writing, read_file, write_file
from hashell.problems import problems_of
from hashelld.cib.diagnostic import all_rendered, errors, render
from hashelld.cib.document import Cib
from hashelld.cib.view import ClusterView, NodeView
from hashelld.cib.xml.tree import Element, XmlRefused
from hashelld.config.reading import BYTES_MAX
from hashelld.model.history import NodeStatus
from hashelld.model.ids import NO_EPOCH, NodeId, Version
from hashelld.wire import client as wire


SETTLED_NS: Final = 1_000_000_000
"""A file's modification time is coarse: two changes within this time may have the same one."""
NO_DIGEST: Final = ""
"""A file has no replicas to compare it with."""


class _Read(msgspec.Struct, frozen=True):
    """The content that was read last, and the file's stamp at that time."""

    stamp: tuple[int, ...] | None
    version: Version
    cib: Cib
    root: Element | None
    """The XML tree, if the file is CIB XML."""


class OfflineClient:
    """The client of a file. FILE.crm is in the configure language, any other is CIB XML. A missing file is empty.

    `tell` is called once with what was changed to read the file, or is unknown in it. With `is_shadow`, each commit
    raises the file's epoch: programs compare it with the cluster's.
    """

    def __init__(
        self, path: str, tell: Callable[[tuple[str, ...]], None] | None = None, *, is_shadow: bool = False
    ) -> None:
        self._path = path
        self._is_shadow = is_shadow
        self._tell = tell
        self._known = Known()
        self._last: _Read | None = None

    @property
    def name(self) -> str:
        """The name for the prompt: that of the file."""
        name = os.path.basename(self._path)  # noqa: PTH119 - pathlib would cost start-up time
        return name.partition(".")[2] if self._is_shadow else name

    @property
    def has_cluster(self) -> bool:
        """Does a cluster carry out what is committed?"""
        return False

    @property
    def software(self) -> str:
        """What answers."""
        return ""

    @property
    def socket(self) -> str:
        """Empty: a file has no daemon."""
        return ""

    def refusal(self, level: str, command: str) -> str:
        """Empty: every command can work here."""
        return ""

    def daemon_pid(self) -> int | None:
        """None: a file has no daemon."""
        return None

    def another(self) -> OfflineClient:
        """A second client of the same file, for another thread."""
        return OfflineClient(self._path, is_shadow=self._is_shadow)

    def ask(self, request: wire.Request, timeout_ms: int = 10_000) -> wire.Answer:
        """Answer from the file."""
        match request:
            case wire.GetCib():
                found = self._read()
                return wire.CibIs(found.version, NO_DIGEST, found.cib)
            case wire.GetStatus():
                return self._status()
            case wire.MakeCommit():
                return self._commit(request)
            case wire.GetHistory():
                return wire.HistoryIs(())
            case _:
                return wire.Refused("offline", f"{self._path} is a file, not a cluster: this command is not possible.")

    def events(self, timeout_ms: int) -> Iterator[wire.Changed | None]:
        """Check regularly whether the file was changed."""
        before = self._version()
        while True:
            time.sleep(timeout_ms / 1000)
            now = self._version()
            yield wire.Changed("cib") if now != before else None
            before = now

    def close(self) -> None:
        """Nothing is kept open."""

    def _status(self) -> wire.StatusIs:
        found = self._read()
        status = None if found.root is None else found.root.child("status")
        if found.root is not None and status is not None and status.child("node_state") is not None:
            from hashelld.cib.xml.status import view_of

            return self._recorded(found.version, view_of(found.root, found.cib, time.time_ns() // 1_000_000))
        nodes, total = found.cib.nodes, len(found.cib.nodes)
        return wire.StatusIs(
            cluster="",
            node=NodeId(""),
            dc=None,
            epoch=NO_EPOCH,
            phase="idle",
            version=found.version,
            quorum=wire.QuorumStatus(has_quorum=True, votes=total, total=total, reason="a file has no votes"),
            links=(),
            nodes=tuple(NodeView(node=node.id, online=True, status=NodeStatus(node=node.id)) for node in nodes),
            notices=(f"{self._path} is a file without status: all nodes count as online, all resources as stopped",),
        )

    def _recorded(self, version: Version, view: ClusterView) -> wire.StatusIs:
        """The status from the file's status section."""
        votes = sum(node.online for node in view.nodes if not node.is_remote)
        total = sum(not node.is_remote for node in view.nodes)
        has_quorum = view.has_quorum
        return wire.StatusIs(
            cluster="",
            node=NodeId(""),
            dc=view.dc,
            epoch=NO_EPOCH,
            phase="idle",
            version=version,
            quorum=wire.QuorumStatus(has_quorum=has_quorum, votes=votes, total=total, reason="as the file says"),
            links=(),
            nodes=view.nodes,
            notices=(f"{self._path} is a file: this is the recorded status",),
            wall_ms=view.now_ms,
            view=msgspec.structs.replace(view, cib=Cib(), nodes=()),
        )

    def _commit(self, request: wire.MakeCommit) -> wire.Committed | wire.Conflict | wire.Refused:
        with locked(os.path.dirname(os.path.realpath(self._path))):  # noqa: PTH120 - as above
            self._last = None  # Read the file again: the cached copy may lack a change that the stamp does not show.
            found = self._read()
            after = self._known.result(request, found.version, found.cib, self._path)
            return wire.Committed(self._write(after)) if isinstance(after, Cib) else after

    def _text(self) -> str | None:
        """The file's content; None if there is no file."""
        return read_file(self._path) if os.path.exists(self._path) else None

    def _read(self) -> _Read:
        stamp = self._stamp()
        if stamp is not None and self._last is not None and self._last.stamp == stamp:
            return self._last
        version = self._version()  # Before the text, so that a commit notices a write in between.
        text = self._text() or ""
        cib, root = self._parsed(text) if text.strip() else (Cib(), None)
        self._known.add(version, cib)
        self._last = _Read(stamp, version, cib, root)
        return self._last

    def _stamp(self) -> tuple[int, ...] | None:
        """Identifies the file's content; None if the file changed so recently that it could change again unnoticed."""
        found = self._stat()
        if found is None:
            return None
        is_settled = time.time_ns() - found.st_mtime_ns > SETTLED_NS
        return (found.st_ino, found.st_size, found.st_mtime_ns, found.st_ctime_ns) if is_settled else None

    def _version(self) -> Version:
        """The time of the last change: it increases, and shows whether somebody else wrote the file."""
        state = self._stat()
        return Version(NO_EPOCH, 0 if state is None else state.st_mtime_ns)

    def _stat(self) -> os.stat_result | None:
        """None if there is no such file yet."""
        try:
            return os.stat(self._path)  # noqa: PTH116 - pathlib would cost start-up time
        except FileNotFoundError:
            return None
        except OSError as error:
            raise Refused(f"{self._path}: {error.strerror}") from None

    def _parsed(self, text: str) -> tuple[Cib, Element | None]:
        """The configuration in a text, with the XML tree if it is XML.

        Only the modules that read the file's language are imported.
        """
        if self._is_language:
            from hashell.editing.new_names import as_pacemaker_reads
            from hashell.language.lower import read_cib

            cib, found = read_cib(text)
            if wrong := errors(found):
                said = "\n".join((f"{self._path}:", *all_rendered(wrong, lambda one: render(one, text))))
                raise Refused(said, problems=problems_of(wrong, text, self._path))
            return as_pacemaker_reads(cib), None
        from hashell.editing.opening import opened
        from hashelld.cib.xml.document import read_any

        try:
            file = opened(text, read_any)
        except XmlRefused as refusal:
            raise Refused(f"{self._path}: {refusal}", code="bad-xml", file=self._path, line=refusal.line) from None
        if file.notes and self._tell is not None:
            self._tell(tuple([f"{self._path}: {note}" for note in file.notes]))
            self._tell = None
        return file.cib, file.root

    @property
    def _is_language(self) -> bool:
        return self._path.endswith(".crm") and not self._is_shadow

    def _formatted(self, cib: Cib) -> str:
        if self._is_language:
            from hashell.language.format import format_cib

            return format_cib(cib)
        from hashell.editing.upgrade.schema import fitted
        from hashelld.cib.xml.document import document_of, raise_epoch, write_document
        from hashelld.cib.xml.write import XmlImpossible, write_xml

        before = None if self._last is None else self._last.root
        try:
            if before is None or before.tag != "cib":
                return write_xml(cib)
            if self._is_shadow:
                raise_epoch(before)
            return write_document(fitted(document_of(before, cib)))
        except XmlImpossible as impossible:
            raise Refused(f"{self._path}: {impossible}") from None

    def _write(self, cib: Cib) -> Version:
        text = self._formatted(cib)
        if len(text.encode(errors="replace")) > BYTES_MAX:
            raise Refused(f"{self._path} was not changed: it would be longer than {BYTES_MAX} bytes, and unreadable.")
        write_file(self._path, text, Writing.REPLACE, mode=PRIVATE, is_versioned=True)
        version = self._version()
        self._known.add(version, cib)
        return version
