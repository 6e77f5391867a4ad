"""What is away from home, where that is, and whether it is ready."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hashelld.model.ids import NodeId
from hashelld.model.incident import FAILURE, LOST, MOVED, OUTAGE, Incident
from tests.shell.planning.failback.scene import APPS, BASE, DB, WEB, Cluster


VIP = "primitive vip ocf:test:Dummy\n"


def test_nothing_is_away_in_a_new_cluster():
    assert Cluster(WEB + APPS + VIP).away() == ()


def test_a_location_names_the_home():
    cluster = Cluster(WEB)
    cluster.visit_standby("node1")
    (away,) = cluster.away()
    assert (away.whereabouts, away.home, away.is_ready, away.is_preferred) == ("web runs on node2", "node1", True, True)


def test_a_rule_names_the_home():
    cluster = Cluster(VIP)
    cluster.run("node attribute node3 set site east")
    cluster.run("configure location east vip rule 50: site eq east")
    assert cluster.homes() == {"vip": "node3"}


def test_the_preference_of_a_dependent_counts():
    cluster = Cluster(WEB + VIP + "colocation together inf: web vip\n")
    cluster.visit_standby("node1")
    assert [(one.resource, one.home, one.follows) for one in cluster.away()] == [
        ("web", "node1", ("vip",)),
        ("vip", "node1", ()),
    ]


def test_an_uneven_load_is_no_preference():
    cluster = Cluster(VIP + APPS + "location never vip -10: node3\n")
    for name in ("vip", "apps"):
        if cluster.places("cache" if name == "apps" else name) != ["node2"]:
            cluster.run(f"resource move {name} node2")
    assert cluster.away() == ()


def test_without_a_preference_home_is_where_it_ran_before_the_standby():
    cluster = Cluster(APPS)
    cluster.visit_standby("node1", "node2")
    (away,) = cluster.away()
    assert (away.whereabouts, away.home, away.is_preferred) == ("apps runs on node3", "node1", False)


def test_the_past_decides_between_nodes_with_equal_scores():
    cluster = Cluster(WEB + "location second web 100: node2\n")
    cluster.visit_standby("node1")
    assert cluster.homes() == {"web": "node1"}


def test_a_start_just_after_a_fencing_came_from_the_fenced_node():
    cluster = Cluster(APPS + VIP)
    cluster.client.fence("node1")
    assert [(one.resource, one.obstacle) for one in cluster.away()] == [("apps", "node1 is offline")]
    cluster.client.boot("node1")
    assert [(one.resource, one.home, one.is_ready) for one in cluster.away()] == [("apps", "node1", True)]


def test_a_resource_that_was_created_after_a_fencing_did_not_come_from_there():
    cluster = Cluster("")
    cluster.client.fence("node1")
    cluster.run("configure primitive vip ocf:test:Dummy")
    cluster.client.boot("node1")
    assert cluster.away() == ()


def test_a_node_that_restarts_in_standby_is_still_the_home():
    cluster = Cluster(APPS + VIP)
    cluster.run("node standby node1")
    cluster.client.lose("node1")
    cluster.client.boot("node1")
    cluster.run("node online node1")
    assert cluster.homes() == {"apps": "node1"}


def test_a_deliberate_move_makes_a_new_home_also_for_what_moves_along():
    cluster = Cluster(APPS + VIP + "colocation together inf: vip apps\n")
    cluster.visit_standby("node1")
    cluster.run("resource move vip node3")
    assert cluster.places("cache") == ["node3"]
    assert cluster.away() == ()
    cluster.visit_standby("node3")
    assert cluster.homes() == {"apps": "node3", "vip": "node3"}


def test_a_deliberate_move_soon_after_a_fencing_makes_a_new_home():
    cluster = Cluster(APPS)
    cluster.client.fence("node1")
    cluster.client.boot("node1")
    cluster.run("failback")
    cluster.run("resource move apps node3")
    assert cluster.away() == ()


def outage(resource: str, node: str, to: str, at_ms: int, reason: str) -> Incident:
    moved = Incident(id=f"{resource}{at_ms}", kind=OUTAGE, at_ms=at_ms, ended_ms=at_ms + 5, resource=resource)
    return replace(moved, node=NodeId(node), to=NodeId(to), outcome=MOVED, reason=reason)


CRASH = (
    Incident(id="lost", kind=LOST, at_ms=10, ended_ms=90, node=NodeId("node3")),
    outage("queue", "node3", "node1", 10, "node3 was lost"),
)
FAILED = (
    outage("queue", "node2", "node1", 10, "monitor failed"),
    Incident(id="failed", kind=FAILURE, at_ms=12, ended_ms=15, node=NodeId("node2"), resource="queue"),
)


@pytest.mark.parametrize(
    ("incidents", "home"),
    [
        (CRASH, "node3"),
        (FAILED, "node2"),
        ((outage("cache", "node2", "node1", 10, "node2 is leaving"),), "node2"),
        ((outage("cache", "node2", "node1", 10, "node1 has a higher score (inf > 0)"),), None),
        ((outage("queue", "node1", "node3", 1, "node1 in standby"), *CRASH), None),
        ((outage("queue", "node2", "node3", 1, "node2 in standby"), *CRASH), "node2"),
        ((outage("queue", "node2", "node3", 1, "to balance the load"), *CRASH), "node3"),
        ((outage("cache", "node2", "node3", 10, "node2 in standby"),), None),
    ],
)
def test_incidents_are_followed_back_as_far_as_the_moves_were_forced(incidents: tuple[Incident, ...], home: str | None):
    cluster = Cluster(APPS)
    cluster.client.incidents = incidents
    assert cluster.homes().get("apps") == home


@pytest.mark.parametrize("located", ["", "location first copies 100: node1\n"])
def test_an_instance_of_a_clone_with_fewer_instances_than_nodes_has_a_home(located: str):
    cluster = Cluster(VIP + "clone copies vip meta clone-max=2\n" + located)
    cluster.visit_standby("node1")
    assert [(one.node, one.home, one.is_ready) for one in cluster.away()] == [("node3", "node1", True)]


def test_a_clone_on_every_node_is_never_away():
    cluster = Cluster(VIP + "clone copies vip\nlocation first copies 100: node1\n")
    cluster.run("node standby node1")
    assert cluster.away() == ()


@pytest.mark.parametrize(
    ("line", "obstacle", "advice"),
    [
        ("node standby node1", "node1 is in standby", "node online node1 --failback"),
        ("node maintenance node1", "node1 is in maintenance", "node ready node1"),
        ("node maintenance node2", "node2 is in maintenance", "node ready node2"),
        ("maintenance on", "the cluster is in maintenance", "maintenance off"),
        ("resource unmanage web", "web is not managed", "resource manage web"),
        ("resource ban web node1", "web is banned from node1", "resource clear web node1"),
        ("resource ban vip node1", "vip is banned from node1", "resource clear vip node1"),
        (
            "configure location net web rule -inf: not_defined pingd and #uname eq node1",
            "the location net forbids node1 for web",
            "configure show net",
        ),
    ],
)
def test_a_home_that_is_not_ready_says_why_and_what_helps(line: str, obstacle: str, advice: str):
    cluster = Cluster(WEB + VIP + "colocation together inf: vip web\n")
    cluster.visit_standby("node1")
    cluster.run(line)
    assert [(one.home, one.obstacle, one.advice) for one in cluster.away() if one.resource == "web"] == [
        ("node1", obstacle, advice)
    ]


def test_a_home_is_not_ready_while_a_dependent_could_not_follow():
    cluster = Cluster(VIP + "primitive web ocf:test:Dummy\ncolocation together inf: vip web\n")
    cluster.run("configure location web-home web 100: node3")
    cluster.run("configure location rather-not vip -20: node3")
    assert [(one.resource, one.obstacle) for one in cluster.away()] == [("web", "vip would then run nowhere")]


def test_the_second_choice_is_not_the_home():
    cluster = Cluster(WEB + "location second web 50: node2\n")
    cluster.visit_standby("node1", "node2")
    cluster.client.lose("node1")
    assert [(one.node, one.home, one.obstacle) for one in cluster.away()] == [("node3", "node1", "node1 is offline")]


def promoted_on_node2(more: str = "") -> Cluster:
    """node1 had the role before its standby."""
    cluster = Cluster(DB + more)
    cluster.rate(node1=10, node2=5, node3=5)
    cluster.run("node standby node1")
    cluster.rate(node1="", node2=1000)
    cluster.run("node online node1")
    return cluster


@pytest.mark.parametrize("located", ["", "location first dbs role=Promoted 50: node1\n"])
def test_the_bonus_of_the_promoted_instance_is_no_preference(located: str):
    cluster = promoted_on_node2(located)
    cluster.rate(node1=5)
    (away,) = cluster.away()
    assert (away.whereabouts, away.home, away.is_ready) == ("dbs is promoted on node2", "node1", True)
    assert away.is_preferred == bool(located)


@pytest.mark.parametrize(
    ("score", "obstacle"),
    [
        ("", "the agent of dbs does not allow a promotion on node1: it has set no promotion score"),
        ("-INFINITY", "the agent of dbs does not allow a promotion on node1: its promotion score is -inf"),
        ("1", "node1 has a lower promotion score than node2 (1 against 1000)"),
    ],
)
def test_a_role_stays_away_while_the_agent_objects(score: str, obstacle: str):
    cluster = promoted_on_node2()
    cluster.rate(node1=score)
    assert [(one.home, one.obstacle) for one in cluster.away()] == [("node1", obstacle)]


def test_without_stickiness_and_preference_a_home_with_more_load_is_not_ready():
    cluster = Cluster(WEB + VIP, BASE.replace("=1000", "=0"))
    cluster.client.incidents = (outage("vip", "node1", "node2", 10, "node1 in standby"),)
    (away,) = cluster.away()
    assert "would move it away again" in away.obstacle
    assert away.advice == "resource failback vip manual"
