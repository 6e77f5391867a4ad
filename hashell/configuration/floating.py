"""The floating addresses of a configuration. Pure."""

from __future__ import annotations

from ipaddress import IPv4Address, IPv6Address, ip_address

from hashelld.cib.document import Cib
from hashelld.cib.resources import effective_agent, parameters_of
from hashelld.model.addresses.floating import address_parameter
from hashelld.model.addresses.hosts import is_address
from hashelld.model.resource import Primitive


def floating_addresses(cib: Cib) -> dict[IPv4Address | IPv6Address, str]:
    """Each address, with the id of its resource."""
    found = {}
    for resource in (one for one in cib.resources if isinstance(one, Primitive)):
        parameter = address_parameter(effective_agent(cib, resource))
        address = parameters_of(cib, resource).get(parameter, "").partition("/")[0] if parameter else ""
        if is_address(address):
            found[ip_address(address)] = str(resource.id)
    return found
