"""What a question about some resources can leave out when there is no earlier plan."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping

from msgspec.structs import replace

from hashelld.cib.document import Cib
from hashelld.cib.resources import is_device, members_of
from hashelld.cib.view import ClusterView
from hashelld.model.constraint import TicketConstraint
from hashelld.model.history import NodeStatus, OpStatus
from hashelld.model.ids import without_number
from hashelld.model.resource import Clone, Group, Primitive
from hashelld.policy.active import observed
from hashelld.policy.resting.coupling import has_coupling_meta, is_coupled
from hashelld.policy.resting.reach import unreached
from hashelld.policy.state.links import Links
from hashelld.policy.state.resting import Resting, Turn
from hashelld.policy.state.situation import Situation


def unlinked(view: ClusterView, wanted: Iterable[str], earlier: ClusterView | None = None) -> dict[str, Resting]:
    """The resources that have no bearing on the `wanted` ones, unless the situation without them `is_coupled`.

    What has changed since the `earlier` view is wanted, too. Nothing is known of the others: a plan lacks their actions
    and their places, and its nodes lack their load.
    """
    cib = view.cib
    if view.is_of_pacemaker or has_coupling_meta(cib):
        return {}
    tops: dict[str, Resting] = {}
    for one in cib.resources:
        if isinstance(one, Primitive | Group | Clone) and cib.parent_of(one.id) is None:
            names = frozenset([one.id, *members_of(cib, one.id)])
            tops[one.id] = Resting(names, len(names), Turn(0, ()), ())
    return unreached(earlier or view, tops, view, [*wanted, *_concerning_all(view)])


def observed_around(view: ClusterView, wanted: Iterable[str]) -> Situation:
    """The `wanted` resources with their histories. Others may be missing."""
    situation = observed(view, unlinked(view, wanted))
    return observed(view) if situation.resting and is_coupled(situation) else situation


def without(view: ClusterView, others: Mapping[str, Resting]) -> ClusterView:
    """The view of a cluster that has never had these resources."""
    names = frozenset[str]().union(*(one.names for one in others.values()))

    def forgetting(status: NodeStatus) -> NodeStatus:
        operations = tuple(one for one in status.operations if without_number(one.resource) not in names)
        started = {name: one for name, one in status.started.items() if without_number(name) not in names}
        return replace(status, operations=operations, started=started)

    objects = (one for one in view.cib.objects if not (isinstance(one, Primitive | Group | Clone) and one.id in names))
    nodes = (replace(node, status=forgetting(node.status)) for node in view.nodes)
    return replace(view, cib=Cib(tuple(objects)), nodes=tuple(nodes))


def _concerning_all(view: ClusterView) -> Iterator[str]:
    """The fencing devices, and what may get a node fenced or into standby: resources with trouble or a ticket."""
    yield from (one.id for one in view.cib.resources if is_device(view.cib, one))
    for node in view.nodes:
        yield from (
            one.resource for one in node.status.operations if one.status is not OpStatus.COMPLETE or one.is_failed
        )
    for constraint in view.cib.constraints:
        if isinstance(constraint, TicketConstraint):
            yield from view.cib.derived(Links).concerned_by(constraint)
