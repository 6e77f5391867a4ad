"""Checks a complete configuration: references, options, scores, times, and likely mistakes."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable
from typing import Final

from hashelld.cib.document import PROPERTY, Cib, Object, Properties
from hashelld.cib.lang.attributes import OPERATION_OPTIONS
from hashelld.cib.lang.diagnostic import Diagnostic, suggest
from hashelld.cib.lang.mistakes import KNOWN, is_closed
from hashelld.cib.properties import properties
from hashelld.cib.references import children_of, references_in, sections_of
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
from hashelld.cib.verify.findings import REMOTE, Findings
from hashelld.cib.verify.ids import check_ids
from hashelld.cib.verify.orders import check_order_loops
from hashelld.cib.verify.rules import check_rules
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


def verify(cib: Cib) -> list[Diagnostic]:
    """Find everything that is wrong or doubtful, in the order of the configuration. Errors prevent a commit."""
    checks = _Checks(Findings(cib))
    for found in cib.objects:
        checks.check(found)
    check_ids(checks.findings)
    check_fencing(checks.findings)
    check_order_loops(checks.findings)
    check_contradictions(checks.findings)
    return checks.findings.found


class _Checks:
    """Checks the objects of a configuration one after another."""

    __slots__ = ("_members", "findings")

    def __init__(self, findings: Findings) -> None:
        self.findings = findings
        self._members: dict[str, str] = {}

    def check(self, found: Object) -> None:
        """Run all checks for an object."""
        is_legal = is_account(found.id) if isinstance(found, AclTarget) else is_id(found.id)
        if not isinstance(found, Node | Unmodelled) and not is_legal:
            self.findings.error(found, "bad-id", f"'{found.id}' is not a valid id", hint="use letters, digits, _ . -")
        self._check_sets(found)
        self._check_unknown(found)
        for part, name in references_in(found):
            self.findings.check_reference(found, part, name)
        match found:
            case Node():
                self._check_options(found, pairs_of(found.attributes), node_attribute)
                self._check_utilization(found)
            case Primitive() | Template():
                self._check_primitive(found)
            case Group() | Clone() | Bundle():
                self._check_container(found)
            case Location() | Colocation() | Order() | TicketConstraint():
                check_constraint(self.findings, found)
            case Properties():
                self._check_properties(found)
            case _:
                self._check_administration(found)

    def _check_administration(self, found: Object) -> None:
        match found:
            case Tag():
                check_tag(self.findings, found)
            case Topology():
                check_topology(self.findings, found)
            case Alert():
                check_alert(self.findings, found)
            case AclRole():
                check_role(self.findings, found)
            case AclTarget():
                check_acl_target(self.findings, found)
            case _:
                pass

    def _check_sets(self, found: Object) -> None:
        for section in sections_of(found):
            for attribute_set in section.sets:
                score = attribute_set.score
                if score is not None and parse_score(score) is None:
                    message = f"{found.id}: '{score}' is not a score"
                    self.findings.error(found, "bad-score", message, f"{score}:", "use a whole number or inf")
                check_rules(self.findings, found, attribute_set.rules)

    def _check_unknown(self, found: Object) -> None:
        """Object to XML that the model does not know. It is kept, but has no effect."""
        if isinstance(found, Unmodelled) and found.section in ("resources", "constraints"):
            tag = _TAG.match(found.xml)
            message = f"<{tag[1] if tag else found.id}> among the {found.section} is unknown and would have no effect"
            self.findings.objection(found, "unknown-xml", message)
        unknown = getattr(found, "unknown", None)
        if isinstance(unknown, Unknown):
            tags = (tag[1] for child in unknown.children if (tag := _TAG.match(child)) is not None)
            for name in (*(name for name, _ in unknown.attributes), *tags):
                message = f"{found.id}: '{name}' is unknown and would have no effect"
                self.findings.objection(found, "unknown-xml", message, name)

    def _check_utilization(self, found: Node | Primitive | Template) -> None:
        for pair in pairs_of(found.utilization):
            if pair.id_ref is None and _WHOLE.match(pair.value or "") is None:
                message = f"{found.id}: {pair.name}={pair.value or ''}, but utilization expects a whole number"
                self.findings.objection(found, "bad-value", message, pair.value or pair.name)

    def _check_primitive(self, found: Primitive | Template) -> None:
        self._check_options(found, pairs_of(found.meta), meta_attribute, META_ATTRIBUTES)
        if isinstance(found, Primitive):
            objects = self.findings.objects
            if found.template is not None and not isinstance(objects.get(found.template), Template):
                known = (o.id for o in self.findings.cib.objects if isinstance(o, Template))
                message = f"{found.id}: no resource template '{found.template}'"
                hint = suggest(found.template, known)
                self.findings.error(found, "unknown-template", message, found.template, hint)
            elif found.agent is None and found.template is None:
                self.findings.error(found, "no-agent", f"{found.id} has no agent")
        self._check_operations(found)
        self._check_utilization(found)

    def _check_operations(self, found: Primitive | Template) -> None:
        seen: dict[tuple[str, int], Operation] = {}
        for operation in found.operations:
            if operation.id_ref is not None:
                continue
            self._check_options(found, operation.options, operation_attribute, OPERATION_ATTRIBUTES, operation.name)
            interval = operation.interval_ms
            written = operation.option("interval") or "0"
            self._check_misspelt(found, operation)
            if operation.name == "monitor" and parse_duration(written) == 0:
                message = f"{found.id}: a monitor with interval {written} never runs"
                hint = "set an interval, for example 10s"
                self.findings.warning(found, "idle-monitor", message, "monitor", hint)
            elif operation.name in ("start", "stop", "promote", "demote") and interval:
                message = f"{found.id}: {operation.name} cannot recur, so its interval must be 0"
                self.findings.warning(found, "bad-interval", message, f"interval={written}")
            key = (operation.name, interval)
            if key in seen:
                message = f"{found.id}: two {operation.name} operations with the same interval {written}"
                hint = "use different intervals" if interval else "remove one"
                self.findings.warning(found, "equal-intervals", message, f"interval={written}", hint)
            seen[key] = operation

    def _check_misspelt(self, found: Object, operation: Operation) -> None:
        """Warn about a parameter of an operation that looks like a misspelt option."""
        for pair in pairs_of(operation.params):
            hint = suggest(pair.name, OPERATION_OPTIONS) if pair.name else ""
            if hint:
                message = f"{found.id} {operation.name}: '{pair.name}' is not an option, so it is passed to the agent"
                self.findings.warning(found, "unknown-option", message, pair.name, hint)

    def _check_options(
        self,
        found: Object,
        pairs: Iterable[NvPair],
        lookup: Lookup,
        known: tuple[Option, ...] = (),
        within: str = "",
    ) -> None:
        """Check values against their options. If `known` is given, warn about names that are not in it."""
        where = f"{found.id} {within}".strip()
        for pair in pairs:
            option = lookup(pair.name)
            if option is None:
                if known and pair.name:
                    hint = suggest(pair.name, (o.name for o in known))
                    message = f"{where}: unknown option '{pair.name}'"
                    is_misspelt = isinstance(found, Properties) and bool(hint)
                    tell = self.findings.objection if is_misspelt else self.findings.warning
                    tell(found, "unknown-option", message, pair.name, hint)
                continue
            if option.deprecated:
                message = f"{where}: '{pair.name}' is deprecated"
                self.findings.warning(found, "deprecated", message, pair.name, option.deprecated)
            if pair.value is None and pair.id_ref is None:
                message = f"{where}: {pair.name} has no value"
                self.findings.objection(found, "missing-value", message, pair.name, f"{pair.name}=…")
            objection = option.objection(pair.value) if pair.value is not None else None
            if objection is not None:
                message = f"{where}: {pair.name}={pair.value}, but {pair.name} {objection}"
                hint = suggest(pair.value or "", option.values)
                self.findings.error(found, "bad-value", message, pair.value or pair.name, hint)

    def _check_container(self, found: Group | Clone | Bundle) -> None:
        self._check_options(found, pairs_of(found.meta), meta_attribute, META_ATTRIBUTES)
        if isinstance(found, Bundle):
            check_bundle(self.findings, found)
        if isinstance(found, Clone):
            self._check_copies(found)
        self._check_misplaced(found)
        members = children_of(found)
        if isinstance(found, Group) and not members:
            self.findings.error(found, "empty-group", f"the group {found.id} is empty", hint="delete it")
        for member in members:
            self._check_member(found, member)
        if len(set(members)) < len(members):
            self.findings.error(found, "duplicate-member", f"{found.id} lists a member twice")

    def _check_misplaced(self, found: Group | Clone | Bundle) -> None:
        """Warn about options in `params`, where they are parameters of the resources inside."""
        for pair in pairs_of(found.params):
            if pair.name and meta_attribute(pair.name) is not None:
                message = f"{found.id}: {pair.name} has no effect in params"
                self.findings.warning(found, "misplaced-option", message, pair.name, f"meta {pair.name}={pair.value}")

    def _check_copies(self, found: Clone) -> None:
        """Check the numbers of copies, and that the agents support them: only OCF agents can be unique or promoted."""
        for pair in pairs_of(found.meta):
            option = meta_attribute(pair.name)
            if option is not None and option.name in _COUNTS and (pair.value or "").startswith("-"):
                message = f"{found.id}: {pair.name}={pair.value}, but the number of copies cannot be negative"
                self.findings.objection(found, "bad-value", message, pair.value or "")
        inner = self.findings.objects.get(found.child)
        members = children_of(inner) if isinstance(inner, Group) else (found.child,)
        is_unique = parse_boolean(value_of(found.meta, "globally-unique") or "") is True
        wanted = "be promotable" if self.findings.may_be_promoted(found.id) else "have globally unique instances"
        for member in members if is_unique or wanted == "be promotable" else ():
            child = self.findings.objects.get(member)
            agent = getattr(child, "agent", None)
            if agent is not None and agent.standard not in ("ocf", ""):
                message = f"{found.id}: '{member}' has an agent of the class {agent.standard}, which cannot {wanted}"
                self.findings.objection(found, "not-ocf", message, found.child)

    def _check_member(self, found: Group | Clone | Bundle, member: str) -> None:
        child = self.findings.objects.get(member)
        allowed = Primitive | Group if isinstance(found, Clone) else Primitive
        if child is None:
            self.findings.unknown_resource(found, member)
        elif not isinstance(child, allowed):
            wanted = "a primitive or group" if isinstance(found, Clone) else "a primitive"
            self.findings.error(found, "bad-member", f"{found.id}: '{member}' is not {wanted}", member)
        elif isinstance(found, Group) and getattr(child, "agent", None) == REMOTE:
            message = f"{found.id}: '{member}' connects to a remote node, so it cannot be in a group"
            self.findings.error(found, "remote-resource", message, member)
        owner = self._members.setdefault(member, found.id)
        if owner != found.id:
            message = f"'{member}' is in both '{owner}' and '{found.id}'"
            self.findings.error(found, "child-in-use", message, member)

    def _check_properties(self, found: Properties) -> None:
        if found.kind not in KNOWN:
            self.findings.error(found, "bad-kind", f"{found.id}: '{found.kind}' is not a valid kind of property set")
            return
        lookup, known = KNOWN[found.kind]
        self._check_options(found, found.set.pairs, lookup, known if is_closed(found) else ())
        if found.kind == PROPERTY and not found.set.rules:
            self._check_other_names(found)

    def _check_other_names(self, holder: Properties) -> None:
        """Warn if a property has another value under a name that wins."""
        values = properties(self.findings.cib).values
        for pair in holder.set.pairs:
            winner, value = values.name_in_use(pair.name), values.given(pair.name)
            if winner not in (None, pair.name) and pair.value not in (None, value):
                message = f"{pair.name}={pair.value} has no effect: {winner}={value} is the same property, and wins"
                self.findings.warning(holder, "two-names", message, pair.name, "remove one of the two")
