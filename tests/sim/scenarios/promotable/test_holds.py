"""`hold-lost-primary`: a primary that was replaced without a clean demotion stays stopped until it is released."""

from __future__ import annotations

from functools import partial
from random import Random

import pytest

from hashelld.cib.holds import held_nodes, last_primaries
from hashelld.core.events import Terminate
from tests.searches import tiered
from tests.sim.machines.agents import Process
from tests.sim.options.trial import DATABASE, Trial, outcomes
from tests.sim.scenarios.promotable.hold_steps import MONITORS, Database, after_failover
from tests.sim.scenarios.steps import leave, shown_by


pytestmark = pytest.mark.gate


@outcomes("meta", {"hold-lost-primary=false": "n2", "hold-lost-primary=true": "n3"})
def test_old_data_is_not_promoted_after_a_second_loss(setting: str, expected: str) -> None:
    cluster = Database(meta=setting)
    cluster.cut("n2")
    cluster.await_primary("n1")
    cluster.cut("n1")
    cluster.boot("n2")
    cluster.await_primary(expected)
    assert cluster.held() == ("n1 n2" if expected == "n3" else "")


def test_old_data_is_not_promoted_after_a_blackout() -> None:
    cluster = Database()
    cluster.cut("n2")
    cluster.await_primary("n1")
    cluster.cut("n1", "n3")
    cluster.boot("n1", "n2", "n3")
    cluster.await_primary("n1")
    assert (cluster.held(), cluster.calls_on("n2")) == ("n2", [])


@pytest.mark.parametrize("nodes", [2, 3])
@pytest.mark.parametrize(("old", "new"), [("n1", "n2"), ("n2", "n1")])
@pytest.mark.parametrize("preference", [0, 100])
def test_the_node_returns_for_everything_else(nodes: int, old: str, new: str, preference: int) -> None:
    cluster = Database(old, nodes)
    home = f"location first dbs role=Promoted {preference}: {old}"
    cluster.configure(f"primitive web Dummy\nlocation home web 100: {old}\n{home}", 500)
    cluster.cut(old)
    cluster.await_primary(new)
    cluster.score(new, 1002)
    cluster.boot(old)
    assert (cluster.fenced(), cluster.changes("db")) == ([f"reboot {old}"], f"promote {new}")
    assert (cluster.held(), cluster.calls_on(old), cluster.places("web")) == (old, [], old)


def test_a_quorum_has_the_hold_before_the_promotion_begins() -> None:
    cluster = Database()
    world = cluster.world
    cluster.cut("n2")
    world.until(lambda: cluster.agents("n1").is_promoted("db"))
    assert held_nodes(world.daemon("n1").node.state.log.cib, "dbs") == ("n2",)
    cluster.cut("n1", "n3")
    cluster.boot("n2", "n3")
    cluster.await_primary("n3")
    assert (cluster.held(), cluster.calls_on("n2")) == ("n1 n2", [])


def test_after_a_blackout_the_others_know_who_was_the_primary() -> None:
    cluster = Database()
    cluster.cut("n1", "n2", "n3")
    cluster.boot("n1", "n3")
    cluster.await_primary("n1")
    cluster.boot("n2")
    assert (cluster.held(), cluster.calls_on("n2")) == ("n2", [])


@pytest.mark.parametrize(("first", "lead_ms"), [("n2", 0), ("n2", 30_000), ("n1 n2", 5_000), ("n1 n3", 5_000)])
def test_a_healthy_cluster_returns_from_a_blackout(first: str, lead_ms: int) -> None:
    cluster = Database()
    cluster.cut("n1", "n2", "n3")
    cluster.world.boot(*first.split())
    cluster.world.run(lead_ms)
    cluster.boot(*(node for node in cluster.world.names if node not in first))
    assert (cluster.promoted(), cluster.places("db"), cluster.fenced()) == (["n2"], "n1 n2 n3", [])


def test_a_node_that_boots_alone_and_does_not_know_its_hold_leaves_the_instance_alone() -> None:
    cluster = Database()
    cluster.cut("n2")
    cluster.await_primary("n1")
    cluster.cut("n1", "n3")
    cluster.world.boot("n2")
    cluster.world.run(30_000)
    cluster.boot("n1", "n3")
    assert (cluster.promoted(), cluster.calls_on("n2"), cluster.fenced()) == (["n1"], [], ["reboot n2"])


def test_a_restarted_daemon_without_quorum_still_stops_its_primary() -> None:
    cluster = Database()
    cluster.cut("n1", "n3")
    cluster.agents("n2").records.clear()
    cluster.world.host("n2").crash_daemon(100)
    cluster.world.until(lambda: not cluster.places("db"))


@pytest.mark.parametrize("lost", ["n1 n2 n3", "n3"])
def test_a_primary_that_is_back_in_time_is_promoted_again_although_its_score_is_gone(lost: str) -> None:
    trial = Trial(f"{DATABASE}\nclone dbs db meta promotable=true hold-lost-primary=true")
    trial.configure("location first dbs role=Promoted 100: n3")
    trial.delete("first")
    trial.agents("n3").slow_ms["db", "start"] = 2_000
    for node in lost.split():
        trial.world.host(node).power_cut()
    trial.world.boot(*lost.split())
    trial.world.run(10_000)
    assert (trial.promoted(), trial.places("db")) == (["n3"], "n1 n2 n3")


def test_a_lost_primary_that_nobody_has_replaced_needs_no_person() -> None:
    cluster = Database()
    cluster.score("n1", -1000)
    cluster.score("n3", -1000)
    cluster.cut("n2")
    cluster.world.run(8_000)
    cluster.boot("n2")
    assert (cluster.promoted(), cluster.held()) == (["n2"], "")


def test_a_primary_whose_stop_fails_is_fenced_once() -> None:
    cluster = Database(meta="hold-lost-primary=true migration-threshold=2")
    cluster.crash("db", "n2")
    assert (cluster.promoted(), cluster.held()) == (["n2"], "")
    cluster.crash("db", "n2")
    cluster.await_primary("n1")
    cluster.boot("n2")
    assert (cluster.held(), cluster.fenced()) == ("n2", ["reboot n2"])


@pytest.mark.parametrize("on_fail", ["restart", "demote"])
def test_a_crashed_primary_is_held_although_its_node_stays(on_fail: str) -> None:
    trial = Trial(f"{DATABASE} on-fail={on_fail}\nclone dbs db meta promotable=true hold-lost-primary=true")
    (old,) = trial.promoted()
    trial.agents(old).slow_ms |= {("db", "start"): 2_000, ("db", "demote"): 2_000}
    trial.crash("db", old, 1_500)
    trial.configure(f"location away dbs role=Promoted -inf: {old}", 8_000)
    assert held_nodes(shown_by(trial.world, "n1").cib, "dbs") == (old,)
    assert (len(trial.promoted()), old in trial.places("db"), trial.fenced()) == (1, False, [])


def test_a_standby_that_refuses_its_promotion_is_not_held() -> None:
    cluster = Database()
    cluster.agents("n1").broken.add(("db", "promote"))
    cluster.cut("n2")
    cluster.world.until(lambda: cluster.agents("n1").is_promoted("db"))
    cluster.score("n1", 1)
    cluster.await_primary("n3")
    assert (cluster.held(), cluster.places("db")) == ("n2", "n1 n3")


@pytest.mark.parametrize(("old", "new"), [("n1", "n2"), ("n2", "n1")])
def test_clean_changes_hold_nothing(old: str, new: str) -> None:
    cluster = Database(old)
    for away, back in (
        (f"node standby {old}", f"node online {old}"),
        (f"configure location there dbs role=Promoted inf: {new}", "configure delete there"),
    ):
        cluster.run(away)
        cluster.await_primary(new)
        cluster.run(back)
        cluster.await_primary(old)
    leave(cluster.world, old)
    cluster.await_primary(new)
    assert cluster.held() == ""


def test_a_stop_of_all_daemons_holds_nothing() -> None:
    cluster = Database()
    world = cluster.world
    for node in world.names:
        world.daemon(node).take(Terminate())
    world.until(lambda: not world.running())
    cluster.cut(*world.names)
    cluster.boot(*world.names)
    assert (len(cluster.promoted()), cluster.places("db")) == (1, "n1 n2 n3")


def test_the_option_protects_a_primary_that_runs_already() -> None:
    cluster = Database(meta="")
    cluster.watch()
    cluster.run("resource meta dbs set hold-lost-primary true")
    assert (last_primaries(shown_by(cluster.world, "n3").cib, "dbs"), cluster.changes("db")) == (("n2",), "")


def test_a_release_deletes_the_scores_and_starts_a_standby() -> None:
    cluster = after_failover()
    cluster.score("n2", 1001)
    cluster.agents("n2").crashed.clear()
    cluster.run("node status-attr n2 set master-db 1001", "resource release db n2")
    assert (cluster.held(), cluster.places("db"), cluster.promoted()) == ("", "n1 n2 n3", ["n1"])
    cluster.run("configure rollback -2")
    assert (cluster.held(), cluster.places("db")) == ("", "n1 n2 n3")


@pytest.mark.parametrize("seed", tiered(range(16)))
def test_old_data_never_runs_whenever_accidents_come(seed: int) -> None:
    cluster, chance = Database(nodes=2 + seed % 4), Random(seed)
    world, undemoted, outdated = cluster.world, {"n2"}, set[str]()

    def on_ended(node: str, process: Process, rc: int | None) -> None:
        if process.instance == "db" and process.operation in ("start", "promote"):
            assert node not in outdated
        if process.operation == "promote":
            outdated.update(undemoted - {node})
            undemoted.add(node)
        elif process.operation == "demote" and rc == 0:
            undemoted.discard(node)

    world.on_ended.append(on_ended)
    for _ in range(12):
        host = world.host(chance.choice([*cluster.promoted(), *world.dcs(), chance.choice(world.names)]))
        if host.daemon is not None:
            chance.choice((host.power_cut, host.power_cut, partial(host.crash_daemon, 200)))()
        end_ms, known = world.timeline.now + chance.randrange(5_000), len(cluster.called("notify"))
        while world.timeline.now < end_ms and len(cluster.called("notify")) < known + len(world.names):
            world.run(20)  # The next accident comes close to the promotion.
        world.run(chance.randrange(150))
        for other in (one for one in world.hosts.values() if not one.is_powered and chance.random() < 0.7):
            other.boot()
    for _ in range(3):
        cluster.boot()
    assert outdated <= set(cluster.held().split())
    assert len(cluster.promoted()) == 1


@pytest.mark.parametrize(("agent", "order"), [("pgsql", "promote n1, stop n2"), ("pgsqlms", "stop n2, promote n1")])
def test_a_held_instance_stops_before_the_promotion_unless_its_demotion_has_stopped_it(agent: str, order: str) -> None:
    cluster = Database(meta="hold-lost-primary=true sync-standbys=0")
    cluster.configure(f"primitive db ocf:heartbeat:{agent} {MONITORS} on-fail=demote")
    cluster.slow("db", "demote", 2_000)
    cluster.watch()
    cluster.agents("n2").broken.add(("db", "monitor"))
    cluster.world.run(1_500)
    cluster.agents("n2").broken.clear()
    cluster.score("n2", -1_000_000)
    cluster.world.run(8_000)
    assert (cluster.changes("db"), cluster.held()) == (f"demote n2, {order}", "n2")
