"""Reads the CIB of a running Pacemaker: configuration and state in one consistent text."""

from __future__ import annotations

import time
from typing import Final

import msgspec

from hashell.client.offline_commit import Known
from hashell.client.pacemaker import cli
from hashell.editing.new_names import as_pacemaker_reads
from hashell.errors import Refused
from hashelld.cib.document import Cib
from hashelld.cib.xml.read import XmlRefused, read_configuration
from hashelld.cib.xml.tree import Element, read_tree
from hashelld.model.ids import Epoch, NodeId, Version
from hashelld.model.number import is_number
from hashelld.wire.log import Author


QUERY: Final = ("cibadmin", "--query")
LIMIT_S: Final = 30.0
FRESH_S: Final = 0.02
"""Requests that follow each other so quickly belong to one command, and get answers from the same text."""


class Snapshot(msgspec.Struct, frozen=True):
    """A CIB as it was read."""

    root: Element
    cib: Cib
    version: Version

    @property
    def has_quorum(self) -> bool:
        """Did the node that answered have quorum?"""
        return self.root.get("have-quorum") == "1"


class Reader:
    """Reads the CIB, and parses its configuration only when that has changed."""

    def __init__(self) -> None:
        self.known = Known()
        """The configurations that were read: a commit is based on one of them."""
        self._last: Snapshot | None = None
        self._used_s = 0.0

    def forget(self) -> None:
        """The next answer needs a new text: something was changed."""
        self._used_s = 0.0

    def keep(self) -> None:
        """The command goes on after something that took time: its next answer comes from the same text."""
        self._used_s = time.monotonic()

    def read(self, fresh_s: float = FRESH_S) -> Snapshot:
        """The present CIB, or what was read or used no longer ago than `fresh_s`."""
        if self._last is None or time.monotonic() - self._used_s > fresh_s:
            self._last = self._parsed(_text())
            self.known.add(self._last.version, self._last.cib)
        self.keep()
        return self._last

    def _parsed(self, text: str) -> Snapshot:
        try:
            root = read_tree(text)
            version = version_of(root)
            if self._last is not None and self._last.version == version:
                return Snapshot(root, self._last.cib, version)
            cib = as_pacemaker_reads(read_configuration(root, is_strict=False), root.get("crm_feature_set") or "")
            return Snapshot(root, cib, version)
        except XmlRefused as refusal:
            raise Refused(f"The configuration of this Pacemaker cannot be read: {refusal}") from None


def version_of(root: Element) -> Version:
    """The version of the configuration. Changes of the state do not count."""
    admin_epoch, epoch = (_number(root.get(name)) for name in ("admin_epoch", "epoch"))
    return Version(Epoch(admin_epoch, NodeId("")), epoch)


def author_of(root: Element) -> Author:
    """Who changed the configuration last: the user, the node and the program, which 3.0 may not tell."""
    user, node, program = (root.get(f"update-{name}") or "" for name in ("user", "origin", "client"))
    return Author(user=user, node=NodeId(node) if node else None, command="" if program == user else program)


def _number(text: str | None) -> int:
    return int(text) if text is not None and is_number(text) else 0


def _text() -> str:
    ended = cli.run(QUERY, timeout_s=LIMIT_S)
    if ended.code != cli.OK:
        raise Refused(f"Pacemaker did not return its configuration: {cli.reason(ended)}")
    return ended.out
