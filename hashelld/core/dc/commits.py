"""Commits at the DC: each is checked, ordered, and answered when a quorum has stored it.

- A shell is told of success only when the entry is acknowledged. If the DC's epoch ends before, the shell is told that
  the outcome is unknown: the next DC may still acknowledge the entry.
- A commit that is sent again is not made twice, as long as the log remembers its id (hashelld-safety(7), A commit has
  an id).
- A commit is refused if another one has changed one of its objects since its base version. Agents write single
  values at any time, so their commits are merged with others instead (`_up_to_date`).
- The configuration that would result is checked, not only the edits (hashelld-safety(7), Check the result of a commit).
- Checks use the tail of the log, not the applied state: the commit will follow all entries that are ordered already.
- A long check goes on beside the loop. Commits are checked and ordered one at a time, in the order of their arrival.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Collection
from typing import Final, NamedTuple

from msgspec.structs import replace

from hashelld.cib.diff import difference
from hashelld.cib.document import Cib, Properties, key_of
from hashelld.cib.edit import Edit, EditRefused, Put, apply, touched
from hashelld.cib.holds import marks_of, why_kept, with_holds_of
from hashelld.cib.rights.writing import NotPermitted
from hashelld.cib.summary import Summaries
from hashelld.cib.unsupported import unsupported_diagnostics
from hashelld.cib.values import changed_values, merged_values, with_values
from hashelld.cib.verify.admission import inadmissible
from hashelld.cib.verify.configuration import verify
from hashelld.core.clients.acl import judged, rights_for, told_objections
from hashelld.core.clients.connections import Origin, too_many
from hashelld.core.consensus.remotes import changed_kind
from hashelld.core.consensus.replication import DcReplication
from hashelld.core.dc.plans.attempts import Attempts
from hashelld.core.fencing.watchdog_options import watchdog_flaw
from hashelld.core.log import members_of
from hashelld.core.planning import Job
from hashelld.core.properties import unsafe_reasons
from hashelld.core.state import NodeState
from hashelld.model.ids import Millis, Version
from hashelld.model.node import Node
from hashelld.model.unplannable import Unplannable
from hashelld.wire.client import Answer, Committed, Conflict, MakeCommit, Refused
from hashelld.wire.log import BY_TOOL, Author, Commit, Entry
from hashelld.wire.marks import RELEASE, login_of, read_mark


QUEUE_MAX: Final = 1000
_CHECK_FACTOR: Final = 3
"""The check of a commit gets more time than a node's own plan: if it is ended, the commit is refused."""
_NEXT_MS: Final = 2
"""The pause between two commits, in which the loop handles other events."""


class _Asked(NamedTuple):
    author: Author
    request: MakeCommit
    origins: list[Origin]
    """A commit that is sent again while it waits gets the answer of its first copy."""


class Commits:
    """Commits under way. The node sends the answers back to where they came from."""

    def __init__(self, state: NodeState, dc_replication: DcReplication, attempts: Attempts) -> None:
        self._state = state
        self._replication = dc_replication
        self._attempts = attempts
        self._waiting: dict[int, list[Origin]] = {}
        """The shells that wait for an entry, by its serial."""
        self._authors: dict[int, Author] = {}
        """Who made each of these entries."""
        self._ids: dict[str, int] = {}
        """The serials of commits that are ordered but not acknowledged, by id.

        The applied state knows an id only after the acknowledgement. Until then, only this keeps a repeated commit from
        being treated as a new one.
        """
        self._queue: deque[_Asked] = deque()
        """Commits that are not ordered yet, the oldest first.

        They wait for the check of the one before, for a plan (`Attempts.held_until_ms`), and for the barrier: one may
        repeat a commit that the last DC ordered, and that id is applied only with the barrier.
        """
        self._check: Job[MakeCommit | Answer] | None = None
        """That of the first of them. Only the DC's own commits (`holds`) are ordered meanwhile."""
        self._checked_cib: Cib | None = None

    def on_commit(self, now: Millis, author: Author, request: MakeCommit, origin: Origin) -> Answer | None:
        """Check a commit, and order it.

        Returns the answer if it is known at once: a refusal, a conflict, or that the commit was made before. Otherwise
        the answer comes from `on_time`, `on_acknowledged` or `end`.
        """
        asked = _Asked(author, request, [origin])
        if self._is_repeated(request):
            return self._answer_again(asked)
        if first := next((one for one in self._queue if one.request.id == request.id), None):
            first.origins.append(origin)
            return None
        if busy := _without_room(author, [*self._authors.values(), *(one.author for one in self._queue)]):
            return busy
        self._queue.append(asked)
        return self._go_on(now) if len(self._queue) == 1 and self._is_ready(now) else None

    def on_time(self, now: Millis) -> list[tuple[Origin, Answer]]:
        """Go on with the first commit that waits: only with one, so that many do not hold up the loop."""
        if not self._is_ready(now):
            return []
        origins, answer = self._queue[0].origins, self._go_on(now)
        return [] if answer is None else [(origin, answer) for origin in origins]

    def deadline(self, now: Millis) -> Millis | None:
        """When to go on with the next commit."""
        moment = max(now + _NEXT_MS, self._attempts.held_until_ms)
        return moment if self._is_ready(moment) else None

    def _is_ready(self, now: Millis) -> bool:
        if not self._queue or not self._replication.has_barrier or now < self._attempts.held_until_ms:
            return False
        return self._check is None or self._check.has_ended

    def _is_repeated(self, request: MakeCommit) -> bool:
        """Asked before the check for conflicts: a repeated commit would conflict with its own first copy."""
        applied = self._state.log.applied
        if applied is None or not self._replication.has_barrier:
            return False
        return request.id in applied.commits or request.id in self._ids

    def _answer_again(self, asked: _Asked) -> Answer | None:
        applied, name = self._state.log.applied, asked.request.id
        if applied is not None and name in applied.commits:
            return self._committed(applied.commits[name])
        self._waiting[self._ids[name]].extend(asked.origins)
        return None

    def _go_on(self, now: Millis) -> Answer | None:
        """Begin the check of the first commit, and order it if that has ended. Returns its answer, if there is one."""
        state, tail = self._state, self._state.log.tail
        assert tail is not None
        author, request, _ = self._queue[0]
        if self._checked_cib is not tail.cib:
            self._check, self._checked_cib = None, tail.cib
        is_late = self._check is not None
        if self._check is None:
            if self._is_repeated(request):
                return self._answer_again(self._queue.popleft())
            cpu_ms = _CHECK_FACTOR * state.work_cpu_ms(len(tail.cib.objects) + len(request.edits))
            self._check = state.planning.begin(
                lambda cib: self._checked(cib, author, request), tail.cib, cpu_ms, reads_node=True
            )
        if not self._check.has_ended:
            return None
        check, self._check, asked = self._check, None, self._queue.popleft()
        try:
            meant = check.result()
        except Unplannable as failure:
            return Refused("invalid", f"the change could not be checked: {failure}; nothing was changed")
        if not isinstance(meant, MakeCommit):
            return meant
        # A node that is to be deleted may have come back during the check.
        if is_late and (misplaced := self._misplaced(tail.cib, apply(tail.cib, meant.edits))):
            return misplaced
        change = Commit(id=request.id, author=author.signature(request.command), edits=meant.edits, base=meant.base)
        version = self._replication.order(change, now + state.wall_offset_ms)
        self._waiting[version.serial] = asked.origins
        self._authors[version.serial] = author
        self._ids[request.id] = version.serial
        return None

    def _checked(self, cib: Cib, author: Author, request: MakeCommit) -> MakeCommit | Answer:
        """The commit as it is to be stored, or why it is not. This changes nothing, so it may be interrupted."""
        request = self._up_to_date(author, request)
        try:
            meant = judged(cib, author, request)
        except NotPermitted as refusal:
            return Refused("permission", "you are not permitted to make this change", refusal.texts)
        except EditRefused as refusal:
            return Refused("invalid", str(refusal))
        kept = self._conflict(request) or _with_holds(cib, meant)
        return (self._objection(author, kept) or kept) if isinstance(kept, MakeCommit) else kept

    def on_acknowledged(self, entry: Entry) -> list[tuple[Origin, Answer]]:
        """The answers that became possible with an acknowledged entry."""
        if isinstance(entry.change, Commit):
            self._ids.pop(entry.change.id, None)
            self._note(entry.version, entry.change)
        self._authors.pop(entry.version.serial, None)
        answer = self._committed(entry.version)
        return [(origin, answer) for origin in self._waiting.pop(entry.version.serial, [])]

    def _note(self, version: Version, commit: Commit) -> None:
        """Log who has changed what. Values are left out: they may be secrets."""
        before = self._state.log.cib_at(version.serial - 1) or Cib()
        self._state.note(
            "commit.by-agent" if commit.agent else "commit.acknowledged",
            version=str(version),
            user=commit.author.user,
            uid=commit.author.uid,
            at=commit.author.node,
            what=Summaries(before).of(commit.edits, with_values=False),
        )

    def end(self) -> list[tuple[Origin, Answer]]:
        """This node is no longer DC: the outcome of waiting commits is unknown."""
        lost = Refused(
            "lost",
            "the DC was replaced before a quorum had stored the commit; it is unknown whether the change was made",
        )
        answers: list[tuple[Origin, Answer]] = [(o, lost) for origins in self._waiting.values() for o in origins]
        unheard = Refused("no-dc", "the DC was replaced before it was ready; nothing was changed, try again")
        for one in self._queue:  # One that came before the barrier may repeat a commit of the last DC.
            answers += [(origin, lost if self._is_repeated(one.request) else unheard) for origin in one.origins]
        if self._check is not None:
            self._check.cancel()
        self._waiting.clear()
        self._authors.clear()
        self._ids.clear()
        self._queue.clear()
        return answers

    def _committed(self, version: Version) -> Committed:
        state = self._state
        is_pair = state.electorate.two_node
        is_unsafe = is_pair and bool(unsafe_reasons(state.log.cib, two_node=True, settings=state.settings))
        warning = "without fencing this change may be lost in a split (UNSAFE)" if is_unsafe else ""
        return Committed(version, warning)

    def _up_to_date(self, author: Author, request: MakeCommit) -> MakeCommit:
        """The commit as if it were based on the tail, if only values that agents write are in its way.

        An agent's value replaces whatever is there. A user's commit takes along what agents have written since its
        base, unless it changes the same values. Users who do not see everything have to merge by themselves.
        """
        log = self._state.log
        base = log.cib_at(request.base.serial) if log.digest_at(request.base) else None
        if base is None or log.tail is None or not rights_for(log.tail.cib, author).reads_all:
            return request
        is_by_tool, ids = request.id.startswith(BY_TOOL), touched(request.edits)
        later = (entry.change for entry in log.entries_after(request.base.serial))
        clashing = [one for one in later if isinstance(one, Commit) and ids & touched(one.edits)]
        if not clashing or not (is_by_tool or all(one.is_by_tool for one in clashing)):
            return request
        edits = [_merged(base, log.tail.cib, edit, prevails=is_by_tool) for edit in request.edits]
        if None in edits:
            return request
        return replace(request, base=log.version, edits=tuple(edit for edit in edits if edit is not None))

    def _conflict(self, request: MakeCommit) -> Answer | None:
        """Refuse a commit whose objects were changed since its base version, or whose base is not in the log."""
        state = self._state
        log = state.log
        tail = log.tail
        assert tail is not None
        if request.base == log.version:
            return None
        ids = touched(request.edits)
        serial = request.base.serial
        is_known = serial >= log.base_serial and serial <= log.version.serial and log.point(serial)[0] == request.base
        entries = log.entries_after(serial) if is_known else log.entries_after(log.base_serial)
        earlier = log.earlier_after(request.base) if serial < log.base_serial else None
        for entry in reversed((*(earlier or ()), *entries)):
            change = entry.change
            if isinstance(change, Commit):
                clash = ids & touched(change.edits)
                if clash:
                    return Conflict(log.version, tail.cib, tuple(sorted(clash)), change.author, login_of(change))
        if earlier is not None:
            return None
        if serial < log.base_serial:  # Agents make the log grow while a draft is open. The shell can merge that.
            return Conflict(log.version, tail.cib, tuple(sorted(ids)), Author(user=""))
        if not is_known:
            return Refused("invalid", "the base version is not in the log of this cluster; refresh and try again")
        return None

    def _objection(self, author: Author, request: MakeCommit) -> Answer | None:
        tail = self._state.log.tail
        assert tail is not None
        try:
            after = apply(tail.cib, request.edits)
        except EditRefused as refused:
            return Refused("invalid", str(refused))
        if found := inadmissible(tail.cib, after):
            texts = told_objections(tail.cib, after, author, found)
            return Refused("invalid", texts[0], texts)
        flaw = watchdog_flaw(tail.cib, after, self._state.settings, is_forced=request.force)
        return flaw or self._misplaced(tail.cib, after) or _unsound(tail.cib, after, author, is_forced=request.force)

    def _misplaced(self, before: Cib, after: Cib) -> Refused | None:
        """Refuse to add the arbiter as a node, to change a member's kind, or to delete a node that may run something.

        No DC plans for a deleted node or fences it. So it must have left cleanly or be confirmed off; that it is
        assumed to be off is not enough.
        """
        state, tail = self._state, self._state.log.tail
        assert tail is not None
        deleted = {node.id for node in before.nodes}.difference(node.id for node in after.nodes)
        added = {node.id for node in after.nodes}.difference(node.id for node in before.nodes)
        for name in sorted(added):
            if state.is_arbiter(name):
                return Refused(
                    "invalid", f"{name} is the arbiter: it votes and runs nothing, so it is not a node to configure"
                )
            if name == state.settings.founding.network_arbiter or state.is_marked_arbiter(name):
                advice = "to make it a node: remove arbiter = true on every node, and restart the daemons one by one"
                return Refused("invalid", f"{name} is an arbiter in hashelld.toml, so it runs nothing", (advice,))
        for node in sorted(deleted):
            is_member = node in members_of(tail)
            if node == state.node or (
                is_member and (not state.off_nodes.is_off(node) or state.off_nodes.is_assumed_off(node))
            ):
                is_here = node == state.node or state.membership.is_heard(node)
                why = "it is in the cluster" if is_here else "it is not confirmed to be off"
                fence = f"first: node fence {node}, or, when it is off, node fence {node} --confirm"
                advice = f"first: cluster stop {node}" if is_here else fence
                return Refused("invalid", f"the node {node} cannot be deleted: {why}", (advice,))
        return changed_kind(tail, before, after)


def _with_holds(before: Cib, request: MakeCommit) -> MakeCommit | Refused:
    """The commit with the edits that keep the holds as they are, whichever program has sent it."""
    mark = read_mark(request.id)
    is_concerned = marks_of(before) or any(isinstance(e, Put) and isinstance(e.object, Node) for e in request.edits)
    if not is_concerned or (mark is not None and RELEASE in mark.flags):
        return request
    try:
        after = apply(before, request.edits)
    except EditRefused as refused:
        return Refused("invalid", str(refused))
    if (kept := with_holds_of(before, after)) is after:
        return request
    why = why_kept(before, after, kept)
    return Refused("invalid", why) if why else replace(request, edits=difference(before, kept))


def _without_room(author: Author, waiting: Collection[Author]) -> Refused | None:
    """Refuse a commit if too many wait. The second half of the queue is for root and the agents."""
    room = QUEUE_MAX if author.uid == 0 or author.is_trusted else QUEUE_MAX // 2
    if len(waiting) >= room:
        return Refused("busy", f"{room} commits are waiting already; nothing was changed, try again")
    return too_many(author, waiting)


def _merged(base: Cib, now: Cib, edit: Edit, *, prevails: bool) -> Edit | None:
    """An edit together with the values that were written since its base; None if they do not go together."""
    if not isinstance(edit, Put):
        return edit
    key, ours = key_of(edit.object), edit.object
    before, theirs = base.find(key), now.find(key)
    if theirs in (before, ours):
        return edit
    if before is None and isinstance(ours, Properties):
        before = Properties(id=ours.id, kind=ours.kind)
    if before is None or theirs is None or type(theirs) is not type(ours):
        return None
    both = with_values(theirs, changed_values(before, ours)) if prevails else merged_values(before, theirs, ours)
    return None if both is None else Put(both, edit.before)


def _unsound(before: Cib, after: Cib, author: Author, *, is_forced: bool) -> Refused | None:
    """Refuse a commit for the errors that it causes. Errors that were there before do not block other changes."""
    serious = [one for one in (*verify(after), *unsupported_diagnostics(after)) if not one.is_warning]
    earlier = (*verify(before), *unsupported_diagnostics(before)) if serious else ()
    known = {(one.code, one.message) for one in earlier}
    new = [one for one in serious if (one.code, one.message) not in known]
    errors = [one for one in new if one.is_error]
    refusing = errors or ([] if is_forced else new)
    if not refusing:
        return None
    texts = told_objections(before, after, author, refusing)
    return Refused("invalid" if errors else "objection", texts[0], texts)
