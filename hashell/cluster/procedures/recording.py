"""Keeps the record of a procedure (`hashelld.cib.procedures`) from its first change to its end.

with recorded(session, Procedure.REPLACE, again="cluster replace node2", about=("node2",)) as run:
    ...  # The checks, and `session.intend`. A refusal or a dry run leaves no record.
    run.turn("node2")
    ...  # The changes. After a failure or a kill, the record stays.

The record informs; a procedure must not depend on it to know what is left to do. Without a quorum it cannot be written,
and the procedure goes on all the same, because it may be what brings the quorum back.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from functools import cached_property
from typing import Final

from msgspec.structs import replace

from hashell.cluster.machines import machines_of
from hashell.cluster.procedures.processes import is_running, own_process, pid_of
from hashell.errors import HashellError, Refused
from hashell.session.draft import Conflicted
from hashell.session.retry import NotYet, wait_until
from hashell.session.session import Session
from hashell.views.layout import one_line
from hashelld.cib.crossing import refusal_of
from hashelld.cib.edit import Delete, Edit, Put
from hashelld.cib.procedures import Procedure, ProcedureRecord, as_set, records_in


_OUTERMOST: Final[ContextVar[Recording | None]] = ContextVar("procedure", default=None)
_ENDED_BY: Final = {Procedure.REMOVE: (Procedure.ADD, Procedure.REPLACE), Procedure.REPLACE: (Procedure.ADD,)}
"""Nothing is left to do of these procedures once their nodes are removed or replaced."""


@contextmanager
def recorded(
    session: Session, procedure: Procedure, *, again: str, about: Iterable[str] = (), is_repair: bool = False
) -> Iterator[Recording]:
    """Run a procedure; raises `Refused` if it would cross another one. Inside another one, it is a step of that.

    `again` is the command that goes on after an interruption. Every user can read it, so it must hold no secret.
    `about` are the nodes that are added, removed or replaced: the same procedure for other nodes is another one.
    A repair, like a command with --force, is held up only by a procedure whose shell still runs.
    """
    if (outer := running(session)) is not None:
        with outer.nested():
            yield outer
        return
    again = one_line(again.encode(errors="replace").decode())
    record = ProcedureRecord(procedure=procedure, again=again, about=tuple(about))
    run = Recording(session, record, is_repair=is_repair)
    run.check()
    token = _OUTERMOST.set(run)
    try:
        with session.in_procedure():
            try:
                yield run
            except BaseException:
                run.leave()
                raise
            run.end()
    finally:
        _OUTERMOST.reset(token)


def running(session: Session) -> Recording | None:
    """The procedure that this session carries out, for code that several procedures share."""
    return _OUTERMOST.get() if session.is_in_procedure else None


class Recording:
    """The record of the procedure that this shell carries out."""

    def __init__(self, session: Session, record: ProcedureRecord, *, is_repair: bool) -> None:
        self._session = session
        self._record = record
        self._is_repair = is_repair
        self._depth = 0
        self._has_begun = self._is_undone = self._is_stored = False
        self._displaced: ProcedureRecord | None = None
        """The record of the same procedure for other nodes. It has the same set, and gets that back at the end."""
        self.earlier: ProcedureRecord | None = None
        """The unfinished record that this shell goes on with, if a daemon could tell it."""

    def turn(self, node: str = "", *, holds_maintenance: bool | None = None) -> None:
        """Write the record: before the first change, and whenever it is the turn of another node, or of none.

        `holds_maintenance` says whether the cluster has to stay in maintenance from now on.
        """
        is_first = not self._has_begun
        if is_first:
            self.check()  # The user may have taken long to agree.
        holds = self._record.holds_maintenance if holds_maintenance is None else holds_maintenance
        self._record = replace(self._record, node=node, holds_maintenance=holds)
        self._has_begun, self._is_undone = True, False
        self._store(self.record)
        if is_first and self._is_stored:
            try:
                self.check()  # Of two procedures that begin at the same moment, at least one sees the other now.
            except Refused:
                self._is_undone = self.earlier is None
                raise

    @contextmanager
    def first_turn(self, node: str = "") -> Iterator[None]:
        """`turn`, before a step whose refusal leaves the cluster as it was. The record of an earlier run stays then."""
        self.turn(node)
        try:
            yield
        except Refused:
            if self.earlier is None:
                self.undone()
            raise

    def undone(self) -> None:
        """Nothing is left half done, so the failure that follows leaves no record. A nested step cannot say that."""
        self._is_undone = not self._depth

    @property
    def record(self) -> ProcedureRecord:
        """The record as this shell writes it."""
        return replace(self._record, runner=self._shell[0], process=self._shell[1])

    # For `recorded`.

    def check(self) -> None:
        """Raise `Refused` if another procedure, or another shell with this one, stands in the way."""
        own, is_forced = self._record, self._session.options.is_forced_by_user
        for found in self._found() or ():
            is_same = found.procedure is own.procedure
            if is_same and self._has_begun and self._is_own(found):
                continue
            if self._is_alive(found):
                raise Refused(
                    f"Nothing was done: {found.title} is running on {found.runner} (process {pid_of(found.process)}). "
                    "Wait for it to finish, or stop that process."
                )
            if is_same and {*found.about} <= {*own.about}:
                self.earlier = found
                self._record = replace(own, holds_maintenance=found.holds_maintenance)
            elif not (is_forced or self._is_repair or self._ends(found)):
                raise Refused(refusal_of(f"begin {own.title}", found))
            elif is_same:
                self._displaced = found

    @contextmanager
    def nested(self) -> Iterator[None]:
        """Another procedure runs as a step of this one."""
        node = self._record.node
        self._depth += 1
        try:
            yield
        finally:
            self._depth -= 1
        if self._record.node != node:
            self.turn(node)

    def leave(self) -> None:
        """The procedure has failed. The record says that no shell works on it, for this process may live on."""
        if self._has_begun or self._is_undone:
            self._store(self._displaced if self._is_undone else self._record)

    def end(self) -> None:
        """The procedure has ended well, or has found nothing left to do."""
        session = self._session
        if session.options.dry_run or not (self._has_begun or self._found()):
            return
        is_known = self._is_stored or self.earlier is not None
        limit_s = session.patience.limit_s if is_known else 0
        lacking = wait_until(lambda: self._store(self._displaced, is_end=True), limit_s, session.patience)
        if lacking and is_known:
            with suppress(OSError):
                session.progress.warn(
                    f"The work is done, but its record could not be deleted: {lacking.reason}. "
                    f"If status still shows it: {self._record.way_out}"
                )

    @cached_property
    def _shell(self) -> tuple[str, str]:
        runner = machines_of(self._session).runner()
        try:
            return runner.own, own_process(runner)
        except Refused:  # The web service runs no programs.
            return runner.own, ""

    def _is_own(self, found: ProcedureRecord) -> bool:
        return (found.runner, found.process) == self._shell

    def _is_alive(self, found: ProcedureRecord) -> bool:
        """Does another shell provably work on it? A machine that does not answer may be the one that has died."""
        if not (found.runner and found.process) or self._is_own(found):
            return False
        with suppress(Refused):
            return is_running(machines_of(self._session).runner(), found.runner, found.process) is True
        return False

    def _ends(self, found: ProcedureRecord) -> bool:
        is_covered = bool(found.about) and {*found.about} <= {*self._record.about} and not found.holds_maintenance
        return is_covered and found.procedure in _ENDED_BY.get(self._record.procedure, ())

    def _found(self) -> tuple[ProcedureRecord, ...] | None:
        """The records that the cluster has now; None if no cluster answers."""
        if self._session.client.has_cluster:
            self._session.forget()
            with suppress(HashellError):
                return records_in(self._session.applied().cib)
        return None

    def _store(self, record: ProcedureRecord | None, *, is_end: bool = False) -> NotYet | None:
        """Write or (None) delete the record, if the cluster can commit. That of another running shell stays."""
        session, procedure = self._session, self._record.procedure
        if session.options.dry_run or (found := self._found()) is None:
            return NotYet("the daemon does not answer")
        present = next((one for one in found if one.procedure is procedure), None)
        edits: list[Edit] = [Delete(one.procedure.set_id) for one in found if is_end and self._ends(one)]
        if present != record and (present is None or present == self.earlier or not self._is_alive(present)):
            edits.append(Delete(procedure.set_id) if record is None else Put(as_set(record)))
        try:
            if edits and not (session.status().dc and session.status().quorum.has_quorum):
                return NotYet("there is no DC with a quorum")
            self._commit(tuple(edits))
        except HashellError as error:
            self._is_stored |= isinstance(error, Conflicted)  # By another shell, which `turn` then looks for.
            return NotYet(one_line(str(error)).removesuffix("."))
        self._is_stored = True
        return None

    def _commit(self, edits: tuple[Edit, ...]) -> None:
        """This commit is not the change of the command: nothing is told of it, and --wait does not wait for it."""
        session = self._session
        kept = session.options, session.running.committed, session.running.touched
        session.options = replace(session.options, tells_effects=False, wait=False)
        try:
            session.commit(edits)
        finally:
            session.options, session.running.committed, session.running.touched = kept
