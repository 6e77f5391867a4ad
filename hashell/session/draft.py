"""The draft of a configuration with its undo and its saved copy, and the possible results of a commit."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from typing import TYPE_CHECKING

import msgspec

from hashell.errors import HashellError, Refused
from hashell.problems import Problem
from hashelld.cib.document import Cib, Object, key_of
from hashelld.cib.edit import Delete, Edit, EditRefused, Put, apply
from hashelld.model.ids import Version
from hashelld.model.secrecy.values import secrets_in
from hashelld.model.wording import stated
from hashelld.wire import client as wire
from hashelld.wire.marks import person_of


if TYPE_CHECKING:
    from hashell.client.port import DraftStore, SavedDraft


class Stayed(HashellError):
    """The user was asked, and chose to keep working on the draft. This is not an error."""


class Conflicted(Refused):
    """Someone else has changed the same objects since the draft was started."""

    def __init__(self, conflict: wire.Conflict, edits: tuple[Edit, ...]) -> None:
        self.conflict = conflict
        said = "somebody else changed it in the meantime"
        problems = (Problem(code="conflict", object=name, text=f"{name}: {said}") for name in conflict.objects)
        super().__init__(_conflict(conflict, edits), problems=problems, code="conflict")


class Draft(msgspec.Struct, frozen=True, kw_only=True):
    """What `configure` edits: the applied configuration at its start, and the user's version of it."""

    base: Version
    original: Cib
    cib: Cib
    made_by: str = ""
    """The command line of its last change."""
    new_secrets: frozenset[str] = frozenset()
    """The secrets that its changes have brought in."""

    @property
    def is_dirty(self) -> bool:
        """Is there anything to commit?"""
        return self.cib != self.original


class Settled(msgspec.Struct, frozen=True):
    """The result of a commit."""

    version: Version
    warning: str = ""
    edits: tuple[Edit, ...] = ()


class Drafts:
    """The draft of one session, the steps before and after it, and its saved copy.

    `applied` returns the cluster's configuration. `store` returns where drafts are saved at the moment, or None.
    """

    def __init__(self, applied: Callable[[], wire.CibIs], store: Callable[[], DraftStore | None]) -> None:
        self._applied = applied
        self._store = store
        self._current: Draft | None = None
        self._is_trial = False
        self._undo: list[Draft] = []
        self._redo: list[Draft] = []
        self.script_line: tuple[str, int] | None = None
        """The file and line of the current command, if it comes from a script."""
        self.places: dict[str, tuple[str, int]] = {}
        """The file and line that last changed each object, for the problems of a commit."""

    @property
    def current(self) -> Draft:
        """The draft; a new one starts from the applied configuration."""
        if self._current is None:
            applied = self._applied()
            self._current = Draft(base=applied.version, original=applied.cib, cib=applied.cib)
        return self._current

    @property
    def cib(self) -> Cib | None:
        """The configuration of the draft, if there is one. Other threads may read it while a command ends the draft."""
        draft = self._current
        return None if draft is None else draft.cib

    @property
    def is_dirty(self) -> bool:
        """Is there a draft with uncommitted changes?"""
        draft = self._current
        return draft is not None and draft.is_dirty

    @property
    def secrets(self) -> frozenset[str]:
        """The secrets that the draft has or has had."""
        draft = self._current
        return frozenset() if draft is None else draft.new_secrets | draft.original.derived(secrets_in)

    @property
    def new_ids(self) -> frozenset[str]:
        """The objects that the draft adds."""
        draft = self._current
        if draft is None:
            return frozenset()
        return frozenset(found.id for found in draft.cib.objects) - {found.id for found in draft.original.objects}

    def change(self, cib: Cib, line: str, changed: tuple[Object, ...]) -> Draft:
        """Replace the configuration of the draft because of a command line, as one step for `undo`.

        `changed` has at least its new and changed objects. Only these are searched for secrets.
        """
        before = self.current
        self._undo.append(before)
        self._redo.clear()
        secrets = before.new_secrets | secrets_in(changed)
        return self._set(msgspec.structs.replace(before, cib=cib, made_by=line, new_secrets=secrets))

    @contextmanager
    def trial(self) -> Iterator[None]:
        """Whatever happens to the draft in this block is taken back afterwards, and is not saved."""
        before = self._current, [*self._undo], [*self._redo], self._is_trial
        self._is_trial = True
        try:
            yield
        finally:
            self._current, self._undo, self._redo, self._is_trial = before

    def undo(self) -> str:
        """Undo the last change of the draft. Returns the command line that made it."""
        if not self._undo:
            raise Refused("There is nothing to undo in the draft. To undo your last command: hashell undo")
        self._redo.append(self.current)
        self._set(self._undo.pop())
        return self._redo[-1].made_by

    def redo(self) -> str:
        """Redo the change that was undone last. Returns the command line that made it."""
        if not self._redo:
            raise Refused("There is nothing to redo.")
        self._undo.append(self.current)
        return self._set(self._redo.pop()).made_by

    def merge(self, *, prefers_ours: bool | None = None) -> tuple[str, ...]:
        """Merge the draft with the applied configuration. Returns the ids of the objects that both sides changed.

        `prefers_ours` decides which version of these objects is kept; if it is None, the draft stays unchanged. This is
        one step for `undo`.
        """
        draft = self.current
        merged, conflicts = _merged(draft, self._applied(), prefers_ours=prefers_ours)
        if merged.cib is not draft.cib:
            self._undo.append(draft)
        self._set(merged)
        return conflicts

    def discard(self) -> None:
        """Delete the draft and its saved copy."""
        if self._current is not None and not self._is_trial and (store := self._store()) is not None:
            store.drop()
        self.set_aside()

    def set_aside(self) -> None:
        """Leave the draft, but keep its saved copy: this shell and later ones offer to resume it."""
        self._current = None
        self._undo.clear()
        self._redo.clear()

    def saved(self) -> SavedDraft | None:
        """The uncommitted draft that this user left; None while another one has changes, or if it changes nothing."""
        store = self._store()
        if store is None or self.is_dirty:
            return None
        saved = store.load()
        return None if saved is None or saved.cib in (saved.original, self._applied().cib) else saved

    def left_behind(self) -> str:
        """A message about the uncommitted draft that this user left; empty if there is none."""
        from hashell.views.times import local_time

        saved = self.saved()
        if saved is None:
            return ""
        when = local_time(saved.at_ms)
        return f"There is an uncommitted draft from {when}. To continue with it: resume"

    def resume(self, saved: SavedDraft) -> None:
        """Resume a saved draft, and merge it with the applied configuration if nobody changed the same objects."""
        secrets = frozenset(secrets_in(saved.cib))
        self._current = Draft(
            base=saved.base, original=saved.original, cib=saved.cib, made_by="resume", new_secrets=secrets
        )
        self.merge()

    def _set(self, draft: Draft) -> Draft:
        """Every change is saved at once, so that a lost terminal loses nothing."""
        self._current = draft
        if not self._is_trial and (store := self._store()) is not None:
            if draft.is_dirty:
                store.save(draft.base, draft.original, draft.cib)
            else:
                store.drop()
        return draft


def edited(cib: Cib, edits: tuple[Edit, ...]) -> Cib:
    """The configuration after the edits; `Refused` if one of them does not fit."""
    try:
        return apply(cib, edits)
    except EditRefused as refusal:
        raise Refused(str(refusal)) from None


def _conflict(conflict: wire.Conflict, edits: tuple[Edit, ...]) -> str:
    """Who changed which objects, with both versions of each; secrets are masked."""
    from hashell.grammar.secrecy import masked_beside
    from hashell.language.format import format_object

    def indented(item: Object | None, other: Object | None = None) -> list[str]:
        if item is None:
            return ["  (deleted)"]
        return [f"  {line}" for line in format_object(masked_beside(item, other)).splitlines()]

    ours = {edit.object.id: edit.object for edit in edits if isinstance(edit, Put)}
    by = conflict.by
    person = person_of(by.user, conflict.login) or "someone"
    who = f"{person} on {by.node}" if by.node else person
    command = f" ({by.command})" if by.command else ""
    lines = [f"{who} changed the same objects in the meantime{command}; nothing was committed."]
    for name in conflict.objects:
        lines += [f"{name}, theirs:", *indented(conflict.theirs.find(name))]
        lines += [f"{name}, yours:", *indented(ours.get(name), conflict.theirs.find(name))]
    return "\n".join(lines)


def _merged(draft: Draft, applied: wire.CibIs, *, prefers_ours: bool | None) -> tuple[Draft, tuple[str, ...]]:
    from hashelld.cib.diff import difference, rebase

    if applied.cib == draft.original:
        return msgspec.structs.replace(draft, base=applied.version), ()
    edits, conflicts = rebase(draft.original, applied.cib, difference(draft.original, draft.cib))
    names = tuple(conflict.id for conflict in conflicts)
    if conflicts and prefers_ours is None:
        return draft, names
    ours = tuple(
        Delete(conflict.id) if conflict.ours is None else Put(conflict.ours) for conflict in conflicts if prefers_ours
    )
    merged = edited(applied.cib, (*edits, *ours))
    secrets = frozenset(secrets_in(merged))
    return Draft(base=applied.version, original=applied.cib, cib=merged, made_by="merge", new_secrets=secrets), names


def refuse_stars(before: Cib, objects: Iterable[Object]) -> None:
    """Raise `Refused` if a new value has the stars that were shown in the place of a secret."""
    from hashell.grammar.secrecy import starred

    hidden = [f"{one.id}: {name}" for one in objects for name in starred(one, before.find(key_of(one)))]
    if hidden:
        masked_ones = stated(hidden, "is masked with stars instead of the secret")
        raise Refused(f"{masked_ones}. To see secrets: --show-secrets", code="masked-secret")
