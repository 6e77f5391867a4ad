"""What leaves a stopped or unmanaged group, clone or bundle stays stopped or unmanaged. Pure."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from msgspec.structs import replace

from hashelld.cib.document import Cib
from hashelld.cib.edit import Put, apply
from hashelld.cib.resources import containers_of, is_promotable, parents_of
from hashelld.model.option import parse_boolean
from hashelld.model.resource import Resource, value_of, with_value
from hashelld.model.wording import stated


_ROLE, _MANAGED = "target-role", "is-managed"
_UNDONE_BY: Final = {_MANAGED: "resource manage", "maintenance": "maintenance off", _ROLE: "resource start"}


def left_behind(before: Cib, after: Cib, resource: str) -> Iterator[tuple[str, str, str]]:
    """What held a resource back in the parents that it leaves: the parent, a meta attribute and its value."""
    around, parents = containers_of(after, resource), parents_of(before, resource)
    if all(parent.id in around for parent in parents):
        return
    for name in _UNDONE_BY:
        parent, value = _nearest(parents, name)
        if parent not in around and _holds_back(after, resource, name, value):
            yield parent, name, value


def still_held(before: Cib, after: Cib) -> tuple[Cib, tuple[str, ...]]:
    """`after` with these attributes on the resources themselves, and notes for the user.

    A value that the change itself gives to a resource or to its new parent counts instead.
    """
    found = [(one.id, *held) for one in after.resources for held in left_behind(before, after, one.id)]
    told: dict[tuple[str, str, str], list[str]] = {}
    for resource, parent, name, value in sorted(found, key=lambda held: len(parents_of(before, held[0]))):
        old, new = before.find(resource), after.find(resource)
        if not (isinstance(old, Resource) and isinstance(new, Resource)) or _nearest((old, new), name)[0]:
            continue
        giver, given = _nearest(parents_of(after, resource), name)
        earlier = before.find(giver)
        is_stated = bool(giver) and not (isinstance(earlier, Resource) and value_of(earlier.meta, name) == given)
        if not is_stated and given.lower() != value.lower():
            after = apply(after, (Put(replace(new, meta=with_value(new.meta, name, value))),))
            told.setdefault((parent, name, value), []).append(resource)
    return after, tuple(
        f"{stated(names, 'has')} kept {name}={value} from {parent}, until: {_UNDONE_BY[name]} {' '.join(names)}"
        for (parent, name, value), names in told.items()
    )


def _nearest(resources: tuple[Resource, ...], name: str) -> tuple[str, str]:
    """The first of the resources that has this meta attribute, and the value; both are empty if none has."""
    return next(((one.id, value) for one in resources if (value := value_of(one.meta, name))), ("", ""))


def _holds_back(cib: Cib, resource: str, name: str, value: str) -> bool:
    if name != _ROLE:
        return parse_boolean(value) is (name != _MANAGED)
    return value.lower() == "stopped" or (value.lower() in ("unpromoted", "slave") and is_promotable(cib, resource))
