"""Follows where services work, and records outages and services that work on two nodes at once.

- An outage begins when a service that is wanted works on no node any more. Fencing devices have none.
- After a failure it counts from when the service last worked; after the loss of a node, from when that was last heard.
- A planned stop is recorded only when the service is back, or fails to come back. It is not recorded if the service is
  not wanted any more by then. It stops being planned if a failure or the loss of a node prolongs it.
- While a service does not start, the attempts take its company from node to node: its group, and what is colocated
  with it. All that is one outage of that service, even if it has not worked before; of the others, only the first such
  interruption is recorded.
  An interruption that may have another cause is always recorded.
- A DC whose daemon ends records such stops at once, because there may be no other DC to take over its memory. So
  does each node when all daemons end (core.shutdown.last_outages).
- A DC that is alone records a planned stop once that has lasted for `deadtime`: its daemon may be killed.
- A node that is only assumed to be off may still run its services. They are remembered until it reports, so that a time
  on two nodes is recorded afterwards.
- A service whose agent does not answer on a node counts as working there only until it is found on another one.
- Times are by the DC's clock. `told_ms` only makes the id of an outage: for a result, it is by the clock of the node
  that reported it, so that every DC makes the same id.
"""

from __future__ import annotations

from collections.abc import Callable
from collections.abc import Set as AbstractSet

from msgspec.structs import replace

from hashelld.cib.document import Cib
from hashelld.cib.relations import with_needed
from hashelld.cib.resources import with_members
from hashelld.core.dc.incidents.causes import Cause
from hashelld.core.dc.incidents.log import IncidentLog
from hashelld.core.dc.services import Gap, Nature, Service, Services, company_of, nature_of
from hashelld.model.ids import NodeId, without_number
from hashelld.model.incident import (
    DOUBLE,
    FAILURE,
    LOST,
    MOVED,
    OUTAGE,
    RECOVERED,
    RESTARTED,
    STOPPED,
    Incident,
)


_About = Callable[[NodeId, str], bool]
"""A question about a service on a node."""


class Outages:
    """All services of the cluster, as far as the DC knows."""

    def __init__(self, incident_log: IncidentLog, may_have_ended: _About, is_unanswered: _About) -> None:
        self._incident_log = incident_log
        self._may_have_ended, self._is_unanswered = may_have_ended, is_unanswered
        self.services = Services()
        self._suspects: set[str] = set()
        """Services that may work on two nodes at once."""
        self._risen: set[str] = set()
        """Services that have come up since `end_past` was last called."""
        self._unstarted: dict[str, Gap] = {}
        """The first failure of each wanted service that has not come up, and so has no outage."""
        self._dragged: set[str] = set()
        """Services that were stopped for a failure in their own company, and are not back yet."""

    def is_up(self, name: str, node: NodeId) -> bool:
        """Is the service known to work on this node?"""
        return node in self.services[name].up

    def last_node(self, name: str) -> NodeId | None:
        """Where a service works, or worked before it was interrupted; None if it was not wanted, or is new."""
        service = self.services[name]
        if service.up:
            return next(iter(service.up))
        if service.gap is not None:
            return service.gap.node
        return next((incident.node for incident in self._lasting(OUTAGE, name)), None)

    def on_up(self, name: str, nature: Nature, node: NodeId, at_ms: int, *, is_migrated: bool, is_found: bool) -> None:
        """A service was started on a node, or found working there."""
        service = self.services[name]
        since_ms = service.assumed_off.pop(node, at_ms) if is_found else at_ms
        if is_migrated:
            service.up.clear()
        if node in service.up:
            return
        if not service.up:
            self._end(name, service, node, at_ms, is_found=is_found)
        service.up[node] = since_ms
        service.first = service.first or (node, since_ms)
        self._risen.add(name)
        self._unstarted.pop(name, None)
        if is_found and since_ms == at_ms:
            service.found.add(node)
        else:
            service.found.discard(node)
        if is_found and not nature.is_single:
            self._drop_unanswered(name)
        if nature.is_single and not nature.is_device and len(service.up) > 1:
            self._suspects.add(name)

    def on_down(self, name: str, nature: Nature, node: NodeId, at_ms: int, told_ms: int, cause: Cause | None) -> None:
        """A service was stopped on a node, or found not working there. Without a cause, no outage begins."""
        service = self.services[name]
        assumed_ms = service.assumed_off.pop(node, None)
        if assumed_ms is not None and nature.is_single and not nature.is_device and service.up:
            self._tell_past_double(name, service, node, max(assumed_ms, min(service.up.values())), at_ms)
        since_ms = service.up.pop(node, None)
        self._end_double(name, service, at_ms)
        if cause is not None and since_ms is not None and _is_missed(service, nature):
            service.gap = Gap(max(at_ms, since_ms), node, told_ms, cause.reason, cause.is_planned)
            if cause.is_for_own_failure:
                self._dragged.add(name)

    def on_failed(self, name: str, nature: Nature, node: NodeId, good_ms: int, told_ms: int, reason: str) -> None:
        """A service failed on a node; `good_ms` is when it is last known to have worked."""
        service = self.services[name]
        since_ms = service.up.pop(node, None)
        gap, service.gap = service.gap, None
        self._end_plan(name, reason)
        if gap is not None:  # It was to be back at once, but its start has failed.
            self._begin(name, replace(gap, reason=reason, is_planned=False))
        elif since_ms is not None and _is_missed(service, nature):
            self._begin(name, Gap(max(since_ms, good_ms), node, told_ms, reason))
        elif _is_missed(service, nature) and not self._incident_log.is_replaying:
            self._unstarted.setdefault(name, Gap(good_ms, node, told_ms, reason))
        self._end_double(name, service, good_ms)

    def on_off(self, cib: Cib, node: NodeId, at_ms: int, *, is_assumed: bool) -> None:
        """A lost node counts as off, and what was working there as down since the node was heard last."""
        for name, service in self.services.items():
            since_ms = service.up.pop(node, None)
            if since_ms is None:
                continue
            if is_assumed:
                service.assumed_off[node] = since_ms
            nature = nature_of(cib, name)
            if _is_missed(service, nature):
                self._begin(name, Gap(max(at_ms, since_ms), node, at_ms, f"{node} was lost"))
            self._end_double(name, service, at_ms)

    def on_gone(self, cib: Cib, node: NodeId, at_ms: int, cause: Cause) -> None:
        """A node runs nothing any more, although this DC has not read the stops of all that was working there."""
        for name, service in self.services.items():
            if node in service.up:
                self.on_down(name, nature_of(cib, name), node, at_ms, at_ms, cause)

    def prolong(self, names: AbstractSet[str], reason: str) -> None:
        """Those of these services that were stopped to be back at once have to wait: that was not planned."""
        for name in names & self.services.keys():
            self._end_plan(name, reason)
            gap, self.services[name].gap = self.services[name].gap, None
            if gap is not None:
                self._begin(name, replace(gap, reason=reason, is_planned=False) if gap.is_planned else gap)

    def write_gaps(self) -> None:
        """Record the stops of the services that are not back yet, as outages that last."""
        for name, service in self.services.data.items():
            if service.gap is not None:
                self._begin(name, service.gap)

    def write_planned(self, before_ms: int) -> None:
        """Record the planned stops from before this time, as outages that last."""
        for name, service in self.services.data.items():
            gap = service.gap
            if gap is not None and gap.is_planned and gap.at_ms < before_ms:
                self.services[name].gap = None
                self._begin(name, gap)

    def compare(self) -> None:
        """Record the services that work on two nodes at once. Call this after all results that came together.

        The order of two nodes' results is not certain, because their clocks differ: a start may be read before the stop
        that preceded it. A service that may have ended on a node is compared again later.
        """
        suspects, self._suspects = self._suspects, set()
        for name in suspects:
            self._drop_unanswered(name)
            up = self.services[name].up
            if len(up) > 1 and any(self._may_have_ended(node, name) for node in up):
                self._suspects.add(name)
            elif len(up) > 1:
                self._begin_double(name, self.services[name])

    def end_past(self, heard: AbstractSet[NodeId], at_ms: int) -> None:
        """End the incidents that are over, but whose end another DC, perhaps across a split, did not see."""
        for incident in self._incident_log.lasting(DOUBLE):
            if heard >= {*incident.nodes}:
                self._end_double(incident.resource, self.services[incident.resource], at_ms)
        names, self._risen = self._risen | self._incident_log.take_interrupted(), set()
        for incident in [one for name in sorted(names) for one in self._lasting(OUTAGE, name)]:
            up = self.services[incident.resource].up
            if up:
                node = max(up, key=up.__getitem__)
                outcome = RECOVERED if incident.node == node else MOVED
                self._incident_log.write(
                    replace(incident, ended_ms=max(up[node], incident.at_ms), outcome=outcome, to=node)
                )

    def end_late(self, ids: AbstractSet[str]) -> None:
        """End those of these outages that a node has stored when all daemons ended, and that were over before it told.

        `end_past` would count them until the newest start of the service, which may have been days after the first.
        """
        for incident in self._incident_log.lasting(OUTAGE):
            first = self.services[incident.resource].first if incident.id in ids and incident.is_planned else None
            if first is not None and first[1] > incident.at_ms:
                node, at_ms = first
                outcome = RESTARTED if incident.node == node else MOVED
                self._incident_log.write(replace(incident, ended_ms=at_ms, outcome=outcome, to=node))

    def on_returned(self, node: NodeId, reported: AbstractSet[str], at_ms: int, cib: Cib) -> None:
        """A node that was assumed to be off has reported: what it did not stop has worked there all the time.

        That holds only for the `reported` services. A new daemon knows of none, and its probes will tell.
        """
        for name, service in self.services.items():
            if node in service.assumed_off and name in reported:
                self.on_up(name, nature_of(cib, name), node, at_ms, is_migrated=False, is_found=True)
        self.compare()

    def on_configured(self, cib: Cib, at_ms: int) -> None:
        """The configuration changed: what is stopped on purpose, or deleted, has no outage any more."""
        self._unstarted = {name: gap for name, gap in self._unstarted.items() if nature_of(cib, name).is_wanted}
        for incident in self._incident_log.lasting(OUTAGE):
            if not nature_of(cib, incident.resource).is_wanted:
                self._incident_log.write(replace(incident, ended_ms=max(at_ms, incident.at_ms), outcome=STOPPED))
        for name, service in list(self.services.items()):
            if service.gap is not None and not nature_of(cib, name).is_wanted:
                service.gap = None
            if not (service.up or service.assumed_off or service.gap):
                del self.services[name]

    def excuse(self, name: str, at_ms: int) -> None:
        """A service is not wanted here for now, whatever the configuration says."""
        self._unstarted.pop(name, None)
        for incident in self._lasting(OUTAGE, name):
            self._incident_log.write(replace(incident, ended_ms=max(at_ms, incident.at_ms), outcome=STOPPED))
        if name in self.services and self.services.data[name].gap is not None:
            self.services[name].gap = None

    # -- records

    def _lasting(self, kind: str, name: str) -> tuple[Incident, ...]:
        return self._incident_log.lasting(kind, name)

    def _drop_unanswered(self, name: str) -> None:
        service = self.services[name]
        if known := {node: since_ms for node, since_ms in service.up.items() if not self._is_unanswered(node, name)}:
            service.up = known
            self._end_double(name, service, max(known.values()))

    def _begin(self, name: str, gap: Gap) -> None:
        if not self._lasting(OUTAGE, name):
            self._incident_log.write(_outage(name, gap))

    def _end_plan(self, name: str, reason: str) -> None:
        for incident in self._lasting(OUTAGE, name):
            if incident.is_planned:
                self._incident_log.write(replace(incident, reason=reason, is_planned=False))

    def _end(self, name: str, service: Service, node: NodeId, at_ms: int, *, is_found: bool) -> None:
        gap, service.gap = service.gap, None
        if gap is not None and not gap.is_planned:
            if self._unstarted:
                for other in sorted(self._unstarted.keys() & self._company(name)):
                    self._begin(other, self._unstarted.pop(other))
            if name in self._dragged and self._is_recorded_for_company(name, gap, node):
                gap = None
        self._dragged.discard(name)
        for incident in self._lasting(OUTAGE, name) or ([_outage(name, gap)] if gap is not None else []):
            back = RECOVERED if is_found else RESTARTED
            outcome = back if incident.node == node else MOVED
            self._incident_log.write(replace(incident, ended_ms=max(at_ms, incident.at_ms), outcome=outcome, to=node))

    def _company(self, name: str) -> set[str]:
        """The others in a service's company."""
        cib = self._incident_log.cib
        return set(with_members(cib, company_of(cib, name))) - {name}

    def _is_recorded_for_company(self, name: str, gap: Gap, node: NodeId) -> bool:
        """Is this one more interruption during an outage in its company that still lasts, and without another cause?

        An attempt moves a service, or stops one that needs what is missed.
        """
        log = self._incident_log
        missed = [one for one in self._company(name) if self._lasting(OUTAGE, one) and not self.services[one].up]
        last = log.newest(OUTAGE, name) if missed else None
        if last is None or all(last.ended_ms < one.at_ms for other in missed for one in self._lasting(OUTAGE, other)):
            return False
        needed = set(with_members(log.cib, with_needed(log.cib, [name]))) - {name}
        if node == gap.node and needed.isdisjoint(missed):
            return False
        is_after_loss = any(one.at_ms >= last.ended_ms for one in log.about(LOST))
        return not is_after_loss and not self._has_waited(name, gap, needed.difference(missed))

    def _has_waited(self, name: str, gap: Gap, needed: AbstractSet[str]) -> bool:
        """Has something that the service needs failed during this interruption, or been down outside its company?"""
        outside = needed - self._company(name)
        return any(
            without_number(one.resource) in names and (not one.is_over or one.ended_ms >= gap.at_ms)
            for kind, names in ((FAILURE, needed), (OUTAGE, outside))
            for one in self._incident_log.about(kind)
        )

    def _begin_double(self, name: str, service: Service) -> None:
        """If the last copy was only found, nobody knows when it has begun: a boot or a person may have started it."""
        nodes = tuple(sorted(service.up))
        at_ms, is_found, last = max((since_ms, node in service.found, node) for node, since_ms in service.up.items())
        lasting = self._lasting(DOUBLE, name)
        for incident in lasting:
            self._incident_log.write(replace(incident, nodes=nodes))
        if not lasting:
            begun = Incident(id=f"double.{name}.{at_ms}", kind=DOUBLE, at_ms=at_ms, resource=name, nodes=nodes)
            self._incident_log.write(replace(begun, node=last) if is_found else begun)

    def _end_double(self, name: str, service: Service, at_ms: int) -> None:
        if len(service.up) > 1:
            return
        for incident in self._lasting(DOUBLE, name):
            self._incident_log.write(replace(incident, ended_ms=max(at_ms, incident.at_ms)))

    def _tell_past_double(self, name: str, service: Service, node: NodeId, since_ms: int, until_ms: int) -> None:
        """Record a time on two nodes that is over: a node that was assumed to be off stopped the service too late."""
        if until_ms > since_ms:
            nodes = tuple(sorted({node, *service.up}))
            self._incident_log.write(
                Incident(
                    id=f"double.{name}.{since_ms}",
                    kind=DOUBLE,
                    at_ms=since_ms,
                    ended_ms=until_ms,
                    resource=name,
                    nodes=nodes,
                )
            )


def _is_missed(service: Service, nature: Nature) -> bool:
    """Does it work nowhere, although somebody needs it?"""
    return not service.up and nature.is_wanted and not nature.is_device


def _outage(name: str, gap: Gap) -> Incident:
    return Incident(
        id=f"outage.{name}.{gap.told_ms}",
        kind=OUTAGE,
        at_ms=gap.at_ms,
        resource=name,
        node=gap.node,
        reason=gap.reason,
        is_planned=gap.is_planned,
    )
