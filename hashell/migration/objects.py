"""Objects that several importers create."""

from __future__ import annotations

from collections.abc import Mapping

import msgspec

from hashell.migration.names import Names, attributes
from hashell.migration.notices import Messages
from hashelld.cib.document import DEFAULT_SETS, PROPERTY, Properties
from hashelld.model.constraint import Location
from hashelld.model.ids import ConstraintId, NodeId, ResourceId
from hashelld.model.resource import Agent, AttributeSet, Clone, NvPair, Operation, Primitive


UNSAFE = (
    "UNSAFE: the old cluster had no fencing, so stonith-enabled is set to false. When the nodes lose contact with each"
    " other, both run everything: configure fencing devices (hashell-fencing(7))"
)


def operation(name: str, **options: str) -> Operation:
    """`op NAME interval=…`."""
    return Operation(
        name, tuple(NvPair(key if key.isupper() else key.replace("_", "-"), value) for key, value in options.items())
    )


def primitive(
    name: str,
    agent: Agent,
    params: Mapping[str, str],
    *,
    interval: str = "10s",
    timeout: str = "20s",
    meta: Mapping[str, str] | None = None,
    operations: tuple[Operation, ...] = (),
) -> Primitive:
    """A primitive with a monitor. Parameters without a value are left out."""
    return Primitive(
        id=ResourceId(name),
        agent=agent,
        params=attributes(tuple((key, value) for key, value in params.items() if value)),
        meta=attributes(tuple((meta or {}).items())),
        operations=(*operations, operation("monitor", interval=interval, timeout=timeout)),
    )


def with_meta(primitive: Primitive, meta: Mapping[str, str]) -> Primitive:
    """The primitive with more meta attributes."""
    own = primitive.meta[0].pairs if primitive.meta else ()
    pairs = (*own, *(NvPair(key, value) for key, value in meta.items()))
    return msgspec.structs.replace(primitive, meta=(AttributeSet(pairs),) if pairs else ())


def clone(child: Primitive, names: Names) -> Clone:
    """A clone with an instance on every node."""
    return Clone(
        id=ResourceId(names.new(f"{child.id}-clone")),
        child=child.id,
        meta=attributes((("interleave", "true"),)),
    )


def prefers(resource: str, node: str, score: str, names: Names) -> Location:
    """`location prefer-NODE-RESOURCE RESOURCE SCORE: NODE`."""
    verb = "avoid" if score == "-inf" else "prefer"
    name = ConstraintId(names.new(f"{verb}-{node}-{resource}"))
    return Location(id=name, resource=ResourceId(resource), node=NodeId(node), score=score)


def properties(**values: str) -> Properties:
    """Cluster properties."""
    pairs = tuple(NvPair(key.replace("_", "-"), value) for key, value in values.items())
    return Properties(id=DEFAULT_SETS[PROPERTY], kind=PROPERTY, set=AttributeSet(pairs))


def without_fencing(where: str, messages: Messages) -> Properties:
    """The property for a cluster without fencing, and the warning."""
    messages.notice(where, UNSAFE)
    return properties(stonith_enabled="false")
