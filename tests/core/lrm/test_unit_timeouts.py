"""A unit gets the time that systemd gives it, unless the user has set a timeout."""

from __future__ import annotations

import pytest

from hashelld.agents.systemd_scripts import WORKING
from hashelld.cib.view import ClusterView, NodeView, Stack
from hashelld.model.action import Action
from hashelld.model.agents.units import FOLLOWS_UNIT
from hashelld.model.history import NodeStatus
from hashelld.policy.plan import plan
from tests.build import configuration
from tests.core.lrm.lrm_rig import NODE, VIP, Rig


def planned_start(text: str, stack: Stack = Stack.HASHELLD) -> Action:
    cib = configuration(f"node {NODE}\nprimitive vip {text}\nproperty stonith-enabled=false")
    view = ClusterView(cib=cib, nodes=(NodeView(node=NODE, online=True, status=NodeStatus(node=NODE)),))
    return next(one for one in plan(view.under(stack)).actions if one.operation == "start")


@pytest.mark.parametrize(
    ("text", "timeout_s", "follows"),
    [
        ("systemd:app", 100, True),
        ("service:app op start on-fail=stop", 100, True),
        ("systemd:app op start timeout=100s", 100, False),
        ("systemd:app\nop_defaults timeout=20s", 20, False),
        ("Dummy", 20, False),
    ],
)
def test_the_default_is_only_for_units_without_a_timeout(text: str, timeout_s: int, follows: object) -> None:
    start = planned_start(text)
    assert (start.timeout_ms, FOLLOWS_UNIT in start.meta) == (1000 * timeout_s, follows)


def test_pacemaker_keeps_its_default() -> None:
    assert planned_start("systemd:app", stack=Stack.PACEMAKER).timeout_ms == 20_000


def continued() -> Rig:
    rig = Rig()
    begun = rig.order(planned_start("systemd:app"))
    rig.at(3_600_000)
    assert (rig.end("vip_start", 1, stdout=f"{WORKING}\n"), rig.done) == (begun, {})
    return rig


def test_an_operation_goes_on_while_systemd_is_at_work() -> None:
    rig = continued()
    rig.end("vip_start")
    assert (rig.done[1].is_failed, rig.done[1].duration_ms) == (False, 3_600_000)


def test_a_start_that_cannot_be_continued_needs_a_stop() -> None:
    rig = continued()
    rig.end("vip_start", None, error="cannot fork")
    assert (rig.done[1].operation, rig.done[1].is_failed, rig.lrm.active()) == ("start", True, {VIP})
