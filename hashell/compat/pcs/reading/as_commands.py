"""`--output-format=cmd`: the lines of pcs that create an object.

pcs has no words for some things, such as parameters with rules. They are left out here, and `replay` finds them.
"""

from __future__ import annotations

import shlex
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Final

import msgspec
from msgspec.structs import asdict

from hashell.compat.pcs.alerts import named_recipients
from hashell.compat.pcs.constraints.show_rules import expression, score_text
from hashell.compat.pcs.job import is_device
from hashell.compat.pcs.resources.actions import id_of
from hashell.configuration.monitors import MONITOR
from hashelld.cib.document import PROPERTY, RSC_DEFAULTS, Object, Properties
from hashelld.cib.properties import WRITTEN_BY_CLUSTER
from hashelld.model.administration import Alert, FencingLevel, Recipient, Topology
from hashelld.model.constraint import Colocation, Location, Order, TicketConstraint
from hashelld.model.node import Node
from hashelld.model.resource import AttributeSet, Bundle, Clone, Group, Operation, Primitive, Tag, pairs_of
from hashelld.model.rule import Rule


Words = tuple[str, ...]
_TURNS: Final[dict[type, int]] = {Bundle: -1, Group: 1, Clone: 2}


class Command(msgspec.Struct, frozen=True):
    """One line of pcs: the command with its options, and its arguments in parts that are printed below each other."""

    head: str
    parts: tuple[Words, ...]

    @property
    def words(self) -> Words:
        """All that follows `pcs`. After `--`, a negative score cannot be taken for an option."""
        return (*self.head.split(), "--", *(word for part in self.parts for word in part))

    @property
    def text(self) -> str:
        """The line for a shell."""
        return f"pcs {self.head} -- " + " \\\n  ".join(shlex.join(part) for part in self.parts if part)


def _command(head: str, *parts: Iterable[str | None]) -> Command:
    return Command(head, tuple(tuple(word for word in part if word) for part in parts))


def _settings(values: Mapping[str, str | bool | None]) -> Words:
    texts = {name: str(value).lower() if isinstance(value, bool) else value for name, value in values.items()}
    return tuple(f"{name}={text}" for name, text in texts.items() if text)


def _values(sets: tuple[AttributeSet, ...], keyword: str = "") -> Words:
    """NAME=VALUE for the values that always hold, behind the keyword; nothing if there are none."""
    pairs = list(pairs_of(tuple(one for one in sets if not one.rules)))
    first = {pair.name: pair.value for pair in reversed(pairs)}
    words = _settings({pair.name: first[pair.name] for pair in pairs})
    return (keyword, *words) if words else ()


def commands_for(objects: Sequence[Object]) -> Iterator[Command]:
    """The lines that create these objects, each after those that it needs."""
    bundles = {one.child: one.id for one in objects if isinstance(one, Bundle)}
    for one in sorted(objects, key=lambda one: _TURNS.get(type(one), 0)):
        if isinstance(one, Primitive):
            yield from _primitive(one, bundles.get(one.id))
        else:
            yield from _other(one)


def _other(item: Object) -> Iterator[Command]:
    match item:
        case Bundle():
            yield _bundle(item)
        case Group() | Clone():
            yield from _container(item)
        case Location() if not item.sets:
            yield from _location(item)
        case Colocation() | Order() | TicketConstraint():
            yield _relation(item)
        case Properties():
            yield from _properties(item)
        case _:
            yield from _administration(item)


def _administration(item: Object) -> Iterator[Command]:
    match item:
        case Tag():
            yield _command("tag create", (item.id, *item.members))
        case Alert():
            yield _command("alert create", _settings({"path": item.path, "id": item.id}), *_of_alert(item))
            for name, one in named_recipients(item):
                named = _settings({"value": one.value, "id": name})
                yield _command("alert recipient add --force", (item.id, *named), *_of_alert(one))
        case Topology():
            yield from (
                _command("stonith level add --force", (one.index, _aim(one), *one.devices)) for one in item.levels
            )
        case Node():
            for kind, sets in (("attribute", item.attributes), ("utilization", item.utilization)):
                if values := _values(sets):
                    yield _command(f"node {kind}", (item.id, *values))
        case _:
            pass


def _of_alert(owner: Alert | Recipient) -> tuple[Words, ...]:
    return _settings({"description": owner.description}), _values(owner.params, "options"), _values(owner.meta, "meta")


def _aim(level: FencingLevel) -> str:
    return level.target or (f"regexp%{level.pattern}" if level.pattern else f"attrib%{level.attribute}={level.value}")


def _primitive(item: Primitive, bundle: str | None) -> Iterator[Command]:
    if item.agent is None:
        return
    family, agent = ("stonith", item.agent.type) if is_device(item) else ("resource", str(item.agent))
    operations = [_operation(item.id, one) for one in item.operations if one.id_ref is None]
    head = f"{family} create --no-default-ops --force"
    place = () if bundle is None else ("bundle", bundle)
    yield _command(head, (item.id, agent), _values(item.params), *operations, _values(item.meta, "meta"), place)
    if not any(one.name == MONITOR for one in item.operations):
        yield _command(f"{family} op remove", (item.id, MONITOR))  # pcs gives every resource a monitor.
    if values := _values(item.utilization):
        yield _command("resource utilization", (item.id, *values))


def _operation(resource: str, operation: Operation) -> Words:
    options = {"interval": "0s"} | {pair.name: pair.value for pair in operation.options}
    levels = {pair.name: pair.value for pair in pairs_of(operation.params) if pair.name == "OCF_CHECK_LEVEL"}
    return ("op", operation.name, *_settings(options | levels | {"id": id_of(resource, operation)}))


def _container(item: Group | Clone) -> Iterator[Command]:
    if isinstance(item, Clone):
        meta = _values(item.meta, "meta")
        is_named = any(word.startswith("promotable=") for word in meta)
        keyword = "promotable" if item.is_master and not is_named else "clone"
        yield _command(f"resource {keyword}", (item.child, item.id), meta)
        return
    yield _command("resource group add", (item.id,), item.members)
    if values := _values(item.meta):
        yield _command("resource meta", (item.id, *values))


def _bundle(item: Bundle) -> Command:
    parts = [("container", item.container, *_settings(dict(item.options)))]
    parts += [("network", *_settings(dict(item.network)))] if item.network else []
    for keyword, mappings in (("port-map", item.ports), ("storage-map", item.storage)):
        for one in mappings:
            fields = {name.replace("_", "-"): value for name, value in asdict(one).items() if name != "order"}
            parts.append((keyword, *_settings(fields)))
    return _command("resource bundle create", (item.id,), *parts, _values(item.meta, "meta"))


def _location(item: Location) -> Iterator[Command]:
    target = f"regexp%{item.pattern}" if item.resource is None else item.resource
    options = _settings(dict(item.options))
    if not item.rules:
        yield _command("constraint location add --force", (item.id, target, item.node, score_text(item.score)), options)
    for at, rule in enumerate(item.rules):
        score = None if rule.score is None else score_text(rule.score)
        own = {"id": rule.id, "role": rule.role, "score": score, "score-attribute": rule.score_attribute}
        if at:
            yield _command("constraint rule add --force", (item.id, *_settings(own)), _rule(rule))
        else:
            first = (f"constraint-id={item.id}", *options, *_settings(own))
            yield _command("constraint location --force", (target, "rule"), first, _rule(rule))


def _rule(rule: Rule) -> Words:
    return tuple(expression(rule).split(" "))


def _relation(item: Colocation | Order | TicketConstraint) -> Command:
    options: dict[str, str | bool | None] = {"id": item.id, **dict(item.options)}
    ends: tuple[str | None, ...]
    match item:
        case Colocation():
            kind, verb = "colocation", "add"
            ends = (item.role, item.resource, "with", item.with_role, item.with_resource)
            options["score"] = score_text(item.score)
        case Order():
            kind, verb = "order", ""
            ends = (item.first_action, item.first, "then", item.then_action or item.first_action, item.then)
            options |= {"kind": item.kind, "symmetrical": item.symmetrical}
        case _:
            kind, verb, ends = "ticket", "add", (item.ticket, item.role, item.resource)
            options |= {"loss-policy": item.loss_policy, "ticket": item.ticket if item.sets else None}
    if not item.sets:
        return _command(" ".join(filter(None, ("constraint", kind, verb, "--force"))), ends, _settings(options))
    sets = []
    for one in item.sets:
        own = {"sequential": one.sequential, "require-all": one.require_all, "role": one.role, "action": one.action}
        sets.append(("set", *one.members, *_settings(own)))
    return _command(f"constraint {kind} --force", *sets, ("setoptions", *_settings(options)))


def _properties(item: Properties) -> Iterator[Command]:
    values = _settings({pair.name: pair.value for pair in item.set.pairs})
    if item.kind == PROPERTY:
        settable = [(word,) for word in values if word.partition("=")[0] not in WRITTEN_BY_CLUSTER]
        if settable and not item.set.rules:
            yield _command("property set --force", *settable)
        return
    family = "resource defaults" if item.kind == RSC_DEFAULTS else "resource op defaults"
    own = _settings({"id": item.id, "score": item.set.score and score_text(item.set.score)})
    rules = [("rule", *_rule(rule)) for rule in item.set.rules[:1]]
    yield _command(f"{family} set create", own, ("meta", *values), *rules)
