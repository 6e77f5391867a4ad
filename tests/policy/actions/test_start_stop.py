"""Starts, stops, promotions, demotions and migrations of resources."""

from __future__ import annotations

from hashelld.model.history import ActionResult, OpStatus
from hashelld.model.ids import ResourceId
from hashelld.policy.ordering.steps import BUSY, MIGRATABLE, Edge
from hashelld.policy.state.failures import Failure, Tally
from hashelld.policy.state.stages import Stage
from tests.policy.situations import acted, active, describe, described, edge, required, situation, stays, wanted


ONE = """
cluster nodes=n1,n2
  primitive web ocf:test:web
"""
CLONE = """
cluster nodes=n1,n2
  primitive db ocf:test:db op monitor interval=10s role=Promoted op monitor interval=11s role=Unpromoted
  clone dbs db meta promotable=true
"""


def test_a_resource_that_stays_has_an_optional_restart() -> None:
    found = situation(ONE)
    stays(found.by_id["web"], 0)
    graph = acted(found)
    assert described(graph) == ["(stop web@0)", "(start web@0)"]
    assert edge(graph, "stop web@0", "start web@0") & Edge.INTERMEDIATE_STOP


def test_a_start() -> None:
    found = situation(ONE)
    wanted(found.by_id["web"], 1)
    assert described(acted(found)) == ["start web@1"]


def test_a_move_is_a_stop_and_a_start() -> None:
    found = situation(ONE)
    active(found.by_id["web"], 0)
    wanted(found.by_id["web"], 1)
    assert described(acted(found)) == ["stop web@0", "start web@1"]


def test_nothing_starts_without_quorum() -> None:
    found = situation(ONE.replace("nodes=n1,n2", "nodes=n1,n2 quorum=no"))
    wanted(found.by_id["web"], 1)
    assert described(acted(found)) == ["(!start web@1)"]


def test_no_quorum_policy_decides_on_restarts() -> None:
    text = ONE.replace("nodes=n1,n2", "nodes=n1,n2 quorum=no")
    for policy, mark in (("stop", "!"), ("freeze", ""), ("ignore", ""), ("demote", "!")):
        found = situation(f"{text}  property no-quorum-policy={policy}\n")
        stays(found.by_id["web"], 0)
        assert described(acted(found)) == ["(stop web@0)", f"({mark}start web@0)"], policy


def test_no_quorum_policy_demote_demotes_instances() -> None:
    text = CLONE.replace("nodes=n1,n2", "nodes=n1,n2 quorum=no")
    found = situation(f"{text}  property no-quorum-policy=demote\n")
    item = found.by_id["db:0"]
    stays(item, 0, Stage.PROMOTED)
    assert "demote db:0@0" in required(acted(found))
    assert item.next is Stage.UNPROMOTED


def test_a_resource_that_is_active_twice_is_stopped_on_both_nodes() -> None:
    found = situation(ONE)
    active(found.by_id["web"], 0, 1)
    wanted(found.by_id["web"], 0)
    assert required(acted(found)) == ["stop web@0", "stop web@1", "start web@0"]


def test_stop_unexpected_stops_only_the_unexpected_copy() -> None:
    found = situation(ONE.replace("ocf:test:web", "ocf:test:web meta multiple-active=stop_unexpected"))
    active(found.by_id["web"], 0, 1)
    wanted(found.by_id["web"], 0)
    assert required(acted(found)) == ["stop web@1", "~start web@0"]


def test_a_promoted_instance_is_demoted_and_stopped_before_it_moves() -> None:
    found = situation(CLONE)
    item = found.by_id["db:0"]
    active(item, 0, stage=Stage.PROMOTED)
    wanted(item, 1, Stage.PROMOTED)
    assert required(acted(found))[:4] == ["demote db:0@0", "stop db:0@0", "start db:0@1", "promote db:0@1"]


def test_a_demotion_without_a_move() -> None:
    found = situation(CLONE)
    item = found.by_id["db:0"]
    active(item, 0, stage=Stage.PROMOTED)
    wanted(item, 0, Stage.UNPROMOTED)
    graph = acted(found)
    assert required(graph) == ["demote db:0@0", "monitor/11000 db:0@0"]
    assert edge(graph, "demote db:0@0", "stop db:0@0") & Edge.PROMOTED_THEN_IMPLIES_FIRST
    assert edge(graph, "demote db:0@0", "monitor/11000 db:0@0") & Edge.UNRUNNABLE_BLOCKS


def test_on_fail_demote_recovers_without_a_stop() -> None:
    found = situation(CLONE)
    item = found.by_id["db:0"]
    stays(item, 0, Stage.PROMOTED)
    item.is_failed = True
    item.forced_demotes[0] = "monitor failed"
    steps = described(acted(found))
    assert steps[:4] == ["demote db:0@0", "(stop db:0@0)", "(start db:0@0)", "promote db:0@0"]


def test_a_failed_resource_is_restarted() -> None:
    found = situation(ONE)
    stays(found.by_id["web"], 0)
    found.by_id["web"].is_failed = found.by_id["web"].is_recovering = True
    found.by_id["web"].failures[0] = Failure("monitor", 10_000, 7, OpStatus.COMPLETE, "restart")
    assert required(acted(found)) == ["stop web@0", "start web@0"]


def test_an_unmanaged_resource_is_not_stopped() -> None:
    found = situation(ONE)
    stays(found.by_id["web"], 0)
    found.by_id["web"].is_managed = False
    found.by_id["web"].is_failed = found.by_id["web"].is_recovering = True
    graph = acted(found)
    assert described(graph) == ["(!stop web@0)", "start web@0"]
    assert not edge(graph, "stop web@0", "start web@0")


def test_an_offline_node_with_an_active_resource_has_to_be_fenced() -> None:
    found = situation(ONE)
    active(found.by_id["web"], 0)
    found.nodes[0].is_online = False
    assert described(acted(found)) == ["!stop web@0"]
    assert found.nodes[0].is_unclean
    assert found.nodes[0].fence_reason == "n1 may be running web"


def test_a_removed_resource_is_stopped_and_its_history_and_failures_are_deleted() -> None:
    found = situation(ONE)
    item = found.by_id["web"]
    item.is_removed = True
    active(item, 0)
    item.tallies[1] = Tally(3, 0, is_expired=False)
    graph = acted(found)
    assert required(graph) == ["delete web@0", "delete web@1", "stop web@0", "clear_failcount web@1"]
    assert edge(graph, "stop web@0", "delete web@0") & Edge.UNRUNNABLE_BLOCKS
    assert edge(graph, "stop web@0", "delete web@1") == Edge.SEQUENCE
    assert edge(graph, "clear_failcount web@1", "stop web@0") == Edge.SEQUENCE


def test_expired_failures_are_cleared() -> None:
    found = situation(ONE)
    stays(found.by_id["web"], 0)
    found.by_id["web"].tallies[0] = Tally(1, 0, is_expired=True, why_cleared="it expired")
    assert required(acted(found)) == ["clear_failcount web@0"]


def test_a_copy_left_by_a_migration_is_stopped() -> None:
    found = situation(ONE)
    stays(found.by_id["web"], 0)
    found.by_id["web"].dangling = [1]
    assert required(acted(found)) == ["stop web@1"]


def test_a_pending_operation_of_hashelld_holds_back_the_other_steps() -> None:
    found = situation(ONE, is_ours=True)
    item = found.by_id["web"]
    active(item, 0)
    wanted(item, 1)
    item.results[0] = [ActionResult(resource=ResourceId("web"), operation="start", status=OpStatus.PENDING)]
    graph = acted(found)
    assert required(graph) == ["stop web@0", "start web@1"]
    assert all(step.flags & BUSY for step in graph.steps)


def test_active_resources_are_not_stopped_while_starts_are_on_hold() -> None:
    found = situation(ONE.replace("nodes=n1,n2", "nodes=n1,n2 may-start=no"), is_ours=True)
    item = found.by_id["web"]
    active(item, 0, 1)
    wanted(item, 0)
    assert not required(acted(found))


MIGRATING = ONE.replace("ocf:test:web", "ocf:test:web meta allow-migrate=true")


def test_a_live_migration() -> None:
    found = situation(MIGRATING)
    active(found.by_id["web"], 0)
    wanted(found.by_id["web"], 1)
    graph = acted(found)
    assert described(graph) == ["stop web@0", "~start web@1", "(migrate_from web@1)", "(migrate_to web@0)"]
    assert all(step.flags & MIGRATABLE for step in graph.steps)
    assert edge(graph, "migrate_to web@0", "migrate_from web@1") & Edge.UNMIGRATABLE_BLOCKS
    assert graph.find(found.by_id["web"], "migrate_to")[0].meta == {
        "migrate_source": "n1",
        "migrate_target": "n2",
        "record_pending": "true",
    }


def test_a_migration_continues_when_its_target_is_unchanged() -> None:
    found = situation(MIGRATING)
    item = found.by_id["web"]
    active(item, 0, 1)
    wanted(item, 1)
    item.migrating_from, item.migrating_to = 0, 1
    assert [describe(step) for step in acted(found).steps] == ["stop web@0", "~start web@1", "(migrate_from web@1)"]


def test_a_migration_with_a_changed_target_becomes_a_restart() -> None:
    found = situation(MIGRATING.replace("n1,n2", "n1,n2,n3"))
    item = found.by_id["web"]
    active(item, 0, 1)
    wanted(item, 2)
    item.migrating_from, item.migrating_to = 0, 1
    assert required(acted(found)) == ["stop web@0", "stop web@1", "start web@2"]


def test_a_failed_resource_is_not_migrated() -> None:
    found = situation(MIGRATING)
    active(found.by_id["web"], 0)
    wanted(found.by_id["web"], 1)
    found.by_id["web"].is_failed = found.by_id["web"].is_recovering = True
    assert described(acted(found)) == ["stop web@0", "start web@1"]
