"""Something else than the cluster starts the former primary on a held node."""

from __future__ import annotations

import pytest

from hashell.errors import Refused
from hashell.outcomes import CRITICAL, WARNING, Finding
from hashell.run import run_line
from hashell.views.incident_text import lasted, told
from hashelld.model.incident import DOUBLE, Incident
from tests.sim.machines.agents import Running
from tests.sim.scenarios.promotable.hold_steps import MONITORS, Database, after_failover
from tests.sim.scenarios.promotable.role_steps import say
from tests.sim.scenarios.steps import shown_by, status_of


pytestmark = pytest.mark.gate


def start_by_hand(cluster: Database, role: Running = Running.PROMOTED, node: str = "n2") -> None:
    cluster.agents(node).crashed.clear()
    cluster.agents(node).running["db"] = role
    cluster.world.run(7_000)


def findings(cluster: Database, *labels: str) -> list[Finding]:
    shown = run_line(cluster.session(), "status").outcome
    return [one for one in getattr(shown, "findings", ()) if one.label in labels]


def doubles(cluster: Database) -> list[Incident]:
    return [one for one in status_of(cluster.world, "n3").incidents if one.kind == DOUBLE]


def test_a_stopped_one_is_only_held() -> None:
    cluster = after_failover()
    cluster.world.run(30_000)
    assert {one.node for one in cluster.called("look")} == {"n2"}
    assert [one.label for one in findings(cluster, "HELD", "FAILED", "DOUBLE", "STRAY")] == ["HELD"]
    assert (cluster.calls_on("n2"), cluster.fenced()) == ([], ["reboot n2"])


@pytest.mark.parametrize("later_ms", [0, 60_000])
def test_it_is_stopped_and_nothing_else_is_touched(later_ms: int) -> None:
    cluster = after_failover()
    cluster.world.run(later_ms)
    cluster.watch()
    start_by_hand(cluster)
    assert (cluster.promoted(), cluster.held(), cluster.changes("db")) == (["n1"], "n2", "stop n2")
    (incident,) = doubles(cluster)
    assert (incident.is_over, lasted(incident)) == (True, "unknown")
    assert told(incident) == (
        "db was found running on n1 and n2 at the same time, for an unknown time; the cluster stopped it on n2"
    )
    assert [one.state for one in findings(cluster, "DOUBLE", "STRAY", "FAILED")] == [WARNING]


def test_the_dc_stops_its_own() -> None:
    cluster = after_failover()
    for _ in range(10):
        if cluster.world.dc() != "n2":
            cluster.world.host(cluster.world.dc()).crash_daemon(restart_after_ms=100)
            cluster.world.run(8_000)
    assert cluster.world.dc() == "n2"
    start_by_hand(cluster)
    assert (cluster.promoted(), len(doubles(cluster))) == (["n1"], 1)


def test_it_is_found_during_a_rebuild() -> None:
    cluster = after_failover()
    cluster.configure("location rebuild-dbs-on-n2 dbs resource-discovery=never -inf: n2")
    start_by_hand(cluster)
    assert cluster.promoted() == ["n1"]


def test_a_standby_is_left_alone() -> None:
    cluster = after_failover()
    start_by_hand(cluster, Running.YES)
    assert cluster.agents("n2").is_running("db")
    assert not findings(cluster, "DOUBLE", "STRAY")


@pytest.mark.parametrize(
    ("begin", "end"),
    [
        ("maintenance on", "maintenance off"),
        ("node maintenance n2", "node ready n2"),
        ("resource unmanage dbs", "resource manage dbs"),
    ],
)
def test_in_maintenance_it_is_critical_but_stays(begin: str, end: str) -> None:
    cluster = after_failover()
    cluster.run(begin)
    start_by_hand(cluster)
    (found,) = findings(cluster, "DOUBLE", "STRAY")
    assert (cluster.promoted(), found.state, found.label) == (["n1", "n2"], CRITICAL, "DOUBLE")
    assert "maintenance" in found.advice
    with pytest.raises(Refused, match="still runs on n2"):
        run_line(cluster.session(yes=False), "resource release dbs n2")
    cluster.run(end)
    cluster.world.run(7_000)
    assert (cluster.promoted(), cluster.held(), len(doubles(cluster))) == (["n1"], "n2", 1)
    assert " and then stopped on n2:" in findings(cluster, "DOUBLE")[0].text


def test_the_members_of_a_group_are_told_as_one() -> None:
    cluster = Database()
    cluster.world.cloned.add("log")
    cluster.configure(
        f"primitive db ocf:heartbeat:Recovering {MONITORS}\nprimitive log ocf:heartbeat:Recovering {MONITORS}\n"
        "group both db log\nclone dbs both meta promotable=true hold-lost-primary=true"
    )
    cluster.cut("n2")
    cluster.world.run(20_000)
    cluster.boot("n2")
    cluster.run("node maintenance n2")
    cluster.agents("n2").running["log"] = Running.PROMOTED
    start_by_hand(cluster)
    (found,) = findings(cluster, "DOUBLE", "STRAY")
    assert (found.state, found.resources) == (CRITICAL, ("db", "log"))


def test_without_another_primary_it_is_critical_but_stays() -> None:
    cluster = after_failover()
    cluster.run("resource stop dbs")
    start_by_hand(cluster)
    (found,) = findings(cluster, "DOUBLE", "STRAY")
    assert (cluster.promoted(), found.state, found.label, doubles(cluster)) == (["n2"], CRITICAL, "STRAY", [])


def test_one_that_always_returns_is_not_fought() -> None:
    cluster = after_failover()
    cluster.watch()
    for _ in range(6):
        start_by_hand(cluster)
    (found,) = findings(cluster, "DOUBLE", "STRAY")
    assert (cluster.changes("db"), found.state) == ("stop n2, stop n2, stop n2", CRITICAL)


def test_a_stop_that_fails_fences_nobody() -> None:
    cluster = after_failover()
    cluster.watch()
    cluster.agents("n2").broken |= {("db", "stop"), ("db", "demote")}
    start_by_hand(cluster)
    cluster.world.run(60_000)
    assert (cluster.fenced(), cluster.held(), cluster.promoted()) == (["reboot n2"], "n2", ["n1", "n2"])
    assert [one.state for one in findings(cluster, "DOUBLE", "STRAY", "FAILED")] == [CRITICAL]


@pytest.mark.parametrize(("operations", "state"), [(("stop", "demote"), CRITICAL), ((), WARNING)])
def test_a_monitor_that_fails_counts_as_running_only_after_a_failed_stop(
    operations: tuple[str, ...], state: str
) -> None:
    cluster = after_failover()
    agents = cluster.agents("n2")
    agents.broken |= {("db", one) for one in operations}
    start_by_hand(cluster)
    agents.broken |= {("db", "monitor"), ("db", "probe")}
    cluster.world.run(7_000)
    assert [one.state for one in findings(cluster, "DOUBLE")] == [state]
    agents.broken.clear()
    agents.running.pop("db", None)
    cluster.world.run(7_000)
    assert [one.state for one in findings(cluster, "DOUBLE")] == [WARNING]


def test_only_a_stop_that_is_refused_leads_to_a_demotion() -> None:
    """The stop of Redis times out if systemd restarts the server, and its demotion discards the old data."""
    cluster = after_failover()
    cluster.watch()
    cluster.agents("n2").slow_ms["db", "stop"] = 600_000
    for _ in range(18):
        start_by_hand(cluster)
    assert cluster.changes("db") == "stop n2, stop n2, stop n2"

    cluster = after_failover()
    cluster.watch()
    cluster.agents("n2").broken.add(("db", "stop"))
    start_by_hand(cluster)
    assert (cluster.changes("db"), cluster.promoted()) == ("stop n2, demote n2, stop n2", ["n1"])


def test_what_its_agent_writes_is_dropped() -> None:
    cluster = after_failover()
    cluster.configure(f"primitive db ocf:heartbeat:Stateful {MONITORS}")
    cluster.run("node maintenance n2")
    start_by_hand(cluster)
    (held,) = (one for one in status_of(cluster.world, "n1").nodes if one.node == "n2")
    assert "master-db" not in held.status.attributes
    before = shown_by(cluster.world, "n1").cib
    say(cluster.world, "n2", "crm_master -l forever -N n3 -v 7")
    assert shown_by(cluster.world, "n1").cib == before
