"""The networks in which the instances of keepalived spoke, and what its adverts noticed there."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Final

import msgspec

from hashell.cluster.networks import Ip
from hashell.migration.keepalived.addresses import interfaces_below
from hashell.migration.keepalived.syntax import Statement
from hashell.migration.links.paths import Floating, OldPath, Written, floating_of, hints_of
from hashell.migration.links.settle import Settled
from hashell.migration.objects import with_meta
from hashelld.cib.document import Object
from hashelld.model.addresses.floating import ADDRESS, WATCH_LINK
from hashelld.model.addresses.hosts import is_address
from hashelld.model.cut_off import AUTO, PING_NODES
from hashelld.model.resource import Primitive


_SOURCES: Final = ("unicast_src_ip", "vrrp_unicast_bind", "mcast_src_ip")


class Instance(msgspec.Struct, kw_only=True):
    """One VRRP instance, in the files of all nodes."""

    path: OldPath
    nodes: set[str] = set()
    floating: set[Ip] = set()
    local: set[Ip] = set()
    """Those of its addresses that are on the interface of its adverts."""
    signs: list[set[object]] = []
    """How it is recognized in another file, surest first: by its addresses, its number, its name."""


def instances_of(files: Mapping[str, Statement]) -> list[Instance]:
    """The instances of all files."""
    found: list[Instance] = []
    for node, top in files.items():
        below = interfaces_below(top)
        for block in top.all("vrrp_instance"):
            signs = _signs(block)
            free = [one for one in found if node not in one.nodes]
            same = next((one for at, sign in enumerate(signs) for one in free if sign & one.signs[at]), None)
            if same is None:
                entry = (block.all("interface") or [block])[-1].entry
                found.append(same := Instance(path=OldPath(entry=entry), signs=signs))
            _add(same, node, block, below)
    return found


def watching_networks(instances: Sequence[Instance], settled: Settled, made: Sequence[Object]) -> list[Object]:
    """The objects, so that an address leaves a node that is cut off with its carrier up. Warns where it may not.

    If the only link is in that network, the node is lost, as under keepalived. Otherwise the daemons have to watch the
    network, and need a third party there to tell which node is cut off: a gateway, a ping node or a third node.
    """
    if not all(settled.addresses.values()):
        return list(made)
    links = max(map(len, settled.addresses.values()))
    watched: dict[str, Object] = {}
    told: set[str] = set()
    for one in (one for one in instances if one.path.interfaces and (links > 1 or not one.path.link)):
        interface, resources = next(iter(one.path.interfaces.values())), list(_resources(one, made))
        watched |= {
            each.id: with_meta(each, {PING_NODES: AUTO}) for each in resources if _has(each, WATCH_LINK, {"false"})
        }
        cut = f"if a node is cut off from the network of {interface} while its carrier stays up"
        if not one.floating:
            text = f"{cut}, it now stays MASTER, because the instance has no address there"
            one.path.entry.notice(f"{text}. To move it then, track a vrrp_script that pings a host in that network")
        elif resources and interface not in told and (lack := _lack(one.path, interface, settled)):
            told.add(interface)  # The ping nodes of one address serve all on its interface.
            name = resources[0].id
            one.path.entry.notice(
                f"{cut}, {name} may stay on it; VRRP noticed that by its adverts. {lack} name a host there that"
                f" answers pings, when the cluster runs: hashell resource meta {name} set {PING_NODES} HOST"
            )
    return [watched.get(one.id, one) if isinstance(one, Primitive) else one for one in made]


def _lack(path: OldPath, interface: str, settled: Settled) -> str:
    """The beginning of the advice; empty if the network has a third party."""
    gateways = [path.interfaces.get(node, interface) in each.gateways for node, each in settled.machines.items()]
    if len(path.link) > 2 or (gateways and all(gateways)):
        return ""
    return "That network has no gateway, so" if gateways else "If that network has no gateway,"


def _resources(instance: Instance, made: Sequence[Object]) -> Iterator[Primitive]:
    addresses = set(map(str, instance.local))
    return (one for one in made if isinstance(one, Primitive) and one.agent == ADDRESS and _has(one, "ip", addresses))


def _has(primitive: Primitive, name: str, values: set[str]) -> bool:
    """Has a parameter one of these values, on any node?"""
    return any(pair.name == name and pair.value in values for each in primitive.params for pair in each.pairs)


def _floating(block: Statement, *keys: str) -> Iterator[tuple[Floating, str]]:
    """The addresses of an instance, each with its `dev`."""
    for line in (line for inner in block.all(*keys) for line in inner.inner):
        device = dict(zip(line.words, line.words[1:], strict=False)).get("dev", "")
        yield from ((address, device) for address in floating_of(line.key))


def _signs(block: Statement) -> list[set[object]]:
    addresses = (one.ip for one, _device in _floating(block, "virtual_ipaddress") if not one.is_link_local)
    return [{*addresses}, {line.value for line in block.all("virtual_router_id")}, {block.value}]


def _add(instance: Instance, node: str, block: Statement, below: Mapping[str, str]) -> None:
    """Add what the file of one node says."""
    path = instance.path
    instance.nodes.add(node)
    interface = "".join(below.get(line.value, line.value) for line in block.all("interface")[-1:])
    if interface:
        path.interfaces[node] = interface
    floating = list(_floating(block, "virtual_ipaddress", "virtual_ipaddress_excluded"))
    local = [one for one, device in floating if below.get(device, device) in ("", interface)]
    instance.floating |= {one.ip for one, _device in floating}
    instance.local |= {one.ip for one in local}
    path.version = floating[0][0].version if floating else path.version
    sources = [Written(entry=line.entry, text=line.value, node=node) for line in reversed(block.all(*_SOURCES))]
    peers = [Written(entry=line.entry, text=line.value, peer_of=node) for line in block.all("vrrp_unicast_peer")]
    peers += [Written(entry=line.entry, text=line.key, peer_of=node) for line in block.items("unicast_peer")]
    path.written += (one for one in (*sources, *peers) if is_address(one.text))
    path.hints += hints_of(local)
