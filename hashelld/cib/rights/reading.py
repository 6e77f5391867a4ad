"""Removes everything from a configuration that an account may not read."""

from __future__ import annotations

from msgspec.structs import replace

from hashelld.cib.document import Cib, Object, Properties, key_of
from hashelld.cib.rights.marks import RESOURCES, Marks, document_of, places_of
from hashelld.cib.rights.rules import Rights
from hashelld.cib.xml.rules import RULE
from hashelld.cib.xml.sets import META, OPERATIONS, PARAMS, UTILIZATION
from hashelld.cib.xml.tree import Element, XmlImpossible
from hashelld.model.administration import Topology
from hashelld.model.ids import ResourceId
from hashelld.model.node import Node
from hashelld.model.resource import (
    AttributeSet,
    Bundle,
    Clone,
    Group,
    Operation,
    Primitive,
    Resource,
    Template,
)


_Sets = tuple[AttributeSet, ...]


def visible(cib: Cib, rights: Rights) -> Cib:
    """The part of the configuration that the account may read.

    Nodes, resources, sets of properties and fencing levels can be partly visible; all other objects are either visible
    or hidden as a whole. A clone is visible only together with its child. If access cannot be determined, everything
    is hidden.
    """
    if rights.reads_all:
        return cib
    if rights.is_none:
        return Cib()
    try:
        root = document_of(cib)
    except XmlImpossible:
        return Cib()
    reader = Reader(cib, Marks(root, rights))
    return Cib(tuple(seen for found in cib.objects if (seen := reader.seen(found)) is not None))


class Reader:
    """An account's view of a configuration."""

    __slots__ = ("_cib", "_known", "_marks", "_places")

    def __init__(self, cib: Cib, marks: Marks) -> None:
        self._cib = cib
        self._marks = marks
        self._places = places_of(cib, marks.root)
        self._known: dict[str, bool] = {}

    def seen(self, item: Object) -> Object | None:
        """The readable part of an object; None if nothing is readable."""
        element = self._element(item)
        if element is None:
            return None
        match item:
            case Primitive() | Group() | Clone() | Bundle() | Template():
                return self._resource(item, element)
            case Node():
                return self._node(item, element)
            case Properties():
                return self._properties(item, element)
            case Topology():
                return self._topology(item, element)
            case _:
                return item if self._marks.is_whole(element) else None

    def _element(self, item: Object) -> Element | None:
        return self._places.get(key_of(item))

    def _resource(self, resource: Resource, element: Element) -> Resource | None:
        members = self._members(resource)
        has_all = len(members) == len(_contained(resource))
        if has_all and self._marks.is_whole(element):
            return resource
        if isinstance(resource, Clone) and not has_all:
            return None
        is_own = self._marks.is_readable(element)
        if not is_own and isinstance(resource, Template | Bundle):
            return None
        if isinstance(resource, Bundle):
            return self._bundle(resource, element)
        rest = replace(
            resource,
            comments=(),
            layout=(),
            unknown=None,
            description=resource.description if is_own else None,
            params=self._sets(resource.params, element, PARAMS),
            meta=self._sets(resource.meta, element, META),
        )
        if isinstance(rest, Group):
            rest = replace(rest, members=members)
        if isinstance(rest, Primitive | Template):
            rest = self._with_operations(rest, element)
        if isinstance(rest, Primitive) and not is_own:
            rest = replace(rest, agent=None, template=None, operations_id=None, operations_ref=None)
        return rest if is_own or members or _has_sets(rest) else None

    def _with_operations(self, primitive: Primitive | Template, element: Element) -> Primitive | Template:
        operations: tuple[Operation, ...] = ()
        section = element.child(OPERATIONS)
        if section is not None:
            pairs = zip(primitive.operations, section.all("op"), strict=False)
            operations = tuple(one for one, op in pairs if self._marks.is_whole(op))
        return replace(
            primitive, utilization=self._sets(primitive.utilization, element, UTILIZATION), operations=operations
        )

    def _bundle(self, bundle: Bundle, element: Element) -> Bundle | None:
        """Container, network and storage are visible only together."""
        has_child = bool(self._members(bundle))
        parts = [child for child in element.children if child.tag not in (PARAMS, META, *RESOURCES)]
        if not all(self._marks.is_whole(part) for part in parts):
            return None
        return replace(
            bundle,
            comments=(),
            layout=(),
            unknown=None,
            child=bundle.child if has_child else None,
            params=self._sets(bundle.params, element, PARAMS),
            meta=self._sets(bundle.meta, element, META),
        )

    def _members(self, resource: Resource) -> tuple[ResourceId, ...]:
        """The resources inside a resource that are at least partly visible."""
        return tuple(name for name in _contained(resource) if self._is_seen(name))

    def _is_seen(self, name: str) -> bool:
        if name not in self._known:
            self._known[name] = False  # Prevents endless recursion if a resource contains itself.
            inner = self._cib.find(name)
            self._known[name] = inner is not None and self.seen(inner) is not None
        return self._known[name]

    def _node(self, node: Node, element: Element) -> Node | None:
        if self._marks.is_whole(element):
            return node
        is_own = self._marks.is_readable(element)
        attributes = self._sets(node.attributes, element, PARAMS)
        utilization = self._sets(node.utilization, element, UTILIZATION)
        if not (is_own or attributes or utilization):
            return None
        bare = Node(id=node.id, number=node.number)
        if is_own:
            bare = replace(node, comments=(), layout=(), unknown=None)
        return replace(bare, attributes=attributes, utilization=utilization)

    def _properties(self, properties: Properties, element: Element) -> Properties | None:
        if self._marks.is_whole(element):
            return properties
        seen = self._set(properties.set, element)
        return None if seen is None else replace(properties, comments=(), unknown=None, set=seen)

    def _topology(self, topology: Topology, element: Element) -> Topology | None:
        if self._marks.is_whole(element):
            return topology
        pairs = zip(topology.levels, element.children, strict=False)
        levels = tuple(level for level, child in pairs if self._marks.is_whole(child))
        return Topology(levels=levels) if levels else None

    def _sets(self, sets: _Sets, owner: Element, tag: str) -> _Sets:
        pairs = zip(sets, owner.all(tag), strict=False)
        return tuple(seen for one, element in pairs if (seen := self._set(one, element)) is not None)

    def _set(self, attribute_set: AttributeSet, element: Element) -> AttributeSet | None:
        """A set with hidden rules is hidden too, as its values would otherwise appear to apply always."""
        if self._marks.is_whole(element):
            return attribute_set
        is_own = self._marks.is_readable(element)
        if attribute_set.id_ref is not None or not all(self._marks.is_whole(rule) for rule in element.all(RULE)):
            return None
        written = zip(attribute_set.pairs, element.all("nvpair"), strict=False)
        pairs = tuple(pair for pair, child in written if self._marks.is_readable(child))
        if not is_own and not pairs:
            return None
        return replace(attribute_set, pairs=pairs, score=attribute_set.score if is_own else None)


def _contained(resource: Resource) -> tuple[ResourceId, ...]:
    match resource:
        case Group():
            return resource.members
        case Clone():
            return (resource.child,)
        case Bundle():
            return () if resource.child is None else (resource.child,)
        case _:
            return ()


def _has_sets(resource: Primitive | Template | Group | Clone) -> bool:
    if resource.params or resource.meta:
        return True
    return isinstance(resource, Primitive | Template) and bool(resource.utilization or resource.operations)
