"""`resource param`, `meta` and `utilization`: values of a resource."""

from __future__ import annotations

from typing import Final

import msgspec
from msgspec.structs import replace

from hashell.configuration.changes import set_at_once
from hashell.configuration.objects import resource_of
from hashell.configuration.values import OnlyValue, change_text, chosen, name_to_change, show_values
from hashell.errors import Refused
from hashell.grammar.kinds import PrimitiveRef, ResourceRef, SetVerb
from hashell.grammar.registry import command
from hashell.grammar.value_kinds import MetaName, MetaValue, NeedName, NeedValue, ParameterName, ParameterValue
from hashell.outcomes import Outcome
from hashell.planning.obstacles.implied import goals_of_meta
from hashell.session.goals import Goal, Want
from hashell.session.session import Session
from hashelld.cib.edit import Edit, Put
from hashelld.model.ids import ResourceId
from hashelld.model.resource import (
    AttributeSet,
    Resource,
    pairs_of,
    value_of,
    with_value,
)


class _Kind(msgspec.Struct, frozen=True):
    """One kind of a resource's sets: the command's word, what one of its values is called, and its field."""

    word: str
    called: str
    field: str

    def sets_of(self, resource: Resource) -> tuple[AttributeSet, ...]:
        """Its sets; of what has none of this kind, none."""
        sets: tuple[AttributeSet, ...] = getattr(resource, self.field, ())
        return sets

    def with_sets(self, resource: Resource, name: str, value: str | None) -> Resource:
        """The resource with a value set, or (None) removed."""
        return replace(resource, **{self.field: with_value(self.sets_of(resource), name, value)})


META: Final = _Kind("meta", "meta attribute", "meta")
PARAM: Final = _Kind("param", "parameter", "params")
UTILIZATION: Final = _Kind("utilization", "utilization", "utilization")


@command(
    "resource",
    "meta",
    examples=(
        "resource meta web set resource-stickiness 100",
        "resource meta web show",
        "resource meta web delete priority",
    ),
    in_web=True,
)
def resource_meta(
    session: Session,
    resource: ResourceRef,
    action: SetVerb,
    name: MetaName | None = None,
    value: MetaValue | None = None,
    *,
    value_: OnlyValue = False,
) -> Outcome:
    """Set, delete or show a meta attribute of a resource."""
    return _tuned(session, resource, META, action, name, value, is_bare=value_)


@command(
    "resource",
    "param",
    examples=(
        "resource param web set port 8080",
        "resource param web show port --value",
        "resource param web delete port",
    ),
    in_web=True,
)
def resource_param(
    session: Session,
    resource: ResourceRef,
    action: SetVerb,
    name: ParameterName | None = None,
    value: ParameterValue | None = None,
    *,
    value_: OnlyValue = False,
) -> Outcome:
    """Set, delete or show a parameter of a resource.

    The resource restarts when a parameter changes.
    """
    return _tuned(session, resource, PARAM, action, name, value, is_bare=value_)


@command(
    "resource",
    "utilization",
    examples=("resource utilization web set memory 512", "resource utilization web show"),
    in_web=True,
)
def resource_utilization(
    session: Session,
    primitive: PrimitiveRef,
    action: SetVerb,
    name: NeedName | None = None,
    value: NeedValue | None = None,
    *,
    value_: OnlyValue = False,
) -> Outcome:
    """Set, delete or show the capacity a primitive needs.

    `node utilization` sets how much a node has.
    """
    return _tuned(session, primitive, UTILIZATION, action, name, value, is_bare=value_)


def _tuned(
    session: Session,
    resource: ResourceId,
    kind: _Kind,
    verb: str,
    name: str | None,
    value: str | None,
    *,
    is_bare: bool,
) -> Outcome:
    """`set NAME VALUE`, `delete NAME` or `show [NAME]` of one kind of a resource's sets."""
    if verb == "show":
        sets = kind.sets_of(resource_of(session.cib(), resource))
        given = {p.name: p.value or "" for p in pairs_of(sets)}
        return show_values(session, chosen(resource, kind.called, given, name), is_bare=is_bare)
    if verb == "set" and value is None and name is not None and "=" in name[1:]:
        name, _, value = name.partition("=")
    name = name_to_change(f"resource {kind.word}", verb, name, value, is_bare=is_bare)
    found = resource_of(session.applied().cib, resource)
    before = value_of(kind.sets_of(found), name)
    if verb == "delete" and before is None:
        raise Refused(f"{resource} has no {kind.called} '{name}'.")
    edits: tuple[Edit, ...] = () if before == value else (Put(kind.with_sets(found, name, value)),)
    if kind is META:
        session.running.goals = goals_of_meta(session.applied().cib, resource, name, value)
    elif kind is PARAM and edits:
        session.running.goals = (Goal(Want.NEW_PARAMETERS, resource, is_implied=True),)
    return set_at_once(session, edits, change_text(resource, name, value))
