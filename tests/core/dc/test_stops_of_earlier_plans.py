"""A new plan stops nothing on a node while an order of an earlier plan may have to come first there."""

from __future__ import annotations

import pytest

from hashelld.cib.document import Cib
from hashelld.core.dc.orders import Ordered, Orders
from hashelld.core.load import Limits
from hashelld.core.transition import TransitionRun
from hashelld.policy.graph import Transition
from tests.core.lrm.lrm_rig import NODE, VIP, WEB, act
from tests.core.node_rig import FIRST


@pytest.mark.parametrize("operation", ["monitor", "stop"], ids=["a probe", "a stop that the new plan does not know"])
def test_a_stop_waits_for_a_probe_or_a_stop_that_an_earlier_plan_ordered_on_its_node(operation: str) -> None:
    orders, stop = Orders(), act("stop", VIP)
    call = orders.add(Ordered(0, 1, act(operation, WEB), FIRST, 0))
    restart = TransitionRun(Transition(actions=(stop, act("start", VIP, after=(0,)))), Limits(10))
    assert restart.ready(orders.unsettled(2, restart, Cib()), orders.looked_at) == []
    orders.answered(NODE, call)
    assert restart.ready(orders.unsettled(2, restart, Cib()), orders.looked_at) == [(0, stop)]
