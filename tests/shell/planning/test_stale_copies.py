"""No command counts on a copy of DRBD that is not up to date. The scores are those that ocf:linbit:drbd sets."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hashell.compat.pacemaker.cluster import LiveCluster
from hashell.compat.pacemaker.run import answered
from hashell.errors import Refused, TimedOut
from hashell.outcomes import Message, Readiness
from hashell.planning.stale_copies import stale_copies
from hashell.views.as_json import to_json
from hashelld.model.ids import NodeId
from hashelld.wire.client import QuorumStatus
from tests.shell.cluster.rolling.site import DATABASE, Site
from tests.shell.memory import NODES
from tests.shell.planning.failback.scene import Cluster, TimedClient


BEST, DISCONNECTED, SYNC_TARGET = 10000, 1000, 10
PAIR = """
node node1
node node2
property stonith-enabled=false
rsc_defaults resource-stickiness=100
primitive db ocf:linbit:drbd params drbd_resource=r0 {params}
clone dbs db meta promotable=true notify=true clone-max=2
primitive app ocf:test:Dummy
colocation app-with-disk inf: app dbs:Promoted
order app-after-disk Mandatory: dbs:promote app:start
"""
BAN = "location drbd-fence-by-handler-r0-dbs dbs rule role=Master -inf: #uname ne {}"
SYNCING = "it is being synchronized, is outdated, or has no disk"


def pair(second: int | str = BEST, more: str = "", params: str = "", *, answers: bool | None = None) -> Cluster:
    """node1 is the primary, and node2 has this score."""
    cluster = Cluster("", answers=answers)
    client = cluster.client = cluster.session.client = TimedClient(PAIR.format(params=params) + more, NODES[:2])
    voters = {NodeId("node1"): 1, NodeId("node2"): 1}
    quorum = QuorumStatus(has_quorum=True, votes=2, total=2, reason="2 of 2 votes", two_node=True, voters=voters)
    client.status = replace(client.status, quorum=quorum)
    cluster.rate(node1=BEST, node2=second)
    assert cluster.places("app") == ["node1"]
    return cluster


def printed(cluster: Cluster, line: str) -> str:
    return to_json(cluster.run(line)).decode()


def stale(cluster: Cluster) -> dict[str, str]:
    return {one.node: one.why for one in stale_copies(cluster.client.cib, cluster.client.views)}


@pytest.mark.parametrize(
    ("score", "more", "params", "why"),
    [
        (SYNC_TARGET, "", "", SYNCING),
        (5, "", "adjust_master_score='5 10 1000 10000'", SYNCING),
        ("", "", "adjust_master_score='0 0 1000 10000'", SYNCING),
        (SYNC_TARGET, "location soon dbs rule role=Promoted 5000: #uname eq node2", "", SYNCING),
        (DISCONNECTED, "", "", "it is not connected to the primary"),
        (50, "", "adjust_master_score='1 2 50 10000'", "it is not connected to the primary"),
        (BEST, BAN.format("node1"), "", "it has missed writes, and drbd-fence-by-handler-r0-dbs keeps it"),
    ],
)
def test_no_command_calls_a_stale_copy_ready(score: int | str, more: str, params: str, why: str) -> None:
    cluster, text = pair(score, more, params), f"the copy of dbs on node2 is not up to date: {why}"
    for line in ("status", "check", "cluster health"):
        assert text in printed(cluster, line), line
    readiness = cluster.run("cluster readiness")
    assert isinstance(readiness, Readiness)
    (loss,) = (loss for loss in readiness.losses if loss.fails)
    assert (readiness.is_ready, loss.name) == (False, "node1")
    assert {fate.service for fate in loss.services if fate.why.startswith(text)} == {"dbs", "app"}
    with pytest.raises(Refused, match=text):
        cluster.run("cluster crash-test kill --yes")


@pytest.mark.parametrize(
    ("score", "params"), [(BEST, ""), (70, "adjust_master_score='0 0 50 70'"), (BEST, "adjust_master_score=nonsense")]
)
def test_two_good_copies_are_ready(score: int, params: str) -> None:
    cluster = pair(score, params=params)
    readiness = cluster.run("cluster readiness")
    assert isinstance(readiness, Readiness)
    assert (readiness.is_ready, stale(cluster)) == (True, {})
    assert "BEHIND" not in printed(cluster, "status")


def test_the_survivor_of_a_lost_primary_is_up_to_date() -> None:
    cluster = pair(DISCONNECTED)
    cluster.client.lose("node1")
    assert (stale(cluster), cluster.places("app")) == ({}, ["node2"])


def test_a_primary_without_its_disk_does_not_survive_the_loss_of_its_peer() -> None:
    cluster = pair(more="location stay dbs rule role=Promoted inf: #uname eq node1")
    cluster.rate(node1=SYNC_TARGET)
    readiness = cluster.run("cluster readiness")
    assert isinstance(readiness, Readiness)
    assert [loss.name for loss in readiness.losses if loss.fails] == ["node2"]


def test_a_node_that_is_only_joining_is_not_ready() -> None:
    cluster = pair()
    cluster.client.lose("node2")
    cluster.client.views = tuple(replace(one, pending=not one.online) for one in cluster.client.views)
    readiness = cluster.run("cluster readiness")
    assert isinstance(readiness, Readiness)
    assert [loss.name for loss in readiness.losses if loss.fails] == ["node1"]


@pytest.mark.parametrize(
    ("line", "told"),
    [("node standby node1", "takes the only good copy away"), ("resource move app node2", "promotes node2, although")],
)
def test_a_change_that_counts_on_a_stale_copy_is_asked_about_or_warned_of(line: str, told: str) -> None:
    asked = pair(SYNC_TARGET, answers=False)
    with pytest.raises(Refused):
        asked.run(line)
    assert (told in asked.questions[0], asked.places("app")) == (True, ["node1"])
    done = pair(SYNC_TARGET).run(line)
    assert isinstance(done, Message)
    assert told in " ".join(done.warnings)
    assert "not up to date" not in printed(pair(), line) + printed(pair(SYNC_TARGET), "node standby node2")


@pytest.mark.parametrize("more", ["", "location home app 50: node1"])
@pytest.mark.parametrize(("score", "is_banned"), [(SYNC_TARGET, False), ("", True), (BEST, True)])
def test_home_is_ready_only_after_the_resync(more: str, score: int | str, *, is_banned: bool) -> None:
    cluster = pair(more=more)
    cluster.client.fence("node1")
    if is_banned:
        cluster.run(f"configure {BAN.format('node2')}")
    cluster.client.boot("node1")
    cluster.rate(node1=score)
    away = cluster.away()
    assert {one.resource for one in away} == {"dbs", "app"}
    assert all(one.obstacle.startswith("the copy of dbs on node1 is not up to date") for one in away)
    if is_banned:
        cluster.run("configure delete drbd-fence-by-handler-r0-dbs")
    cluster.rate(node1=BEST)
    cluster.run("failback")
    assert cluster.places("app") == ["node1"]


@pytest.mark.gate
def test_a_rolling_run_waits_for_the_resync_even_with_force() -> None:
    site = Site(DATABASE.replace("db ocf:test:Dummy", "db ocf:linbit:drbd params drbd_resource=r0"))
    for node in NODES:
        site.score(node, BEST)
    site.hooks["node3: true"] = lambda: site.score("node3", SYNC_TARGET)
    with pytest.raises(TimedOut, match="the copy of dbs on node3 is not up to date"):
        site.roll("true", force=True)
    assert (site.deeds, site.in_standby) == (["node3: true"], [])
    site.roll("true", happenings=[lambda: site.score("node3", BEST)])
    assert len(site.deeds) == 3


@pytest.mark.parametrize(
    ("presence", "expected"), [("alive", "Controller on node2 in state S_PENDING: ok\n"), ("lost", "")]
)
def test_the_fence_handler_finds_a_returning_peer_reachable(presence: str, expected: str) -> None:
    cluster = pair()
    client = cluster.client
    client.lose("node2")
    client.views = tuple(replace(one, pending=not one.online) for one in client.views)
    client.status = replace(client.status, links=(replace(client.status.links[0], presence=presence),))
    assert answered(LiveCluster(cluster.session), "crmadmin", ("-t", "3600ms", "-S", "node2")).out == expected
