"""`sync-standbys`: no standby is promoted while another one, which cannot be compared, may have confirmed more."""

from __future__ import annotations

import pytest

from hashell.views.as_json import to_json
from tests.sim.options.trial import outcomes
from tests.sim.scenarios.hold_steps import Database


pytestmark = pytest.mark.gate

META = "hold-lost-primary=true sync-standbys=1"


def assert_waits_for(cluster: Database, primary: str, why: str = "it may lack writes") -> None:
    cluster.world.run(6_000)
    assert cluster.promoted() == []
    assert why in to_json(cluster.run("status")).decode()
    cluster.boot(primary)
    cluster.await_primary(primary)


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
