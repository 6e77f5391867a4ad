"""A service that the scores call stranded really stops when its node is gone, as the whole engine plans it."""

from __future__ import annotations

import pytest
from hypothesis import assume, given
from msgspec.structs import replace

from hashell.planning import whatif
from hashell.planning.prospects import Prospects, located
from hashelld.cib.view import ClusterView
from hashelld.cib.xml.status import read_view
from hashelld.policy.plan import Plan, plan
from hashelld.policy.simulate import carry_out
from hashelld.policy.state.stages import Stage
from tests.properties.cib_xml import NOW_S, cib_xml
from tests.properties.clusters import Theme, clusters
from tests.properties.effort import few
from tests.properties.plans import ROUNDS_MAX
from tests.properties.shapes import Cluster


def idle(view: ClusterView) -> ClusterView:
    for _round in range(ROUNDS_MAX + 1):
        view = carry_out(view, plan(view))
    return view


def running(view: ClusterView, service: str, least: Stage) -> set[str]:
    """The primitives of a service that the plan gives at least this role."""
    parts = Plan(view).situation.by_id[service].primitives()
    return {part.base_id for part in parts if part.home is not None and part.next >= least}


@pytest.mark.gate
@few(60)
@given(clusters(*Theme, is_healthy=True))
def test_what_is_called_stranded_does_not_survive_its_node(cluster: Cluster):
    view = idle(replace(read_view(cib_xml(cluster), NOW_S * 1000), has_quorum=True))
    assume(not plan(view).actions)
    for one in Prospects(located(view)).stranded(()):
        least = Stage.PROMOTED if one.role else Stage.STARTED
        before, after = (running(each, one.service, least) for each in (view, idle(whatif.node_down(view, one.node))))
        assert not before or before - after, one
