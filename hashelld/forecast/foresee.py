"""Plans a change until the cluster is idle, and finds the services that then run nowhere."""

from __future__ import annotations

from collections.abc import Collection, Sequence

from msgspec.structs import replace

from hashelld.cib.document import Cib
from hashelld.cib.resources import fencing_devices, is_device, is_promotable, members_of
from hashelld.cib.view import ClusterView, Event
from hashelld.forecast.course import Course, Placement, essence_of
from hashelld.forecast.rounds import transitions_until_idle
from hashelld.model.history import Role
from hashelld.model.ids import without_number
from hashelld.model.resource import Primitive
from hashelld.policy.active import active_in
from hashelld.policy.plan import Planner
from hashelld.policy.state.situation import Situation
from hashelld.wire.client import StatusIs


def course_of(
    before: ClusterView,
    changed: ClusterView,
    planner: Planner,
    status: StatusIs | None,
    *,
    events: Sequence[Event] = (),
    meant_to_stop: Collection[str] = (),
) -> tuple[Course, ClusterView]:
    """What the cluster does after a change, and the view when it is idle again.

    The first event comes with the change. Resources that the user stops or demotes by name do not count as lost.
    """
    hoped = status
    if status is not None and _devices(before.cib) != _devices(changed.cib):  # A fencing that failed may now succeed.
        hoped = replace(status, fenced=tuple(one for one in status.fenced if one.ok))
    transitions, after = transitions_until_idle(
        events[0](changed) if events else changed, events[1:], planner.plan, hoped
    )
    was, placement = active_of(planner.observed(before)), active_of(planner.observed(after))
    nowhere, unpromoted = _lost(was, placement)
    spared = {part for name in meant_to_stop for part in (name, *members_of(before.cib, name))}
    nowhere = tuple(
        name for name in nowhere if name not in spared and _is_missed(name, before.cib, after.cib, placement)
    )
    unpromoted = tuple(name for name in unpromoted if name not in spared and is_promotable(after.cib, name))
    if nowhere or unpromoted:  # What the cluster gives up anyway is not lost by this change.
        anyway = transitions_until_idle(before, (), planner.plan, status)[1]
        stopping, demoting = _lost(was, active_of(planner.observed(anyway)))
        nowhere = tuple(name for name in nowhere if name not in stopping)
        unpromoted = tuple(name for name in unpromoted if name not in demoting)
    told = (*(replace(one, placement=()) for one in transitions[:-1]), transitions[-1])
    return Course(transitions=told, before=was, after=placement, nowhere=nowhere, unpromoted=unpromoted), after


def active_of(situation: Situation) -> Placement:
    """What is active in a situation whose histories were read, sorted."""
    return tuple((one.resource, one.node, one.role) for one in active_in(situation))


def _devices(cib: Cib) -> list[object]:
    return [cib.find(name) for name in fencing_devices(cib)]


def _lost(before: Placement, after: Placement) -> tuple[tuple[str, ...], tuple[str, ...]]:
    """The resources that have no instance any more, and those that have some, but no promoted one any more."""
    running = _names(after)
    promoted = _names(after, Role.PROMOTED.value)
    return (
        tuple(name for name in _names(before) if name not in running),
        tuple(name for name in _names(before, Role.PROMOTED.value) if name in running and name not in promoted),
    )


def _names(placement: Placement, role: str = "") -> dict[str, None]:
    return {without_number(resource): None for resource, _node, has in placement if role in ("", has)}


def _is_missed(name: str, before: Cib, after: Cib, placement: Placement) -> bool:
    """A fencing device is no service, and one that runs under a new name is still there."""
    old = before.find(name)
    if is_device(before, old):
        return False
    if not isinstance(old, Primitive) or after.find(name) is not None:
        return True
    new = (after.find(other) for other in _names(placement) if before.find(other) is None)
    return not any(isinstance(one, Primitive) and essence_of(one) == essence_of(old) for one in new)
