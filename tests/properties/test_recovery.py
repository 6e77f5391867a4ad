"""Generated failures, planned by the rules of both: hashelld recovers what Pacemaker does, or says why it does not."""

from __future__ import annotations

from collections import Counter
from typing import Final

import pytest
from hypothesis import given

from hashelld.cib.view import ClusterView, Stack
from hashelld.model.action import NOT_FENCED
from hashelld.model.history import Role
from hashelld.policy.active import observed
from hashelld.policy.plan import plan
from hashelld.policy.simulate import carry_out
from tests.build import cluster
from tests.properties.effort import few
from tests.properties.failures import Failure, failures
from tests.properties.plans import stopped_in_vain


pytestmark = pytest.mark.gate
ROUNDS: Final = 6


def settled(view: ClusterView) -> tuple[ClusterView, list[str]]:
    """The cluster after its plans, and what the last one says is blocked."""
    for _ in range(ROUNDS):
        transition = plan(view)
        if not transition.actions:
            break
        view = carry_out(view, transition)
    return view, [one.reason for one in transition.blocked]


def working(view: ClusterView, failure: Failure) -> Counter[tuple[str, bool]]:
    """The healthy instances that are not on a bad node: all, and the promoted ones."""
    situation, found = observed(view), Counter[tuple[str, bool]]()
    for item in situation.primitives():
        for at, stage in item.stages.items():
            node = situation.nodes[at]
            if not (item.is_failed or item.is_device or node.is_unclean or (item.base_id, node.id) in failure.bad):
                found.update({(item.base_id, False), (item.base_id, stage.role is Role.PROMOTED)})
    return found


@few(300)
@given(failures())
def test_what_runs_under_the_rules_of_pacemaker_runs_under_ours_unless_it_has_a_reason(failure: Failure):
    view = cluster(failure.text)
    ours, notices = settled(view)
    theirs, _ = settled(view.under(Stack.PACEMAKER))
    missing = failure.running & {name for name, _ in working(theirs, failure) - working(ours, failure)}
    assert missing <= failure.excused, failure.text
    assert not missing or any(NOT_FENCED in one for one in notices), failure.text


@few(300)
@given(failures())
def test_no_healthy_copy_is_stopped_for_a_start_that_is_blocked(failure: Failure):
    assert not stopped_in_vain(cluster(failure.text)), failure.text
