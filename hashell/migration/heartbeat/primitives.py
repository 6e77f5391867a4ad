"""Turns the resources of haresources into primitives: addresses, OCF agents, init scripts and heartbeat scripts."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping
from ipaddress import AddressValueError, IPv4Address, IPv6Address, NetmaskValueError, ip_network
from typing import Final

from hashell.migration.account import Entry
from hashell.migration.heartbeat.haresources import Word
from hashell.migration.heartbeat.instances import Instance, path_of
from hashell.migration.heartbeat.parameters import ADDRESS_SCRIPTS, FOR_MONITORS, SLOW, TWINS
from hashell.migration.names import Names, Pairs, attributes
from hashell.migration.notices import Messages
from hashelld.model.addresses.floating import ADDRESS, WATCH_LINK
from hashelld.model.ids import ResourceId
from hashelld.model.resource import Agent, NvPair, Operation, Primitive


_LOOKS_LIKE_ADDRESS: Final = re.compile(r"(?:\d[^./]*\.){3}\d[^./]*(?:/|\Z)")
_KERNEL_LABEL_LENGTH: Final = 15
"""The kernel's limit for `eth0:0`."""
_QUICK_TIMEOUT: Final = "20s"
_SLOW_TIMEOUT: Final = "60s"


def operation(name: str, interval: str, timeout: str) -> Operation:
    """`op NAME interval=… timeout=…`."""
    return Operation(name, (NvPair("interval", interval), NvPair("timeout", timeout)))


def resource(name: str, agent: Agent, params: Pairs = (), timeout: str = _QUICK_TIMEOUT) -> Primitive:
    """A primitive with timeouts and a monitor, which heartbeat did not have."""
    operations = (
        operation("start", "0", _SLOW_TIMEOUT),
        operation("stop", "0", _SLOW_TIMEOUT),
        operation("monitor", "10s", timeout),
    )
    return Primitive(id=ResourceId(name), agent=agent, params=attributes(params), operations=operations)


def primitive_of(
    written: Word, instances: Mapping[str, Instance], scripts: Collection[str], names: Names, messages: Messages
) -> Primitive | None:
    """The primitive for a resource of haresources; None if there is an error.

    `instances` are the files in conf/OCF, and `scripts` those that are known to be in resource.d.
    """
    word, entry = written.text, written.entry
    entry.carry()
    if _LOOKS_LIKE_ADDRESS.match(word):
        return _address(word, entry, names, messages, has_alias=True)
    script, *arguments = word.split("::")
    if not script or "/" in script:
        messages.error(entry.where, f"'{script}' is not a resource; write ADDRESS/…, SCRIPT or SCRIPT::ARGUMENT…")
        return None
    if script in ADDRESS_SCRIPTS:
        if len(arguments) != 1:
            messages.error(entry.where, f"{script} takes one argument, {script}::ADDRESS/MASK/INTERFACE/BROADCAST")
            return None
        entry.notice(f"{script} becomes {ADDRESS}, which does the same but does not need ifconfig", warns=False)
        return _address(arguments[0], entry, names, messages, has_alias=script == "IPaddr")
    if script == "OCF":
        return _ocf(arguments, entry, instances, names, messages)
    if script in TWINS:
        return _twin(script, arguments, entry, names, messages)
    if not arguments and script not in scripts:
        entry.notice(
            f"{script} becomes lsb:{script}; if the script is in resource.d, change it to heartbeat:{script}",
            warns=False,
        )
        return resource(names.new(script), Agent("lsb", "", script))
    entry.notice(
        f"{script} becomes heartbeat:{script}, a script in resource.d, with the arguments as parameters 1, 2…",
        warns=False,
    )
    numbered = tuple((str(at), value) for at, value in enumerate(arguments, start=1))
    return resource(names.new(script), Agent("heartbeat", "", script), numbered)


def _address(word: str, entry: Entry, names: Names, messages: Messages, *, has_alias: bool) -> Primitive | None:
    """An address. IPaddr, which also sets a bare address, made an alias such as eth0:0; `ifconfig` shows no others."""
    text, *rest = word.split("/")
    try:
        address = IPv6Address(text) if ":" in text else IPv4Address(text)
    except AddressValueError:
        messages.error(entry.where, f"'{text}' is not an IP address")
        return None
    mask = rest.pop(0) if rest else ""
    is_broadcast = bool(rest) and rest[0][:1].isdigit()
    interface = rest.pop(0) if rest and not is_broadcast else ""
    broadcast = rest.pop(0) if rest else ""
    if rest:
        messages.error(entry.where, f"'{word}' has too many parts; write ADDRESS/MASK/INTERFACE/BROADCAST")
        return None
    prefix = _prefix(address, mask, entry, messages)
    if broadcast and not _is_ipv4(broadcast):
        messages.error(entry.where, f"'{broadcast}' is not a broadcast address")
    given = (("ip", str(address)), ("cidr_netmask", prefix), ("nic", interface), ("broadcast", broadcast))
    label = _label(interface, entry, names) if has_alias and address.version == 4 else ""
    params = tuple((name, value) for name, value in (*given, ("iflabel", label)) if value)
    return resource(names.new(f"ip-{address}"), ADDRESS, (*params, (WATCH_LINK, "false")))  # Heartbeat did not, either.


def _label(interface: str, entry: Entry, names: Names) -> str:
    """The number of the alias; empty if the interface names one itself, or if its name leaves no room."""
    if ":" in interface:
        return ""
    label = str(names.new_alias(interface))
    if len(f"{interface}:{label}") <= _KERNEL_LABEL_LENGTH:
        return label
    entry.notice(f"{interface} is too long for an alias: ifconfig will not show the address", warns=False)
    return ""


def _is_ipv4(text: str) -> bool:
    try:
        IPv4Address(text)
    except AddressValueError:
        return False
    return True


def _prefix(address: IPv4Address | IPv6Address, mask: str, entry: Entry, messages: Messages) -> str:
    """The prefix length for `24` or `255.255.255.0`; empty if no netmask is given."""
    if not mask:
        return ""
    try:
        return str(ip_network(f"{address}/{mask}", strict=False).prefixlen)
    except (NetmaskValueError, ValueError):
        messages.error(entry.where, f"'{mask}' is not a netmask; write a prefix length such as 24")
        return ""


def _ocf(
    arguments: list[str], entry: Entry, instances: Mapping[str, Instance], names: Names, messages: Messages
) -> Primitive | None:
    if len(arguments) != 2 or not all(arguments):
        messages.error(entry.where, "OCF takes two arguments, OCF::TYPE::INSTANCE")
        return None
    agent_type, instance = arguments
    path = path_of(agent_type, instance)
    found = instances.get(path)
    if found is None:
        entry.notice(f"add the parameters in {path} to the resource '{instance}'")
        found = Instance({}, "", entry, ())
    for setting in (found.entry, *found.settings):
        setting.carry()
    agent = Agent("ocf", found.provider or "heartbeat", agent_type)
    return resource(names.new(instance), agent, tuple(found.params.items()), _timeout(agent_type))


def _twin(script: str, arguments: list[str], entry: Entry, names: Names, messages: Messages) -> Primitive | None:
    known = TWINS[script]
    if len(arguments) > len(known):
        messages.error(entry.where, f"{script} takes at most {len(known)} arguments ({', '.join(known)})")
        return None
    given = {name: value for name, value in zip(known, arguments, strict=False) if value}
    params = (*given.items(), *(pair for pair in FOR_MONITORS.get(script, {}).items() if pair[0] not in given))
    entry.notice(f"{script} becomes ocf:heartbeat:{script}, the agent that this script calls", warns=False)
    return resource(names.new(script), _ocf_agent(script), params, _timeout(script))


def _ocf_agent(agent_type: str) -> Agent:
    return Agent("ocf", "heartbeat", agent_type)


def _timeout(agent_type: str) -> str:
    return _SLOW_TIMEOUT if agent_type in SLOW else _QUICK_TIMEOUT
