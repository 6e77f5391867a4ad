"""A new quorum disk: what it holds, whether it may be formatted, and whether all nodes share it."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final

from hashell.cluster.backup.disk import content_at, creation, image_in, is_written_to
from hashell.cluster.machines import machines_of
from hashell.cluster.ssh.answer import Answer, error_of
from hashell.cluster.ssh.at_once import on_each
from hashell.cluster.ssh.runner import read_here
from hashell.cluster.ssh.script import Script
from hashell.errors import Refused
from hashell.session.session import Session
from hashelld.config.values import DaemonConfig
from hashelld.model.duration import format_duration
from hashelld.model.wording import listed
from hashelld.wire.log import DISK, Electorate
from hashelld.wire.sector import INTERVAL_MS


READ_S: Final = 20.0
"""A disk that hangs must not hold up the command."""
_HERE: Final = ""


class NewDisk:
    """What is at a path of this node."""

    def __init__(self, session: Session, path: str) -> None:
        """`Refused` if it cannot be read."""
        self._session, self._path = session, path
        with session.progress.waiting(f"reading {path}"):
            self._content = self._read(_HERE)
        self.image = image_in(self._content)

    def _read(self, way: str, path: str = "", node: str = "") -> bytes:
        path = path or self._path

        def read(place: str, script: Script) -> Answer:
            if place == _HERE:
                return read_here(self._session.probes, script, limit_s=READ_S)
            return machines_of(self._session).runner().read(place, script, limit_s=READ_S)

        try:
            return content_at(read, way, path)
        except Refused as refusal:
            where = f" on {node}" if node else ""
            raise Refused(f"{path} cannot be the quorum disk{where}: {refusal}") from None

    def votes_in(self, electorate: Electorate) -> bool:
        """Is this the disk that the cluster has?"""
        return self.image is not None and electorate.arbiter == DISK + self.image.header.uuid

    def is_ready(self, cluster: str, nodes: int, *, is_named: bool) -> bool:
        """Can it be used as it is? `is_named`: by hashelld.toml, so that the nodes may have written to it already."""
        image = self.image
        if image is None or image.header.cluster not in ("", cluster) or image.header.places < nodes:
            return False
        used_by = {one.cluster.rpartition("-")[0] if one else None for one in image.sectors if not one or one.node}
        return not used_by or (is_named and used_by == {cluster})

    def table(self, *, is_ready: bool) -> dict[str, object]:
        """The keys of [quorum.disk]. A disk that is ready has its timers on it."""
        if not is_ready or self.image is None:
            return {"path": self._path}
        header = self.image.header
        return {"path": self._path, "interval": format_duration(header.interval_ms), "tko": header.tko}

    def question(self) -> str:
        """What the user has to agree to before it is formatted; `Refused` if a cluster uses it."""
        if not any(self._content):
            return ""
        interval_ms = INTERVAL_MS if self.image is None else self.image.header.interval_ms
        with self._session.progress.waiting(f"watching {self._path}"):
            if is_written_to(lambda: self._read(_HERE), self._content, interval_ms):
                raise Refused(f"Something writes to {self._path}, such as another cluster. Nothing was changed.")
        what = (
            "it is not a quorum disk" if self.image is None else "a quorum disk of another cluster, or an earlier one"
        )
        return f"{self._path} is not empty ({what}): overwrite it?"

    def refuse_unshared(self, others: Mapping[str, tuple[str, str]], *, is_formatted: bool) -> None:
        """Raise `Refused` unless these nodes, each with its way for ssh and its path, have the same disk."""
        with self._session.progress.waiting(f"reading {self._path} on all nodes"):
            own = self._read(_HERE) if is_formatted else self._content
            seen = on_each(others, lambda node: self._read(*others[node], node))
        if blind := [node for node, content in seen.items() if _identity(content) != _identity(own)]:
            raise Refused(
                f"{self._path} is not the same disk on {listed(blind)} as here. Is it shared, and mounted? "
                "The votes were not changed."
            )

    def format(self, config: DaemonConfig) -> None:
        """Make it a quorum disk for the nodes of this configuration."""
        runner = machines_of(self._session).runner()
        with self._session.progress.waiting(f"formatting {self._path}"):
            answer = runner.run(None, creation(config, self._content), limit_s=3 * READ_S)
        if answer.code != 0:
            raise Refused(f"{error_of(answer).removeprefix('error: ')}\nThe votes were not changed.")
        self._session.progress.event(f"{self._path} is a new quorum disk")


def _identity(content: bytes) -> object:
    """The nodes write to the sectors of a quorum disk, but not to its header."""
    image = image_in(content)
    return content.rstrip(b"\0") if image is None else image.header
