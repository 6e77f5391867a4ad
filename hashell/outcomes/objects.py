"""The objects of a configuration as `configure show --json` prints them. Programs rely on these fields.

Values are texts, as in the configure language. What an object inherits from templates and defaults is not included.
"""

from __future__ import annotations

import msgspec

from hashelld.model.administration import FencingLevel, Permission
from hashelld.model.constraint import ResourceSet
from hashelld.model.rule import Condition


Values = dict[str, str]


class RuleData(msgspec.Struct, frozen=True, kw_only=True):
    """A rule. `operator` is `and` or `or`. Only the rules of a location have a score."""

    text: str
    score: str | None
    score_attribute: str | None
    role: str | None
    operator: str
    conditions: tuple[Condition, ...]


class ConditionalData(msgspec.Struct, frozen=True, kw_only=True):
    """Values that hold only while their rules match. `section` names the field to which they then belong."""

    section: str
    score: str | None
    rules: tuple[RuleData, ...]
    values: Values


class OperationData(msgspec.Struct, frozen=True, kw_only=True):
    """An operation. `options` has interval, timeout, role and the like."""

    name: str
    options: Values
    params: Values
    meta: Values
    conditional: tuple[ConditionalData, ...]


class RecipientData(msgspec.Struct, frozen=True, kw_only=True):
    """A recipient of an alert."""

    value: str
    description: str | None
    params: Values
    meta: Values
    conditional: tuple[ConditionalData, ...]


class _Object(msgspec.Struct, frozen=True, kw_only=True, tag_field="type"):
    id: str
    text: str


class NodeData(_Object, frozen=True, kw_only=True, tag="node"):
    """A node."""

    number: str | None
    kind: str | None
    description: str | None
    attributes: Values
    utilization: Values
    conditional: tuple[ConditionalData, ...]


class _Resource(_Object, frozen=True, kw_only=True):
    description: str | None
    parent: str | None
    params: Values
    meta: Values
    conditional: tuple[ConditionalData, ...]


class PrimitiveData(_Resource, frozen=True, kw_only=True, tag="primitive"):
    """A primitive. `agent` is its own, or that of its template. `parent` is its group, clone or bundle."""

    agent: str | None
    template: str | None
    operations: tuple[OperationData, ...]
    utilization: Values


class TemplateData(PrimitiveData, frozen=True, kw_only=True, tag="rsc_template"):
    """Settings that primitives share."""


class GroupData(_Resource, frozen=True, kw_only=True, tag="group"):
    """A group."""

    members: tuple[str, ...]


class CloneData(_Resource, frozen=True, kw_only=True, tag="clone"):
    """A clone, also one that is written as `ms`."""

    child: str
    is_promotable: bool


class BundleData(_Resource, frozen=True, kw_only=True, tag="bundle"):
    """A bundle. `container` is docker, podman or rkt, and `options` are its options."""

    container: str
    options: Values
    network: Values | None
    ports: tuple[Values, ...]
    storage: tuple[Values, ...]
    child: str | None


class TagData(_Object, frozen=True, kw_only=True, tag="tag"):
    """A name for several objects."""

    members: tuple[str, ...]


class _Constraint(_Object, frozen=True, kw_only=True):
    sets: tuple[ResourceSet, ...]
    options: Values
    lifetime: tuple[RuleData, ...]


class LocationData(_Constraint, frozen=True, kw_only=True, tag="location"):
    """A location. It has a resource, a pattern or sets; and a node with a score, or rules."""

    resource: str | None
    pattern: str | None
    role: str | None
    node: str | None
    score: str | None
    rules: tuple[RuleData, ...]


class ColocationData(_Constraint, frozen=True, kw_only=True, tag="colocation"):
    """A colocation of `resource` with `with_resource`, or of sets."""

    score: str
    resource: str | None
    role: str | None
    with_resource: str | None
    with_role: str | None


class OrderData(_Constraint, frozen=True, kw_only=True, tag="order"):
    """An order of `first` and `then`, or of sets."""

    kind: str | None
    first: str | None
    first_action: str | None
    then: str | None
    then_action: str | None
    symmetrical: bool | None


class TicketData(_Constraint, frozen=True, kw_only=True, tag="rsc_ticket"):
    """A resource, or sets, that need a ticket."""

    ticket: str
    resource: str | None
    role: str | None
    loss_policy: str | None


class PropertyData(_Object, frozen=True, kw_only=True, tag="property"):
    """A set of cluster properties."""

    values: Values
    conditional: tuple[ConditionalData, ...]


class ResourceDefaultsData(PropertyData, frozen=True, kw_only=True, tag="rsc_defaults"):
    """A set of defaults for the meta attributes of resources."""


class OperationDefaultsData(PropertyData, frozen=True, kw_only=True, tag="op_defaults"):
    """A set of defaults for operations."""


class TopologyData(_Object, frozen=True, kw_only=True, tag="fencing_topology"):
    """The fencing levels."""

    levels: tuple[FencingLevel, ...]


class AlertData(_Object, frozen=True, kw_only=True, tag="alert"):
    """An alert. `select` has the kinds of events, and `select_attributes` the names of node attributes."""

    path: str
    description: str | None
    params: Values
    meta: Values
    conditional: tuple[ConditionalData, ...]
    select: tuple[str, ...]
    select_attributes: tuple[str, ...]
    recipients: tuple[RecipientData, ...]


class RoleData(_Object, frozen=True, kw_only=True, tag="role"):
    """A role of the access rights."""

    description: str | None
    permissions: tuple[Permission, ...]


class UserData(_Object, frozen=True, kw_only=True, tag="acl_target"):
    """The roles of a user. `name` is that of the account."""

    name: str
    roles: tuple[str, ...]


class UserGroupData(UserData, frozen=True, kw_only=True, tag="acl_group"):
    """The roles of a group of users."""


class XmlData(_Object, frozen=True, kw_only=True, tag="xml"):
    """An element of Pacemaker's XML that the configure language has no statement for."""

    section: str
    xml: str


ObjectData = (
    NodeData
    | PrimitiveData
    | TemplateData
    | GroupData
    | CloneData
    | BundleData
    | TagData
    | LocationData
    | ColocationData
    | OrderData
    | TicketData
    | PropertyData
    | ResourceDefaultsData
    | OperationDefaultsData
    | TopologyData
    | AlertData
    | RoleData
    | UserData
    | UserGroupData
    | XmlData
)
