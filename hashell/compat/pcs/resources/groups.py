"""`pcs resource group` and `ungroup`."""

from __future__ import annotations

from msgspec.structs import replace

from hashell.compat.pcs.job import Changed, Job, Shown, as_id, check_new_id
from hashell.compat.pcs.refusal import PcsRefused, PcsUsage
from hashell.compat.pcs.resources.removing import without
from hashelld.cib.document import Cib
from hashelld.cib.edit import Put, apply
from hashelld.cib.references import referrers
from hashelld.model.resource import Bundle, Clone, Group, Primitive


def into_group(cib: Cib, name: str, members: tuple[str, ...], before: str | None, after: str | None) -> Cib:
    """Put resources into a group, which is created if it does not exist; `before` or `after` says where."""
    found = cib.find(name)
    if found is not None and not isinstance(found, Group):
        raise PcsRefused(f"'{name}' is not a group")
    if before is not None and after is not None:
        raise PcsRefused("you cannot specify both --before and --after")
    beside = before if before is not None else after
    old = found.members if isinstance(found, Group) else ()
    if beside is not None:
        if cib.find(beside) is None:
            raise PcsRefused(f"'{beside}' does not exist")
        if beside in members:
            raise PcsRefused(f"cannot put resource '{beside}' next to itself")
        if beside not in old:
            raise PcsRefused(f"There is no resource '{beside}' in the group '{name}', cannot add resources next to it")
    kept = [one for one in old if one not in members]
    at = len(kept) if beside is None else kept.index(as_id(beside)) + (0 if before is not None else 1)
    new = (*kept[:at], *map(as_id, members), *kept[at:])
    if isinstance(found, Group):
        return apply(cib, (Put(replace(found, members=new)),))
    return apply(cib, (Put(Group(id=as_id(check_new_id(cib, name, "group name")), members=new)),))


def add(job: Job) -> Changed:
    """`resource group add GROUP ID… [--before ID | --after ID]`."""
    if len(job.words) < 2:
        raise PcsUsage
    name, *members = job.words
    has_place = job.has("--before") or job.has("--after")
    wrong: list[str] = []
    for member in members:
        found, owner = job.cib.find(member), job.cib.parent_of(member)
        if found is None:
            wrong.append(f"'{member}' does not exist")
        elif not isinstance(found, Primitive):
            kind = type(found).__name__.lower()
            wrong.append(f"'{member}' is a {kind} resource, {kind} resources cannot be put into a group")
        elif isinstance(owner, Clone | Bundle):
            kind = type(owner).__name__.lower()
            wrong.append(f"'{member}' cannot be put into a group because its parent '{owner.id}' is a {kind} resource")
        elif owner is not None and owner.id == name and not has_place:
            wrong.append(f"Cannot add resource '{member}', it is already present in group '{name}'")
    twice = sorted({f"'{member}'" for member in members if members.count(member) > 1})
    if twice:
        wrong.append(f"Resources specified more than once: {', '.join(twice)}")
    if wrong:
        raise PcsRefused(*wrong)
    cib = _taken_out(job.cib, name, frozenset(members))
    return Changed(into_group(cib, name, tuple(members), job.value("--before"), job.value("--after")))


def _taken_out(cib: Cib, target: str, members: frozenset[str]) -> Cib:
    """Take resources out of other groups; one that would be empty is deleted, unless something refers to it."""
    for group in [one for one in cib.resources if isinstance(one, Group) and one.id != target]:
        left = tuple(one for one in group.members if one not in members)
        if left == group.members:
            continue
        if left:
            cib = apply(cib, (Put(replace(group, members=left)),))
            continue
        owner = cib.parent_of(group.id)
        if [one for one in referrers(cib, group.id) if one is not owner]:
            moved = ", ".join(f"'{one}'" for one in group.members)
            raise PcsRefused(
                f"Unable to move resources {moved} as it would leave group '{group.id}' empty. Please, use the "
                f"'pcs resource ungroup {group.id}' command first."
            )
        cib = without(cib, frozenset({group.id, *((owner.id,) if owner is not None else ())}))
    return cib


def remove(job: Job) -> Changed:
    """`resource ungroup GROUP [ID…]`: the resources stay."""
    if not job.words:
        raise PcsUsage
    name, *members = job.words
    found = job.cib.find(name)
    if not isinstance(found, Group):
        raise PcsRefused(f"Group '{name}' does not exist")
    strangers = [one for one in members if one not in found.members]
    if strangers:
        raise PcsRefused(f"Resource '{strangers[0]}' is not in group '{name}'")
    left = tuple(one for one in found.members if one not in members) if members else ()
    if left:
        return Changed(apply(job.cib, (Put(replace(found, members=left)),)))
    owner = job.cib.parent_of(name)
    if isinstance(owner, Clone) and len(found.members) > 1:
        raise PcsRefused("Cannot remove more than one resource from cloned group")
    return Changed(without(job.cib, frozenset({name, *((owner.id,) if owner is not None else ())})))


def listed(job: Job) -> Shown:
    """`resource group list`."""
    return Shown("\n".join(f"{one.id}: {' '.join(one.members)}" for one in job.cib.resources if isinstance(one, Group)))
