"""Follows where services work: outages, and services that work on two nodes at once. Times are by the DC's clock."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Set as AbstractSet
from typing import Final

from msgspec.structs import replace

from hashelld.cib.document import Cib
from hashelld.core.dc.incident_log import IncidentLog
from hashelld.core.dc.services import Gap, Nature, Service, nature_of
from hashelld.model.ids import NodeId
from hashelld.model.incident import ASSUMED_OFF, DOUBLE, LOST, MOVED, OUTAGE, RECOVERED, RESTARTED, STOPPED, Incident


WITHOUT_DC: Final = "it was stopped while there was no DC"


class Outages:
    """All services of the cluster, as far as the DC knows."""

    def __init__(self, book: IncidentLog) -> None:
        self._book = book
        self._services: defaultdict[str, Service] = defaultdict(Service)
        self._suspects: set[str] = set()
        """Services that may work on two nodes at once."""

    def is_up(self, name: str, node: NodeId) -> bool:
        """Is it known to work there?"""
        return node in self._services[name].up

    def on_up(self, name: str, nature: Nature, node: NodeId, at_ms: int, *, is_migrated: bool, is_found: bool) -> None:
        """It was started on a node, or found working there."""
        service = self._services[name]
        since_ms = service.assumed_off.pop(node, at_ms) if is_found else at_ms
        if is_migrated:
            service.up.clear()
        if node in service.up:
            return
        if not service.up:
            self._end(name, service, node, at_ms, is_found=is_found)
        service.up[node] = since_ms
        if is_found and since_ms == at_ms:
            service.found.add(node)
        else:
            service.found.discard(node)
        if nature.is_single and not nature.is_device and len(service.up) > 1:
            self._suspects.add(name)

    def on_down(self, name: str, nature: Nature, node: NodeId, at_ms: int, told_ms: int, reason: str) -> None:
        """It was stopped on a node, or found not working there."""
        service = self._services[name]
        assumed_ms = service.assumed_off.pop(node, None)
        if assumed_ms is not None and nature.is_single and not nature.is_device and service.up:
            self._tell_past_double(name, service, node, max(assumed_ms, min(service.up.values())), at_ms)
        since_ms = service.up.pop(node, None)
        self._end_double(name, service, at_ms)
        if since_ms is not None and not service.up and nature.is_wanted and not nature.is_device:
            service.gap = Gap(max(at_ms, since_ms), node, told_ms, reason or WITHOUT_DC)

    def on_failed(self, name: str, nature: Nature, node: NodeId, good_ms: int, told_ms: int, reason: str) -> None:
        """It failed on a node; `good_ms` is when it is known to have worked last."""
        service = self._services[name]
        since_ms = service.up.pop(node, None)
        gap, service.gap = service.gap, None
        if gap is not None:  # It was to be back at once, but its start has failed.
            self._begin(name, replace(gap, reason=reason))
        elif since_ms is not None and not service.up and nature.is_wanted and not nature.is_device:
            self._begin(name, Gap(max(since_ms, good_ms), node, told_ms, reason))
        self._end_double(name, service, good_ms)

    def on_off(self, cib: Cib, node: NodeId, at_ms: int, *, is_assumed: bool) -> None:
        """A lost node counts as off, and what was working there as down since the node was heard last."""
        for name, service in self._services.items():
            since_ms = service.up.pop(node, None)
            if since_ms is None:
                continue
            if is_assumed:
                service.assumed_off[node] = since_ms
            nature = nature_of(cib, name)
            if not service.up and nature.is_wanted and not nature.is_device:
                self._begin(name, Gap(max(at_ms, since_ms), node, at_ms, f"{node} was lost"))
            self._end_double(name, service, at_ms)

    def compare(self) -> None:
        """Does anything work on two nodes at once? Ask this when all results that came together were told.

        The order of two nodes' results is not certain, because their clocks differ.
        """
        suspects, self._suspects = self._suspects, set()
        for name in suspects:
            if len(self._services[name].up) > 1:
                self._begin_double(name, self._services[name])

    def end_past(self, heard: AbstractSet[NodeId], at_ms: int) -> None:
        """End what is over: another DC, perhaps on the other side of a split, did not see it end."""
        for one in self._book.lasting(DOUBLE):
            if heard >= {*one.nodes}:
                self._end_double(one.resource, self._services[one.resource], at_ms)
        for one in self._book.lasting(OUTAGE):
            up = self._services[one.resource].up
            if up:
                node = max(up, key=up.__getitem__)
                outcome = RECOVERED if one.node == node else MOVED
                self._book.write(replace(one, ended_ms=max(up[node], one.at_ms), outcome=outcome, to=node))

    def on_returned(self, node: NodeId, at_ms: int, cib: Cib) -> None:
        """A node that was assumed to be off has reported: what it did not stop has worked there all the time."""
        for name, service in self._services.items():
            if node in service.assumed_off:
                self.on_up(name, nature_of(cib, name), node, at_ms, is_migrated=False, is_found=True)
        self.compare()

    def on_configured(self, cib: Cib, at_ms: int) -> None:
        """The configuration changed: what is stopped on purpose, or deleted, has no outage any more."""
        for one in self._book.lasting(OUTAGE):
            if not nature_of(cib, one.resource).is_wanted:
                self._book.write(replace(one, ended_ms=max(at_ms, one.at_ms), outcome=STOPPED))
        for name, service in self._services.items():
            if service.gap is not None and not nature_of(cib, name).is_wanted:
                service.gap = None

    # -- records

    def _lasting(self, kind: str, name: str) -> list[Incident]:
        return [one for one in self._book.lasting(kind) if one.resource == name]

    def _begin(self, name: str, gap: Gap) -> None:
        if not self._lasting(OUTAGE, name):
            self._book.write(_outage(name, gap))

    def _end(self, name: str, service: Service, node: NodeId, at_ms: int, *, is_found: bool) -> None:
        gap, service.gap = service.gap, None
        for one in self._lasting(OUTAGE, name) or ([_outage(name, gap)] if gap is not None else []):
            back = RECOVERED if is_found else RESTARTED
            outcome = back if one.node == node else MOVED
            self._book.write(replace(one, ended_ms=max(at_ms, one.at_ms), outcome=outcome, to=node))

    def _begin_double(self, name: str, service: Service) -> None:
        nodes = tuple(sorted(service.up))
        at_ms = max(self._since(name, service, node) for node in nodes)
        lasting = self._lasting(DOUBLE, name)
        for one in lasting:
            self._book.write(replace(one, nodes=nodes))
        if not lasting:
            self._book.write(
                Incident(id=f"double.{name}.{at_ms}", kind=DOUBLE, at_ms=at_ms, resource=name, nodes=nodes)
            )

    def _since(self, name: str, service: Service, node: NodeId) -> int:
        """Since when it works on a node. If an earlier DC saw it start, the last outage tells."""
        known_ms = service.up[node]
        last = self._book.newest(OUTAGE, name) if node in service.found else None
        if last is None or not last.is_over:
            return known_ms
        if last.to == node:
            return min(known_ms, last.ended_ms)
        was_assumed = any(one.node == node and one.outcome == ASSUMED_OFF for one in self._book.about(LOST))
        return min(known_ms, last.at_ms) if last.node == node and was_assumed else known_ms

    def _end_double(self, name: str, service: Service, at_ms: int) -> None:
        if len(service.up) > 1:
            return
        for one in self._lasting(DOUBLE, name):
            self._book.write(replace(one, ended_ms=max(at_ms, one.at_ms)))

    def _tell_past_double(self, name: str, service: Service, node: NodeId, since_ms: int, until_ms: int) -> None:
        """A node that was assumed to be off stopped it before it reported, but too late."""
        if until_ms > since_ms:
            nodes = tuple(sorted({node, *service.up}))
            self._book.write(
                Incident(
                    id=f"double.{name}.{since_ms}",
                    kind=DOUBLE,
                    at_ms=since_ms,
                    ended_ms=until_ms,
                    resource=name,
                    nodes=nodes,
                )
            )


def _outage(name: str, gap: Gap) -> Incident:
    return Incident(
        id=f"outage.{name}.{gap.told_ms}", kind=OUTAGE, at_ms=gap.at_ms, resource=name, node=gap.node, reason=gap.reason
    )
