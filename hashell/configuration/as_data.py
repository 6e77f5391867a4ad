"""Turn the objects of a configuration into the data of `hashell.outcomes.objects`."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any, Final

from msgspec.structs import asdict

from hashell.language.format import statements
from hashell.language.format_sets import Ids, format_rule
from hashell.outcomes import objects as data
from hashelld.cib.attribute_sets import AttributeSets
from hashelld.cib.document import OP_DEFAULTS, PROPERTY, RSC_DEFAULTS, Cib, Object, Properties
from hashelld.cib.references import META_SUFFIX, PARAMS_SUFFIX, UTILIZATION_SUFFIX
from hashelld.cib.resources import effective_agent, is_promotable
from hashelld.model.administration import AclRole, AclTarget, Alert, Recipient, Topology, Unmodelled
from hashelld.model.constraint import Colocation, Constraint, Location, Order, TicketConstraint
from hashelld.model.node import Node
from hashelld.model.resource import (
    AttributeSet,
    Bundle,
    Clone,
    Group,
    Operation,
    PortMapping,
    Primitive,
    Resource,
    StorageMapping,
    Tag,
    Template,
)
from hashelld.model.rule import Rule


Fields = dict[str, Any]
_KINDS: Final = {"params": PARAMS_SUFFIX, "attributes": PARAMS_SUFFIX, "utilization": UTILIZATION_SUFFIX}
"""Which set a reference to another object means, unless it is that of the meta attributes."""
_PROPERTIES: Final = {
    PROPERTY: data.PropertyData,
    RSC_DEFAULTS: data.ResourceDefaultsData,
    OP_DEFAULTS: data.OperationDefaultsData,
}
_NO_IDS: Final = Ids(frozenset())


def objects_of(cib: Cib, chosen: Iterable[str] | None, *, is_brief: bool) -> tuple[data.ObjectData, ...]:
    """The objects that `format_cib` prints, in its order. `cib` must be masked already."""
    reader = _Reader(cib)
    found = statements(cib, chosen, is_brief=is_brief)
    return tuple(reader.of(item, {"id": item.id, "text": text}) for item, text in found)


class _Reader:
    """Follows the references between the objects of one configuration."""

    def __init__(self, cib: Cib) -> None:
        self._cib = cib
        self._sets = AttributeSets(cib)

    def of(self, item: Object, common: Fields) -> data.ObjectData:
        match item:
            case Primitive() | Template() | Group() | Clone() | Bundle():
                return self._resource(item, common)
            case Location() | Colocation() | Order() | TicketConstraint():
                return self._constraint(item, common)
            case Node():
                sections = self._sections(attributes=item.attributes, utilization=item.utilization)
                return data.NodeData(**common, **_taken(item, "number", "kind", "description"), **sections)
            case Properties():
                return _PROPERTIES.get(item.kind, data.PropertyData)(**common, **self._sections(values=(item.set,)))
            case Alert():
                return data.AlertData(
                    **common,
                    **_taken(item, "path", "description", "select"),
                    **self._sections(params=item.params, meta=item.meta),
                    select_attributes=item.attributes,
                    recipients=tuple(map(self._recipient, item.recipients)),
                )
            case _:
                return _without_sets(item, common)

    def _resource(self, item: Resource, common: Fields) -> data.ObjectData:
        parent = self._cib.parent_of(item.id)
        common = {**common, "description": item.description, "parent": parent and parent.id}
        if isinstance(item, Primitive | Template):
            agent = item.agent or effective_agent(self._cib, item)
            return (data.PrimitiveData if isinstance(item, Primitive) else data.TemplateData)(
                **common,
                **self._sections(params=item.params, meta=item.meta, utilization=item.utilization),
                agent=None if agent is None else str(agent),
                template=item.template if isinstance(item, Primitive) else None,
                operations=self._operations(item),
            )
        common |= self._sections(params=item.params, meta=item.meta)
        if isinstance(item, Group):
            return data.GroupData(**common, members=item.members)
        if isinstance(item, Clone):
            return data.CloneData(**common, child=item.child, is_promotable=is_promotable(self._cib, item.id))
        return data.BundleData(
            **common,
            **_taken(item, "container", "child"),
            options=dict(item.options),
            network=None if item.network is None else dict(item.network),
            ports=tuple(map(_mapping, item.ports)),
            storage=tuple(map(_mapping, item.storage)),
        )

    def _constraint(self, item: Constraint, common: Fields) -> data.ObjectData:
        common = {**common, "sets": item.sets, "options": dict(item.options), "lifetime": self._rules(item.lifetime)}
        match item:
            case Location():
                return data.LocationData(
                    **common,
                    **_taken(item, "resource", "pattern", "role", "node"),
                    score=None if item.node is None else _score(item.score or "0"),
                    rules=self._rules(item.rules, default="inf"),
                )
            case Colocation():
                ends = _taken(item, "resource", "role", "with_resource", "with_role")
                return data.ColocationData(**common, **ends, score=_score(item.score or "0"))
            case Order():
                ends = _taken(item, "first", "first_action", "then", "then_action")
                return data.OrderData(**common, **ends, kind=item.kind, symmetrical=item.symmetrical)
            case TicketConstraint():
                return data.TicketData(**common, **_taken(item, "ticket", "resource", "role", "loss_policy"))

    def _operations(self, item: Primitive | Template) -> tuple[data.OperationData, ...]:
        shared = self._sets.index.operation_lists.get(item.operations_ref, ()) if item.operations_ref else ()
        written = (*shared, *item.operations)
        meant = (self._sets.index.operations.get(one.id_ref) if one.id_ref else one for one in written)
        return tuple(self._operation(one) for one in meant if one is not None)

    def _operation(self, operation: Operation) -> data.OperationData:
        return data.OperationData(
            name=operation.name,
            options=self._sets.merge((AttributeSet(operation.options),)),
            **self._sections(params=operation.params, meta=operation.meta),
        )

    def _recipient(self, recipient: Recipient) -> data.RecipientData:
        sections = self._sections(params=recipient.params, meta=recipient.meta)
        return data.RecipientData(value=recipient.value, description=recipient.description, **sections)

    def _sections(self, **sections: tuple[AttributeSet, ...]) -> Fields:
        """Each section with the values that hold without a rule, and `conditional` with the others."""
        ranked = {name: self._sets.in_order(sets, _KINDS.get(name, META_SUFFIX)) for name, sets in sections.items()}
        conditional = tuple(
            data.ConditionalData(
                section=name,
                score=one.score and _score(one.score),
                rules=self._rules(one.rules),
                values=self._sets.merge((one,)),
            )
            for name, sets in ranked.items()
            for one in sets
            if one.rules
        )
        plain = {name: self._sets.merge(one for one in sets if not one.rules) for name, sets in ranked.items()}
        return {**plain, "conditional": conditional}

    def _rules(self, rules: tuple[Rule, ...], default: str | None = None) -> tuple[data.RuleData, ...]:
        meant = (self._sets.index.rules.get(one.id_ref, one) if one.id_ref else one for one in rules)
        return tuple(
            data.RuleData(
                text=format_rule(one, _NO_IDS),
                score=None if default is None or one.score_attribute else _score(one.score or default),
                score_attribute=one.score_attribute,
                role=written.role or one.role,
                operator=(one.operator or "and").lower(),
                conditions=one.conditions,
            )
            for written, one in zip(rules, meant, strict=True)
        )


def _without_sets(item: Tag | Topology | AclRole | AclTarget | Unmodelled, common: Fields) -> data.ObjectData:
    match item:
        case Tag():
            return data.TagData(**common, members=item.members)
        case Topology():
            return data.TopologyData(**common, levels=item.levels)
        case AclRole():
            return data.RoleData(**common, description=item.description, permissions=item.permissions)
        case AclTarget():
            kind = data.UserGroupData if item.is_group else data.UserData
            return kind(**common, name=item.name or item.id, roles=item.roles)
        case Unmodelled():
            return data.XmlData(**common, section=item.section, xml=item.xml)


def _taken(item: Object, *names: str) -> Fields:
    """The fields that the data has under the same names."""
    return {name: getattr(item, name) for name in names}


def _mapping(mapping: PortMapping | StorageMapping) -> data.Values:
    return {name.replace("_", "-"): value for name, value in asdict(mapping).items() if isinstance(value, str)}


def _score(written: str) -> str:
    """Infinity has many spellings; programs get `inf` and `-inf`."""
    plain = written.lower().removeprefix("+")
    return plain.removesuffix("inity") if plain.removeprefix("-") in ("inf", "infinity") else written
