"""Asks for what a new cluster needs and the command line did not say."""

from __future__ import annotations

from collections.abc import Callable

from hashell.cluster.config_files import Member
from hashell.cluster.host_names import reachable_address_of
from hashell.cluster.networks import networks_in
from hashell.errors import Refused
from hashelld.model.addresses.hosts import is_address
from hashelld.model.ids import is_node_name


Ask = Callable[[str, str], str]
"""Asks a question with a default answer, and returns the answer."""


def ask_name(ask: Ask, default: str) -> str:
    """The cluster's name."""
    return ask("Name of the cluster", default)


def ask_members(ask: Ask, own: str, own_address: str) -> tuple[Member, ...]:
    """All nodes with their addresses; this machine is the first."""
    members = [Member(own, (_ask_address(ask, own, own_address),))]
    while True:
        text = "Name of another node (empty: no more)" if len(members) > 1 else "Name of the second node"
        name = ask(text, "").strip()
        if not name:
            return tuple(members)
        if not is_node_name(name) or name.casefold() in (member.name.casefold() for member in members):
            ask(f"'{name}' is not a new name of letters, digits, '-', '_' and '.'. Enter continues", "")
            continue
        members.append(Member(name, (_ask_address(ask, name, reachable_address_of(name)),)))


def is_agreed(ask: Ask, question: str) -> bool:
    """Ask a question to which yes is the usual answer."""
    return ask(f"{question} (yes or no)", "yes").strip().casefold() in ("y", "yes")


def _ask_address(ask: Ask, node: str, default: str) -> str:
    for _attempt in range(3):
        address = ask(f"IP address of {node} in the cluster's network", default).strip()
        if is_address(address):
            return address
    raise Refused(f"{node} needs an IP address: with host names the cluster would depend on DNS. Nothing was done.")


def first_address(listed: str) -> str:
    """The first address in the output of `ip -o address show scope global`; empty if there is none."""
    return next((str(one.ip) for one in networks_in(listed).addresses), "")
