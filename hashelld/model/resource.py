"""Resources (primitives, groups, clones, bundles, templates) and their attribute sets.

Values are kept as the user wrote them, so that text and XML can be written back without loss; the policy parses them
when it needs them (`Operation.interval_ms`). An `id` field is None unless the user chose the id.
"""

from collections.abc import Iterator
from typing import Final

import msgspec

from hashelld.model.duration import parse_duration
from hashelld.model.ids import ResourceId
from hashelld.model.rule import Rule
from hashelld.model.written import Arranged, Written


RETRIES_META: Final = "monitor-retries"
PARAMS, META, UTILIZATION, ATTRIBUTES = "params", "meta", "utilization", "attributes"
OPERATION_OPTIONS: Final = (
    "interval",
    "timeout",
    "start-delay",
    "interval-origin",
    "on-fail",
    "enabled",
    "record-pending",
    "role",
    "requires",
    "description",
)


class Agent(msgspec.Struct, frozen=True, array_like=True):
    """A resource agent's name: `ocf:heartbeat:IPaddr2`, `systemd:nginx`, `stonith:fence_ipmilan`."""

    standard: str
    provider: str
    type: str

    def __str__(self) -> str:
        return ":".join(part for part in (self.standard, self.provider, self.type) if part)


class NvPair(msgspec.Struct, frozen=True, omit_defaults=True):
    """A name and its value. The value is None if only the name was given."""

    name: str
    value: str | None = None
    id: str | None = None
    id_ref: str | None = None


class AttributeSet(msgspec.Struct, frozen=True, omit_defaults=True):
    """A set of name-value pairs. Sets of the same kind are ordered by score; rules can make a set conditional."""

    pairs: tuple[NvPair, ...] = ()
    id: str | None = None
    id_ref: str | None = None
    score: str | None = None
    rules: tuple[Rule, ...] = ()
    """The set applies only where its rules match."""


class Operation(msgspec.Struct, frozen=True, omit_defaults=True):
    """A configured operation, for example `op monitor interval=10s timeout=20s`."""

    name: str
    options: tuple[NvPair, ...] = ()
    """interval, timeout, role, on-fail, enabled, start-delay… in the order written."""
    params: tuple[AttributeSet, ...] = ()
    meta: tuple[AttributeSet, ...] = ()
    id: str | None = None
    id_ref: str | None = None
    """Reuse the operation with this id from another resource; all other fields are empty."""

    def option(self, name: str) -> str | None:
        """The value of an option, or None if it is not given."""
        return next((pair.value for pair in self.options if pair.name == name), None)

    @property
    def interval_ms(self) -> int:
        """Milliseconds between two runs; 0 if the operation does not recur."""
        return parse_duration(self.option("interval") or "0") or 0


class Unknown(msgspec.Struct, frozen=True, omit_defaults=True):
    """Parts of an XML element that this model does not know; they are kept so that they can be written back."""

    attributes: tuple[tuple[str, str], ...] = ()
    children: tuple[str, ...] = ()
    """The child elements as XML text."""


class _Owner(Arranged, frozen=True, omit_defaults=True, kw_only=True):
    id: ResourceId
    unknown: Unknown | None = None
    description: str | None = None
    params: tuple[AttributeSet, ...] = ()
    meta: tuple[AttributeSet, ...] = ()


class Primitive(_Owner, frozen=True, omit_defaults=True, kw_only=True, tag="primitive"):
    """A single resource that an agent starts, stops and monitors. `agent` is None if it comes from a template."""

    agent: Agent | None = None
    template: ResourceId | None = None
    operations: tuple[Operation, ...] = ()
    operations_id: str | None = None
    operations_ref: str | None = None
    """Reuse the operations with this id from another resource."""
    utilization: tuple[AttributeSet, ...] = ()


class Group(_Owner, frozen=True, omit_defaults=True, kw_only=True, tag="group"):
    """Primitives that run on the same node, start in order and stop in reverse order."""

    members: tuple[ResourceId, ...]


class Clone(_Owner, frozen=True, omit_defaults=True, kw_only=True, tag="clone"):
    """Copies of a primitive or group. With the meta attribute `promotable=true` they can be promoted."""

    child: ResourceId
    is_master: bool = False
    """Written in the old form (`ms`, `<master>`): promotable, whatever the meta attributes say."""


class PortMapping(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """A port that the hosts forward to a bundle's containers."""

    id: str | None = None
    port: str | None = None
    internal_port: str | None = None
    range: str | None = None
    order: tuple[str, ...] = ()
    """The XML names of the fields that are given, in the order written, if that differs from the order above."""


class StorageMapping(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """A directory of the host that is mounted in a bundle's containers."""

    id: str | None = None
    source_dir: str | None = None
    source_dir_root: str | None = None
    target_dir: str | None = None
    options: str | None = None
    order: tuple[str, ...] = ()
    """As in `PortMapping`."""


class Bundle(_Owner, frozen=True, omit_defaults=True, kw_only=True, tag="bundle"):
    """Containers on several nodes. Each has its own address and, if there is a child, one instance of it."""

    container: str
    """`docker`, `podman` or `rkt`."""
    options: tuple[tuple[str, str], ...] = ()
    """image, replicas, replicas-per-host, promoted-max, run-command… as written, under their XML names."""
    network: tuple[tuple[str, str], ...] | None = None
    """ip-range-start, control-port, host-interface, host-netmask, add-host. None if there is no network section."""
    ports: tuple[PortMapping, ...] = ()
    storage: tuple[StorageMapping, ...] = ()
    child: ResourceId | None = None


class Template(_Owner, frozen=True, omit_defaults=True, kw_only=True, tag="template"):
    """Settings that several primitives share."""

    agent: Agent
    operations: tuple[Operation, ...] = ()
    operations_id: str | None = None
    operations_ref: str | None = None
    utilization: tuple[AttributeSet, ...] = ()


class Tag(Written, frozen=True, omit_defaults=True, kw_only=True, tag="tag"):
    """A name for several objects. A constraint that refers to the tag applies to all of them."""

    id: str
    members: tuple[str, ...]


Resource = Primitive | Group | Clone | Bundle | Template


def pairs_of(sets: tuple[AttributeSet, ...]) -> Iterator[NvPair]:
    """All pairs of several sets, in order."""
    for attribute_set in sets:
        yield from attribute_set.pairs


def value_of(sets: tuple[AttributeSet, ...], name: str) -> str | None:
    """The first value with this name in several sets; rules are ignored."""
    return next((pair.value for pair in pairs_of(sets) if pair.name == name), None)


def with_value(sets: tuple[AttributeSet, ...], name: str, value: str | None) -> tuple[AttributeSet, ...]:
    """The sets with one value changed or, if it is new, added to the first set. None removes it from all sets.

    A first set with rules gets another before it: a new value is meant to hold at all times.
    """
    if value is None:
        kept = (msgspec.structs.replace(s, pairs=tuple(p for p in s.pairs if p.name != name)) for s in sets)
        return tuple(s for s in kept if s.pairs or s.id or s.id_ref or s.rules)
    for at, attribute_set in enumerate(sets):
        if any(pair.name == name for pair in attribute_set.pairs):
            pairs = tuple(msgspec.structs.replace(p, value=value) if p.name == name else p for p in attribute_set.pairs)
            return (
                *sets[:at],
                msgspec.structs.replace(attribute_set, pairs=pairs),
                *sets[at + 1 :],
            )
    added = NvPair(name, value)
    if not sets or sets[0].id_ref or sets[0].rules:
        return (AttributeSet((added,)), *sets)
    return (msgspec.structs.replace(sets[0], pairs=(*sets[0].pairs, added)), *sets[1:])


def format_agent(agent: Agent) -> str:
    """The agent as the configure language writes it, without `ocf:heartbeat:` if the type alone means the same."""
    is_default = (agent.standard, agent.provider) in (("ocf", "heartbeat"), ("", ""))
    return agent.type if is_default and not agent.type.startswith("fence_") else str(agent)
