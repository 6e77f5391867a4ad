"""What a fencing agent can do, as its metadata says."""

from collections.abc import Mapping
from types import MappingProxyType
from typing import TYPE_CHECKING, Final

import msgspec

from hashelld.model.agents.device import FABRIC


if TYPE_CHECKING:
    # This module imports an XML parser, which a shell that only decodes a status does not need.
    from hashelld.model.agents.metadata import Metadata


class Abilities(msgspec.Struct, frozen=True, kw_only=True):
    """The actions of a fencing agent, and what it has to be told about its target."""

    actions: frozenset[str]
    is_fabric: bool = False
    """It only cuts a node off from storage or network. The node keeps running, and `on` restores its access."""
    argument: str = "plug"
    """The parameter for the device's name of the target. Empty: the agent has none."""
    parameters: frozenset[str] = frozenset()
    """All parameters; empty if they are not known."""


_NONE: Final[Mapping[str, str]] = MappingProxyType({})
_POWER: Final = frozenset({"on", "off", "reboot", "status", "monitor"})
_ARGUMENTS: Final = ("plug", "port")
ASSUMED: Final = Abilities(actions=_POWER)
"""For an agent whose metadata is not known."""
_ASSUMED_FABRIC: Final = Abilities(actions=_POWER - {"reboot"}, is_fabric=True)
PLUGIN: Final = Abilities(actions=frozenset({"on", "off", "reboot", "monitor", "list"}))
"""Every plug-in of cluster-glue. Its `status` is its own, not that of a node."""
_BOARDS: Final = (
    *("fence_alom", "fence_amt", "fence_amt_ws", "fence_drac", "fence_idrac", "fence_imm", "fence_redfish"),
    *("fence_ilo", "fence_ilo2", "fence_ilo3", "fence_ilo4", "fence_ilo5", "fence_ilo_mp", "fence_ilo_ssh"),
    *("fence_ilo3_ssh", "fence_ilo4_ssh", "fence_ilo5_ssh", "fence_ipmilan", "fence_ipmilanplus", "fence_rsa"),
    *("fence_rsb", "external/drac5", "external/ibmrsa", "external/ipmi", "external/riloe"),
)
"""Agents for the management board of one machine. Their names tell this where no metadata is at hand."""
_NO_BOARDS: Final = ("fence_powerman", "fence_vmware")
"""Their metadata is like that of a board, but they read the plug."""


def assumed(agent_type: str) -> Abilities:
    """What an agent can probably do, as long as its metadata is not known."""
    return _ASSUMED_FABRIC if agent_type in FABRIC else ASSUMED


def abilities_of(metadata: "Metadata") -> Abilities:
    """What the metadata of a fencing agent says."""
    names = frozenset(parameter.name for parameter in metadata.parameters)
    return Abilities(
        actions=frozenset(action.name for action in metadata.actions),
        is_fabric=any(action.name == "on" and action.automatic for action in metadata.actions),
        argument=next((name for name in _ARGUMENTS if name in names), ""),
        parameters=names,
    )


def briefly(abilities: Abilities) -> Abilities:
    """With only those parameters that `tells_nodes_apart` looks at."""
    return msgspec.structs.replace(abilities, parameters=abilities.parameters & {"port_as_ip", "nodename"})


def is_board(agent_type: str, abilities: Abilities = ASSUMED, parameters: Mapping[str, str] = _NONE) -> bool:
    """Does a device switch the machine at its address, whichever node it is called for? It then needs no plug."""
    is_for_one = agent_type in _BOARDS or ("port_as_ip" in abilities.parameters and agent_type not in _NO_BOARDS)
    is_plug_ignored = parameters.get("port_as_ip", "").lower() not in ("1", "yes", "on", "true")
    return is_for_one and is_plug_ignored and parameters.get("pcmk_host_argument", "none") in (*_ARGUMENTS, "none")


def tells_nodes_apart(abilities: Abilities, given: frozenset[str]) -> bool:
    """Does the answer of a device to `status` depend on the node that it is asked about?

    The plug of many agents for one machine (`fence_ipmilan`) means nothing without `port_as_ip`.
    """
    is_for_one = "port_as_ip" in abilities.parameters and "port_as_ip" not in given
    return "nodename" in abilities.parameters or (bool(abilities.argument) and not is_for_one)
