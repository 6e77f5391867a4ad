"""`pcs resource move-with-constraint`, `ban` and `clear` on a file; a cluster does them by hashell's own commands."""

from __future__ import annotations

from typing import Final

from hashell.compat.pcs.job import AnyResource, Changed, Job, Reply, own, resource_in
from hashell.compat.pcs.refusal import PcsRefused, PcsUsage
from hashell.configuration.objects import CLI_BAN, CLI_PREFER, leftovers_of, node_of
from hashelld.cib.edit import Delete, Put, apply
from hashelld.cib.resources import clone_of, is_promotable
from hashelld.model.constraint import Location
from hashelld.model.ids import ConstraintId, NodeId
from hashelld.model.resource import Bundle, Clone


INFINITY: Final = "INFINITY"
_LIFETIME: Final = "lifetime="


def _read(job: Job, verb: str) -> tuple[AnyResource, str, str]:
    """The resource, the node and the lifetime; the last two may be empty."""
    lifetimes = [word.removeprefix(_LIFETIME) for word in job.words if word.startswith(_LIFETIME)]
    words = [word for word in job.words if not word.startswith(_LIFETIME)]
    if not 1 <= len(words) <= 2 or len(lifetimes) > 1:
        raise PcsUsage(f"must specify a resource to {verb}" if not words else "")
    found = resource_in(job.cib, words[0])
    if found is None:
        raise PcsRefused(f"bundle/clone/group/resource '{words[0]}' does not exist")
    node = words[1] if len(words) > 1 else ""
    if node and job.cib.node(NodeId(node)) is None:
        raise PcsRefused(f"Node '{node}' does not appear to exist in configuration")
    clone = clone_of(job.cib, found.id)
    if verb == "move" and clone is not None and is_promotable(job.cib, clone.id):
        raise PcsRefused(f"to move promotable clone resources you must use the promotable clone id ({clone.id})")
    if verb == "move" and (clone is not None or (isinstance(found, Clone) and not is_promotable(job.cib, found.id))):
        raise PcsRefused("cannot move cloned resources")
    if isinstance(job.cib.parent_of(found.id), Bundle):
        raise PcsRefused(f"cannot {verb} bundled resources")
    if _role(job) == "Promoted" and not (isinstance(found, Clone) and is_promotable(job.cib, found.id)):
        raise PcsRefused("when specifying --promoted you must use the promotable clone id")
    return found, node, lifetimes[0] if lifetimes else ""


def _role(job: Job) -> str:
    return "Promoted" if job.has("--promoted") or job.has("--master") else "Started"


def move(job: Job) -> Reply:
    """`resource move ID [NODE]`: the constraint that moves it goes when it has arrived."""
    found, node, lifetime = _read(job, "move")
    if job.is_file:
        raise PcsRefused("Specified option '-f' is not supported in this command")
    return _on_cluster("move", found, node, lifetime)


def move_and_keep(job: Job) -> Reply:
    """`resource move-with-constraint ID [NODE]`."""
    found, node, lifetime = _read(job, "move")
    if (lifetime or not job.is_file) and _role(job) == "Started":
        return _on_cluster("move", found, node, lifetime, keep="" if lifetime or not node else "--keep")
    _refuse_without(node, "move")
    return _with(job, found, node, is_ban=False)


def ban(job: Job) -> Reply:
    """`resource ban ID [NODE]`."""
    found, node, lifetime = _read(job, "ban")
    if (lifetime or not job.is_file) and _role(job) == "Started":
        return _on_cluster("ban", found, node, lifetime)
    _refuse_without(node, "ban")
    return _with(job, found, node, is_ban=True)


def _on_cluster(verb: str, resource: AnyResource, node: str, lifetime: str, keep: str = "") -> Reply:
    for_ = ("for", lifetime) if lifetime else ()
    return own("resource", verb, resource.id, node, *for_, keep)


def _refuse_without(node: str, verb: str) -> None:
    if not node:
        raise PcsRefused(f"You must specify a node when {'moving' if verb == 'move' else 'banning'} a stopped resource")


def _with(job: Job, resource: AnyResource, node: str, *, is_ban: bool) -> Changed:
    """The constraint. A ban on the target goes, because the resource could not move there."""
    name = f"{CLI_BAN}{resource.id}-on-{node}" if is_ban else f"{CLI_PREFER}{resource.id}"
    made = Location(
        id=ConstraintId(name),
        resource=resource.id,
        node=NodeId(node),
        role=_role(job),
        score=f"-{INFINITY}" if is_ban else INFINITY,
    )
    others = () if is_ban else leftovers_of(job.cib, resource.id)
    same = (one for one in others if one.id != name and node_of(one) == node)
    return Changed(apply(job.cib, (*(Delete(one.id) for one in same), Put(made))))


def clear(job: Job) -> Changed:
    """`resource clear ID [NODE]`."""
    if not 1 <= len(job.words) <= 2:
        raise PcsUsage("must specify a resource to clear" if not job.words else "")
    found = resource_in(job.cib, job.words[0])
    if found is None:
        raise PcsRefused(f"bundle/clone/group/resource '{job.words[0]}' does not exist")
    node = job.words[1] if len(job.words) > 1 else None
    gone = [one for one in leftovers_of(job.cib, found.id) if node in (None, node_of(one))]
    if job.has("--expired"):
        gone = [one for one in gone if one.rules]
    return Changed(apply(job.cib, tuple(Delete(one.id) for one in gone)))
