"""Checks bundles, tags, fencing levels, alerts and access roles."""

from __future__ import annotations

from typing import Final

from hashelld.cib.diagnostic import suggest
from hashelld.cib.properties import WATCHDOG_TIMEOUT, properties
from hashelld.cib.rights.xpath import XPathRefused, parse_xpath, unquoted_words
from hashelld.cib.verify.patterns import check_pattern
from hashelld.cib.verify.verifier import Verifier
from hashelld.model.administration import AclRole, AclTarget, Alert, FencingLevel, Permission, Topology
from hashelld.model.agents.device import WATCHDOG
from hashelld.model.duration import parse_duration
from hashelld.model.number import is_number
from hashelld.model.resource import Bundle, Tag, pairs_of


LEVELS: Final = range(1, 10)
"""The allowed numbers of fencing levels."""
_NUMBERS: Final = ("replicas", "replicas-per-host", "promoted-max", "masters")


def check_bundle(verifier: Verifier, bundle: Bundle) -> None:
    """Check that there is an image, that numbers are valid, and that the network settings fit."""
    options = dict(bundle.options)
    if not options.get("image"):
        verifier.error(bundle, "missing-image", f"{bundle.id}: the bundle has no image", bundle.container, "image=NAME")
    for name in _NUMBERS:
        value = options.get(name)
        if value is not None and not value.isdecimal():
            message = f"{bundle.id}: {name}={value}, but {name} expects a whole number"
            verifier.error(bundle, "bad-value", message, value)
    if options.get("replicas") == "0":
        verifier.objection(bundle, "bad-value", f"{bundle.id}: replicas=0, but at least 1 is required", "replicas=0")
    _check_mappings(verifier, bundle)
    network = dict(bundle.network or ())
    if bundle.child is not None and not (network.get("ip-range-start") or network.get("control-port")):
        message = (
            f"{bundle.id}: the cluster reaches '{bundle.child}' over the network, but the bundle has no address or port"
        )
        hint = "add network ip-range-start=ADDRESS or control-port=PORT"
        verifier.objection(bundle, "missing-network", message, bundle.child, hint)


def _check_mappings(verifier: Verifier, bundle: Bundle) -> None:
    """A port mapping needs a port or a range; a storage mapping needs a directory of the host and one in containers."""
    for port in bundle.ports:
        if (port.port is None) == (port.range is None) or (port.internal_port is not None and port.port is None):
            message = f"{bundle.id}: a port-mapping needs either a port (with an optional internal-port) or a range"
            verifier.error(bundle, "bad-mapping", message, port.id or "port-mapping")
    for storage in bundle.storage:
        if (storage.source_dir is None) == (storage.source_dir_root is None) or storage.target_dir is None:
            message = f"{bundle.id}: a storage-mapping needs a target-dir and either a source-dir or a source-dir-root"
            verifier.error(bundle, "bad-mapping", message, storage.id or "storage-mapping")


def check_tag(verifier: Verifier, tag: Tag) -> None:
    """Check that tagged objects exist."""
    for member in tag.members:
        if member == tag.id:
            verifier.error(tag, "self-reference", f"{tag.id}: the tag contains itself", member)
        elif not verifier.has(member):
            hint = suggest(member, (o.id for o in verifier.cib.objects))
            verifier.objection(tag, "unknown-object", f"{tag.id}: no object '{member}'", member, hint)


def check_topology(verifier: Verifier, topology: Topology) -> None:
    """Check that targets and devices exist, and that the levels of a target have different, valid numbers."""
    seen: set[tuple[str | None, ...]] = set()
    unknown: set[str] = set()
    for level in topology.levels:
        if level.target is not None and not (verifier.has_node(level.target) or level.target in unknown):
            unknown.add(level.target)
            _tell_target(verifier, topology, level.target)
        if level.pattern is not None:
            check_pattern(verifier, topology, level.pattern, (node.id for node in verifier.cib.nodes))
        if len(set(level.devices)) < len(level.devices):
            message = f"fencing level {level.index}: a device is listed twice"
            verifier.objection(topology, "duplicate-device", message, level.devices[0])
        for device in level.devices:
            if device in unknown or verifier.is_device(device):
                continue
            if device == WATCHDOG:
                _check_watchdog(verifier, topology, level)
            else:
                unknown.add(device)
                _tell_device(verifier, topology, device)
        if not is_number(level.index) or int(level.index) not in LEVELS:
            message = f"fencing level '{level.index}': use a number from {LEVELS.start} to {LEVELS.stop - 1}"
            verifier.error(topology, "bad-value", message, level.index)
        key = (*level.selector, level.index)
        if key in seen:
            target = level.target or level.pattern or f"{level.attribute}={level.value}"
            verifier.error(
                topology, "duplicate-level", f"{target} has two fencing levels with the number {level.index}", target
            )
        seen.add(key)


def _check_watchdog(verifier: Verifier, topology: Topology, level: FencingLevel) -> None:
    """A watchdog confirms nothing, so it is counted on only when all devices have failed."""
    own = (one for one in topology.levels if one.selector == level.selector and is_number(one.index))
    if len(level.devices) > 1 or level is not max(own, key=lambda one: int(one.index), default=level):
        message = "fencing levels: the watchdog has to be the last level, without other devices"
        verifier.objection(topology, "watchdog-level", message, WATCHDOG, "for example: node1: ipmi1 watchdog")
    elif not properties(verifier.cib).watchdog_timeout_ms:
        message = "fencing levels: the level 'watchdog' does not count, because the cluster does not rely on watchdogs"
        verifier.objection(
            topology, "watchdog-level", message, WATCHDOG, f"set {WATCHDOG_TIMEOUT}, or remove the level"
        )


def _tell_target(verifier: Verifier, topology: Topology, node: str) -> None:
    """A level for a node that does not exist leaves another node without this device. (A file may name no nodes.)"""
    if not verifier.cib.nodes:
        verifier.unknown_node(topology, node)
        return
    hint = suggest(node, (n.id for n in verifier.cib.nodes))
    verifier.objection(topology, "unknown-node", f"fencing levels: no node '{node}'", node, hint)


def _tell_device(verifier: Verifier, topology: Topology, device: str) -> None:
    if device in verifier.objects:
        verifier.objection(topology, "no-device", f"fencing levels: '{device}' is not a fencing device", device)
        return
    hint = suggest(device, (r.id for r in verifier.cib.resources))
    verifier.objection(topology, "unknown-device", f"fencing levels: no fencing device '{device}'", device, hint)


def check_alert(verifier: Verifier, alert: Alert) -> None:
    """Check that the alert has a program, and no recipient twice."""
    if not alert.path:
        verifier.error(alert, "missing-path", f"{alert.id}: the alert has no program")
    elif not alert.path.startswith("/"):
        message = f"{alert.id}: '{alert.path}' is not an absolute path"
        verifier.objection(alert, "relative-path", message, alert.path, "for example /usr/share/…")
    for pair in pairs_of((*alert.meta, *(one for recipient in alert.recipients for one in recipient.meta))):
        if pair.name == "timeout" and pair.value is not None and parse_duration(pair.value) is None:
            message = f"{alert.id}: timeout={pair.value}, but timeout expects a time such as 10s"
            verifier.objection(alert, "bad-value", message, pair.value)
    values = [recipient.value for recipient in alert.recipients]
    for value in {value for value in values if values.count(value) > 1}:
        verifier.warning(
            alert, "duplicate-recipient", f"{alert.id}: the recipient '{value}' is listed more than once", value
        )


def check_role(verifier: Verifier, role: AclRole) -> None:
    """Check that each right selects exactly one thing, and that it exists."""
    for permission in role.permissions:
        if not _is_sound(permission):
            message = f"{role.id}: a right needs exactly one of an XPath, a reference and an element type"
            verifier.error(role, "bad-right", message, permission.right)
        if permission.xpath is not None:
            _check_xpath(verifier, role, permission.xpath)
        reference = permission.reference
        if reference is not None and not verifier.has(reference):
            hint = suggest(reference, (o.id for o in verifier.cib.objects))
            message = f"{role.id}: no object '{reference}'"
            verifier.objection(role, "unknown-object", message, reference, hint)


def _check_xpath(verifier: Verifier, role: AclRole, xpath: str) -> None:
    """Check that hashell supports the XPath, and that the values in it are quoted."""
    try:
        paths = parse_xpath(xpath)
    except XPathRefused as refused:
        hint = "use a path with tests of attributes, for example //primitive[@id='ID']/meta_attributes"
        verifier.error(role, "bad-xpath", f"{role.id}: xpath '{xpath}', {refused}", xpath, hint)
        return
    for word in unquoted_words(paths):
        message = f"{role.id}: xpath '{xpath}' selects nothing, because '{word}' is not quoted"
        verifier.warning(role, "idle-right", message, xpath, f"put '{word}' in quotes")


def _is_sound(permission: Permission) -> bool:
    given = (permission.xpath, permission.reference, permission.object_type)
    is_one = sum(one is not None for one in given) == 1
    return is_one and (permission.attribute is None or permission.object_type is not None)


def check_acl_target(verifier: Verifier, target: AclTarget) -> None:
    """Check that the roles of a user or group exist."""
    for role in target.roles:
        if not isinstance(verifier.objects.get(role), AclRole):
            known = (o.id for o in verifier.cib.objects if isinstance(o, AclRole))
            verifier.error(target, "unknown-acl-role", f"{target.id}: no role '{role}'", role, suggest(role, known))
