"""Reads a node as the user gives it: NAME=ADDRESS[,ADDRESS…]. Pure."""

from __future__ import annotations

from hashell.errors import Usage
from hashelld.model.addresses.hosts import is_address
from hashelld.model.ids import is_node_name


def name_and_addresses(word: str, *, needs_address: bool = True) -> tuple[str, tuple[str, ...]]:
    """Raises `Usage` if the word is something else. Unless `needs_address`, a name is enough."""
    name, equals, given = word.partition("=")
    if not is_node_name(name) or (not given and (equals or needs_address)):
        raise Usage(f"'{word}' is not {'' if needs_address else 'NAME or '}NAME=ADDRESS[,ADDRESS…]")
    addresses = tuple(given.split(",")) if given else ()
    for address in addresses:
        if address.startswith("[") and is_address(bare := address.strip("[]")):
            raise Usage(f"'{address}' is not an IP address: write {bare}, without brackets")
        if not is_address(address):
            raise Usage(f"'{address}' is not an IP address: with host names the cluster would depend on DNS")
    return name, addresses
