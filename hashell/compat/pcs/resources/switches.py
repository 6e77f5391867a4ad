"""`pcs resource enable`, `disable`, `manage` and `unmanage`: for resources and for all that a tag names."""

from __future__ import annotations

from msgspec.structs import replace

from hashell.compat.pcs.job import AnyResource, Changed, Job, Reply, Shown, own, resource_in
from hashell.compat.pcs.refusal import PcsRefused, PcsUsage
from hashell.compat.pcs.resources.values import members, put, with_values
from hashelld.cib.document import Cib
from hashelld.cib.resources import clone_of
from hashelld.model.resource import Bundle, Clone, Group, NvPair, Operation, Primitive, Tag


_ROLE = "target-role"
_MANAGED = "is-managed"


def _named(job: Job) -> list[AnyResource]:
    """The resources that the line names, those of tags included."""
    if not job.words:
        raise PcsUsage
    names: list[str] = []
    for word in job.words:
        found = job.cib.find(word)
        names += found.members if isinstance(found, Tag) else [word]
    known = [(name, resource_in(job.cib, name)) for name in dict.fromkeys(names)]
    missing = [f"bundle/clone/group/resource/tag '{name}' does not exist" for name, found in known if found is None]
    if missing:
        raise PcsRefused(*missing)
    return [found for _, found in known if found is not None]


def _with_meta(cib: Cib, names: list[str], name: str, value: str) -> Cib:
    for resource in dict.fromkeys(names):
        found = resource_in(cib, resource)
        if found is not None:
            cib = put(cib, replace(found, meta=with_values(found.meta, {name: value})))
    return cib


def disable(job: Job) -> Reply:
    """`resource disable ID… [--safe [--no-strict] | --simulate] [--brief]`."""
    if job.has("--safe") and job.has("--simulate"):
        raise PcsRefused("'--simulate' cannot be used with '--safe'")
    if job.has("--safe") or job.has("--no-strict") or job.has("--simulate"):
        return _foreseen(job)
    if job.has("--brief"):
        raise PcsRefused("'--brief' cannot be used without '--simulate' or '--safe'")
    return stop(job)


def safe_disable(job: Job) -> Reply:
    """`resource safe-disable ID…`: `disable --safe`, unless --force is given."""
    if not job.is_forced:
        return _foreseen(job)
    if job.has("--no-strict") or job.has("--simulate"):
        raise PcsRefused("'--force' cannot be used with '--no-strict', '--simulate'")
    return stop(job)


def stop(job: Job) -> Changed:
    """`stonith disable ID…`, and `resource disable ID…` without options."""
    names = [found.id for found in _named(job)]
    return Changed(_with_meta(job.cib, [*names], _ROLE, "Stopped"), expected=dict.fromkeys(names, False))


def _foreseen(job: Job) -> Reply:
    """Show what a stop would do; or stop, if it affects no other resource."""
    from hashell.compat.pcs.resources.foresight import effect_of
    from hashelld.cib.resources import with_members

    if job.is_file:
        raise PcsRefused("'--safe', '--no-strict' and '--simulate' need a cluster: they cannot be used with '-f'")
    if job.has("--simulate") and job.has("--wait"):
        raise PcsRefused("Only one of '--simulate', '--wait' can be used")
    stopped = stop(job)
    preview = ("resource", "stop", *stopped.expected, "--dry-run")
    if job.has("--simulate") and not job.has("--brief"):
        return own(*preview)
    effect = effect_of(job.view(), stopped.cib)
    affected = effect.lost if job.has("--no-strict") else effect.touched
    others = sorted(affected - with_members(job.cib, stopped.expected))
    if job.has("--simulate"):
        return Shown("\n".join(others))
    if others:
        advice = "" if job.has("--brief") else f"\nTo see it: hashell {' '.join(preview)}"
        names = ", ".join(map(repr, others))
        raise PcsRefused(f"Disabling specified resources would have an effect on these resources: {names}{advice}")
    return stopped


def enable(job: Job) -> Changed:
    """`resource enable ID…`: also what contains the resource, or is the only thing in it, may start again."""
    named = _named(job)
    names = [name for found in named for name in _to_enable(job.cib, found)]
    return Changed(_with_meta(job.cib, names, _ROLE, ""), expected={found.id: True for found in named})


def _to_enable(cib: Cib, resource: AnyResource) -> list[str]:
    owner = cib.parent_of(resource.id)
    around = [owner.id] if isinstance(owner, Clone | Bundle) else []
    inside = [resource.child] if isinstance(resource, Clone | Bundle) and resource.child else []
    return [resource.id, *around, *inside]


def unmanage(job: Job) -> Changed:
    """`resource unmanage ID… [--monitor]`: pcs marks the primitives, so that each can be managed again."""
    inside = [one for found in _named(job) for one in members(job.cib, found)]
    cib = _with_meta(job.cib, [one.id for one in inside], _MANAGED, "false")
    return Changed(_monitored(cib, inside, is_on=False) if job.has("--monitor") else cib)


def manage(job: Job) -> Changed:
    """`resource manage ID… [--monitor]`."""
    named = _named(job)
    inside = [one for found in named for one in members(job.cib, found)]
    around = [name for found in named for name in _around(job.cib, found)]
    cib = _with_meta(job.cib, [*(one.id for one in inside), *around], _MANAGED, "")
    if job.has("--monitor"):
        return Changed(_monitored(cib, inside, is_on=True))
    asleep = [one.id for one in inside if _has_no_monitor(one)]
    return Changed(
        cib,
        tuple(
            f"Resource '{name}' has no enabled monitor operations. Re-run with '--monitor' to enable them."
            for name in asleep
        ),
    )


def _around(cib: Cib, resource: AnyResource) -> list[str]:
    """The containers in which a resource can be unmanaged as well."""
    owner = cib.parent_of(resource.id)
    clone = clone_of(cib, resource.id)
    names: list[str] = [one.id for one in (resource, owner, clone) if one is not None]
    if isinstance(resource, Clone | Bundle) and isinstance(cib.find(resource.child or ""), Group):
        names.append(resource.child or "")
    return names


def _has_no_monitor(primitive: Primitive) -> bool:
    monitors = [one for one in primitive.operations if one.name == "monitor"]
    return bool(monitors) and all((one.option("enabled") or "true").lower() in ("false", "0") for one in monitors)


def _monitored(cib: Cib, inside: list[Primitive], *, is_on: bool) -> Cib:
    for one in inside:
        found = cib.find(one.id)
        if isinstance(found, Primitive):
            cib = put(cib, replace(found, operations=tuple(_enabled(op, is_on=is_on) for op in found.operations)))
    return cib


def _enabled(operation: Operation, *, is_on: bool) -> Operation:
    if operation.name != "monitor":
        return operation
    options = tuple(pair for pair in operation.options if pair.name != "enabled")
    return replace(operation, options=options if is_on else (*options, NvPair("enabled", "false")))
