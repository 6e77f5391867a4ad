"""Finds resources that would let a service run twice, for the table of risky settings."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from hashelld.cib.document import Cib
from hashelld.cib.properties import properties
from hashelld.cib.relations import With, is_required, with_needed
from hashelld.cib.resources import effective_agent, inherited_meta, is_promotable, parameters_of
from hashelld.model.addresses.floating import address_parameter
from hashelld.model.agents.databases import DRBD, GALERA, POSTGRESQL, REDIS
from hashelld.model.agents.device import FABRIC, FENCING_DEVICE
from hashelld.model.agents.units import may_be_unit, unit_name
from hashelld.model.resource import Primitive, value_of


_WRITERS: Final = frozenset({"LVM", "LVM-activate", "Raid1", "VirtualDomain", "Xen", "ZFS", "mdraid"})
"""The agents that write to a disk which other nodes see, too."""
_REPLICATED: Final = POSTGRESQL | {DRBD, GALERA, REDIS, "mariadb", "mysql"}
_DISKS: Final = ("/dev/", "-U", "-L", "--uuid", "--label", "UUID=", "LABEL=", "PARTUUID=", "PARTLABEL=")
"""How the `device` of a Filesystem begins if it is a block device."""
_NEVER_WRITTEN: Final = frozenset({"none", "iso9660", "squashfs", "erofs"})
"""A bind mount, and types that are always read-only. `ro` is not enough: a journal is replayed all the same."""
_ONLY_STORAGE: Final = FABRIC - {"fence_compute", "fence_ifmib"}


def unfenced_data(cib: Cib, primitive: Primitive) -> Iterator[str]:
    """Find a disk, guest or replicated database in a cluster that does not fence."""
    if properties(cib).has_fencing or len(cib.nodes) < 2:
        return
    kind = _type_of(cib, primitive)
    if kind in _WRITERS or _disk_of(cib, primitive) or (kind in _REPLICATED and is_promotable(cib, primitive.id)):
        yield "with stonith-enabled=false"


def second_owner(cib: Cib, primitive: Primitive) -> Iterator[str]:
    """Find a unit, address or disk that another resource manages, too. One node may mount a disk several times."""
    owned = _owned(cib, primitive)
    owners = cib.derived(_owners).get(owned, [])
    if len(owners) > 1 and not (_disk_of(cib, primitive) and _are_together(cib, primitive, owners)):
        yield f"with {owned} in two resources"


def uncut_address(cib: Cib, primitive: Primitive) -> Iterator[str]:
    """Find an address whose `fencing-device`, which its group may give it, only cuts a node off from storage."""
    if address_parameter(effective_agent(cib, primitive)) is None:
        return
    name = value_of(primitive.meta, FENCING_DEVICE)
    if name is None:
        name = inherited_meta(cib, primitive).get(FENCING_DEVICE, "")
    device = cib.find(name)
    if isinstance(device, Primitive) and _type_of(cib, device) in _ONLY_STORAGE:
        yield f"with a {FENCING_DEVICE} that only cuts off storage"


def _owners(cib: Cib) -> dict[str, list[str]]:
    owners: dict[str, list[str]] = {}
    for one in cib.resources:
        if isinstance(one, Primitive) and (owned := _owned(cib, one)):
            owners.setdefault(owned, []).append(one.id)
    return owners


def _owned(cib: Cib, primitive: Primitive) -> str:
    """The unit, address or disk that it manages, in words; empty if it is something else."""
    agent = effective_agent(cib, primitive)
    if agent is not None and may_be_unit(agent):
        return unit_name(agent.type)
    if name := address_parameter(agent):
        values = parameters_of(cib, primitive)
        where = (values.get(name, "").lower(), values.get("nic"), values.get("network_namespace"))
        return " on ".join(filter(None, where)) if where[0] else ""
    return _disk_of(cib, primitive)


def _are_together(cib: Cib, primitive: Primitive, others: list[str]) -> bool:
    """Do groups or mandatory colocations keep each of the others on one node with it?"""

    def hosts(name: str) -> set[str]:
        return set(with_needed(cib, [name], lambda one: isinstance(one, With) and is_required(one)))

    return all(hosts(primitive.id) & hosts(name) for name in others)


def _disk_of(cib: Cib, primitive: Primitive) -> str:
    values = parameters_of(cib, primitive) if _type_of(cib, primitive) == "Filesystem" else {}
    device = values.get("device", "")
    return device if device.startswith(_DISKS) and values.get("fstype") not in _NEVER_WRITTEN else ""


def _type_of(cib: Cib, primitive: Primitive) -> str:
    agent = effective_agent(cib, primitive)
    return agent.type if agent is not None and agent.standard in ("ocf", "stonith") else ""
