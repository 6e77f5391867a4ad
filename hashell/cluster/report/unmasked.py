"""The values of a report that often hold a secret, and in which none was found. Pure."""

from __future__ import annotations

from collections.abc import Iterable

import msgspec

from hashelld.cib.document import Cib
from hashelld.cib.edit import Put
from hashelld.model.administration import Alert
from hashelld.model.secrecy.names import STARS
from hashelld.model.secrecy.texts import REFERENCE
from hashelld.model.secrecy.values import texts_in
from hashelld.wire.client import HistoryEntry


class Unmasked(msgspec.Struct, frozen=True, kw_only=True):
    """A command, or the recipient of an alert."""

    object: str
    name: str
    value: str
    is_earlier: bool
    """Only the history has it."""

    @property
    def place(self) -> str:
        """Where it stands, for people."""
        place = f"{self.name} of {self.object}"
        return f"earlier {place}" if self.is_earlier else place


def unmasked_in(cib: Cib, entries: Iterable[HistoryEntry]) -> list[Unmasked]:
    """Those of a configuration and its history, which are both masked already."""
    earlier = [edit.object for entry in entries for edit in entry.edits if isinstance(edit, Put)]
    found: dict[tuple[str, str, str], bool] = {}
    for is_earlier, objects in ((False, cib.objects), (True, earlier)):
        for one in objects:
            values = [("recipient", to.value) for to in one.recipients] if isinstance(one, Alert) else []
            values += [pair for pair in texts_in(one, (b"command",)) if pair[0] == "command"]
            for name, value in values:
                found.setdefault((one.id, name, value), is_earlier)
    return [
        Unmasked(object=owner, name=name, value=value, is_earlier=is_earlier)
        for (owner, name, value), is_earlier in found.items()
        if value and STARS not in value and not value.startswith(REFERENCE)
    ]
