"""The words of a hindered command, and the cases in which an obstacle is what the user wanted."""

from __future__ import annotations

import pytest

from hashell.errors import Failed, Refused
from hashell.run import run_line
from hashell.web import actions
from hashelld.cib.edit import Put
from hashelld.model.ids import NodeId
from tests.shell.memory import Shell, TestAgents
from tests.sim.configuration import device
from tests.sim.obstacles.site import NODES, Site
from tests.sim.scenarios.steps import leave, switch_off_all_but
from tests.sim.snapshots import built_once


pytestmark = pytest.mark.gate


@pytest.fixture
@built_once
def site() -> Site:
    return Site()


def test_the_stop_of_an_unmanaged_resource_promises_nothing(site: Site) -> None:
    site.do("resource unmanage lone")
    assert site.run("resource stop lone").text.splitlines() == [
        "lone keeps running on n2.",
        "  lone is not managed: resource manage lone",
        "The change is stored, and takes effect as soon as nothing blocks it.",
    ]


@pytest.mark.parametrize("tells_effects", [True, False], ids=["hashell", "crm"])
def test_with_wait_it_fails_at_once(site: Site, *, tells_effects: bool) -> None:
    site.do("resource unmanage lone")
    session, since_ms = site.session(), site.world.timeline.now
    session.options.wait, session.options.tells_effects = True, tells_effects
    with pytest.raises(Failed, match=r"lone keeps running on n2\.\n  lone is not managed: resource manage lone$"):
        run_line(session, "resource stop lone")
    assert site.world.timeline.now - since_ms < 2_000


@pytest.mark.parametrize("keeps_trying", [True, False])
def test_a_start_after_failures_on_all_nodes_tells_of_further_attempts(site: Site, *, keeps_trying: bool) -> None:
    site.do("resource stop lone", f"resource meta lone set keep-trying {keeps_trying}")
    site.do(*(f"resource failcount lone set {node} INFINITY start" for node in NODES))
    said = site.run("resource start lone").text
    site.rest()
    assert "lone has failed on n1, n2 and n3" in said
    assert ("keeps trying" in said) == bool(site.nodes("lone")) == keeps_trying
    assert said.startswith("lone has not started yet." if keeps_trying else "lone cannot start.")


def test_online_names_the_maintenance_of_the_node(site: Site) -> None:
    site.do("node maintenance n1")
    assert site.run("node online n1").text == "n1 takes no resources.\n  n1 is in maintenance: node ready n1"


def test_online_does_not_call_a_stopped_node_online(site: Site) -> None:
    site.do("node standby n3")
    leave(site.world, "n3")
    assert site.run("node online n3").text.startswith("n3 takes no resources.\n  n3 is offline: cluster start n3")


def test_online_of_all_nodes_names_only_those_that_were_in_standby(site: Site) -> None:
    site.do("node standby n2")
    assert site.run("node online --all").text == "n2 is online again."


def test_a_start_that_changes_nothing_names_the_bans(site: Site) -> None:
    site.do("resource start lone", *(f"resource ban lone {node}" for node in NODES))
    told = "lone cannot start.\n  lone is banned from n1, n2 and n3: resource clear lone"
    assert site.run("resource start lone").text == told


def test_only_the_highest_preference_is_held_by_stickiness(site: Site) -> None:
    assert site.run("configure location second shop 5: n2 --wait").effect == ""
    told = "shop does not move to n3.\n  Stickiness holds shop on n1: failback shop"
    assert site.run("configure location first shop 100: n3").effect == told


@pytest.mark.parametrize(
    "lines",
    [
        "configure primitive new ocf:test:Dummy meta is-managed=false",
        "configure primitive new ocf:test:Dummy meta target-role=Stopped",
        "configure; property maintenance-mode=true; primitive new ocf:test:Dummy; commit",
        "maintenance on; configure rename lone single",
    ],
)
def test_what_the_change_itself_asks_for_is_no_obstacle(site: Site, lines: str) -> None:
    assert "obstacles" not in site.run(f"{lines} --wait").data


def test_the_end_of_the_clusters_maintenance_tells_of_others_and_succeeds(site: Site) -> None:
    site.do("maintenance on lone", "maintenance on")
    said = site.run("maintenance off --wait")
    assert said.text == "The cluster is out of maintenance."
    assert "lone is in maintenance: maintenance off lone" in said.effect


def test_a_stop_that_is_under_way_is_no_obstacle_and_hides_none(site: Site) -> None:
    site.world.host("n2").agents.slow_ms["lone", "stop"] = 9_000
    site.run("resource stop lone")
    site.world.run(2_000)
    assert site.run("resource start lone").text == "Starting lone."
    site.run("node standby --all")
    assert "node online n1" in site.run("resource start lone").text


def test_nobody_is_told_to_delete_a_rule(site: Site) -> None:
    site.do("configure location connected lone rule -inf: not_defined pingd")
    assert site.run("resource start lone").data["obstacles"][0].command == "configure show connected"


def test_another_cause_is_told_in_the_words_of_the_policy_engine(site: Site) -> None:
    site.do("configure property placement-strategy=utilization", "resource utilization lone set cpu 4")
    [obstacle] = site.run("resource start lone").data["obstacles"]
    assert "too little capacity" in obstacle.text
    assert obstacle.command == "resource why lone"


def test_a_cleanup_fails_if_the_start_fails_again(site: Site) -> None:
    for host in site.world.hosts.values():
        host.agents.broken.add(("lone", "start"))
    site.do("resource stop lone", "resource start lone")
    with pytest.raises(Failed, match="lone is not running: start failed"):
        site.run("resource cleanup lone --wait")


def test_without_quorum_nothing_waits_for_the_time_limit(site: Site) -> None:
    site.do("resource start lone")
    switch_off_all_but(site.world, "n1")
    site.world.run(30_000)
    assert "no quorum. To see the way out: cluster quorum" in site.run("resource start lone").text
    with pytest.raises(Failed, match=r"no quorum. To see the way out: cluster quorum"):
        site.run("resource start lone --wait")
    with pytest.raises(Refused, match=r"quorum.*cluster"):
        site.run("resource stop lone --wait")


@pytest.mark.parametrize(
    "obstacle",
    [
        "maintenance on",
        "maintenance on web",
        "node maintenance n1",
        "node standby n2",
        "resource unmanage web",
        "resource unmanage proxy",
        "resource ban shop n2",
        "configure rsc_defaults is-managed=false",
    ],
)
def test_a_hindered_failback_names_a_command_that_helps(site: Site, obstacle: str) -> None:
    site.do("configure location l shop 100: n2", obstacle)
    with pytest.raises(Refused) as refused:
        site.run("failback shop")
    site.do(str(refused.value).rpartition("Next: ")[2], "failback shop")
    assert site.nodes("web") == ["n2"]


@pytest.mark.parametrize("lines", [["resource stop lone"], ["resource stop lone", "resource stop proxy"]])
def test_the_page_tells_it_before_and_after(site: Site, lines: list[str]) -> None:
    site.do("resource unmanage lone")
    client = site.session().client
    assert "resource manage lone" in "".join(actions.preview(client, lines, TestAgents()).warnings)
    assert "resource manage lone" in actions.run(client, lines, agents=TestAgents()).result.text


def test_a_goal_that_is_reached_costs_no_plan(site: Site) -> None:
    site.do("resource start lone")
    session = site.session()
    assert run_line(session, "resource start lone").outcome.text == "Nothing to change."
    assert not session.has_planned


def test_of_many_obstacles_the_first_are_told_and_programs_get_all() -> None:
    names = [f"r{number}" for number in range(12)]
    primitives = "".join(f"primitive {name} ocf:test:Dummy\n" for name in names)
    shell = Shell(f"property stonith-enabled=false\n{primitives}", nodes=("node1",))
    shell.run(f"resource unmanage {' '.join(names)}")
    said = shell.run("node standby node1")
    assert [one.object for one in said.data["obstacles"]] == names
    assert said.effect.endswith("resource manage r7\n  And 4 more.")


def test_a_repeated_command_claims_no_change(site: Site) -> None:
    site.do("resource unmanage lone")
    for heading in ("The change was made, but:", "The cluster did not reach the requested state:"):
        with pytest.raises(Failed, match=f"^{heading}"):
            site.run("resource stop lone --wait")


@pytest.mark.parametrize(
    ("section", "pair", "command"),
    [
        ("property", "maintenance-mode=true", "maintenance off"),
        ("rsc_defaults", "is-managed=false", "configure edit frozen"),
    ],
)
def test_an_obstacle_in_a_set_with_a_rule_is_named(site: Site, section: str, pair: str, command: str) -> None:
    site.do(f"configure {section} frozen: rule date lt 2999-01-01 {pair}")
    assert [one.command for one in site.run("resource stop lone").data["obstacles"]] == [command]


@pytest.mark.parametrize("line", ["resource stop lone", "resource start lone", "resource move lone n1 --keep"])
def test_a_lost_node_that_nothing_can_fence_is_named(site: Site, line: str) -> None:
    site.world.committed("n1", Put(device([NodeId("n1")])))
    site.do("configure property stonith-enabled=true --force")
    site.world.host("n2").is_wanted = False
    site.world.host("n2").power_cut()
    site.world.run(30_000)
    assert [one.command for one in site.run(line).data["obstacles"]] == ["node fence n2 --confirm"]
    with pytest.raises(Failed, match="node fence n2 --confirm"):
        site.run(f"{line} --wait")
