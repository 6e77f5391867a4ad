"""Where the DC writes incidents: into this node's copy, and into the next message to the other nodes.

- Writing an incident that is over as if it still lasted has no effect. An outage that is over is never changed.
- Each change of an incident raises its revision, by which the nodes' copies are merged.
- Only what this DC writes itself is marked `is_first`, not what it takes from another node's copy.
- Results that an earlier DC knew begin no incident.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import TypeAlias

from msgspec.structs import replace

from hashelld.cib.document import Cib
from hashelld.core.state import NodeState
from hashelld.model.ids import without_number
from hashelld.model.incident import OUTAGE, Incident
from hashelld.model.resource import Group


REASON_SHOWN_MAX = 500
_Group: TypeAlias = tuple[str, str | None]


class IncidentLog:
    """The record of incidents while this node is DC."""

    def __init__(self, state: NodeState) -> None:
        self._state = state
        self._news: dict[str, Incident] = {}
        """The incidents that the members have not been sent yet, by id."""
        self._lasting: dict[str, Incident] = {}
        """The incidents of the record that are not over, by id."""
        self._groups: dict[_Group, dict[str, Incident]] = {}
        """The same by kind, and by kind and primitive."""
        self._interrupted: set[str] = set()
        for incident in state.incidents.lasting():
            self._list(incident)
        self.is_replaying = False
        """The recorder is reading results that an earlier DC knew already.

        That DC may have missed the end of an incident, so they may end an open one. They must not begin one, or change
        it otherwise: each new DC could record or count the same failure again.
        """

    @property
    def cib(self) -> Cib:
        """The configuration that the incidents are about."""
        return self._state.log.cib

    def lasting(self, kind: str, primitive: str | None = None) -> tuple[Incident, ...]:
        """The incidents of a kind that are not over: all, or those of the instances of one primitive."""
        found = self._groups.get((kind, primitive))
        return () if found is None else tuple(found.values())

    def about(self, kind: str) -> tuple[Incident, ...]:
        """All incidents of a kind, the oldest first."""
        return self._state.incidents.of_kind(kind)

    def newest(self, kind: str, resource: str) -> Incident | None:
        """The newest incident of a kind that concerns a resource."""
        return next((incident for incident in reversed(self.about(kind)) if incident.resource == resource), None)

    def write(self, incident: Incident) -> None:
        """Write a new incident, or the new state of a known one. What is written already is not written again."""
        known = self._state.incidents.get(incident.id)
        incident = replace(incident, service=self._group_of(incident.resource) if known is None else known.service)
        is_final = known is not None and known.is_over and (known.kind == OUTAGE or not incident.is_over)
        if incident == known or is_final:
            return
        if self.is_replaying and (known is None or known.is_over or incident.ended_ms <= known.at_ms):
            return
        revision = 0 if known is None else known.revision + 1
        cut = replace(incident, revision=revision, reason=incident.reason[:REASON_SHOWN_MAX])
        self._take((cut,), is_first=True)

    def _group_of(self, resource: str) -> str:
        parent = self.cib.parent_of(without_number(resource)) if resource else None
        return parent.id if isinstance(parent, Group) else ""

    def on_copy(self, copy: tuple[Incident, ...]) -> None:
        """Merge another node's copy, which differs from this one, and send all members what that copy lacks."""
        self._take(copy, is_first=False)
        self._news |= {incident.id: incident for incident in self._state.incidents.missing(copy)}

    def on_own_records(self, records: tuple[Incident, ...]) -> None:
        """This node has written records about incidents, such as acknowledgements."""
        self._take(records, is_first=False)

    def _take(self, incidents: Iterable[Incident], *, is_first: bool) -> None:
        record = self._state.incidents.merge(incidents, is_first=is_first)
        if record is None:
            return
        self._state.emit(record)
        for incident in record.incidents:
            self._news[incident.id] = incident
            self._unlist(incident.id)
            if not incident.is_over:
                self._list(incident)
        for name in record.dropped:  # The record would refuse its end, so it would last for ever.
            self._unlist(name)

    def _list(self, incident: Incident) -> None:
        self._lasting[incident.id] = incident
        for group in _groups_of(incident):
            self._groups.setdefault(group, {})[incident.id] = incident
        if incident.kind == OUTAGE:
            self._interrupted.add(incident.resource)

    def _unlist(self, name: str) -> None:
        incident = self._lasting.pop(name, None)
        if incident is None:
            return
        for group in _groups_of(incident):
            del self._groups[group][name]
            if not self._groups[group]:
                del self._groups[group]

    def take_interrupted(self) -> set[str]:
        """The services of which a lasting outage was written or heard of since this was last called."""
        names, self._interrupted = self._interrupted, set()
        return names

    @property
    def has_news(self) -> bool:
        """Are there incidents that the members have not been sent?"""
        return bool(self._news)

    def take_news(self) -> tuple[Incident, ...]:
        """The incidents to send to the members now; each change is returned once."""
        news, self._news = tuple(self._news.values()), {}
        return news


def _groups_of(incident: Incident) -> tuple[_Group, _Group]:
    return (incident.kind, None), (incident.kind, without_number(incident.resource))
