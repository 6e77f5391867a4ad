"""Which nodes stay together when the network of a link fails. Links are numbered alike on all nodes."""

from __future__ import annotations

from hashelld.model.ids import NodeId
from hashelld.wire.client import StatusIs


class Links:
    """Who hears whom over each link: by what the nodes say, or else as the answering node sees it."""

    def __init__(self, status: StatusIs) -> None:
        assert status.setup is not None
        self._dc = status.dc
        links = status.setup.links
        self._silent = {node: check.silent for node, check in status.setup.checks.items() if check.silent}
        self._silent[status.node] = tuple(link.silent for link in links)
        self.count = max(map(len, self._silent.values()))
        self._members = [{node for node, own in self._silent.items() if at < len(own)} for at in range(self.count)]
        for members, link in zip(self._members, links, strict=False):
            members.update(link.peers)

    def is_working(self, link: int) -> bool:
        """Do any two nodes hear each other over it?"""
        return any(self._joins(link, node, peer) for node in self._silent for peer in self._members[link] - {node})

    def sides_without(self, link: int, machines: frozenset[NodeId]) -> list[frozenset[NodeId]]:
        """The sides that the other links hold together. Each forms around the node that hears most: the best DC."""
        others, left, sides = [at for at in range(self.count) if at != link], set(machines), []
        heard = {
            node: frozenset(
                peer for peer in machines if peer == node or any(self._joins(at, node, peer) for at in others)
            )
            for node in machines.intersection(self._silent)
        }
        for node in sorted(heard, key=lambda node: (-len(heard[node]), node != self._dc, node)):
            if node in left:
                sides.append(heard[node] & left)
                left -= heard[node]
        return [*sides, *(frozenset({node}) for node in sorted(left))]

    def _joins(self, link: int, node: NodeId, peer: NodeId) -> bool:
        is_silent = self._misses(link, node, peer) or self._misses(link, peer, node)
        return {node, peer} <= self._members[link] and not is_silent

    def _misses(self, link: int, node: NodeId, peer: NodeId) -> bool:
        silent = self._silent.get(node, ())
        return link < len(silent) and peer in silent[link]
