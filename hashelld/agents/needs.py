"""What a machine must have for an agent to start a resource: a program, a unit, secrets, an interface."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Final, NamedTuple

import msgspec

from hashelld.agents import classes, lsb, ocf
from hashelld.agents.kinds import AgentRefused, Surroundings
from hashelld.model.action import Action, ActionKind
from hashelld.model.addresses.floating import (
    ADDRESS,
    CHECK_LINK_STATUS,
    IPADDR2,
    WATCH_LINK,
    BadParameter,
    Identity,
    address_parameter,
    floating_of,
    identity_of,
)
from hashelld.model.agents.device import told_to_device
from hashelld.model.agents.units import UNIT_CLASSES, unit_name
from hashelld.model.ids import NodeId, ResourceId
from hashelld.model.option import parse_boolean
from hashelld.model.resource import Agent
from hashelld.model.secrecy.references import referred
from hashelld.wire.self_check import AGENT, INTERFACE, SECRET, UNIT, Lack


_STARTERS_TOLD_MAX: Final = 200
_RESOURCES_TOLD_MAX: Final = 20
_TEXT_TOLD_MAX: Final = 400
"""The limits of a report: its starters, the resources of each, and the characters of a text."""


class Attachment(msgspec.Struct, frozen=True, kw_only=True):
    """What the start of a floating address asks of the machine's network."""

    identity: Identity
    needs_route: bool
    needs_carrier: bool = False
    protocol: int | None = None
    """Only routes of this protocol count."""


class Need(msgspec.Struct, frozen=True, kw_only=True):
    """One thing to look for. `kind` and `name` are those of the `Lack` if it is not there."""

    kind: str
    name: str
    programs: tuple[str, ...] = ()
    """The first of these that exists is run. A unit is only needed if none does."""
    is_executed: bool = True
    """False: a shell reads the program, so it need not be executable."""
    attachment: Attachment | None = None
    provided: tuple[str, ...] = ()
    """Paths that other resources mount or link before this is needed. What leads there cannot be judged."""


class Service(NamedTuple):
    """A primitive, for the question whether a boot would start it."""

    agent: Agent
    parameters: tuple[tuple[str, str], ...] = ()


class Starter(NamedTuple):
    """What makes a boot start a service. The fields are those of `Lack`."""

    name: str
    why: str
    mend: str


class Guarding(NamedTuple):
    """The services that only the cluster may start on a node."""

    keys: Mapping[Service, tuple[str, ...]]
    """The `guard_key` of the primitives of each."""
    shared: frozenset[Service] = frozenset()
    """Those that may run on several nodes at once."""
    lifted: frozenset[str] = frozenset()
    """The keys in maintenance. Their units may start until it ends, or until the node boots."""
    together: Mapping[str, str] = {}
    """Keys that have the same value here always run on the same node."""


def own_unit(agent: Agent) -> str:
    """The unit that the agent names; empty if it names none. systemd makes one of each init script."""
    return unit_name(agent.type) if agent.standard in (*UNIT_CLASSES, "lsb") else ""


def guard_key(name: str, agent: Agent) -> str:
    """By what the guard knows a primitive. That of a unit does not change with a new id."""
    return own_unit(agent) or name


def services_of(primitives: Iterable[tuple[str, Agent, Mapping[str, str]]]) -> dict[str, Service]:
    """By their ids, but without fencing devices and floating addresses, which no unit starts."""
    return {
        name: Service(agent, tuple(parameters.items()))
        for name, agent, parameters in primitives
        if agent.standard != "stonith" and address_parameter(agent) is None
    }


def users_of(services: Mapping[str, Service]) -> dict[Service, list[str]]:
    """Each service once, with its primitives."""
    users: dict[Service, list[str]] = {}
    for name, service in services.items():
        users.setdefault(service, []).append(name)
    return users


def enabled_of(
    users: Mapping[Service, Sequence[str]], starters: Mapping[Service, Sequence[Starter]]
) -> tuple[Lack, ...]:
    """`SelfCheck.enabled_units`: each starter once, with the primitives that it starts."""
    merged: dict[Starter, list[str]] = {}
    for service, found in starters.items():
        for one in found:
            merged.setdefault(one, []).extend(users.get(service, ()))
    told = [(Starter(*(text[:_TEXT_TOLD_MAX] for text in one)), names) for one, names in merged.items() if names]
    return tuple(
        Lack(kind=UNIT, name=one.name, why=one.why, mend=one.mend, resources=tuple(names[:_RESOURCES_TOLD_MAX]))
        for one, names in told[:_STARTERS_TOLD_MAX]
    )


def program_need(agent: Agent, node: NodeId, around: Surroundings) -> Need | None:
    """The program or unit of an agent; None if hashelld refuses to run the agent on any node."""
    start = Action(kind=ActionKind.RESOURCE, node=node, resource=ResourceId("any"), operation="start", agent=agent)
    try:
        program = classes.invocation(start, node, around).argv[0]
    except AgentRefused:
        return None
    script = f"{lsb.INIT_DIR}/{agent.type}"
    match agent.standard:
        case "systemd" | "service":
            return Need(
                kind=UNIT, name=unit_name(agent.type), programs=(script,) if agent.standard == "service" else ()
            )
        case "ocf":
            path = ocf.agent_path(start, around)
            return Need(kind=AGENT, name=str(agent), programs=(path,), is_executed=path == program)
        case "heartbeat":
            return Need(kind=AGENT, name=str(agent), programs=(program, script))
        case _:
            return Need(kind=AGENT, name=str(agent), programs=(program,))


def secret_needs(agent: Agent, parameters: Mapping[str, str]) -> Iterator[Need]:
    """The secrets that the agent is given. Only OCF agents and fencing agents get any."""
    if agent.standard in ("ocf", "stonith"):
        for value in (parameters if agent.standard == "ocf" else told_to_device(parameters)).values():
            if (name := referred(value)) is not None:
                yield Need(kind=SECRET, name=name)


def interface_need(agent: Agent, parameters: Mapping[str, str]) -> Need | None:
    """The interface or network of a floating address; None for other agents, and for parameters that fit no node."""
    try:
        attachment = _attachment(agent, parameters)
    except BadParameter:
        return None
    if attachment is None:
        return None
    return Need(kind=INTERFACE, name=attachment.identity.nic or str(attachment.identity.ip), attachment=attachment)


def floating_address(agent: Agent, parameters: Mapping[str, str]) -> Identity | None:
    """The address that the agent sets; None for other agents."""
    need = interface_need(agent, parameters)
    return need.attachment.identity if need and need.attachment else None


def overlooked_address(agent: Agent, parameters: Mapping[str, str]) -> str:
    """The address that a probe or stop may overlook on an interface that is down; empty if there is none.

    Unless IPaddr2 has both the interface and the prefix, it looks for a route. Without one, it says "stopped".
    """
    identity = None if agent == ADDRESS else floating_address(agent, parameters)
    return "" if identity is None or (identity.nic and identity.prefix) else str(identity.ip)


def counts_link(parameters: Mapping[str, str]) -> bool:
    """Do the parameters of a floating address let its link count?"""
    return False not in (parse_boolean(parameters.get(name, "")) for name in (WATCH_LINK, CHECK_LINK_STATUS))


def _attachment(agent: Agent, parameters: Mapping[str, str]) -> Attachment | None:
    """Address and IPaddr2 look for a route unless they are given both the interface and the prefix.

    IPaddr also takes a default route, and IPv6addr reads no routes, so only their `nic` is certain to be needed.
    """
    name = address_parameter(agent)
    if name is None or parameters.get("network_namespace") or referred(parameters.get("nic", "")) is not None:
        return None
    wanted = floating_of(parameters) if agent == ADDRESS else None
    identity = wanted.identity if wanted else identity_of({**parameters, "ip": parameters.get(name, "")})
    is_placed = identity.ip.is_loopback or bool(identity.nic and identity.prefix) or bool(parameters.get("table"))
    return Attachment(
        identity=identity,
        needs_route=agent in (ADDRESS, IPADDR2) and not is_placed,
        needs_carrier=wanted is not None and wanted.watches_link,
        protocol=wanted.protocol if wanted else None,
    )
