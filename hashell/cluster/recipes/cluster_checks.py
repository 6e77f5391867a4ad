"""Preconditions on the configuration of the cluster. A check raises `Unmet` or `Unknown`."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress

import msgspec

from hashell.cluster.recipes.facts import Unknown, Unmet
from hashell.cluster.recipes.node_checks import address_of
from hashelld.cib.document import Cib
from hashelld.cib.properties import properties
from hashelld.cib.resources import is_device, parameters_of
from hashelld.model.number import is_number
from hashelld.model.resource import Primitive
from hashelld.model.wording import counted, listed
from hashelld.takeover.coverage import Coverage, Means
from hashelld.wire.client import StatusIs


class Cluster(msgspec.Struct, frozen=True, kw_only=True):
    """The cluster that a recipe is for."""

    before: Cib
    after: Cib
    """With what the recipe adds, which may be a fencing device."""
    status: StatusIs
    nodes: tuple[str, ...]


def fencing(cluster: Cluster) -> None:
    """Fencing is enabled, and every node can be fenced."""
    if not properties(cluster.after).has_fencing:
        raise Unmet("fencing is disabled, so two nodes could write the data at the same time")
    coverage = Coverage(cluster.after, cluster.status)
    if lacking := coverage.unfenceable():
        nodes_ = listed(cover.node for cover in lacking)
        raise Unmet(f"nothing can fence {nodes_}: {'; '.join(dict.fromkeys(cover.why for cover in lacking))}")
    if asked := [node for node in coverage.nodes if coverage.of(node).means is Means.ASKED]:
        raise Unknown(f"no host list names {listed(asked)}, so only the devices know whom they can fence")


def nodes(cluster: Cluster, least: str) -> None:
    """There are enough nodes."""
    if not least.isdecimal():
        raise Unmet(f"'{least}' is not a number of nodes")
    if len(cluster.nodes) < float(least):
        raise Unmet(f"the cluster has {counted(len(cluster.nodes), 'node')}, not {least} or more")


def spare_standby(cluster: Cluster, standbys: str) -> None:
    """Commits that wait for so many standbys go on after the loss of any node."""
    if not is_number(standbys):
        raise Unmet(f"'{standbys}' is not a number of standbys")
    if len(cluster.nodes) < int(standbys) + 2:
        raise Unmet(
            f"each commit waits for {counted(int(standbys), 'standby')}, so with "
            f"{counted(len(cluster.nodes), 'node')}, the loss of any one blocks all commits"
        )


def address(cluster: Cluster, ip: str, bits: str = "") -> None:
    """It is an address that no resource has. `bits` is the length of a netmask, or empty."""
    wanted = address_of(ip)
    if bits and bits not in map(str, range(1, wanted.max_prefixlen + 1)):
        raise Unmet(f"'{bits}' is not the length of a netmask, from 1 to {wanted.max_prefixlen}")
    for name, value in given(cluster.before, "ip", "ipv6addr"):
        other = None
        with suppress(Unmet):
            other = address_of(value.partition("/")[0])
        if other == wanted:
            raise Unmet(f"{name} has the address {ip} already")


def disk(cluster: Cluster, device: str, _fstype: str) -> None:
    """No resource has the device."""
    for name, value in given(cluster.before, "device"):
        if value == device:
            raise Unmet(f"{name} uses {device} already")


def by_hand(_cluster: Cluster, _text: str) -> None:
    """Only the user can tell."""
    raise Unknown("hashell cannot see everything that this recipe needs")


def given(cib: Cib, *parameters: str) -> Iterator[tuple[str, str]]:
    """The primitives that have one of these parameters, with its value."""
    for item in cib.resources:
        if isinstance(item, Primitive) and not is_device(cib, item):
            values = parameters_of(cib, item)
            yield from ((item.id, value) for name in parameters if (value := values.get(name)))
