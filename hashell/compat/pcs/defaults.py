"""`pcs resource defaults` and `resource op defaults`: sets of values, some with rules."""

from __future__ import annotations

from typing import Final

import msgspec
from msgspec.structs import replace

from hashell.compat.pcs.constraints import rules
from hashell.compat.pcs.constraints.show_rules import described
from hashell.compat.pcs.job import Changed, Job, Shown, check_new_id, free_id
from hashell.compat.pcs.line import joined, pairs, parts
from hashell.compat.pcs.refusal import PcsRefused, PcsUsage
from hashell.compat.pcs.resources.values import with_values
from hashell.planning.expiry import remark
from hashelld.cib.document import OP_DEFAULTS, RSC_DEFAULTS, Cib, Properties
from hashelld.cib.edit import Delete, Put, apply
from hashelld.model.resource import AttributeSet, NvPair
from hashelld.model.rule import AttributeTest, Condition, OperationTest, Rule
from hashelld.model.wording import by_count


_NAMES: Final = {RSC_DEFAULTS: "rsc_defaults-meta_attributes", OP_DEFAULTS: "op_defaults-meta_attributes"}


def _sets(cib: Cib, kind: str) -> list[Properties]:
    return [one for one in cib.objects if isinstance(one, Properties) and one.kind == kind]


def _update(job: Job, kind: str) -> Changed:
    """`defaults update NAME=VALUE…`: the only set, or the first one."""
    values = pairs(job.words)
    if not values:
        return Changed(job.cib)
    found = _sets(job.cib, kind)
    if found:
        return Changed(_put(job.cib, found[0], values))
    kept = {name: value for name, value in values.items() if value}
    if not kept:
        return Changed(job.cib)
    return Changed(_put(job.cib, Properties(id=free_id(job.cib, _NAMES[kind]), kind=kind), kept))


def _put(cib: Cib, properties: Properties, values: dict[str, str]) -> Cib:
    changed = with_values((properties.set,), values)
    return apply(cib, (Put(replace(properties, set=changed[0] if changed else AttributeSet())),))


def _create(job: Job, kind: str) -> Changed:
    """`defaults set create [id=…] [score=…] meta NAME=VALUE… rule EXPRESSION`."""
    given = parts(job.words, ("meta", "rule"), "options")
    options, values = pairs(joined(given, "options")), pairs(joined(given, "meta"))
    unknown = [name for name in options if name not in ("id", "score")]
    if unknown:
        raise PcsRefused(f"invalid option '{unknown[0]}', allowed options are: 'id', 'score'")
    words = joined(given, "rule")
    rule = rules.parse(words) if words else None
    if rule is not None:
        _check(rule, kind)
        rule = replace(rule, score="INFINITY", operator=rule.operator or "and")
    wanted = options.get("id")
    name = check_new_id(job.cib, wanted, "id") if wanted else free_id(job.cib, _NAMES[kind])
    made = AttributeSet(
        pairs=tuple(NvPair(key, value) for key, value in values.items() if value),
        score=options.get("score"),
        rules=() if rule is None else (rule,),
    )
    return Changed(apply(job.cib, (Put(Properties(id=name, kind=kind, set=made)),)))


def _check(condition: Condition, kind: str) -> None:
    """Defaults of resources know neither node attributes nor operations."""
    if isinstance(condition, Rule):
        for one in condition.conditions:
            _check(one, kind)
    elif kind == RSC_DEFAULTS and isinstance(condition, AttributeTest | OperationTest):
        what = "op" if isinstance(condition, OperationTest) else condition.operation
        raise PcsRefused(f"Keyword '{what}' cannot be used in a rule in this command")


def _set_update(job: Job, kind: str) -> Changed:
    """`defaults set update ID meta NAME=VALUE…`."""
    if not job.words:
        raise PcsUsage
    found = next((one for one in _sets(job.cib, kind) if one.id == job.words[0]), None)
    if found is None:
        raise PcsRefused(_absent([job.words[0]]))
    values = pairs(word for word in job.words[1:] if word != "meta")
    return Changed(_put(job.cib, found, values))


def _set_remove(job: Job, kind: str) -> Changed:
    """`defaults set remove ID…`."""
    known = {one.id for one in _sets(job.cib, kind)}
    missing = [name for name in job.words if name not in known]
    if missing:
        raise PcsRefused(_absent(missing))
    return Changed(apply(job.cib, tuple(Delete(name) for name in dict.fromkeys(job.words))))


def _absent(names: list[str]) -> str:
    listed = ", ".join(f"'{name}'" for name in sorted(names))
    return f"Specified options {by_count(len(names), 'set')} {listed} {by_count(len(names), 'does', 'do')} not exist"


class Defaults(msgspec.Struct, frozen=True):
    """The commands for one kind of defaults."""

    kind: str

    def update(self, job: Job) -> Changed:
        """Set values in the usual set."""
        return _update(job, self.kind)

    def create(self, job: Job) -> Changed:
        """Create a set."""
        return _create(job, self.kind)

    def set_update(self, job: Job) -> Changed:
        """Change a set."""
        return _set_update(job, self.kind)

    def set_remove(self, job: Job) -> Changed:
        """Delete sets."""
        return _set_remove(job, self.kind)

    def listed(self, job: Job, now_ms: int | None) -> Shown:
        """List the sets. With the time, their rules say if they are not in effect."""
        found: list[str] = []
        for one in _sets(job.cib, self.kind):
            score = f" score={one.set.score}" if one.set.score else ""
            found.append(f"Meta Attrs{remark(one.set.rules, now_ms)}: {one.id}{score}")
            found += [f"  {pair.name}={pair.value}" for pair in one.set.pairs]
            for rule in one.set.rules:
                lines = described(rule, f"{one.id}-rule", has_ids=job.has("--full"), now_ms=now_ms)
                found += [f"  {line}" for line in lines]
        return Shown("\n".join(found or ["No defaults set"]))


RESOURCE: Final = Defaults(RSC_DEFAULTS)
OPERATION: Final = Defaults(OP_DEFAULTS)
