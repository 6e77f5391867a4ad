"""Which differences between two views are reports of nodes, and what these forbid."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hashelld.cib.document import Cib
from hashelld.cib.view import ClusterView, NodeView
from hashelld.model.action import Action, ActionKind
from hashelld.model.history import ActionResult, NodeStatus
from hashelld.policy.overtaken import reports_between


def view(*results: ActionResult, scores: tuple[int | None, ...] = (10, 5)) -> ClusterView:
    attributes = ({} if score is None else {"master-db": str(score)} for score in scores)
    statuses = (NodeStatus(node=f"n{at}", operations=results, attributes=some) for at, some in enumerate(attributes))
    return ClusterView(cib=Cib(), nodes=tuple(NodeView(node=one.node, online=True, status=one) for one in statuses))


def forbidden(after: ClusterView) -> set[str]:
    reports = reports_between(view(), after)
    assert reports is not None
    actions = (
        Action(kind=ActionKind.RESOURCE, operation=operation, resource=resource, node="n0")
        for operation in ("start", "stop", "promote", "demote")
        for resource in ("db", "web")
    )
    return {f"{action.operation} {action.resource}" for action in actions if reports.forbid(action)}


def test_a_single_operation_or_the_state_of_a_node_is_no_report() -> None:
    assert reports_between(view(), view(ActionResult(resource="db", operation="start"))) is None
    assert reports_between(view(), replace(view(), may_start=False)) is None


def test_news_of_a_resource_forbid_its_start_and_promotion_only() -> None:
    found = ActionResult(resource="db", operation="monitor", interval_ms=5_000, expected_rc=7)
    assert forbidden(view(found)) == {"start db", "promote db"}


@pytest.mark.parametrize(
    ("scores", "is_forbidden"), [((11, 7), False), ((10, 12), True), ((None, 5), True), ((-1, -2), True)]
)
def test_scores_forbid_a_promotion_if_they_rank_the_nodes_otherwise(scores: tuple, is_forbidden: bool) -> None:
    assert forbidden(view(scores=scores)) == ({"promote db"} if is_forbidden else set())
