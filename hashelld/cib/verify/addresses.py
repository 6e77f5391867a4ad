"""Refuses an ocf:hashell:Address that could start on no node, or would start on several; and useless ping nodes."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from ipaddress import IPv4Address, IPv6Address, ip_address

from hashelld.cib.attribute_sets import AttributeSets
from hashelld.cib.references import PARAMS_SUFFIX
from hashelld.cib.resources import clone_of, effective_agent, parameter_sets, parents_of, ping_nodes_of
from hashelld.cib.verify.verifier import Verifier
from hashelld.model.addresses.floating import (
    ADDRESS,
    IPADDR2,
    BadParameter,
    address_parameter,
    floating_of,
    identity_of,
)
from hashelld.model.addresses.hosts import ends_of_network, is_host
from hashelld.model.cut_off import AUTO, NONE, PING_NODES
from hashelld.model.resource import Primitive, Template
from hashelld.model.secrecy.references import referred


def check_address(verifier: Verifier, primitive: Primitive | Template) -> None:
    """Check a primitive, if it is an ocf:hashell:Address."""
    if isinstance(primitive, Template) or effective_agent(verifier.cib, primitive) != ADDRESS:
        return
    variants = list(_variants(verifier, primitive))
    problems: dict[str, str] = {}
    for values in [one for one in variants if "ip" in one] or variants[:1]:
        known = {name: value for name, value in values.items() if referred(value) is None}
        try:
            floating_of(known)
        except BadParameter as flaw:
            if flaw.name in known or flaw.name not in values:
                problems[str(flaw)] = flaw.name if flaw.name in known else ""
    for problem, word in problems.items():
        verifier.error(primitive, "bad-address", f"{primitive.id}: {problem}", word)
    clone = clone_of(verifier.cib, primitive.id)
    if clone is not None and any(one.get("nic", "").partition(":")[0] != "lo" for one in variants if "ip" in one):
        message = f"{clone.id}: the clone would give the address of '{primitive.id}' to several nodes"
        hint = f"for an address that all nodes have, set nic=lo; for one that shares the load, use {IPADDR2}"
        verifier.error(clone, "cloned-address", message, clone.child, hint)


def check_ping_nodes(verifier: Verifier) -> None:
    """Check the `ping-nodes` of all floating addresses, whatever their agent."""
    cib = verifier.cib
    addresses = [one for one in cib.resources if isinstance(one, Primitive) and _parameter_of(verifier, one)]
    named = [(one, word) for one in addresses for word in ping_nodes_of(cib, one) if word not in (AUTO, NONE)]
    if not named:
        return
    useless = dict(pair for one in addresses for pair in _no_witnesses(verifier, one))
    for primitive, word in named:
        has = f"{primitive.id}: {PING_NODES} has '{word}'"
        if not is_host(word):
            message = f"{has}, but it expects IP addresses of hosts, auto or none"
            verifier.error(primitive, "bad-address", message, PING_NODES)
        elif what := useless.get(ip_address(word)):
            hint = "name a host that is always up, such as the gateway"
            verifier.objection(primitive, "bad-address", f"{has}, which is {what} and is never asked", PING_NODES, hint)


def _parameter_of(verifier: Verifier, primitive: Primitive) -> str:
    """The parameter that has the floating address; empty for other agents."""
    return address_parameter(effective_agent(verifier.cib, primitive)) or ""


def _no_witnesses(verifier: Verifier, primitive: Primitive) -> Iterator[tuple[IPv4Address | IPv6Address, str]]:
    """The addresses that a resource shows to be no hosts, each with what it is instead."""
    for values in _variants(verifier, primitive):
        with suppress(BadParameter):
            identity = identity_of(values | {"ip": values.get(_parameter_of(verifier, primitive), "")})
            yield identity.ip, f"the floating address of '{primitive.id}'"
            for ip in ends_of_network(identity.ip, identity.prefix or identity.ip.max_prefixlen):
                yield ip, "the address of a whole network"


def _variants(verifier: Verifier, primitive: Primitive) -> Iterator[dict[str, str]]:
    """The parameters where no rule holds, and then where the rule of one set does."""
    cib, sets = verifier.cib, AttributeSets(verifier.cib)
    levels = (parameter_sets(cib, primitive), *(parent.params for parent in parents_of(cib, primitive.id)))
    ordered = [one for level in levels for one in sets.in_order(level, PARAMS_SUFFIX)]
    for chosen in (None, *(one for one in ordered if one.rules)):
        yield sets.merge(one for one in ordered if not one.rules or one is chosen)
