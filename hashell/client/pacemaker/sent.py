"""What became of a patch that was sent: applied, not applied, or unknown. Pacemaker keeps no ids of commits."""

from __future__ import annotations

from typing import Final

import msgspec

from hashell.client.pacemaker.snapshot import Snapshot
from hashell.errors import Refused
from hashelld.cib.document import Cib, Object, candidate_keys, key_of
from hashelld.cib.edit import Edit, Put
from hashelld.cib.xml.read import read_xml
from hashelld.cib.xml.write import write_xml
from hashelld.model.ids import Version


LOOKS_MAX: Final = 20


class Sent(msgspec.Struct, frozen=True):
    """A patch: the version that it was made for, and the configuration before and after it."""

    base: Version
    before: Cib
    after: Cib
    edits: tuple[Edit, ...]
    text: str

    def is_applied(self, now: Snapshot) -> bool | None:
        """Was it applied? None if that is unknown, because others have changed the same objects since.

        Only one patch can be applied to a version. So the configuration that followed tells, if it still exists.
        """
        if now.version <= self.base:
            return False
        verdict = self._is_in(now.cib)
        if verdict or now.version.serial == self.base.serial + 1:
            return verdict
        followed = _configuration_after(self.base)
        return verdict if followed is None else self._is_in(followed)

    def _is_in(self, cib: Cib) -> bool | None:
        """Are all edited objects as after the patch (True), as before it (False), or neither?"""
        names = {key_of(edit.object) if isinstance(edit, Put) else edit.id for edit in self.edits}
        found = [tuple(_find(one, name) for one in (cib, self.before, self.after)) for name in names]
        changed = [one for one in found if one[1] != one[2]]
        if all(is_now == is_after for is_now, _was, is_after in changed):
            return True
        if all(is_now == was for is_now, was, _after in changed):
            return False
        # Ids that nobody chose may have been written in another way.
        here, wanted = (read_xml(write_xml(one)) for one in (cib, self.after))
        return True if all(_find(here, name) == _find(wanted, name) for name in names) else None


def _find(cib: Cib, name: str) -> Object | None:
    return next((found for key in candidate_keys(name) if (found := cib.find(key)) is not None), None)


def _configuration_after(base: Version) -> Cib | None:
    """The configuration that followed a version, if this node has kept it and this user may read it."""
    from hashell.client.pacemaker.history import Archive

    try:
        return Archive().after(base, LOOKS_MAX)
    except Refused:
        return None
