"""Resolves attribute sets to names and values. It follows references, applies rules and scores, and adds defaults.

If several sets have the same name, the set with the highest score wins; with equal scores, the last one. So pass a
primitive's own sets after those of its template: `resolve((*template.params, *primitive.params))`.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Final

from hashelld.cib.attribute_sets import AttributeSets
from hashelld.cib.document import Cib
from hashelld.cib.properties import properties
from hashelld.cib.references import (
    META_SUFFIX,
    PARAMS_SUFFIX,
    UTILIZATION_SUFFIX,
)
from hashelld.model.resource import AttributeSet, Operation, Primitive, Template
from hashelld.model.rule import DateTest, Rule
from hashelld.policy.rules import Facts, holds, next_change_ms


__all__ = ["META_SUFFIX", "PARAMS_SUFFIX", "UTILIZATION_SUFFIX", "Attributes", "has_date"]

_PLAIN_ROLES: Final = frozenset({"", "started", "unpromoted", "slave"})


class Attributes:
    """The attributes of a configuration at one moment.

    `wake_ms` is the earliest time at which a date in one of the evaluated rules may change them; None means never.
    """

    __slots__ = (
        "_defaults",
        "_judged",
        "_plain",
        "_sets",
        "_templates",
        "action_timeout_ms",
        "has_own_timeouts",
        "new_names",
        "now_ms",
        "wake_ms",
    )

    def __init__(self, cib: Cib, now_ms: int = 0, *, is_own: bool = False) -> None:
        self.now_ms = now_ms
        self.wake_ms: int | None = None
        self.action_timeout_ms = properties(cib).action_timeout_ms
        """The timeout of operations without op_defaults. Old configurations set it as a cluster property."""
        self.has_own_timeouts = is_own and not properties(cib).has_action_timeout
        """Have units and agents a default timeout of their own? Only on hashelld (`is_own`)."""
        self.new_names = properties(cib).values.new_names
        self._sets = AttributeSets(cib)
        self._templates = {o.id: o for o in cib.objects if isinstance(o, Template)}
        self._defaults: dict[str, tuple[tuple[AttributeSet, ...], dict[str, str] | None]] = {}
        # The keys are identities, because the sets live as long as their document.
        self._plain: dict[int, tuple[tuple[AttributeSet, ...], dict[str, str]]] = {}
        self._judged: dict[int, Rule] = {}

    @property
    def rules(self) -> Mapping[str, Rule]:
        """Every rule of the configuration that has an id."""
        return self._sets.index.rules

    @property
    def judged(self) -> tuple[Rule, ...]:
        """The rules that were evaluated so far."""
        return tuple(self._judged.values())

    def has_dates_or_references(self, apart_from: Iterable[Rule]) -> bool:
        """Has a value that was read so far depended on a part of another object, or on the time through other rules?"""
        excused = set(map(id, apart_from))
        if self._sets.has_followed or any(map(_has_reference, self.judged)):
            return True
        return any(has_date(rule) for rule in self.judged if id(rule) not in excused)

    def holds(self, rule: Rule, facts: Facts) -> bool:
        """Is a rule of this configuration true? Its dates are taken into account in `wake_ms`."""
        named = self.rules if _has_reference(rule) else {}
        if id(rule) not in self._judged:
            self._judged[id(rule)] = rule
            change = next_change_ms(rule, self.now_ms, named)
            if change is not None and (self.wake_ms is None or change < self.wake_ms):
                self.wake_ms = change
        return holds(rule, facts, named)

    def resolve(
        self, sets: tuple[AttributeSet, ...], facts: Facts | None = None, *, kind: str = PARAMS_SUFFIX
    ) -> dict[str, str]:
        """Names and values of several sets. A set with rules counts only if they are true for the facts.

        `kind` (`META_SUFFIX`…) selects the set when a reference names an object instead of one of its sets.
        """
        if not sets:
            return {}
        known = self._plain.get(id(sets))
        if known is not None and known[0] is sets:
            return known[1].copy()
        chosen = self._sets.in_order(sets, kind)
        if any(found.rules for found in chosen):
            return self._merge(chosen, facts)
        merged = self._sets.merge(chosen)
        self._plain[id(sets)] = sets, merged
        return merged.copy()

    def is_conditional(self, sets: tuple[AttributeSet, ...], *, kind: str = PARAMS_SUFFIX) -> bool:
        """Do the values depend on the facts, because a set has rules?"""
        return any(found is not None and found.rules for found in (self._sets.referred(each, kind) for each in sets))

    def cluster(self, kind: str, facts: Facts | None = None) -> dict[str, str]:
        """All cluster properties, resource defaults or operation defaults."""
        return dict(self.defaults(kind, facts))

    def defaults(self, kind: str, facts: Facts | None = None) -> Mapping[str, str]:
        """Like `cluster`, but shared: do not change the result."""
        known = self._defaults.get(kind)
        if known is None:
            known = self._defaults[kind] = self._gather(kind)
        sets, merged = known
        return self._merge(sets, facts) if merged is None else merged

    def operations(self, owner: Primitive | Template) -> tuple[Operation, ...]:
        """The operations of a primitive or template, with references resolved.

        A primitive also has its template's operations, except those that it defines itself with the same name and role.
        """
        own = self._own_operations(owner)
        template = self._templates.get(owner.template) if isinstance(owner, Primitive) and owner.template else None
        if template is None:
            return own
        taken = {_operation_key(operation) for operation in own}
        return (*own, *(o for o in self._own_operations(template) if _operation_key(o) not in taken))

    def _own_operations(self, owner: Primitive | Template) -> tuple[Operation, ...]:
        written = owner.operations
        if isinstance(owner, Primitive) and owner.operations_ref is not None:
            written = (*self._sets.index.operation_lists.get(owner.operations_ref, ()), *written)
        if not any(operation.id_ref for operation in written):
            return written
        known = self._sets.index.operations
        followed = (o if o.id_ref is None else known.get(o.id_ref) for o in written)
        return tuple(operation for operation in followed if operation is not None)

    def _gather(self, kind: str) -> tuple[tuple[AttributeSet, ...], dict[str, str] | None]:
        """The default sets of a kind, highest priority first, and their merged values (None if a set has rules)."""
        sets = self._sets.cluster_wide(kind)
        return sets, None if any(each.rules for each in sets) else self._merge(sets, None)

    def _merge(self, chosen: Iterable[AttributeSet], facts: Facts | None) -> dict[str, str]:
        return self._sets.merge(each for each in chosen if not each.rules or self._applies(each, facts))

    def _applies(self, conditional: AttributeSet, facts: Facts | None) -> bool:
        known = Facts(self.now_ms) if facts is None else facts
        return all(self.holds(rule, known) for rule in conditional.rules)


def _operation_key(operation: Operation) -> tuple[str, str]:
    role = (operation.option("role") or "").lower()
    return operation.name, "" if role in _PLAIN_ROLES else role


def has_date(rule: Rule) -> bool:
    """Does a rule depend on the time? References are not followed."""
    return any(isinstance(c, DateTest) or (isinstance(c, Rule) and has_date(c)) for c in rule.conditions)


def _has_reference(rule: Rule) -> bool:
    return rule.id_ref is not None or any(isinstance(c, Rule) and _has_reference(c) for c in rule.conditions)
