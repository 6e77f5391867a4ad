"""Writes a `Cib` as Pacemaker's CIB XML, with the same generated ids as crmsh."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final

from hashelld.cib.document import OP_DEFAULTS, PROPERTY, RSC_DEFAULTS, Cib, Object, Properties
from hashelld.cib.xml.administration import written_acl, written_alert, written_levels, written_tag
from hashelld.cib.xml.constraints import written_constraint
from hashelld.cib.xml.naming import ID, ID_REF, Naming, ids_in
from hashelld.cib.xml.resources import written_node, written_resource
from hashelld.cib.xml.sets import META, written_set
from hashelld.cib.xml.tree import Element, XmlImpossible, XmlRefused, read_tree, text_of
from hashelld.model.administration import AclRole, AclTarget, Alert, Topology, Unmodelled
from hashelld.model.constraint import Colocation, Location, Order, TicketConstraint
from hashelld.model.node import Node
from hashelld.model.resource import Bundle, Clone, Group, Primitive, Resource, Tag, Template, Unknown
from hashelld.model.written import Written


__all__ = ["XmlImpossible", "configuration", "write_xml"]

SCHEMA: Final = {"crm_feature_set": "3.16.1", "validate-with": "pacemaker-3.9"}
_CONSTRAINTS: Final = "constraints"
_TOPOLOGY: Final = "fencing-topology"
_ALWAYS: Final = ("crm_config", "nodes", "resources", _CONSTRAINTS)
"""Sections that are written even if they are empty."""


def write_xml(cib: Cib, *, is_exact: bool = True) -> str:
    """Write a complete `<cib>` with an empty status section; raises `XmlImpossible`."""
    attributes = {**SCHEMA, "epoch": "1", "num_updates": "0", "admin_epoch": "0"}
    return text_of(Element("cib", attributes, children=[configuration(cib), Element("status", {})]), is_exact=is_exact)


def configuration(cib: Cib) -> Element:
    """The `<configuration>` element. Sections are in the order of their first objects. Raises `XmlImpossible`."""
    writer = _Writer(cib)
    for found in cib.objects:
        writer.add(found)
    for tag in _ALWAYS:
        writer.section(tag)
    return Element("configuration", {}, children=list(writer.sections.values()))


class _Writer:
    """Sorts the objects into sections."""

    __slots__ = ("_contained", "_naming", "_resources", "sections")

    def __init__(self, cib: Cib) -> None:
        self.sections: dict[str, Element] = {}
        self._naming = Naming(used for found in cib.objects for used in ids_in(found))
        resources = cib.resources
        self._resources: Mapping[str, Resource] = {found.id: found for found in resources}
        self._contained: set[str] = set()
        for found in resources:
            if isinstance(found, Group):
                self._contained.update(found.members)
            elif isinstance(found, Clone | Bundle) and found.child is not None:
                self._contained.add(found.child)

    def add(self, item: Object) -> None:
        """Add an object to its section."""
        match item:
            case Properties():
                self.section("crm_config" if item.kind == PROPERTY else item.kind).append(self._properties(item))
            case Node():
                self.section("nodes").append(_completed(written_node(self._naming, item), item, item.unknown))
            case Primitive() | Group() | Clone() | Bundle() | Template():
                if item.id not in self._contained:
                    self.section("resources").append(self._resource(item))
            case Location() | Colocation() | Order() | TicketConstraint():
                element = written_constraint(self._naming, item)
                self.section(_CONSTRAINTS).append(_completed(element, item, item.unknown))
            case _:
                self._administration(item)

    def _administration(self, item: Tag | Topology | Alert | AclRole | AclTarget | Unmodelled) -> None:
        match item:
            case Tag():
                self.section("tags").append(_completed(written_tag(item), item))
            case Topology():
                self.section(_TOPOLOGY).extend(written_levels(self._naming, item))
                _completed(self.sections[_TOPOLOGY], item)
            case Alert():
                self.section("alerts").append(_completed(written_alert(self._naming, item), item, item.unknown))
            case AclRole() | AclTarget():
                self.section("acls").append(_completed(written_acl(self._naming, item), item))
            case Unmodelled():
                self._unmodelled(item)

    def section(self, tag: str) -> list[Element]:
        """The children of a section. The section is created if it is missing."""
        found = self.sections.setdefault(tag, Element(tag, {}))
        if not isinstance(found.children, list):
            found.children = []
        return found.children

    def _resource(self, resource: Resource) -> Element:
        return written_resource(self._naming, resource, self._resources, _finished)

    def _properties(self, properties: Properties) -> Element:
        tag = META if properties.kind in (RSC_DEFAULTS, OP_DEFAULTS) else "cluster_property_set"
        attributes = {ID: properties.id} if properties.set.id_ref is None else {ID_REF: properties.set.id_ref}
        return _completed(written_set(self._naming, tag, attributes, properties.set), properties, properties.unknown)

    def _unmodelled(self, unmodelled: Unmodelled) -> None:
        element = _parsed(unmodelled.xml)
        if element.tag == unmodelled.section:
            self.sections[element.tag] = element
        else:
            self.section(unmodelled.section).append(element)


def _finished(element: Element, resource: Resource) -> Element:
    return _completed(element, resource, resource.unknown)


def _completed(element: Element, item: Written, unknown: Unknown | None = None) -> Element:
    """Add the object's comments, and the XML that the model does not know, to its element."""
    element.comments = [(0, comment) for comment in item.comments]
    if unknown is not None:
        element.attributes.update(unknown.attributes)
        element.children = [*element.children, *(_parsed(child) for child in unknown.children)]
    return element


def _parsed(text: str) -> Element:
    try:
        return read_tree(text)
    except XmlRefused as refused:
        raise XmlImpossible(f"an object that was kept as XML is invalid: {refused.text}") from None
