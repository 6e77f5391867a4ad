"""What belongs to the command that is running. Each line gets a new object, so nothing is left from the last one."""

from __future__ import annotations

from collections.abc import Callable
from typing import Generic, TypeVar

import msgspec

from hashell.session.goals import Goal
from hashell.session.intent import Intent
from hashelld.model.ids import Version
from hashelld.wire.client import StatusIs


S = TypeVar("S")


class Running(msgspec.Struct, Generic[S], kw_only=True):
    """The running command of a session, whose type is `S`."""

    gate: Callable[[S, Intent], None] | None = None
    """Sees each change before it is made."""
    needs_file: bool = False
    """Is it an error if the session's CIB file does not exist? It counts as empty for a command that creates it."""
    goals: tuple[Goal, ...] = ()
    """What the user wants."""
    touched: frozenset[str] = frozenset()
    """The objects that the command names or has changed."""
    meant_to_stop: frozenset[str] = frozenset()
    """The resources that it stops or demotes by name: the user is not asked about them."""
    before: StatusIs | None = None
    """The status before the commit, if its effect is waited for."""
    committed: Version | None = None
    """The last version that it has committed, unless it has waited for that one."""
    has_waited: bool = False
    """Has it waited until the cluster was idle?"""
