"""What a node may have sent elsewhere before its history ended is probed there, and nothing else."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hashelld.cib.view import NodeView
from hashelld.core.dc.arrivals import Arrivals
from hashelld.model.history import OCF_NOT_RUNNING, ActionResult, NodeStatus, OpStatus
from hashelld.model.ids import NodeId


N1, N2 = NodeId("n1"), NodeId("n2")
STARTED = ActionResult(resource="vm", operation="start", call=3)
SENT = ActionResult(resource="vm", operation="migrate_to", call=5, migrate_source=N1, migrate_target=N2)
ABSENT = ActionResult(resource="vm", operation="monitor", call=1, rc=OCF_NOT_RUNNING, expected_rc=OCF_NOT_RUNNING)
OTHER = ActionResult(resource="web", operation="start", call=2)


def status(node: NodeId, *results: ActionResult) -> NodeStatus:
    return NodeStatus(node=node, operations=results)


def shown_of_target(arrivals: Arrivals, *statuses: NodeStatus) -> tuple[ActionResult, ...]:
    """What plans get to see of the last of these nodes."""
    return arrivals.shown([NodeView(node=one.node, online=True, status=one) for one in statuses])[-1].status.operations


@pytest.mark.parametrize(
    ("last", "shown"),
    [
        ((STARTED, SENT), (OTHER,)),
        ((STARTED, replace(SENT, status=OpStatus.PENDING)), (OTHER,)),
        ((STARTED,), (ABSENT, OTHER)),
        ((SENT, ActionResult(resource="vm", operation="stop", call=6)), (ABSENT, OTHER)),
    ],
    ids=["sent", "being sent", "not sent", "stopped since"],
)
@pytest.mark.parametrize("is_new_dc", [True, False])
def test_what_the_target_said_before_is_out_of_date(
    last: tuple[ActionResult, ...], shown: tuple[ActionResult, ...], *, is_new_dc: bool
) -> None:
    arrivals, target = Arrivals(), status(N2, ABSENT, OTHER)
    source = status(N1, *last)
    if is_new_dc:
        arrivals.remember([NodeView(node=N1, status=source)])
    has_news = arrivals.on_off(N1, None if is_new_dc else source)
    assert has_news == (ABSENT not in shown)
    assert shown_of_target(arrivals, target) == shown


def test_a_new_probe_counts() -> None:
    arrivals = Arrivals()
    arrivals.on_off(N1, status(N1, SENT))
    assert shown_of_target(arrivals, status(N2, ABSENT)) == ()
    probed = status(N2, ActionResult(resource="vm", operation="monitor", call=9))
    assert shown_of_target(arrivals, probed) == probed.operations


def test_the_target_is_probed_when_the_source_forgets_the_migration() -> None:
    arrivals, target = Arrivals(), status(N2, ABSENT, OTHER)
    assert shown_of_target(arrivals, status(N1, replace(SENT, status=OpStatus.PENDING)), target) == (ABSENT, OTHER)
    assert shown_of_target(arrivals, status(N1, SENT), target) == (ABSENT, OTHER)
    assert shown_of_target(arrivals, status(N1), target) == (OTHER,)


def test_a_target_that_joins_later_is_probed() -> None:
    arrivals = Arrivals()
    arrivals.on_off(N1, status(N1, SENT))
    arrivals.shown([NodeView(node=N2, pending=True, status=status(N2))])
    assert shown_of_target(arrivals, status(N2, ABSENT, OTHER)) == (OTHER,)


def test_a_target_that_has_taken_the_resource_over_keeps_its_history() -> None:
    arrivals, received = Arrivals(), replace(SENT, operation="migrate_from")
    arrivals.on_off(N1, status(N1, SENT))
    assert shown_of_target(arrivals, status(N2, ABSENT, received)) == (ABSENT, received)
