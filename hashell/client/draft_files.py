"""Saved drafts: one file for each cluster, readable only by its owner, rewritten at every change."""

from __future__ import annotations

import os
import time
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path

import msgspec

from hashell.client.port import SavedDraft
from hashell.files import NotWritten, Writing, make_folder, write_file
from hashell.settings import own_folder
from hashelld.cib.document import Cib
from hashelld.config.reading import content_of
from hashelld.model.ids import Version
from hashelld.wire.undecodable import UNDECODABLE


class FileDraftStore:
    """Saves the draft for one cluster. If the disk is full or read-only, the draft is just not saved."""

    def __init__(self, path: Path) -> None:
        self._path = path

    def save(self, base: Version, original: Cib, cib: Cib) -> None:
        """Save the draft. The file is replaced atomically."""
        saved = SavedDraft(base=base, original=original, cib=cib, at_ms=time.time_ns() // 1_000_000)
        with suppress(NotWritten):
            make_folder(self._path.parent, 0o700)
            write_file(self._path, msgspec.msgpack.encode(saved), Writing.INSTALL)

    def load(self) -> SavedDraft | None:
        """The saved draft; None if there is none, or if the file is damaged or belongs to another user."""
        try:
            if self._path.stat().st_uid != os.getuid():
                return None
            return msgspec.msgpack.decode(content_of(self._path), type=SavedDraft)
        except (OSError, *UNDECODABLE):
            return None

    def drop(self) -> None:
        """Delete the saved draft."""
        with suppress(OSError):
            self._path.unlink(missing_ok=True)


def place_of(environment: Mapping[str, str], kind: str, cluster: str) -> Path | None:
    """The path below XDG_STATE_HOME for data of one kind about a cluster (named by its socket or file)."""
    state = own_folder(environment, "XDG_STATE_HOME", ".local/state")
    if not state:
        return None
    return Path(state) / kind / cluster.strip("/").replace("%", "%25").replace("/", "%2f")


def draft_store_of(environment: Mapping[str, str], cluster: str) -> FileDraftStore | None:
    """Where the draft for a cluster is saved; None if the user has no home directory."""
    place = place_of(environment, "drafts", cluster)
    return None if place is None else FileDraftStore(place)
