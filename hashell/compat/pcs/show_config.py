"""`pcs resource config`, `stonith config` and `config`: resources as pcs lists them."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import Final

from msgspec.structs import replace

from hashell.compat.pcs import alerts, defaults, properties, tags
from hashell.compat.pcs.constraints import show as show_constraints
from hashell.compat.pcs.job import AnyResource, Job, Shown, is_device, resource_in
from hashell.compat.pcs.levels import lines as level_lines
from hashell.compat.pcs.refusal import PcsRefused
from hashell.compat.pcs.resources.actions import id_of
from hashelld.cib.references import children_of, generated_id
from hashelld.model.resource import AttributeSet, Bundle, Clone, Group, Primitive, with_value


_KINDS: Final = (Primitive, Group, Clone, Bundle)


def config(job: Job) -> Shown:
    """`resource config [ID…]`."""
    return _chosen(job, lambda found: not is_device(found))


def devices(job: Job) -> Shown:
    """`stonith config [ID…]`."""
    found = _chosen(job, is_device)
    levels = level_lines(job.cib)
    below = ["", "Fencing Levels:", *(f" {line}" for line in levels)] if levels else []
    return Shown("\n".join((found.text, *below)))


def _chosen(job: Job, is_wanted: Callable[[AnyResource], bool]) -> Shown:
    absent = [name for name in job.words if resource_in(job.cib, name) is None]
    if absent:
        raise PcsRefused(*(f"Unable to find resource '{name}'" for name in absent))
    by_kind = sorted(job.cib.resources, key=lambda one: _KINDS.index(type(one)) if type(one) in _KINDS else len(_KINDS))
    top = [one.id for one in by_kind if job.cib.parent_of(one.id) is None]
    found = [resource_in(job.cib, name) for name in job.words or top]
    return Shown("\n".join(line for one in found if one is not None and is_wanted(one) for line in _lines(job, one)))


def _lines(job: Job, resource: AnyResource) -> list[str]:
    inside = [one for name in children_of(resource) if (one := resource_in(job.cib, name)) is not None]
    below = [f"  {line}" for one in inside for line in _lines(job, one)]
    is_ms = isinstance(resource, Clone) and resource.is_master  # pcs has no word for it.
    sets = with_value(resource.meta, "promotable", "true") if is_ms else resource.meta
    meta = _sets("Meta Attributes", f"{resource.id}-meta_attributes", sets)
    match resource:
        case Primitive():
            return [f"Resource: {resource.id} ({_agent(resource)})", *_values(resource), *meta, *_operations(resource)]
        case Group():
            return [f"Group: {resource.id}", *meta, *below]
        case Clone():
            return [f"Clone: {resource.id}", *meta, *below]
        case Bundle():
            options = " ".join(f"{name}={value}" for name, value in resource.options)
            return [f"Bundle: {resource.id}", f"  {resource.container.capitalize()}: {options}", *meta, *below]


def _agent(primitive: Primitive) -> str:
    if primitive.agent is None:
        return f"template={primitive.template}"
    agent = primitive.agent
    provider = f" provider={agent.provider}" if agent.provider else ""
    return f"class={agent.standard}{provider} type={agent.type}"


def _values(primitive: Primitive) -> list[str]:
    return [
        *_sets("Attributes", f"{primitive.id}-instance_attributes", primitive.params),
        *_sets("Utilization", f"{primitive.id}-utilization", primitive.utilization),
    ]


def _sets(title: str, name: str, sets: Iterable[AttributeSet]) -> list[str]:
    lines: list[str] = []
    for at, one in enumerate(sets):
        if one.pairs:
            lines.append(f"  {title}: {one.id or generated_id(name, at)}")
            lines += [f"    {pair.name}={pair.value}" for pair in one.pairs]
    return lines


def _operations(primitive: Primitive) -> list[str]:
    lines = ["  Operations:"] if primitive.operations else []
    for one in primitive.operations:
        lines.append(f"    {one.name}: {id_of(primitive.id, one)}")
        lines += [f"      {pair.name}={pair.value}" for pair in one.options]
        lines += [f"      {pair.name}={pair.value}" for each in one.params for pair in each.pairs]
    return lines


def everything(job: Job) -> Shown:
    """`config`: all of it."""
    job = replace(job, declared=job.declared | {"--all", "--defaults", "--full"})  # The parts ask for their options.
    parts = (
        ("Resources:", config(job)),
        ("Stonith Devices:", _chosen(job, is_device)),
        ("Fencing Levels:", Shown("\n".join(level_lines(job.cib)))),
        ("", show_constraints.everything(replace(job, given={"--full": ""}))),
        ("", alerts.shown(job)),
        ("Resources Defaults:", defaults.RESOURCE.listed(job)),
        ("Operations Defaults:", defaults.OPERATION.listed(job)),
        ("", properties.shown(job)),
        ("Tags:", tags.shown(job)),
    )
    lines = [f"Cluster Name: {job.cluster_name}"]
    for title, part in parts:
        text = part.text.split("\n") if part.text else []
        lines += ["", *([title] if title else []), *(f"  {line}" if title else line for line in text)]
    return Shown("\n".join(lines))
