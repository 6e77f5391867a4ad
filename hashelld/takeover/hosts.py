"""Which nodes a fencing device can fence: what the configuration says, and what the device has to be asked.

A device that is called for a node that it does not know may report success, or switch off another node. These rules
hold unless `pcmk_host_check` says otherwise; the first two follow Pacemaker.

- A device for which the configuration lists nodes fences only these.
- A device without such a list is asked for its own list, or else for the state of the node, if it can tell either.
- A device that has no list at all, and whose answers do not depend on the node, is marked as a guess.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from enum import Enum
from typing import Final, TypeAlias

import msgspec

from hashelld.agents.fence import can_do, tells_status
from hashelld.agents.outlet import host_map
from hashelld.cib.document import Cib
from hashelld.model.agents.abilities import PLUGIN, Abilities, assumed, tells_nodes_apart
from hashelld.model.constraint import Location
from hashelld.model.ids import NodeId, ResourceId
from hashelld.model.resource import Agent
from hashelld.model.rule import AttributeTest, Rule
from hashelld.model.score import INFINITY, parse_score


_SEPARATORS: Final = re.compile(r"[\s,;]+")


class Check(Enum):
    """What to ask a device before it is used (a word of `pcmk_host_check`)."""

    LIST = "dynamic-list"
    """Which nodes does it know?"""
    STATUS = "status"
    """What is the state of the node? If the device can tell, it can fence the node."""


class Reach(msgspec.Struct, frozen=True):
    """How a device reaches a node."""

    plug: str
    """The device's name for the node."""
    checks: tuple[Check, ...] = ()
    """What the device has to be asked first: the next question only if there is no answer to the one before."""
    is_guess: bool = False
    """The device would give the same answers for every node, so its yes does not show that it is the target's.
    `levels_for` relies on this mark to leave out devices that may belong to another node.
    """


AbilitiesOf: TypeAlias = Callable[[Agent], Abilities]


def assume(agent: Agent) -> Abilities:
    """What an agent can do, as far as its name tells."""
    return assumed(agent.type) if agent.type.startswith("fence_") else PLUGIN


class Caller(msgspec.Struct, frozen=True):
    """The node that calls the devices."""

    node: NodeId = NodeId("")
    abilities_of: AbilitiesOf = assume
    unread: Callable[[NodeId], str] = lambda _: ""
    """Why a poison pill does not count for a node; empty if it does."""
    heeds_owners: bool = True
    """It uses a device with a fixed plug only for its owner (`owners`). Pacemaker does not."""


def reach_of(agent: Agent, abilities: Abilities, parameters: Mapping[str, str], target: NodeId) -> Reach | None:
    """How a device reaches the target; None if it cannot fence it."""
    word = parameters.get("pcmk_host_check", "").strip().lower()
    plugs = host_map(parameters.get("pcmk_host_map", ""))
    known = named_hosts(agent, parameters)
    plug = plugs.get(target.lower(), target)
    if word == "none":
        return Reach(plug)
    if word == "static-list" or (known and not word):
        return Reach(plug) if target.lower() in known else None
    if word and word not in [check.value for check in Check]:
        return None  # `verify` has reported this word.
    if word:
        # A plug-in's `status` is about the device, whatever node is named, so it is asked for its list instead.
        return Reach(plug, (Check(word) if agent.type.startswith("fence_") else Check.LIST,))
    answers = {
        Check.LIST: can_do(abilities, parameters, "list"),
        Check.STATUS: tells_status(agent, abilities, parameters),
    }
    checks = tuple(check for check, has_answer in answers.items() if has_answer)
    is_guess = Check.LIST not in checks and not tells_nodes_apart(abilities, frozenset(parameters))
    return Reach(plug, checks, is_guess)


def named_hosts(agent: Agent, parameters: Mapping[str, str]) -> dict[str, str]:
    """The nodes that the configuration lists, in lower case, each with the parameter that names it."""
    lists = ["pcmk_host_list"]
    if not agent.type.startswith("fence_"):
        # These plug-ins fence the nodes that they are configured for, whatever name they are given.
        lists.append("hostlist" if "hostlist" in parameters else "hostname")
    hosts = {host.lower(): name for name in lists for host in _SEPARATORS.split(parameters.get(name, "")) if host}
    return hosts | dict.fromkeys(host_map(parameters.get("pcmk_host_map", "")), "pcmk_host_map")


def is_banned(cib: Cib, device: ResourceId, node: NodeId) -> bool:
    """Does a location constraint keep the device away from a node?

    A device for just one node is usually kept away from that node, so a ban hints at whose device it is.
    """
    locations = (
        item for item in cib.objects if isinstance(item, Location) and item.resource == device and not item.lifetime
    )
    return any(_bans(location, node) for location in locations)


def _bans(location: Location, node: NodeId) -> bool:
    if location.node is not None:
        return location.node.lower() == node.lower() and _is_never(location.score)
    return any(_is_never(rule.score) and _names(rule, node) for rule in location.rules)


def _is_never(score: str | None) -> bool:
    return (parse_score(score or "0") or 0) <= -INFINITY


def _names(rule: Rule, node: NodeId) -> bool:
    """Is this the rule `#uname eq NODE`?"""
    match rule.conditions:
        case (AttributeTest(attribute="#uname", operation="eq", value=str() as value),):
            return value.lower() == node.lower()
        case _:
            return False
