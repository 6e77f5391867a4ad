"""Facts about fencing agents, and which parameters of a fencing resource are passed to its agent."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final


FABRIC: Final = frozenset(
    {
        "fence_brocade",
        "fence_cisco_mds",
        "fence_compute",
        "fence_ifmib",
        "fence_mpath",
        "fence_sanbox2",
        "fence_scsi",
    }
)
"""Agents that cut a node off from its storage or network. The node itself keeps running; `on` restores its access.

The metadata of these agents declares an automatic `on`.
"""
HEURISTICS: Final = frozenset({"fence_heuristics_ping"})
"""Agents that only decide whether the other devices of their level are used."""
ASKS_CLUSTER: Final = "pcmk_asks_cluster"
"""Parameter of a device for the cluster itself: which parameter of the agent is the path of `corosync-cmapctl`."""
NULL: Final = "null"
"""The plug-in of cluster-glue for tests. Like fence_dummy, it reports success and fences nothing."""

WATCHDOG: Final = "watchdog"
"""A node's own watchdog in place of a device: in a fencing level, in the history, and in `off_by` of the log."""
WATCHDOG_AGENT: Final = "fence_watchdog"
"""With this agent, a resource named `watchdog` stands for it under Pacemaker. The agent itself does nothing."""

SUICIDE: Final = "suicide"
USELESS_PLUGINS: Final = frozenset({SUICIDE, "external", "rhcs"})
"""Compiled plug-ins of cluster-glue that fence only the node that runs them, or only load other plug-ins."""
FENCING_DEVICE: Final = "fencing-device"
"""Meta attribute of a resource: the device that can cut a node off from it, so that the node need not be fenced."""
UNFENCED: Final = "#node-unfenced"
"""Transient node attribute: when the node was last given access (seconds since 1970). Missing or 0 means never."""
DIGESTS_ALL: Final = "#digests-all"
DIGESTS_SECURE: Final = "#digests-secure"
"""Transient node attributes: the parameters with which the node was given access.

Each device has an entry of the form `DEVICE:AGENT:DIGEST,`.
"""
PROVIDES: Final = "provides"
SBD_AGENT: Final = "fence_sbd"
SBD_PLUGIN: Final = "external/sbd"
SBD_DEVICE: Final = "SBD_DEVICE"
"""The variable with the disks of sbd."""
_DISKS_PARAMETERS: Final = {SBD_AGENT: "devices", SBD_PLUGIN: "sbd_device"}

# Parameters for the cluster, not for the agent. A configured `action` would override the action that the cluster asks
# for, and an agent that gets no valid action power-cycles the node.
_OWN_PREFIXES: Final = ("pcmk_", "crm_")
_OWN_NAMES: Final = frozenset({"action", "option", "priority", "provides", "stonith-timeout"})


def told_to_device(parameters: Mapping[str, str]) -> dict[str, str]:
    """The parameters that are passed to the fencing agent: all but those for the cluster itself."""
    return {
        name: value
        for name, value in parameters.items()
        if name not in _OWN_NAMES and not name.startswith(_OWN_PREFIXES)
    }


def disks_parameter(agent_type: str, parameters: Mapping[str, str]) -> str:
    """The parameter that names the disks of a device that writes poison pills; empty for any other device."""
    return _DISKS_PARAMETERS.get(parameters.get("plugin", "") if agent_type == "fence_legacy" else agent_type, "")


def disks_in(text: str) -> tuple[str, ...]:
    """The disks of a list. sbd and its plug-in divide it with `;`, and fence_sbd with `,`."""
    return tuple(dict.fromkeys(filter(None, map(str.strip, text.replace(",", ";").split(";")))))


def disks_text(parameter: str, disks: tuple[str, ...]) -> str:
    """These disks as the value of a `disks_parameter`."""
    return ("," if parameter == _DISKS_PARAMETERS[SBD_AGENT] else ";").join(disks)


def is_unfencing(provides: str | None) -> bool:
    """Does the meta attribute `provides` of a device say that nodes must be unfenced through it?"""
    return (provides or "").strip().lower() == "unfencing"
