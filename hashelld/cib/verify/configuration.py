"""Checks a complete configuration: references, options, scores, times, and likely mistakes."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable
from typing import Final

from hashelld.cib.diagnostic import Diagnostic, suggest
from hashelld.cib.document import PROPERTY, Cib, Object, Properties
from hashelld.cib.properties import KNOWN, is_closed, properties
from hashelld.cib.references import children_of, references_in, sections_of
from hashelld.cib.resources import with_members
from hashelld.cib.verify.addresses import check_address, check_ping_nodes
from hashelld.cib.verify.administration import (
    check_acl_target,
    check_alert,
    check_bundle,
    check_role,
    check_tag,
    check_topology,
)
from hashelld.cib.verify.constraints import check_constraint
from hashelld.cib.verify.contradictions import check_contradictions
from hashelld.cib.verify.fencing import check_fencing
from hashelld.cib.verify.holds import check_holds
from hashelld.cib.verify.ids import check_ids
from hashelld.cib.verify.orders import check_order_loops
from hashelld.cib.verify.rules import check_rules
from hashelld.cib.verify.verifier import REMOTE, Verifier
from hashelld.model.administration import AclRole, AclTarget, Alert, Topology, Unmodelled
from hashelld.model.constraint import Colocation, Location, Order, TicketConstraint
from hashelld.model.duration import parse_duration
from hashelld.model.ids import is_account, is_id
from hashelld.model.node import Node
from hashelld.model.option import Option, parse_boolean
from hashelld.model.options import (
    META_ATTRIBUTES,
    OPERATION_ATTRIBUTES,
    meta_attribute,
    node_attribute,
    operation_attribute,
)
from hashelld.model.resource import (
    OPERATION_OPTIONS,
    Bundle,
    Clone,
    Group,
    NvPair,
    Operation,
    Primitive,
    Tag,
    Template,
    Unknown,
    pairs_of,
    value_of,
)
from hashelld.model.score import parse_score


_COUNTS: Final = frozenset({"clone-max", "clone-node-max", "promoted-max", "promoted-node-max", "clone-min"})
_TAG: Final = re.compile(r"<([^\s/>]+)")
_WHOLE: Final = re.compile(r"[+-]?\d+\Z")

Lookup = Callable[[str], Option | None]


def verify(cib: Cib, names: Iterable[str] | None = None) -> list[Diagnostic]:
    """Find everything that is wrong or doubtful, in the order of the configuration. Errors prevent a commit.

    With `names`, what is wrong with other objects may be left out.
    """
    objects = cib.objects
    if names is not None:
        ids = with_members(cib, names)  # The check of a primitive may blame its clone.
        objects = tuple(found for found in objects if found.id in ids)
    checks = _Checks(Verifier(cib))
    for found in objects:
        checks.check(found)
    check_holds(checks.verifier, cib)
    check_ping_nodes(checks.verifier)
    check_ids(checks.verifier)
    check_fencing(checks.verifier)
    if any(isinstance(found, Order | Group) for found in objects):
        check_order_loops(checks.verifier)
    if any(isinstance(found, Location | Colocation) for found in objects):
        check_contradictions(checks.verifier)
    return checks.verifier.found


class _Checks:
    """Checks the objects of a configuration one after another."""

    __slots__ = ("_sound", "verifier")

    def __init__(self, verifier: Verifier) -> None:
        self.verifier = verifier
        self._sound: set[tuple[Operation, ...]] = set()
        """Operations without diagnostics. Many primitives have the same ones."""

    def check(self, item: Object) -> None:
        """Run all checks for an object."""
        is_legal = is_account(item.id) if isinstance(item, AclTarget) else is_id(item.id)
        if not isinstance(item, Node | Unmodelled) and not is_legal:
            self.verifier.error(item, "bad-id", f"'{item.id}' is not a valid id", hint="use letters, digits, _ . -")
        self._check_sets(item)
        self._check_unknown(item)
        for part, name in references_in(item):
            self.verifier.check_reference(item, part, name)
        match item:
            case Node():
                self._check_options(item, pairs_of(item.attributes), node_attribute)
                self._check_utilization(item)
            case Primitive() | Template():
                self._check_primitive(item)
                check_address(self.verifier, item)
            case Group() | Clone() | Bundle():
                self._check_container(item)
            case Location() | Colocation() | Order() | TicketConstraint():
                check_constraint(self.verifier, item)
            case Properties():
                self._check_properties(item)
            case _:
                self._check_administration(item)

    def _check_administration(self, item: Object) -> None:
        match item:
            case Tag():
                check_tag(self.verifier, item)
            case Topology():
                check_topology(self.verifier, item)
            case Alert():
                check_alert(self.verifier, item)
            case AclRole():
                check_role(self.verifier, item)
            case AclTarget():
                check_acl_target(self.verifier, item)
            case _:
                pass

    def _check_sets(self, item: Object) -> None:
        for section in sections_of(item):
            for attribute_set in section.sets:
                score = attribute_set.score
                if score is not None and parse_score(score) is None:
                    message = f"{item.id}: '{score}' is not a score"
                    self.verifier.error(item, "bad-score", message, f"{score}:", "use a whole number or inf")
                check_rules(self.verifier, item, attribute_set.rules)

    def _check_unknown(self, item: Object) -> None:
        """Object to XML that the model does not know. It is kept, but has no effect."""
        if isinstance(item, Unmodelled) and item.section in ("resources", "constraints"):
            tag = _TAG.match(item.xml)
            message = f"<{tag[1] if tag else item.id}> among the {item.section} is unknown and would have no effect"
            self.verifier.objection(item, "unknown-xml", message)
        unknown = getattr(item, "unknown", None)
        if isinstance(unknown, Unknown):
            tags = (tag[1] for child in unknown.children if (tag := _TAG.match(child)) is not None)
            for name in (*(name for name, _ in unknown.attributes), *tags):
                message = f"{item.id}: '{name}' is unknown and would have no effect"
                self.verifier.objection(item, "unknown-xml", message, name)

    def _check_utilization(self, owner: Node | Primitive | Template) -> None:
        for pair in pairs_of(owner.utilization):
            if pair.id_ref is None and _WHOLE.match(pair.value or "") is None:
                message = f"{owner.id}: {pair.name}={pair.value or ''}, but utilization expects a whole number"
                self.verifier.objection(owner, "bad-value", message, pair.value or pair.name)

    def _check_primitive(self, primitive: Primitive | Template) -> None:
        self._check_options(primitive, pairs_of(primitive.meta), meta_attribute, META_ATTRIBUTES)
        if isinstance(primitive, Primitive):
            objects = self.verifier.objects
            if primitive.template is not None and not isinstance(objects.get(primitive.template), Template):
                known = (o.id for o in self.verifier.cib.objects if isinstance(o, Template))
                message = f"{primitive.id}: no resource template '{primitive.template}'"
                hint = suggest(primitive.template, known)
                self.verifier.error(primitive, "unknown-template", message, primitive.template, hint)
            elif primitive.agent is None and primitive.template is None:
                self.verifier.error(primitive, "no-agent", f"{primitive.id} has no agent")
        if primitive.operations not in self._sound:
            count = len(self.verifier.found)
            self._check_operations(primitive)
            if len(self.verifier.found) == count:
                self._sound.add(primitive.operations)
        self._check_utilization(primitive)

    def _check_operations(self, primitive: Primitive | Template) -> None:
        seen: dict[tuple[str, int], Operation] = {}
        for operation in primitive.operations:
            if operation.id_ref is not None:
                continue
            self._check_options(primitive, operation.options, operation_attribute, OPERATION_ATTRIBUTES, operation.name)
            interval = operation.interval_ms
            written = operation.option("interval") or "0"
            self._check_misspelt(primitive, operation)
            is_enabled = parse_boolean(operation.option("enabled") or "") is not False
            if operation.name == "monitor" and parse_duration(written) == 0 and is_enabled:
                message = f"{primitive.id}: a monitor with interval {written} never runs"
                hint = "set an interval, for example 10s"
                self.verifier.warning(primitive, "idle-monitor", message, "monitor", hint)
            elif operation.name in ("start", "stop", "promote", "demote") and interval:
                message = f"{primitive.id}: {operation.name} cannot recur, so its interval must be 0"
                self.verifier.warning(primitive, "bad-interval", message, f"interval={written}")
            key = (operation.name, interval)
            if key in seen:
                message = f"{primitive.id}: two {operation.name} operations with the same interval {written}"
                hint = "use different intervals" if interval else "remove one"
                self.verifier.warning(primitive, "equal-intervals", message, f"interval={written}", hint)
            seen[key] = operation

    def _check_misspelt(self, item: Object, operation: Operation) -> None:
        """Warn about a parameter of an operation that looks like a misspelt option."""
        for pair in pairs_of(operation.params):
            hint = suggest(pair.name, OPERATION_OPTIONS) if pair.name else ""
            if hint:
                message = f"{item.id} {operation.name}: '{pair.name}' is not an option, so it is passed to the agent"
                self.verifier.warning(item, "unknown-option", message, pair.name, hint)

    def _check_options(
        self,
        item: Object,
        pairs: Iterable[NvPair],
        lookup: Lookup,
        known: tuple[Option, ...] = (),
        within: str = "",
    ) -> None:
        """Check values against their options. If `known` is given, warn about names that are not in it."""
        where = f"{item.id} {within}".strip()
        for pair in pairs:
            option = lookup(pair.name)
            if option is None:
                if known and pair.name:
                    hint = suggest(pair.name, (o.name for o in known))
                    message = f"{where}: unknown option '{pair.name}'"
                    is_misspelt = isinstance(item, Properties) and bool(hint)
                    tell = self.verifier.objection if is_misspelt else self.verifier.warning
                    tell(item, "unknown-option", message, pair.name, hint)
                continue
            if option.deprecated:
                message = f"{where}: '{pair.name}' is deprecated"
                self.verifier.warning(item, "deprecated", message, pair.name, option.deprecated)
            if pair.value is None and pair.id_ref is None:
                message = f"{where}: {pair.name} has no value"
                self.verifier.objection(item, "missing-value", message, pair.name, f"{pair.name}=…")
            objection = option.objection(pair.value) if pair.value is not None else None
            if objection is not None:
                message = f"{where}: {pair.name}={pair.value}, but {pair.name} {objection}"
                hint = suggest(pair.value or "", option.values)
                self.verifier.error(item, "bad-value", message, pair.value or pair.name, hint)

    def _check_container(self, collective: Group | Clone | Bundle) -> None:
        self._check_options(collective, pairs_of(collective.meta), meta_attribute, META_ATTRIBUTES)
        if isinstance(collective, Bundle):
            check_bundle(self.verifier, collective)
        if isinstance(collective, Clone):
            self._check_copies(collective)
        self._check_misplaced(collective)
        members = children_of(collective)
        if isinstance(collective, Group) and not members:
            self.verifier.error(collective, "empty-group", f"the group {collective.id} is empty", hint="delete it")
        for member in members:
            self._check_member(collective, member)
        if len(set(members)) < len(members):
            self.verifier.error(collective, "duplicate-member", f"{collective.id} lists a member twice")

    def _check_misplaced(self, collective: Group | Clone | Bundle) -> None:
        """Warn about options in `params`, where they are parameters of the resources inside."""
        for pair in pairs_of(collective.params):
            if pair.name and meta_attribute(pair.name) is not None:
                message = f"{collective.id}: {pair.name} has no effect in params"
                self.verifier.warning(
                    collective, "misplaced-option", message, pair.name, f"meta {pair.name}={pair.value}"
                )

    def _check_copies(self, clone: Clone) -> None:
        """Check the numbers of copies, and that the agents support them: only OCF agents can be unique or promoted."""
        for pair in pairs_of(clone.meta):
            option = meta_attribute(pair.name)
            if option is not None and option.name in _COUNTS and (pair.value or "").startswith("-"):
                message = f"{clone.id}: {pair.name}={pair.value}, but the number of copies cannot be negative"
                self.verifier.objection(clone, "bad-value", message, pair.value or "")
        inner = self.verifier.objects.get(clone.child)
        members = children_of(inner) if isinstance(inner, Group) else (clone.child,)
        is_unique = parse_boolean(value_of(clone.meta, "globally-unique") or "") is True
        if self.verifier.may_be_promoted(clone.id):
            wanted = "be promotable"
        elif is_unique:
            wanted = "have globally unique instances"
        else:
            return
        for member in members:
            child = self.verifier.objects.get(member)
            agent = getattr(child, "agent", None)
            if agent is not None and agent.standard not in ("ocf", ""):
                message = f"{clone.id}: '{member}' has an agent of the class {agent.standard}, which cannot {wanted}"
                self.verifier.objection(clone, "not-ocf", message, clone.child)

    def _check_member(self, collective: Group | Clone | Bundle, member: str) -> None:
        child = self.verifier.objects.get(member)
        allowed = Primitive | Group if isinstance(collective, Clone) else Primitive
        if child is None:
            self.verifier.unknown_resource(collective, member)
        elif not isinstance(child, allowed):
            wanted = "a primitive or group" if isinstance(collective, Clone) else "a primitive"
            self.verifier.error(collective, "bad-member", f"{collective.id}: '{member}' is not {wanted}", member)
        elif isinstance(collective, Group) and getattr(child, "agent", None) == REMOTE:
            message = f"{collective.id}: '{member}' connects to a remote node, so it cannot be in a group"
            self.verifier.error(collective, "remote-resource", message, member)
        owner = self.verifier.parent_of(member)
        if owner != collective.id:
            message = f"'{member}' is in both '{owner}' and '{collective.id}'"
            self.verifier.error(collective, "child-in-use", message, member)

    def _check_properties(self, properties: Properties) -> None:
        if properties.kind not in KNOWN:
            self.verifier.error(
                properties, "bad-kind", f"{properties.id}: '{properties.kind}' is not a valid kind of property set"
            )
            return
        lookup, known = KNOWN[properties.kind]
        self._check_options(properties, properties.set.pairs, lookup, known if is_closed(properties) else ())
        if properties.kind == PROPERTY and not properties.set.rules:
            self._check_other_names(properties)

    def _check_other_names(self, holder: Properties) -> None:
        """Warn if a property has another value under a name that wins."""
        values = properties(self.verifier.cib).values
        for pair in holder.set.pairs:
            winner, value = values.name_in_use(pair.name), values.given(pair.name)
            if winner not in (None, pair.name) and pair.value not in (None, value):
                message = f"{pair.name}={pair.value} has no effect: {winner}={value} is the same property, and wins"
                self.verifier.warning(holder, "two-names", message, pair.name, "remove one of the two")
