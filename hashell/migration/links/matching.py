"""Finds the address that each node has in a network: for a path of the old cluster, and for what the user has named."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence

from hashell.cluster.networks import Ip
from hashell.migration.links.addresses import Addresses
from hashell.migration.links.paths import Link, OldPath


def link_of(path: OldPath, known: Addresses, made: Sequence[Link]) -> Link:
    """The addresses of the nodes on a path, as far as they are known. One of the links `made` is preferred."""
    link: Link = {}
    for one in sorted(path.written, key=lambda one: not one.node):
        for ip in known.of(one):
            if node := one.node or next((node for node in known.nodes if ip in known.all_of(node)), ""):
                link.setdefault(node, ip)
    link = {node: _as_given(node, ip, path, known) for node, ip in link.items()}
    _fill(link, path, known, [ip for one in path.written for ip in known.of(one)])
    link |= _by_elimination(link, path, known)
    for node, interface in path.interfaces.items():
        if node not in link and (found := _on_interface(node, interface, link, path, known, made)):
            link[node] = found
            _fill(link, path, known, [found])
    if not link and not (path.interfaces.keys() & known.machines.keys()):
        link = _by_hints(path, known)
    return link


def guessed_link(path: OldPath, link: Link, known: Addresses, made: Sequence[Link]) -> Link:
    """Give out the addresses that a file lists without their nodes: most nodes have the same number in each network."""
    left, lacking = _ownerless(link, path, known), [node for node in known.nodes if node not in link]
    guess = {
        node: ip
        for node in lacking
        for ip in left
        if node not in known.machines
        and any(ip.packed[-1] == one.packed[-1] for one in (*known.named[node], *_of(node, made)))
    }
    return link | guess if len(set(guess.values())) == len(lacking) == len(left) else link


def named_links(known: Addresses, made: Sequence[Link], parts: Sequence[Link]) -> list[Link]:
    """Links of the named addresses that are in none yet. `parts` are those of paths that lack a node, or cross.

    Addresses of one network are joined first. What is left is in routed networks, and is joined in its order.
    """
    links: list[Link] = []

    def free(node: str, addresses: Iterable[Ip]) -> list[Ip]:
        return [ip for ip in addresses if ip not in _of(node, (*made, *links))]

    for is_routed in (False, True):
        for node, ip in _starts(known, () if is_routed else parts):
            if not free(node, [ip]) or (ip not in known.given[node] and known.beside([ip], _of(node, made))):
                continue
            link = {node: ip}
            for other in (other for other in known.nodes if other != node):
                found = known.beside(link.values(), free(other, known.all_of(other)))
                if is_routed and not found:
                    in_parts = () if _of(other, made) else _of(other, parts)
                    rest = free(other, (*known.named[other], *in_parts))
                    found = [one for one in rest if not known.crosses(link | {other: one})]
                link |= {other: found[0]} if found else {}
            if len(link) == len(known.nodes) or (is_routed and ip in known.given[node]):
                links.append(link)
    return links


def _as_given(node: str, ip: Ip, path: OldPath, known: Addresses) -> Ip:
    """An address on the command line takes the place of the file's in the same network.

    It also corrects what the resolver says of the node's name, unless it is in a network of another node.
    """
    new = [one for one in known.given[node] if one not in (*known.written[node], *known.listed)]
    if ip in known.given[node] or not new:
        return ip
    others = [one for other in known.nodes if other != node for one in known.all_of(other)]
    is_correction = any(one.text == node for one in path.written) and not known.beside(others, known.given[node][:1])
    return next(iter(known.beside([ip], new)), new[0] if is_correction else ip)


def _starts(known: Addresses, parts: Sequence[Link]) -> Iterator[tuple[str, Ip]]:
    for addresses in (known.given, known.named, {node: _of(node, parts) for node in known.nodes}):
        yield from ((node, ip) for node in known.nodes for ip in addresses[node])


def _of(node: str, links: Iterable[Link]) -> list[Ip]:
    return [link[node] for link in links if node in link]


def _fill(link: Link, path: OldPath, known: Addresses, others: Sequence[Ip]) -> None:
    """Add the nodes that have an address in the network of these."""
    for node in (node for node in known.nodes if node not in link):
        there = known.held(node, path.interfaces.get(node, ""))
        found = known.beside(others, (*known.named[node], *known.held(node)))
        if found:
            link[node] = min(found, key=lambda ip: ip not in there)


def _ownerless(link: Link, path: OldPath, known: Addresses) -> Mapping[Ip, set[str]]:
    """The addresses of a path that no node is known to have, each with the nodes that send to it."""
    owned = {*link.values(), *(ip for node in known.nodes for ip in known.all_of(node))}
    found: dict[Ip, set[str]] = {}
    for one in path.written:
        for ip in (ip for ip in known.of(one) if ip not in owned):
            found.setdefault(ip, set()).add(one.peer_of)
    return found


def _by_elimination(link: Link, path: OldPath, known: Addresses) -> Link:
    """An address belongs to the only node that can have it, unless that node could also have another."""
    lacking = {node for node in known.nodes if node not in link and node not in known.machines}
    owners = {ip: lacking - senders for ip, senders in _ownerless(link, path, known).items()}
    return {
        node: ip
        for ip, nodes in owners.items()
        for node in nodes
        if len(nodes) == 1 == sum(node in others for others in owners.values())
    }


def _on_interface(
    node: str, interface: str, link: Link, path: OldPath, known: Addresses, made: Sequence[Link]
) -> Ip | None:
    """Of several addresses, the one whose network most nodes share. One link is enough for one interface."""

    def rank(ip: Ip) -> tuple[int, bool, bool, bool]:
        sharing = sum(bool(known.beside([ip], known.all_of(other))) for other in known.nodes)
        is_used = ip in (*known.named[node], *_of(node, made))
        return sharing, is_used, ip.version == path.version, any(ip in hint for hint in path.hints)

    fitting = (ip for ip in known.held(node, interface) if all(ip.version == one.version for one in link.values()))
    return max(fitting, key=rank, default=None)


def _by_hints(path: OldPath, known: Addresses) -> Link:
    """The addresses in the network that the files suggest."""
    links = (
        {node: ip for node in known.nodes for ip in reversed(known.all_of(node)) if ip in hint} for hint in path.hints
    )
    link = max(links, key=len, default={})
    _fill(link, path, known, list(link.values()))
    return link
