"""Notifications of clones: which instances get them, their order, and their variables."""

from __future__ import annotations

import pytest

from hashelld.policy.actions.fencing import add_fencing
from hashelld.policy.actions.notifications import add_notifications, complete_notifications
from hashelld.policy.actions.start_stop import add_actions
from hashelld.policy.ordering.between_items import add_orderings
from hashelld.policy.ordering.steps import OPTIONAL, Graph, Step
from hashelld.policy.plan import plan
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Stage
from hashelld.policy.transition.propagate import propagate
from tests.build import cluster
from tests.policy.situations import active, edge, situation, stays, wanted


TEXT = """
cluster nodes=n1,n2 fencing=yes
  primitive db ocf:test:db op monitor interval=10s role=Unpromoted
  clone dbs db meta promotable=true notify=true
"""


def planned(found: Situation) -> Graph:
    graph = Graph()
    add_actions(found, graph)
    add_fencing(found, graph)
    add_orderings(found, graph)
    add_notifications(found, graph)
    propagate(found, graph)
    complete_notifications(found, graph)
    return graph


def notifications(graph: Graph) -> list[str]:
    return sorted(
        f"{step.item.id} {step.meta['notify_type']} {step.meta['notify_operation']}@{step.node}"
        for step in graph.steps
        if step.task == "notify" and step.item is not None and not step.flags & OPTIONAL
    )


def event(graph: Graph, name: str) -> Step:
    return next(step for step in graph.steps if step.task == name)


def test_all_instances_are_notified_before_and_after_a_promotion() -> None:
    found = situation(TEXT)
    first, second = found.by_id["db:0"], found.by_id["db:1"]
    active(first, 0, stage=Stage.UNPROMOTED)
    wanted(first, 0, Stage.PROMOTED)
    stays(second, 1, Stage.UNPROMOTED)
    graph = planned(found)
    assert notifications(graph) == [
        "db:0 post promote@0",
        "db:0 pre promote@0",
        "db:1 post promote@1",
        "db:1 pre promote@1",
    ]
    promote = graph.find(first, "promote")[0]
    assert promote.meta["notify_promote_resource"] == "db:0"
    assert promote.meta["notify_promote_uname"] == "n1"
    assert promote.meta["notify_active_resource"] == "db:0 db:1"
    assert promote.meta["notify_slave_uname"] == promote.meta["notify_unpromoted_uname"] == "n1 n2"
    assert promote.meta["notify_start_resource"] == " "
    assert promote.meta["notify_available_uname"] == "n1 n2"
    assert edge(graph, "confirmed-pre_notify_promote dbs", "promote dbs")
    assert edge(graph, "promoted dbs", "post_notify_promoted dbs")


def test_a_starting_instance_is_notified_only_afterwards() -> None:
    found = situation(TEXT)
    stays(found.by_id["db:0"], 0, Stage.UNPROMOTED)
    wanted(found.by_id["db:1"], 1, Stage.UNPROMOTED)
    graph = planned(found)
    assert notifications(graph) == ["db:0 post start@0", "db:0 pre start@0", "db:1 post start@1"]
    monitors = [step for step in graph.find(found.by_id["db:1"], "monitor") if step.interval_ms]
    assert (event(graph, "confirmed-post_notify_running"), 1) in monitors[0].before


def test_a_stopping_instance_is_notified_only_before() -> None:
    found = situation(TEXT)
    stays(found.by_id["db:0"], 0, Stage.UNPROMOTED)
    active(found.by_id["db:1"], 1, stage=Stage.UNPROMOTED)
    assert notifications(planned(found)) == ["db:0 post stop@0", "db:0 pre stop@0", "db:1 pre stop@1"]


def test_remaining_instances_are_notified_of_a_fencing() -> None:
    found = situation(TEXT)
    stays(found.by_id["db:0"], 0, Stage.UNPROMOTED)
    active(found.by_id["db:1"], 1, stage=Stage.UNPROMOTED)
    found.nodes[1].is_online = False
    found.nodes[1].condemn("it is lost")
    graph = planned(found)
    assert notifications(graph) == ["db:0 post stop@0", "db:0 pre stop@0"]
    assert edge(graph, "reboot@1", "post_notify_stonith db:1")


def test_no_notifications_without_a_change() -> None:
    found = situation(TEXT)
    stays(found.by_id["db:0"], 0, Stage.UNPROMOTED)
    stays(found.by_id["db:1"], 1, Stage.UNPROMOTED)
    assert not notifications(planned(found))


@pytest.mark.parametrize(("node", "told"), [("n1", {"start": "n1", "promote": "n1"}), ("n2", {"start": "n2"})])
def test_the_steps_after_the_pause_of_a_crash_loop_are_announced(node: str, told: dict[str, str]) -> None:
    """PAF repairs a crashed server only if it learns that this is a recovery. Otherwise its stop fails."""
    state = "attribute n1 master-db=10\nattribute n2 master-db=1\npromoted db on n1\nactive db on n2\n"
    role, code = ("Promoted", 9) if node == "n1" else ("Unpromoted", 1)
    failure = f"failed db monitor on {node} rc={code} row=2 pause=1s"
    actions = plan(cluster(TEXT.replace(" role=Unpromoted", f" role={role}") + state + failure)).actions
    assert not any(one.operation in ("start", "promote") for one in actions if one.resource == "db")
    meta = next(one.meta for one in actions if one.operation == "notify")
    announced = {task: meta[f"notify_{task}_uname"] for task in ("start", "promote")}
    assert announced == {"start": " ", "promote": " "} | told
