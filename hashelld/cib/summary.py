"""What a commit has changed, in one line: `added vip and web; changed apps; set stonith-enabled=false`."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from hashelld.cib.document import Cib, Object, Properties, candidate_keys, key_of
from hashelld.cib.edit import Edit, Put
from hashelld.model.secrecy.texts import masked_value
from hashelld.model.wording import listed


NAMED_MAX: Final = 8
"""Of more names after one verb, the rest is only counted."""


class Summaries:
    """Tells commits one after the other, beginning with the configuration before the first."""

    def __init__(self, cib: Cib) -> None:
        self._objects = {key_of(one): one for one in cib.objects}

    def of(self, edits: tuple[Edit, ...], *, with_values: bool = True) -> str:
        """What the next commit has changed. Without values, it has nothing but names."""
        before: dict[str, Object | None] = {}
        for edit in edits:
            if isinstance(edit, Put):
                key = key_of(edit.object)
                before.setdefault(key, self._objects.get(key))
                self._objects[key] = edit.object
            else:
                key = next((key for key in candidate_keys(edit.id) if key in self._objects), edit.id)
                before.setdefault(key, self._objects.pop(key, None))
        names: dict[str, list[str]] = {
            verb: [] for verb in ("added", "changed", "set", "unset", "deleted", "reordered")
        }
        for key, old in before.items():
            for verb, name in _changes(old, self._objects.get(key)):
                names[verb].append(name if with_values else name.partition("=")[0])
        return "; ".join(f"{verb} {_some(found)}" for verb, found in names.items() if found)


def _changes(old: Object | None, new: Object | None) -> Iterator[tuple[str, str]]:
    """Verbs, each with what it was done to. Of properties and defaults, people know the names and not the set."""
    if new is None:
        if old is not None:
            yield "deleted", old.id
        return
    was, now = _values(old), _values(new)
    if was != now:
        yield from (
            ("set", f"{name}={masked_value(name, value)}") for name, value in now.items() if was.get(name) != value
        )
        yield from (("unset", name) for name in was if name not in now)
    else:
        yield "added" if old is None else "reordered" if old == new else "changed", new.id


def _values(item: Object | None) -> dict[str, str]:
    return {pair.name: pair.value or "" for pair in item.set.pairs} if isinstance(item, Properties) else {}


def _some(names: list[str]) -> str:
    ordered = sorted(names)
    return listed(ordered if len(ordered) <= NAMED_MAX else [*ordered[:NAMED_MAX], f"{len(ordered) - NAMED_MAX} more"])
