"""Checks constraints."""

from __future__ import annotations

from typing import Final

from hashelld.cib.verify.patterns import check_pattern
from hashelld.cib.verify.rules import check_rules
from hashelld.cib.verify.verifier import REMOTE, Verifier
from hashelld.model.constraint import (
    ACTIONS,
    KINDS,
    LOSS_POLICIES,
    Colocation,
    Constraint,
    Location,
    Order,
    TicketConstraint,
)
from hashelld.model.option import parse_boolean
from hashelld.model.resource import Bundle, Clone, Group, Primitive, Tag, Template, value_of


_OF_PROMOTABLE: Final = frozenset({"Promoted", "Unpromoted", "Master", "Slave", "promote", "demote"})
_CONSTRAINABLE: Final = Primitive | Group | Clone | Bundle | Template | Tag


def check_constraint(verifier: Verifier, constraint: Constraint) -> None:
    """Check a constraint and its references."""
    match constraint:
        case Location():
            _check_location(verifier, constraint)
        case Colocation():
            _check_colocation(verifier, constraint)
        case Order():
            _check_order(verifier, constraint)
        case TicketConstraint():
            _check_ends(verifier, constraint, constraint.resource)
            verifier.check_roles(constraint, (constraint.role, *(one.role for one in constraint.sets)))
            verifier.check_word(constraint, constraint.loss_policy, LOSS_POLICIES, "loss-policy")
            _check_loss(verifier, constraint)
    _check_sets(verifier, constraint)
    _check_roles(verifier, constraint)
    _check_instances(verifier, constraint)
    _check_ends(verifier, constraint, *(member for one in constraint.sets for member in one.members), are_members=True)
    check_rules(verifier, constraint, constraint.lifetime)


def _check_loss(verifier: Verifier, constraint: TicketConstraint) -> None:
    members = [member for one in constraint.sets for member in one.members]
    members += [] if constraint.resource is None else [constraint.resource]
    if (
        constraint.loss_policy == "demote"
        and members
        and not any(verifier.may_be_promoted(member) for member in members)
    ):
        message = f"{constraint.id}: loss-policy=demote, but no resource with this ticket is promotable"
        verifier.objection(constraint, "not-promotable", message, "loss-policy=demote")


def _check_sets(verifier: Verifier, constraint: Constraint) -> None:
    for one in constraint.sets:
        verifier.check_score(constraint, one.score)
        if one.id_ref is not None and one.members:
            message = f"{constraint.id}: a set with $id-ref cannot have members of its own"
            verifier.error(constraint, "contradiction", message, one.members[0], "put them in another set")
    count = sum(len(one.members) for one in constraint.sets)
    is_relation = isinstance(constraint, Colocation | Order) and all(one.id_ref is None for one in constraint.sets)
    if constraint.sets and is_relation and count < 2:
        verifier.warning(constraint, "lonely-member", f"{constraint.id} has only one resource, so it has no effect")


def _check_location(verifier: Verifier, location: Location) -> None:
    verifier.check_score(location, location.score)
    _check_ends(verifier, location, location.resource)
    verifier.check_roles(location, (location.role, *(one.role for one in location.sets)))
    check_rules(verifier, location, location.rules)
    if location.pattern is not None:
        check_pattern(verifier, location, location.pattern.removeprefix("!"))
    if location.node is not None and not verifier.has_node(location.node):
        verifier.unknown_node(location, location.node)


def _check_colocation(verifier: Verifier, colocation: Colocation) -> None:
    verifier.check_score(colocation, colocation.score)
    attribute = dict(colocation.options).get("score-attribute")
    if attribute is not None:
        message = f"{colocation.id}: the score of a colocation must be a number, not the node attribute '{attribute}'"
        verifier.objection(colocation, "bad-score", message, f"{attribute}:", "use a whole number, inf or -inf")
    if colocation.sets and "node-attribute" in dict(colocation.options):
        message = f"{colocation.id}: node-attribute applies only to a colocation of two resources"
        verifier.objection(colocation, "node-attribute", message, "node-attribute", "write a colocation for each pair")
    _check_ends(verifier, colocation, colocation.resource, colocation.with_resource)
    verifier.check_roles(colocation, (colocation.role, colocation.with_role, *(one.role for one in colocation.sets)))
    members = (
        colocation.resource,
        colocation.with_resource,
        *(member for one in colocation.sets for member in one.members),
    )
    for member in members:
        resource = None if member is None else verifier.objects.get(member)
        if isinstance(resource, Primitive) and resource.agent == REMOTE:
            reason = "connects to a remote node, so it cannot be colocated with other resources"
            message = f"{colocation.id}: '{resource.id}' {reason}"
            verifier.error(colocation, "remote-resource", message, resource.id)


def _check_roles(verifier: Verifier, constraint: Constraint) -> None:
    """Check that resources with a promoted role are promotable."""
    pairs: list[tuple[str | None, str | None]] = [
        (m, one.role or one.action) for one in constraint.sets for m in one.members
    ]
    match constraint:
        case Location() | TicketConstraint():
            pairs += [
                (constraint.resource, constraint.role),
                *((m, constraint.role) for one in constraint.sets for m in one.members),
            ]
        case Colocation():
            pairs += [(constraint.resource, constraint.role), (constraint.with_resource, constraint.with_role)]
        case Order():
            pairs += [(constraint.first, constraint.first_action), (constraint.then, constraint.then_action)]
    for resource, state in pairs:
        if resource is not None and state in _OF_PROMOTABLE and not verifier.may_be_promoted(resource):
            message = f"{constraint.id}: '{resource}' is not promotable, so {resource}:{state} never applies"
            hint = "use a clone with meta promotable=true"
            verifier.objection(constraint, "not-promotable", message, resource, hint)


def _check_instances(verifier: Verifier, constraint: Constraint) -> None:
    """Check that resources with an instance number are clones."""
    ends: dict[str, str | None] = {}
    match constraint:
        case Colocation():
            ends = {"rsc-instance": constraint.resource, "with-rsc-instance": constraint.with_resource}
        case Order():
            ends = {"first-instance": constraint.first, "then-instance": constraint.then}
        case Location() | TicketConstraint():
            pass
    for option, number in constraint.options:
        resource = ends.get(option)
        if resource is not None and isinstance(verifier.objects.get(resource), Primitive | Group | Template):
            message = f"{constraint.id}: '{resource}' is not a clone, so it has no instance {number}"
            verifier.objection(constraint, "no-instance", message, f"{resource}:{number}")


def _check_order(verifier: Verifier, order: Order) -> None:
    if order.kind == "Serialize" and order.symmetrical:
        message = f"{order.id}: an order of kind Serialize cannot be symmetrical"
        verifier.objection(order, "bad-value", message, "symmetrical=true", "remove symmetrical")
    _check_ends(verifier, order, order.first, order.then)
    _check_interleave(verifier, order)
    for kind in (order.kind, *(one.kind for one in order.sets)):
        verifier.check_word(order, kind, KINDS, "order-kind")
    for action in (order.first_action, order.then_action, *(one.action for one in order.sets)):
        verifier.check_word(order, action, ACTIONS, "action")


def _check_interleave(verifier: Verifier, order: Order) -> None:
    """Warn if each instance of a clone waits for all instances of another one, also for those on other nodes."""
    first, then = (verifier.objects.get(end or "") for end in (order.first, order.then))
    if not isinstance(first, Clone) or not isinstance(then, Clone) or order.kind not in (None, "Mandatory"):
        return
    is_hidden = any(one.id_ref is not None or one.rules for one in then.meta)
    if not is_hidden and parse_boolean(value_of(then.meta, "interleave") or "") is not True:
        message = f"{order.id}: every instance of '{then.id}' waits for all instances of '{first.id}'"
        hint = f"to wait only for the one on the same node: interleave=true in the meta of {then.id}"
        verifier.warning(order, "no-interleave", message, then.id, hint)


def _check_ends(verifier: Verifier, constraint: Constraint, *ends: str | None, are_members: bool = False) -> None:
    resources = [end for end in ends if end is not None]
    for resource in resources:
        if not isinstance(verifier.objects.get(resource), _CONSTRAINABLE):
            verifier.unknown_resource(constraint, resource)
            continue
        parent = verifier.parent_of(resource)
        if parent is not None:
            message = f"{constraint.id}: '{resource}' is inside '{parent}'"
            hint = f"use '{parent}' in the constraint instead"
            if parent in resources:
                message = f"{message}, which the constraint also names"
                hint = "delete the constraint if it is not needed any more"
            verifier.warning(constraint, "inner-resource", message, resource, hint)
    if len(resources) > 1 and resources[0] == resources[1] and not are_members:
        verifier.error(
            constraint, "self-reference", f"{constraint.id} relates '{resources[0]}' to itself", resources[0]
        )
