"""Decides on the links of the new cluster, and tells what became of each path of the old one.

Each path becomes a link, beside the addresses that the user names. Link N is the Nth address of every node, so a link
that lacks a node can only follow those that have it. The first link is the one that the user has named, because ssh
uses a node's first address. No address is made up: a path whose addresses are not known is lost, with a warning.

Without ssh, the same command may be given on each node. It then has to find the same links in the same order, or say
that it may not.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from typing import Final

import msgspec

from hashell.cluster.networks import Ip, Networks
from hashell.migration.account import Account
from hashell.migration.links.addresses import Addresses
from hashell.migration.links.matching import guessed_link, link_of, named_links
from hashell.migration.links.paths import Known, Link, OldPath
from hashelld.config.limits import LINKS_MAX
from hashelld.model.wording import listed, stated


_WHERE: Final = "the new links"
_TOO_MANY: Final = f"a node has at most {LINKS_MAX} links"


class Settled(msgspec.Struct, frozen=True):
    """The links of the new cluster."""

    addresses: dict[str, tuple[str, ...]]
    """Those of each node; none if none is known."""
    machines: Mapping[str, Networks]
    """The machines that are known to be nodes."""


def settle(
    nodes: Sequence[str], paths: Sequence[OldPath], known: Known, floating: Collection[Ip], account: Account
) -> Settled:
    """Choose the links, and set `link` in each path that has got one."""
    links = _Links(Addresses(nodes, paths, known, floating), paths, account)
    links.choose(known.own if known.seen.nodes else "")
    return Settled(links.addresses(), links.known.machines)


class _Links:
    """The links, while they are chosen."""

    def __init__(self, known: Addresses, paths: Sequence[OldPath], account: Account) -> None:
        self.known, self._account = known, account
        self._paths = sorted(paths, key=lambda path: not path.written)
        self._found: list[Link] = []
        """For each path, the addresses that are known in its network."""
        self._kept: list[Link] = []
        self._surplus: list[Link] = []

    def choose(self, logs_in: str) -> None:
        """Find all links, keep those that fit, and tell the rest. The node `logs_in` uses ssh, if one does."""
        known, whole = self.known, self._of_paths()
        parts = [link for link in self._found if link not in whole]
        named = named_links(known, whole, parts)
        links = [*whole, *named]
        if not any(map(self._is_whole, links)):
            self._keep_any(parts)
            return
        for part in (part for part in parts if not known.crosses(part)):
            links += [] if _is_in(part, links) else [part]
        self._keep(links, logs_in)
        self._assign()
        for at, (path, found) in enumerate(zip(self._paths, self._found, strict=True)):
            is_told = any(_shares_interface(path, other) and other.link == path.link for other in self._paths[:at])
            self._tell_path(path, found, warns=not is_told, is_serving=bool(logs_in))
        for link in named:
            self._tell_named(link)
        if not logs_in:
            self._tell_private()

    def addresses(self) -> dict[str, tuple[str, ...]]:
        """The result."""
        spelled = self.known.spelled
        return {node: tuple(spelled(link[node]) for link in self._kept if node in link) for node in self.known.nodes}

    def _is_whole(self, link: Link) -> bool:
        return len(link) == len(self.known.nodes)

    def _is_local(self, link: Link) -> bool:
        return len({self.known.network(ip) for ip in link.values()}) == 1

    def _of_paths(self) -> list[Link]:
        """The links of the paths on which all nodes are known. Several paths may be one network."""
        whole: list[Link] = []
        for path in self._paths:
            sure = link_of(path, self.known, whole)
            link = guessed_link(path, sure, self.known, whole)
            self._found.append(link)
            if self._is_whole(link) and not self.known.crosses(link) and not _is_in(link, whole):
                whole.append(link)
                if link != sure:
                    text = "the file does not say which node has which address"
                    path.entry.notice(f"{self._shown(link)} is a guess: {text}. If it is wrong, name the addresses")
        return whole

    def _keep_any(self, parts: Sequence[Link]) -> None:
        """No network has all nodes. The caller asks for those that have no address at all."""
        known = self.known
        each = {node: [*known.named[node], *(link[node] for link in parts if node in link)] for node in known.nodes}
        self._kept = [{node: addresses[0] for node, addresses in each.items() if addresses}]
        if self._is_whole(self._kept[0]):
            self._tell_routed(self._kept[0])
        for path in self._paths:
            for entry in (*(one.entry for one in path.written), *([] if path.is_marked else [path.entry])):
                entry.carry()

    def _keep(self, links: list[Link], logs_in: str) -> None:
        """Keep at most four links. Prefer complete ones, then those that the user named."""
        known = self.known
        nodes = sorted(known.nodes, key=lambda node: (node == logs_in, node))
        has_own_order = not logs_in and any(path.interfaces for path in self._paths)

        def need(link: Link) -> tuple[bool, bool, bool]:
            paths = [path for path, found in zip(self._paths, self._found, strict=True) if _is_in(found, [link])]
            is_second = bool(paths) and any(
                _shares_interface(paths[0], path) and found != link and found in links
                for path, found in zip(self._paths[: self._paths.index(paths[0])], self._found, strict=False)
            )
            is_given = any(ip in known.given[node] for node, ip in link.items())
            return not self._is_whole(link), not is_given, not paths or is_second

        def place(link: Link) -> list[int]:
            """A file that names interfaces may have them in another order on each node. Then the addresses decide."""
            named = [(known.named[node], link.get(node)) for node in nodes]
            last = min(map(int, link.values()), default=0) if has_own_order else 0
            return [-len(link), *(each.index(ip) if ip in each else len(each) for each, ip in named), last]

        ranked = sorted((link for link in links if len(link) > 1 or self._is_whole(link)), key=need)
        self._surplus = ranked[LINKS_MAX:]
        for link in sorted((link for link in links if link in ranked[:LINKS_MAX]), key=place):
            if not self._kept or link.keys() <= self._kept[-1].keys():
                self._kept.append(link)

    def _assign(self) -> None:
        """Find the link of each path. One of which nothing is known gets a link that no other path explains."""
        for path, found in zip(self._paths, self._found, strict=True):
            for link in (link for link in self._kept if _is_in(found, [link]) and not path.link):
                if path.written or link == found or self._is_local(link):  # Only unicast passes a router.
                    path.link = link
        for path, found in zip(self._paths, self._found, strict=True):
            if not path.link:
                twins = (other.link for other in self._paths if other.link and _shares_interface(path, other))
                spare = (link for link in self._kept if all(link != other.link for other in self._paths))
                has_clue = found or path.hints or any(map(self.known.of, path.written))
                is_seen = path.interfaces.keys() & self.known.machines.keys()
                path.link = next(twins, {}) or ({} if has_clue or is_seen else next(spare, {}))

    def _tell_path(self, path: OldPath, found: Link, *, warns: bool, is_serving: bool) -> None:
        known, place = self.known, _place(path, found, self.known)
        if not path.link and found in self._surplus:
            path.entry.notice(f"{_TOO_MANY}, so {place} is left out: it cannot stand in for them", warns=warns)
        elif not self._is_whole(path.link):
            (path.written[0] if path.written else path).entry.notice(
                self._lost(path, path.link or found, place), warns=warns
            )
        elif not path.is_marked:
            how = "becomes" if found else "is taken to be"
            path.entry.notice(f"{place} {how} the link of {self._shown(path.link)}", warns=False)
        for one in path.written:
            owners = [node for link in self._kept for node, ip in link.items() if ip in known.of(one)]
            if owners and any(ip in known.named[owners[0]] for ip in known.of(one)) and known.given[owners[0]]:
                one.entry.ignore("the command line has the address")
            elif owners:
                one.entry.carry()
            elif not self._is_whole(path.link):
                one.entry.ignore("its network does not become a link")
            elif not known.of(one):
                one.entry.ignore("the node's address is known without it")
            elif one.node:
                one.entry.notice(f"{one.text} is left out: the link has {path.link[one.node]} for {one.node}")
            else:
                text = "is not a node of the new cluster; if it should be one, add NAME="
                # A peer that is left out of a move hears nobody any more, and takes the addresses over.
                peers = {other.text for other in path.written if one.peer_of and other.peer_of == one.peer_of}
                tell = one.entry.lose if is_serving and len(peers) >= len(known.nodes) else one.entry.notice
                tell(f"{one.entry.word} {one.text} {text}{one.text}")

    def _lost(self, path: OldPath, found: Link, place: str) -> str:
        """Which protection is lost with a path, and how to get it back."""
        known = self.known
        lacking = [node for node in known.nodes if node not in found]
        what = f"the link in {place} lacks {listed(lacking)}" if path.link else f"no link is known to be in {place}"
        text = (
            f"{what}, where the old cluster spoke. That network no longer keeps the nodes in contact if another fails"
        )
        if without := [node for node in lacking if node in known.machines]:
            why = stated(without, "has")
            return f"{text}. {why} no fixed address there, or only a link-local one: add one, and import again"
        words = " ".join(
            f"{node}={','.join(dict.fromkeys((*addresses, str(found.get(node, 'ADDRESS')))))}"
            for node, addresses in self.addresses().items()
        )
        return f"{text}. To keep it, import with {'--ssh, or with ' if path.interfaces else ''}{words}"

    def _tell_named(self, link: Link) -> None:
        if link in self._kept:
            if not any(path.link == link and path.written for path in self._paths):
                self._tell_routed(link)
        elif any(ip in self.known.given[node] for node, ip in link.items()):
            lacking = listed(node for node in self.known.nodes if node not in link)
            why = _TOO_MANY if link in self._surplus else f"name an address of {lacking} in the same network, too"
            self._account.notice(_WHERE, f"{self._shown(link)} is left out: {why}")

    def _tell_private(self) -> None:
        """Warn of an address that only this machine has told. One that the other nodes send to is in their files."""
        known = self.known
        private = [
            str(ip)
            for link in self._kept
            if not any(path.link == link and path.written for path in self._paths)
            for node, ip in link.items()
            if ip in known.held(node) and ip not in (*known.named[node], *known.written[node])
        ]
        if private:
            words = " ".join(f"{node}={','.join(addresses)}" for node, addresses in self.addresses().items())
            text = f"only this machine knows {listed(private)}, so the other nodes need its token (cluster join)"
            self._account.notice(_WHERE, f"{text}, or an import with {words}")

    def _tell_routed(self, link: Link) -> None:
        if not self._is_local(link):
            text = "do not seem to be in one network. Unless a router connects them, name addresses of one network"
            self._account.notice(_WHERE, f"{self._shown(link)} {text}")

    def _shown(self, link: Link) -> str:
        return " ".join(f"{node}={self.known.spelled(link[node])}" for node in self.known.nodes if node in link)


def _is_in(part: Link, links: Sequence[Link]) -> bool:
    """Has one of these links an address of it?"""
    return any(part.items() & link.items() for link in links)


def _shares_interface(one: OldPath, other: OldPath) -> bool:
    return bool(one.interfaces.items() & other.interfaces.items())


def _place(path: OldPath, found: Link, known: Addresses) -> str:
    """The network of a path, in the words of its file."""
    names = (*path.interfaces.values(), *(one.text for one in path.written), *(hint[0] for hint in path.hints))
    networks = (*filter(None, map(known.known_network, found.values())), *path.hints)
    return (f"the network of {names[0]}" if names else "its network") + (
        f" ({networks[0]})" if networks and path.interfaces else ""
    )
