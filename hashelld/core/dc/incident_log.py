"""Where the DC writes incidents: into this node's copy, and into the next message to the other nodes.

- Writing an incident that is over as if it still lasted has no effect. An outage that is over is never changed.
- Each change of an incident raises its revision, by which the nodes' copies are merged.
- Only what this DC writes itself is marked `is_first`, not what it takes from another node's copy.
- Results that an earlier DC knew begin no incident.
"""

from __future__ import annotations

from collections.abc import Iterable

from msgspec.structs import replace

from hashelld.core.state import NodeState
from hashelld.model.ids import without_number
from hashelld.model.incident import OUTAGE, Incident
from hashelld.model.resource import Group


REASON_SHOWN_MAX = 500


class IncidentLog:
    """The record of incidents while this node is DC."""

    def __init__(self, state: NodeState) -> None:
        self._state = state
        self._news: dict[str, Incident] = {}
        """The incidents that the members have not been sent yet, by id."""
        self._lasting = {incident.id: incident for incident in state.incidents.lasting()}
        self.is_replaying = False
        """The recorder is reading results that an earlier DC knew already.

        That DC may have missed the end of an incident, so they may end an open one. They must not begin one, or change
        it otherwise: each new DC could record or count the same failure again.
        """

    def lasting(self, kind: str) -> tuple[Incident, ...]:
        """The incidents of a kind that are not over."""
        return tuple(incident for incident in self._lasting.values() if incident.kind == kind) if self._lasting else ()

    def about(self, kind: str) -> tuple[Incident, ...]:
        """All incidents of a kind, the oldest first."""
        return tuple(incident for incident in self._state.incidents.all() if incident.kind == kind)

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
        parent = self._state.log.cib.parent_of(without_number(resource)) if resource else None
        return parent.id if isinstance(parent, Group) else ""

    def on_copy(self, copy: tuple[Incident, ...]) -> None:
        """Merge another node's copy, which differs from this one, and send all members what that copy lacks."""
        self._take(copy, is_first=False)
        self._news |= {incident.id: incident for incident in self._state.incidents.missing(copy)}

    def on_acknowledgements(self, records: tuple[Incident, ...]) -> None:
        """A user on this node has acknowledged incidents."""
        self._take(records, is_first=False)

    def _take(self, incidents: Iterable[Incident], *, is_first: bool) -> None:
        record = self._state.incidents.merge(incidents, is_first=is_first)
        if record is None:
            return
        self._state.emit(record)
        for incident in record.incidents:
            self._news[incident.id] = incident
            if incident.is_over:
                self._lasting.pop(incident.id, None)
            else:
                self._lasting[incident.id] = incident

    @property
    def has_news(self) -> bool:
        """Are there incidents that the members have not been sent?"""
        return bool(self._news)

    def take_news(self) -> tuple[Incident, ...]:
        """The incidents to send to the members now; each change is returned once."""
        news, self._news = tuple(self._news.values()), {}
        return news
