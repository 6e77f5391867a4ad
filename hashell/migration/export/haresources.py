"""A resource as a word of haresources: an address, a script with arguments, or an OCF agent with a file of its own."""

from __future__ import annotations

import shlex
from collections.abc import Iterator
from ipaddress import ip_address
from typing import Final

from hashell.migration.export.origin import File
from hashell.migration.export.services import Member
from hashell.migration.export.words import FILE_NAME, HARESOURCES_WORD, VARIABLE
from hashell.migration.heartbeat.instances import PREFIX, PROVIDER, path_of
from hashell.migration.heartbeat.parameters import ADDRESS_SCRIPTS, FOR_MONITORS, TWINS
from hashell.migration.notices import Messages


_IN_ADDRESS: Final = ("ip", "cidr_netmask", "nic", "broadcast")
_SEPARATOR: Final = "::"


def resource_words(member: Member, files: list[File], messages: Messages) -> Iterator[str]:
    """The word for a resource; none if heartbeat cannot run it. Files that it needs are added to `files`."""
    agent, params = member.agent, member.params
    if agent.standard in ("systemd", "service"):
        text = f"{agent}: heartbeat starts no systemd units: write a script /etc/ha.d/resource.d/{agent.type}"
        messages.notice(member.id, text)
    elif not FILE_NAME.takes(member.id, {"the agent's name": agent.type}, messages):
        return
    elif agent.standard == "lsb":
        yield agent.type
    elif agent.standard == "heartbeat":
        HARESOURCES_WORD.takes(member.id, params, messages)
        ordered = [params[name] for name in sorted(params, key=lambda name: (len(name), name))]
        yield _SEPARATOR.join((agent.type, *ordered))
    elif agent.type in ADDRESS_SCRIPTS and _is_address(member):
        parts = [params.get(name, "") for name in _IN_ADDRESS]
        if ":" in parts[0]:
            parts = [f"IPaddr2::{ip_address(parts[0]).exploded}", *parts[1:]]  # `::` separates arguments.
        elif "iflabel" not in params and agent.type != "IPaddr":
            parts[0] = f"IPaddr2::{parts[0]}"  # A bare address would get an alias such as eth0:0.
        yield "/".join(part for part in parts if part)
    elif agent.type in TWINS and agent.provider == "heartbeat" and _fits(member):
        given = [params.get(name, "") for name in TWINS[agent.type] if name not in FOR_MONITORS.get(agent.type, ())]
        yield _SEPARATOR.join((agent.type, *given)).rstrip(":")
    else:
        FILE_NAME.takes(member.id, {"the id": member.id}, messages)
        VARIABLE.takes(member.id, {f"the name {name!r}": name for name in params}, messages)
        lines = [f"{PROVIDER}={shlex.quote(agent.provider)}"]
        lines += [f"{PREFIX}{name}={shlex.quote(value)}" for name, value in params.items()]
        path = path_of(agent.type, member.id)
        files.append(File(path=path, text="".join(f"{line}\n" for line in lines), mode=0o600))
        yield _SEPARATOR.join(("OCF", agent.type, member.id))


def _is_address(member: Member) -> bool:
    """Do the parameters fit into ADDRESS/MASK/INTERFACE/BROADCAST? The later ones need the earlier ones."""
    try:
        ip_address(member.params.get("ip", ""))
    except ValueError:
        return False
    if any(FILE_NAME.obstacle(member.params.get(name, "")) for name in _IN_ADDRESS[1:]):
        return False
    has = [name in member.params for name in _IN_ADDRESS]
    is_complete = has[1] or not (has[2] or has[3])
    is_alias = member.params.get("iflabel", "").isdigit()  # Heartbeat numbers the aliases itself.
    return member.params.keys() <= {*_IN_ADDRESS, *(("iflabel",) if is_alias else ())} and has[0] and is_complete


def _fits(member: Member) -> bool:
    """Can all parameters be arguments? These cannot be quoted."""
    values = member.params.values()
    return member.params.keys() <= set(TWINS[member.agent.type]) and all(
        value and not HARESOURCES_WORD.obstacle(value) for value in values
    )
