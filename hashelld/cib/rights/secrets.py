"""An account reads the secrets of an object only if it may change them. Otherwise it gets stars.

The right to write another part of the object, such as `target-role`, is not enough. Stars that come back in a commit
stand for the values that they have replaced.
"""

from __future__ import annotations

from collections import defaultdict

from msgspec.structs import replace

from hashelld.cib.document import Cib, Object, key_of
from hashelld.cib.edit import Edit, EditRefused, Put
from hashelld.cib.resources import members_of, parents_of
from hashelld.cib.rights.rules import Rights
from hashelld.cib.rights.writing import NotPermitted, check_change
from hashelld.model.resource import Group
from hashelld.model.secrecy.names import STARS
from hashelld.model.secrecy.texts import masked_value, secrets_of_value
from hashelld.model.secrecy.values import masked, rewritten, texts_in


def without_secrets(cib: Cib, rights: Rights) -> Cib:
    """The configuration with stars for the secrets that the account may not change; the same object if it has none."""
    starred = masked(cib)
    if starred is cib or not rights.writes:
        return starred
    pairs = zip(cib.objects, starred.objects, strict=True)
    shown = tuple(item if item is stars else shown_object(cib, item, rights) for item, stars in pairs)
    return cib if shown == cib.objects else Cib(shown)


def shown_object(cib: Cib, item: Object, rights: Rights) -> Object:
    """The same for one object, which may be of another version. Its rights depend on its containers in `cib`."""
    starred = masked(item)
    if starred is item or not rights.writes:
        return starred
    around = _relatives(cib, item)
    try:
        check_change(Cib((item, *around)), Cib((starred, *around)), rights)
    except NotPermitted:
        return starred
    return item


def _relatives(cib: Cib, item: Object) -> list[Object]:
    """What contains an object, and what it contains: with these, its XML element stands where it does in the whole."""
    if key_of(item) != item.id:
        return []
    found = [member for name in members_of(cib, item.id) if (member := cib.find(name)) is not None]
    for parent in parents_of(cib, item.id):
        is_own_group = isinstance(parent, Group) and item.id in parent.members
        found.append(replace(parent, members=(item.id,)) if is_own_group else parent)
    return found


def has_stars(edits: tuple[Edit, ...]) -> bool:
    """Do stars stand for a secret in these edits?"""
    return any(_is_starred(name, value) for name, value in texts_in(edits, (STARS.encode(),)))


def with_secrets(cib: Cib, edits: tuple[Edit, ...]) -> tuple[Edit, ...]:
    """The edits with the secrets of `cib` in place of stars. Raises `EditRefused` if stars stand for no known value."""
    return tuple(
        replace(edit, object=_restored(edit.object, cib.find(key_of(edit.object)))) if isinstance(edit, Put) else edit
        for edit in edits
    )


def _restored(item: Object, before: Object | None) -> Object:
    """A secret stays in its field and keeps its name: anywhere else, the account might be able to read it."""
    starred, changes = masked(before), {}
    for field in item.__struct_fields__:
        wanted, old = getattr(item, field), getattr(before, field, None)
        changes[field] = old if wanted == getattr(starred, field, None) else _restored_field(item.id, wanted, old)
    return replace(item, **changes)


def _restored_field(owner: str, wanted: object, old: object) -> object:
    """Several values with the same name, as in sets with rules, are told apart by their order."""
    known: dict[tuple[str, str], list[str]] = defaultdict(list)
    for name, value in texts_in(old):
        known[name, masked_value(name, value)].append(value)
    given = texts_in(wanted)
    unclear = {key for key, values in known.items() if len(set(values)) > 1 and given.count(key) != len(values)}

    def meant(name: str, value: str) -> str:
        if not _is_starred(name, value):
            return value
        if not known[name, value] or (name, value) in unclear:
            raise EditRefused(f"{owner}: {name or value} has stars in place of a secret: write the secret itself")
        return known[name, value].pop(0)

    return rewritten(wanted, meant)


def _is_starred(name: str, value: str) -> bool:
    stand_in = "x0x"
    return STARS in value and any(stand_in in one for one in secrets_of_value(name, value.replace(STARS, stand_in)))
