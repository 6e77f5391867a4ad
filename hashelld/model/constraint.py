"""Constraints: where a resource may run, together with which others, in what order, and with which ticket.

A constraint names its resources either individually or in `sets`, never both. Instead of a resource it may name a tag
or a template, which stands for all the resources that have it.
"""

from typing import Final

import msgspec

from hashelld.model.ids import ConstraintId, NodeId, ResourceId
from hashelld.model.resource import Unknown
from hashelld.model.rule import Rule
from hashelld.model.written import Written


KINDS: Final = ("Mandatory", "Optional", "Serialize")
LOSS_POLICIES: Final = ("stop", "demote", "fence", "freeze")
ACTIONS: Final = ("start", "stop", "promote", "demote")


class ResourceSet(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """Resources that a constraint treats alike. An option is None if it was not given."""

    members: tuple[ResourceId, ...] = ()
    sequential: bool | None = None
    require_all: bool | None = None
    role: str | None = None
    action: str | None = None
    score: str | None = None
    kind: str | None = None
    """Only in order constraints: overrides the constraint's own kind for this set."""
    ordering: str | None = None
    """Only in colocations of old schemas: `group` or `listed`."""
    id: str | None = None
    id_ref: str | None = None


class _Constraint(Written, frozen=True, omit_defaults=True, kw_only=True):
    id: ConstraintId
    sets: tuple[ResourceSet, ...] = ()
    lifetime: tuple[Rule, ...] = ()
    """The constraint applies only while these rules match."""
    unknown: Unknown | None = None


class Location(_Constraint, frozen=True, omit_defaults=True, kw_only=True, tag="location"):
    """How much a resource prefers or avoids a node, or the nodes that match rules.

    `score` is kept as written (`inf`, `-100`).
    """

    resource: ResourceId | None = None
    pattern: str | None = None
    """Instead of one resource: a regular expression (POSIX extended) for resource ids. A leading `!` inverts it."""
    node: NodeId | None = None
    score: str | None = None
    rules: tuple[Rule, ...] = ()
    role: str | None = None
    options: tuple[tuple[str, str], ...] = ()
    """Other options, such as resource-discovery, in the order written."""


class Colocation(_Constraint, frozen=True, omit_defaults=True, kw_only=True, tag="colocation"):
    """`resource` (the dependent) is placed relative to `with_resource` (the primary)."""

    score: str | None = None
    """Only XML can leave the score out. As in Pacemaker it is 0 then, and only sets with a score have an effect."""
    resource: ResourceId | None = None
    with_resource: ResourceId | None = None
    role: str | None = None
    with_role: str | None = None
    options: tuple[tuple[str, str], ...] = ()
    """node-attribute, influence, and instance numbers (rsc-instance, with-rsc-instance)."""

    @property
    def node_attribute(self) -> str:
        """The attribute that the nodes must share. `#uname` means the same node."""
        return dict(self.options).get("node-attribute") or "#uname"


class Order(_Constraint, frozen=True, omit_defaults=True, kw_only=True, tag="order"):
    """`first` completes its action before `then` begins its own. `kind` is Mandatory, Optional or Serialize."""

    first: ResourceId | None = None
    then: ResourceId | None = None
    kind: str | None = None
    first_action: str | None = None
    then_action: str | None = None
    symmetrical: bool | None = None
    options: tuple[tuple[str, str], ...] = ()
    """require-all, and instance numbers (first-instance, then-instance)."""


class TicketConstraint(_Constraint, frozen=True, omit_defaults=True, kw_only=True, tag="rsc_ticket"):
    """The resource may run (or have the role) only while the cluster holds the ticket."""

    ticket: str
    resource: ResourceId | None = None
    role: str | None = None
    loss_policy: str | None = None
    """What happens when the ticket is lost: `stop` (the default), `demote`, `fence` or `freeze`."""
    options: tuple[tuple[str, str], ...] = ()


Constraint = Location | Colocation | Order | TicketConstraint
