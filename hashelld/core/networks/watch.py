"""The node's part in watching networks: it says what to watch, passes reports on, and sets the attributes.

The reports travel with the self-checks, which may lag, above all when the network that fails is the one that they use.
An old report that the gateway answers would move an address for nothing. So heartbeats, which take all links, name the
sender's newest report, and no other counts.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping

from msgspec.structs import replace

from hashelld.cib.document import Cib
from hashelld.cib.resources import ping_nodes_of
from hashelld.core.attributes.own import OwnAttributes
from hashelld.core.effects import WatchNetworks
from hashelld.core.events import NetworksSeen
from hashelld.core.lrm.lrm import Lrm
from hashelld.core.membership.presence import Presence
from hashelld.core.self_check.own import OwnCheck
from hashelld.core.state import NodeState
from hashelld.model.addresses.floating import Identity
from hashelld.model.addresses.hosts import is_host
from hashelld.model.cut_off import NONE, cut_off_from
from hashelld.model.ids import Millis, NodeId
from hashelld.model.resource import Primitive
from hashelld.wire.self_check import Network, SelfCheck
from hashelld.wire.setup import Link


class NetworkWatch:
    """`report_of` gives the newest self-check of a peer."""

    def __init__(
        self,
        state: NodeState,
        lrm: Lrm,
        attributes: OwnAttributes,
        own: OwnCheck,
        report_of: Callable[[NodeId], SelfCheck | None],
    ) -> None:
        self._state, self._lrm, self._attributes, self._own, self._report_of = state, lrm, attributes, own, report_of
        self._basis: tuple[object, object] = (None, None)
        self._watched = self._asked = WatchNetworks()
        self._seen: NetworksSeen | None = None
        self._published: int | None = None
        """The number of changes of the attributes when they last agreed with `_seen`."""

    def on_seen(self, seen: NetworksSeen) -> None:
        """The world has noticed a change."""
        self._seen, self._published = seen, None
        # A peer that cannot be isolated would win whenever the whole switch is silent.
        checks = filter(None, map(self._report_of, self._state.membership.peers))
        is_mutual = any(one.has_outside for check in checks for one in check.networks)
        self._state.membership.is_isolated = seen.is_isolated and is_mutual
        if seen.networks != self._own.networks:
            self._own.networks = seen.networks
            self._own.networks_serial += 1

    def ask(self) -> None:
        """Tell the world what is new."""
        addresses, cib = self._own.addresses, self._state.log.cib
        if addresses is None or self._state.is_marked_arbiter(self._state.node):
            return
        if addresses is not self._basis[0] or cib is not self._basis[1]:
            self._basis, self._watched = (addresses, cib), _watched(addresses, cib)
        if not self._watched.addresses and not self._asked.addresses:
            self._seen = self._seen or NetworksSeen()
        elif (asked := self._question()) != self._asked:
            self._asked = asked
            self._state.emit(asked)

    def publish(self, now: Millis) -> None:
        """Make the attributes say what was seen. Until that is known, those of the last daemon stay."""
        if self._seen is None or self._published == self._lrm.transient.changes:
            return
        before = {one.name: one for one in cut_off_from(self._lrm.table.attributes.items)}
        for one in self._seen.cut_off:
            if (known := before.pop(one.name, None)) is None:
                self._state.note("network.cut-off", interface=one.interface, reason=one.why)
            if known != one:
                self._attributes.set_own(now, one.name, one.value)
        for one in before.values():
            self._state.note("network.back", interface=one.interface)
            self._attributes.set_own(now, one.name, None)
        self._published = self._lrm.transient.changes

    def _question(self) -> WatchNetworks:
        membership = self._state.membership
        peers = tuple(sorted(membership.heard))
        reports = {peer: self._current_report(peer) for peer in peers}
        by_link = {
            link.address: tuple(one for peer in self._partners(at, link) for one in reports.get(peer) or ())
            for at, link in enumerate(membership.links)
        }
        inherited = () if self._seen is not None else cut_off_from(self._lrm.table.attributes.items)
        return replace(
            self._watched,
            peers=peers,
            reports=tuple(one for report in reports.values() for one in report or ()),
            reports_by_link=by_link,
            is_told_by_all=None not in reports.values(),
            late=tuple(peer for peer in peers if membership.presence(peer) is not Presence.ALIVE),
            inherited=tuple(inherited),
        )

    def _partners(self, at: int, link: Link) -> Iterator[NodeId]:
        """The peers that are not silent on a link, and do not call this node silent there."""
        for peer in link.peers:
            check = self._report_of(peer)
            is_unheard = check is not None and at < len(check.silent) and self._state.node in check.silent[at]
            if peer not in link.silent and not is_unheard:
                yield peer

    def _current_report(self, peer: NodeId) -> tuple[Network, ...] | None:
        membership, check = self._state.membership, self._report_of(peer)
        content = membership.content(peer)
        if content is None or not content.networks_serial:
            return ()
        is_current = check is not None and check.networks_serial == content.networks_serial
        return check.networks if check and is_current and membership.presence(peer) is Presence.ALIVE else None


def _watched(addresses: Mapping[str, tuple[Identity, bool]], cib: Cib) -> WatchNetworks:
    """The addresses whose networks are watched, with their ping nodes."""
    watched, ping_nodes, unwitnessed = {}, {}, set()
    for name, (identity, has_link) in addresses.items():
        primitive = cib.find(name)
        if not isinstance(primitive, Primitive):
            continue
        words = ping_nodes_of(cib, primitive)
        if has_link or (words and NONE not in words):
            watched[name] = identity
        if NONE in words:
            unwitnessed.add(name)
        elif hosts := tuple(filter(is_host, words)):
            ping_nodes[name] = hosts
    return WatchNetworks(addresses=watched, ping_nodes=ping_nodes, unwitnessed=frozenset(unwitnessed))
