"""How a fencing device is told which node is meant, and how its answers are read."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Final

from hashelld.model.agents.abilities import Abilities
from hashelld.model.agents.device import HEURISTICS, told_to_device
from hashelld.model.pattern import pattern


FOR_GUESTS: Final = ("fence_xvm", "fence_virt")
"""The agents of fence-virt. They do not use the library of the others, and so read their parameters differently."""
_PLUG_NAMES: Final = ("plug", "port")
_DOMAIN: Final = "domain"
_DYNAMIC: Final = "dynamic"
"""A value that leaves the plug to the cluster."""
_MAP_ENTRY: Final = pattern(r"(?:\\.|[^\s;\\])+")
_ESCAPED: Final = pattern(r"\\(.)")
_NO_LIST: Final = ("N/A", "NOTICE")
_ADDRESS: Final = ("ip", "ipaddr", "ilo_hostname")
_INSTEAD_OF_PLUG: Final = {"fence_openstack": "uuid", "fence_mpath": "key", "fence_scsi": "key"}
"""With this parameter, the agent ignores the plug that it is given."""
_WITHOUT_PLUG: Final = ("fence_dummy", "fence_kdump", "fence_legacy", "fence_scsi", "fence_watchdog", *HEURISTICS)
"""They go by `nodename` whatever the plug is, or switch nothing."""
_USUAL_PORTS: Final = ("22", "23", "80", "161", "443", "623")
_MANNER: Final = pattern(r"delay|timeout|wait|retry|passw|^login|^username|^identity|verbose|debug|quiet|^ssl|^method")
"""Parameters that say how a device is called, and not what it switches."""


def host_map(text: str) -> dict[str, str]:
    """`node1:1;node2:2,3` by node names in lower case. In a plug's name, a backslash protects separators."""
    pairs = (re.split("[:=]", entry, maxsplit=1) for entry in _MAP_ENTRY.findall(text))
    return {pair[0].lower(): _ESCAPED.sub(r"\1", pair[1]) for pair in pairs if len(pair) == 2 and all(pair)}


def plug_of(parameters: Mapping[str, str], node: str) -> str:
    """The device's name for a node."""
    return host_map(parameters.get("pcmk_host_map", "")).get(node.lower(), node)


def target_names(agent_type: str) -> tuple[str, ...]:
    """The parameters that are one and the same to an agent: the device's name for the target."""
    return (_DOMAIN, *_PLUG_NAMES) if agent_type in FOR_GUESTS else _PLUG_NAMES


def target_lines(agent_type: str, parameters: Mapping[str, str], target: str, plug: str) -> dict[str, str]:
    """The parameters that tell the agent which node is meant: always nodename, and the plug unless it is configured."""
    argument, names = parameters.get("pcmk_host_argument", "plug"), target_names(agent_type)
    # Other agents get `port` whatever `plug` says, because old ones do not know that name.
    deciding = set(names) if argument == "plug" or (agent_type in FOR_GUESTS and argument in names) else {argument}
    if argument != _DOMAIN and target.lower() in host_map(parameters.get("pcmk_host_map", "")):
        deciding.discard(_DOMAIN)  # It may be the guest of another node in the map.
    is_fixed = any(parameters.get(name, _DYNAMIC) != _DYNAMIC for name in deciding)
    if argument == "none" or is_fixed:
        return {"nodename": target}
    return {"nodename": target, argument: plug or target}


def with_target(agent_type: str, options: Mapping[str, str], target: Mapping[str, str]) -> dict[str, str]:
    """The configured parameters and the `target_lines`, with the plug under one name only: fence_xvm refuses two.

    Configured names with different values are all kept, because to choose one might fence another machine.
    """
    names = target_names(agent_type)
    configured = {options[name]: name for name in names if options.get(name, _DYNAMIC) != _DYNAMIC}
    kept = configured.values() if target.keys().isdisjoint(names) else ()
    return {name: value for name, value in options.items() if name not in names or name in kept} | dict(target)


def fixed_plug(agent_type: str, abilities: Abilities, parameters: Mapping[str, str], target: str) -> str:
    """The configured plug that the agent switches when it is called for the target; empty if it goes by the target."""
    given = {name: value.strip() for name, value in parameters.items() if value != _DYNAMIC}
    if overriding := given.get(_INSTEAD_OF_PLUG.get(agent_type, "")):
        return overriding
    is_told = bool(target_lines(agent_type, parameters, target, target).keys() - {"nodename"})
    if is_told or agent_type in _WITHOUT_PLUG or not agent_type.startswith("fence_"):
        return ""
    argument, names = parameters.get("pcmk_host_argument", "plug"), target_names(agent_type)
    if argument not in (*names, "none", "nodename"):
        return given.get(argument, "")
    goes_by_name = "nodename" in abilities.parameters or argument == "nodename"
    if goes_by_name and abilities.argument != "plug" and agent_type not in FOR_GUESTS:
        return ""  # It has no plug, so its `port` is a TCP port.
    return next((given[name] for name in names if given.get(name)), "")


def address_of(parameters: Mapping[str, str]) -> str:
    """The address of a device, in lower case; empty if it has none."""
    return max(parameters.get(name, "") for name in _ADDRESS).strip().lower()


def selectors(agent_type: str, parameters: Mapping[str, str]) -> dict[str, str]:
    """The parameters that may decide which machine is switched, apart from address and plug."""
    apart = {*_ADDRESS, *target_names(agent_type), "nodename"}
    if parameters.get("ipport") in _USUAL_PORTS:
        apart.add("ipport")
    told = told_to_device(parameters)
    return {name: value for name, value in told.items() if name not in apart and not _MANNER.search(name)}


def what_is_switched(agent_type: str, parameters: Mapping[str, str], plug: str) -> str:
    """A text that is equal for two devices only if they switch the same machine."""
    return repr((agent_type, address_of(parameters), plug, sorted(selectors(agent_type, parameters).items())))


def listed_in(stdout: str) -> frozenset[str] | None:
    """The names and aliases in a device's list, in lower case; None if the device says that it has no list."""
    names: set[str] = set()
    for line in stdout.splitlines():
        text = line.strip()
        if text.startswith(_NO_LIST):
            return None
        # Agents print `plug,alias`, sometimes followed by a state; plug-ins print names separated by spaces.
        words = text.split(",")[:2] if "," in text else text.split()
        names.update(word.strip().lower() for word in words)
    names.discard("")
    return frozenset(names)
