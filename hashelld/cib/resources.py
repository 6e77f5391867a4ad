"""Questions about configured resources: what contains what, which agent one has, whether it is promotable.

The answers are those of the policy engine, but do not change with time: no rule is evaluated.
"""

from __future__ import annotations

import posixpath
from collections.abc import Iterable, Mapping
from typing import Final

from hashelld.cib.attribute_sets import AttributeSets
from hashelld.cib.document import RSC_DEFAULTS, Cib, Object
from hashelld.cib.properties import properties
from hashelld.cib.references import META_SUFFIX, PARAMS_SUFFIX, children_of
from hashelld.model.cut_off import PING_NODES
from hashelld.model.option import parse_boolean
from hashelld.model.resource import Agent, AttributeSet, Bundle, Clone, Group, Primitive, Resource, Template, value_of


COPIES_MAX: Final = 10_000
"""The highest number of instances of one clone or bundle; larger numbers are reduced to it."""
_PATH_PARAMETERS: Final = {"Filesystem": ("directory", "2"), "symlink": ("link",), "ZFS": ("pool",)}
"""Heartbeat's agents have numbers for parameters."""


def members_of(cib: Cib, name: str) -> tuple[str, ...]:
    """The resources inside a group, clone or bundle, at any depth; empty for a primitive."""
    resource = cib.find(name)
    children = children_of(resource)
    if isinstance(resource, Clone) and isinstance(inner := cib.find(resource.child), Group):
        return (*children, *inner.members)
    return children


def with_members(cib: Cib, names: Iterable[str]) -> frozenset[str]:
    """The resources, and all that they contain."""
    return frozenset(one for name in names for one in (name, *members_of(cib, name)))


def parents_of(cib: Cib, name: str) -> tuple[Group | Clone | Bundle, ...]:
    """The groups, clones and bundles around a resource, innermost first. In a draft they may form a circle."""
    parents: dict[str, Group | Clone | Bundle] = {}
    while (parent := cib.parent_of(name)) is not None and parent.id not in parents:
        name = parent.id
        parents[name] = parent
    return tuple(parents.values())


def containers_of(cib: Cib, name: str) -> tuple[str, ...]:
    """The ids of `parents_of`."""
    return tuple(parent.id for parent in parents_of(cib, name))


def outermost_of(cib: Cib, name: str) -> str:
    """The outermost group, clone or bundle around a resource, or else the resource itself."""
    return (name, *containers_of(cib, name))[-1]


def clone_of(cib: Cib, name: str) -> Clone | None:
    """The clone around a resource, directly or around its group."""
    return next((parent for parent in parents_of(cib, name) if isinstance(parent, Clone)), None)


def notifies(cib: Cib, name: str) -> bool:
    """Is this resource inside a clone that sets notify=true?"""
    clone = clone_of(cib, name)
    return clone is not None and parse_boolean(value_of(clone.meta, "notify") or "") is True


def resource_names_of(cib: Cib) -> tuple[str, ...]:
    """The resources that are not inside a group, clone or bundle, without templates."""
    return tuple(r.id for r in cib.resources if not isinstance(r, Template) and cib.parent_of(r.id) is None)


def template_of(cib: Cib, primitive: Primitive) -> Template | None:
    """The template from which a primitive is made."""
    template = cib.find(primitive.template or "")
    return template if isinstance(template, Template) else None


def parameter_sets(cib: Cib, primitive: Primitive) -> tuple[AttributeSet, ...]:
    """The parameters of a primitive, behind those of its template: of sets with equal scores, the last one wins."""
    template = template_of(cib, primitive)
    return (*(template.params if template else ()), *primitive.params)


def parameters_of(cib: Cib, primitive: Primitive) -> dict[str, str]:
    """The values of `parameter_sets`. A set with a rule only gives those that the others lack."""
    sets = cib.derived(AttributeSets)
    ordered = sets.in_order(parameter_sets(cib, primitive), PARAMS_SUFFIX)
    return sets.merge(ordered) | sets.merge(one for one in ordered if not one.rules)


def provided_path(agent_type: str, parameters: Mapping[str, str]) -> str:
    """The absolute path that an agent mounts or links where it runs; empty if there is none."""
    path = next(filter(None, map(parameters.get, _PATH_PARAMETERS.get(agent_type, ()))), "").strip("/")
    return path and posixpath.normpath(f"/{path}")


def effective_agent(cib: Cib, item: Object | None) -> Agent | None:
    """The agent of a template, or of a primitive, which may have it from its template. None for anything else."""
    if isinstance(item, Primitive):
        return item.agent or effective_agent(cib, template_of(cib, item))
    return item.agent if isinstance(item, Template) else None


def is_device(cib: Cib, item: Object | None) -> bool:
    """Is this a primitive that fences?"""
    agent = effective_agent(cib, item) if isinstance(item, Primitive) else None
    return agent is not None and agent.standard == "stonith"


def is_lockable(cib: Cib, name: str) -> bool:
    """Does shutdown-lock apply to it? It does to primitives outside clones and bundles, except fencing devices."""
    found = cib.find(name)
    is_single = all(isinstance(parent, Group) for parent in parents_of(cib, name))
    return isinstance(found, Primitive) and is_single and not is_device(cib, found)


def fencing_devices(cib: Cib) -> tuple[str, ...]:
    """The configured fencing devices that are not stopped."""
    return tuple(device.id for device in cib.resources if is_device(cib, device) and not is_to_stop(device))


def stopped_by(cib: Cib, name: str) -> str | None:
    """The resource itself or the innermost one around it that has target-role=Stopped; None if there is none."""
    item = cib.find(name)
    own = (item,) if isinstance(item, Primitive | Group | Clone | Bundle) else ()
    return next((resource.id for resource in (*own, *parents_of(cib, name)) if is_to_stop(resource)), None)


def is_promotable(cib: Cib, name: str) -> bool:
    """Is this a clone or bundle whose instances can be promoted, or a resource inside one?"""
    promoted_max = cib.derived(_promoted_max)
    return bool(promoted_max) and any(each in promoted_max for each in (name, *containers_of(cib, name)))


def promoted_max_of(cib: Cib, name: str) -> int:
    """How many instances of a clone or bundle may be promoted; 0 if it is not promotable."""
    return cib.derived(_promoted_max).get(name, 0)


def kept_unpromoted(cib: Cib) -> frozenset[str]:
    """The promotable clones and bundles of which the configuration wants no promoted instance."""
    sets = AttributeSets(cib)

    def is_kept(name: str) -> bool:
        parts = [part for each in (name, *members_of(cib, name)) if isinstance(part := cib.find(each), Resource)]
        role, *inner = [_own_meta(sets, part).get("target-role", "").lower() for part in parts]
        role = role or _default_meta(sets).get("target-role", "").lower()
        return role == "stopped" or not {role, *inner}.isdisjoint(("slave", "unpromoted"))

    return frozenset(name for name, most in cib.derived(_promoted_max).items() if not most or is_kept(name))


def copies_of(cib: Cib) -> dict[str, tuple[int, bool]]:
    """For clones, bundles and what is in them: how many instances there are, and whether they are globally unique."""
    sets = AttributeSets(cib)
    defaults = _default_meta(sets)
    found: dict[str, tuple[int, bool]] = {}
    for resource in cib.resources:
        if isinstance(resource, Clone):
            meta = defaults | _own_meta(sets, resource)
            count = _count(meta, "clone-max", "clone-max", max(1, len(cib.nodes)))
            is_unique = parse_boolean(meta.get("globally-unique", "")) is True
        elif isinstance(resource, Bundle):
            options = dict(resource.options)
            count = _count(options, "replicas", "replicas", _count(options, "promoted-max", "masters", 1)) or 1
            is_unique = False
        else:
            continue
        found |= dict.fromkeys((resource.id, *members_of(cib, resource.id)), (min(count, COPIES_MAX), is_unique))
    return found


def inherited_meta(cib: Cib, resource: Resource) -> dict[str, str]:
    """The meta attributes that a resource gets from the defaults, its containers and its template."""
    sets = AttributeSets(cib)
    template = template_of(cib, resource) if isinstance(resource, Primitive) else None
    found = _default_meta(sets)
    for source in (*reversed(parents_of(cib, resource.id)), *((template,) if template else ())):
        found |= _own_meta(sets, source)
    return found


def ping_nodes_of(cib: Cib, primitive: Primitive) -> list[str]:
    """The words of its meta attribute `ping-nodes`."""
    meta = inherited_meta(cib, primitive) | _own_meta(AttributeSets(cib), primitive)
    return meta.get(PING_NODES, "").replace(",", " ").split()


def is_set_unmanaged(cib: Cib, name: str) -> bool:
    """Has it is-managed=false, itself or from above? Maintenance does not count."""
    resource = cib.find(name)
    if not isinstance(resource, Resource):
        return False
    said = (inherited_meta(cib, resource) | _own_meta(AttributeSets(cib), resource)).get("is-managed")
    return not properties(cib).is_managed_by_default if said is None else parse_boolean(said) is False


def is_to_stop(resource: object) -> bool:
    """Is it a resource that has target-role=Stopped itself?"""
    if not isinstance(resource, Resource):
        return False
    return bool(resource.meta) and (value_of(resource.meta, "target-role") or "").lower() == "stopped"


def _promoted_max(cib: Cib) -> dict[str, int]:
    """For each promotable clone and bundle, how many instances may be promoted."""
    sets = AttributeSets(cib)
    defaults = _default_meta(sets)
    limits: dict[str, int] = {}
    for resource in cib.resources:
        if not isinstance(resource, Clone | Bundle) or resource.child is None:
            continue
        meta = defaults | _own_meta(sets, resource)
        if isinstance(resource, Bundle) and (most := _count(dict(resource.options), "promoted-max", "masters", 0)):
            limits[resource.id] = most
        elif (isinstance(resource, Clone) and resource.is_master) or parse_boolean(meta.get("promotable", "")):
            limits[resource.id] = _count(meta, "promoted-max", "master-max", 1)
    return limits


def _default_meta(sets: AttributeSets) -> dict[str, str]:
    """Defaults with rules are left out: their rules mostly select other resources."""
    return sets.merge(each for each in sets.cluster_wide(RSC_DEFAULTS) if not each.rules)


def _own_meta(sets: AttributeSets, resource: Resource) -> dict[str, str]:
    """A set with rules counts only for what no set without rules gives."""
    return sets.merge(sorted(sets.in_order(resource.meta, META_SUFFIX), key=lambda each: bool(each.rules)))


def _count(values: dict[str, str], name: str, older_name: str, default: int) -> int:
    text = values.get(name, values.get(older_name, "")).strip()
    return int(text[:18]) if text.isascii() and text.isdigit() else default


def promotable_primitives(cib: Cib) -> tuple[Primitive, ...]:
    """The primitives in promotable clones."""
    clones = (name for name in cib.derived(_promoted_max) if isinstance(cib.find(name), Clone))
    members = (cib.find(member) for name in clones for member in members_of(cib, name))
    return tuple(one for one in members if isinstance(one, Primitive) and clone_of(cib, one.id) is not None)


def sync_standbys_of(cib: Cib, name: str) -> int:
    """How many standbys have to confirm each write of a promotable clone."""
    return cib.derived(_sync_standbys).get(name, 0)


def _sync_standbys(cib: Cib) -> dict[str, int]:
    sets = AttributeSets(cib)
    clones = (one for name in cib.derived(_promoted_max) if isinstance(one := cib.find(name), Clone))
    return {one.id: _count(_default_meta(sets) | _own_meta(sets, one), "sync-standbys", "", 0) for one in clones}
