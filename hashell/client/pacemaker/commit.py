"""Commits to a running Pacemaker: one atomic patch with the edits alone, against the version that was read."""

from __future__ import annotations

import time
from collections import OrderedDict
from contextlib import suppress
from pathlib import Path
from typing import Final

import msgspec

from hashell.client.pacemaker import cli
from hashell.client.pacemaker.merge import Merge
from hashell.client.pacemaker.patch import Patch
from hashell.client.pacemaker.refusals import SECRETS
from hashell.client.pacemaker.schemas import refusal_by_schema
from hashell.client.pacemaker.sent import Sent
from hashell.client.pacemaker.snapshot import Reader, Snapshot, author_of
from hashell.editing.upgrade.dropped import rewritten
from hashell.editing.upgrade.schema import OF_PACEMAKER_3, VALIDATE_WITH, schema_of
from hashell.errors import HashellError, Refused, TimedOut, Unreachable
from hashell.files import create_temporary
from hashelld.cib.diff import difference
from hashelld.cib.document import PROPERTY, Cib, Object, Properties, key_of
from hashelld.cib.edit import Edit, Put
from hashelld.cib.properties import WRITTEN_BY_CLUSTER
from hashelld.cib.xml.tree import text_of
from hashelld.cib.xml.write import XmlImpossible, configuration
from hashelld.model.ids import Version
from hashelld.model.resource import Primitive, Template, pairs_of
from hashelld.model.secrecy.references import referred
from hashelld.wire import client as wire


PATCH: Final = ("cibadmin", "--patch", "--xml-pipe")
ATTEMPTS_MAX: Final = 12
CACHED_MAX: Final = 16
BASE_S: Final = 1.0
"""A patch may be based on a text of this age. If it is out of date, Pacemaker refuses the patch."""
SETTLED_S: Final = 15.0
"""How long to look for the result of a patch whose answer was lost. A Pacemaker that has crashed is back sooner."""
AGAIN_S: Final = 0.2
LOST: Final = "Pacemaker ended or was cut off while it received the change."
WITHOUT_QUORUM: Final = (
    "This part of the cluster has no quorum. Pacemaker would accept the change, but when the nodes meet again, it could"
    " replace everything that the others changed in the meantime."
)
WARNING: Final = (
    "committed without quorum: when the nodes meet again, this configuration may replace that of the others, or be lost"
)


class Commits:
    """Makes commits, and remembers them in case that an answer is lost."""

    def __init__(self, reader: Reader) -> None:
        self._reader = reader
        self._sent: OrderedDict[str, Sent] = OrderedDict()

    def make(self, request: wire.MakeCommit) -> wire.Answer:
        """Commit. If somebody else is faster, read, merge and try again."""
        problem = ""
        for _attempt in range(ATTEMPTS_MAX):
            now = self._reader.read(BASE_S)
            if refused := refusal_of(request.edits, has_quorum=now.has_quorum, is_forced=request.force):
                return refused
            after = self._reader.known.result(request, now.version, now.cib, "The cluster", keeps_errors=True)
            if isinstance(after, wire.Conflict):
                return msgspec.structs.replace(after, by=author_of(now.root))
            if isinstance(after, wire.Refused):
                return after
            answer = self._send(request, now, with_own_properties(now.cib, after))
            self._reader.forget()
            if not isinstance(answer, str):
                return answer
            problem = answer
        return wire.Refused("busy", f"The configuration was not changed: {problem}")

    def as_committed(self, before: Cib, after: Cib) -> Cib:
        """The configuration with Pacemaker's own properties, and in the form that its schema takes."""
        return _for_schema(self._reader.read(BASE_S), with_own_properties(before, after), ())[0]

    def try_out(self, request: wire.MakeCommit) -> wire.Refused | None:
        """Why a commit would be refused. For the schema, Pacemaker's own tool patches a copy of the CIB."""
        now = self._reader.read(BASE_S)
        after = self._reader.known.result(request, now.version, now.cib, "The cluster", keeps_errors=True)
        if not isinstance(after, Cib):
            return after if isinstance(after, wire.Refused) else None
        after = self.as_committed(now.cib, after)
        try:
            patch = patch_of(now, after)
            copy, written = text_of(now.root), patch.text(now.version)
        except XmlImpossible as impossible:
            return _not_xml(impossible)
        return refusal_by_schema(now.root, after) if not patch.is_empty and _is_invalid(copy, written) else None

    def outcome(self, request: wire.AskCommit) -> wire.Answer:
        """Was a commit made whose answer was lost?"""
        sent = self._sent.get(request.id)
        if sent is not None:
            self._reader.forget()
            now = self._reader.read()
            if sent.is_applied(now):
                return wire.Committed(now.version)
        return wire.Refused("unknown-commit", "The configuration does not contain this change.")

    def _send(self, request: wire.MakeCommit, now: Snapshot, after: Cib) -> wire.Committed | wire.Refused | str:
        """Send the patch. A text says why it was not applied this time."""
        after, edits, told = _for_schema(now, after, request.edits)
        try:
            patch = patch_of(now, after)
            written = patch.text(now.version)
        except XmlImpossible as impossible:
            return _not_xml(impossible)
        if patch.is_empty:
            return wire.Committed(now.version)
        sent = Sent(now.version, now.cib, after, edits, written)
        self._sent[request.id] = sent
        while len(self._sent) > CACHED_MAX:
            self._sent.popitem(last=False)
        try:
            found = self._apply(sent)
        except (Unreachable, TimedOut):
            found = self._settle(sent, now)
        if isinstance(found, Version):
            return wire.Committed(found, "; ".join(told if now.has_quorum else (*told, WARNING)))
        if found == cli.INVALID:
            return refusal_by_schema(now.root, after)
        return "others keep changing it. Try again." if found == cli.OLD else str(found)

    def _apply(self, sent: Sent) -> Version | int | str:
        """Have Pacemaker apply the patch once. Returns the new version, or `OLD`, `INVALID` or another reason."""
        ended = cli.run(PATCH, text=sent.text)
        self._reader.forget()
        if ended.code in (cli.INVALID, cli.OLD):
            return ended.code
        if ended.code != cli.OK:
            return f"{cli.reason(ended)}."
        # A node that is behind may accept a patch without applying it.
        now = self._reader.read()
        if sent.is_applied(now) is False:
            return "Pacemaker accepted the change without applying it. Try again."
        return now.version

    def _settle(self, sent: Sent, before: Snapshot) -> Version | int:
        """The answer was lost, for example because Pacemaker ended: find out what became of the patch.

        While the version is the same, the patch is sent again: only one of the two can be applied to it.
        """
        ends = time.monotonic() + SETTLED_S
        while time.monotonic() < ends:
            time.sleep(AGAIN_S)
            self._reader.forget()
            with suppress(HashellError):
                now = self._reader.read()
                if now.version > sent.base:
                    is_applied = sent.is_applied(now)
                    if is_applied is None:
                        break
                    return cli.OK if is_applied else cli.OLD
                if now.version == sent.base and now.has_quorum == before.has_quorum and self._apply(sent) == cli.OK:
                    return cli.OK
        raise TimedOut(LOST)


def _not_xml(impossible: XmlImpossible) -> wire.Refused:
    return wire.Refused("invalid", f"The change cannot be written as XML: {impossible}")


def _is_invalid(cib: str, patch: str) -> bool:
    """Does the schema forbid what a patch makes of a CIB? One of which access rights hide parts says nothing."""
    path = create_temporary(cib, prefix="hashell-", suffix=".xml")
    try:
        on_copy = ("env", f"CIB_file={path}")
        if cli.run((*on_copy, *PATCH), text=patch).code != cli.INVALID:
            return False
        return cli.run((*on_copy, "cibadmin", "--bump")).code == cli.OK
    except Refused:
        return False
    finally:
        Path(path).unlink(missing_ok=True)


def _for_schema(now: Snapshot, after: Cib, edits: tuple[Edit, ...]) -> tuple[Cib, tuple[Edit, ...], tuple[str, ...]]:
    """The configuration as the cluster's schema takes it, the edits that lead there, and what the user is told."""
    named = schema_of(now.root.get(VALIDATE_WITH) or "")
    written, told = rewritten(after) if named is not None and named >= OF_PACEMAKER_3 else (after, ())
    return written, (*edits, *difference(after, written)) if told else edits, told


def refusal_of(edits: tuple[Edit, ...], *, has_quorum: bool, is_forced: bool) -> wire.Refused | None:
    """Why these edits are not sent to Pacemaker at all."""
    if secret := _unreadable_secret(edits):
        return wire.Refused("invalid", f"Pacemaker cannot read {secret}. {SECRETS}")
    return None if has_quorum or is_forced else wire.Refused("objection", WITHOUT_QUORUM)


def _unreadable_secret(edits: tuple[Edit, ...]) -> str:
    """A parameter that refers to a secret as only hashelld knows them; empty if there is none."""
    objects = [edit.object for edit in edits if isinstance(edit, Put)]
    pairs = (pair for one in objects if isinstance(one, Primitive | Template) for pair in pairs_of(one.params))
    return next((f"{pair.name}={pair.value}" for pair in pairs if referred(pair.value or "") is not None), "")


def patch_of(now: Snapshot, after: Cib) -> Patch:
    """The patch that turns the cluster's configuration into `after`; raises `XmlImpossible`."""
    real = now.root.child("configuration")
    assert real is not None, "a CIB without a configuration cannot be read"
    old, new = configuration(now.cib), configuration(after)
    return Patch(real, Merge(old, real).merged(old, new, real))


def with_own_properties(before: Cib, after: Cib) -> Cib:
    """Put back the properties that Pacemaker writes itself."""
    kept = {key_of(found): found for found in after.objects}
    changed: dict[str, Object] = {}
    for found in before.objects:
        if not isinstance(found, Properties) or found.kind != PROPERTY:
            continue
        now = kept.get(found.id)
        pairs = now.set.pairs if isinstance(now, Properties) else ()
        names = {pair.name for pair in pairs}
        missing = tuple(pair for pair in found.set.pairs if pair.name in WRITTEN_BY_CLUSTER and pair.name not in names)
        if missing:
            beside = now if isinstance(now, Properties) else found
            changed[found.id] = msgspec.structs.replace(
                beside, set=msgspec.structs.replace(beside.set, pairs=(*pairs, *missing))
            )
    if not changed:
        return after
    objects = [changed.pop(key_of(found), found) for found in after.objects]
    return Cib((*changed.values(), *objects))
