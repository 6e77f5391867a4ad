"""Commits to a file or a shadow instead of a cluster, and the lock for their writers."""

from __future__ import annotations

import fcntl
import os
from collections import OrderedDict
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Final

from hashelld.cib.diagnostic import errors, render
from hashelld.cib.document import Cib
from hashelld.cib.edit import EditRefused, apply, touched
from hashelld.model.ids import Version
from hashelld.wire import client as wire
from hashelld.wire.log import Author


CACHED_MAX: Final = 16


class Known:
    """The versions of one configuration that were read, to find the one that a commit is based on."""

    def __init__(self) -> None:
        self._found: OrderedDict[Version, Cib] = OrderedDict()

    def add(self, version: Version, cib: Cib) -> None:
        """Remember a version; beyond `CACHED_MAX`, the oldest is forgotten."""
        self._found[version] = cib
        while len(self._found) > CACHED_MAX:
            self._found.popitem(last=False)

    def result(
        self, request: wire.MakeCommit, version: Version, cib: Cib, name: str, *, keeps_errors: bool = False
    ) -> Cib | wire.Conflict | wire.Refused:
        """The configuration after a commit, or why the commit is refused. Nothing is written.

        With `keeps_errors`, only new errors count: the configuration may be another program's.
        """
        # Imported here because only commits need them: reading stays fast.
        from hashelld.cib.diff import rebase
        from hashelld.cib.verify.configuration import verify
        from hashelld.cib.verify.environments import too_long_for_agents
        from hashelld.cib.verify.names import nodes_like_options
        from hashelld.cib.verify.nesting import too_deep

        edits = request.edits
        if version != request.base:
            base = self._found.get(request.base)
            edits, conflicts = rebase(base or Cib(), cib, edits)
            if conflicts or base is None:
                objects = tuple(one.id for one in conflicts) or tuple(sorted(touched(request.edits)))
                return wire.Conflict(version, cib, objects, Author(user="somebody"))
        try:
            after = apply(cib, edits)
        except EditRefused as refusal:
            return wire.Refused("invalid", str(refusal))
        wrong = errors(verify(after))
        if wrong and keeps_errors:
            known = {(one.code, one.message) for one in verify(cib)}
            wrong = [one for one in wrong if (one.code, one.message) not in known]
        wrong += (*too_deep(cib, after.objects), *too_long_for_agents(cib, after), *nodes_like_options(cib, after))
        if wrong:
            return wire.Refused("invalid", f"{name} was not changed:", tuple(render(one) for one in wrong))
        return after


@contextmanager
def locked(folder: str) -> Iterator[None]:
    """Hold the lock of a folder: one shell at a time writes there. The lock ends with the process that holds it."""
    try:
        descriptor = os.open(folder, os.O_RDONLY | os.O_DIRECTORY)
    except OSError:
        yield  # The write itself will fail with the right message.
        return
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX)
        yield
    finally:
        os.close(descriptor)
