"""The fencing devices that write pills: what they use, and the edits that create one or make it fit. Pure."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import count
from typing import Final

from hashell.cluster.sbd.disks import Timeouts
from hashell.editing.renaming import with_names
from hashell.editing.setting import set_param, set_property, unset_property
from hashell.language.lower import read_cib
from hashelld.agents.outlet import host_map
from hashelld.cib.diff import difference
from hashelld.cib.document import Cib
from hashelld.cib.edit import Edit, Put, apply
from hashelld.cib.properties import FENCING, FENCING_TIMEOUT, WATCHDOG_TIMEOUT, properties
from hashelld.model.administration import Topology
from hashelld.model.agents.device import SBD_AGENT, WATCHDOG, disks_parameter, disks_text
from hashelld.model.duration import parse_duration
from hashelld.takeover import pills
from hashelld.takeover.devices import Configured
from hashelld.takeover.hosts import named_hosts
from hashelld.takeover.pills import disks_of


_PLUGIN_LEAST_MS: Final = 20_000
"""external/sbd looks at the property itself, and fails if it is shorter than this or than 1.2 times msgwait."""
_SPARE_S: Final = 10


def pill_devices(cib: Cib) -> tuple[Configured, ...]:
    """The devices in use that write pills."""
    return tuple(one for one in pills.pill_devices(cib) if not one.is_stopped)


def is_covered(cib: Cib, node: str) -> bool:
    """Would pills be written for this node? A host list may leave it to other devices."""
    lists = [named_hosts(one.agent, one.parameters) for one in pill_devices(cib)]
    return not lists or any(not hosts or node.lower() in hosts for hosts in lists)


def slot_name(cib: Cib, node: str) -> str:
    """The name to which the pills for a node are addressed."""
    maps = (host_map(one.parameters.get("pcmk_host_map", "")) for one in pill_devices(cib))
    return next((found[node.lower()] for found in maps if node.lower() in found), node)


def short_timeouts(cib: Cib, device: Configured, timeouts: Timeouts) -> dict[str, int]:
    """The parameters or the property that end a call of a device too early, with their milliseconds."""
    found: dict[str, int] = {}
    usual_ms = properties(cib).fencing_timeout_ms
    for name in ("pcmk_reboot_timeout", "pcmk_off_timeout"):
        given_ms = parse_duration(device.parameters.get(name, ""))
        found |= {name: given_ms} if given_ms else {FENCING_TIMEOUT: usual_ms}
    short = {name: span_ms for name, span_ms in found.items() if span_ms < timeouts.fencing_ms}
    is_refused = device.agent.type != SBD_AGENT and usual_ms < max(timeouts.fencing_ms, _PLUGIN_LEAST_MS)
    return short | ({FENCING_TIMEOUT: usual_ms} if is_refused else {})


def enough_s(timeouts: Timeouts) -> int:
    """A timeout for the device that leaves room for a slow start of the agent."""
    return max(-(-timeouts.fencing_ms // 1000) + _SPARE_S, _PLUGIN_LEAST_MS // 1000)


def fencing_edits(cib: Cib, agent: str, disks: Sequence[str], timeouts: Timeouts, head_start: str) -> tuple[Edit, ...]:
    """What makes the cluster fence through these disks. A device that is there stays, and gets what it lacks.

    `head_start` is the `pcmk_delay_base` of a new device, or empty.
    """
    after = cib if pill_devices(cib) else apply(cib, (_new_device(cib, agent, disks, head_start),))
    for device in pill_devices(after):
        name = disks_parameter(device.agent.type, device.parameters)
        if set(disks_of(device)) != set(disks) and disks_of(device):
            after = apply(after, set_param(after, device.id, name, disks_text(name, tuple(disks))))
    after = _with_timeouts(after, timeouts)
    if not properties(after).has_fencing:
        after = apply(after, set_property(after, FENCING, "true"))
    if properties(after).watchdog_timeout_ms:
        after = apply(after, unset_property(after, WATCHDOG_TIMEOUT))
    return difference(cib, _in_place_of_watchdog(after))


def _in_place_of_watchdog(cib: Cib) -> Cib:
    """sbd takes the watchdog over, so its device gets the levels that have named the watchdog."""
    if cib.find(WATCHDOG) is not None:
        return cib
    device = pill_devices(cib)[0].id
    return apply(cib, tuple(Put(with_names(one, WATCHDOG, device)) for one in cib.objects if isinstance(one, Topology)))


def _with_timeouts(cib: Cib, timeouts: Timeouts) -> Cib:
    """The configuration with enough time for each device that writes pills."""
    value = f"{enough_s(timeouts)}s"
    for device in pill_devices(cib):
        for name in short_timeouts(cib, device, timeouts):
            cib = apply(
                cib,
                set_property(cib, name, value) if name == FENCING_TIMEOUT else set_param(cib, device.id, name, value),
            )
    return cib


def _new_device(cib: Cib, agent: str, disks: Sequence[str], head_start: str) -> Put:
    """It needs no host list: it lists the nodes that have a slot, so also those that are added later."""
    names = (f"stonith-sbd{f'-{number}' if number > 1 else ''}" for number in count(1))
    parameter = disks_parameter(agent, {})
    delay = f' pcmk_delay_base="{head_start}"' if head_start and not properties(cib).priority_fencing_delay_ms else ""
    text = (
        f"primitive {next(name for name in names if cib.find(name) is None)} stonith:{agent}"
        f' params {parameter}="{disks_text(parameter, tuple(disks))}"{delay} op monitor interval=60s timeout=60s'
    )
    return Put(read_cib(text)[0].objects[0])
