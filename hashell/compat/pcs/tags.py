"""`pcs tag`."""

from __future__ import annotations

from msgspec.structs import replace

from hashell.compat.pcs.job import Changed, Job, Shown, check_new_id, resource_in
from hashell.compat.pcs.line import joined, parts
from hashell.compat.pcs.refusal import PcsRefused, PcsUsage
from hashell.compat.pcs.resources.values import put, without
from hashelld.model.resource import Tag
from hashelld.model.wording import by_count


def _check_members(job: Job, members: tuple[str, ...]) -> None:
    absent = [
        f"bundle/clone/group/resource '{one}' does not exist" for one in members if resource_in(job.cib, one) is None
    ]
    twice = sorted({f"'{one}'" for one in members if members.count(one) > 1})
    wrong = [
        *dict.fromkeys(absent),
        *([f"Ids to add must be unique, duplicate ids: {', '.join(twice)}"] if twice else []),
    ]
    if wrong:
        raise PcsRefused(*wrong)


def create(job: Job) -> Changed:
    """`tag create TAG ID…`."""
    if len(job.words) < 2:
        raise PcsUsage
    name, *members = job.words
    _check_members(job, tuple(members))
    return Changed(put(job.cib, Tag(id=check_new_id(job.cib, name, "id"), members=tuple(members))))


def remove(job: Job) -> Changed:
    """`tag remove TAG…`."""
    return without(job, Tag, "tag")


def update(job: Job) -> Changed:
    """`tag update TAG [add ID… [--before ID | --after ID]] [remove ID…]`."""
    given = parts(job.words, ("add", "remove"), "tag")
    names, added, gone = joined(given, "tag"), joined(given, "add"), joined(given, "remove")
    if len(names) != 1 or not (added or gone):
        raise PcsUsage
    found = job.cib.find(names[0])
    if not isinstance(found, Tag):
        raise PcsRefused(f"tag '{names[0]}' does not exist")
    _check_members(job, added)
    beside = job.value("--before") or job.value("--after")
    if job.has("--before") and job.has("--after"):
        raise PcsRefused("Cannot specify both --before and --after")
    if beside is not None and not added:
        raise PcsRefused("Cannot specify --before or --after without 'add'")
    strangers = [f"'{one}'" for one in gone if one not in found.members]
    known = [f"'{one}'" for one in added if one in found.members]
    if strangers:
        raise PcsRefused(f"Tag '{found.id}' does not contain {by_count(len(strangers), 'id')}: {', '.join(strangers)}")
    if known and beside is None:
        raise PcsRefused(f"Cannot add reference ids already in the tag '{found.id}': {', '.join(known)}")
    if beside is not None and beside not in found.members:
        raise PcsRefused(
            f"There is no reference id '{beside}' in the tag '{found.id}', cannot put reference ids next to it"
        )
    kept = [one for one in found.members if one not in (*added, *gone)]
    if beside is not None and beside not in kept:
        raise PcsRefused(f"Cannot put reference id '{beside}' next to itself.")
    at = len(kept) if beside is None else kept.index(beside) + (0 if job.has("--before") else 1)
    members = (*kept[:at], *added, *kept[at:])
    if not members:
        raise PcsRefused(
            f"There would be no references left in the tag '{found.id}', please remove the whole tag using the "
            "'pcs tag remove' command"
        )
    return Changed(put(job.cib, replace(found, members=members)))


def shown(job: Job) -> Shown:
    """`tag [config] [TAG…]`."""
    tags = [one for one in job.cib.objects if isinstance(one, Tag)]
    absent = [f"tag '{name}' does not exist" for name in job.words if name not in {one.id for one in tags}]
    if absent:
        raise PcsRefused(*absent)
    found = [
        line
        for one in tags
        if not job.words or one.id in job.words
        for line in (one.id, *(f"  {m}" for m in one.members))
    ]
    return Shown("\n".join(found) if tags else " No tags defined")
