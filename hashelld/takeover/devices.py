"""Which of the configured fencing devices can fence a node, in which order, with which delays and retries.

- If the topology has levels for the target, only these are used. A level with a device that cannot be used is left out
  as a whole: the other devices may be just one of two power supplies.
- To reboot a node through several devices, all are switched off before any is switched on. One after the other, they
  would never leave the node without power.
- Without levels, if it is not known which of several devices is the target's, none of them is used. The wrong one would
  switch off a healthy node, and the lost one would count as off (hashelld-safety(7), Use only devices that know the
  node).
- A device that always switches the same machine is used for its owner only, also in a level (`owners`).
- Without levels, a device that resources name as their own fences no node: it cuts the node off from these only.
- A level needs a device that really fences. An agent that only tests a condition succeeds with the target running.
- A device that writes a poison pill is not used for a node that does not read it. It would report success, too.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable
from itertools import zip_longest
from typing import Final, TypeGuard

import msgspec

from hashelld.agents.fence import can_do, completed, does_fence, tells_status, timeout_of
from hashelld.agents.outlet import host_map
from hashelld.cib.document import RSC_DEFAULTS, Cib, Object, Properties
from hashelld.cib.properties import properties
from hashelld.cib.resources import is_device, template_of
from hashelld.model.agents.abilities import Abilities
from hashelld.model.agents.device import FENCING_DEVICE, PROVIDES, disks_parameter, is_unfencing
from hashelld.model.duration import parse_duration
from hashelld.model.ids import Millis, NodeId, ResourceId
from hashelld.model.number import saturated
from hashelld.model.resource import Agent, AttributeSet, Primitive
from hashelld.model.score import parse_score
from hashelld.takeover.hosts import AbilitiesOf, Caller, Check, Reach, is_banned, reach_of
from hashelld.takeover.owners import Described, Unclear, find_owners
from hashelld.takeover.topology import chosen_levels


TRIES_DEFAULT: Final = 2
TRIES_MAX: Final = 100
AT_ONCE_DEFAULT: Final = 1
POWER_OFF_MS: Final[Millis] = 12_000
"""How long a device gets to cut the power in a fencing race. Most agents log in and ask for the state before that."""
_IPMI: Final = ("ipmilan", "ipmilanplus", "idrac", "ilo3", "ilo4", "ilo5", "imm")
_POWER_OFF_MS_OF: Final = {
    **{f"fence_{name}": 7_000 for name in _IPMI},
    **{f"fence_{name}": 30_000 for name in ("aws", "azure_arm", "gce")},
}
"""The same for agents that are quicker or slower."""
_DELAYS: Final = ("pcmk_delay_base", "pcmk_delay_max", "delay")
_ANY: Final = Caller()


class Configured(msgspec.Struct, frozen=True):
    """A fencing resource with its effective settings."""

    id: ResourceId
    agent: Agent
    parameters: dict[str, str]
    meta: dict[str, str]

    @property
    def is_stopped(self) -> bool:
        """Is it taken out of use?"""
        return self.meta.get("target-role", "").lower() == "stopped"


class Device(msgspec.Struct, frozen=True, kw_only=True):
    """One device as it fences one target."""

    id: ResourceId
    agent: Agent
    parameters: dict[str, str]
    plug: str
    """The device's name for the target."""
    checks: tuple[Check, ...]
    """What to ask the device before it is used."""
    is_guess: bool
    """Nothing tells whether it fences this target or another node; see `_confused`."""
    abilities: Abilities
    delay_base_ms: Millis
    delay_max_ms: Millis
    """Upper limit of the whole delay, the base included."""
    timeout_default_ms: Millis
    ends_daemon: bool
    """Nothing runs any more on a node that it has fenced. It must be false for a device that only cuts off access or
    tests a condition: a `two_node` claim relies on it, and a peer that still runs would claim, too.
    """
    is_fabric: bool
    """It only cuts off a node's access. `steps_of` adds no `on` after its `off`: the node still runs, and would reach
    the data while its resources start elsewhere.
    """
    at_once: int | None
    """At most so many agents of this device run at a time; None: no limit."""

    def timeout_ms(self, operation: str) -> Millis:
        """The timeout of one attempt at an operation."""
        return timeout_of(self.parameters, operation, self.timeout_default_ms)

    def tries(self, operation: str) -> int:
        """How often an operation is attempted."""
        return _tries(self.parameters.get(f"pcmk_{operation}_retries", ""))

    def can(self, operation: str) -> bool:
        """Can it do this to its target?"""
        return can_do(self.abilities, self.parameters, operation)

    @property
    def agent_delay_ms(self) -> Millis:
        """How long its agent waits by itself, after the delay of the cluster."""
        return parse_duration(self.parameters.get("delay", "")) or 0

    @property
    def restores_power(self) -> bool:
        """Does it switch its target on again in a reboot? A fabric device must not give the access back."""
        return not self.is_fabric and self.can("on")

    @property
    def is_pill(self) -> bool:
        """Does it only write a poison pill, which the target has to read?"""
        return bool(disks_parameter(self.agent.type, self.parameters))

    @property
    def tells_status(self) -> bool:
        """Can it tell whether its target has power?"""
        return tells_status(self.agent, self.abilities, self.parameters)


Level = tuple[Device, ...]
"""Devices that all have to succeed; if one fails, the next level is tried."""


class Step(msgspec.Struct, frozen=True):
    """One call of a device within a level."""

    device: Device
    operation: str
    is_afterwards: bool = False
    """This call switches the target on again. Fencing has its result by then, whatever the call does."""


def steps_of(level: Level, operation: str) -> tuple[Step, ...]:
    """The calls of a level, in order.

    A reboot is one call only if the level has one device, and that can reboot. Otherwise all devices switch off, and
    then on again, except those that only cut off access.
    """
    if operation != "reboot":
        return tuple(Step(device, operation) for device in level)
    if len(level) == 1 and level[0].can("reboot"):
        return (Step(level[0], "reboot"),)
    off = tuple(Step(device, "off") for device in level)
    restoring = (device for device in level if device.restores_power)
    return (*off, *(Step(device, "on", is_afterwards=True) for device in restoring))


def protecting(cib: Cib) -> frozenset[ResourceId]:
    """The devices that resources name as their own: each cuts a node off from these resources only."""
    return cib.derived(_protecting)


def _protecting(cib: Cib) -> frozenset[ResourceId]:
    holders = [*(resource.meta for resource in cib.resources), *((o.set,) for o in cib.objects if _is_rsc_defaults(o))]
    pairs = (pair for sets in holders for attribute_set in sets for pair in attribute_set.pairs)
    return frozenset(ResourceId(pair.value) for pair in pairs if pair.name == FENCING_DEVICE and pair.value)


def _is_rsc_defaults(item: Object) -> TypeGuard[Properties]:
    return isinstance(item, Properties) and item.kind == RSC_DEFAULTS


def path_devices(cib: Cib, target: NodeId, caller: Caller = _ANY) -> tuple[Device, ...]:
    """The devices that can cut off the target's access while it keeps running, and that have to give it back."""
    return tuple(device for _, device in _devices_for(cib, target, caller) if device.is_fabric)


def power_devices(cib: Cib, target: NodeId, caller: Caller) -> tuple[Device, ...]:
    """The devices that are to end all that runs on the target, whether or not a level has them."""
    return tuple(device for _, device in _devices_for(cib, target, caller) if device.ends_daemon)


def leaves_running(cib: Cib, target: NodeId, by: str, caller: Caller = _ANY) -> bool:
    """Is `by`, of a confirmation that the target is off, a list of devices of which none ends the target's daemon?"""
    caller = msgspec.structs.replace(caller, heeds_owners=False)  # A stored confirmation may name any device.
    named = [device for _, device in _devices_for(cib, target, caller) if device.id in by.split(",")]
    return bool(named) and not any(device.ends_daemon for device in named)


def levels_for(cib: Cib, target: NodeId, caller: Caller = _ANY, *, has_to_end: bool = False) -> tuple[Level, ...]:
    """How the target is fenced: by its levels of the topology, or without any by every device that can, best first.

    A device that resources name as their own fences no node, unless the topology says so: it would cut the node off
    from these resources only. A level is left out if it can never succeed: if one of its devices is missing, stopped,
    or lists other nodes only, if its devices do nothing, or if the target's daemon has to end and they leave it
    running. Without a topology, that also goes for devices of which nothing tells which one fences the target.
    """
    candidates = _devices_for(cib, target, caller)
    chosen = chosen_levels(cib, target)
    by_name = {device.id: device for _, device in candidates}
    levels: list[Level]
    if chosen is None:
        unusable = {*protecting(cib), *_confused(cib, [device for _, device in candidates], caller)}
        levels = [(device,) for _, device in sorted(candidates, key=lambda pair: -pair[0]) if device.id not in unusable]
    else:
        levels = [tuple(by_name[n] for n in names) for names in chosen if all(n in by_name for n in names)]
    levels = [level for level in levels if not (any(device.is_pill for device in level) and caller.unread(target))]
    return tuple(level for level in levels if any(_does(device, has_to_end=has_to_end) for device in level))


class DefaultDelay(msgspec.Struct, frozen=True):
    """If the nodes of a pair lose each other, `waiting` waits so long before it fences `winner`."""

    winner: NodeId
    waiting: NodeId
    ms: Millis


def default_delay(
    cib: Cib, pair: Iterable[NodeId], deadtime_ms: Millis, abilities_of: AbilitiesOf
) -> DefaultDelay | None:
    """The delay that decides the fencing race of a pair. None if there is no race, or the user has written a delay.

    Both nodes must get the same result, so it depends on nothing that moves, such as resources or the DC. The first
    node by name wins, unless the delays of later levels favour the other one: the default must not cancel them out.

    The winner notices the loss up to `deadtime` later, if the link fails in one direction first. Then its devices have
    to cut the power.
    """
    values, (first, second) = properties(cib), sorted(pair)
    levels = {
        target: levels_for(cib, target, Caller(caller, abilities_of), has_to_end=True)
        for caller, target in ((first, second), (second, first))
    }
    if not values.has_fencing or values.has_priority_fencing_delay or not all(levels.values()):
        return None
    if any(device.parameters.get(name) for found in levels.values() for device in found[0] for name in _DELAYS):
        return None
    written = {
        target: [sum(device.delay_max_ms + device.agent_delay_ms for device in level) for level in found]
        for target, found in levels.items()
    }
    for winner, waiting in ((first, second), (second, first)):
        if all(own >= other for own, other in zip_longest(written[winner], written[waiting], fillvalue=0)):
            off_ms = sum(_POWER_OFF_MS_OF.get(device.agent.type, POWER_OFF_MS) for device in levels[waiting][0])
            return DefaultDelay(winner, waiting, deadtime_ms + off_ms)
    return None


def why_unread(cib: Cib, target: NodeId, caller: Caller, *, has_to_end: bool) -> str:
    """Why pills do not count for a node that has no level left, if it would have one otherwise; else empty."""
    why = caller.unread(target)
    return (
        why if why and levels_for(cib, target, Caller(caller.node, caller.abilities_of), has_to_end=has_to_end) else ""
    )


def _does(device: Device, *, has_to_end: bool) -> bool:
    return device.ends_daemon if has_to_end else does_fence(device.agent)


def _confused(cib: Cib, devices: list[Device], caller: Caller) -> set[ResourceId]:
    """The devices that may belong to another node, as with one `fence_ipmilan` for each node and no host lists.

    A device that a constraint keeps away from the calling node is taken to be for that node. If only one device of an
    agent is left then, it is taken to be the target's; of several, none is used.
    """
    guesses = [device for device in devices if device.is_guess]
    banned = {device.id for device in guesses if is_banned(cib, device.id, caller.node)}
    left = Counter(device.agent for device in guesses if device.id not in banned)
    return banned | {device.id for device in guesses if left[device.agent] > 1}


def _devices_for(cib: Cib, target: NodeId, caller: Caller) -> list[tuple[int, Device]]:
    """Every device that can fence the target, as far as the configuration tells, with its priority."""
    own, owners = protecting(cib), _owners(cib, caller)
    devices: list[tuple[int, Device]] = []
    for resource in configured_devices(cib):
        if resource.is_stopped:
            continue
        agent, params, meta = resource.agent, resource.parameters, resource.meta
        abilities = caller.abilities_of(agent)
        reach = reach_of(agent, abilities, params, target)
        if reach is not None and resource.id in owners and _described(resource, caller).machine(target):
            reach = _owned(reach, owners[resource.id], target)
        if reach is not None:
            priority = parse_score(meta.get("priority", params.get("priority", "0"))) or 0
            is_fabric = resource.id in own or abilities.is_fabric or is_unfencing(meta.get(PROVIDES))
            device = _device(cib, resource.id, agent, abilities, params, reach, target, is_fabric=is_fabric)
            devices.append((priority, device))
    return devices


def _owned(reach: Reach, owner: NodeId | Unclear, target: NodeId) -> Reach | None:
    is_own = not isinstance(owner, Unclear) and owner.lower() == target.lower()
    return msgspec.structs.replace(reach, is_guess=False) if is_own else None


def owners_of(cib: Cib, target: NodeId, caller: Caller) -> dict[ResourceId, NodeId | Unclear]:
    """The node of each device that would switch its fixed plug or board if it were called for the target."""
    owners = _owners(cib, caller)
    fixed = (one for one in configured_devices(cib) if one.id in owners and _described(one, caller).machine(target))
    return {one.id: owners[one.id] for one in fixed}


def _described(device: Configured, caller: Caller) -> Described:
    return Described(device.id, device.agent, device.parameters, caller.abilities_of(device.agent))


def _owners(cib: Cib, caller: Caller) -> dict[ResourceId, NodeId | Unclear]:
    """The node of each device that is not stopped and always switches the same machine."""
    devices = [one for one in configured_devices(cib) if caller.heeds_owners and not one.is_stopped]
    known, abilities = cib.derived(_known_owners), tuple(caller.abilities_of(one.agent) for one in devices)
    if abilities not in known:
        known[abilities] = find_owners(cib, (_described(one, caller) for one in devices))
    return known[abilities]


def _known_owners(_: Cib) -> dict[tuple[Abilities, ...], dict[ResourceId, NodeId | Unclear]]:
    return {}


def unclear_devices(cib: Cib, caller: Caller) -> tuple[Unclear, ...]:
    """The devices that are not used because their node is not known."""
    return tuple(dict.fromkeys(one for one in _owners(cib, caller).values() if isinstance(one, Unclear)))


def configured_devices(cib: Cib) -> tuple[Configured, ...]:
    """All fencing resources, also those that are stopped."""
    return cib.derived(_configured_devices)


def _configured_devices(cib: Cib) -> tuple[Configured, ...]:
    resolved = ((r.id, *_resolved(cib, r)) for r in cib.resources if isinstance(r, Primitive) and is_device(cib, r))
    return tuple(Configured(name, agent, params, meta) for name, agent, params, meta in resolved if agent is not None)


def _resolved(cib: Cib, primitive: Primitive) -> tuple[Agent | None, dict[str, str], dict[str, str]]:
    """Agent, parameters and meta attributes; those of the primitive override those of its template."""
    template = template_of(cib, primitive)
    if template is None:
        return primitive.agent, _values(cib, primitive.params), _values(cib, primitive.meta)
    return (
        primitive.agent or template.agent,
        _values(cib, template.params) | _values(cib, primitive.params),
        _values(cib, template.meta) | _values(cib, primitive.meta),
    )


def _values(cib: Cib, sets: tuple[AttributeSet, ...]) -> dict[str, str]:
    """The effective values: if several sets define an attribute, the set with the highest score wins.

    Sets with rules are ignored: a device must not depend on the time of day.
    """
    plain = [_referred(cib, given) for given in sets]
    ordered = sorted((s for s in plain if not s.rules), key=lambda s: parse_score(s.score or "0") or 0)
    values: dict[str, str] = {}
    for attribute_set in ordered:
        values |= {pair.name: pair.value for pair in reversed(attribute_set.pairs) if pair.value is not None}
    return values


def _referred(cib: Cib, attribute_set: AttributeSet) -> AttributeSet:
    """The set itself, or the set of another resource that it refers to."""
    if attribute_set.id_ref is None:
        return attribute_set
    for resource in cib.resources:
        for candidate in (*resource.params, *resource.meta):
            if candidate.id == attribute_set.id_ref:
                return candidate
    return AttributeSet()


def _device(
    cib: Cib,
    resource: ResourceId,
    agent: Agent,
    abilities: Abilities,
    parameters: dict[str, str],
    reach: Reach,
    target: NodeId,
    *,
    is_fabric: bool,
) -> Device:
    parameters = completed(abilities, parameters)
    base = _delay(parameters.get("pcmk_delay_base", "0"), target)
    return Device(
        id=resource,
        agent=agent,
        parameters=parameters,
        plug=reach.plug,
        checks=reach.checks,
        is_guess=reach.is_guess,
        abilities=abilities,
        delay_base_ms=base,
        delay_max_ms=max(base, _delay(parameters.get("pcmk_delay_max", "0"), target)),
        timeout_default_ms=properties(cib).fencing_timeout_ms,
        ends_daemon=does_fence(agent) and not is_fabric,
        is_fabric=is_fabric,
        at_once=_at_once(parameters.get("pcmk_action_limit", "")),
    )


def _at_once(text: str) -> int | None:
    """`pcmk_action_limit`: -1 means no limit."""
    if text.strip() == "-1":
        return None
    return max(1, saturated(text)) if text.isascii() and text.isdigit() else AT_ONCE_DEFAULT


def _tries(text: str) -> int:
    return max(1, min(TRIES_MAX, saturated(text))) if text.isascii() and text.isdigit() else TRIES_DEFAULT


def _delay(text: str, target: NodeId) -> Millis:
    """A duration, or `node1:0s;node2:5s` with one for each node."""
    if ":" in text:
        text = host_map(text).get(target.lower(), "0")
    return parse_duration(text) or 0


def why_none(cib: Cib, target: NodeId, caller: Caller = _ANY, *, has_to_end: bool) -> str:
    """Why a request cannot even begin."""
    if unread := why_unread(cib, target, caller, has_to_end=has_to_end):
        return f"{unread}: start sbd there, or switch it off and confirm that by hand"
    if has_to_end and levels_for(cib, target, caller):
        return (
            f"the fencing devices of {target} only cut off its storage: add one that powers it off, "
            "or confirm by hand that it is off"
        )
    if unclear := next((one for one in unclear_devices(cib, caller) if target in one.nodes), None):
        return f"{unclear.text}: {unclear.advice}; or confirm by hand that {target} is off"
    if chosen_levels(cib, target) is None:
        confused = sorted(_confused(cib, [device for _, device in _devices_for(cib, target, caller)], caller))
        if confused:
            return (
                f"it is not known which of {' '.join(confused)} fences {target}: set pcmk_host_list in each, "
                "or confirm by hand that it is off"
            )
        return f"no fencing device can fence {target}: configure one, or confirm by hand that it is off"
    missing = "each has a device that is missing, stopped, or lists other nodes"
    return (
        f"no level of the fencing topology can fence {target} ({missing}): correct it, or confirm by "
        "hand that it is off"
    )
