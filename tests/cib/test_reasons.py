"""An earlier release reports what its agents said as it is. The daemon's own answers mask it."""

from __future__ import annotations

import pytest

from hashell.language.lower import read_cib
from hashelld.answers.snapshot import Snapshot
from hashelld.answers.times import LastChange
from hashelld.cib.view import ClusterView, NodeView
from hashelld.model.history import ActionResult, NodeStatus


@pytest.mark.parametrize("option", ["-1", "-X", "--output-as=xml"])
def test_crm_mon_masks_a_password_in_an_exit_reason(option):
    cib, _ = read_cib("node old\nprimitive db ocf:heartbeat:Dummy params password=zq7Xw9k2")
    failed = ActionResult(resource="db", operation="start", call=2, rc=1, reason="zq7Xw9k2 was refused")
    node = NodeView(node="old", online=True, status=NodeStatus(node="old", operations=(failed,)))
    said = Snapshot(ClusterView(cib=cib, nodes=(node,)), 1, LastChange()).answer(("crm_mon", option), 0).out
    assert "****** was refused" in said
    assert "zq7Xw9k2" not in said
