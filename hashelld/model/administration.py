"""The rest of the configuration, besides nodes, resources and constraints: fencing levels, alerts, access rights."""

import msgspec

from hashelld.model.ids import NodeId, ResourceId
from hashelld.model.resource import AttributeSet, Unknown
from hashelld.model.written import Arranged, Written


class FencingLevel(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """Devices that together fence a target, used after all lower levels failed.

    The target is either a node, a pattern or an attribute.
    """

    index: str
    devices: tuple[ResourceId, ...]
    target: NodeId | None = None
    pattern: str | None = None
    """A regular expression that matches node names."""
    attribute: str | None = None
    """A node attribute that must have the value `value`."""
    value: str | None = None
    id: str | None = None

    @property
    def selector(self) -> tuple[str | None, ...]:
        """Which nodes it is for. The levels with the same selector are tried one after the other."""
        return (self.target, self.pattern, self.attribute, self.value)

    @property
    def is_for_all(self) -> bool:
        """Is the level for every node? Only a statement can say so; in the configuration each level has a target."""
        return self.target is None and self.pattern is None and self.attribute is None


class Topology(Written, frozen=True, omit_defaults=True, kw_only=True, tag="fencing_topology"):
    """All fencing levels; there is at most one topology, and its id is always `fencing_topology`."""

    id: str = "fencing_topology"
    levels: tuple[FencingLevel, ...] = ()


class Recipient(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """A recipient to whom an alert's agent sends its messages."""

    value: str
    id: str | None = None
    description: str | None = None
    params: tuple[AttributeSet, ...] = ()
    meta: tuple[AttributeSet, ...] = ()


class Alert(Arranged, frozen=True, omit_defaults=True, kw_only=True, tag="alert"):
    """A program that the cluster runs when certain events happen."""

    id: str
    path: str
    description: str | None = None
    params: tuple[AttributeSet, ...] = ()
    meta: tuple[AttributeSet, ...] = ()
    select: tuple[str, ...] = ()
    """Kinds of events: `nodes`, `fencing`, `resources`, `attributes`. If empty, the first three."""
    attributes: tuple[str, ...] = ()
    """If `attributes` is selected: the node attributes whose changes are reported. If empty, all."""
    recipients: tuple[Recipient, ...] = ()
    unknown: Unknown | None = None


class Permission(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """A right (`read`, `write` or `deny`) to what `xpath`, `reference` or `object_type` (with `attribute`) selects."""

    right: str
    xpath: str | None = None
    reference: str | None = None
    object_type: str | None = None
    attribute: str | None = None
    id: str | None = None
    description: str | None = None


class AclRole(Written, frozen=True, omit_defaults=True, kw_only=True, tag="role"):
    """A named list of permissions."""

    id: str
    description: str | None = None
    permissions: tuple[Permission, ...] = ()


class AclTarget(Written, frozen=True, omit_defaults=True, kw_only=True, tag="acl_target"):
    """The roles of a user or, if `is_group` is set, of a group of the operating system."""

    id: str
    roles: tuple[str, ...] = ()
    is_group: bool = False
    name: str | None = None
    """The name of the account if it differs from the id."""


class Unmodelled(Written, frozen=True, omit_defaults=True, kw_only=True, tag="xml"):
    """An XML element of the configuration that has no class of its own here; it is kept as text."""

    id: str
    section: str
    """The section (child of `configuration`) that contains it, or its own tag if it is a section itself."""
    xml: str
