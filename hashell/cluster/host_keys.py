"""What to do if ssh refuses the host key of a machine, as it does after a new installation. Pure."""

from __future__ import annotations

from hashell.cluster.config_files import Member
from hashell.cluster.ssh.routes import destination


def with_host_key_advice(error: str, member: Member) -> str:
    """An error of ssh, with the commands that fix it if it is about the host key."""
    if "host key" not in error.lower():
        return error
    if "has changed" not in error:
        return f"{error.rstrip('.')}. Check and accept the host key once: ssh {destination(member.addresses[0])} true"
    ways = dict.fromkeys((member.name, member.addresses[0]))
    return (
        f"{error.rstrip('.')}. A new machine has a new host key. On every node, forget the old one, and check and "
        f"accept the new one: {'; '.join(f'ssh-keygen -R {way}; ssh {destination(way)} true' for way in ways)}"
    )
