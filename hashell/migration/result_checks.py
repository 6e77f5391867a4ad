"""Checks of the configuration that an import has made, whichever cluster it comes from."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final

from hashell.language.lower import read_cib
from hashell.migration.account import Account
from hashelld.cib.diagnostic import errors
from hashelld.cib.document import Cib
from hashelld.cib.relations import with_dependents
from hashelld.cib.resources import outermost_of
from hashelld.cib.unsupported import obstacles
from hashelld.cib.verify.configuration import verify
from hashelld.model.addresses.floating import address_parameter
from hashelld.model.resource import Primitive, value_of
from hashelld.model.wording import listed


DOES_NOT_RUN: Final = "DOES NOT RUN"
_WHERE: Final = "the new configuration"


def check_result(configuration: str, addresses: Mapping[str, tuple[str, ...]], account: Account) -> tuple[str, ...]:
    """Enter what cannot work as lost. Returns a sentence for each resource that hashelld never runs."""
    cib, found = read_cib(configuration)
    for error in errors(found) or errors(verify(cib)):
        account.loss(_WHERE, f"it cannot be loaded: {error.message}")
    for one in cib.resources:
        parameter = address_parameter(one.agent) if isinstance(one, Primitive) else None
        address = value_of(one.params, parameter) if parameter else None
        for node in (node for node, links in addresses.items() if address in links):
            text = f"{one.id} would take {node}'s own address away when it moves, and so cut that node off"
            account.loss(_WHERE, f"{text}. Give the node another one: {node}=ADDRESS")
    return tuple(
        f"{DOES_NOT_RUN}: {listed(_needing(cib, name))} will stay stopped because of {name}: {reason}"
        for name, reason in obstacles(cib).items()
    )


def _needing(cib: Cib, name: str) -> list[str]:
    """The outermost resources that have this one inside, or cannot start without it."""
    return list(dict.fromkeys(outermost_of(cib, one) for one in with_dependents(cib, [name])))
