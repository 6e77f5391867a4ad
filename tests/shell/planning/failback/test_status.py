"""What the status, `check` and the page say of resources that are away."""

from __future__ import annotations

import pytest

from hashell.errors import Refused
from hashell.outcomes import NOTE, Checked, CheckState, StatusReport
from hashell.web import actions
from hashell.web.pages.buttons import label_of
from hashell.web.pages.node import node_page
from hashell.web.pages.overview import overview
from tests.shell.planning.failback.scene import APPS, BASE, DB, WEB, Cluster
from tests.web.pages.scene import ADMIN


STUCK = BASE.replace("1000", "INFINITY")


def notes(cluster: Cluster) -> list[tuple[str, str]]:
    report = cluster.run("status")
    assert isinstance(report, StatusReport)
    return [(one.text, one.command) for one in report.findings if one.label == "AWAY" and one.state is NOTE]


def test_the_status_names_what_is_away_only_while_its_home_is_ready():
    cluster = Cluster(WEB)
    cluster.run("node standby node1")
    assert notes(cluster) == []
    cluster.run("node online node1")
    assert notes(cluster) == [("web is on node2, and its home node1 is ready", "failback web")]
    checked = cluster.run("check --ignore unsafe")
    assert isinstance(checked, Checked)
    assert checked.state is CheckState.OK
    cluster.run("failback web")
    assert notes(cluster) == []


def test_what_moves_together_is_named_together():
    cluster = Cluster(APPS + WEB + "colocation together inf: apps web\n")
    cluster.visit_standby("node1")
    assert notes(cluster) == [("web and apps are on node2, and their home node1 is ready", "failback web")]


def test_many_services_with_one_home_are_one_note():
    cluster = Cluster("".join(WEB.replace("web", name) for name in "abcde"))
    cluster.visit_standby("node1")
    told = "a, b, c and 2 more are on node2 and node3, and their home node1 is ready"
    assert notes(cluster) == [(told, "failback --node node1")]
    assert label_of("failback --node node1") == "Fail back to node1"


def test_the_page_has_a_button_that_shows_the_move_first():
    cluster = Cluster(WEB)
    cluster.visit_standby("node1")
    cluster.session.forget()
    assert 'value="failback web">Fail back web<' in overview(cluster.session, ADMIN, {}).pieces["problems"]
    asked = actions.foretell(cluster.client, ["failback web"])
    assert not asked.refusal
    assert asked.changes is not None
    assert [(one.verb, one.to, one.reason) for one in asked.changes.changes] == [("move", "node1", "it prefers node1")]
    assert cluster.places("web") == ["node2"]
    done = actions.run(cluster.client, ["failback web"], seen=asked.version, confirmed="").result
    assert done.text.startswith("web is back on node1, after an outage of")
    assert actions.foretell(cluster.client, ["failback web"]).refusal == "Nothing to do: web is at home."


def test_the_page_has_one_button_for_all_that_is_away():
    cluster = Cluster(WEB + WEB.replace("web", "mail").replace("node1", "node2"))
    cluster.visit_standby("node1")
    cluster.visit_standby("node2")
    cluster.run("resource move web node3")
    cluster.run("resource clear web")
    cluster.session.forget()
    problems = overview(cluster.session, ADMIN, {}).pieces["problems"]
    assert (problems.count("AWAY<"), 'value="failback">Fail back<' in problems) == (1, True)
    assert actions.foretell(cluster.client, ["failback"]).changes is not None


def test_the_page_of_a_node_in_standby_offers_to_bring_its_resources_back():
    cluster, line = Cluster(WEB), "node online node1 --failback"
    cluster.run("node standby node1")
    cluster.session.forget()
    assert f'value="{line}">{label_of(line)}<' in node_page(cluster.session, ADMIN, {}, "node1").pieces["state"]
    asked = actions.foretell(cluster.client, [line])
    assert asked.changes is not None
    assert [one.to for one in asked.changes.changes] == ["node1"]
    assert actions.run(cluster.client, [line], seen=asked.version, confirmed="").result.is_done
    assert cluster.places("web") == ["node1"]


def test_a_home_is_not_called_ready_if_the_failback_would_refuse():
    cluster = Cluster(DB + WEB + "location db-home dbs 100: node1\ncolocation apart -100: web dbs:Promoted\n", STUCK)
    cluster.rate(node1=10, node2=10, node3=10)
    assert [one.is_ready for one in cluster.away()] == [True]
    with pytest.raises(Refused, match="would move it away again"):
        cluster.run("failback")
    assert notes(cluster) == []


def test_what_needs_another_to_make_room_gets_the_command_for_all():
    homed = "primitive {0} ocf:test:Dummy\nlocation {0}-home {0} 100: {1}\n"
    cluster = Cluster(homed.format("a", "node2") + homed.format("b", "node1") + "colocation apart -inf: b a\n", STUCK)
    cluster.run("configure update location a-home a 100: node1")
    cluster.run("configure update location b-home b 100: node2")
    assert [command for _text, command in notes(cluster)] == ["failback", "failback b"]
    cluster.run("failback")
    assert (cluster.places("a"), cluster.places("b"), notes(cluster)) == (["node1"], ["node2"], [])
