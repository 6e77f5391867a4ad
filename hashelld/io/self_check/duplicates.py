"""Asks whether another machine has a floating address that has appeared on this node. No start waits for that."""

from __future__ import annotations

import select
import socket
from collections.abc import Sequence
from typing import Final

from hashelld.io.addresses import netlink
from hashelld.io.addresses.duplicates import GAP_MS, held, holders
from hashelld.model.addresses.floating import Identity


_ANNOUNCED_MS: Final = 1_000
"""A start announces its address for so long. The questions come afterwards, so that the packets do not add up."""


class Duplicates:
    """An address that nobody claims is not asked for again while it stays. One that is claimed is, in every look.

    A claim counts only if the next look hears it, too: the address's last node may have been about to go off.
    """

    def __init__(self) -> None:
        self._reports: socket.socket | None = None
        self._wanted: Sequence[Identity] = ()
        self._here: list[Identity] = []
        self._answers: dict[Identity, tuple[str, ...]] = {}

    def look(self, wanted: Sequence[Identity]) -> dict[Identity, tuple[str, ...]]:
        """The hardware addresses of the other holders. This waits for the network. Raises `OSError`."""
        self._reports = self._reports or netlink.subscribe()
        changes = netlink.changes(self._reports)
        is_changed = changes != netlink.Changes() or wanted is not self._wanted
        if is_changed:
            self._wanted, self._here = wanted, held(wanted)
        elif not any(self._answers.values()):
            return {}
        before = {
            one: self._answers[one] for one in self._here if one in self._answers and one.ip not in changes.removed
        }
        self._answers = {one: () for one, others in before.items() if not others}
        if any(one not in before for one in self._here):
            select.select([], [], [], _ANNOUNCED_MS / 1000)
        self._answers |= holders([one for one in self._here if one not in self._answers], GAP_MS, wanted)
        return {one: others for one, others in self._answers.items() if set(others) & set(before.get(one, ()))}

    def close(self) -> None:
        """Stop following the kernel's reports."""
        if self._reports is not None:
            self._reports.close()
