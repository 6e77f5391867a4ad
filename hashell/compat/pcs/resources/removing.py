"""What goes with a deleted resource, as in pcs: its constraints, its fencing levels, and what would be empty."""

from __future__ import annotations

from msgspec.structs import replace

from hashell.compat.pcs.job import Changed, Job, resource_in
from hashell.compat.pcs.refusal import PcsRefused, PcsUsage
from hashelld.cib.document import Cib, Object, key_of
from hashelld.cib.references import children_of
from hashelld.model.administration import AclRole, AclTarget, Topology
from hashelld.model.constraint import Colocation, Constraint, Location, Order, ResourceSet, TicketConstraint
from hashelld.model.resource import Bundle, Clone, Group, Tag
from hashelld.model.wording import by_count


Gone = frozenset[str]


def without(cib: Cib, gone: Gone) -> Cib:
    """The configuration without these objects and without references to them.

    Constraints on a deleted group or clone are deleted, too: they do not move to its members.
    """
    kept = (_left(found, gone) for found in cib.objects if key_of(found) not in gone)
    return Cib(tuple(found for found in kept if found is not None))


def _left(found: Object, gone: Gone) -> Object | None:
    match found:
        case Location() | Colocation() | Order() | TicketConstraint():
            return _constraint(found, gone)
        case Group() | Tag():
            members = tuple(one for one in found.members if one not in gone)
            return found if members == found.members else replace(found, members=members) if members else None
        case Bundle() if found.child in gone:
            return replace(found, child=None)
        case Topology():
            return _topology(found, gone)
        case AclRole():
            return replace(found, permissions=tuple(p for p in found.permissions if p.reference not in gone))
        case AclTarget():
            return replace(found, roles=tuple(role for role in found.roles if role not in gone))
        case _:
            return found


def _constraint(found: Constraint, gone: Gone) -> Object | None:
    if _ends(found) & gone:
        return None
    if not found.sets:
        return found
    sets = tuple(one for one in (_shrunk(one, gone) for one in found.sets) if one is not None)
    return replace(found, sets=sets) if sets else None


def _ends(found: Constraint) -> frozenset[str | None]:
    match found:
        case Location() | TicketConstraint():
            return frozenset({found.resource})
        case Colocation():
            return frozenset({found.resource, found.with_resource})
        case Order():
            return frozenset({found.first, found.then})


def _shrunk(found: ResourceSet, gone: Gone) -> ResourceSet | None:
    members = tuple(one for one in found.members if one not in gone)
    return replace(found, members=members) if members or found.id_ref else None


def _topology(found: Topology, gone: Gone) -> Topology | None:
    shrunk = [replace(one, devices=tuple(d for d in one.devices if d not in gone)) for one in found.levels]
    levels = tuple(one for one in shrunk if one.devices)
    return replace(found, levels=levels) if levels else None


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


def delete(job: Job) -> Changed:
    """`resource delete ID` and `stonith delete ID`."""
    if len(job.words) != 1:
        raise PcsUsage
    name = job.words[0]
    if resource_in(job.cib, name) is None:
        raise PcsRefused(f"Resource '{name}' does not exist.")
    gone = doomed_with(job.cib, name)
    tags = [one.id for one in job.cib.objects if isinstance(one, Tag) and gone & set(one.members)]
    if tags:
        listed = ", ".join(f"'{tag}'" for tag in tags)
        which = by_count(len(tags), "tag")
        raise PcsRefused(f"Unable to remove resource '{name}' because it is referenced in the {which}: {listed}")
    return Changed(without(job.cib, gone))
