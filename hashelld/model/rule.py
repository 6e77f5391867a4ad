"""Rules: conditions on node attributes, dates, resources and operations (Pacemaker Explained, "Rules").

All values are kept as written; the policy engine parses what it needs. An `id` field is None unless the user chose the
id.
"""

from collections.abc import Iterable, Iterator
from typing import Final

import msgspec


NESTING_MAX: Final = 50
"""Levels of rules inside a rule. In XML, 12 more levels may be around and inside them, and 64 can be read."""
EXISTENCE: Final = ("defined", "not_defined")
COMPARISONS: Final = ("lt", "gt", "lte", "gte", "eq", "ne")
TYPES: Final = ("string", "integer", "number", "version")


class AttributeTest(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True, tag_field="kind", tag="attribute"):
    """`attribute operation value`: compares a node attribute (or a built-in one such as `#uname`) with a value."""

    attribute: str
    operation: str
    """`lt`, `gt`, `lte`, `gte`, `eq`, `ne`, `defined` or `not_defined`."""
    value: str | None = None
    type: str | None = None
    """`string`, `integer`, `number` or `version`. The default depends on the operation and the values."""
    value_source: str | None = None
    """`literal` (the default); `param` or `meta` if the value names a parameter or meta attribute of the resource."""
    id: str | None = None


class DateSpan(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """A `duration` or `date_spec`: pairs of a field (`hours`, `weekdays`, `months`…) and its value, as written."""

    fields: tuple[tuple[str, str], ...]
    id: str | None = None


class DateTest(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True, tag_field="kind", tag="date"):
    """Compares the current time: `lt` or `gt` a time, `in_range` of two times or a time and a duration, `date_spec`."""

    operation: str
    start: str | None = None
    end: str | None = None
    duration: DateSpan | None = None
    spec: DateSpan | None = None
    id: str | None = None


class ResourceTest(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True, tag_field="kind", tag="resource"):
    """Matches resources by their agent (`rsc_expression`). None matches anything."""

    standard: str | None = None
    provider: str | None = None
    type: str | None = None
    id: str | None = None


class OperationTest(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True, tag_field="kind", tag="operation"):
    """Matches operations by name and, if given, by interval (`op_expression`)."""

    name: str
    interval: str | None = None
    id: str | None = None


class Rule(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True, tag_field="kind", tag="rule"):
    """Conditions of which all (`and`, the default) or at least one (`or`) must match. Rules can be nested.

    `score` and `score_attribute` (the node attribute that contains the score) are used only in location constraints.
    `id_ref` refers to a rule elsewhere; all other fields are then empty.
    """

    conditions: tuple["Condition", ...] = ()
    operator: str | None = None
    """`and` or `or`, as written."""
    score: str | None = None
    score_attribute: str | None = None
    role: str | None = None
    id: str | None = None
    id_ref: str | None = None


Condition = AttributeTest | DateTest | ResourceTest | OperationTest | Rule
Rule.__annotations__["conditions"] = tuple[Condition, ...]
"""Whoever decodes a rule would compile a name; the first `compile` would cost each command of the shell 1.5 ms."""


def attributes_in(conditions: Iterable[Condition]) -> Iterator[str]:
    """The node attributes that these conditions test, or take a score from."""
    for one in conditions:
        if isinstance(one, AttributeTest):
            yield one.attribute
        elif isinstance(one, Rule):
            yield from filter(None, (one.score_attribute, *attributes_in(one.conditions)))
