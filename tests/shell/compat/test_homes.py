"""Heartbeat's programs know the same homes as `failback`, whatever makes a node the home."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hashell.compat.dispatch import answered
from hashell.compat.services import services
from hashell.session.options import Options
from hashell.session.session import Session
from hashelld.model.ids import NodeId
from tests.shell.planning.failback.scene import APPS, DB, Cluster, TimedClient


PAIR = "node node1 attributes rack=1\nnode node2\nproperty stonith-enabled=false\n"
STICKY = "rsc_defaults resource-stickiness=1000\n"
WEB = "primitive web ocf:test:Dummy\n"
APP = "primitive app ocf:test:Dummy\n"
PREFERRING = {
    "location": f"{WEB}location l web 50: node1",
    "rule": f"{WEB}location l web rule 50: #uname eq node1",
    "attribute": f"{WEB}location l web rule 50: rack eq 1",
    "pattern": f"{WEB}location l /^we/ 50: node1",
    "tag": f"{WEB}tag front web\nlocation l front 50: node1",
    "rule against location": f"{WEB}location l web 10: node2\nlocation m web rule 50: #uname eq node1",
    "group": f"{APPS}location l apps rule 50: #uname eq node1",
    "member": f"{APPS}location l queue rule 50: #uname eq node1",
    "primary": f"{WEB}{APP}colocation c inf: app web\nlocation l web 50: node1",
    "dependent": f"{WEB}{APP}colocation c inf: app web\nlocation l app 50: node1",
    "with a role": f"{DB}{WEB}colocation c inf: web dbs:Promoted\nlocation l web 50: node1",
}
"""In each configuration, all services prefer node1."""
ROLE = f"{DB}location l dbs rule role=Promoted 50: #uname eq node1"
"""This role returns by itself after a failover."""
INDIFFERENT = {
    "alone": WEB,
    "equal scores": f"{WEB}location l web 50: node1\nlocation m web rule 50: #uname eq node2",
    "together": f"{WEB}{APP}colocation c inf: app web",
    "with a role": f"{DB}{WEB}colocation c inf: web dbs:Promoted",
}


class Pair(Cluster):
    """Two nodes, on each of which Heartbeat's programs can be called."""

    def __init__(self, text: str, defaults: str = STICKY) -> None:
        super().__init__("")
        self.client = self.session.client = TimedClient(f"{PAIR}{defaults}{text}\n", ("node1", "node2"))
        self.rate(node1=10, node2=10)

    def fail_over(self) -> None:
        self.visit_standby("node1")
        self.rate(node1=10, node2=10)
        assert self.owners() == {"node2"}

    def on(self, node: str, line: str) -> str:
        self.client.status = replace(self.client.status, node=NodeId(node))
        name, *words = line.split()
        found = answered(name, tuple(words), Session(self.client, Options(yes=True, wait=True)))
        assert found.code == 0, found.err
        return found.out.strip()

    def owners(self) -> set[str | None]:
        self.session.forget()
        return {one.owner for one in services(self.session)}


@pytest.mark.gate
@pytest.mark.parametrize("text", PREFERRING.values(), ids=PREFERRING)
def test_what_failback_would_move_is_brought_home(text: str):
    for node, line in (
        *(("node1", "hb_takeover failback"), ("node1", "hb_takeover local")),
        *(("node2", "hb_standby failback"), ("node2", "hb_standby foreign")),
    ):
        pair = Pair(text)
        pair.fail_over()
        assert set(pair.homes().values()) == {"node1"}
        assert pair.on("node1", "hb_takeover foreign").startswith("Nothing to move")
        pair.on(node, line)
        assert (pair.owners(), pair.homes()) == ({"node1"}, {}), line


@pytest.mark.parametrize("text", [*PREFERRING.values(), ROLE], ids=[*PREFERRING, "role"])
def test_what_is_at_home_is_local_and_stays(text: str):
    pair = Pair(text)
    pair.run("failback")
    assert (pair.owners(), pair.homes()) == ({"node1"}, {})
    assert pair.on("node1", "cl_status rscstatus") == "local"
    for node, line in (
        ("node1", "hb_standby failback"),
        ("node1", "hb_standby foreign"),
        ("node2", "hb_takeover local"),
    ):
        assert pair.on(node, line).startswith("Nothing to move"), line


@pytest.mark.parametrize("text", INDIFFERENT.values(), ids=INDIFFERENT)
def test_what_prefers_no_node_is_foreign_and_does_not_fail_back(text: str):
    pair = Pair(text)
    assert (pair.owners(), pair.homes()) == ({"node1"}, {})
    assert pair.on("node1", "cl_status rscstatus") == "all"
    assert pair.on("node1", "hb_standby failback").startswith("Nothing to move")
    pair.on("node1", "hb_standby foreign")
    assert pair.owners() == {"node2"}


def test_without_a_preference_home_is_where_it_ran_before_the_fail_over():
    pair = Pair(WEB)
    pair.fail_over()
    assert pair.homes() == {"web": "node1"}
    pair.on("node1", "hb_takeover failback")
    assert pair.owners() == {"node1"}


def test_a_failback_does_not_lift_a_ban():
    pair = Pair(PREFERRING["location"])
    pair.run("resource ban web node1")
    assert [one.obstacle for one in pair.away()] == ["web is banned from node1"]
    assert pair.on("node1", "hb_takeover failback").startswith("Nothing to move")


@pytest.mark.parametrize("text", [PREFERRING["rule"], PREFERRING["primary"], PREFERRING["dependent"], ROLE])
def test_a_failback_takes_back_what_hb_standby_has_handed_over(text: str):
    pair = Pair(text, defaults="")
    pair.on("node1", "hb_standby")
    assert pair.owners() == {"node2"}
    pair.on("node1", "hb_takeover failback")
    assert pair.owners() == {"node1"}


def test_the_resource_that_a_move_holds_goes_first():
    pair = Pair(PREFERRING["primary"])
    pair.run("resource move web node2 --keep")
    pair.on("node1", "hb_takeover failback")
    assert pair.owners() == {"node1"}


def test_a_relocated_role_goes_to_the_node_with_the_next_best_score():
    cluster = Cluster(DB)
    cluster.rate(node1=30, node2=10, node3=20)
    found = answered("clusvcadm", ("-r", "dbs"), Session(cluster.client, Options(yes=True, wait=True)))
    assert (found.code, cluster.places("db", "Promoted")) == (0, ["node3"])
