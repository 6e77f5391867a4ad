"""What a node may have sent elsewhere before its history ended is probed there, and nothing else."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hashell.planning.certainty import certain_instances
from hashelld.cib.document import Cib
from hashelld.cib.migratable import migratable
from hashelld.cib.view import ClusterView, NodeView
from hashelld.core.dc.arrivals import Arrivals
from hashelld.core.dc.orders import Ordered, Orders
from hashelld.model.action import Action, ActionKind
from hashelld.model.history import OCF_NOT_RUNNING, ActionResult, NodeStatus, OpStatus
from hashelld.model.ids import NO_INCARNATION, NodeId, ResourceId
from hashelld.policy.plan import plan
from hashelld.policy.simulate import carry_out
from hashelld.policy.state.expand import expand
from tests.build import NO_FENCING, NOW_MS, configuration


N1, N2 = NodeId("n1"), NodeId("n2")
STARTED = ActionResult(resource="vm", operation="start", call=3)
SENT = ActionResult(resource="vm", operation="migrate_to", call=5, migrate_source=N1, migrate_target=N2)
ABSENT = ActionResult(resource="vm", operation="monitor", call=1, rc=OCF_NOT_RUNNING, expected_rc=OCF_NOT_RUNNING)
OTHER = ActionResult(resource="web", operation="start", call=2)
VM = (ResourceId("vm"),)
PLAIN = configuration("primitive vm Dummy\nprimitive web Dummy")
MIGRATING = configuration("primitive vm Dummy meta allow-migrate=true\nprimitive web Dummy")


def status(node: NodeId, *results: ActionResult) -> NodeStatus:
    return NodeStatus(node=node, operations=results)


def outdated_on_target(arrivals: Arrivals, *statuses: NodeStatus, cib: Cib = PLAIN) -> tuple[str, ...]:
    """What has to be probed again on the last of these nodes."""
    return arrivals.shown([NodeView(node=one.node, online=True, status=one) for one in statuses], cib)[-1].outdated


@pytest.mark.parametrize(
    ("last", "outdated"),
    [
        ((STARTED, SENT), VM),
        ((STARTED, replace(SENT, status=OpStatus.PENDING)), VM),
        ((STARTED,), ()),
        ((SENT, ActionResult(resource="vm", operation="stop", call=6)), ()),
    ],
    ids=["sent", "being sent", "not sent", "stopped since"],
)
@pytest.mark.parametrize("is_new_dc", [True, False])
def test_what_the_target_said_before_is_out_of_date(
    last: tuple[ActionResult, ...], outdated: tuple[str, ...], *, is_new_dc: bool
) -> None:
    arrivals, target = Arrivals(Orders()), status(N2, ABSENT, OTHER)
    source = status(N1, *last)
    if is_new_dc:
        arrivals.remember([NodeView(node=N1, status=source)])
    has_news = arrivals.on_off(N1, None if is_new_dc else source, PLAIN)
    assert has_news == bool(outdated)
    assert outdated_on_target(arrivals, target) == outdated


def test_a_new_probe_counts() -> None:
    arrivals = Arrivals(Orders())
    arrivals.on_off(N1, status(N1, SENT), PLAIN)
    assert outdated_on_target(arrivals, status(N2, ABSENT)) == VM
    assert outdated_on_target(arrivals, status(N2, replace(ABSENT, call=9))) == ()


def test_a_recurring_monitor_does_not_replace_the_probe() -> None:
    """Once it is cancelled, the history would say again that the resource is stopped."""
    watched = status(N2, ABSENT, ActionResult(resource="vm", operation="monitor", interval_ms=5_000, call=9))
    arrivals = Arrivals(Orders())
    arrivals.on_off(N1, status(N1, SENT), PLAIN)
    assert outdated_on_target(arrivals, watched) == VM
    assert outdated_on_target(Arrivals(Orders()), watched, cib=MIGRATING) == VM


def test_a_probe_that_began_before_the_source_was_off_does_not_count() -> None:
    orders = Orders()
    probe = Action(kind=ActionKind.RESOURCE, operation="monitor", resource=ResourceId("vm"), node=N2)
    arrivals, call = Arrivals(orders), orders.add(Ordered(0, 1, probe, NO_INCARNATION, 0))
    arrivals.on_off(N1, status(N1, SENT), PLAIN)
    assert outdated_on_target(arrivals, status(N2)) == VM
    orders.answered(N2, call)
    assert outdated_on_target(arrivals, status(N2, ABSENT)) == VM


def test_the_target_is_probed_when_the_source_forgets_the_migration() -> None:
    arrivals, target = Arrivals(Orders()), status(N2, ABSENT, OTHER)
    assert outdated_on_target(arrivals, status(N1, replace(SENT, status=OpStatus.PENDING)), target) == ()
    assert outdated_on_target(arrivals, status(N1, SENT), target) == ()
    assert outdated_on_target(arrivals, status(N1), target) == VM


def test_a_target_that_joins_later_is_probed() -> None:
    arrivals = Arrivals(Orders())
    arrivals.on_off(N1, status(N1, SENT), PLAIN)
    arrivals.shown([NodeView(node=N2, pending=True, status=status(N2))], PLAIN)
    assert outdated_on_target(arrivals, status(N2, ABSENT, OTHER)) == VM


def test_a_target_that_has_taken_the_resource_over_is_not_probed() -> None:
    arrivals, received = Arrivals(Orders()), replace(SENT, operation="migrate_from")
    arrivals.on_off(N1, status(N1, SENT), PLAIN)
    assert outdated_on_target(arrivals, status(N2, ABSENT, received)) == ()


def test_what_may_migrate_is_looked_for_only_when_no_node_runs_it() -> None:
    arrivals, target = Arrivals(Orders()), status(N2, ABSENT, replace(ABSENT, resource="web"))
    assert outdated_on_target(arrivals, status(N1, STARTED), target, cib=MIGRATING) == ()
    assert arrivals.on_off(N1, status(N1, STARTED), MIGRATING)
    assert outdated_on_target(arrivals, target, cib=MIGRATING) == VM


@pytest.mark.parametrize(
    ("text", "names"),
    [
        ("primitive a Dummy meta allow-migrate=true\nprimitive b Dummy meta allow-migrate=no", {"a"}),
        ("primitive a Dummy\nprimitive b Dummy\ngroup g a meta allow-migrate=true", {"a"}),
        ("rsc_template t Dummy meta allow-migrate=true\nprimitive a @t\nprimitive b Dummy", {"a"}),
        ("rsc_defaults allow-migrate=true\nprimitive a Dummy\nprimitive b Dummy\nclone c b", {"a"}),
        ("primitive a Dummy meta $id=m allow-migrate=true\nprimitive b Dummy meta $id-ref=m", {"a", "b"}),
    ],
    ids=["own", "group", "template", "defaults", "reference"],
)
def test_the_dc_and_the_policy_agree_on_what_may_migrate(text: str, names: set[str]) -> None:
    cib = configuration(text)
    items = expand(ClusterView(cib=cib, nodes=(), now_ms=NOW_MS)).primitives()
    assert migratable(cib) == names == {item.id for item in items if item.allows_migration}


def test_an_outdated_state_is_probed_once_and_its_failures_still_count() -> None:
    cib = configuration(f"{NO_FENCING}\nprimitive vm Dummy op monitor interval=10s on-fail=stop")
    failed = ActionResult(resource="vm", operation="monitor", interval_ms=10_000, call=4, rc=1)
    history = status(N2, STARTED, failed, ActionResult(resource="vm", operation="stop", call=5))
    target = NodeView(node=N2, online=True, outdated=VM, status=history)
    view = ClusterView(cib=cib, nodes=(target,), now_ms=NOW_MS, has_quorum=True)
    assert [state.is_sure for state in certain_instances(view, {})] == [False]
    assert [action.label for action in plan(view).actions] == ["vm_monitor_0@n2"]
    assert plan(carry_out(view, plan(view))).actions == ()
