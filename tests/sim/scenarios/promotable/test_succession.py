"""`sync-standbys`: no standby is promoted while another one, which cannot be compared, may have confirmed more."""

from __future__ import annotations

import pytest

from hashell.outcomes import StatusReport
from hashell.views.as_json import to_json
from hashelld.agents.shims.paf import LAGGING, WITHHELD
from hashelld.wire.client import AgentTold
from tests.sim.options.trial import outcomes
from tests.sim.scenarios.promotable.hold_steps import MONITORS, Database
from tests.sim.scenarios.promotable.role_steps import say


pytestmark = pytest.mark.gate

META = "hold-lost-primary=true sync-standbys=1"
PAF = f"primitive db ocf:heartbeat:pgsqlms {MONITORS}"


def assert_waits_for(cluster: Database, primary: str, why: str = "it may lack writes") -> None:
    cluster.world.run(6_000)
    assert cluster.promoted() == []
    assert why in to_json(cluster.run("status")).decode()
    cluster.boot(primary)
    cluster.await_primary(primary)


def accept_the_loss(cluster: Database, node: str) -> None:
    status = cluster.run("status")
    assert isinstance(status, StatusReport)
    cluster.run(status.findings[0].advice.rpartition(": ")[2].replace("NODE", node))


@outcomes("meta", {"sync-standbys=0": "n1", "sync-standbys=1": ""})
def test_a_stopped_standby_may_have_the_last_writes(setting: str, expected: str) -> None:
    cluster = Database(meta=f"hold-lost-primary=true {setting}")
    cluster.run("node standby n3")
    cluster.score("n3", -1000)
    cluster.cut("n2")
    if expected:
        cluster.await_primary(expected)
    else:
        assert_waits_for(cluster, "n2", "that only n3 confirmed, so it waits for the last primary, n2")
        assert cluster.held() == ""


@pytest.mark.parametrize("restarted", [("n3",), ("n1", "n3")])
def test_a_restarted_standby_cannot_be_compared(restarted: tuple[str, ...]) -> None:
    cluster = Database(meta=META)
    cluster.cut("n2", *restarted)
    cluster.boot(*restarted)
    cluster.world.run(15_000)
    assert_waits_for(cluster, "n2")


@pytest.mark.parametrize("is_seen", [True, False])
def test_the_last_standby_succeeds_once_the_second_primary_has_seen_it(*, is_seen: bool) -> None:
    cluster = Database(meta=META)
    cluster.cut("n2")
    cluster.await_primary("n1")
    cluster.boot("n2")
    if is_seen:
        cluster.score("n3", 990)
    cluster.cut("n1")
    if is_seen:
        cluster.await_primary("n3")
    else:
        assert_waits_for(cluster, "n1")


def test_a_node_that_never_runs_the_database_is_not_awaited() -> None:
    cluster = Database(meta=f"{META}\nlocation never dbs -inf: n3")
    cluster.score("n3", -1000)
    cluster.cut("n2")
    cluster.await_primary("n1")


def test_no_constraint_promotes_a_standby_that_is_behind() -> None:
    cluster = Database(meta=META)
    cluster.score("n3", -1000)
    cluster.run("configure location prefer dbs role=Promoted inf: n3")
    assert cluster.promoted() == ["n2"]
    cluster.cut("n2")
    cluster.await_primary("n1")


def test_a_switchover_needs_no_other_standby() -> None:
    cluster = Database(meta=META)
    cluster.run("node standby n3", "node standby n2")
    cluster.await_primary("n1")


@pytest.mark.parametrize(("nodes", "preference"), [(4, 0), (3, 5000)])
def test_a_standby_that_has_lost_the_election_is_not_recovered_as_the_primary(nodes: int, preference: int) -> None:
    """PAF would skip its election, because the same instance is demoted and promoted."""
    cluster = Database(nodes=nodes, meta=META)
    cluster.agents("n1").broken.add(("db", "promote"))
    cluster.agents("n1").slow_ms["db", "promote"] = 2_000
    cluster.cut("n2")
    cluster.world.until(lambda: cluster.agents("n1").is_promoted("db"))
    cluster.configure(f"location prefer dbs role=Promoted {preference}: n1", 0)
    cluster.score("n1", 1)
    cluster.score("n3", 1000)
    cluster.await_primary("n3")
    assert cluster.changes("db").partition("promote n3")[0].count("promote n1") == 1
    assert cluster.held() == "n2"


def test_paf_reads_the_score_that_it_has_written() -> None:
    """It reads until it does. So its monitor would time out, and the healthy primary would be fenced."""
    cluster = Database(meta=META)
    cluster.configure(PAF)
    line = "crm_master --lifetime forever --node n3 --quiet"
    say(cluster.world, "n2", f"{line} --update 990")
    cluster.crash("db", "n3")
    answers = [say(cluster.world, "n2", f"{line} --get-value") for _ in range(2)]
    assert answers == [AgentTold(out="990\n"), AgentTold(out="-1\n")]


def test_paf_also_reads_a_score_that_is_withheld() -> None:
    cluster = Database(meta=META)
    cluster.configure(PAF)
    cluster.score("n3", -1000)
    line = "crm_master --lifetime forever --node n3 --quiet"
    say(cluster.world, "n2", f"{line} --update 990 {WITHHELD}")
    answers = [say(cluster.world, "n2", f"{line} --get-value") for _ in range(2)]
    assert answers == [AgentTold(out="990\n"), AgentTold(out="-1000\n")]


@pytest.mark.parametrize(("before", "after"), [(1000, 2), (-1, -1), (-1000, -1000)])
def test_a_synchronous_standby_that_lags_stays_as_promotable_as_it_was(before: int, after: int) -> None:
    cluster = Database(meta=META)
    cluster.configure(PAF)
    cluster.score("n1", 1000)
    cluster.score("n3", before)
    line = "crm_master --lifetime forever --quiet --node"
    for node in ("n1", "n3"):
        say(cluster.world, "n2", f"{line} {node} --update -990 {LAGGING}")
        assert say(cluster.world, "n2", f"{line} {node} --get-value") == AgentTold(out="-990\n")
    assert say(cluster.world, "n2", f"{line} n3 --get-value") == AgentTold(out=f"{after}\n")
    cluster.cut("n2")
    cluster.world.run(15_000)
    assert len(cluster.promoted()) == (before != -1)


@pytest.mark.parametrize(("score", "is_enough"), [(-1000, True), (990, False)])
def test_the_status_names_the_end_of_a_standby_if_that_is_enough(score: int, *, is_enough: bool) -> None:
    """A standby that was rated before its stop cannot be compared after its start."""
    cluster = Database(meta=META)
    cluster.run("node standby n3")
    cluster.score("n3", score)
    cluster.cut("n2")
    cluster.world.run(10_000)
    status = cluster.run("status")
    assert isinstance(status, StatusReport)
    down = next(one for one in status.findings if one.label == "DOWN")
    assert (down.command == "node online n3", "accept the loss" in down.advice) == (is_enough, not is_enough)
    cluster.run("node online n3")
    cluster.world.run(10_000)
    assert cluster.promoted() == (["n1"] if is_enough else [])


def test_paf_counts_as_synchronous_unless_the_clone_says_otherwise() -> None:
    cluster = Database()
    cluster.configure(PAF)
    cluster.score("n1", 1000)
    cluster.run("node standby n3")
    assert "that only n3 confirmed" in to_json(cluster.run("cluster readiness")).decode()
    cluster.cut("n2")
    cluster.world.run(6_000)
    assert cluster.promoted() == []
    cluster.run("resource meta dbs set sync-standbys 0")
    cluster.await_primary("n1")


def test_the_status_says_how_to_give_up_the_last_primary() -> None:
    cluster = Database(meta=META)
    cluster.cut("n1", "n2", "n3")
    cluster.boot("n1", "n3")
    cluster.world.run(30_000)
    accept_the_loss(cluster, "n3")
    assert (cluster.promoted(), cluster.held()) == (["n3"], "n2")


def test_the_status_says_how_to_promote_a_replica_that_is_behind() -> None:
    cluster = Database(nodes=2, meta="\nlocation db-only-current dbs rule role=Promoted -inf: db-data-status eq BEHIND")
    cluster.run("node attribute n1 set db-data-status BEHIND")
    cluster.cut("n2")
    cluster.world.run(6_000)
    accept_the_loss(cluster, "n1")
    assert cluster.promoted() == ["n1"]
