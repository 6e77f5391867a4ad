"""What the findings say, in simulated clusters and in a cluster in memory."""

from __future__ import annotations

import json
import re

import pytest
from msgspec.structs import replace

from hashell.outcomes import Checked, CheckState, Listing, StatusReport, Table
from hashell.status.overview import report_of
from hashell.terminal.prompt.toolbar import toolbar
from hashell.views.as_json import to_json
from hashell.views.checks.check import render_check
from hashell.views.render import render
from hashell.views.theme import Theme
from hashelld.cib.view import Stack
from hashelld.cib.xml.tree import read_tree
from hashelld.model.agents.unsupported import BUNDLE
from hashelld.model.history import ActionResult
from hashelld.model.ids import ResourceId
from tests.shell.memory import WEB, Shell
from tests.shell.status.findings import situations
from tests.shell.status.findings.situations import Scene
from tests.sim.scenarios.promotable.role_steps import add_database, promote, say


def screen(scene: Scene, line: str = "status") -> str:
    return "\n".join(render(scene.ask(line), Theme(width=1_000)))


def lines_of(scene: Scene, label: str) -> list[str]:
    return [line[9:] for line in screen(scene).splitlines() if line.startswith(label)]


def checked(source: Scene | Shell, line: str = "check") -> Checked:
    outcome = source.ask(line) if isinstance(source, Scene) else source.run(line)
    assert isinstance(outcome, Checked)
    return outcome


def test_a_node_without_a_device_and_a_name_that_is_no_node_are_told_everywhere() -> None:
    scene = situations.wrong_host_list()
    for line in ("status", "check", "cluster health"):
        assert "no device can fence n3" in screen(scene, line)
        assert "nn3 in pcmk_host_list is not a node; did you mean 'n3'?" in screen(scene, line)
    assert checked(scene, "check --node n1").state is CheckState.OK
    assert checked(scene, "check --ignore device").state is CheckState.OK


def test_a_device_that_only_pretends_to_fence_is_unsafe() -> None:
    shell = Shell(f'{WEB}\nprimitive toy stonith:null params hostlist="node1 node2 node3"\n')
    unsafe = [one.text for one in checked(shell).findings if one.kind == "unsafe"]
    assert "toy is stonith:null, which reports success and fences nothing" in unsafe


def test_a_used_up_node_is_a_warning_until_the_cleanup() -> None:
    scene = situations.used_up()
    first = render_check(checked(scene))[0]
    assert re.match(r"HASHELL WARNING - alpha: it has failed on n\d: .*not running", first)
    assert re.match(
        r"alpha may not run on n\d until resource cleanup alpha: 1 failure ", checked(scene).findings[0].text
    )
    assert " failures=1 " in first
    assert checked(scene.cleanup()).state is CheckState.OK


@pytest.mark.gate
def test_a_limit_that_expires_says_when() -> None:
    scene = Scene().run("resource meta alpha set migration-threshold 1")
    scene.run("resource meta alpha set failure-timeout 60s").crash()
    assert re.search(r"may not run on n\d until [\d:]+\. .* resource cleanup alpha", screen(scene))
    assert re.search(r"until [\d-]+ [\d:]+, or resource cleanup alpha", screen(scene, "status full"))
    assert not lines_of(scene.wait(70_000), "LIMIT")


@pytest.mark.gate
def test_a_waiting_takeover_says_how_long_it_still_waits() -> None:
    scene = situations.waiting_takeover()

    def left() -> int:
        (line,) = lines_of(scene, "LOST")
        (seconds,) = re.findall(r"The takeover waits for takeover_delay: (\d+) s left, until ", line)
        return int(seconds)

    before = left()
    scene.wait(3_000)
    assert 0 < left() == before - 3
    assert " idle" not in screen(scene).splitlines()[0]
    assert checked(scene.wait(30_000), "check --resource stack --ignore unprotected").state is CheckState.OK


def test_a_planned_move_is_no_outage_and_a_group_counts_once() -> None:
    scene = Scene()
    scene.run("resource stop alpha beta gamma fencing").run(f"node standby {scene.home('disk')}")
    assert lines_of(scene, "EARLIER") == []
    assert "acknowledge 1 planned move:" in screen(scene, "acknowledge --dry-run")


def test_the_outage_of_a_group_counts_once() -> None:
    scene = Scene().crash("disk")
    texts = lines_of(scene, "EARLIER")
    assert texts[0].startswith("disk crashed on ")
    assert "more incident" not in texts[0]


def test_a_slow_agent_is_starting_and_does_not_count_as_running() -> None:
    scene = situations.slow_start()
    (row,) = (line for line in screen(scene).splitlines() if line.startswith("  ") and " slow " in line)
    assert re.search(r"slow +Starting +n\d +Dummy$", row)
    status = scene.ask("status")
    assert isinstance(status, StatusReport)
    assert "· 6 running" in "".join(text for _, text in toolbar(status, trouble="", is_dirty=False, width=200))
    assert "every service runs" not in checked(scene).summary
    assert checked(scene.wait(30_000)).state is CheckState.OK


def test_a_failure_to_plan_is_told_once_also_if_only_blocked_has_it() -> None:
    session = situations.unplanned().session
    for status in (session.status(), replace(session.status(), unplanned=None)):
        found = report_of(status, session.applied().cib).findings
        assert [(one.label, one.severity) for one in found if "planning has failed" in one.text] == [
            ("NO PLAN", "critical")
        ]


@pytest.mark.gate
def test_plans_that_keep_being_replaced_say_what_changed() -> None:
    scene = situations.replanning()
    (line,) = lines_of(scene, "UNSTABLE")
    assert re.match(r"the plan was replaced \d+ times since .* before it was carried out: .*attribute", line)
    assert not lines_of(scene.wait(60_000), "UNSTABLE")


def test_a_clone_without_a_promoted_instance_has_the_words_of_its_agent() -> None:
    shell = Shell(f"{WEB}\nprimitive db ocf:test:Stateful\nclone dbs db meta promotable=true")
    said = ActionResult(resource=ResourceId("db"), operation="notify", call=99, reason="WAL is 3 GB behind", ended_ms=1)
    view, *others = shell.client.views
    shell.client.views = (
        replace(view, status=replace(view.status, operations=(*view.status.operations, said))),
        *others,
    )
    assert checked(shell).summary.endswith("no promotion score. Its agent said on node1: WAL is 3 GB behind")


def test_a_service_that_is_pinned_on_purpose_can_be_ignored_but_one_that_lost_its_nodes_cannot() -> None:
    shell = Shell(f"{WEB}\nlocation only web rule -inf: #uname ne node1\nlocation not3 apps -inf: node3")
    assert checked(shell).summary.startswith("web has no other node to go to: location only rules out node2 and node3")
    assert checked(shell, "check --ignore pinned").state is CheckState.OK
    shell.run("node standby node2")
    found = checked(shell, "check --ignore pinned --ignore standby --resource queue")
    assert found.summary.startswith("apps has no other node to go to: node2 is in standby; location not3 rules out")


def test_many_unprotected_services_are_one_finding_that_concerns_each() -> None:
    shell = Shell("\n".join((WEB, *(f"primitive r{at} ocf:test:Dummy" for at in range(50)))))
    shell.run("node standby node2 node3")
    (found,) = (one for one in checked(shell).findings if one.label == "EXPOSED")
    assert found.text.startswith("web, apps, r0 and 49 more have no other node to go to")
    assert checked(shell, "check --resource r49").state is CheckState.WARNING


def test_health_shows_severities_to_people_and_keeps_its_words_for_programs() -> None:
    shell = Shell()
    shell.run("node standby node3")
    table = shell.run("cluster health")
    assert isinstance(table, Table)
    heading, first = render(table, Theme(width=300))[:2]
    assert (heading.split(), first.split()[0]) == (["severity", "what", "advice"], "warning")
    row = json.loads(to_json(table))["rows"][0]
    assert (row["how bad"], row["what"], row["advice"]) == ("doubt", "node3 is in standby", "node online node3")
    assert (row["severity"], row["kind"]) == ("warning", "standby")


def test_the_status_of_two_nodes_says_that_one_goes_on() -> None:
    assert "quorum (2 of 2 votes, two_node goes on with one)" in screen(Scene(2))


def test_status_xml_is_that_of_crm_mon() -> None:
    listing = Shell().run("status xml")
    assert isinstance(listing, Listing)
    root = read_tree(listing.text)
    assert root.tag == "crm_mon"
    assert '<resource id="web"' in listing.text


@pytest.mark.parametrize("state", ["standby", "maintenance"])
def test_the_advice_for_a_node_ends_the_finding(state: str) -> None:
    shell = Shell()
    shell.run(f"node {state} node1")
    (found,) = checked(shell).findings
    shell.run(found.command)
    assert checked(shell).state is CheckState.OK


@pytest.mark.parametrize(
    ("text", "summary"),
    [
        ("rsc_defaults target-role=Stopped", ""),
        ("clone none p meta clone-max=0", ""),
        ("property stonith-enabled=false stop-all-resources=true", "p is not running: stop-all-resources is set"),
        ("bundle b podman image=x meta target-role=Stopped", ""),
        ("bundle b podman image=x", f"b is not running: {BUNDLE.text}"),
        ("bundle b podman image=x network control-port=3121 primitive p", f"b is not running: {BUNDLE.text}"),
    ],
)
def test_only_what_should_run_can_be_down(text: str, summary: str) -> None:
    fencing = "" if "stonith-enabled" in text else "property stonith-enabled=false"
    found = checked(Shell(f"node node1\nnode node2\nnode node3\nprimitive p Dummy\n{fencing}\n{text}"))
    assert [one.text for one in found.findings if one.kind == "stopped"] == ([summary] if summary else [])


@pytest.mark.parametrize(
    ("stack", "told"), [(Stack.HASHELLD, "node3 left the cluster"), (Stack.PACEMAKER, "node3 is offline")]
)
def test_only_hashelld_knows_that_an_absent_node_has_left(stack: Stack, told: str):
    shell = Shell()
    shell.client.lose("node3")
    status, view = shell.session.status(), shell.session.view().under(stack)
    links = tuple(replace(one, presence="left") if one.node == "node3" else one for one in status.links)
    found = report_of(replace(status, links=links, view=view), shell.client.cib).findings
    assert [one.text for one in found if one.label == "OFFLINE"] == [told]


@pytest.mark.gate
@pytest.mark.parametrize("way", ["one of three nodes has left", "one of five nodes was lost and fenced"])
def test_nobody_is_told_to_start_a_node_that_was_removed(way: str) -> None:
    scene = situations.SITUATIONS[way].make()
    gone = scene.peer()
    assert f"cluster start {gone}" in screen(scene)
    scene.run(f"node delete {gone} --yes")
    assert f"cluster start {gone}" not in screen(scene)
    assert f"names {gone}, which is not in the cluster" in screen(scene)


def promoted_on_a_peer() -> tuple[Scene, str]:
    scene = Scene()
    add_database(scene.world)
    promote(scene.world, scene.peer(), 10)
    say(scene.world, scene.viewer, "crm_attribute -p -v 5")
    return scene.wait(1_000), scene.peer()


def test_a_promotion_that_waits_for_a_fencing_says_so() -> None:
    scene, promoted = promoted_on_a_peer()
    scene.breaks("*", "reboot").breaks("*", "off").switch_off(promoted, then_ms=4_000)
    assert f"dbs has no promoted instance: {promoted} has to be fenced first" in screen(scene, "status full")


def test_in_maintenance_no_target_role_is_blamed_for_a_missing_promotion() -> None:
    scene = Scene()
    add_database(scene.world)
    scene.run("maintenance on", 1_000)
    say(scene.world, scene.viewer, "crm_attribute -p -v 5")
    scene.wait(1_000)
    assert "dbs has no promoted instance: on n1, n2 and n3, it is not managed" in screen(scene)


def test_a_node_without_quorum_does_not_say_what_the_others_start() -> None:
    scene = Scene().breaks("*", "reboot").breaks("*", "off")
    scene.switch_off(scene.peer(), then_ms=8_000)  # Both other nodes try the device.
    assert "its resources are not started elsewhere" in screen(scene, "status full")
    scene.world.isolate(scene.viewer)
    assert "not started elsewhere" not in screen(scene.wait(2_000), "status full")
