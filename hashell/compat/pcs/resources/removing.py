"""What goes with a deleted resource, as in pcs: its constraints, its fencing levels, and what would be empty."""

from __future__ import annotations

from msgspec.structs import replace

from hashell.compat.pcs.job import Changed, Job, Own, Reply, resource_in
from hashell.compat.pcs.refusal import PcsRefused, PcsUsage
from hashell.editing.removal import permissions_without
from hashelld.cib.document import Cib, Object, key_of
from hashelld.cib.references import children_of
from hashelld.cib.verify.verifier import REMOTE
from hashelld.model.administration import AclRole, AclTarget, Topology
from hashelld.model.constraint import Colocation, Constraint, Location, Order, ResourceSet, TicketConstraint
from hashelld.model.node import Node
from hashelld.model.resource import Bundle, Clone, Group, Primitive, Tag, value_of
from hashelld.model.wording import by_count


Gone = frozenset[str]


def without(cib: Cib, gone: Gone) -> Cib:
    """The configuration without these objects and without references to them.

    Constraints on a deleted group or clone are deleted, too: they do not move to its members.
    """
    kept = (_left(found, gone) for found in cib.objects if key_of(found) not in gone)
    return Cib(tuple(found for found in kept if found is not None))


def _left(item: Object, gone: Gone) -> Object | None:
    match item:
        case Location() | Colocation() | Order() | TicketConstraint():
            return _constraint(item, gone)
        case Group() | Tag():
            members = tuple(one for one in item.members if one not in gone)
            return item if members == item.members else replace(item, members=members) if members else None
        case Bundle() if item.child in gone:
            return replace(item, child=None)
        case Topology():
            return _topology(item, gone)
        case AclRole():
            return replace(item, permissions=permissions_without(item, gone))
        case AclTarget():
            return replace(item, roles=tuple(role for role in item.roles if role not in gone))
        case _:
            return item


def _constraint(constraint: Constraint, gone: Gone) -> Object | None:
    if _ends(constraint) & gone:
        return None
    if not constraint.sets:
        return constraint
    sets = tuple(one for one in (_shrunk(one, gone) for one in constraint.sets) if one is not None)
    return replace(constraint, sets=sets) if sets else None


def _ends(constraint: Constraint) -> frozenset[str | None]:
    match constraint:
        case Location() | TicketConstraint():
            return frozenset({constraint.resource})
        case Colocation():
            return frozenset({constraint.resource, constraint.with_resource})
        case Order():
            return frozenset({constraint.first, constraint.then})


def _shrunk(resource_set: ResourceSet, gone: Gone) -> ResourceSet | None:
    members = tuple(one for one in resource_set.members if one not in gone)
    return replace(resource_set, members=members) if members or resource_set.id_ref else None


def _topology(topology: Topology, gone: Gone) -> Topology | None:
    shrunk = [replace(one, devices=tuple(d for d in one.devices if d not in gone)) for one in topology.levels]
    levels = tuple(one for one in shrunk if one.devices)
    return replace(topology, levels=levels) if levels else None


def without_nodes_of(cib: Cib, resources: Gone) -> Cib:
    """The configuration without the remote and guest nodes that these resources make, and without their locations."""
    makers = (one for name in resources if isinstance(one := cib.find(name), Primitive))
    names = {one.id if one.agent == REMOTE else value_of(one.meta, "remote-node") for one in makers} - {None}
    return Cib(
        tuple(
            one
            for one in cib.objects
            if not ((isinstance(one, Node) and one.id in names) or (isinstance(one, Location) and one.node in names))
        )
    )


def doomed_with(cib: Cib, name: str) -> Gone:
    """Everything that goes with a resource: what it contains, and groups and clones that would be empty."""
    gone = set[str]()
    rest = [name]
    while rest:
        name = rest.pop()
        if name not in gone:
            gone.add(name)
            found = resource_in(cib, name)
            rest += [*children_of(found)]
            owner = cib.parent_of(name)
            if isinstance(owner, Clone) or (isinstance(owner, Group) and set(owner.members) <= gone):
                rest.append(owner.id)
    return frozenset(gone)


def delete(job: Job) -> Reply:
    """`resource delete ID…` and `stonith delete ID…`.

    What runs is stopped first: without its configuration, the cluster would not know in which order to stop it.
    """
    deleted = _deleted(job)
    if job.is_file or job.is_forced or job.has("--no-stop"):
        return deleted
    running = _running(job)
    if not job.is_live:
        return Changed(deleted.cib, stops_first=tuple(running))
    advice = f"Unable to stop: {', '.join(running)} before deleting (re-run with --force to force deletion)"
    return Own((("resource", "stop", *running, "--wait"),), then=_deleted, otherwise=advice) if running else deleted


def _running(job: Job) -> list[str]:
    """The resources of the line that the cluster has to stop."""
    from hashell.compat.pcs.resources.foresight import nodes_of

    return [name for name in dict.fromkeys(job.words) if nodes_of(job.view(), name)]


def _deleted(job: Job) -> Changed:
    if not job.words:
        raise PcsUsage
    if absent := [f"Resource '{name}' does not exist." for name in job.words if resource_in(job.cib, name) is None]:
        raise PcsRefused(*absent)
    cib = job.cib
    for name in job.words:
        gone = doomed_with(cib, name)
        tags = [one.id for one in cib.objects if isinstance(one, Tag) and gone & set(one.members)]
        if tags:
            listed = ", ".join(f"'{tag}'" for tag in tags)
            which = by_count(len(tags), "tag")
            raise PcsRefused(f"Unable to remove resource '{name}' because it is referenced in the {which}: {listed}")
        cib = without(without_nodes_of(cib, gone), gone)
    return Changed(cib)
