"""What belongs to the command that is running. Each line gets a new object, so nothing is left from the last one."""

from __future__ import annotations

from collections.abc import Callable
from typing import Generic, TypeVar

import msgspec

from hashell.session.goals import Goal
from hashell.session.intent import Intent
from hashelld.cib.document import Cib
from hashelld.cib.edit import Edit
from hashelld.model.ids import Version
from hashelld.wire.client import Request, StatusIs


S = TypeVar("S")


class Stage(msgspec.Struct):
    """The changes of a command up to one of its waits, with the cluster as it was before them."""

    status: StatusIs
    cib: Cib
    edits: tuple[Edit, ...] = ()
    requests: tuple[Request, ...] = ()
    awaited: tuple[str, ...] = ()
    """Resources that are waited for, although nothing changes them."""
    is_whole: bool = False
    """All resources are waited for."""
    is_closed: bool = False
    """The wait has begun, so the next change begins another stage."""
    # What `hashell.planning.waiting.reach` has found out. Each costs plans, and is None until it is needed.
    affected: set[str] | None = None
    busy: set[tuple[str, str]] | None = None
    failing: set[tuple[str, str]] | None = None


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
    may_unstash: bool = False
    """It may replace `secret:NAME` by a value: that is its purpose, or it goes back to an earlier configuration."""
    restores: bool = False
    """It brings back what a cluster has had: its dangerous settings count as stored."""
    is_answered: bool = False
    """The user has answered a question, so what the command has read of the cluster may be old."""
    has_waited: bool = False
    """Has it waited until the cluster had carried out its change?"""
    stages: tuple[Stage, ...] = ()
    at_end: tuple[Callable[[], None], ...] = ()
    """What frees the things that it holds, such as its connections to the nodes."""

    @property
    def open_stage(self) -> Stage | None:
        """The changes that it has not waited for."""
        return self.stages[-1] if self.stages and not self.stages[-1].is_closed else None
