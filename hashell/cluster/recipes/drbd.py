"""Preconditions on DRBD. A check raises `Unmet` or `Unknown`.

drbdadm reads the configuration, in the syntax of the node's kernel module, and merges the section `common` into it.
"""

from __future__ import annotations

import shlex
import xml.etree.ElementTree as ET
from collections.abc import Mapping
from typing import Final

from hashell.cluster.recipes import node_checks
from hashell.cluster.recipes.cluster_checks import Cluster, given
from hashell.cluster.recipes.facts import Facts, Unknown, Unmet
from hashell.settings import HASHELLD
from hashelld.model.wording import counted, listed


SHIMS: Final = "/var/lib/hashell/shims"
_HANDLERS: Final = {
    "8": {"fence-peer": "crm-fence-peer.sh", "after-resync-target": "crm-unfence-peer.sh"},
    "9": {"fence-peer": "crm-fence-peer.9.sh", "unfence-peer": "crm-unfence-peer.9.sh"},
}
"""By the major version of the module. The scripts for 8 read /proc/drbd, in which 9 has no states."""
_USABLE: Final = frozenset({"UpToDate", "Consistent"})
"""A copy that was up to date calls itself Consistent until it has met its peer again."""


def module(facts: Facts) -> str:
    """The kernel has DRBD 8.4 or 9. Returns the major version."""
    version = "".join(facts.lines("drbd_module"))
    if not version:
        raise Unmet("the kernel has no DRBD, and no module for it")
    if not version.startswith(("8.4.", "9.")):
        raise Unmet(f"the kernel has DRBD {version}, not 8.4 or 9")
    return version[0]


def two_nodes(cluster: Cluster, name: str) -> None:
    """The cluster has one node for each of the two copies, and does not manage the resource yet."""
    if len(cluster.nodes) != 2:
        raise Unmet(f"the cluster has {counted(len(cluster.nodes), 'node')}, but this recipe is for exactly two")
    for primitive, value in given(cluster.before, "drbd_resource"):
        if value == name:
            raise Unmet(f"{primitive} manages the DRBD resource {name} already")


def resource(facts: Facts, name: str) -> str:
    """The resource is on this node and one other. Returns its configuration."""
    own, found = "".join(facts.lines("host_name")), _configured(facts, name)
    if own != facts.node:
        raise Unmet(f"uname -n says {own}, but DRBD's fence handler takes that for the name of the node")
    hosts = [host.get("name", "") for host in found.findall("host")]
    if own not in hosts or len(hosts) != 2:
        raise Unmet(f"{name} is configured for {listed(hosts)}, not for the two nodes of the cluster")
    return _comparable(found)


def _comparable(element: ET.Element) -> str:
    """An element without what depends on the node that describes it: the order, the file, and the peer's name."""
    attributes = sorted(pair for pair in element.items() if pair[0] != "conf-file-line")
    children = sorted(_comparable(child) for child in element if child.get("name") != "_name")
    return f"({element.tag} {attributes} {(element.text or '').strip()} {' '.join(children)})"


def same_resource(found: Mapping[str, str | None], name: str) -> None:
    """All nodes have the same configuration."""
    node_checks.same_everywhere(found, f"{name} is configured differently")


def synchronous(facts: Facts, name: str) -> None:
    """A write is acknowledged when both disks have it, and only one node can write."""
    found = _configured(facts, name)
    if protocols := _values(found, "protocol") - {"C"}:
        raise Unmet(f"{name} uses protocol {min(protocols)}, so a failover loses acknowledged writes")
    if _values(found, "allow-two-primaries") - {"no"}:
        raise Unmet(f"{name} has allow-two-primaries, so both nodes could mount the file system")


def fencing(facts: Facts, name: str, software: str) -> None:
    """A primary that loses its peer holds its writes until the cluster has banned the peer's copy."""
    found, major = _configured(facts, name), module(facts)
    if _values(found, "fencing") != {"resource-and-stonith"}:
        section = "disk" if major == "8" else "net"
        raise Unmet(f"{name} lacks 'fencing resource-and-stonith;' in its section {section}")
    for handler, script in _HANDLERS[major].items():
        path = f"PATH={SHIMS}:$PATH " if software == HASHELLD else ""
        for command in sorted(_values(found, handler)) or [""]:
            if flaw := _handler_flaw(facts, command, script, software):
                wanted = f'{handler} "{path}/usr/lib/drbd/{script}";'
                raise Unmet(f"the handler {handler} of {name} {flaw}; DRBD {major} needs: {wanted}")


def _handler_flaw(facts: Facts, command: str, script: str, software: str) -> str:
    """What is wrong with a handler's command. The kernel gives it only the system's folders as PATH."""
    try:
        words = [word.removesuffix(";") for word in shlex.split(command)]
    except ValueError:
        return "has an unclosed quote"
    program = next((word for word in words if word.startswith("/") and word.endswith(f"/{script}")), None)
    if program is None:
        return f"does not call {script}" if words else "is not set"
    paths = [word.removeprefix("PATH=") for word in words[: words.index(program)] if word.startswith("PATH=")]
    first = paths[-1].partition(":")[0] if paths else ""
    reaches_hashelld = first.startswith("/") and b"hashell" in facts.data("content", f"{first}/cibadmin")
    if facts.kind(program) == "missing":
        return f"calls {program}, which does not exist"
    if software == HASHELLD and not reaches_hashelld:
        return "does not have hashelld's cibadmin first in its PATH"
    if software != HASHELLD and reaches_hashelld:
        return "calls hashelld's cibadmin, but the cluster runs Pacemaker"
    if paths and {"$PATH", "${PATH}", "/usr/bin"}.isdisjoint(paths[-1].split(":")):
        return "does not have the system's programs in its PATH"
    return ""


def data(facts: Facts, name: str) -> str:
    """The disks have DRBD's metadata. Returns their states."""
    _configured(facts, name)
    lines = facts.lines("drbd_disks", name)
    states = [line.partition("/")[0] for line in lines if line.partition("/")[0].isalpha()]
    if any("No valid meta data" in line for line in lines):
        raise Unmet(f"the disk of {name} has no DRBD metadata")
    if "Diskless" in states:
        raise Unmet(f"{name} runs without its disk")
    if not states or len(states) < len(lines):
        raise Unknown(f"drbdadm does not report the state of {name}: {' '.join(lines)}")
    return " ".join(states)


def one_good_copy(found: Mapping[str, str | None], name: str) -> None:
    """One node can be promoted. `found` has None for a node that could not tell."""
    if all(states is not None and not _USABLE.issuperset(states.split()) for states in found.values()):
        told = listed(f"{states} on {node}" for node, states in found.items())
        raise Unmet(f"no copy of {name} is up to date: it is {told}")


def device_unused(cluster: Cluster, _name: str, path: str, directory: str) -> None:
    """No resource has the device or the mount point."""
    for primitive, value in given(cluster.before, "device", "directory"):
        if value in (path, directory):
            raise Unmet(f"{primitive} uses {value} already")


def device(facts: Facts, name: str, path: str, directory: str) -> None:
    """The device belongs to the resource, and only the cluster will mount it. Its backing disk is never mounted."""
    facts.kind(directory)
    at_directory = facts.lines("fstab_at", directory)
    volumes = [
        volume
        for host in _configured(facts, name).findall("host")
        if host.get("name") == facts.node
        for volume in host.findall("volume")
    ]
    if not volumes:
        raise Unknown(f"{name} has no volume on this node")
    names = {volume: _device_names(name, volume) for volume in volumes}
    volume = next((volume for volume in volumes if path in names[volume]), None)
    if volume is None:
        raise Unmet(f"{path} is not a device of {name}, which has {listed(one[0] for one in names.values())}")
    for one in dict.fromkeys((path, *names[volume], volume.findtext("disk", ""))):
        if one.startswith("/"):
            node_checks.not_mounted(facts, one)
    if node_checks.mounts_at_boot(at_directory):
        raise Unmet(f"/etc/fstab mounts {directory}")


def _device_names(name: str, volume: ET.Element) -> list[str]:
    """The device of a volume, and the links that udev makes to it."""
    minors = [f"/dev/drbd{one.get('minor')}" for one in volume.findall("device")]
    link = f"/dev/drbd/by-res/{name}"
    return [*filter(None, [volume.findtext("device")]), *minors, link, f"{link}/{volume.get('vnr')}"]


def _configured(facts: Facts, name: str) -> ET.Element:
    """The resource as drbdadm understands it."""
    if name.startswith("-") or name == "all":
        raise Unmet(f"'{name}' is not the name of a DRBD resource")
    text = "\n".join(facts.lines("drbd_resource", name))
    if not text.startswith("<resource "):
        raise Unmet(f"drbdadm cannot read the resource {name}: {' '.join(text.split())}")
    try:
        return ET.fromstring(text)  # noqa: S314 - it begins with an element, so it has no entities
    except ET.ParseError as error:
        raise Unknown(f"drbdadm describes {name} in XML that is not valid: {error}") from None


def _values(found: ET.Element, option: str) -> set[str]:
    """The values of an option in all sections, also in those of single connections and volumes."""
    return {one.get("value", "yes") for one in found.iter("option") if one.get("name") == option}
