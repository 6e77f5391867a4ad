"""A restore starts its daemons before their cluster can store a record. Until then, its mark on this node tells."""

from __future__ import annotations

from typing import Final

from hashelld.cib.document import Cib
from hashelld.cib.procedures import Procedure, ProcedureRecord, as_set
from hashelld.config.reading import text_in
from hashelld.config.tables import SYSTEM_STATE


MARK_NAME: Final = "restoring"
"""In the state directory, if the store there is that of a restore. It names the backup."""
DONE: Final = "-done"
"""Follows the mark of a restore once the new cluster has its configuration."""


def with_marked_restore(cib: Cib, state: str = SYSTEM_STATE) -> Cib:
    """The configuration with a record for the mark in this state directory, if that is open. Only root can read it."""
    path = f"{state}/{MARK_NAME}"
    try:
        if text_in(path).strip().endswith(DONE):
            return cib
    except OSError:
        return cib
    record = ProcedureRecord(procedure=Procedure.RESTORE, again="cluster restore FILE", mark=path)
    return Cib((*cib.objects, as_set(record)))
