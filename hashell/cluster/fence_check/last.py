"""When each node was last really fenced. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final

from hashell.outcomes.fencing import LastFenced
from hashelld.model.incident import DONE, FAILED, FENCING, Incident
from hashelld.wire.client import NODE_LEVEL, StatusIs


_ENDING: Final = ("off", "reboot")


def last_fenced(node: str, status: StatusIs, incidents: Sequence[Incident] | None) -> LastFenced:
    """From the record of incidents, or from the status of a cluster that keeps none."""
    found = _in_status(node, status) if incidents is None else _on_record(node, incidents)
    return max(found, key=lambda one: one.at_ms, default=LastFenced(node=node))


def _in_status(node: str, status: StatusIs) -> Iterator[LastFenced]:
    """Pacemaker lists a confirmation as a fencing that no node has carried out."""
    nodes = {view.node for view in status.nodes}
    for one in status.fenced:
        is_real = one.ok and one.level == NODE_LEVEL and one.operation in _ENDING and one.by in nodes
        if one.target == node and is_real:
            yield LastFenced(node=node, at_ms=one.ended_ms, device=one.device, by=one.by)


def _on_record(node: str, incidents: Sequence[Incident]) -> Iterator[LastFenced]:
    """A confirmation has no device."""
    own = (one for one in incidents if one.kind == FENCING and one.node == node and one.operation in _ENDING)
    tries = sorted(own, key=lambda one: (one.ended_ms, one.outcome == FAILED))
    for one, following in zip(tries, (*tries[1:], None), strict=False):
        if one.outcome == DONE and one.device and not (following and _takes_back(following, one)):
            yield LastFenced(node=node, at_ms=one.ended_ms, device=one.device, by=one.by)


def _takes_back(following: Incident, success: Incident) -> bool:
    """Was the node heard after all? Then a failure follows for which the device was not called again."""
    is_without_call = following.at_ms <= success.ended_ms or following.at_ms == following.ended_ms
    return following.outcome == FAILED and following.device == success.device and is_without_call
