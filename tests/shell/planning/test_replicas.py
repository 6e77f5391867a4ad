"""All commands agree on which copy is behind. Scores and attributes are those that each agent's source sets."""

from __future__ import annotations

from functools import partial

import msgspec
import pytest
from msgspec.structs import replace

from hashell.errors import HashellError, Refused
from hashell.outcomes import Readiness
from hashell.planning.stale_copies import lacks_successor, settling_ms
from hashell.views.as_json import to_json
from tests.shell.cluster.rolling.site import Site
from tests.shell.memory import NODES
from tests.shell.planning.failback.scene import BASE, Cluster, TimedClient


pytestmark = pytest.mark.gate


class Kind(msgspec.Struct, frozen=True):
    """An agent, and the attributes of its primary, of a current copy, of one that is behind, and of a third node."""

    agent: str
    primary: str
    current: str
    behind: str
    third: str
    command: str
    more: str = ""

    def text(self, *scores: str) -> str:
        attributes = (f"attributes master-db={score}" if score else "" for score in scores)
        nodes = (f"node {node} {text}\n" for node, text in zip(NODES, attributes, strict=True))
        return f"""{"".join(nodes)}
property stonith-enabled=false
rsc_defaults resource-stickiness=100
primitive ip ocf:test:Dummy
primitive db {self.agent} op monitor interval=5s role=Promoted op monitor interval=6s role=Unpromoted
clone dbs db meta promotable=true notify=true {self.more}
colocation ip-with-db inf: ip dbs:Promoted
"""

    def cluster(self, second: str, age_ms: int = 60_000) -> Cluster:
        cluster = Cluster(self.text(self.primary, second, self.third), base="")
        cluster.client.pass_time(age_ms)
        return cluster

    def site(self, second: str) -> Site:
        site = Site()
        site.shell = self.cluster(second)
        site.client = site.shell.client
        return site


DRBD, ADJUST = "ocf:linbit:drbd params drbd_resource=r0", "cluster run 'drbdadm adjust r0' node2"
REBUILD, RESTART, STATUS = "resource rebuild dbs node2", "resource restart dbs node2", "db-data-status"
PAF = Kind("ocf:heartbeat:pgsqlms", "1001", "990", "-1000", "1000", REBUILD, "sync-standbys=1")
KINDS = {
    "drbd8": Kind(DRBD, "10000", "10000", "10", "", ADJUST, "clone-max=2\nlocation pair dbs -inf: node3"),
    "drbd9": Kind(DRBD, "10000", "10000", "10", "9999", ADJUST),
    "paf": PAF,
    "pgsql": Kind(
        "ocf:heartbeat:pgsql",
        f"1000 {STATUS}=LATEST",
        f"100 {STATUS}='STREAMING|SYNC'",
        f"-INFINITY {STATUS}=DISCONNECT",
        f"-INFINITY {STATUS}='STREAMING|ASYNC'",
        REBUILD,
    ),
    "galera": Kind("ocf:heartbeat:galera", "100", "100", "", "100", RESTART, "promoted-max=3"),
    "redis": Kind(
        "ocf:heartbeat:redis",
        f"102 {STATUS}=LATEST",
        f"101 {STATUS}=CURRENT",
        f"101 {STATUS}=BEHIND",
        f"101 {STATUS}=CURRENT",
        RESTART,
        f"\nlocation current dbs rule role=Promoted -inf: {STATUS} eq BEHIND",
    ),
}
BEHIND = "the copy of dbs on node2 is not up to date"
each_kind = pytest.mark.parametrize("kind", KINDS.values(), ids=KINDS)


def printed(cluster: Cluster, line: str) -> str:
    return to_json(cluster.run(line)).decode()


def readiness(cluster: Cluster) -> Readiness:
    found = cluster.run("cluster readiness")
    assert isinstance(found, Readiness)
    return found


def findings(cluster: Cluster) -> dict[str, str]:
    found = msgspec.json.decode(printed(cluster, "check"))["findings"]
    return {one["label"]: one["text"] for one in found if one["label"] in ("BEHIND", "DOWN", "EXPOSED")}


@each_kind
def test_every_command_knows_the_copy_that_is_behind(kind: Kind) -> None:
    cluster = kind.cluster(kind.behind)
    for line in ("status", "check", "cluster health", "cluster readiness"):
        assert BEHIND in printed(cluster, line), line
    assert kind.command in printed(cluster, "status")
    assert readiness(cluster).is_ready == (kind is KINDS["redis"])
    with pytest.raises(Refused, match=BEHIND):
        cluster.run("resource move dbs node2")
    cluster.run("configure location home ip 5: node2")
    assert {one.obstacle.partition(":")[0] for one in cluster.away()} == {BEHIND}
    site = kind.site(kind.behind)
    with pytest.raises(HashellError, match=BEHIND):
        site.roll("true", force=True)
    assert site.deeds == []


@each_kind
def test_no_command_objects_to_current_copies(kind: Kind) -> None:
    cluster = kind.cluster(kind.current)
    assert (findings(cluster), readiness(cluster).is_ready) == ({}, True)
    assert "not up to date" not in printed(cluster, "resource move ip node2 --dry-run")


@each_kind
def test_a_copy_that_has_just_started_raises_no_alarm_but_is_not_counted_on(kind: Kind) -> None:
    cluster = kind.cluster("" if kind.agent == DRBD else kind.behind, age_ms=1000)
    assert findings(cluster) == {}
    assert BEHIND in printed(cluster, "cluster readiness")
    cluster.client.pass_time(12_000)
    assert BEHIND in findings(cluster)["BEHIND"]


def test_a_negative_score_of_any_agent_is_reported() -> None:
    assert BEHIND in findings(replace(PAF, agent="ocf:test:Dummy").cluster("-5"))["BEHIND"]


def test_a_standby_of_paf_that_lags_is_behind() -> None:
    cluster = PAF.cluster("2")
    assert "lags by more than maxlag" in findings(cluster)["BEHIND"]
    assert not readiness(cluster).is_ready


@pytest.mark.parametrize(("params", "is_told"), [("", True), ("params maxlag=0", True), ("params maxlag=9000", False)])
def test_readiness_says_if_paf_does_not_look_at_the_lag(params: str, *, is_told: bool) -> None:
    found = readiness(replace(PAF, agent=f"{PAF.agent} {params}").cluster("990"))
    assert found.is_ready
    assert any("resource update db maxlag=" in note for note in found.notes) == is_told


@pytest.mark.parametrize("agent", ["ocf:heartbeat:mariadb", "ocf:heartbeat:mysql", "ocf:vendor:store"])
@pytest.mark.parametrize("score", ["", "1"])
def test_replicas_that_are_not_judged_raise_no_alarm(agent: str, score: str) -> None:
    cluster = Kind(agent, "100", score, "", score, RESTART).cluster(score)
    found = readiness(cluster)
    assert (findings(cluster), found.is_ready) == ({}, True)
    assert any("the replicas of dbs are not judged" in note for note in found.notes)


@pytest.mark.parametrize(
    ("score", "more"),
    [
        ("-1", ""),
        ("", "\nlocation alone dbs rule -inf: #uname ne node1"),
        ("", "\nlocation only dbs rule role=Promoted -inf: #uname ne node1"),
    ],
    ids=["the agent refuses", "none runs", "a constraint forbids"],
)
def test_an_agent_that_is_not_judged_still_needs_a_replica_to_promote(score: str, more: str) -> None:
    cluster = Kind("ocf:heartbeat:mariadb", "100", score, "", score, RESTART, more).cluster(score)
    assert ("the agent of dbs does not offer" in findings(cluster)["EXPOSED"]) == bool(score)
    assert not readiness(cluster).is_ready


@each_kind
def test_a_known_agent_is_judged_and_needs_its_scores(kind: Kind) -> None:
    assert "not judged" not in printed(kind.cluster(kind.current), "cluster readiness")
    assert not readiness(replace(kind, third="").cluster("")).is_ready


def test_adding_a_clone_of_drbd_warns_of_nothing() -> None:
    cluster = Cluster("", BASE)
    cluster.enter("configure")
    cluster.run(f"primitive db {DRBD} op monitor interval=29s role=Promoted op monitor interval=31s role=Unpromoted")
    cluster.run("clone dbs db meta promotable=true notify=true clone-max=2")
    cluster.rate(node1=10000)
    assert "not up to date" not in printed(cluster, "commit --force")


def test_the_last_standby_is_needed_for_writes() -> None:
    pair = replace(PAF, more="sync-standbys=1 clone-max=2\nlocation pair dbs -inf: node3")
    cluster = pair.cluster("1000")
    assert [loss.name for loss in readiness(cluster).losses if loss.fails] == ["node1", "node2"]
    assert "after this change, dbs accepts no writes" in printed(cluster, "node standby node2")
    assert findings(cluster)["DOWN"].startswith("dbs accepts no writes")
    site = pair.site("1000")
    assert isinstance(site.client, TimedClient)
    later = partial(site.client.pass_time, 1000)
    with pytest.raises(HashellError, match="dbs would accept no writes"):
        site.roll("true", nodes=("node2",))
    assert "Outages\n  dbs" in site.roll("true", nodes=("node2",), force=True, happenings=[later] * 9).text


def test_a_clone_without_a_primary_is_not_ready() -> None:
    found = readiness(replace(PAF, primary="-1000", third="-1000").cluster("-1000"))
    assert (found.is_ready, found.summary) == (False, "ip and dbs are down already")


@pytest.mark.parametrize("score", ["1000", "990"])
def test_a_standby_of_paf_is_a_ready_home(score: str) -> None:
    cluster = PAF.cluster("990")
    cluster.run("node standby node1")
    cluster.run("node attribute node3 set master-db 1001")
    cluster.run("node attribute node2 set master-db 1000")
    cluster.run(f"node attribute node1 set master-db {score}")
    cluster.run("node online node1")
    cluster.run("failback")
    assert cluster.places("db", "Promoted") == ["node1"]


@pytest.mark.parametrize(
    ("params", "score", "is_lacking"),
    [
        ("rep_mode=sync node_list='node1 node2 node3'", "-INFINITY", True),
        ("rep_mode=sync node_list='node1 node2 node3'", "100", False),
        ("rep_mode=async node_list='node1 node2'", "-INFINITY", True),
        ("rep_mode=async node_list='node1 node2 node3'", "-INFINITY", False),
    ],
)
def test_a_rebuild_waits_for_a_score_only_where_pgsql_gives_one(params: str, score: str, is_lacking: bool) -> None:
    kind = replace(KINDS["pgsql"], agent=f"ocf:heartbeat:pgsql params {params}")
    client = kind.cluster(f"{score} {STATUS}='STREAMING|ASYNC'").client
    assert lacks_successor(client.cib, client.views, "dbs") == is_lacking


def test_a_rebuild_gives_the_slowest_monitor_two_turns() -> None:
    cib = KINDS["pgsql"].cluster("100").client.cib
    assert (settling_ms(cib, "dbs"), settling_ms(cib, "other")) == (12_000, 0)
