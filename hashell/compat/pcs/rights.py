"""`pcs acl`: roles, their permissions, and the users and groups that have them."""

from __future__ import annotations

from typing import Final

from msgspec.structs import replace

from hashell.compat.pcs.job import Changed, Job, Shown, check_new_id
from hashell.compat.pcs.line import pairs
from hashell.compat.pcs.refusal import PcsRefused, PcsUsage
from hashell.compat.pcs.resources.values import put
from hashell.editing.setting import set_property
from hashelld.cib.document import Cib
from hashelld.cib.edit import Delete, apply
from hashelld.cib.properties import ACLS, enforces_acls
from hashelld.cib.references import generated_id
from hashelld.model.administration import AclRole, AclTarget, Permission


_RIGHTS: Final = ("read", "write", "deny")
_SCOPES: Final = ("xpath", "id")


def enable(job: Job) -> Changed:
    """`acl enable`."""
    return Changed(apply(job.cib, set_property(job.cib, ACLS, "true")))


def disable(job: Job) -> Changed:
    """`acl disable`."""
    return Changed(apply(job.cib, set_property(job.cib, ACLS, "false")))


def _role(cib: Cib, name: str) -> AclRole:
    found = cib.find(name)
    if not isinstance(found, AclRole):
        raise PcsRefused(f"ACL role '{name}' does not exist")
    return found


def _permissions(job: Job, words: tuple[str, ...]) -> tuple[Permission, ...]:
    if len(words) % 3:
        raise PcsUsage
    found: list[Permission] = []
    for right, scope, target in zip(words[::3], words[1::3], words[2::3], strict=True):
        if right.lower() not in _RIGHTS or scope.lower() not in _SCOPES:
            raise PcsUsage
        if scope.lower() == "xpath":
            found.append(Permission(right=right.lower(), xpath=target))
            continue
        if job.cib.find(target) is None:
            raise PcsRefused(f"id '{target}' does not exist")
        found.append(Permission(right=right.lower(), reference=target))
    return tuple(found)


def role_create(job: Job) -> Changed:
    """`acl role create ROLE [description=…] [read|write|deny xpath|id …]`."""
    if not job.words:
        raise PcsUsage
    name, *rest = job.words
    description = pairs(rest[:1])["description"] if rest and rest[0].startswith("description=") else None
    permissions = _permissions(job, tuple(rest[1:] if description is not None else rest))
    check_new_id(job.cib, name, "ACL role")
    return Changed(put(job.cib, AclRole(id=name, description=description or None, permissions=permissions)))


def role_delete(job: Job) -> Changed:
    """`acl role delete ROLE [--autodelete]`: users and groups lose it."""
    if len(job.words) != 1:
        raise PcsUsage
    role = _role(job.cib, job.words[0])
    cib = apply(job.cib, (Delete(role.id),))
    for one in _targets(cib):
        if role.id in one.roles:
            cib = _without_role(cib, one, role.id, is_deleted=job.has("--autodelete"))
    return Changed(cib)


def _without_role(cib: Cib, target: AclTarget, role: str, *, is_deleted: bool) -> Cib:
    left = replace(target, roles=tuple(one for one in target.roles if one != role))
    return put(cib, left) if left.roles or not is_deleted else apply(cib, (Delete(_key(target)),))


def _key(target: AclTarget) -> str:
    return f"acl_target:{target.id}"


def _targets(cib: Cib) -> list[AclTarget]:
    return [one for one in cib.objects if isinstance(one, AclTarget)]


def _target(job: Job, words: tuple[str, ...], filler: str) -> tuple[str, AclTarget]:
    """`ROLE [to|from] [user|group] NAME`."""
    rest = list(words)
    if len(rest) < 2:
        raise PcsUsage
    role = rest.pop(0)
    if rest[0] == filler and len(rest) > 1:
        rest.pop(0)
    kind = rest.pop(0) if rest[0] in ("user", "group") and len(rest) > 1 else ""
    if len(rest) != 1:
        raise PcsUsage
    wanted = [
        one for one in _targets(job.cib) if one.id == rest[0] and kind in ("", "group" if one.is_group else "user")
    ]
    if not wanted:
        what = {"user": "ACL user", "group": "ACL group"}.get(kind, "ACL group/ACL user")
        raise PcsRefused(f"{what} '{rest[0]}' does not exist")
    return role, wanted[0]


def assign(job: Job) -> Changed:
    """`acl role assign ROLE [to] [user|group] NAME`."""
    role, found = _target(job, job.words, "to")
    _role(job.cib, role)
    if role in found.roles:
        raise PcsRefused(f"Role '{role}' is already assigned to '{found.id}'")
    return Changed(put(job.cib, replace(found, roles=(*found.roles, role))))


def unassign(job: Job) -> Changed:
    """`acl role unassign ROLE [from] [user|group] NAME`."""
    role, found = _target(job, job.words, "from")
    if role not in found.roles:
        raise PcsRefused(f"Role '{role}' is not assigned to '{found.id}'")
    return Changed(_without_role(job.cib, found, role, is_deleted=job.has("--autodelete")))


def _create(job: Job, *, is_group: bool) -> Changed:
    if not job.words:
        raise PcsUsage
    name, *roles = job.words
    check_new_id(job.cib, name, "ACL group" if is_group else "ACL user")
    for role in roles:
        _role(job.cib, role)
    return Changed(put(job.cib, AclTarget(id=name, roles=tuple(roles), is_group=is_group)))


def user_create(job: Job) -> Changed:
    """`acl user create NAME [ROLE…]`."""
    return _create(job, is_group=False)


def group_create(job: Job) -> Changed:
    """`acl group create NAME [ROLE…]`."""
    return _create(job, is_group=True)


def _delete(job: Job, *, is_group: bool) -> Changed:
    if len(job.words) != 1:
        raise PcsUsage
    found = next((one for one in _targets(job.cib) if (one.id, one.is_group) == (job.words[0], is_group)), None)
    if found is None:
        raise PcsRefused(f"ACL {'group' if is_group else 'user'} '{job.words[0]}' does not exist")
    return Changed(apply(job.cib, (Delete(_key(found)),)))


def user_delete(job: Job) -> Changed:
    """`acl user delete NAME`."""
    return _delete(job, is_group=False)


def group_delete(job: Job) -> Changed:
    """`acl group delete NAME`."""
    return _delete(job, is_group=True)


def permission_add(job: Job) -> Changed:
    """`acl permission add ROLE (read|write|deny xpath|id …)…`; a role that does not exist is created."""
    if len(job.words) < 4:
        raise PcsUsage
    name, *rest = job.words
    permissions = _permissions(job, tuple(rest))
    found = job.cib.find(name)
    role = found if isinstance(found, AclRole) else AclRole(id=check_new_id(job.cib, name, "ACL role"))
    return Changed(put(job.cib, replace(role, permissions=(*role.permissions, *permissions))))


def permission_delete(job: Job) -> Changed:
    """`acl permission delete PERMISSION`."""
    if len(job.words) != 1:
        raise PcsUsage
    for role in [one for one in job.cib.objects if isinstance(one, AclRole)]:
        kept = tuple(one for name, one in named_permissions(role) if name != job.words[0])
        if len(kept) < len(role.permissions):
            return Changed(put(job.cib, replace(role, permissions=kept)))
    raise PcsRefused(f"ACL permission '{job.words[0]}' does not exist")


def named_permissions(role: AclRole) -> list[tuple[str, Permission]]:
    """The permissions of a role, with their ids as they stand in the XML."""
    found: list[tuple[str, Permission]] = []
    counts: dict[str, int] = {}
    for one in role.permissions:
        at = counts.get(one.right, 0)
        counts[one.right] = at + (one.id is None)
        found.append((one.id or generated_id(f"{role.id}-{one.right}", at), one))
    return found


def shown(job: Job) -> Shown:
    """`acl [config]`."""
    is_on = enforces_acls(job.cib)
    found = [
        f"ACLs are {'enabled' if is_on else 'disabled, run ' + chr(39) + 'pcs acl enable' + chr(39) + ' to enable'}",
        "",
    ]
    for one in _targets(job.cib):
        found += [f"{'Group' if one.is_group else 'User'}: {one.id}", f"  Roles: {' '.join(one.roles)}"]
    for role in [one for one in job.cib.objects if isinstance(one, AclRole)]:
        found.append(f"Role: {role.id}")
        found += [f"  Description: {role.description}"] if role.description else []
        for name, right in named_permissions(role):
            target = f"xpath {right.xpath}" if right.xpath else f"id {right.reference or ''}"
            found.append(f"  Permission: {right.right} {target} ({name})")
    return Shown("\n".join(found))
