"""Kinds of arguments for commands that take a name and its value as two words: `set NAME VALUE`."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Annotated, Final

from hashell.grammar.completion.values import names_of, values_of
from hashell.grammar.kinds import Kind
from hashell.grammar.offers import Hint, Offers, Stem, unused
from hashell.grammar.scope import Scope
from hashell.outcomes import Candidate
from hashelld.model.resource import Clone, Primitive, Template, pairs_of
from hashelld.model.secrecy.texts import masked_value


PARAMS, META, UTILIZATION, ATTRIBUTES, TRANSIENT = "params", "meta", "utilization", "attributes", "transient"
_SET: Final = "set"


def known(scope: Scope, section: str, owner: str) -> list[Candidate]:
    """The names that a section of a resource or node can have, each with its values."""
    from hashell.grammar.completion import values

    if section == PARAMS:
        return values.parameters(scope, values.agent_name(scope, owner))
    if section == META:
        return values.meta_attributes(scope, is_clone=isinstance(scope.cib().find(owner), Clone))
    return values.capacities(scope) if section == UTILIZATION else values.node_attributes(scope)


def _given(scope: Scope, section: str, owner: str, *, is_node: bool = False) -> dict[str, str]:
    from hashell.grammar.completion import values

    if section == TRANSIENT:
        return dict(values.transient_attributes(scope, owner))
    holders = scope.cib().nodes if is_node else scope.cib().resources
    sets = next((getattr(one, section, ()) for one in holders if one.id == owner), ())
    return {one.name: one.value or "" for one in pairs_of(sets) if one.name}


def _current(name: str, value: str | None) -> list[Candidate]:
    """The value that is set, unless it is a secret."""
    return [Candidate(value, "the value now")] if value and masked_value(name, value) == value else []


def _kinds(section: str, called: str, *, is_node: bool = False) -> tuple[Kind, Kind]:
    """The kinds of NAME and VALUE in `OWNER VERB NAME VALUE`. Only `set` is offered names that are not set yet."""

    def names(scope: Scope, before: tuple[str, ...]) -> Iterator[Candidate]:
        given = _given(scope, section, before[0], is_node=is_node)
        yield from (Candidate(name, f"now {masked_value(name, value)}") for name, value in given.items())
        if before[1] == _SET:
            yield from names_of(known(scope, section, before[0]))

    def values(scope: Scope, before: tuple[str, ...]) -> Offers:
        if before[1] != _SET:
            return (Hint("", f"{before[1]} takes no value"),)
        now = _given(scope, section, before[0], is_node=is_node).get(before[2])
        return (*_current(before[2], now), *values_of(known(scope, section, before[0]), before[2]))

    return Kind(name="name", help=f"the name of {called}", offer=names), Kind(
        name="value", help="its value", offer=values, is_value=True
    )


def value_paths(scope: Scope, _before: tuple[str, ...]) -> Iterator[Candidate]:
    """The values that are set, as `RESOURCE.NAME`; after `RESOURCE.params.` or `.meta.` also the others."""

    def more(resource: str, section: str) -> Stem:
        return Stem(
            f"{resource}.{section}.", f"any of its {section}", rest=lambda: names_of(known(scope, section, resource))
        )

    for resource in scope.cib().resources:
        for pair in (*pairs_of(resource.params), *pairs_of(resource.meta)):
            yield Candidate(f"{resource.id}.{pair.name}", masked_value(pair.name, pair.value or ""))
        if isinstance(resource, Primitive | Template):
            for operation in resource.operations:
                for option in operation.options:
                    yield Candidate(f"{resource.id}.{operation.name}.{option.name}", option.value or "")
        yield from (more(resource.id, section) for section in (PARAMS, META))


def _at_path(scope: Scope, before: tuple[str, ...]) -> Offers:
    from hashell.grammar.completion import values

    owners = [one.id for one in scope.cib().resources if before[0].startswith(f"{one.id}.")]
    owner = max(owners, key=len, default="")
    *middle, name = before[0].removeprefix(f"{owner}.").split(".")
    if middle and middle[0] not in (PARAMS, META):
        metadata = scope.agents.metadata(values.agent_name(scope, owner))
        return values.values_of(values.operation_options(scope, metadata, middle[0]), name)
    section = middle[0] if middle else PARAMS if name in _given(scope, PARAMS, owner) else META
    now = _current(name, _given(scope, section, owner).get(name))
    return (*now, *values.values_of(known(scope, section, owner), name))


def _of_agent(scope: Scope, before: tuple[str, ...]) -> Offers:
    from hashell.grammar.completion import values

    return unused(values.parameters(scope, before[0]), before[1:])


def operations(scope: Scope, before: tuple[str, ...]) -> Offers:
    """The operations of the resource that the first word names."""
    from hashell.grammar.completion import values

    return values.operations(scope.agents.metadata(values.agent_name(scope, before[0])))


def intervals(scope: Scope, before: tuple[str, ...]) -> Iterator[Candidate]:
    """The intervals with which the resource of the first word has the operation of the last."""
    found = scope.cib().find(before[0])
    if isinstance(found, Primitive):
        for one in found.operations:
            if one.name == before[-1]:
                yield Candidate(one.option("interval") or "0", "configured")
    yield Candidate("0", "not recurring")


_PARAMETER, _PARAMETER_VALUE = _kinds(PARAMS, "a parameter")
_META, _META_VALUE = _kinds(META, "a meta attribute")
_NEED, _NEED_VALUE = _kinds(UTILIZATION, "a capacity")
_CAPACITY, _CAPACITY_VALUE = _kinds(UTILIZATION, "a capacity", is_node=True)
_ATTRIBUTE, _ATTRIBUTE_VALUE = _kinds(ATTRIBUTES, "an attribute", is_node=True)
_TRANSIENT, _TRANSIENT_VALUE = _kinds(TRANSIENT, "an attribute", is_node=True)

ParameterName = Annotated[str, _PARAMETER]
ParameterValue = Annotated[str, _PARAMETER_VALUE]
MetaName = Annotated[str, _META]
MetaValue = Annotated[str, _META_VALUE]
NeedName = Annotated[str, _NEED]
NeedValue = Annotated[str, _NEED_VALUE]
CapacityName = Annotated[str, _CAPACITY]
CapacityValue = Annotated[str, _CAPACITY_VALUE]
AttributeName = Annotated[str, _ATTRIBUTE]
AttributeValue = Annotated[str, _ATTRIBUTE_VALUE]
TransientName = Annotated[str, _TRANSIENT]
TransientValue = Annotated[str, _TRANSIENT_VALUE]
ValueAtPath = Annotated[str, Kind(name="value", help="the new value", offer=_at_path, is_value=True)]
AgentParameter = Annotated[
    str, Kind(name="name=value", help="a parameter of the agent with its value", offer=_of_agent, is_value=True)
]
