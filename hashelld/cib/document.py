"""`Cib`, the complete configuration as one immutable value."""

from collections.abc import Callable
from functools import cached_property
from typing import Final, TypeVar, cast

import msgspec

from hashelld.model.administration import AclRole, AclTarget, Alert, Topology, Unmodelled
from hashelld.model.constraint import Colocation, Constraint, Location, Order, TicketConstraint
from hashelld.model.ids import NodeId
from hashelld.model.node import Node
from hashelld.model.resource import AttributeSet, Bundle, Clone, Group, Primitive, Resource, Tag, Template, Unknown
from hashelld.model.written import Written


class Properties(Written, frozen=True, omit_defaults=True, kw_only=True, tag="property"):
    """A set of cluster properties, resource defaults or operation defaults.

    `id` is the set's id (`cib-bootstrap-options`, `rsc-options`, `op-options` unless the user chose another).
    """

    id: str
    kind: str
    """`property`, `rsc_defaults` or `op_defaults`."""
    set: AttributeSet = AttributeSet()
    unknown: Unknown | None = None
    new_names: str = ""
    """How the Pacemaker that the set is from reads new names, if hashelld would not. Never stored: see `new_names`."""


Object = (
    Node
    | Primitive
    | Group
    | Clone
    | Bundle
    | Template
    | Tag
    | Location
    | Colocation
    | Order
    | TicketConstraint
    | Properties
    | Topology
    | Alert
    | AclRole
    | AclTarget
    | Unmodelled
)
"""Everything in a configuration that has its own id and can be edited by itself."""

_Value = TypeVar("_Value")
_KEY_PREFIXES: Final[dict[type, str]] = {Node: "node:", AclTarget: "acl_target:"}


def key_of(item: Object) -> str:
    """A key that is unique among all objects of a configuration.

    It is the id, except for nodes and users, whose names may equal the id of another object: a remote node usually has
    the name of the resource that connects to it. Their keys begin with `node:` and `acl_target:`.
    """
    return _KEY_PREFIXES.get(type(item), "") + item.id


def candidate_keys(name: str) -> tuple[str, ...]:
    """The keys that a plain name can stand for, the most likely one first."""
    return (name, *(prefix + name for prefix in _KEY_PREFIXES.values()))


PROPERTY, RSC_DEFAULTS, OP_DEFAULTS = "property", "rsc_defaults", "op_defaults"
DEFAULT_SETS = {
    PROPERTY: "cib-bootstrap-options",
    RSC_DEFAULTS: "rsc-options",
    OP_DEFAULTS: "op-options",
}


class Cib(msgspec.Struct, frozen=True, omit_defaults=True, dict=True):
    """The configuration: its objects, in the order in which the user wrote them. That order breaks ties."""

    objects: tuple[Object, ...] = ()

    def find(self, name: str) -> Object | None:
        """The object with this key or id. If a node or user shares its id with another object, the other one."""
        return self._named.get(name)

    @cached_property
    def _named(self) -> dict[str, Object]:
        """Objects by key and by id. An object whose key equals its id comes first."""
        prefixed = [found for found in reversed(self.objects) if type(found) in _KEY_PREFIXES]
        by_key = {key_of(found): found for found in prefixed}
        by_id = {found.id: found for found in prefixed}
        exact = {found.id: found for found in reversed(self.objects) if type(found) not in _KEY_PREFIXES}
        return by_key | by_id | exact

    @cached_property
    def _parents(self) -> dict[str, Group | Clone | Bundle]:
        parents: dict[str, Group | Clone | Bundle] = {}
        for found in self.objects:
            if isinstance(found, Group):
                for member in found.members:
                    parents.setdefault(member, found)
            elif isinstance(found, (Clone, Bundle)) and found.child is not None:
                parents.setdefault(found.child, found)
        return parents

    @cached_property
    def nodes(self) -> tuple[Node, ...]:
        """The configured nodes."""
        return tuple(o for o in self.objects if isinstance(o, Node))

    @cached_property
    def resources(self) -> tuple[Resource, ...]:
        """Primitives, groups, clones, bundles and templates."""
        return tuple(o for o in self.objects if isinstance(o, Resource))

    @cached_property
    def constraints(self) -> tuple[Constraint, ...]:
        """Location, colocation, order and ticket constraints."""
        return tuple(o for o in self.objects if isinstance(o, Constraint))

    @cached_property
    def properties(self) -> tuple[Properties, ...]:
        """The sets of cluster properties, resource defaults and operation defaults."""
        return tuple(o for o in self.objects if isinstance(o, Properties))

    def property_value(self, name: str, kind: str = PROPERTY) -> str | None:
        """The first value that is written under exactly this name; None if there is none.

        For the cluster properties that count, see `cib/properties.py`.
        """
        return self._properties.get((kind, name))

    def derived(self, compute: Callable[["Cib"], _Value]) -> _Value:
        """What a pure function makes of this configuration. It is called only once."""
        known = self._derived
        if compute not in known:
            known[compute] = compute(self)
        return cast("_Value", known[compute])

    def forget(self) -> None:
        """Drop the indexes and derived values, to save memory. They are made again when they are needed."""
        vars(self).clear()

    @cached_property
    def _derived(self) -> dict[object, object]:
        return {}

    @cached_property
    def _properties(self) -> dict[tuple[str, str], str | None]:
        """The values by kind and name; if there are several, the first one counts."""
        values: dict[tuple[str, str], str | None] = {}
        for found in self.properties:
            for pair in found.set.pairs:
                values.setdefault((found.kind, pair.name), pair.value)
        return values

    def node(self, node: NodeId) -> Node | None:
        """The configured node with this name."""
        return next((o for o in self.nodes if o.id == node), None)

    def parent_of(self, resource: str) -> Group | Clone | Bundle | None:
        """The group, clone or bundle that contains a resource."""
        return self._parents.get(resource)
