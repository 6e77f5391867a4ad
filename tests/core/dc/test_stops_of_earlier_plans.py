"""A new plan stops nothing while an order of an earlier plan may have to come first, and does not wait for others."""

from __future__ import annotations

import pytest

from hashelld.cib.view import ClusterView, NodeView
from hashelld.core.dc.orders import Ordered, Orders
from hashelld.core.transitions.load import Limits
from hashelld.core.transitions.relations import Relations
from hashelld.core.transitions.transition import TransitionRun
from hashelld.model.history import NodeStatus, StopTerms
from hashelld.model.ids import ResourceId
from hashelld.policy.graph import Transition
from tests.build import configuration
from tests.core.lrm.lrm_rig import NODE, VIP, WEB, act
from tests.core.node_rig import FIRST


BOTH = "primitive vip Dummy\nprimitive web Dummy\n"
SHARED = "primitive fs Dummy\norder one Mandatory: fs vip\norder two Mandatory: fs web"
UNORDERED = {"web": (), "vip": ()}
ENDINGS = {"stop", "migrate_to"}
ALL = {"monitor", *ENDINGS}
CASES = {
    "unrelated": (BOTH, UNORDERED, set()),
    "in a group": (f"{BOTH}group g vip web", UNORDERED, ALL),
    "both need a third": (BOTH + SHARED, UNORDERED, {"monitor"}),
    "formerly ordered": (BOTH, {"web": ("vip",)}, ALL),
    "formerly ordered through a third": (BOTH, {"web": ("fs",), "fs": ("vip",)}, ALL),
    "the node keeps no records": (BOTH, {}, ENDINGS),
    "web is deleted": ("primitive vip Dummy", UNORDERED, set()),
    "web is deleted and has no record": ("primitive vip Dummy", {"vip": ()}, ENDINGS),
    "vip may be renamed": ("primitive web Dummy", UNORDERED, {"monitor"}),
}


@pytest.mark.parametrize(("text", "records", "awaited"), CASES.values(), ids=CASES)
def test_which_operations_of_web_a_restart_of_vip_waits_for(
    text: str, records: dict[str, tuple[str, ...]], awaited: set[str]
) -> None:
    started = {ResourceId(name): StopTerms(before=later) for name, later in records.items()}
    node = NodeView(node=NODE, online=True, status=NodeStatus(node=NODE, started=started))
    view = ClusterView(cib=configuration(text), nodes=(node,), now_ms=0, has_quorum=True)
    restart = Transition(actions=(act("stop", VIP), act("start", VIP, after=(0,))))

    def waits_for(operation: str) -> bool:
        orders, run = Orders(), TransitionRun(restart, Limits(10), Relations(view))
        orders.add(Ordered(0, 1, act(operation, WEB), FIRST, 0))
        run.heed(orders.outside(run))
        return not run.ready()

    assert set(filter(waits_for, {*ALL, "start"})) == awaited
