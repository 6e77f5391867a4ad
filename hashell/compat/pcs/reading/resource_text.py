"""Resources as `pcs resource config` lists them."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Final

from hashell.compat.pcs.constraints.show_rules import described
from hashell.compat.pcs.job import AnyResource, resource_in
from hashell.compat.pcs.resources.actions import id_of
from hashelld.cib.document import Cib
from hashelld.cib.references import children_of, generated_id
from hashelld.model.resource import AttributeSet, Bundle, Clone, Group, NvPair, Primitive, with_value


_KINDS: Final = (Primitive, Group, Clone, Bundle)


def lines_of(cib: Cib, resources: Sequence[AnyResource]) -> list[str]:
    """The resources by kind. Those that stand in another of them are listed there."""
    inside = {name for one in resources for name in children_of(one)}
    outer = sorted((one for one in resources if one.id not in inside), key=lambda one: _KINDS.index(type(one)))
    return [line for one in outer for line in _lines(cib, one)]


def _lines(cib: Cib, resource: AnyResource) -> list[str]:
    inside = [one for name in children_of(resource) if (one := resource_in(cib, name)) is not None]
    below = [f"  {line}" for one in inside for line in _lines(cib, one)]
    is_ms = isinstance(resource, Clone) and resource.is_master  # pcs has no word for it.
    sets = with_value(resource.meta, "promotable", "true") if is_ms else resource.meta
    meta = _sets("Meta Attributes", f"{resource.id}-meta_attributes", sets)
    params = _sets("Attributes", f"{resource.id}-instance_attributes", resource.params)
    match resource:
        case Primitive():
            capacities = _sets("Utilization", f"{resource.id}-utilization", resource.utilization)
            return [
                f"Resource: {resource.id} ({_agent(resource)})",
                *params,
                *meta,
                *capacities,
                *_operations(resource),
            ]
        case Group():
            return [f"Group: {resource.id}", *params, *meta, *below]
        case Clone():
            return [f"Clone: {resource.id}", *params, *meta, *below]
        case Bundle():
            options = " ".join(f"{name}={value}" for name, value in resource.options)
            return [f"Bundle: {resource.id}", f"  {resource.container.capitalize()}: {options}", *meta, *below]


def _agent(primitive: Primitive) -> str:
    if primitive.agent is None:
        return f"template={primitive.template}"
    agent = primitive.agent
    provider = f" provider={agent.provider}" if agent.provider else ""
    return f"class={agent.standard}{provider} type={agent.type}"


def _sets(title: str, name: str, sets: Iterable[AttributeSet]) -> list[str]:
    lines: list[str] = []
    for at, one in enumerate(sets):
        if one.pairs:
            lines.append(f"  {title}: {one.id or generated_id(name, at)}")
            lines += [f"    {_pair(pair)}" for pair in sorted(one.pairs, key=lambda pair: pair.name)]
            lines += [f"    {line}" for rule in one.rules for line in described(rule, "", has_ids=False)]
    return lines


def _pair(pair: NvPair) -> str:
    value = pair.value or ""
    return f'{pair.name}="{value}"' if " " in value or "=" in value else f"{pair.name}={value}"


def _operations(primitive: Primitive) -> list[str]:
    lines = ["  Operations:"] if primitive.operations else []
    for one in primitive.operations:
        lines.append(f"    {one.name}: {id_of(primitive.id, one)}")
        lines += [f"      {_pair(pair)}" for pair in sorted(one.options, key=lambda pair: pair.name != "interval")]
        lines += [f"      {_pair(pair)}" for each in one.params for pair in each.pairs]
    return lines
