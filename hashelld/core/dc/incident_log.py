"""Where the DC writes incidents: into this node's copy, and into the next message to the other nodes."""

from __future__ import annotations

from collections.abc import Iterable

from msgspec.structs import replace

from hashelld.core.state import NodeState
from hashelld.model.incident import Incident


REASON_LENGTH_MAX = 500


class IncidentLog:
    """The record of incidents while this node is DC."""

    def __init__(self, state: NodeState) -> None:
        self._state = state
        self._news: dict[str, Incident] = {}
        self._lasting = {one.id: one for one in state.incidents.lasting()}
        self.is_past = False
        """An earlier DC knew what is told now. It may only have missed how an incident ended."""

    def lasting(self, kind: str) -> tuple[Incident, ...]:
        """The incidents of a kind that are not over."""
        return tuple(one for one in self._lasting.values() if one.kind == kind) if self._lasting else ()

    def about(self, kind: str) -> tuple[Incident, ...]:
        """All incidents of a kind, the oldest first."""
        return tuple(one for one in self._state.incidents.all() if one.kind == kind)

    def newest(self, kind: str, resource: str) -> Incident | None:
        """The newest incident of a kind that concerns a resource."""
        return next((one for one in reversed(self.about(kind)) if one.resource == resource), None)

    def write(self, incident: Incident) -> None:
        """Write a new incident, or the new state of a known one. What is written already is not written again."""
        known = self._state.incidents.get(incident.id)
        if incident == known or (known is not None and known.is_over and not incident.is_over):
            return
        if self.is_past and (known is None or known.is_over or incident.ended_ms <= known.at_ms):
            return
        revision = 0 if known is None else known.revision + 1
        cut = replace(incident, revision=revision, reason=incident.reason[:REASON_LENGTH_MAX])
        self._take((cut,), is_first=True)

    def on_copy(self, copy: tuple[Incident, ...]) -> None:
        """Another node's copy still differs from this one: take what is new, and tell everybody what it lacks."""
        self._take(copy, is_first=False)
        self._news |= {one.id: one for one in self._state.incidents.missing(copy)}

    def _take(self, incidents: Iterable[Incident], *, is_first: bool) -> None:
        record = self._state.incidents.merge(incidents, is_first=is_first)
        if record is None:
            return
        self._state.emit(record)
        for one in record.incidents:
            self._news[one.id] = one
            if one.is_over:
                self._lasting.pop(one.id, None)
            else:
                self._lasting[one.id] = one

    @property
    def has_news(self) -> bool:
        """Is there something that the members have not been told?"""
        return bool(self._news)

    def take_news(self) -> tuple[Incident, ...]:
        """What the members are to be told now."""
        news, self._news = tuple(self._news.values()), {}
        return news
