"""Which resting resources the difference between two views reaches."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import TypeVar

from msgspec.structs import replace

from hashelld.cib.document import Cib, Object, key_of
from hashelld.cib.unsupported import unsupported
from hashelld.cib.view import ClusterView, NodeView
from hashelld.model.history import ActionResult, NodeStatus
from hashelld.model.ids import without_number
from hashelld.policy.resting.coupling import dated_locations
from hashelld.policy.state.links import Links, is_local
from hashelld.policy.state.resting import Resting


_Name = TypeVar("_Name", bound=str)


def unreached(
    planned: ClusterView, tops: Mapping[str, Resting], view: ClusterView, wanted: Iterable[str] = ()
) -> dict[str, Resting]:
    """Those of the resources that rest in `planned` that have to rest in `view`, too, and are not `wanted`."""
    objects = _changed_objects(planned.cib, view.cib) if tops and _is_alike(planned, view) else None
    if objects is None:
        return {}
    links = view.cib.derived(Links)
    histories = [
        (before.status, after.status)
        for before, after in zip(planned.nodes, view.nodes, strict=True)
        if before.status != after.status
    ]
    told = (*_singled_out(planned), *_singled_out(view), *(name for pair in histories for name in _news(*pair)))
    reached = links.reached(
        {
            *map(without_number, (*told, *wanted)),
            *(name for one in objects for name in links.concerned_by(one)),
            *links.resources.difference(*(one.names for one in tops.values())),
        }
    )
    kept = {name: one for name, one in tops.items() if reached.isdisjoint(one.names)}
    is_in_order = all(_without(before, reached) == _without(after, reached) for before, after in histories)
    return kept if is_in_order else {}


def _is_alike(planned: ClusterView, view: ClusterView) -> bool:
    """Do the views differ only in the time, the configuration, and what they say about single resources?"""
    same = replace(
        planned,
        cib=view.cib,
        nodes=view.nodes,
        now_ms=view.now_ms,
        notifying=view.notifying,
        restarting=view.restarting,
        expected=view.expected,
        recovering=view.recovering,
        down=view.down,
        new=view.new,
        unmanaged=view.unmanaged,
        has_retries=view.has_retries,
    )
    return same == view and list(map(_bare, planned.nodes)) == list(map(_bare, view.nodes))


def _bare(node: NodeView) -> NodeView:
    """Without the histories. Fail counts stay: they are node attributes, which the rules of any resource may read."""
    return replace(node, status=replace(node.status, serial=0, operations=(), agents={}, started={}, past_failures=()))


def _singled_out(view: ClusterView) -> Iterator[str]:
    """The resources of which a view says more than their configuration and their results, such as the time."""
    yield from unsupported(view.cib)
    for location in view.cib.derived(dated_locations):
        yield from view.cib.derived(Links).concerned_by(location)
    yield from (name for name, _task in view.notifying)
    yield from (name for name, _node in view.restarting)
    yield from (one.resource for one in view.expected)
    yield from (*view.unmanaged.resources, *view.unmanaged.probes)
    for node in view.nodes:
        yield from (one.resource for one in node.status.failures)
        yield from (one.resource for one in node.status.past_failures)


def _news(before: NodeStatus, after: NodeStatus) -> Iterator[str]:
    """The resources whose history on a node is different."""
    if before.operations != after.operations:
        yield from _differing(_by_resource(before), _by_resource(after))
    if before.agents != after.agents:
        yield from _differing(before.agents, after.agents)


def _by_resource(status: NodeStatus) -> dict[str, list[ActionResult]]:
    found: dict[str, list[ActionResult]] = {}
    for result in status.operations:
        found.setdefault(result.resource, []).append(result)
    return found


def _differing(before: Mapping[_Name, object], after: Mapping[_Name, object]) -> list[_Name]:
    return [*(before.keys() - after.keys()), *[name for name, value in after.items() if before.get(name) != value]]


def _without(status: NodeStatus, names: set[str]) -> list[str]:
    """The other resources, by their first results. This order decides which instance a history belongs to."""
    return [
        name for name in dict.fromkeys([one.resource for one in status.operations]) if without_number(name) not in names
    ]


def _changed_objects(before: Cib, after: Cib) -> list[Object] | None:
    """Each object that differs, as it was and as it is. None if a change may concern any resource."""
    if before is after:
        return []
    old, new = before.derived(_by_key), after.derived(_by_key)
    is_unique = len(old) == len(before.objects) and len(new) == len(after.objects)
    if not is_unique or [key for key in old if key in new] != [key for key in new if key in old]:
        return None
    changed = [objects[key] for key in _differing(old, new) for objects in (old, new) if key in objects]
    return changed if all(map(is_local, changed)) else None


def _by_key(cib: Cib) -> dict[str, Object]:
    return {key_of(one): one for one in cib.objects}
