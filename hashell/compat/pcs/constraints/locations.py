"""`pcs constraint location` and `constraint rule`: preferences, with the ids that pcs gives them."""

from __future__ import annotations

import re
from itertools import count, takewhile
from typing import Final

from msgspec.structs import replace

from hashell.compat.pcs.constraints import rules
from hashell.compat.pcs.job import Changed, Job, as_id, check_new_id, free_id, resource_in
from hashell.compat.pcs.line import pairs
from hashell.compat.pcs.refusal import PcsRefused, PcsUsage
from hashell.configuration.monitors import ROLES
from hashelld.cib.document import Cib
from hashelld.cib.edit import Delete, Put, apply
from hashelld.cib.references import generated_id
from hashelld.model.constraint import Location
from hashelld.model.ids import ConstraintId, NodeId, ResourceId
from hashelld.model.resource import Bundle, Clone, Group
from hashelld.model.rule import Rule


INFINITY: Final = "INFINITY"
_SCORE: Final = re.compile(r"[+-]?(?:\d+|INFINITY)\Z")
_UNSUITABLE: Final = re.compile(r"[^\w.-]")
_DISCOVERY: Final = "resource-discovery"
_DISCOVERIES: Final = ("always", "never", "exclusive")
_OPTIONS: Final = ("id", "constraint-id", _DISCOVERY, "role", "score", "score-attribute")


def constrained(job: Job, name: str) -> ResourceId:
    """The resource of a constraint. Of one inside a clone, the clone must be named."""
    if resource_in(job.cib, name) is None:
        raise PcsRefused(f"Resource '{name}' does not exist")
    owner = job.cib.parent_of(name)
    if isinstance(owner, Group):
        owner = job.cib.parent_of(owner.id)
    if isinstance(owner, Clone | Bundle) and not job.is_forced:
        kind = type(owner).__name__.lower()
        raise PcsRefused(
            f"{name} is a {kind} resource, you should use the {kind} id: {owner.id} when adding constraints. "
            "Use --force to override."
        )
    return as_id(name)


def _target(job: Job, text: str) -> tuple[ResourceId | None, str | None]:
    """`web`, `%web`, `resource%web`, or `regexp%PATTERN`."""
    kind, percent, rest = text.partition("%")
    if not percent:
        return constrained(job, text), None
    if kind == "regexp":
        return None, rest
    if kind not in ("", "resource"):
        raise PcsRefused(f"'{kind}' is an invalid type of resource: use resource% or regexp%")
    return constrained(job, rest), None


def score_of(text: str) -> str:
    """A score as pcs takes it."""
    if _SCORE.match(text) is None:
        raise PcsRefused(f"invalid score '{text}', use integer or INFINITY or -INFINITY")
    return text


def role_of(text: str | None) -> str | None:
    """A role by today's name."""
    if text is None:
        return None
    role = ROLES.get(text.lower())
    if role is None:
        raise PcsRefused(f"invalid role value '{text}', allowed values are: 'Master', 'Promoted', 'Slave', 'Started', "
                         "'Stopped', 'Unpromoted'")  # fmt: skip
    return role


def location(job: Job) -> Changed:
    """`constraint location RESOURCE prefers|avoids NODE[=SCORE]…` and `… rule …`."""
    if len(job.words) < 3:
        raise PcsUsage
    name, verb, *nodes = job.words
    if verb == "rule":
        return _with_rule(job, name, nodes)
    if verb not in ("prefers", "avoids"):
        raise PcsUsage
    resource, pattern = _target(job, name)
    wanted: dict[str, str] = {}
    for word in nodes:
        node, equals, given = word.partition("=")
        if equals and node in _OPTIONS and job.cib.node(NodeId(node)) is None:
            raise PcsRefused(f"'{node}' is not a node: write NODE=SCORE, or use 'constraint location add'")
        score = score_of(given if equals else INFINITY)
        if verb == "avoids":
            score = score[1:] if score.startswith("-") else f"-{score.lstrip('+')}"
        wanted[node] = score
    cib = job.cib
    for node, score in wanted.items():
        cib = _without_same(cib, resource, pattern, node)
        base = _UNSUITABLE.sub("", resource or pattern or "")
        chosen = free_id(cib, f"location-{base}-{node}-{score.lstrip('+')}")
        cib = _put(cib, _made(chosen, resource, pattern, node, score))
    return Changed(cib)


def _made(
    name: str, resource: ResourceId | None, pattern: str | None, node: str, score: str, discovery: str | None = None
) -> Location:
    options = ((_DISCOVERY, discovery),) if discovery else ()
    return Location(
        id=ConstraintId(name), resource=resource, pattern=pattern, node=NodeId(node), score=score, options=options
    )


def _put(cib: Cib, location: Location) -> Cib:
    return apply(cib, (Put(location),))


def _without_same(cib: Cib, resource: ResourceId | None, pattern: str | None, node: str) -> Cib:
    same = [
        Delete(one.id)
        for one in cib.constraints
        if isinstance(one, Location) and (one.resource, one.pattern, one.node) == (resource, pattern, node)
    ]
    return apply(cib, tuple(same))


def add(job: Job) -> Changed:
    """`constraint location add ID RESOURCE NODE [score=]SCORE [resource-discovery=…]`."""
    if len(job.words) < 4:
        raise PcsUsage
    name, target, node, *more = job.words
    options = pairs(word if "=" in word or at else f"score={word}" for at, word in enumerate(more))
    if unknown := sorted(options.keys() - {_DISCOVERY, "role", "score"}):
        raise PcsRefused(f"bad option '{unknown[0]}'")
    if "role" in options and not job.is_forced:
        raise PcsRefused("bad option 'role', use --force to override")
    resource, pattern = _target(job, target)
    old = job.cib.find(name)
    if not isinstance(old, Location):
        check_new_id(job.cib, name, "constraint id")
    made = _made(name, resource, pattern, node, score_of(options.get("score", INFINITY)), _discovery(options))
    made = replace(made, role=role_of(options.get("role")))
    base = job.cib if old is None else apply(job.cib, (Delete(name),))
    return Changed(_put(_without_same(base, resource, pattern, node), made))


def _discovery(options: dict[str, str]) -> str | None:
    given = options.get(_DISCOVERY)
    if given is not None and given not in _DISCOVERIES:
        raise PcsRefused(f"invalid {_DISCOVERY} value '{given}', allowed values are: {', '.join(_DISCOVERIES)}")
    return given


def remove(job: Job) -> Changed:
    """`constraint location remove ID…`."""
    if not job.words:
        raise PcsUsage
    if absent := [name for name in job.words if not isinstance(job.cib.find(name), Location)]:
        raise PcsRefused(f"resource location id: {absent[0]} not found.")
    return Changed(apply(job.cib, tuple(Delete(name) for name in dict.fromkeys(job.words))))


def _read_rule(words: list[str]) -> tuple[dict[str, str], Rule]:
    """The options before a rule, and the rule with its score and role."""
    before = list(takewhile(lambda word: "=" in word and word.partition("=")[0] in _OPTIONS, words))
    options, words = pairs(before), words[len(before) :]
    if not words:
        raise PcsUsage
    if "score" in options and "score-attribute" in options:
        raise PcsRefused("can not specify both score and score-attribute")
    score = options.get("score", None if "score-attribute" in options else INFINITY)
    if score is not None and _SCORE.match(score) is None:
        raise PcsRefused(f"invalid score '{score}', use integer or INFINITY or -INFINITY")
    role = ROLES.get(options.get("role", "").lower())
    if "role" in options and role not in ("Promoted", "Unpromoted"):
        raise PcsRefused(f"invalid role '{options['role']}', use 'Master', 'Promoted', 'Slave' or 'Unpromoted'")
    found = rules.parse(words)
    attribute = options.get("score-attribute")
    return options, replace(found, score=score, score_attribute=attribute, role=role, id=options.get("id"))


def _with_rule(job: Job, target: str, words: list[str]) -> Changed:
    options, rule = _read_rule(words)
    resource, pattern = _target(job, target)
    if rule.id is not None:
        _refuse_used(job.cib, rule.id)
    same = next((one for one in _rule_locations(job.cib) if _says_the_same(one, resource, pattern, rule)), None)
    if same is not None and not job.is_forced:
        raise PcsRefused(f"duplicate constraint already exists, use --force to override\n  Constraint: {same.id}")
    base = _UNSUITABLE.sub("", resource or pattern or "")
    wanted = options.get("constraint-id")
    name = check_new_id(job.cib, wanted, "constraint id") if wanted else free_id(job.cib, f"location-{base}")
    discovery = _discovery(options)
    made = Location(
        id=ConstraintId(name),
        resource=resource,
        pattern=pattern,
        rules=(rule,),
        options=((_DISCOVERY, discovery),) if discovery else (),
    )
    return Changed(_put(job.cib, made))


def _refuse_used(cib: Cib, name: str) -> None:
    used = {rule_id for one in _rule_locations(cib) for rule_id, _ in rules_of(one)} | {one.id for one in cib.objects}
    if name in used:
        raise PcsRefused(f"id '{name}' is already in use, please specify another one")


def _rule_locations(cib: Cib) -> list[Location]:
    return [one for one in cib.constraints if isinstance(one, Location) and one.rules]


def _plain(rule: Rule) -> Rule:
    conditions = tuple(_plain(one) if isinstance(one, Rule) else replace(one, id=None) for one in rule.conditions)
    operator = rule.operator if len(conditions) > 1 else None
    return replace(rule, id=None, conditions=conditions, operator=operator)


def _says_the_same(location: Location, resource: ResourceId | None, pattern: str | None, rule: Rule) -> bool:
    return (location.resource, location.pattern) == (resource, pattern) and _plain(rule) in map(_plain, location.rules)


def rules_of(location: Location) -> list[tuple[str, Rule]]:
    """The rules of a location, with their ids as they stand in the XML."""
    return [(rule.id or generated_id(f"{location.id}-rule", at), rule) for at, rule in enumerate(location.rules)]


def rule_add(job: Job) -> Changed:
    """`constraint rule add CONSTRAINT [score=…] EXPRESSION`."""
    if len(job.words) < 2:
        raise PcsUsage
    name, *words = job.words
    found = job.cib.find(name)
    if not isinstance(found, Location):
        raise PcsRefused(f"Unable to find constraint: {name}")
    options, rule = _read_rule(words)
    if misplaced := sorted(options.keys() & {"constraint-id", _DISCOVERY}):
        raise PcsRefused(f"'{misplaced[0]}' belongs to the constraint, and cannot be given for another rule of it")
    known = [rule_id for rule_id, _ in rules_of(found)]
    if rule.id is not None:
        _refuse_used(job.cib, rule.id)
    elif known:
        names = (f"{name}-rule-{at}" for at in count(1))
        rule = replace(rule, id=next(one for one in names if one not in known))
    if any(_plain(rule) == _plain(one) for one in found.rules) and not job.is_forced:
        raise PcsRefused(f"duplicate constraint already exists, use --force to override\n  Constraint: {name}")
    return Changed(_put(job.cib, replace(found, node=None, score=None, rules=(*found.rules, rule))))


def rule_remove(job: Job) -> Changed:
    """`constraint rule remove RULE`; a constraint without rules goes with its last one."""
    if len(job.words) != 1:
        raise PcsUsage
    after = without_rule(job.cib, job.words[0])
    if after is None:
        raise PcsRefused(f"unable to find rule with id: {job.words[0]}")
    return Changed(after)


def without_rule(cib: Cib, name: str) -> Cib | None:
    """The configuration without the rule of this id; None if there is none."""
    for found in _rule_locations(cib):
        kept = tuple(rule for rule_id, rule in rules_of(found) if rule_id != name)
        if len(kept) < len(found.rules):
            return apply(cib, (Put(replace(found, rules=kept)) if kept else Delete(found.id),))
    return None
