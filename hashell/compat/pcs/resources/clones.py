"""`pcs resource clone`, `promotable`, `master` and `unclone`."""

from __future__ import annotations

from msgspec.structs import replace

from hashell.compat.pcs.job import Changed, Job, as_id, check_new_id, free_id, is_device, resource_in
from hashell.compat.pcs.refusal import PcsRefused, PcsUsage
from hashell.compat.pcs.resources.creating import attributes, read_clone, suffix
from hashell.compat.pcs.resources.removing import without
from hashelld.cib.document import Cib, Object
from hashelld.cib.edit import Put, apply
from hashelld.model.constraint import Colocation, Location, Order
from hashelld.model.ids import ResourceId
from hashelld.model.resource import Bundle, Clone, Group


def clone(job: Job) -> Changed:
    """`resource clone ID [CLONE] [NAME=VALUE…]`."""
    return _cloned(job, "clone")


def promotable(job: Job) -> Changed:
    """`resource promotable ID [CLONE] [NAME=VALUE…]`."""
    return _cloned(job, "promotable")


def master(job: Job) -> Changed:
    """`resource master [CLONE] ID [NAME=VALUE…]`, as in pcs 0.9: the name of the clone comes first."""
    words = job.words
    has_name = len(words) > 1 and "=" not in words[1] and words[1] != "meta"
    return _cloned(replace(job, words=(words[1], words[0], *words[2:])) if has_name else job, "master")


def _cloned(job: Job, keyword: str) -> Changed:
    if not job.words:
        raise PcsUsage
    name, *rest = job.words
    wanted, meta = read_clone(rest, keyword)
    found, owner = resource_in(job.cib, name), job.cib.parent_of(name)
    if found is None:
        raise PcsRefused(f"unable to find group or resource: {name}")
    if isinstance(found, Clone | Bundle) or isinstance(owner, Clone | Bundle):
        raise PcsRefused(f"{name} is already a {'bundle' if isinstance(owner or found, Bundle) else 'clone'} resource")
    if is_device(found):
        raise PcsRefused(f"{name} is a stonith resource and stonith resources cannot be cloned")
    cib = job.cib
    if isinstance(owner, Group):
        if len(owner.members) > 1:
            cib = apply(cib, (Put(replace(owner, members=tuple(one for one in owner.members if one != name))),))
        else:
            cib = without(cib, frozenset({owner.id}))
    clone_id = check_new_id(cib, wanted, "clone id") if wanted else free_id(cib, f"{name}-{suffix(keyword)}")
    cib = apply(cib, (Put(Clone(id=as_id(clone_id), child=as_id(name), meta=attributes(meta))),))
    return Changed(_followed(cib, name, as_id(clone_id)))


def _followed(cib: Cib, name: str, clone_id: ResourceId) -> Cib:
    """The constraints of the resource are now those of its clone; tickets and sets of resources stay as they are."""

    def end(resource_id: ResourceId | None) -> ResourceId | None:
        return clone_id if resource_id == name else resource_id

    def moved(item: Object) -> Object:
        match item:
            case Location():
                return replace(item, resource=end(item.resource))
            case Colocation():
                return replace(item, resource=end(item.resource), with_resource=end(item.with_resource))
            case Order():
                return replace(item, first=end(item.first), then=end(item.then))
            case _:
                return item

    return Cib(tuple(map(moved, cib.objects)))


def unclone(job: Job) -> Changed:
    """`resource unclone ID`: the name of the clone or of what is in it."""
    if len(job.words) != 1:
        raise PcsUsage
    found = resource_in(job.cib, job.words[0])
    if found is None:
        raise PcsRefused(f"could not find resource: {job.words[0]}")
    owner: object = found
    while owner is not None and not isinstance(owner, Clone):
        owner = job.cib.parent_of(owner.id)  # type: ignore[attr-defined]
    if not isinstance(owner, Clone):
        raise PcsRefused(f"'{job.words[0]}' is not a clone resource")
    return Changed(without(job.cib, frozenset({owner.id})))
