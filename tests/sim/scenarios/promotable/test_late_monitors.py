"""A database that hangs is reported long before its monitor times out, and nothing acts on that report."""

from __future__ import annotations

import pytest

from hashell.outcomes import Readiness, StatusReport
from tests.sim.scenarios.promotable.hold_steps import MONITORS, Database, with_hung_instance


pytestmark = pytest.mark.gate


def _told(cluster: Database) -> tuple[bool, list[str]]:
    readiness, status = cluster.run("cluster readiness"), cluster.run("status")
    assert isinstance(readiness, Readiness)
    assert isinstance(status, StatusReport)
    assert readiness.summary not in readiness.notes
    return readiness.is_ready, [one.text for one in status.findings if one.label == "SLOW"]


@pytest.mark.parametrize(("node", "agent"), [("n1", "pgsqlms"), ("n2", "galera"), ("n3", "redis")])
def test_the_cluster_is_not_ready_until_a_monitor_is_in_time_again(node: str, agent: str) -> None:
    cluster = with_hung_instance(node, agent)
    assert _told(cluster) == (False, [f"the copy of dbs on {node} may hang: its monitor takes unusually long"])
    plans = cluster.world.timeline.watch("note plan.made")
    cluster.world.run(5_500)
    assert any(one.ended_ms - one.began_ms >= 15_000 for one in cluster.calls)
    assert not _told(cluster)[0]
    cluster.world.run(3_000)
    assert (_told(cluster), plans, cluster.changes("db")) == ((True, []), [], "")


def test_a_member_of_galera_that_hangs_does_not_count_for_the_majority() -> None:
    cluster = Database(meta="")
    cluster.configure(f"primitive db ocf:heartbeat:galera {MONITORS}\nclone dbs db meta promotable=true promoted-max=3")
    cluster.world.run(5_000)
    assert _told(cluster) == (True, [])
    cluster.agents("n2").slow_ms["db", "monitor"] = 15_000
    cluster.world.run(7_500)
    readiness = cluster.run("cluster readiness")
    assert isinstance(readiness, Readiness)
    assert [loss.name for loss in readiness.losses if loss.fails] == ["n1", "n3"]
    assert "on n2 may hang" in readiness.notes[0]


def test_a_monitor_that_has_always_been_slow_is_not_late() -> None:
    cluster = Database()
    cluster.slow("db", "monitor", 7_000)
    cluster.configure(f"primitive db ocf:heartbeat:redis {MONITORS}", 60_000)
    assert _told(cluster) == (True, [])
