"""Values of resources: `pcs resource update`, `meta`, `utilization`, and the same for fencing devices."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from typing import Final

from msgspec.structs import replace

from hashell.compat.pcs.job import AnyResource, Changed, Job, Shown, is_device, resource_in
from hashell.compat.pcs.line import joined, pairs, parts
from hashell.compat.pcs.refusal import PcsRefused, PcsUsage
from hashell.compat.pcs.resources import actions, agents
from hashell.configuration.monitors import LEVEL, MONITOR, ROLES, Options
from hashelld.cib.document import Cib, Object
from hashelld.cib.edit import Delete, Put, apply
from hashelld.model.administration import Alert
from hashelld.model.agents.metadata import Metadata
from hashelld.model.options import newer_role
from hashelld.model.resource import AttributeSet, Group, Operation, Primitive, Tag, pairs_of, value_of, with_value


_WHOLE: Final = re.compile(r"-?\d+\Z")


def with_values(sets: tuple[AttributeSet, ...], values: Mapping[str, str]) -> tuple[AttributeSet, ...]:
    """The sets with these values; an empty one is removed."""
    for name, value in values.items():
        sets = with_value(sets, name, value or None)
    return sets


def put(cib: Cib, item: Object) -> Cib:
    """The configuration with this object in the place of the old one."""
    return apply(cib, (Put(item),))


def without(job: Job, kind: type[Alert | Tag], word: str) -> Changed:
    """`alert remove ALERT…` and `tag remove TAG…`."""
    if not job.words:
        raise PcsUsage
    absent = [f"{word} '{name}' does not exist" for name in job.words if not isinstance(job.cib.find(name), kind)]
    if absent:
        raise PcsRefused(*absent)
    return Changed(apply(job.cib, tuple(Delete(name) for name in dict.fromkeys(job.words))))


def update(job: Job) -> Changed:
    """`resource update ID NAME=VALUE… op … meta …`, and `stonith update …`."""
    if len(job.words) < 2:
        raise PcsUsage
    name, *rest = job.words
    given = parts(rest, ("op", "meta"), "params")
    params, meta = pairs(joined(given, "params")), pairs(joined(given, "meta"))
    found = resource_in(job.cib, name)
    if found is None:
        raise PcsRefused(f"Unable to find resource: {name}")
    if isinstance(found, Group):
        raise PcsRefused(f"Unable to find resource: {name} (it is a group: use 'pcs resource meta')")
    if not isinstance(found, Primitive):
        if "op" in given:
            raise PcsRefused("op settings must be changed on base resource, not the clone")
        # What is given for a clone or a bundle are its meta attributes.
        return Changed(put(job.cib, replace(found, meta=with_values(found.meta, {**params, **meta}))))
    kind = "stonith" if is_device(found) else "resource"
    known = None
    if found.agent is not None and params:
        known, _ = agents.described(job, found.agent) if job.is_forced else (job.agents.metadata(found.agent), ())
        set_ = {name: value for name, value in params.items() if value}
        agents.check_parameters(job, known, set_, kind, is_new=False)
        emptied = [name for name, value in params.items() if not value]
        _refuse_emptied(job, known, found, emptied, kind)
    typed = (
        actions.check(actions.typed(given["op"], may_be_bare=not job.is_own), None, is_forced=job.is_forced)
        if "op" in given
        else []
    )
    changed = replace(
        found,
        params=with_values(found.params, params),
        meta=with_values(found.meta, meta),
        operations=_operations(job, found, typed),
    )
    return Changed(put(job.cib, changed), agents.validated(job, changed, known))


def _refuse_emptied(job: Job, known: Metadata | None, primitive: Primitive, emptied: list[str], kind: str) -> None:
    """A required parameter can be changed, but not taken out."""
    if known is None or not emptied or job.is_forced:
        return
    left = {pair.name: pair.value or "" for one in primitive.params for pair in one.pairs if pair.name not in emptied}
    needed = [one for one in agents.missing(known, left, is_fencing=kind == "stonith") if one in emptied]
    if needed:
        raise PcsRefused(*(f"required {kind} option '{one}' is missing, use --force to override" for one in needed))


def _operations(job: Job, primitive: Primitive, typed: list[Options]) -> tuple[Operation, ...]:
    """The operations; each typed one takes the place of the first of its name (and of its role, if it has one)."""
    operations = list(primitive.operations)
    for one in typed:
        at = _place(operations, one, is_own=job.is_own)
        others = [other for i, other in enumerate(operations) if i != at]
        taken = [actions.id_of(primitive.id, other) for other in others]
        made = actions.operation(primitive.id, one, taken)
        if job.is_own and at is not None:
            made = _merged(operations[at], one)
        _refuse_equal(primitive, others, made)
        if at is None:
            operations.append(made)
        else:
            operations[at] = made
    return tuple(operations)


def _merged(old: Operation, typed: Options) -> Operation:
    made = actions.operation("", {"name": old.name, **{one.name: one.value or "" for one in old.options}, **typed})
    level = {LEVEL: typed[LEVEL]} if LEVEL in typed else {}
    return replace(old, options=made.options, params=with_values(old.params, level))


def _place(operations: list[Operation], wanted: Options, *, is_own: bool) -> int | None:
    same = [at for at, one in enumerate(operations) if one.name == wanted["name"]]
    if wanted["name"] == MONITOR:
        role = wanted.get("role", "Started")
        roles = {at: operations[at].option("role") or "Started" for at in same}
        same = [at for at in same if roles[at] == role]
        if is_own and not same:
            same = [at for at in roles if _monitored_role(roles[at]) == _monitored_role(role)]
    return same[0] if same else None


def _monitored_role(role: str) -> str:
    return "Unpromoted" if role == "Started" else newer_role(role)


def meta(job: Job) -> Changed:
    """`resource meta ID NAME=VALUE…`."""
    if len(job.words) < 2:
        raise PcsUsage
    name, *rest = job.words
    found = resource_in(job.cib, name)
    if found is None:
        raise PcsRefused(f"unable to find a resource/clone/group: {name}")
    return Changed(put(job.cib, replace(found, meta=with_values(found.meta, pairs(rest)))))


def utilization(job: Job) -> Changed | Shown:
    """`resource utilization [ID [NAME=NUMBER…]]`."""
    if len(job.words) < 2:
        return shown_utilization(job)
    name, *rest = job.words
    found = job.cib.find(name)
    if not isinstance(found, Primitive):
        raise PcsRefused(f"Unable to find a resource: {name}")
    return Changed(put(job.cib, replace(found, utilization=with_values(found.utilization, numbers(rest)))))


def shown_utilization(job: Job) -> Shown:
    """`resource utilization` without values."""
    lines = ["Resource Utilization:"]
    for one in job.cib.resources:
        if isinstance(one, Primitive) and one.utilization and (not job.words or one.id in job.words):
            values = " ".join(f"{pair.name}={pair.value}" for pair in pairs_of(one.utilization))
            lines.append(f" {one.id}: {values}")
    return Shown("\n".join(lines))


def numbers(words: list[str]) -> dict[str, str]:
    """NAME=NUMBER words."""
    values = pairs(words)
    for name, value in values.items():
        if value and _WHOLE.match(value) is None:
            raise PcsRefused(f"Value of utilization attribute must be integer: '{name}={value}'")
    return values


def operation_add(job: Job) -> Changed:
    """`resource op add ID ACTION NAME=VALUE…`."""
    if len(job.words) < 2:
        raise PcsUsage
    name, action, *rest = job.words
    found = job.cib.find(name)
    if not isinstance(found, Primitive):
        raise PcsRefused(f"Unable to find resource: {name}")
    if "=" in action:
        raise PcsRefused(f"{action} does not appear to be a valid operation action")
    wanted = actions.check([pairs((*rest, f"name={action}"))], None, is_forced=job.is_forced)[0]
    taken = [actions.id_of(name, one) for one in found.operations]
    made = actions.operation(name, wanted, taken)
    _refuse_second(job, found, made)
    return Changed(put(job.cib, replace(found, operations=(*found.operations, made))))


def _refuse_equal(primitive: Primitive, others: Iterable[Operation], made: Operation) -> None:
    """Two operations of the same name cannot have the same interval."""
    equal = [one for one in others if (one.name, one.interval_ms) == (made.name, made.interval_ms)]
    if equal:
        listed = "\n".join(_described(one) for one in equal)
        interval = equal[0].option("interval")
        raise PcsRefused(
            f"operation {made.name} with interval {interval} already specified for {primitive.id}:\n{listed}"
        )


def _refuse_second(job: Job, primitive: Primitive, made: Operation) -> None:
    _refuse_equal(primitive, primitive.operations, made)
    same = [one for one in primitive.operations if _purpose(one) == _purpose(made)]
    if same and not job.is_forced:
        listed = "\n".join(_described(one) for one in same)
        raise PcsRefused(
            f"operation {made.name} already specified for {primitive.id}, use --force to override:\n{listed}"
        )


def _purpose(operation: Operation) -> tuple[str | None, ...]:
    """Monitors are not the same if they differ in their role or in how deep they check."""
    if operation.name != MONITOR:
        return (operation.name,)
    role = (operation.option("role") or "Started").lower()
    return operation.name, ROLES.get(role), value_of(operation.params, LEVEL)


def _described(operation: Operation) -> str:
    options = " ".join(f"{pair.name}={pair.value}" for pair in operation.options)
    return f"{operation.name} {options} ({operation.id or ''})"


def operation_remove(job: Job) -> Changed:
    """`resource op remove OPERATION`, or `… ID ACTION NAME=VALUE…`."""
    if not job.words:
        raise PcsUsage
    if len(job.words) == 1:
        owned = actions.owner_of(job.cib, job.words[0])
        if owned is None:
            raise PcsRefused(f"unable to find operation id: {job.words[0]}")
        found, gone = owned[0], [owned[1]]
    else:
        name, action, *rest = job.words
        resource = job.cib.find(name)
        if not isinstance(resource, Primitive):
            raise PcsRefused(f"Unable to find resource: {name}")
        found, wanted = resource, pairs(rest)
        gone = [one for one in found.operations if one.name == action and _has(one, wanted)]
        if not gone:
            raise PcsRefused("Unable to find operation matching: " + " ".join(job.words[1:]))
    kept = tuple(one for one in found.operations if one not in gone)
    return Changed(put(job.cib, replace(found, operations=kept)))


def _has(operation: Operation, wanted: Mapping[str, str]) -> bool:
    known = {one.name: one.value for one in (*operation.options, *pairs_of(operation.params))}
    return all(known.get(name) == value for name, value in wanted.items())


def members(cib: Cib, resource: AnyResource) -> list[Primitive]:
    """The primitives in a resource, or the resource itself."""
    match resource:
        case Primitive():
            return [resource]
        case Group():
            return [one for name in resource.members if isinstance(one := cib.find(name), Primitive)]
        case _:
            child = resource_in(cib, resource.child or "")
            return [] if child is None else members(cib, child)
